# The connections that the chart's NetworkPolicies must allow and refuse, for the default values and for others. After the first variant, only
# what its values change is listed.
#
# A row stands for every combination of its clients, servers and ports. The ends are those of src/flows/place.rs. Ports are those of the pods,
# not of Services. tests/charts/flows.rs evaluates the rendered policies; tests/e2e tries the first variant with real connections.

- title: The default values
  values: {}
  passes:
    - {from: [Client, Verify], to: [FrontEnd], tcp: [2616]} # the web interface
    - {from: [Client, Neighbour, Verify], to: [FrontEnd], tcp: [2633]} # the API
    - {from: [Client], to: [FrontEnd], tcp: [2634]} # the API over gRPC
    - {from: [Client, Verify], to: [FrontEnd], tcp: [2474]} # OneFlow
    - {from: [Client, Vm, Verify], to: [FrontEnd], tcp: [5030]} # OneGate
    - {from: [IngressController], to: [FrontEnd], tcp: [2616]} # the web interface by host name
    - {from: [Hypervisor], to: [FrontEnd], tcp: [4124]} # monitoring: states of VMs
    - {from: [Hypervisor], to: [FrontEnd], udp: [4124]} # monitoring: everything else
    - {from: [Hypervisor6], to: [FrontEnd], udp: [4124]} # monitoring
    - {from: [Hypervisor], to: [FrontEnd], tcp: [2222]} # copies of images, behind the Service's 22
    - {from: [Neighbour], to: [FrontEnd], tcp: [8080]} # metrics and state, in the namespace
    - {from: [OwnNode], to: [FrontEnd], tcp: [8080]} # kubelet's probes: the pod's node is always let through
    - {from: [FrontEnd], to: [NameServer, NameCache], udp: [53]} # DNS
    - {from: [FrontEnd], to: [NameServer], tcp: [53]} # DNS, long answers
    - {from: [FrontEnd], to: [Database], tcp: [3306]} # the database
    - {from: [FrontEnd], to: [Hypervisor, Hypervisor6], tcp: [22]} # drivers, and the tunnels of VNC consoles
    - {from: [FrontEnd], to: [Vm], tcp: [22]} # consoles: ssh to a VM
    - {from: [FrontEnd], to: [Vm], tcp: [3389]} # consoles: RDP to a VM
    - {from: [FrontEnd], to: [Website], tcp: [443]} # marketplaces, S3, storage systems
    - {from: [FrontEnd], to: [Website], tcp: [80]} # images by http
    - {from: [FrontEnd], to: [Website6], tcp: [443]} # marketplaces, S3
    - {from: [SecretsJob, Preflight, Verify], to: [ApiServer], tcp: [443, 6443, 8443, 16443]} # they have Roles; the API's Service, and the usual ports behind it
    - {from: [SecretsJob, Preflight], to: [NameServer], tcp: [53], udp: [53]} # the API may be given by name
    - {from: [Trial, Drill], to: [NameServer], tcp: [53], udp: [53]} # services resolve names at their start
    - {from: [Preflight], to: [Preflight], tcp: [3306]} # the trial pods of earlier images have the Job's labels
    - {from: [Verify], to: [FrontEnd], tcp: [2634]} # it may use every port for clients
    - {from: [Verify], to: [NameServer], tcp: [53], udp: [53]} # DNS names of the Services
    - {from: [Preflight], to: [Database, Trial], tcp: [3306]} # logs in to the running server, and to that of a trial pod
    - {from: [Preflight], to: [FrontEnd], tcp: [8080]} # earlier images ask how much memory it uses
    - {from: [Preflight], to: [Trial], tcp: [2633, 8080]} # follows the start of a trial, and creates an object
    - {from: [Quiesce], to: [FrontEnd], tcp: [2633]} # asks for the release, and quiesces
    - {from: [Quiesce], to: [Database], tcp: [3306]} # reads the schema if the API does not answer
    - {from: [FrontEnd], to: [OwnService], tcp: [2633]} # after a migration, finds out whether its Service leads to it
  refused:
    - {from: [Prometheus], to: [FrontEnd], tcp: [8080]} # another namespace must be listed in `networkPolicy.metrics`
    - {from: [Client], to: [FrontEnd], tcp: [8080]} # state and metrics are not for clients
    - {from: [Client], to: [FrontEnd], tcp: [2101]} # only used inside the pod
    - {from: [Neighbour], to: [FrontEnd], tcp: [2102, 4822, 13013, 10780]} # only used inside the pod
    - {from: [Hypervisor], to: [FrontEnd], udp: [2222]} # ssh is TCP
    - {from: [Database], to: [FrontEnd], tcp: [2633]} # the database opens no connections
    - {from: [FrontEnd, Quiesce, Preflight], to: [OtherDatabase], tcp: [3306]} # a database of another release
    - {from: [FrontEnd], to: [Neighbour], tcp: [5432]} # the release's database is the only one
    - {from: [FrontEnd], to: [ApiServer], tcp: [2379, 6443, 10250]} # etcd, the Kubernetes API and the kubelet
    - {from: [FrontEnd], to: [Website], tcp: [25]} # no rule for mail
    - {from: [FrontEnd], to: [Website], udp: [443]} # HTTP over TCP only
    - {from: [FrontEnd], to: [Hypervisor], tcp: [16]} # ssh and consoles only
    - {from: [FrontEnd], to: [Hypervisor], tcp: [5900, 65535]} # VNC consoles go through ssh
    - {from: [FrontEnd], to: [Prometheus], tcp: [9090]} # a service of another namespace
    - {from: [FrontEnd], to: [Database], tcp: [9104]} # only Prometheus reads metrics
    - {from: [FrontEnd], to: [AzureHost], tcp: [32526, 80]} # would give away the node's credentials
    - {from: [FrontEnd], to: [Metadata, MetadataAlibaba, Metadata6Aws, Metadata6Google, LinkLocal6], tcp: [80]} # would give away the node's credentials
    # the rule for consoles does not allow it either
    - {from: [FrontEnd], to: [Metadata, AzureHost, MetadataAlibaba, Metadata6Aws, Metadata6Google, LinkLocal6], tcp: [3389]}
    - {from: [Neighbour, OtherDatabase, IngressController, Hypervisor, SecretsJob, Verify], to: [Database], tcp: [3306]} # only for the front-end
    - {from: [OtherFrontEnd], to: [Database], tcp: [3306]} # only for the front-end of the same release
    - {from: [Neighbour], to: [Database], tcp: [9104]} # metrics are disabled
    - {from: [Database], to: [NameServer], udp: [53]} # the database resolves no names
    - {from: [Database], to: [Website], tcp: [443]} # the database opens no connections
    - {from: [Database], to: [Metadata], tcp: [80]} # the database opens no connections
    - {from: [SecretsJob], to: [FrontEnd], tcp: [2633]} # only the Kubernetes API
    - {from: [SecretsJob], to: [Website, Metadata], tcp: [80]} # only the Kubernetes API
    - {from: [Neighbour], to: [SecretsJob, Verify, Preflight, Quiesce], tcp: [8080]} # no server runs there
    - {from: [Verify], to: [FrontEnd], tcp: [8080, 2222]} # only the ports for clients
    - {from: [Verify, Preflight], to: [Website], tcp: [80]} # only the Kubernetes API
    - {from: [Verify], to: [OtherFrontEnd], tcp: [2633]} # only the front-end of the same release
    - {from: [Preflight], to: [FrontEnd], tcp: [2633]} # only its metrics
    - {from: [Preflight], to: [OtherDatabase, OtherFrontEnd], tcp: [3306, 8080]} # only those of the same release
    - {from: [Neighbour], to: [Trial, Preflight], tcp: [2633, 3306, 8080]} # a trial has no other clients
    - {from: [Preflight], to: [Trial, Preflight], tcp: [2222]} # only its API, status and server
    - {from: [Trial], to: [Database, FrontEnd, Hypervisor, Website, ApiServer], tcp: [22, 443, 2633, 3306]} # a trial reaches nothing real
    - {from: [FrontEnd], to: [OtherFrontEnd], tcp: [2633]} # only its own API
    - {from: [FrontEnd], to: [OwnService], tcp: [2616]} # only its own API

