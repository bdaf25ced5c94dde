# Upgrades that must be refused before a pod is touched: the values, and the words of Helm's output that give the cause.
# Only the long scenarios try those with "long". With "event", Helm cannot run the preflight, and the words are in the events.

# Settings, files and Secrets.
- {words: is not a valid schedule, values: {backup: {repository: /backup, volume: {emptyDir: {}}, schedule: 0 25 * * *}}}
- {words: cannot be included, long: true, values: {backup: {repository: /backup, volume: {emptyDir: {}}, include: [images]}}}
- {words: MONITORING_INTERVAL_DATASTORE must be a whole number, values: {config: {oned: {MONITORING_INTERVAL_DATASTORE: long}}}}
- {words: which is not in /usr/lib/one/mads, values: {config: {oned: {"VM_MAD[NAME=kvm]/EXECUTABLE": one_vmm_exe}}}}
- {words: there is no such ServiceAccount, values: {serviceAccount: {create: false, name: mien}}}
- {words: must contain server_cipher, long: true, values: {config: {oned: {AUTH_MAD/AUTHN-: server_cipher}}}}
- {words: not a valid line of a known_hosts file, values: {ssh: {knownHosts: kvm-1}}}
- {words: not a whole private key, values: {ssh: {existingSecret: mine}}}
- {words: the key ssh-privatekey of Secret mien, values: {ssh: {existingSecret: mien}}}
- {words: must hold only certificates, values: {extraCAs: [{secretKeyRef: {name: mine, key: ssh-privatekey}}]}}
- {words: is not the expected YAML, values: {files: {/etc/one/auth/ldap_auth.conf: {content: "a: ["}}}}
- {words: has a carriage return, values: {mariadb: {auth: {existingSecret: mine}}}}

# The front-end's pod.
- {words: "resources.limits.memory is 16Mi, but it needs", values: {resources: {requests: {memory: 16Mi}, limits: {memory: 16Mi}}}}
- {words: Insufficient cpu, values: {resources: {requests: {cpu: 200}}}}
- words: node affinity
  long: true
  values: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: gpu, operator: Exists}]}]}}}}
- {words: persistentvolumeclaim, long: true, values: {extraVolumes: [{name: nfs, persistentVolumeClaim: {claimName: nfs}}]}}
- {words: ".name: Not found", long: true, values: {extraVolumeMounts: [{name: mien, mountPath: /opt/mine}]}}
- {words: violates PodSecurity, long: true, values: {extraVolumes: [{name: host, hostPath: {path: /srv}}]}}
- {words: ErrImageNeverPull, event: true, long: true, values: {image: {tag: 7.4.O, pullPolicy: Never}, secretsJob: {activeDeadlineSeconds: 60}}}
- {words: node affinity/selector, event: true, long: true, values: {nodeSelector: {disk: sdd}, secretsJob: {activeDeadlineSeconds: 60}}}

# Extra containers.
- words: "container side: it ends at once (StartError"
  values:
    extraContainers:
      - &side
        name: side
        image: docker.io/library/mariadb:11.8
        command: [/no/such]
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
- {words: "exit code 3): no licence", values: {extraInitContainers: [{<<: *side, command: [sh, -c, "echo no licence; exit 3"]}]}}
- words: Address already in use
  values:
    extraContainers:
      - {<<: *side, command: [perl, -MIO::Socket, -e, "$port = IO::Socket::INET->new(LocalPort => 2633, Listen => 1) or die $!; sleep"]}
- {words: exit code 0, long: true, values: {extraContainers: [{<<: *side, command: [sleep, "2"]}]}}
- {words: exit code 1, long: true, values: {extraInitContainers: [{<<: *side, command: ["false"], restartPolicy: Always}]}}
- {words: Readiness probe failed, long: true, values: {extraContainers: [{<<: *side, command: [sleep, infinity], readinessProbe: {tcpSocket: {port: 9}}}]}}
- {words: "container side: it ends at once", long: true, values: {mariadb: {extraContainers: [*side]}}}

# The database.
- {words: wrong user or password, values: {mariadb: {auth: {existingSecret: wrong-db}}}}
- {words: has no privileges on database, long: true, values: {mariadb: {auth: {database: other}}}}
- {words: the host name is unknown, long: true, values: {mariadb: {enabled: false}, externalDatabase: {host: typo.invalid, existingSecret: wrong-db}}}
- {words: "mariadb:11.80", values: {mariadb: {image: {tag: "11.80", pullPolicy: Never}}}}
- {words: unknown variable, long: true, values: {mariadb: {options: {max-conections: 300}}}}
- {words: the server allows 20 connections, values: {mariadb: {options: {max-connections: 20}}}}
- {words: it has read_only set, long: true, values: {mariadb: {options: {read-only: "ON"}}}}
- {words: refuses connections from other pods, long: true, values: {mariadb: {options: {bind-address: 127.0.0.1}}}}
- {words: mariadb.resources.limits.memory is 128Mi, long: true, values: {mariadb: {resources: {requests: {memory: 128Mi}, limits: {memory: 128Mi}}}}}
- {words: no PriorityClass with name hihg, long: true, values: {mariadb: {priorityClassName: hihg}}}
- {words: "without the cloud's data", long: true, values: {mariadb: {persistence: {enabled: false}}}}
