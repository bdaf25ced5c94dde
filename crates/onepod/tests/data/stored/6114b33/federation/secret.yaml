apiVersion: v1
kind: Secret
metadata:
  name: "opennebula-federation"
stringData:
  link: "100 edge http://10.9.2.2:2633/RPC2 http://10.9.1.2:2633/RPC2 1a003d60b3f68cda9ece3288f3890db80faecb49887a0c579768ac848c15a4bb"
  one-key: "31efa46e31f7a11f082384e0b4c67436b3e6b18d6affe4781b55804a0e330bb2"
  oneadmin-password: "sk6vOjlZf0UwQMJ2tFhA96xf"