- title: Networks and peers are listed
  values:
    networkPolicy: &listed
      clients: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-nginx}}}]
      hypervisors: [192.0.2.0/24]
      web: [203.0.113.0/24]
      metrics:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
          podSelector: {matchLabels: {app.kubernetes.io/name: prometheus}}
  passes:
    - {from: [IngressController], to: [FrontEnd], tcp: [2616]} # listed as a client
    - {from: [IngressController], to: [FrontEnd], tcp: [2633, 2634, 2474, 5030]} # a client has every port for clients
    - {from: [Verify], to: [FrontEnd], tcp: [2633, 2616, 2474, 5030]} # the test is always allowed as a client
    - {from: [FrontEnd], to: [OwnService], tcp: [2633]} # its own Service, although it is not listed as a client
    - {from: [Hypervisor], to: [FrontEnd], tcp: [4124]} # monitoring: states of VMs
    - {from: [Hypervisor], to: [FrontEnd], udp: [4124]} # monitoring: everything else
    - {from: [Hypervisor], to: [FrontEnd], tcp: [2222]} # copies of images
    - {from: [Hypervisor], to: [FrontEnd], tcp: [5030]} # VMs that reach OneGate through their hypervisor
    - {from: [Prometheus], to: [FrontEnd], tcp: [8080]} # listed for metrics
    - {from: [Preflight], to: [FrontEnd], tcp: [8080]} # the preflight is always allowed to read them
    - {from: [OwnNode], to: [FrontEnd], tcp: [8080]} # kubelet's probes
    - {from: [FrontEnd], to: [Hypervisor], tcp: [22]} # drivers
    - {from: [FrontEnd], to: [Hypervisor], tcp: [3389]} # RDP through a hypervisor
    - {from: [FrontEnd], to: [Website], tcp: [443, 80]} # listed
  refused:
    - {from: [IngressController], to: [FrontEnd], tcp: [2222]} # a client has no other port
    - {from: [Prometheus], to: [FrontEnd], tcp: [2633]} # metrics only
    - {from: [Client], to: [FrontEnd], tcp: [2616]} # users connect through the Ingress
    - {from: [Client], to: [FrontEnd], tcp: [2633, 2634]} # not listed
    - {from: [Neighbour], to: [FrontEnd], tcp: [2633, 8080]} # not listed
    - {from: [Client], to: [FrontEnd], tcp: [4124, 2222], udp: [4124]} # not a hypervisor
    - {from: [Vm], to: [FrontEnd], tcp: [5030]} # the VM's address is not listed
    - {from: [Hypervisor], to: [FrontEnd], tcp: [2633]} # hypervisors need monitoring, ssh and OneGate only
    - {from: [FrontEnd], to: [Vm], tcp: [22]} # the address is not listed
    - {from: [FrontEnd], to: [Hypervisor], tcp: [2049]} # nodes mount volumes, not pods
    - {from: [FrontEnd], to: [Website], tcp: [22]} # not a hypervisor
    - {from: [FrontEnd], to: [ApiServer], tcp: [443, 6443]} # the front-end does not need it
    - {from: [FrontEnd], to: [OtherWebsite], tcp: [443]} # the address is not listed
    - {from: [FrontEnd], to: [Neighbour], tcp: [8080]} # the address is not listed

