# Peers of an ingress rule of the server, and who may connect.

# An empty list is everybody.
no list:
  peers: null
  allowed: [client, foreigner, outside]
an empty list:
  peers: []
  allowed: [client, foreigner, outside]
# A podSelector without a namespaceSelector selects in the policy's own namespace.
all pods:
  peers: [{podSelector: {}}]
  allowed: [client]
pods by label:
  peers: [{podSelector: {matchLabels: {app: client}}}]
  allowed: [client]
all namespaces:
  peers: [{namespaceSelector: {}}]
  allowed: [client, foreigner]
# Two selectors of one peer must both match, of two peers one is enough.
two selectors in one peer:
  peers: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: abroad}}, podSelector: {matchLabels: {app: x}}}]
  allowed: []
two selectors in two peers:
  peers: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: abroad}}}, {podSelector: {matchLabels: {app: x}}}]
  allowed: [foreigner]
# An ipBlock contains pods, but not its exceptions.
an address in the exception:
  peers: [{ipBlock: {cidr: 0.0.0.0/0, except: [192.0.2.0/28]}}]
  allowed: [client, foreigner]
an address beside the exception:
  peers: [{ipBlock: {cidr: 0.0.0.0/0, except: [192.0.2.16/28]}}]
  allowed: [client, foreigner, outside]
a block of the other family:
  peers: [{ipBlock: {cidr: '::/0'}}]
  allowed: []
In with the value:
  peers: [{podSelector: {matchExpressions: [{key: app, operator: In, values: [x, client]}]}}]
  allowed: [client]
In without the value:
  peers: [{podSelector: {matchExpressions: [{key: app, operator: In, values: [x]}]}}]
  allowed: []
In with a missing label:
  peers: [{podSelector: {matchExpressions: [{key: none, operator: In, values: [x]}]}}]
  allowed: []
NotIn with the value:
  peers: [{podSelector: {matchExpressions: [{key: app, operator: NotIn, values: [client]}]}}]
  allowed: []
NotIn with a missing label:
  peers: [{podSelector: {matchExpressions: [{key: none, operator: NotIn, values: [x]}]}}]
  allowed: [client]
Exists with the label:
  peers: [{podSelector: {matchExpressions: [{key: app, operator: Exists}]}}]
  allowed: [client]
Exists with a missing label:
  peers: [{podSelector: {matchExpressions: [{key: none, operator: Exists}]}}]
  allowed: []
DoesNotExist with a missing label:
  peers: [{podSelector: {matchExpressions: [{key: none, operator: DoesNotExist}]}}]
  allowed: [client]
DoesNotExist with the label:
  peers: [{podSelector: {matchExpressions: [{key: app, operator: DoesNotExist}]}}]
  allowed: []
