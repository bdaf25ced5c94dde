# Changes of a pod that meets the standard, each with a part of the violation.

the host's network:
  path: /hostNetwork
  value: true
  violation: hostNetwork
a host path:
  path: /volumes/0
  value: {"name": "data", "hostPath": {"path": "/"}}
  violation: hostPath
no runAsNonRoot:
  path: /securityContext/runAsNonRoot
  value: null
  violation: runAsNonRoot
the user root:
  path: /securityContext/runAsUser
  value: 0
  violation: runAsUser
no seccomp profile:
  path: /securityContext/seccompProfile
  value: {"type": "Unconfined"}
  violation: seccomp
sysctls:
  path: /securityContext/sysctls
  value: []
  violation: sysctls
privilege escalation by default:
  path: /containers/0/securityContext/allowPrivilegeEscalation
  value: null
  violation: allowPrivilegeEscalation
a privileged container:
  path: /containers/0/securityContext/privileged
  value: true
  violation: privileged
a container that may be root:
  path: /containers/0/securityContext/runAsNonRoot
  value: false
  violation: runAsNonRoot
capabilities that are kept:
  path: /containers/0/securityContext/capabilities
  value: {"drop": ["NET_RAW"]}
  violation: dropped
an added capability:
  path: /containers/0/securityContext/capabilities/add
  value: ["NET_ADMIN"]
  violation: NET_ADMIN
an unmasked /proc:
  path: /containers/0/securityContext/procMount
  value: "Unmasked"
  violation: procMount
a host port:
  path: /containers/0/ports/0/hostPort
  value: 80
  violation: host
a probe of another host:
  path: /containers/0/startupProbe/httpGet/host
  value: "10.0.0.1"
  violation: host
an init container without a security context:
  path: /initContainers
  value: [{"name": "i"}]
  violation: container "i"
