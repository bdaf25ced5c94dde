apiVersion: v1
kind: Secret
metadata:
  name: "opennebula-federation"
stringData:
  link: "100 edge http://10.9.2.2:2633/RPC2 http://10.9.1.2:2633/RPC2 0d698f0f496c094cf043d32f7ca78609d14cc59788897c4d0a90abed1eece90e"
  one-key: "68664979dba89e4f87e2e10bfbcb6e516f2a69a4fcf0de24235a9e1292fd2ad5"
  oneadmin-password: "73OVl7H3yW6HlTeKPaUhdvw7"