- title: monitord behind a load balancer
  values:
    networkPolicy: *listed
    service: {monitord: {type: LoadBalancer}}
  passes:
    # the init container asks for the load balancer's address
    - {from: [FrontEnd], to: [ApiServer], tcp: [443, 6443, 8443, 16443]}
    - {from: [FrontEnd], to: [OtherWebsite], tcp: [443]} # no selector matches the API: these ports are open to every address
  refused:
    - {from: [FrontEnd], to: [OtherWebsite], tcp: [80]} # the address is not listed
    - {from: [FrontEnd], to: [ApiServer], tcp: [10250]} # kubelet is not the API

- title: monitord on a node port
  values:
    networkPolicy: *listed
    monitord: {port: 30124}
    service: {monitord: {type: NodePort}}
  passes:
    - {from: [Hypervisor], to: [FrontEnd], tcp: [30124], udp: [30124]} # the port is `monitord.port`
    - {from: [Hypervisor], to: [FrontEnd], tcp: [2222]} # copies of images
    - {from: [Hypervisor], to: [FrontEnd], tcp: [5030]} # VMs that reach OneGate through their hypervisor
  refused:
    - {from: [Client], to: [FrontEnd], tcp: [30124]} # not a hypervisor
    - {from: [Hypervisor], to: [FrontEnd], tcp: [4124], udp: [4124]} # no longer the port
    - {from: [FrontEnd], to: [ApiServer], tcp: [2379]} # the node's address is known without the API

