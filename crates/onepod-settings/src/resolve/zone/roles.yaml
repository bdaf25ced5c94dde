# The settings of a zone, and a part of their error unless they are valid.

a master:
  environment:
    ONEPOD_ZONE_ROLE: master
    ONEPOD_ZONE_NAME: main
    ONEPOD_ZONE_ADDRESS: "http://main:2633"

a slave that repeats what its link says:
  environment:
    ONEPOD_ZONE_ROLE: slave
    ONEPOD_ZONE_LINK: "100 edge http://edge:2633/RPC2 http://main:2633/RPC2 t0ken"
    ONEPOD_ZONE_NAME: edge
    ONEPOD_ZONE_ADDRESS: "http://edge:2633"

a slave with the link of another zone:
  environment:
    ONEPOD_ZONE_ROLE: slave
    ONEPOD_ZONE_LINK: "100 edge http://edge:2633/RPC2 http://main:2633/RPC2 t0ken"
    ONEPOD_ZONE_NAME: other
  error: the link of the zone edge

a master with a link:
  environment:
    ONEPOD_ZONE_ROLE: master
    ONEPOD_ZONE_LINK: "100 edge http://edge:2633/RPC2 http://main:2633/RPC2 t0ken"
  error: A federation has one master

an incomplete link:
  environment:
    ONEPOD_ZONE_ROLE: slave
    ONEPOD_ZONE_LINK: "100 edge t0ken"
  error: not a valid link

a loopback address:
  environment:
    ONEPOD_ZONE_ROLE: master
    ONEPOD_ZONE_NAME: main
    ONEPOD_ZONE_ADDRESS: "http://127.0.0.1:2633"
  error: leads every zone to itself

a quote in the name:
  environment:
    ONEPOD_ZONE_ROLE: master
    ONEPOD_ZONE_NAME: 'a"b'
    ONEPOD_ZONE_ADDRESS: "http://main:2633"
  error: not a valid name

a slave without a link:
  environment:
    ONEPOD_ZONE_ROLE: slave
  error: ONEPOD_ZONE_LINK

an unknown role:
  environment:
    ONEPOD_ZONE_ROLE: leader
  error: Give master or slave

a name without a role:
  environment:
    ONEPOD_ZONE_NAME: main
  error: ONEPOD_ZONE_ROLE is not set
