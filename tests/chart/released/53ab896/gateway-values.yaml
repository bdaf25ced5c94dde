# Gateway API: the web interface and the services by hostname, the APIs by their ports.
route:
  fireedge:
    enabled: true
    parentRefs:
      - {name: gateway, namespace: gateways, sectionName: https}
    hostnames: [opennebula.example.org]
    timeouts:
      request: 0s
  oneflow:
    enabled: true
    parentRefs:
      - {name: gateway, namespace: gateways, sectionName: https}
    hostnames: [flow.example.org]
  onegate:
    enabled: true
    parentRefs:
      - {name: gateway, namespace: gateways, sectionName: https}
    hostnames: [gate.example.org]
  api:
    enabled: true
    kind: TCPRoute
    parentRefs:
      - {name: gateway, namespace: gateways, sectionName: api}
  grpc:
    enabled: true
    kind: TCPRoute
    parentRefs:
      - {name: gateway, namespace: gateways, sectionName: grpc}
