apiVersion: v1
kind: Secret
metadata:
  name: "opennebula-federation"
stringData:
  link: "100 edge http://10.9.2.2:2633/RPC2 http://10.9.1.2:2633/RPC2 6d3d99930b4d97d8c33a010ff5cbfe37b40884cd9190455e1c75f0d32155e0a9"
  one-key: "4af0c9a6f04f32254633cb245c96584b9357514ae3f513fc2900235c8eb88c03"
  oneadmin-password: "vH1b0rEmg3nMNnoDY5mRu839"
