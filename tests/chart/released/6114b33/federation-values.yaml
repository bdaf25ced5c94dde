# A slave of a federation whose master has a node port, with listed clients and a rehearsal.
federation:
  role: slave
  name: lisbon
  address: http://lisbon.example.org:2633/RPC2
  ports: [30633]
networkPolicy:
  clients:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-nginx}}
upgrade:
  rehearse: true
