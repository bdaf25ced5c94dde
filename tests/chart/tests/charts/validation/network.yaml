# Ports, networks and addresses. validation.rs explains the fields.

# Ports in use in the pod.
monitord on port 2101:
  values: {monitord: {port: 2101}}
  refused: ["monitord.port is 2101, which", uses in the same pod]
monitord on port 2102:
  values: {monitord: {port: 2102}}
  refused: ["monitord.port is 2102, which", uses in the same pod]
monitord on port 2222:
  values: {monitord: {port: 2222}}
  warned: ["monitord.port is 2222, which", uses in the same pod]
monitord on port 2474:
  values: {monitord: {port: 2474}}
  warned: ["monitord.port is 2474, which", uses in the same pod]
monitord on port 2616:
  values: {monitord: {port: 2616}}
  warned: ["monitord.port is 2616, which", uses in the same pod]
monitord on port 2633:
  values: {monitord: {port: 2633}}
  refused: ["monitord.port is 2633, which", uses in the same pod]
monitord on port 2634:
  values: {monitord: {port: 2634}}
  warned: ["monitord.port is 2634, which", uses in the same pod]
monitord on port 4822:
  values: {monitord: {port: 4822}}
  warned: ["monitord.port is 4822, which", uses in the same pod]
monitord on port 5030:
  values: {monitord: {port: 5030}}
  warned: ["monitord.port is 5030, which", uses in the same pod]
monitord on port 8080:
  values: {monitord: {port: 8080}}
  refused: ["monitord.port is 8080, which", uses in the same pod]
monitord on port 10780:
  values: {monitord: {port: 10780}}
  warned: ["monitord.port is 10780, which", uses in the same pod]
monitord on port 13013:
  values: {monitord: {port: 13013}}
  warned: ["monitord.port is 13013, which", uses in the same pod]
another port for gRPC:
  values: {config: {oned: {GRPC_PORT: 2635}}}
  warned: ["GRPC_PORT, which cannot be set here"]
guacd on the port of the health endpoint:
  values: {config: {fireedge: {guacd: {port: 8080}}}}
  refused: [config.fireedge.guacd.port is 8080]
a sidecar on the port of the API:
  values: {extraContainers: [{name: exporter, image: x, ports: [{containerPort: 2633}]}]}
  warned: [a port of the container exporter in extraContainers is 2633]
monitord on a free port:
  values: {monitord: {port: 4125}}

# Node ports.
monitord outside of the node port range:
  values: {monitord: {port: 4125}, service: {monitord: {type: NodePort}}}
  warned: ["monitord.port is 4125: must be in the node port range 30000-32767 (service.nodePortRange"]
a load balancer's node port below the range:
  values: {service: {api: {type: LoadBalancer, nodePort: 29999}}}
  warned: [service.api.nodePort is 29999]
one node port for the API and FireEdge:
  values: {service: {type: NodePort, api: {nodePort: 30080}, fireedge: {nodePort: 30080}}}
  refused: ["service.fireedge.nodePort is 30080, like service.api.nodePort"]
one node port for gRPC and FireEdge:
  values: {service: {type: NodePort, api: {grpcNodePort: 30080}, fireedge: {nodePort: 30080}}}
  refused: ["service.fireedge.nodePort is 30080, like service.api.grpcNodePort"]
a node port in a custom range:
  values: {service: {type: NodePort, nodePortRange: 8000-9000, api: {nodePort: 8633}}}

# Networks.
an IPv4 prefix above 32:
  values: {networkPolicy: {web: [10.0.0.0/33]}}
  refused: ['networkPolicy.web has "10.0.0.0/33": must be a network in CIDR notation']
an octet above 255:
  values: {networkPolicy: {web: [10.0.0.256/8]}}
  refused: ['networkPolicy.web has "10.0.0.256/8": must be a network in CIDR notation']
an IPv6 prefix above 128:
  values: {networkPolicy: {web: ["2001:db8::/129"]}}
  refused: ['networkPolicy.web has "2001:db8::/129": must be a network in CIDR notation']
too few groups in an IPv6 address:
  values: {networkPolicy: {web: ["1:2:3/64"]}}
  refused: ['networkPolicy.web has "1:2:3/64": must be a network in CIDR notation']
two gaps in an IPv6 address:
  values: {networkPolicy: {web: ["1::2::3/64"]}}
  refused: ['networkPolicy.web has "1::2::3/64": must be a network in CIDR notation']
an invalid network in hypervisors:
  values: {networkPolicy: {hypervisors: [10.0.0.0/33]}}
  refused: ['networkPolicy.hypervisors has "10.0.0.0/33": must be a network in CIDR notation']
