# What follows from the advertised address.

an IPv4 address:
  environment:
    OPENNEBULA_ADVERTISED_ADDRESS: "192.0.2.1"
  hostname: "192.0.2.1"
  monitor_address: "192.0.2.1"
  onegate_endpoint: "http://192.0.2.1:5030"

a name with other ports:
  environment:
    OPENNEBULA_ADVERTISED_ADDRESS: one.example
    OPENNEBULA_ADVERTISED_SSH_PORT: "30022"
    OPENNEBULA_ADVERTISED_ONEGATE_PORT: "30030"
  hostname: opennebula-front-end
  monitor_address: one.example
  onegate_endpoint: "http://one.example:30030"

an IPv6 address:
  environment:
    OPENNEBULA_ADVERTISED_ADDRESS: "2001:db8::1"
  hostname: opennebula-front-end
  monitor_address: "2001:db8::1"
  onegate_endpoint: "http://[2001:db8::1]:5030"

other settings win:
  environment:
    OPENNEBULA_ADVERTISED_ADDRESS: "192.0.2.1"
    OPENNEBULA_HOSTNAME: one
    OPENNEBULA_MONITOR_ADDRESS: auto
    OPENNEBULA_ONEGATE_PROXY: "yes"
  hostname: one
  monitor_address: auto
  onegate_endpoint: "http://169.254.16.9:5030"

an empty address:
  environment:
    OPENNEBULA_ADVERTISED_ADDRESS: ""
    OPENNEBULA_HOSTNAME: one
  hostname: one
  monitor_address: auto
