# Without a load balancer: hypervisors send to any node.
monitord:
  port: 30124
service:
  type: NodePort
  monitord:
    type: NodePort
  ssh:
    type: NodePort
    nodePort: 30022