an invalid network in clients:
  values: {networkPolicy: {clients: [{ipBlock: {cidr: 10.0.0.0/33}}]}}
  refused: ['networkPolicy.clients has "10.0.0.0/33": must be a network in CIDR notation']
an invalid network in metrics:
  values: {networkPolicy: {metrics: [{ipBlock: {cidr: 10.0.0.0/33}}]}}
  refused: ['networkPolicy.metrics has "10.0.0.0/33": must be a network in CIDR notation']
an invalid network in extraEgress:
  values: {networkPolicy: {extraEgress: [{to: [{ipBlock: {cidr: 10.0.0.0/33}}]}]}}
  refused: ['networkPolicy.extraEgress has "10.0.0.0/33": must be a network in CIDR notation']
an invalid network in extraIngress:
  values: {networkPolicy: {extraIngress: [{from: [{ipBlock: {cidr: 10.0.0.0/33}}]}]}}
  refused: ['networkPolicy.extraIngress has "10.0.0.0/33": must be a network in CIDR notation']
an invalid network in loadBalancerSourceRanges:
  values: {service: {api: {type: LoadBalancer, loadBalancerSourceRanges: [10.0.0.0/33]}}}
  refused: ['service.api.loadBalancerSourceRanges has "10.0.0.0/33": must be a network in CIDR notation']
an invalid network in the metrics of the database:
  values: {mariadb: {metrics: {enabled: true, from: [{ipBlock: {cidr: 10.0.0.0/33}}]}}}
  refused: ['mariadb.metrics.from has "10.0.0.0/33": must be a network in CIDR notation']
valid networks of both families:
  values: {networkPolicy: {web: [0.0.0.0/0, 192.0.2.1/32, "::/0", "2001:db8::/32", "fd00:ec2::254/128", "1:2:3:4:5:6:7:8/64"]}}

# Addresses that hypervisors cannot reach.
monitord advertises the unspecified address:
  values: {monitord: {advertisedAddress: 0.0.0.0}}
  warned: ['monitord.advertisedAddress is "0.0.0.0"']
monitord advertises the IPv4 loopback address:
  values: {monitord: {advertisedAddress: 127.0.0.1}}
  warned: ['monitord.advertisedAddress is "127.0.0.1"']
monitord advertises the IPv6 loopback address:
  values: {monitord: {advertisedAddress: "::1"}}
  warned: ['monitord.advertisedAddress is "::1"']
monitord advertises localhost:
  values: {monitord: {advertisedAddress: localhost}}
  warned: ['monitord.advertisedAddress is "localhost"']
monitord advertises a routable address:
  values: {monitord: {advertisedAddress: 192.0.2.1}}

# The address for hypervisors.
a loopback address for hypervisors:
  values: {hypervisors: {address: 127.0.0.1}}
  refused: [hypervisors.address is "127.0.0.1", to themselves]
an address with a port for hypervisors:
  values: {hypervisors: {address: "one.example:22"}}
  refused: [hypervisors.address, without a port]
an invalid IP address for hypervisors:
  values: {hypervisors: {address: 192.0.2.300}}
  refused: [hypervisors.address, must be a DNS name or an IP address]
an IPv6 address for hypervisors:
  values: {hypervisors: {address: "2001:db8::1"}}
a node port outside of the range for hypervisors:
  values: {hypervisors: {address: one.example, nodePorts: {ssh: 22}}}
  refused: [hypervisors.nodePorts.ssh is 22, node port range]
the same node port twice for hypervisors:
  values: {hypervisors: {address: one.example, nodePorts: {ssh: 30030}}}
  refused: [like hypervisors.nodePorts.onegate]
a OneGate proxy without the Service for hypervisors:
  values: {hypervisors: {onegateProxy: true}}
  refused: [hypervisors.onegateProxy, Set service.hypervisors.type]
a ClusterIP for hypervisors without an address:
  values: {service: {hypervisors: {type: ClusterIP}}}
  refused: [hypervisors.address is empty]
a loadBalancerIP for hypervisors without a type:
  values: {service: {hypervisors: {loadBalancerIP: 192.0.2.1}}}
  refused: [Set service.hypervisors.type]
load balancers for both hypervisors and monitord:
  values: {service: {hypervisors: {type: LoadBalancer}, monitord: {type: LoadBalancer}}}
  refused: [Remove service.monitord.type]

a network with a leading zero:
  values: {networkPolicy: {web: [10.01.0.0/16]}}
  warned: [CIDR notation]
