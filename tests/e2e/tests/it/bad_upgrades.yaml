# Upgrades that would stop the cloud or lose its data.
#
# words:  the parts of Helm's output that give the cause.
# expect: refused (the default): before a pod is touched, and without a failed call.
#         refused-rollback: a rollback to the refused revision is refused too.
#         event: Helm cannot run the preflight, and the words are in the events.
#         accepted: the preflight cannot know the mistake, and a rollback must restore service and data.
# given:  the values of a valid upgrade before the case. They stay for the following cases.
# sample: the case stands for its kind in `make test-system`, which tries no others.
# long:   the case runs with two of the four combinations of Helm 3 or 4 and one or two front-ends, instead of all.
# volume: the case needs a front-end with a volume.

# Settings, files and Secrets.
backup schedule:
  words: [is not a valid schedule]
  sample: true
  expect: refused-rollback
  values: {backup: {schedule: 0 25 * * *}}
backup include:
  words: [cannot be included]
  long: true
  values: {backup: {include: [images]}}
text for a number:
  words: [MONITORING_INTERVAL_DATASTORE must be a whole number]
  values: {config: {oned: {MONITORING_INTERVAL_DATASTORE: long}}}
driver executable:
  words: [which is not in /usr/lib/one/mads]
  values: {config: {oned: {"VM_MAD[NAME=kvm]/EXECUTABLE": one_vmm_exe}}}
missing ServiceAccount:
  words: [there is no such ServiceAccount]
  values: {serviceAccount: {create: false, name: mien}}
no server_cipher:
  words: [must contain server_cipher]
  long: true
  values: {config: {oned: {AUTH_MAD/AUTHN-: server_cipher}}}
known hosts:
  words: [not a valid line of a known_hosts file]
  long: true
  values: {ssh: {knownHosts: kvm-1}}
broken ssh key:
  words: [not a whole private key]
  long: true
  values: {ssh: {existingSecret: mine}}
missing ssh Secret:
  words: [the key ssh-privatekey of Secret mien]
  sample: true
  values: {ssh: {existingSecret: mien}}
key for a CA:
  words: [must hold only certificates]
  long: true
  values: {extraCAs: [{secretKeyRef: {name: mine, key: ssh-privatekey}}]}
broken LDAP file:
  words: [is not the expected YAML]
  long: true
  values: {files: {/etc/one/auth/ldap_auth.conf: {content: "a: ["}}}
carriage return:
  words: [has a carriage return]
  values: {mariadb: {auth: {existingSecret: mine}}}
driver argument:
  words: [Unable to start driver 'kvm']
  sample: true
  values: {config: {oned: {"VM_MAD[NAME=kvm]/ARGUMENTS": "--thread-count 30 -r 0 kvm"}}}
monitord on the API's port:
  words: [monitord.port is 2633]
  long: true
  values: {monitord: {port: 2633}}
Node.js option:
  words: [fireedge]
  long: true
  values: {services: {environment: {fireedge: [{name: NODE_OPTIONS, value: --max-old-space-size=2G}]}}}
clients shut out:
  expect: accepted
  long: true
  values: {networkPolicy: {clients: [{podSelector: {matchLabels: {app: ingres}}}]}}

# The front-end's pod.
startup probe:
  words: [Startup probe failed]
  long: true
  values: {probes: {startup: {failureThreshold: 3}}}
readiness path:
  words: [httpGet]
  long: true
  values: {probes: {readiness: {httpGet: {path: /ready, port: health}}}}
own name server:
  words: [the host name is unknown]
  long: true
  values: {dnsPolicy: None, dnsConfig: {nameservers: [127.0.0.1]}}
unknown scheduler:
  words: [DeadlineExceeded]
  expect: event
  long: true
  values: {schedulerName: default, secretsJob: {activeDeadlineSeconds: 60}}
front-end memory limit:
  words: [OOMKilled]
  expect: refused-rollback
  long: true
  values: {resources: {requests: {memory: 16Mi}, limits: {memory: 16Mi}}}
200 processors:
  words: [Insufficient cpu]
  sample: true
  values: {resources: {requests: {cpu: 200}}}
node affinity:
  words: [node affinity]
  long: true
  values: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: gpu, operator: Exists}]}]}}}}
missing claim:
  words: [persistentvolumeclaim]
  long: true
  values: {extraVolumes: [{name: nfs, persistentVolumeClaim: {claimName: nfs}}]}
mount without a volume:
  words: [".name: Not found"]
  long: true
  values: {extraVolumeMounts: [{name: mien, mountPath: /opt/mine}]}
host path:
  words: [violates PodSecurity]
  long: true
  values: {extraVolumes: [{name: host, hostPath: {path: /srv}}]}
image tag:
  words: [ErrImageNeverPull]
  expect: event
  long: true
  values: {image: {tag: 7.4.O, pullPolicy: Never}, secretsJob: {activeDeadlineSeconds: 60}}
