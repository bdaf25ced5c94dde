# Settings, and the resulting host name, monitord's address and OneGate's endpoint.
- ["ADVERTISED_ADDRESS=192.0.2.1", "192.0.2.1 192.0.2.1 http://192.0.2.1:5030"]
- - "ADVERTISED_ADDRESS=one.example ADVERTISED_SSH_PORT=30022 ADVERTISED_ONEGATE_PORT=30030"
  - "opennebula-front-end one.example http://one.example:30030"
- ["ADVERTISED_ADDRESS=2001:db8::1", "opennebula-front-end 2001:db8::1 http://[2001:db8::1]:5030"]
- - "ADVERTISED_ADDRESS=192.0.2.1 HOSTNAME=one MONITOR_ADDRESS=auto ONEGATE_PROXY=yes"
  - "one auto http://169.254.16.9:5030"
- ["ADVERTISED_ADDRESS= HOSTNAME=one", "one auto "]
