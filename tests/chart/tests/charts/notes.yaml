# Values, and what the notes after the installation must contain with them.

an Ingress with TLS:
  values: {ingress: {enabled: true, hostname: cloud.example.org, tls: {enabled: true}}}
  contains: ["https://cloud.example.org/"]
an Ingress with the default host:
  values: {ingress: {enabled: true}}
  contains: ["http://opennebula.local/"]
an Ingress with a second host:
  values: {ingress: {enabled: true, extraHosts: [b.example.org]}}
  contains: ["http://b.example.org/"]
an Ingress for the API:
  values: {ingress: {enabled: true, tls: {enabled: true}, api: {hostname: api.example.org}}}
  contains: ["https://api.example.org/RPC2 from outside"]
no web interface:
  values: {fireedge: {enabled: false}}
  contains: [fireedge.enabled=false]
the web interface behind a load balancer:
  values: {service: {fireedge: {type: LoadBalancer}}}
  contains: [get service opennebula-fireedge]
the web interface on a node port:
  values: {service: {type: NodePort, fireedge: {nodePort: 30616}}}
  contains: ["http://NODE:30616/", get service opennebula-api -o jsonpath=]
monitord behind a load balancer:
  values: {service: {monitord: {type: LoadBalancer}}}
  contains: ["the address of Service opennebula-monitord, port 4124", get service opennebula-monitord]
monitord on a node port:
  values: {monitord: {port: 30124}, service: {monitord: {type: NodePort}}}
  contains: ["the node of pod opennebula-0, port 30124"]
monitord with an advertised address:
  values: {monitord: {advertisedAddress: 192.0.2.1, port: 30124}, service: {monitord: {type: NodePort}}}
  contains: ["192.0.2.1, port 30124"]
the timeout of Traefik:
  values: {ingress: {enabled: true}}
  contains: ["Traefik, as in k3s, raise its readTimeout"]
a route with two hosts:
  values: {route: {fireedge: {enabled: true, parentRefs: [{name: g}], hostnames: [a.example.org, b.example.org]}}}
  contains: ["Through the Gateway, a.example.org, b.example.org"]
the password in an existing Secret:
  values: {opennebula: {existingSecret: mine, existingSecretKeys: {password: pw}}}
  contains: [get secret mine, 'index .data "pw"']
the password in the values:
  values: {opennebula: {adminPassword: in-clear}}
  contains: ["WARNING: the values contain a password", get secret opennebula-admin]
maintenance:
  values: {maintenance: {enabled: true}}
  contains: [is in maintenance, exec -it opennebula-0 -- bash]
no volume:
  values: {persistence: {enabled: false}}
  contains: ["WARNING: persistence is disabled"]
a release with gRPC:
  values: {image: {tag: 7.2.0}}
  contains: [OpenNebula 7.2.0 is starting, "opennebula-api.default.svc:2633/RPC2 inside the cluster, and gRPC on port 2634"]
node ports for hypervisors:
  values: {service: {hypervisors: {type: NodePort}}}
  contains: ["port 30124 (TCP and UDP), 30022 (ssh), 30030 (OneGate).", "hypervisors.md\n\nBackups go to"]
no backups:
  values: {backup: {inCluster: {enabled: false}}}
  contains: ["This release makes no backups"]
backups:
  values: {backup: {repository: /backup, volume: {persistentVolumeClaim: {claimName: mine}}}}
  contains: ["hypervisors.md\n\nKeep a copy"]
two front-ends with one database server:
  values: {replicas: 2, persistence: {shared: {enabled: true}}}
  contains: ["not highly available"]
LDAP servers that the NetworkPolicy blocks:
  values: {files: {/etc/one/auth/ldap_auth.conf: {secretKeyRef: {name: a, key: b}}}}
  contains: [networkPolicy.extraEgress, "the LDAP servers in /etc/one/auth/ldap_auth.conf"]
zones that the NetworkPolicy blocks:
  values: {config: {oned: {FEDERATION: {MODE: master}}}}
  contains: ["the other zones of the federation", "port: 2633"]
a master that the NetworkPolicy blocks:
  values: {config: {oned: {FEDERATION/MASTER_ONED: "https://m.example.org/RPC2"}}, networkPolicy: {web: [192.0.2.0/24]}}
  contains: ["m.example.org (config.oned.FEDERATION/MASTER_ONED)"]
a master:
  values: {federation: {role: master, name: a, address: "http://a.example.org:2633/RPC2"}}
  contains: ["the master a.", "exec opennebula-0 -- onepod zone link NAME --address", "federation.existingSecret=opennebula-federation\n"]
a master on another port:
  values: {federation: {role: master, name: a, address: "http://192.0.2.1:30633/RPC2"}}
  contains: ["--set 'federation.ports={30633}'"]
a slave:
  values: {federation: {role: slave}}
  contains: ["This zone is a slave", "get secret opennebula-federation", "federation.md\n\nAdd a hypervisor"]
a slave without peers:
  values: {federation: {role: slave}, networkPolicy: {clients: [{podSelector: {}}]}}
  contains: ["WARNING: federation.peers is empty"]
a zone that has left its federation:
  values: {federation: {existingSecret: former}}
  contains: [get secret former]

a value with which a release has run:
  values: {resources: {requests: {memory: 512m}}}
  contains: ["WARNING: resources.requests.memory"]