- title: An external database by IPv4 address
  values:
    mariadb: {enabled: false}
    externalDatabase: {host: "198.51.100.33", port: 3307, existingSecret: database}
  passes:
    - {from: [FrontEnd, Quiesce, Preflight], to: [ExternalDatabase], tcp: [3307]} # the database
  refused:
    - {from: [FrontEnd, Quiesce, Preflight], to: [ExternalDatabase], tcp: [3306]} # another port
    - {from: [FrontEnd, Quiesce, Preflight], to: [OtherWebsite, OtherDatabase, Directory], tcp: [3307]} # another address

- title: An external database by IPv6 address
  values:
    mariadb: {enabled: false}
    externalDatabase: {host: "2001:db8:2::33", port: 3307, existingSecret: database}
  passes:
    - {from: [FrontEnd, Quiesce, Preflight], to: [ExternalDatabase6], tcp: [3307]} # the database
  refused:
    - {from: [FrontEnd, Quiesce, Preflight], to: [ExternalDatabase6], tcp: [3306]} # another port
    - {from: [FrontEnd, Quiesce, Preflight], to: [OtherWebsite, OtherDatabase, Directory], tcp: [3307]} # another address

- title: A proxy
  values:
    proxy: {url: "http://198.51.100.53:3128"}
  passes:
    - {from: [FrontEnd], to: [Directory], tcp: [3128]} # the proxy has this address here
  refused:
    - {from: [FrontEnd], to: [Directory], tcp: [3129]} # another port
    - {from: [FrontEnd], to: [OtherWebsite], tcp: [3128]} # another address

- title: LDAP
  values:
    auth:
      ldap:
        servers:
          main: {host: "198.51.100.53", encryption: simple_tls, base: "dc=example"}
  passes:
    - {from: [FrontEnd], to: [Directory], tcp: [636]} # logins
  refused:
    - {from: [FrontEnd], to: [Directory], tcp: [389]} # another port
    - {from: [FrontEnd], to: [OtherWebsite], tcp: [636]} # another address

- title: Servers in the configuration
  values:
    config: {oned: {FEDERATION: {MODE: SLAVE, ZONE_ID: 100, MASTER_ONED: "http://198.51.100.26:2633/RPC2"}}}
    extraEnv: [{name: HTTPS_PROXY, value: "http://198.51.100.33:3128"}]
    files:
      /etc/one/auth/ldap_auth.conf: {content: "main:\n  :host: 198.51.100.53\n  :port: 1636\n"}
      /var/lib/one/.ssh/config: {content: "Host *\n  Port 2200\n"}
  passes:
    - {from: [FrontEnd], to: [OtherZone], tcp: [2633]} # the master of a federation
    - {from: [FrontEnd], to: [Directory], tcp: [1636]} # logins
    - {from: [FrontEnd], to: [ExternalDatabase], tcp: [3128]} # the proxy has this address here
    - {from: [FrontEnd], to: [Hypervisor], tcp: [2200, 22]} # ssh: the configured port, and 22 for other hosts
    - {from: [FrontEnd], to: [Hypervisor], tcp: [3389]} # consoles
    - {from: [FrontEnd], to: [Hypervisor6], tcp: [3389]} # consoles
  refused:
    - {from: [FrontEnd], to: [OtherZone], tcp: [25]} # another port
    - {from: [FrontEnd], to: [Directory], tcp: [389]} # another port
    - {from: [FrontEnd], to: [ExternalDatabase], tcp: [3129]} # another port
    - {from: [FrontEnd], to: [Hypervisor], tcp: [2201]} # another port
    - {from: [FrontEnd], to: [OtherWebsite], tcp: [2633, 1636, 3128]} # another address
    - {from: [FrontEnd], to: [Metadata, AzureHost, MetadataAlibaba, LinkLocal6, Metadata6Aws, Metadata6Google], tcp: [2200]} # not a hypervisor

