oned:
  HOSTNAME: front
  DB: {PASSWD: secret}
  TWO WORDS: 1
  A: "x]]>"
  port: 2634
  B: 1
  b: 2
  C: 1
  C/D: 1
  E[N=x]: text
  E[N=y]: {}
  F: [[1]]
  G: null
  H: []
  DB[TIMEOUT=2500]: {passwd: secret}
monitord:
  NETWORK/MONITOR_ADDRESS: 10.0.0.1
oneflow:
  port: 2475
fireedge:
  guacd: {}
sunstone:
  x: "a\nb"
onehem: [1]
sunstune: {}
mariadb: {}
