# How the front-end is reached from outside: host names of services, routes of the Gateway API, and the addresses that hypervisors use.
# fields.rs explains the format.

Every service can have a host name:
  - values:
      ingress:
        enabled: true
        className: nginx
        hostname: one.example.org
        annotations: {login: required}
        tls: {enabled: true, clusterIssuer: letsencrypt}
        api: {hostname: api.example.org, annotations: {a: b}}
        oneflow: {hostname: one.example.org}
        onegate: {hostname: gate.example.org, secretName: own}
    objects:
      Ingress/opennebula-api:
        equals:
          /metadata/annotations/a: b
          /metadata/annotations/cert-manager.io~1cluster-issuer: letsencrypt
          # oned refuses requests without a length, and a login is for browsers.
          /metadata/annotations/nginx.ingress.kubernetes.io~1proxy-request-buffering: null
          /metadata/annotations/login: null
          /spec/ingressClassName: nginx
          /spec/tls: [{hosts: [api.example.org], secretName: opennebula-api-tls}]
          /spec/rules/0/host: api.example.org
          /spec/rules/0/http/paths:
            - {path: /, pathType: Prefix, backend: {service: {name: opennebula-api, port: {name: api}}}}
      Ingress/opennebula-onegate:
        equals:
          /metadata/annotations/cert-manager.io~1cluster-issuer: null
          /metadata/annotations/nginx.ingress.kubernetes.io~1proxy-request-buffering: null
          /metadata/annotations/login: null
          /spec/ingressClassName: nginx
          /spec/tls: [{hosts: [gate.example.org], secretName: own}]
          /spec/rules/0/host: gate.example.org
          /spec/rules/0/http/paths:
            - {path: /, pathType: Prefix, backend: {service: {name: opennebula-onegate, port: {name: onegate}}}}
      Ingress/opennebula:
        equals:
          /spec/rules/0/http/paths:
            - {path: /service, pathType: Prefix, backend: {service: {name: opennebula-oneflow, port: {name: oneflow}}}}
            - {path: /service_pool, pathType: Prefix, backend: {service: {name: opennebula-oneflow, port: {name: oneflow}}}}
            - {path: /service_template, pathType: Prefix, backend: {service: {name: opennebula-oneflow, port: {name: oneflow}}}}
            - {path: /, pathType: Prefix, backend: {service: {name: opennebula-fireedge, port: {name: fireedge}}}}
      Ingress/opennebula-oneflow: null
      Service/opennebula-api:
        equals: {/spec/ports/0/name: api}
      Service/opennebula-onegate:
        equals: {/spec/ports/0/name: onegate}
      Service/opennebula-oneflow:
        equals: {/spec/ports/0/name: oneflow}
      Service/opennebula-fireedge:
        equals: {/spec/ports/0/name: fireedge}