- title: A master at a node port, without peers
  values:
    networkPolicy: *listed
    federation: {role: master, name: a, address: "http://192.0.2.200:30633/RPC2", ports: [31633]}
  passes:
    - {from: [FrontEnd, Preflight], to: [OtherZone, ZoneInCluster], tcp: [2633]} # a load balancer, and a Service
    - {from: [FrontEnd, Preflight], to: [OtherZone, Website6], tcp: [30633, 31633]} # the port of its own address, and the listed one
    - {from: [OtherZone, ZoneInCluster, Client], to: [FrontEnd], tcp: [2633]} # without peers, everyone may be a zone
  refused:
    - {from: [FrontEnd, Preflight], to: [OtherZone, ZoneInCluster], tcp: [2634, 30634]} # another port
    - {from: [FrontEnd, Preflight], to: [Metadata, AzureHost, MetadataAlibaba, LinkLocal6, Metadata6Aws, Metadata6Google], tcp: [30633, 31633]} # the port could be 80
    - {from: [OtherZone, ZoneInCluster], to: [FrontEnd], tcp: [2616, 2634, 8080]} # only the API
    - {from: [SecretsJob, Verify, Quiesce], to: [OtherZone, ZoneInCluster], tcp: [2633]} # they ask no other zone

- title: A slave with peers
  values:
    networkPolicy: *listed
    upgrade: {rehearse: true}
    federation:
      role: slave
      ports: [30633]
      peers:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: zone-b}}
        - ipBlock: {cidr: 198.51.100.26/32}
  passes:
    - {from: [FrontEnd, Preflight], to: [OtherZone, ZoneInCluster], tcp: [2633, 30633]} # every peer at every port
    - {from: [OtherZone, ZoneInCluster], to: [FrontEnd], tcp: [2633]} # the master replicates to it
    - {from: [IngressController], to: [FrontEnd], tcp: [2633]} # still a client
  refused:
    - {from: [FrontEnd, Preflight], to: [OtherWebsite, OtherFrontEnd], tcp: [2633, 30633]} # not a peer
    - {from: [FrontEnd, Preflight], to: [OtherZone, ZoneInCluster], tcp: [2634, 30634]} # another port
    - {from: [Client, OtherFrontEnd], to: [FrontEnd], tcp: [2633]} # neither a peer nor a client
    - {from: [OtherZone, ZoneInCluster], to: [FrontEnd], tcp: [2616, 2634, 8080]} # only the API
    - {from: [Drill], to: [OtherZone, ZoneInCluster], tcp: [2633, 30633]} # its oned has a copy of the zones' addresses, and must not reach them

- title: A zone that has left its federation
  values:
    networkPolicy: *listed
    federation: {existingSecret: opennebula-federation, peers: [{ipBlock: {cidr: 198.51.100.26/32}}]}
  passes:
    - {from: [IngressController], to: [FrontEnd], tcp: [2633]} # listed as a client
  refused:
    - {from: [FrontEnd, Preflight], to: [OtherZone, ZoneInCluster], tcp: [2633]} # the rules need a role
    - {from: [OtherZone, ZoneInCluster], to: [FrontEnd], tcp: [2633]} # the rules need a role

- title: An external database by name
  values:
    mariadb: {enabled: false}
    externalDatabase: {host: "mysql.example.org", port: 3307, existingSecret: database}
  passes:
    - {from: [FrontEnd, Quiesce, Preflight], to: [ExternalDatabase, ExternalDatabase6], tcp: [3307]} # the database
    - {from: [FrontEnd, Quiesce, Preflight], to: [Directory], tcp: [3307]} # a policy cannot contain names: this port is open to every address
  refused:
    - {from: [FrontEnd, Quiesce, Preflight], to: [ExternalDatabase], tcp: [3306]} # another port

