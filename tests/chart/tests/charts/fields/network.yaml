# Services and the Ingress. fields.rs explains the format.

Annotations allow uploads and idle consoles on common controllers:
  - values: {ingress: {enabled: true}}
    objects:
      Ingress/opennebula:
        equals:
          /metadata/annotations/nginx.ingress.kubernetes.io~1proxy-body-size: "0"
          /metadata/annotations/nginx.ingress.kubernetes.io~1proxy-read-timeout: "3600"
          /metadata/annotations/nginx.org~1websocket-services: opennebula-fireedge
          /metadata/annotations/haproxy.org~1timeout-server: 3600s
          /metadata/annotations/projectcontour.io~1websocket-routes: /
          /metadata/annotations/projectcontour.io~1response-timeout: 3600s
  - values:
      ingress:
        enabled: true
        bodySize: 10g
        timeoutSeconds: 60
        annotations: {nginx.ingress.kubernetes.io/proxy-read-timeout: "7", mine: x}
    objects:
      Ingress/opennebula:
        equals:
          /metadata/annotations/nginx.ingress.kubernetes.io~1proxy-body-size: 10g
          /metadata/annotations/haproxy-ingress.github.io~1proxy-body-size: 10g
          /metadata/annotations/nginx.ingress.kubernetes.io~1proxy-send-timeout: "60"
          # Annotations of the user replace those of the chart.
          /metadata/annotations/nginx.ingress.kubernetes.io~1proxy-read-timeout: "7"
          /metadata/annotations/mine: x
  # Consoles need these two also with the timeouts of the controller.
  - values: {ingress: {enabled: true, bodySize: "", timeoutSeconds: 0}}
    objects:
      Ingress/opennebula:
        equals:
          /metadata/annotations: {nginx.org/websocket-services: opennebula-fireedge, projectcontour.io/websocket-routes: /}

cert-manager issues the certificate:
  - values: {ingress: {enabled: true, tls: {enabled: true, clusterIssuer: letsencrypt}}}
    objects:
      Ingress/opennebula:
        equals:
          /metadata/annotations/cert-manager.io~1cluster-issuer: letsencrypt
  - values: {ingress: {enabled: true, tls: {enabled: true, issuer: mine}}}
    objects:
      Ingress/opennebula:
        equals:
          /metadata/annotations/cert-manager.io~1issuer: mine

Services share the certificate of the web interface without an issuer:
  - values: {ingress: {enabled: true, tls: {enabled: true, secretName: wildcard}, api: {hostname: api.example.org}}}
    objects:
      Ingress/opennebula:
        equals:
          /spec/tls/0/secretName: wildcard
      Ingress/opennebula-api:
        equals:
          /spec/tls/0/secretName: wildcard

