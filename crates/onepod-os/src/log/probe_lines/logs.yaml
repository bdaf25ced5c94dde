# Logs of oned and of the HTTP servers, and whether a successful probe has caused each line.

oned until 7.0:
  lines:
    - text: "Mon Nov 30 21:51:06 2026 [Z0][ReM][D]: Req:6352 UID:0 IP:127.0.0.1 one.user.info invoked , -1"
      is_probe: true
    - text: 'Mon Nov 30 21:51:06 2026 [Z0][ReM][D]: Req:6352 UID:0 one.user.info result SUCCESS, "<USER><ID>0</ID><GID..."'
      is_probe: true
    - text: "Mon Nov 30 21:51:06 2026 [Z0][ReM][E]: Req:6352 UID:0 one.user.info result FAILURE [one.user.info] x"
      is_probe: false

oned since 7.2:
  lines:
    - text: "Mon Nov 30 21:51:06 2026 [Z0][ReM][D]: Req:6352 UID:0 IP:127.0.0.1 one.user.info invoked -1"
      is_probe: true
    - text: 'Mon Nov 30 21:51:06 2026 [Z0][ReM][D]: Req:6352 UID:0 one.user.info result SUCCESS, "<USER><ID>0</ID><GID..."'
      is_probe: true
    - text: "Mon Nov 30 21:51:06 2026 [Z0][ReM][E]: Req:6352 UID:0 one.user.info result FAILURE [one.user.info] x"
      is_probe: false

oned on IPv6:
  lines:
    - text: "Mon Nov 30 21:51:06 2026 [Z0][ReM][D]: Req:6352 UID:0 IP:::ffff:127.0.0.1 one.user.info invoked -1"
      is_probe: true
    - text: 'Mon Nov 30 21:51:06 2026 [Z0][ReM][D]: Req:6352 UID:0 one.user.info result SUCCESS, "<USER><ID>0</ID><GID..."'
      is_probe: true
    - text: "Mon Nov 30 21:51:06 2026 [Z0][ReM][E]: Req:6352 UID:0 one.user.info result FAILURE [one.user.info] x"
      is_probe: false

a call for the zone:
  lines:
    - text: "Mon Nov 30 21:51:06 2026 [Z0][ReM][D]: Req:7 UID:0 IP:127.0.0.1 one.zone.info invoked 100"
      is_probe: true
    - text: 'Mon Nov 30 21:51:06 2026 [Z0][ReM][D]: Req:7 UID:0 one.zone.info result SUCCESS, "<ZONE><ID>100</ID>..."'
      is_probe: true

calls of other clients:
  lines:
    - text: 'Mon Nov 30 21:51:06 2026 [Z0][ReM][D]: Req:6352 UID:0 one.user.info result SUCCESS, "<USER><ID>0</ID><GID..."'
      is_probe: false
    - text: "Mon Nov 30 21:51:06 2026 [Z0][ReM][D]: Req:1 UID:0 IP:127.0.0.1 one.zone.info invoked 0, 0"
      is_probe: false
    - text: "Mon Nov 30 21:51:06 2026 [Z0][ReM][D]: Req:1 UID:0 IP:127.0.0.1 one.user.info invoked , -1, false"
      is_probe: false
    - text: "Mon Nov 30 21:51:06 2026 [Z0][ReM][D]: Req:1 UID:0 IP:127.0.0.1 one.user.info invoked -1, 0"
      is_probe: false
    - text: "Mon Nov 30 21:51:06 2026 [Z0][ReM][D]: Req:1 UID:0 IP:10.0.0.7 one.user.info invoked , -1"
      is_probe: false
    - text: "Mon Nov 30 21:51:06 2026 [Z0][ReM][D]: Req:1 UID:0 IP:::ffff:10.0.0.7 one.user.info invoked , -1"
      is_probe: false
    - text: "Mon Nov 30 21:51:06 2026 [Z0][ReM][D]: Req:1 UID:0 IP:127.0.0.1 one.user.info invoked , 0"
      is_probe: false
    - text: "Mon Nov 30 21:51:06 2026 [Z0][ReM][E]: Req:1 UID:- one.user.info result FAILURE [one.user.info] User couldn't be authenticated"
      is_probe: false

a request that is not found:
  lines:
    - text: 'Mon Nov 30 21:51:06 2026 [I]: 127.0.0.1 - - [30/Nov/2026:21:51:06 +0000] "GET /onepod-readiness HTTP/1.1" 404 18 0.0012'
      is_probe: true

an unauthorized request:
  lines:
    - text: 'Mon Nov 30 21:51:06 2026 [I] [LOG]: 127.0.0.1 - - [30/Nov/2026:21:51:06 +0000] "GET /onepod-readiness HTTP/1.1" 401 - 0.0012'
      is_probe: true

a TRACE request:
  lines:
    - text: 'Mon Nov 30 21:51:06 2026 [I]: 127.0.0.1 - - [30/Nov/2026:21:51:06 +0000] "TRACE /onepod-readiness HTTP/1.1" 404 18 0.0005'
      is_probe: true

a request over IPv6:
  lines:
    - text: 'Mon Nov 30 21:51:06 2026 [I]: ::ffff:127.0.0.1 - - [30/Nov/2026:21:51:06 +0000] "GET /onepod-readiness HTTP/1.1" 401 40 0.0140'
      is_probe: true

a request that fails in the server:
  lines:
    - text: 'Mon Nov 30 21:51:06 2026 [I]: 127.0.0.1 - - [30/Nov/2026:21:51:06 +0000] "GET /onepod-readiness HTTP/1.1" 500 18 0.0012'
      is_probe: false

a request from another host:
  lines:
    - text: 'Mon Nov 30 21:51:06 2026 [I]: 10.0.0.7 - - [30/Nov/2026:21:51:06 +0000] "GET /onepod-readiness HTTP/1.1" 404 18 0.0012'
      is_probe: false

a request for another path:
  lines:
    - text: 'Mon Nov 30 21:51:06 2026 [I]: 127.0.0.1 - - [30/Nov/2026:21:51:06 +0000] "GET / HTTP/1.1" 401 14 0.0012'
      is_probe: false

an error of OneGate:
  lines:
    - text: "Mon Nov 30 21:51:06 2026 [E]: X_ONEGATE_TOKEN header not preset"
      is_probe: false
