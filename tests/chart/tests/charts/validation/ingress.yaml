# Ingresses and routes. validation.rs explains the fields.

a path that FireEdge does not serve:
  values: {ingress: {enabled: true, path: /one}}
  warned: ['ingress.path is "/one"', only works below /fireedge, 'Set ingress.path to "/"']
an exact path:
  values: {ingress: {enabled: true, pathType: Exact}}
  warned: ['ingress.pathType is "Exact"']
a wildcard path:
  values: {ingress: {enabled: true, tls: {enabled: true}, path: /*, pathType: ImplementationSpecific}}
the path of FireEdge:
  values: {ingress: {enabled: true, tls: {enabled: true}, path: /fireedge}}
a repeated host:
  values: {ingress: {enabled: true, hostname: a.example.org, extraHosts: [a.example.org]}}
  refused: [ingress.extraHosts contains a duplicate]
a URL as the host:
  values: {ingress: {enabled: true, hostname: "https://cloud.example.org:8443/x"}}
  refused: ['without scheme, port and path. Use "cloud.example.org"']
a host with a port:
  values: {ingress: {enabled: true, hostname: "cloud.example.org:443"}}
  refused: ['ingress.hostname is "cloud.example.org:443": must be a host name without scheme']
an IPv4 address as the host:
  values: {ingress: {enabled: true, hostname: 192.0.2.1}}
  refused: ['ingress.hostname is "192.0.2.1": must be a host name', no IP addresses]
an IPv6 address as the host:
  values: {ingress: {enabled: true, hostname: "2001:db8::1"}}
  refused: ['ingress.hostname is "2001:db8::1": must be a host name', no IP addresses]
a host with a final dot:
  values: {ingress: {enabled: true, hostname: cloud.example.org.}}
  refused: ['must not end with a dot. Use "cloud.example.org"']
a host outside of ASCII:
  values: {ingress: {enabled: true, extraHosts: [wölke.example.org]}}
  refused: ['ingress.extraHosts has "wölke.example.org": must be written in ASCII']
a host with a capital letter:
  values: {ingress: {enabled: true, api: {hostname: Api.example.org}}}
  refused: ['ingress.api.hostname is "Api.example.org": must be a host name in lower case']
a wildcard inside of a host:
  values: {ingress: {enabled: true, hostname: one.*.org}}
  refused: ['ingress.hostname is "one.*.org"']
a wildcard at the start of a host:
  values: {ingress: {enabled: true, tls: {enabled: true}, hostname: "*.example.org", api: {hostname: api.example.org}}}
a host in Punycode:
  values: {ingress: {enabled: true, tls: {enabled: true}, extraHosts: [xn--wlke-5qa.example.org]}}
a certificate for an unknown host:
  values: {ingress: {enabled: true, tls: {enabled: true}, extraTls: [{hosts: [b.example.org], secretName: b}]}}
  refused: ['ingress.extraTls has the host "b.example.org"']
OneGate on the host of the web interface:
  values: {ingress: {enabled: true, onegate: {hostname: opennebula.local}}}
  refused: ['ingress.onegate.hostname is "opennebula.local", like that of the web interface']
the API and OneFlow on one separate host:
  values: {ingress: {enabled: true, api: {hostname: a.org}, oneflow: {hostname: a.org}}}
  refused: ['ingress.oneflow.hostname is "a.org", like ingress.api.hostname']
the API and OneFlow on the host of the web interface:
  values: {ingress: {enabled: true, tls: {enabled: true}, api: {hostname: opennebula.local}, oneflow: {hostname: opennebula.local}}}
a second certificate for a shared host:
  values: {ingress: {enabled: true, api: {hostname: opennebula.local, secretName: x}}}
  refused: [ingress.api has secretName, whose Ingress it shares]
a certificate for the API without a host:
  values: {ingress: {enabled: true, api: {secretName: x}}}
  refused: [ingress.api has no hostname]
a path for OneFlow:
  values: {ingress: {enabled: true, oneflow: {hostname: a.org, path: /flow}}}
  refused: ["cannot be set here: the service answers only at its own paths"]
an Ingress for a disabled OneFlow:
  values: {oneflow: {enabled: false}, ingress: {enabled: true, oneflow: {hostname: a.org}}}
  refused: [oneflow.enabled is false]
an Ingress for a disabled web interface:
  values: {fireedge: {enabled: false}, ingress: {enabled: true}}
  refused: [fireedge.enabled is false, ingress.api.hostname]
an Ingress for the API alone:
  values: {fireedge: {enabled: false}, ingress: {enabled: true, tls: {enabled: true}, api: {hostname: opennebula.local}}}
two issuers:
  values: {ingress: {enabled: true, tls: {enabled: true, clusterIssuer: a, issuer: b}}}
  refused: [uses only one of them]
an issuer without TLS:
  values: {ingress: {enabled: true, tls: {clusterIssuer: a}}}
  refused: [ingress.tls.enabled is not true]
a route with a path that FireEdge does not serve:
  values: {route: {fireedge: {enabled: true, parentRefs: [{name: g}], matches: [{path: {type: PathPrefix, value: /one}}]}}}
  warned: ['route.fireedge.matches has the path "/one"']
a route with a prefix for OneFlow:
  values: {route: {oneflow: {enabled: true, parentRefs: [{name: g}], matches: [{path: {type: PathPrefix, value: /flow}}]}}}
  warned: ['route.oneflow.matches has the path "/flow"', URLRewrite]
a route that rewrites the prefix for OneFlow:
  values: {route: {oneflow: {enabled: true, parentRefs: [{name: g, port: 443}], matches: [{path: {value: /flow}}], filters: [{type: URLRewrite}]}}}
a route for the API by path or header:
  values: {route: {api: {enabled: true, parentRefs: [{name: g, port: 443}], matches: [{path: {value: /RPC2}}, {headers: [{name: a, value: b}]}]}}}
a route without a Gateway:
  values: {route: {fireedge: {enabled: true}}}
  refused: [route.fireedge.parentRefs is empty]
a TCPRoute for the API with hosts:
  values: {route: {api: {enabled: true, kind: TCPRoute, parentRefs: [{name: g}], hostnames: [x]}}}
  refused: ["route.api.kind is TCPRoute, which does not support hostnames"]
a TCPRoute for gRPC with hosts:
  values: {route: {grpc: {enabled: true, kind: TCPRoute, parentRefs: [{name: g}], hostnames: [x]}}}
  refused: ["remove them, or use GRPCRoute"]
an HTTPRoute for gRPC:
  values: {route: {grpc: {enabled: true, kind: HTTPRoute, parentRefs: [{name: g}]}}}
  refused: [/route/grpc/kind]
a route for a disabled OneFlow:
  values: {oneflow: {enabled: false}, route: {oneflow: {enabled: true, parentRefs: [{name: g}]}}}
  refused: [route.oneflow.enabled is true but oneflow.enabled is false]

# oned's gRPC API came with 7.2.
a route for gRPC with 7.0:
  values: {image: {tag: 7.0.0}, route: {grpc: {enabled: true, parentRefs: [{name: g}]}}}
  refused: ["route.grpc.enabled is true, but OpenNebula 7.0.0 has no gRPC API"]
a node port for gRPC with 7.0:
  values: {image: {tag: 7.0.0-r3}, service: {type: NodePort, api: {grpcNodePort: 30634}}}
  refused: ["service.api.grpcNodePort is 30634, but OpenNebula 7.0.0-r3 has no gRPC API"]
no gRPC with 7.0:
  values: {image: {tag: 7.0.0}}
a route for gRPC with 7.2:
  values: {image: {tag: 7.2.0}, route: {grpc: {enabled: true, parentRefs: [{name: g}]}}}
