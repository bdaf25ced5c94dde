# The master of a federation, for zones in other clusters. A running installation becomes the master by an upgrade with these values.
# See docs/federation.md.
federation:
  role: master
  name: madrid
  # The name must lead to the load balancer below. If all zones are in one cluster, the Service's own name is enough:
  # http://opennebula-api.NAMESPACE.svc:2633/RPC2
  address: http://madrid.example.org:2633/RPC2

service:
  api:
    type: LoadBalancer
    # The API has no TLS, so keep it in a private network. These are the networks of all zones.
    loadBalancerSourceRanges: [192.0.2.0/24, 198.51.100.0/24]