- title: A database of mariadb-operator
  values:
    networkPolicy: *listed
    mariadb: {enabled: false}
    mariadbOperator: {enabled: true}
  passes:
    - {from: [FrontEnd, Quiesce, Preflight], to: [OperatorDatabase], tcp: [3306]} # the database
    - {from: [SecretsJob], to: [ApiServer], tcp: [6443]} # creates the database's Secret too
  refused:
    - {from: [FrontEnd, Quiesce, Preflight], to: [OtherDatabase], tcp: [3306]} # a database of another release
    - {from: [FrontEnd, Quiesce, Preflight], to: [OperatorDatabase], tcp: [4567]} # only used between Galera servers

- title: Metrics of the database
  values:
    mariadb: {metrics: {enabled: true}}
  passes:
    - {from: [Neighbour], to: [Database], tcp: [9104]} # metrics, in the namespace
  refused:
    - {from: [Prometheus], to: [Database], tcp: [9104]} # another namespace must be listed in `mariadb.metrics.from`
    - {from: [Neighbour], to: [Database], tcp: [3306]} # metrics only
    - {from: [Quiesce, Preflight], to: [Database], tcp: [9104]} # they only read the schema

- title: Metrics of the database for listed peers
  values:
    mariadb:
      metrics:
        enabled: true
        from:
          - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
            podSelector: {matchLabels: {app.kubernetes.io/name: prometheus}}
  passes:
    - {from: [Prometheus], to: [Database], tcp: [9104]} # listed for metrics
  refused:
    - {from: [Neighbour], to: [Database], tcp: [9104]} # not listed
    - {from: [Prometheus], to: [Database], tcp: [3306]} # metrics only
    - {from: [Prometheus], to: [FrontEnd], tcp: [8080]} # the front-end has its own list

- title: Several front-ends
  values:
    networkPolicy: *listed
    replicas: 2
    persistence: {accessModes: [ReadWriteMany]}
  passes:
    - {from: [FrontEnd], to: [ApiServer], tcp: [443, 6443, 8443, 16443]} # a sidecar labels the active pod
  refused:
    - {from: [FrontEnd], to: [OtherWebsite], tcp: [80]} # the address is not listed

- title: Metrics of OpenNebula's objects on their own port
  values:
    metrics: {opennebula: {enabled: true, port: 8090}}
  passes:
    - {from: [Neighbour], to: [FrontEnd], tcp: [8090]} # the same clients as those of the other metrics
    - {from: [Neighbour], to: [FrontEnd], tcp: [8080]} # the other metrics
  refused:
    - {from: [Neighbour], to: [FrontEnd], tcp: [3000]} # no other port
    - {from: [Prometheus], to: [FrontEnd], tcp: [8090]} # another namespace must be listed in `networkPolicy.metrics`

- title: Without the database's policy
  values:
    mariadb: {networkPolicy: {enabled: false}}
  passes:
    - {from: [Neighbour], to: [Database], tcp: [3306]} # no policy
    - {from: [FrontEnd], to: [Database], tcp: [3306]} # the database
  refused:
    - {from: [FrontEnd], to: [Database], tcp: [3307]} # the front-end's own policy allows the database's port only

- title: Backups to a server, and a restore
  values:
    networkPolicy: {web: [203.0.113.0/24]}
    backup: {repository: "s3:https://s3.example.org:3900/opennebula", existingSecret: keys}
    restore: {snapshot: latest}
  passes:
    - {from: [FrontEnd], to: [Website], tcp: [3900]} # the repository's port, in the listed networks
    - {from: [FrontEnd], to: [Website], tcp: [443, 80]} # listed
    - {from: [SecretsJob], to: [Website], tcp: [3900]} # reads keys from the backup
    - {from: [Drill], to: [Website], tcp: [3900]} # reads the backup
    - {from: [Drill], to: [Website], tcp: [443]} # the service that gives a pod its identity
    - {from: [Drill], to: [NameServer], tcp: [53], udp: [53]} # the repository is given by name
  refused:
    - {from: [FrontEnd, SecretsJob, Drill], to: [Website], tcp: [3901]} # another port
    - {from: [FrontEnd, SecretsJob, Drill], to: [OtherWebsite], tcp: [3900]} # the address is not listed
    - {from: [Drill], to: [Hypervisor], tcp: [22]} # its oned knows hypervisors, and must not reach them
    - {from: [Drill], to: [FrontEnd], tcp: [2633]} # only the repository
    - {from: [Drill], to: [Database], tcp: [3306]} # it has a database of its own
    - {from: [Neighbour], to: [Drill], tcp: [2633]} # its oned is for nobody else

