# A further zone of a federation. Before the installation, create the Secret from the output of this command in the master's pod:
#
#   onepod zone link lisbon --address http://lisbon.example.org:2633/RPC2
#
# The Secret has the zone's name and address, and the address of the master. See docs/federation.md.
federation:
  role: slave
  # The default for a slave. With the name in the values, the zone keeps its keys when it leaves the federation.
  existingSecret: opennebula-federation

service:
  api:
    # The address in the link must lead to this load balancer.
    type: LoadBalancer
    # The API has no TLS, so keep it in a private network. These are the networks of all zones.
    loadBalancerSourceRanges: [192.0.2.0/24, 198.51.100.0/24]
