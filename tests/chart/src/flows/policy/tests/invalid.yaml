# Specifications that the API server refuses, and a part of the message.

a misspelt field:
  spec: {podSelektor: {}}
  error: podSelektor
a type in lower case:
  spec: {policyTypes: [ingress]}
  error: ingress
sources in an egress rule:
  spec: {egress: [{from: []}]}
  error: from
an empty peer:
  spec: {ingress: [{from: [{}]}]}
  error: neither a selector
a block without a prefix:
  spec: {ingress: [{from: [{ipBlock: {cidr: 192.0.2.1}}]}]}
  error: invalid IP address syntax
a block with a selector:
  spec: {ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/8}, podSelector: {}}]}]}
  error: and a selector
an exception outside of its block:
  spec: {ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/8, except: [169.254.0.0/16]}}]}]}
  error: except
an exception of the whole block:
  spec: {ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/8, except: [10.0.0.0/8]}}]}]}
  error: except
In without values:
  spec: {ingress: [{from: [{podSelector: {matchExpressions: [{key: a, operator: In}]}}]}]}
  error: matchExpressions
Exists with values:
  spec: {podSelector: {matchExpressions: [{key: a, operator: Exists, values: [b]}]}}
  error: matchExpressions
port 0:
  spec: {ingress: [{ports: [{port: 0}]}]}
  error: must not be 0
a port above the range:
  spec: {ingress: [{ports: [{port: 65536}]}]}
  error: "65535"
a range that ends before its start:
  spec: {ingress: [{ports: [{port: 9, endPort: 8}]}]}
  error: below
a range from a named port:
  spec: {ingress: [{ports: [{port: http, endPort: 8}]}]}
  error: endPort
a range without a start:
  spec: {ingress: [{ports: [{endPort: 8}]}]}
  error: endPort
a protocol in lower case:
  spec: {ingress: [{ports: [{port: 9, protocol: tcp}]}]}
  error: TCP