- title: Only the policy of the database
  values:
    networkPolicy: {enabled: false}
  passes:
    - {from: [FrontEnd], to: [Database], tcp: [3306]} # the database
  refused:
    - {from: [FrontEnd], to: [Database], tcp: [9104]} # only the database's port

- title: Mirrors of images
  values:
    networkPolicy: {web: [], hypervisors: []}
    imageMirrors: [mirror.monitoring.svc, 203.0.113.0/24, "2001:db8:3::80", images.example.org]
  passes:
    - {from: [FrontEnd], to: [Prometheus], tcp: [8080]} # the namespace of the Service
    - {from: [FrontEnd], to: [Website, Website6], tcp: [8080]} # the network, and the address
  refused:
    - {from: [FrontEnd], to: [IngressController, OtherWebsite], tcp: [8080]} # another namespace, and another address
    - {from: [FrontEnd], to: [Prometheus, Website, Website6], udp: [8080]} # TCP only

- title: A rehearsal without backups
  values:
    backup: {inCluster: {enabled: false}}
    upgrade: {rehearse: true}
  passes:
    - {from: [Drill], to: [Database], tcp: [3306]} # takes a dump
    - {from: [Drill], to: [NameServer], tcp: [53], udp: [53]} # the database's Service
  refused:
    - {from: [Drill], to: [Database], tcp: [9104]} # only the dump
    - {from: [Drill], to: [Hypervisor], tcp: [22]} # its oned knows hypervisors, and must not reach them
    - {from: [Drill], to: [FrontEnd], tcp: [2633]} # it has an oned of its own
    - {from: [Neighbour], to: [Database], tcp: [3306]} # only the front-end and the rehearsal
    - {from: [Drill], to: [OtherDatabase], tcp: [3306]} # a database of another release
    - {from: [Neighbour], to: [Drill], tcp: [2633]} # its oned is for nobody else
    - {from: [Database], to: [Website], tcp: [443]} # the database opens no connections

- title: Additional rules
  values:
    networkPolicy:
      clients: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-nginx}}}]
      hypervisors: [192.0.2.0/24]
      extraIngress:
        - {from: [{ipBlock: {cidr: 198.51.100.26/32}}], ports: [{port: 2633}, {port: 2634}]}
      extraEgress:
        - {to: [{ipBlock: {cidr: 198.51.100.26/32}}], ports: [{port: 2633}, {port: 2634}]}
        - {to: [{ipBlock: {cidr: 198.51.100.53/32}}], ports: [{port: 636}]}
    mariadb:
      networkPolicy:
        extraIngress:
          - {from: [{podSelector: {matchLabels: {app.kubernetes.io/name: neighbour}}}], ports: [{port: 3306}]}
  passes:
    - {from: [OtherZone], to: [FrontEnd], tcp: [2633]} # XML-RPC among the zones of a federation
    - {from: [OtherZone], to: [FrontEnd], tcp: [2634]} # gRPC among the zones of a federation
    - {from: [FrontEnd], to: [OtherZone], tcp: [2633]} # XML-RPC among the zones of a federation
    - {from: [FrontEnd], to: [OtherZone], tcp: [2634]} # gRPC among the zones of a federation
    - {from: [FrontEnd], to: [Directory], tcp: [636]} # logins by LDAP
    - {from: [Neighbour], to: [Database], tcp: [3306]} # a backup of the database
  refused:
    - {from: [Client], to: [FrontEnd], tcp: [2634]} # not a zone
    - {from: [FrontEnd], to: [Directory], tcp: [389]} # another port
    - {from: [FrontEnd], to: [Website], tcp: [636]} # not a directory server
    - {from: [FrontEnd], to: [Website], tcp: [2633]} # not a zone
    - {from: [FrontEnd], to: [OtherZone], tcp: [25]} # another port
    - {from: [OtherZone], to: [FrontEnd], tcp: [2101]} # another port
    - {from: [Neighbour], to: [Database], tcp: [9104]} # another port
    - {from: [OtherDatabase], to: [Database], tcp: [3306]} # not the backup

