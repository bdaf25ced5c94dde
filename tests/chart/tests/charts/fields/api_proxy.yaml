# The API proxy. fields.rs describes the format, and flows.rs tests the proxy's NetworkPolicy.

The proxy is off by default:
  - values: {}
    objects:
      Deployment/*: null
      Service/opennebula-direct: null
      NetworkPolicy/opennebula-api-proxy: null

Only the Services of the API, OneFlow and OneGate lead to the proxy, and they keep their ports:
  - values:
      apiProxy: {enabled: true}
      replicas: 2
      persistence: {accessModes: [ReadWriteMany]}
      service: {api: {type: NodePort, nodePort: 30633}, hypervisors: {type: LoadBalancer}}
    objects:
      Service/opennebula-api:
        equals:
          /spec/selector: &proxy {app.kubernetes.io/name: opennebula, app.kubernetes.io/instance: opennebula, app.kubernetes.io/component: api-proxy}
          /spec/ports/api/nodePort: 30633
          /spec/ports/grpc/targetPort: grpc
      Service/opennebula-one*:
        equals: {/spec/selector: *proxy}
      Deployment/opennebula-api-proxy:
        equals:
          /spec/replicas: 2
          /spec/template/metadata/labels: *proxy
          /spec/template/spec/containers/haproxy/ports/grpc/containerPort: 2634
      PodDisruptionBudget/opennebula-api-proxy:
        equals: {/spec/maxUnavailable: 1, /spec/selector/matchLabels: *proxy}
      Service/opennebula-direct: &active
        equals: {/spec/selector/app.kubernetes.io~1component: front-end, /spec/selector/opennebula-role: active}
      Service/opennebula-hypervisors: *active
      Service/opennebula-fireedge: *active
      Service/opennebula-ssh: *active

The release's own clients do not wait behind the proxy:
  - values: {apiProxy: {enabled: true}, service: {type: LoadBalancer}}
    objects:
      Service/opennebula-direct:
        equals: {/spec/type: ClusterIP}
      ConfigMap/opennebula:
        equals: {/data/OPENNEBULA_SERVICE_URL: "http://opennebula-direct:2633/RPC2"}
      Job/opennebula-quiesce:
        contains: {/spec/template/spec/containers/0/args: ["opennebula-direct:2633"]}
      Pod/opennebula-verify:
        contains: {/spec/containers/0/args: ["opennebula-direct:2633", "opennebula-direct:2474", "opennebula-direct:5030"]}

The wait is bounded, only connections are repeated, and a stop outlasts the wait:
  - values: {apiProxy: {enabled: true, waitSeconds: 600, maxCalls: 7}}
    objects:
      ConfigMap/opennebula-api-proxy:
        contains: {/data/haproxy.cfg: ['retry-on conn-failure\n', 'retries 600\n', "be_conn(api) ge 7 ", "be_conn(grpc) ge 7 "]}
      Deployment/opennebula-api-proxy:
        equals:
          /spec/template/spec/terminationGracePeriodSeconds: 900
          /spec/template/spec/containers/haproxy/lifecycle/preStop/exec/command: [/bin/sh, /etc/api-proxy/drain.sh, "2633", "2474", "5030"]

All pods of the proxy together pass on no more calls than oned's backlog holds:
  - values: {apiProxy: {enabled: true}, config: {oned: {max_conn: 60}}}
    objects:
      ConfigMap/opennebula-api-proxy:
        contains: {/data/haproxy.cfg: ['tcp-ut 1m maxconn 60\n']}
  - values: {apiProxy: {enabled: true, replicas: 3}, config: {oned: {MAX_CONN_BACKLOG: 30}}}
    objects:
      ConfigMap/opennebula-api-proxy:
        contains: {/data/haproxy.cfg: ['tcp-ut 1m maxconn 10\n']}
  - values:
      apiProxy: {enabled: true}
      extraVolumes: [{name: mine, configMap: {name: mine}}]
      extraVolumeMounts: [{name: mine, mountPath: /etc/one/oned.conf, subPath: oned.conf}]
    objects:
      ConfigMap/opennebula-api-proxy:
        contains: {/data/haproxy.cfg: ['tcp-ut 1m maxconn 7\n']}

The proxy forwards only the services that exist:
  - values: {apiProxy: {enabled: true}, image: {tag: "7.0.0"}, oneflow: {enabled: false}, onegate: {enabled: false}}
    objects:
      ConfigMap/opennebula-api-proxy:
        lacks: {/data/haproxy.cfg: &absent ["2634", "2474", "5030"]}
      Service/opennebula-direct:
        lacks: {/spec: *absent}
      NetworkPolicy/opennebula-api-proxy:
        lacks: {/spec: *absent}

The proxy's image follows the global values:
  - values: {apiProxy: {enabled: true}, global: {imageRegistry: registry.example.org, imagePullSecrets: [mine]}}
    objects:
      Deployment/opennebula-api-proxy:
        equals:
          /spec/template/spec/containers/haproxy/image: registry.example.org/library/haproxy:3.0
          /spec/template/spec/imagePullSecrets: [{name: mine}]
  - values: {apiProxy: {enabled: true, image: {digest: "sha256:0000000000000000000000000000000000000000000000000000000000000000"}}}
    objects:
      Deployment/opennebula-api-proxy:
        contains: {/spec/template/spec/containers/haproxy/image: ["docker.io/library/haproxy@sha256:0000"]}
