# Everything by hostname over TLS, and hypervisors outside of the cluster that come to a load balancer.
ingress:
  enabled: true
  hostname: opennebula.example.org
  tls:
    enabled: true
    clusterIssuer: letsencrypt
opennebula:
  hostname: front-end.example.org
service:
  api:
    type: LoadBalancer
    loadBalancerSourceRanges: [192.0.2.0/24]
  monitord:
    type: LoadBalancer
    externalTrafficPolicy: Local
  ssh:
    type: LoadBalancer
networkPolicy:
  hypervisors: [192.0.2.0/24]
  clients:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: ingress-nginx
    - ipBlock:
        cidr: 192.0.2.0/24