A route leads to its Service:
  - values:
      route:
        fireedge:
          enabled: true
          parentRefs: &gateway [{name: gateway, namespace: "{{ .Release.Namespace }}-gateways"}]
          hostnames: [one.example.org]
          annotations: {a: b}
        api: {enabled: true, parentRefs: *gateway, kind: TCPRoute}
        grpc: {enabled: true, parentRefs: *gateway, hostnames: [grpc.example.org]}
        oneflow: {enabled: true, parentRefs: *gateway, matches: [{path: {type: PathPrefix, value: /service}}], timeouts: {request: 1h}}
        onegate: {enabled: true, parentRefs: *gateway, filters: [{type: URLRewrite}]}
    objects:
      HTTPRoute/*:
        equals:
          /apiVersion: gateway.networking.k8s.io/v1
          /spec/parentRefs/0/namespace: default-gateways
      HTTPRoute/opennebula-fireedge:
        equals:
          /metadata/annotations/a: b
          /spec/hostnames/0: one.example.org
          /spec/rules/0/matches/0/path/value: /
          /spec/rules/0/backendRefs/0: {name: opennebula-fireedge, port: 2616}
      HTTPRoute/opennebula-oneflow:
        equals:
          /spec/rules/0/matches/0/path/value: /service
          /spec/rules/0/timeouts/request: 1h
          /spec/rules/0/backendRefs/0: {name: opennebula-oneflow, port: 2474}
      HTTPRoute/opennebula-onegate:
        equals:
          /spec/rules/0/filters/0/type: URLRewrite
          /spec/rules/0/backendRefs/0: {name: opennebula-onegate, port: 5030}
      TCPRoute/opennebula-api:
        equals:
          /apiVersion: gateway.networking.k8s.io/v1alpha2
          /spec/parentRefs/0/namespace: default-gateways
          /spec/rules/0/matches: null
          /spec/rules/0/backendRefs/0: {name: opennebula-api, port: 2633}
      GRPCRoute/opennebula-grpc:
        equals:
          /apiVersion: gateway.networking.k8s.io/v1
          /spec/parentRefs/0/namespace: default-gateways
          /spec/hostnames/0: grpc.example.org
          /spec/rules/0/matches: null
          /spec/rules/0/backendRefs/0: {name: opennebula-api, port: 2634}
      Service/opennebula-fireedge:
        equals: {/spec/ports/fireedge/port: 2616}
      Service/opennebula-oneflow:
        equals: {/spec/ports/oneflow/port: 2474}
      Service/opennebula-onegate:
        equals: {/spec/ports/onegate/port: 5030}
      Service/opennebula-api:
        equals: {/spec/ports/api/port: 2633, /spec/ports/grpc/port: 2634}
  - values: {}
    objects:
      "*":
        lacks: {/kind: [Route]}

# The address is a setting, a field of the pod, or a file, and never two of them.
Hypervisors get an address for monitoring that they can reach:
  # Inside the cluster it is the address of the connection.
  - values: {monitord: {port: 4124}, service: {monitord: {type: ClusterIP}}}
    objects:
      ConfigMap/opennebula:
        equals: {/data/OPENNEBULA_MONITOR_ADDRESS: null}
      StatefulSet/opennebula: &noVariable
        lacks:
          /spec/template/spec/containers/0/env: [OPENNEBULA_MONITOR_ADDRESS]
  - values: {monitord: {port: 30124}, service: {monitord: {type: NodePort}}}
    objects:
      ConfigMap/opennebula:
        equals: {/data/OPENNEBULA_MONITOR_ADDRESS: null}
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/containers/0/env/OPENNEBULA_MONITOR_ADDRESS/valueFrom/fieldRef/fieldPath: status.hostIP
        lacks:
          /spec/template/spec/containers/0/env: [OPENNEBULA_MONITOR_ADDRESS_FILE]
  - values: {monitord: {port: 4124}, service: {monitord: {type: LoadBalancer}}}
    objects:
      ConfigMap/opennebula:
        equals: {/data/OPENNEBULA_MONITOR_ADDRESS: null}
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/containers/0/env/OPENNEBULA_MONITOR_ADDRESS_FILE/value: /run/discovered/monitor-address
        lacks:
          /spec/template/spec/containers/0/env: ['"OPENNEBULA_MONITOR_ADDRESS"']
  - values: {monitord: {port: 4124, advertisedAddress: 192.0.2.1}, service: {monitord: {type: ClusterIP}}}
    objects:
      ConfigMap/opennebula:
        equals: {/data/OPENNEBULA_MONITOR_ADDRESS: 192.0.2.1}
      StatefulSet/opennebula: *noVariable
  - values: {monitord: {port: 30124, advertisedAddress: 192.0.2.1}, service: {monitord: {type: NodePort}}}
    objects:
      ConfigMap/opennebula:
        equals: {/data/OPENNEBULA_MONITOR_ADDRESS: 192.0.2.1}
      StatefulSet/opennebula: *noVariable
  - values: {monitord: {port: 4124, advertisedAddress: 192.0.2.1}, service: {monitord: {type: LoadBalancer}}}
    objects:
      ConfigMap/opennebula:
        equals: {/data/OPENNEBULA_MONITOR_ADDRESS: 192.0.2.1}
      StatefulSet/opennebula: *noVariable

The port of monitord is the same everywhere:
  - values: {monitord: {port: 30124, advertisedAddress: 192.0.2.1}, service: {monitord: {type: NodePort}}}
    objects:
      Service/opennebula-monitord-node-30124:
        equals:
          /spec/ports:
            - {name: monitord-tcp, protocol: TCP, port: 30124, targetPort: 30124, nodePort: 30124}
            - {name: monitord-udp, protocol: UDP, port: 30124, targetPort: 30124, nodePort: 30124}
      StatefulSet/opennebula:
        equals: {/spec/template/spec/containers/0/ports/monitord/containerPort: 30124}
      ConfigMap/opennebula-overrides:
        equals:
          /data/config.yaml: {monitord: {NETWORK/PORT: 30124}}

# Only the init container that waits for the address has a token, and it may read only that Service.
The address of a load balancer is discovered with minimal rights:
  - values: {service: {monitord: {type: LoadBalancer}}, monitord: {discoveryTimeout: 30s}}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/automountServiceAccountToken: false
          /spec/template/spec/initContainers/0/name: discover
          /spec/template/spec/initContainers/0/args:
            - discover
            - --service=opennebula-monitord
            - --timeout=30s
            - --output=/run/discovered/monitor-address
        contains:
          /spec/template/spec/initContainers/0/volumeMounts: ['"token"']
        lacks:
          /spec/template/spec/containers/0/volumeMounts: ['"token"']
      Role/opennebula-discover:
        equals:
          /rules: [{apiGroups: [""], resources: [services], resourceNames: [opennebula-monitord], verbs: [get, watch]}]
      RoleBinding/opennebula-discover:
        equals: {/subjects/0/name: opennebula}
  - values: {}
    objects:
      Role/opennebula-discover: null

The address of the load balancer for hypervisors is discovered:
  - values: {service: {hypervisors: {type: LoadBalancer}}}
    objects:
      Service/opennebula-hypervisors:
        equals:
          /spec/ports:
            - {name: monitord, protocol: TCP, port: 4124, targetPort: monitord}
            - {name: monitord-udp, protocol: UDP, port: 4124, targetPort: 4124}
            - {name: onegate, protocol: TCP, port: 5030, targetPort: onegate}
            - {name: ssh, protocol: TCP, port: 22, targetPort: ssh}
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/containers/0/env/OPENNEBULA_ADVERTISED_ADDRESS_FILE/value: /run/discovered/monitor-address
        contains:
          /spec/template/spec/initContainers/discover/args:
            - '"--service=opennebula-hypervisors"'
            - '"--output=/run/discovered/monitor-address"'
      Role/opennebula-discover:
        equals: {/rules/0/resourceNames/0: opennebula-hypervisors}

The front-end advertises its node ports:
  - values: {service: {hypervisors: {type: NodePort}}}
    objects:
      Service/opennebula-hypervisors*:
        equals:
          /spec/ports:
            - {name: monitord, protocol: TCP, port: 30124, nodePort: 30124, targetPort: monitord}
            - {name: monitord-udp, protocol: UDP, port: 30124, nodePort: 30124, targetPort: 30124}
            - {name: onegate, protocol: TCP, port: 30030, nodePort: 30030, targetPort: onegate}
            - {name: ssh, protocol: TCP, port: 30022, nodePort: 30022, targetPort: ssh}
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/containers/0/env/OPENNEBULA_ADVERTISED_ADDRESS/valueFrom/fieldRef/fieldPath: status.hostIP
      ConfigMap/opennebula:
        equals:
          /data/OPENNEBULA_ADVERTISED_SSH_PORT: "30022"
          /data/OPENNEBULA_ADVERTISED_ONEGATE_PORT: "30030"
      ConfigMap/opennebula-overrides:
        equals: {/data/config.yaml/monitord/NETWORK~1PORT: 30124}
      NetworkPolicy/opennebula:
        equals: {/spec/ingress/1/ports/0/port: 30124}

A stated address is not discovered:
  - values: {hypervisors: {address: one.example}, service: {hypervisors: {type: ""}}}
    objects:
      Service/opennebula-hypervisors*:
        equals: {/spec/type: NodePort}
      ConfigMap/opennebula:
        equals: {/data/OPENNEBULA_ADVERTISED_ADDRESS: one.example}
      StatefulSet/opennebula:
        lacks: {/spec/template/spec: [_ADDRESS]}
  - values: {hypervisors: {address: one.example}, service: {hypervisors: {type: LoadBalancer}}}
    objects:
      Service/opennebula-hypervisors*:
        equals: {/spec/type: LoadBalancer}
      ConfigMap/opennebula:
        equals: {/data/OPENNEBULA_ADVERTISED_ADDRESS: one.example}
      StatefulSet/opennebula:
        lacks: {/spec/template/spec: [_ADDRESS]}
