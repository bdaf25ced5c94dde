apiVersion: v1
kind: Secret
metadata:
  name: "opennebula-federation"
stringData:
  link: "100 edge http://10.9.2.2:2633/RPC2 http://10.9.1.2:2633/RPC2 89aeed5e84346e3e7bb8589c64bf1fd71fbff923c0de20d1cdd28e6c1c85e309"
  one-key: "bb3e219b5d3fe922d5c915515d146a5899aeb4562e965f3fba4165e5a75418ed"
  oneadmin-password: "d846453347dcec9b9d32b22a"
