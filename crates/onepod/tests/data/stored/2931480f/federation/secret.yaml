apiVersion: v1
kind: Secret
metadata:
  name: "opennebula-federation"
stringData:
  link: "100 edge http://10.9.2.2:2633/RPC2 http://10.9.1.2:2633/RPC2 79fd87d10998256608846082d7676a310d837df3dcc33f6cf8a843f57e293d40"
  one-key: "fe778839a6c987aa4690ea45251c2784f91c2567948d8557643c04d4257a34a5"
  oneadmin-password: "MQagtG1bq8SZlxTgNjJv0yS3"