node selector:
  words: [node affinity/selector]
  expect: event
  long: true
  values: {nodeSelector: {disk: sdd}, secretsJob: {activeDeadlineSeconds: 60}}

# Extra containers.
sidecar command:
  words: ["container side: it has ended (StartError"]
  values:
    extraContainers:
      - &side
        name: side
        image: docker.io/library/mariadb:11.8
        command: [/no/such]
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
init container fails:
  words: ["exit code 3): no licence"]
  sample: true
  values: {extraInitContainers: [{<<: *side, command: [sh, -c, "echo no licence; exit 3"]}]}
sidecar takes a port:
  words: [Address already in use]
  values:
    extraContainers:
      - {<<: *side, command: [perl, -MIO::Socket, -e, "$port = IO::Socket::INET->new(LocalPort => 2633, Listen => 1) or die $!; sleep"]}
sidecar ends:
  words: [exit code 0]
  long: true
  values: {extraContainers: [{<<: *side, command: [sleep, "2"]}]}
native sidecar fails:
  words: [exit code 1]
  long: true
  values: {extraInitContainers: [{<<: *side, command: ["false"], restartPolicy: Always}]}
sidecar never ready:
  words: [Readiness probe failed]
  long: true
  values: {extraContainers: [{<<: *side, command: [sleep, infinity], readinessProbe: {tcpSocket: {port: 9}}}]}
database sidecar:
  words: ["container side: it has ended"]
  long: true
  values: {mariadb: {extraContainers: [*side]}}

# The database.
database password:
  words: [wrong user or password]
  sample: true
  values: {mariadb: {auth: {existingSecret: wrong-db}}}
database name:
  words: [has no privileges on database]
  long: true
  values: {mariadb: {auth: {database: other}}}
database host:
  words: [the host name is unknown]
  long: true
  values: {mariadb: {enabled: false}, externalDatabase: {host: typo.invalid, existingSecret: wrong-db}}
database image:
  words: ["mariadb:11.80"]
  values: {mariadb: {image: {tag: "11.80", pullPolicy: Never}}}
database option misspelt:
  words: [unknown variable]
  long: true
  values: {mariadb: {options: {max-conections: 300}}}
database connections:
  words: [the server allows 20 connections]
  values: {mariadb: {options: {max-connections: 20}}}
database read-only:
  words: [it has read_only set]
  long: true
  values: {mariadb: {options: {read-only: "ON"}}}
database bind address:
  words: [refuses connections from other pods]
  long: true
  values: {mariadb: {options: {bind-address: 127.0.0.1}}}
# The server runs within this limit until its data fills the buffer pool.
database memory limit:
  expect: accepted
  long: true
  values: {mariadb: {resources: {requests: {memory: 128Mi}, limits: {memory: 128Mi}}}}
database priority class:
  words: [no PriorityClass with name hihg]
  long: true
  values: {mariadb: {priorityClassName: hihg}}
database page size:
  words: [page size]
  sample: true
  values: {mariadb: {options: {innodb-page-size: 32k}}}

# The cloud's data.
front-end without a volume:
  words: [would lose, claim/opennebula-data]
  sample: true
  volume: true
  values: {persistence: {enabled: false}}
empty shared volume:
  words: [has other volumes]
  long: true
  values: {persistence: {shared: {enabled: true}}}
mount over the datastores:
  words: [would lose, claim/opennebula-data]
  long: true
  volume: true
  values:
    extraVolumes: [{name: images, persistentVolumeClaim: {claimName: bigger}}]
    extraVolumeMounts: [{name: images, mountPath: /var/lib/one/datastores}]
datastores leave the volume:
  words: [would lose, DATASTORE_LOCATION /srv/datastores]
  sample: true
  volume: true
  values: {config: {oned: {DATASTORE_LOCATION: /srv/datastores}}, upgrade: {trials: false}}
renamed one-key:
  words: [would lose, secret/opennebula/one-key]
  long: true
  values: {opennebula: {existingSecretKeys: {oneKey: encryption-key}}}
fullname:
  words: [would lose, secret/opennebula/one-key, The name changes from]
  values: {fullnameOverride: cloud}
database without a volume:
  words: [would lose, claim/opennebula-mariadb-data]
  long: true
  values: {mariadb: {persistence: {enabled: false}}}
database on an empty claim:
  words: [would lose, claim/opennebula-mariadb-data]
  values: {mariadb: {persistence: {existingClaim: bigger}}}
database in another directory:
  words: [would lose]
  long: true
  values: {mariadb: {options: {datadir: /var/lib/mysql/data}}}
database names its own claim:
  words: [would delete, opennebula-mariadb-data]
  given: {mariadb: {persistence: {retain: false}}}
  values: {mariadb: {persistence: {existingClaim: opennebula-mariadb-data}}}
