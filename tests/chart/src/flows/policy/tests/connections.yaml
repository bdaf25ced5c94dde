# Policies, a connection to port 8080, and the decision.

no policy:
  policies: []
  from: outside
  to: server
  passes: true
# A policy restricts the pods that it selects in its own namespace.
a selected pod:
  policies: [{podSelector: {matchLabels: {app: client}}}]
  from: outside
  to: client
  passes: false
a pod with other labels:
  policies: [{podSelector: {matchLabels: {app: client}}}]
  from: outside
  to: server
  passes: true
a pod in another namespace:
  policies: [{podSelector: {matchLabels: {app: client}}}]
  from: outside
  to: foreigner
  passes: true
an empty selector:
  policies: [{podSelector: {}}]
  from: outside
  to: server
  passes: false
# The default of policyTypes is Ingress, and Egress only with such rules.
egress without rules:
  policies: [{}]
  from: server
  to: outside
  passes: true
egress with an empty list of rules:
  policies: [{egress: []}]
  from: server
  to: outside
  passes: true
egress with a rule for another port:
  policies: [{egress: [{ports: [{port: 1}]}]}]
  from: server
  to: outside
  passes: false
the type Egress without rules:
  policies: [{policyTypes: [Egress]}]
  from: server
  to: outside
  passes: false
egress rules without their type:
  policies: [{policyTypes: [Ingress], egress: [{ports: [{port: 1}]}]}]
  from: server
  to: outside
  passes: true
ingress with only the type Egress:
  policies: [{policyTypes: [Egress]}]
  from: outside
  to: server
  passes: true
# Both ends must allow a connection.
only the client allows:
  policies: [{podSelector: {matchLabels: {app: client}}, egress: [{}]}, {podSelector: {matchLabels: {app: server}}}]
  from: client
  to: server
  passes: false
only the server allows:
  policies: [{podSelector: {matchLabels: {app: client}}, policyTypes: [Egress]}, {ingress: [{}]}]
  from: client
  to: server
  passes: false
both ends allow:
  policies: [{podSelector: {matchLabels: {app: client}}, egress: [{}]}, {ingress: [{}]}]
  from: client
  to: server
  passes: true
# Policies add up, in any order.
the second policy allows:
  policies: [{}, {ingress: [{ports: [{port: 8080}]}]}]
  from: outside
  to: server
  passes: true
the first policy allows:
  policies: [{ingress: [{ports: [{port: 8080}]}]}, {}]
  from: outside
  to: server
  passes: true
neither policy allows:
  policies: [{}, {ingress: [{ports: [{port: 8081}]}]}]
  from: outside
  to: server
  passes: false
# The name of a port is that of the server, in both directions.
a named port of a pod:
  policies: [{policyTypes: [Egress], egress: [{ports: [{port: http}]}]}]
  from: client
  to: server
  passes: true
a named port of an address:
  policies: [{policyTypes: [Egress], egress: [{ports: [{port: http}]}]}]
  from: client
  to: outside
  passes: false
# A pod always reaches itself and its node, and the node reaches the pod.
an isolated pod to itself:
  policies: [{policyTypes: [Ingress, Egress]}]
  from: server
  to: server
  passes: true
the node to an isolated pod:
  policies: [{policyTypes: [Ingress, Egress]}]
  from: node
  to: server
  passes: true
an isolated pod to its node:
  policies: [{policyTypes: [Ingress, Egress]}]
  from: server
  to: node
  passes: true
one isolated pod to another:
  policies: [{policyTypes: [Ingress, Egress]}]
  from: client
  to: server
  passes: false