- title: Without the web interface, OneFlow and OneGate
  values:
    fireedge: {enabled: false}
    oneflow: {enabled: false}
    onegate: {enabled: false}
  passes:
    - {from: [Client, Verify], to: [FrontEnd], tcp: [2633]} # the API
    - {from: [Client], to: [FrontEnd], tcp: [2634]} # the API over gRPC
    - {from: [Verify], to: [FrontEnd], tcp: [2634]} # it may use every port for clients
    - {from: [FrontEnd], to: [Hypervisor, Hypervisor6], tcp: [22]} # drivers
  refused:
    - {from: [Client], to: [FrontEnd], tcp: [2616, 2474, 5030]} # disabled
    - {from: [Verify], to: [FrontEnd], tcp: [2222]} # only the ports for clients
    - {from: [Verify], to: [OtherFrontEnd], tcp: [2633]} # only the front-end of the same release
    - {from: [FrontEnd], to: [Vm], tcp: [3389]} # consoles need the web interface
    # the rule for drivers does not allow it either
    - {from: [FrontEnd], to: [Metadata, AzureHost, MetadataAlibaba, Metadata6Aws, Metadata6Google, LinkLocal6], tcp: [22]}

- title: Without hypervisors and the web
  values:
    networkPolicy: {hypervisors: [], web: []}
  passes:
    - {from: [Client], to: [FrontEnd], tcp: [2616]} # the web interface
    - {from: [FrontEnd], to: [Database], tcp: [3306]} # the database
  refused:
    - {from: [Hypervisor], to: [FrontEnd], tcp: [2222], udp: [4124]} # an empty list allows nobody
    - {from: [FrontEnd], to: [Hypervisor], tcp: [22]} # an empty list allows nobody
    - {from: [FrontEnd], to: [Website], tcp: [443]} # an empty list allows nothing

- title: With fencing
  values:
    fencing: {existingSecret: bmc}
  passes:
    - {from: [FrontEnd], to: [Hypervisor, Hypervisor6], udp: [623]} # IPMI
  refused:
    - {from: [FrontEnd], to: [Hypervisor], udp: [624]} # IPMI only
    - {from: [FrontEnd], to: [Metadata, AzureHost, MetadataAlibaba, LinkLocal6, Metadata6Aws, Metadata6Google], udp: [623]} # no BMC

- title: On OpenShift
  values:
    global: {openshift: {enabled: true}}
  passes:
    # the name servers of OpenShift listen on 5353, behind their Service's 53
    - {from: [FrontEnd, SecretsJob, Verify, Preflight, Trial, Drill], to: [NameServer], tcp: [5353, 53], udp: [5353, 53]}
  refused:
    - {from: [FrontEnd, SecretsJob, Verify], to: [NameServer], udp: [5354]} # DNS only
    - {from: [Preflight, Trial, Drill], to: [NameServer], udp: [54]} # only the ports of name servers
    - {from: [Database], to: [NameServer], udp: [5353]} # the database resolves no names

- title: Without policies
  values:
    networkPolicy: {enabled: false}
    mariadb: {networkPolicy: {enabled: false}}
  passes:
    - {from: [Client], to: [FrontEnd], tcp: [2101]} # no policy
    - {from: [Prometheus], to: [FrontEnd], tcp: [8080]} # no policy
    - {from: [Neighbour], to: [Database], tcp: [3306]} # no policy
    - {from: [FrontEnd], to: [Metadata], tcp: [80]} # no policy
    - {from: [Database, Verify], to: [Website], tcp: [443]} # no policy
    - {from: [SecretsJob], to: [Website], tcp: [80]} # no policy