The Ingress leads to the web interface by name:
  - values: {}
    objects:
      Ingress/*: null
  - values: {ingress: {enabled: true, className: traefik, hostname: cloud.example.org, annotations: {a: b}, tls: {enabled: true}}}
    objects:
      Ingress/opennebula:
        equals:
          /metadata/annotations/a: b
          /spec/ingressClassName: traefik
          /spec/rules/0/host: cloud.example.org
          /spec/rules/0/http/paths/0/backend/service: {name: opennebula-fireedge, port: {name: &webPort fireedge}}
          /spec/tls: [{hosts: [cloud.example.org], secretName: opennebula-tls}]
      Service/opennebula-fireedge:
        equals:
          /spec/ports/0/name: *webPort
  - values:
      ingress:
        enabled: true
        hostname: cloud.example.org
        extraHosts: [cloud.example.net, one.example.org]
        tls: {enabled: true}
        extraTls: [{hosts: [cloud.example.net], secretName: net}]
    objects:
      Ingress/opennebula:
        equals:
          /spec/rules/0/host: cloud.example.org
          /spec/rules/1/host: cloud.example.net
          /spec/rules/2/host: one.example.org
          /spec/rules/3: null
          /spec/tls:
            - {hosts: [cloud.example.org, one.example.org], secretName: opennebula-tls}
            - {hosts: [cloud.example.net], secretName: net}
  - values: {ingress: {enabled: true}}
    objects:
      Ingress/opennebula:
        equals:
          /spec/rules/0/host: opennebula.local
          /spec/tls: null
          /spec/ingressClassName: null

Services have addresses of both kinds where the cluster has them:
  - values:
      service:
        api: {type: LoadBalancer}
        fireedge: {type: NodePort}
        oneflow: {ipFamilies: [IPv6]}
        onegate: {ipFamilyPolicy: SingleStack}
    objects:
      Service/opennebula-api:
        equals: {/spec/ipFamilyPolicy: null}
      Service/opennebula-fireedge:
        equals: {/spec/ipFamilyPolicy: PreferDualStack}
      Service/opennebula-monitord:
        equals: {/spec/ipFamilyPolicy: PreferDualStack}
      Service/opennebula-oneflow:
        equals: {/spec/ipFamilyPolicy: null}
      Service/opennebula-onegate:
        equals: {/spec/ipFamilyPolicy: SingleStack}

A Service has the fields that load balancers need:
  - values:
      service:
        api:
          type: LoadBalancer
          labels: {a: b}
          loadBalancerClass: mine
          loadBalancerIP: 192.0.2.7
          loadBalancerSourceRanges: [192.0.2.0/24]
          externalTrafficPolicy: Local
          ipFamilyPolicy: PreferDualStack
        fireedge: {type: NodePort, nodePort: 30616}
        oneflow: {clusterIP: 10.0.0.7, nodePort: 30247, externalTrafficPolicy: Local}
    objects:
      Service/opennebula-api:
        equals:
          /metadata/labels/a: b
          /spec/loadBalancerClass: mine
          /spec/loadBalancerIP: 192.0.2.7
          /spec/loadBalancerSourceRanges: [192.0.2.0/24]
          /spec/externalTrafficPolicy: Local
          /spec/ipFamilyPolicy: PreferDualStack
      Service/opennebula-fireedge:
        equals:
          /spec/ports/0/nodePort: 30616
      Service/opennebula-oneflow:
        equals:
          /spec/clusterIP: 10.0.0.7
          # Kubernetes refuses both with the type ClusterIP.
          /spec/ports/0/nodePort: null
          /spec/externalTrafficPolicy: null

The type of Services does not apply to monitord and ssh:
  - values: {service: {type: LoadBalancer, oneflow: {type: ClusterIP}, api: {annotations: {a: b}}}}
    objects:
      Service/opennebula-api:
        equals: {/spec/type: LoadBalancer, /metadata/annotations: {a: b}}
      Service/opennebula-fireedge:
        equals: {/spec/type: LoadBalancer}
      Service/opennebula-oneflow:
        equals: {/spec/type: ClusterIP}
      Service/opennebula-monitord:
        equals: {/spec/type: ClusterIP}
      Service/opennebula-ssh:
        equals: {/spec/type: ClusterIP}
  - values: {service: {ssh: {type: LoadBalancer}}}
    objects:
      Service/opennebula-ssh:
        equals:
          /spec/type: LoadBalancer
          /spec/ports: [{name: ssh, port: 22, targetPort: ssh, protocol: TCP}]

# One address for both APIs, with every type of Service.
The Service of the API has the port for gRPC:
  - values: {service: {api: {type: ClusterIP, grpcNodePort: 30634}}}
    objects:
      Service/opennebula-api:
        equals: {/spec/ports/1/port: 2634, /spec/ports/1/targetPort: grpc, /spec/ports/1/nodePort: null}
  - values: {service: {api: {type: NodePort, grpcNodePort: 30634}}}
    objects:
      Service/opennebula-api:
        equals: {/spec/ports/1/port: 2634, /spec/ports/1/targetPort: grpc, /spec/ports/1/nodePort: 30634}
  - values: {service: {api: {type: LoadBalancer, grpcNodePort: 30634}}}
    objects:
      Service/opennebula-api:
        equals: {/spec/ports/1/port: 2634, /spec/ports/1/targetPort: grpc, /spec/ports/1/nodePort: 30634}

ssh reaches a pod that stops:
  - values: {hypervisors: {address: 192.0.2.1}}
    objects:
      Service/opennebula-hypervisors*:
        equals: {/spec/publishNotReadyAddresses: true}
      Service/opennebula-ssh:
        equals: {/spec/publishNotReadyAddresses: true}

The default is a Service for metrics without objects of Prometheus Operator:
  - values: {}
    objects:
      ServiceMonitor/*: null
      PodMonitor/*: null
      PrometheusRule/*: null
      ConfigMap/opennebula-dashboard: null
      Service/opennebula-metrics:
        equals: {/spec/type: ClusterIP, /spec/publishNotReadyAddresses: true}
  - values: {metrics: {enabled: false}}
    objects:
      Service/opennebula-metrics: null

Services lead to the active pod, which a sidecar labels:
  - values: {replicas: 2, persistence: {accessModes: [ReadWriteMany]}, metrics: {enabled: true}}
    objects:
      Service/opennebula-api:
        equals: {/spec/selector/opennebula-role: active}
      Service/opennebula-fireedge:
        equals: {/spec/selector/opennebula-role: active}
      Service/opennebula-monitord:
        equals: {/spec/selector/opennebula-role: active}
      Service/opennebula-ssh:
        equals: {/spec/selector/opennebula-role: active}
      Service/opennebula-metrics:
        equals: {/spec/selector/opennebula-role: null}
      Service/opennebula-headless:
        equals: {/spec/selector/opennebula-role: null}
      Role/opennebula-route:
        equals:
          /rules/0: {apiGroups: [""], resources: [pods], resourceNames: [opennebula-0, opennebula-1], verbs: [get, patch]}
  - values: {}
    objects:
      Role/opennebula-route: null

Only the sidecar that labels the active pod has a token:
  - values: {replicas: 2, persistence: {accessModes: [ReadWriteMany]}, metrics: {enabled: true}}
    objects:
      StatefulSet/opennebula:
        contains:
          /spec/template/spec/containers/route/volumeMounts: [serviceaccount]
        lacks:
          /spec/template/spec/containers/opennebula/volumeMounts: [serviceaccount]

A release without gRPC has no port for it:
  - values: {image: {tag: "7.0.0"}}
    objects:
      Service/opennebula-api:
        equals: {/spec/ports/0/name: api, /spec/ports/1: null}
      StatefulSet/opennebula:
        lacks: {/spec/template/spec/containers/0/ports: ["2634"]}
      NetworkPolicy/opennebula:
        lacks: {/spec: ["2634"]}

A disabled service has no objects and ports:
  - values: {oneflow: {enabled: false}}
    objects:
      ConfigMap/opennebula:
        equals: {/data/ONEPOD_DISABLE: oneflow}
      Service/opennebula-oneflow: null
      StatefulSet/opennebula:
        lacks: {/spec/template/spec/containers/0/ports: [oneflow]}
      Pod/opennebula-verify:
        lacks: {/spec/containers/0/args: [oneflow]}
  - values: {onegate: {enabled: false}}
    objects:
      ConfigMap/opennebula:
        equals: {/data/ONEPOD_DISABLE: onegate}
      Service/opennebula-onegate: null
      StatefulSet/opennebula:
        lacks: {/spec/template/spec/containers/0/ports: [onegate]}
      Pod/opennebula-verify:
        lacks: {/spec/containers/0/args: [onegate]}
  - values: {fireedge: {enabled: false}}
    objects:
      ConfigMap/opennebula:
        equals: {/data/ONEPOD_DISABLE: "fireedge,guacd"}
      Service/opennebula-fireedge: null
      StatefulSet/opennebula:
        lacks: {/spec/template/spec/containers/0/ports: [fireedge]}
      Pod/opennebula-verify:
        lacks: {/spec/containers/0/args: [fireedge]}
  - values: {}
    objects:
      ConfigMap/opennebula:
        equals: {/data/ONEPOD_DISABLE: null}
