# The types that `# @schema NAME` in a values.yaml can name. `words` is the name in the tables of the README, and `schema` is JSON Schema,
# draft 7. types/samples.yaml has values that a type must accept and reject.
#
# Patterns use only syntax that Go, Rust and ECMAScript share. Objects that Kubernetes validates itself are plain objects or lists here.

# Plain values, lists and maps.

boolean:
  words: boolean
  schema: {type: boolean}
notEmpty:
  words: text
  schema: &notEmpty {type: string, minLength: 1}
password:
  words: text in one line
  schema: {type: string, pattern: '^[^\r\n]*$'}
strings:
  words: list of texts
  schema: &strings {type: array, items: *notEmpty}
stringMap:
  words: map of texts
  schema: &stringMap {type: object, additionalProperties: {type: string}}
object:
  words: map
  schema: {type: object}
objects:
  words: list of maps
  schema: &objects {type: array, items: {type: object}}
tplObjects:
  words: list or template
  schema: {type: [string, array], items: {type: [string, object]}}

# Names.

dnsName:
  words: name
  schema: &dnsName {type: string, pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$', maxLength: 253}
secretName:
  words: name
  schema: *dnsName
fullname:
  words: name
  schema: {type: string, pattern: '^([a-z]([-a-z0-9]*[a-z0-9])?)?$'}
namePart:
  words: name
  schema: {type: string, pattern: '^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$', maxLength: 63}
secretKey:
  words: key of a Secret
  schema: &secretKey {type: string, pattern: '^[-._a-zA-Z0-9]+$'}
optionalSecretKey:
  words: key of a Secret
  schema: {type: string, pattern: '^[-._a-zA-Z0-9]*$'}
labels:
  words: map of labels
  schema: &labels
    type: object
    additionalProperties: {type: string, pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$', maxLength: 63}

# Amounts and times.

# Kubernetes' format without signs and exponents. Releases have run with `0` and `512m`, so opennebula.checks.quantities judges those.
quantity:
  words: quantity
  schema:
    type: [string, integer]
    pattern: &quantity '^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?$'
optionalQuantity:
  words: quantity
  schema:
    type: [string, integer]
    pattern: '^([0-9]+(\.[0-9]+)?(m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?)?$'
intOrPercent:
  words: number or percentage
  schema: {type: [integer, string], minimum: 0, pattern: '^(100|[1-9]?[0-9])%$'}
# Go's format.
duration:
  words: duration
  schema: {type: string, pattern: '^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$'}
optionalDuration:
  words: duration
  schema: {type: string, pattern: '^(([0-9]+(\.[0-9]+)?(ms|s|m|h))+)?$'}
seconds:
  words: seconds, or a time such as 90s
  schema: {type: [string, integer], pattern: '^([0-9]+[smh])+$'}
cron:
  words: cron schedule
  schema: {type: string, pattern: '^\s*(@(yearly|annually|monthly|weekly|daily|midnight|hourly)|\S+(\s+\S+){4})\s*$'}
# The schedules that onepod reads.
zonedCron:
  words: cron schedule
  schema: {type: string, pattern: '^\s*(CRON_TZ=\S+\s+)?(@(yearly|annually|monthly|weekly|daily|midnight|hourly)|\S+(\s+\S+){4})\s*$'}

# Images, containers and volumes.

digest:
  words: "sha256:…"
  schema: {type: string, pattern: '^(sha256:[0-9a-f]{64})?$'}
pullPolicy:
  words: pull policy
  schema: {type: string, enum: [Always, IfNotPresent, Never]}
pullSecrets:
  words: list of names
  schema:
    type: array
    items:
      anyOf:
        - *notEmpty
        - {type: object, additionalProperties: false, required: [name], properties: {name: *notEmpty}}
resources:
  words: resources of a container
  schema:
    type: object
    additionalProperties: false
    properties:
      requests: &amounts
        type: object
        additionalProperties: {type: [string, number], pattern: *quantity}
        properties:
          cpu: {type: [string, number], pattern: '^[0-9]+(\.[0-9]+)?m?$'}
      limits: *amounts
      claims: *objects
probe:
  words: numbers of a probe
  schema:
    type: object
    additionalProperties: false
    properties:
      initialDelaySeconds: {type: integer, minimum: 0}
      periodSeconds: {type: integer, minimum: 1}
      timeoutSeconds: {type: integer, minimum: 1}
      successThreshold: {type: integer, minimum: 1}
      failureThreshold: {type: integer, minimum: 1}
      terminationGracePeriodSeconds: {type: integer, minimum: 1}
storageClass:
  words: name
  schema: {type: string, pattern: '^(-|[a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$', maxLength: 253}
accessModes:
  words: list of access modes
  schema: {type: array, minItems: 1, items: {type: string, enum: [ReadWriteOnce, ReadWriteOncePod, ReadWriteMany, ReadOnlyMany]}}
optionalAccessMode:
  words: access mode
  schema: {type: string, enum: ["", ReadWriteOnce, ReadWriteOncePod, ReadWriteMany, ReadOnlyMany]}

# The network.

address:
  words: host name or address
  schema: {type: string, pattern: '^[-A-Za-z0-9.:]*$'}
port:
  words: port
  schema: {type: integer, minimum: 1, maximum: 65535}
url:
  words: URL
  schema: {type: string, pattern: '^(https?://[^ ]+)?$'}
cidrs:
  words: list of networks
  schema: {type: array, items: {type: string, pattern: '^[0-9a-fA-F.:]+/[0-9]{1,3}$'}}
networkPeers:
  words: list of network peers
  schema:
    type: array
    items:
      type: object
      additionalProperties: false
      minProperties: 1
      properties:
        namespaceSelector: {type: object}
        podSelector: {type: object}
        ipBlock: {type: object, additionalProperties: false, properties: {cidr: {type: string}, except: *strings}}
monitordService:
  words: map
  schema:
    type: object
    additionalProperties: false
    properties: &serviceFields
      type: {type: string, enum: ["", ClusterIP, NodePort, LoadBalancer]}
      annotations: *stringMap
      labels: *labels
      clusterIP: {type: string, pattern: '^([0-9]{1,3}(\.[0-9]{1,3}){3}|[0-9a-fA-F]*:[0-9a-fA-F:.]*)?$|^None$'}
      loadBalancerClass: {type: string}
      loadBalancerIP: {type: string, pattern: '^([0-9]{1,3}(\.[0-9]{1,3}){3}|[0-9a-fA-F]*:[0-9a-fA-F:.]*)?$'}
      loadBalancerSourceRanges: *strings
      externalTrafficPolicy: {type: string, enum: ["", Cluster, Local]}
      ipFamilyPolicy: {type: string, enum: ["", SingleStack, PreferDualStack, RequireDualStack]}
      ipFamilies: {type: array, items: {type: string, enum: [IPv4, IPv6]}}
service:
  words: map
  schema:
    type: object
    additionalProperties: false
    properties:
      <<: *serviceFields
      nodePort: &nodePort {type: integer, minimum: 0, maximum: 65535}
# A Service with a second port.
apiService:
  words: map
  schema:
    type: object
    additionalProperties: false
    properties:
      <<: *serviceFields
      nodePort: *nodePort
      grpcNodePort: *nodePort
# The chart checks host names itself: its errors say what is wrong.
ingressHost:
  words: "host name, may begin with *"
  schema: {type: string}
ingressHosts:
  words: list of host names
  schema: *strings
ingressService:
  words: map
  schema:
    type: object
    additionalProperties: false
    properties:
      hostname: {type: string}
      secretName: *dnsName
      annotations: *stringMap
      # No value equals the text, and validators show it.
      path: {const: "(cannot be set here: the service answers only at its own paths; use its own host name)"}
ingressTls:
  words: list of hosts and secretName
  schema:
    type: array
    items: {type: object, additionalProperties: false, properties: {hosts: *strings, secretName: {type: string}}}
grpcRoute:
  words: map
  schema:
    type: object
    additionalProperties: false
    properties: &routeFields
      enabled: {type: boolean}
      kind: {type: string, enum: [GRPCRoute, TCPRoute]}
      apiVersion: {type: string}
      parentRefs: *objects
      hostnames: *strings
      annotations: *stringMap
      labels: *labels
      matches: *objects
      filters: *objects
      additionalRules: *objects
route:
  words: map
  schema:
    type: object
    additionalProperties: false
    properties:
      <<: *routeFields
      kind: {type: string, enum: [HTTPRoute, TCPRoute]}
      timeouts: {type: object}

# The database.

databaseHost:
  words: host name or address
  schema: {type: string, pattern: '^[-A-Za-z0-9.:_]*$'}
databaseName:
  words: name of a database
  schema: {type: string, pattern: '^[A-Za-z0-9_]+$', maxLength: 64}
tlsMode:
  words: mode
  schema: {type: string, enum: [disabled, prefer, require, verify-ca, verify]}
serverOptions:
  words: map of options
  schema:
    type: object
    additionalProperties: false
    patternProperties:
      '^[a-z][-_a-z0-9]*$': {type: [string, integer, "null"]}

# OpenNebula.

# `onepod schema` prints the schema of this type.
config:
  words: map
  schema: {}
# Only the outline: onepod checks the objects, in the preflight.
cloud:
  words: map of objects by kind and name
  schema:
    type: object
    additionalProperties: false
    properties:
      clusters: &objectsByName {type: [object, "null"], additionalProperties: {type: [object, "null"]}}
      hosts: *objectsByName
      datastores: *objectsByName
      securityGroups: *objectsByName
      networks: *objectsByName
      images: *objectsByName
      templates: *objectsByName
      vdcs: *objectsByName
      groups: *objectsByName
      users: *objectsByName
keyRefs:
  words: list of keys of ConfigMaps and Secrets
  schema:
    type: array
    items:
      type: object
      additionalProperties: false
      minProperties: 1
      maxProperties: 1
      properties:
        configMapKeyRef: &keyRef
          type: object
          additionalProperties: false
          required: [name, key]
          properties: {name: *dnsName, key: *secretKey}
        secretKeyRef: *keyRef
# Files for the pod by their paths: the places of ONEPOD_FILES, and the images of FireEdge.
files:
  words: map of files
  schema:
    type: object
    propertyNames:
      pattern: '^/(etc/one|var/lib/one/remotes|usr/lib/one/fireedge/dist/client/assets)(/[-A-Za-z0-9_][-A-Za-z0-9._]*)+$|^/var/lib/one/\.ssh/config$'
    additionalProperties:
      type: object
      additionalProperties: false
      minProperties: 1
      maxProperties: 1
      properties:
        content: {type: string}
        binaryContent: {type: string, pattern: '^[A-Za-z0-9+/=\s]*$'}
        configMapKeyRef: *keyRef
        secretKeyRef: *keyRef
        configMapRef: &objectRef {type: object, additionalProperties: false, required: [name], properties: {name: *dnsName}}
        secretRef: *objectRef
serviceEnvironment:
  words: map of lists of variables
  schema:
    type: object
    additionalProperties:
      type: array
      items: {type: object, required: [name], properties: {name: {type: string, pattern: '^[^=]+$'}}}
# Servers of the login drivers by name. onepod compares their keys with those of the release, which has a colon before each.
ldapServers:
  words: map of servers
  schema:
    type: object
    propertyNames: &serverNames {pattern: '^[A-Za-z0-9][-A-Za-z0-9_.]*$'}
    additionalProperties:
      type: object
      allOf:
        - {if: {required: [":host"]}, else: {required: [host]}}
        - {if: {required: [":base"]}, else: {required: [base]}}
      patternProperties:
        # The password is never a text.
        '^:*password:*$': {type: object, additionalProperties: false, required: [secretKeyRef], properties: {secretKeyRef: *keyRef}}
        '^:*port:*$': {type: [string, integer], pattern: '^[1-9][0-9]*$'}
samlProviders:
  words: map of providers
  schema:
    type: object
    propertyNames: *serverNames
    additionalProperties:
      type: object
      allOf:
        - {if: {required: [":issuer"]}, else: {required: [issuer]}}
        - {if: {required: [":idp_cert"]}, else: {required: [idp_cert]}}
