# Values that each type of types.yaml must accept, and typing errors and unknown keys that it must reject.

secretName: {accepts: [my-secret.v1, ""], rejects: [My_Secret, null]}
secretKey: {accepts: [tls.key], rejects: [""]}
optionalSecretKey: {accepts: [""], rejects: [a b]}
namePart: {accepts: [one], rejects: [Foo_Bar]}
databaseName: {accepts: [opennebula], rejects: [open-nebula]}
storageClass: {accepts: ["-"], rejects: [Fast Disks]}
password: {accepts: [a b], rejects: ["a\nb"]}
port: {accepts: [4124, 65535], rejects: [0, "4124"]}
quantity: {accepts: [20Gi, 1024, 1288490188800m, 0.5Gi, 10Gi, 512m, "0"], rejects: [20 GB, ""]}
optionalQuantity: {accepts: [""], rejects: [Gi]}
duration: {accepts: [1h30m, 1.5s], rejects: ["30", ""]}
optionalDuration: {accepts: [""], rejects: [1d]}
cron: {accepts: ["17 3 * * *", "@daily"], rejects: ["17 3 * *", "@never"]}
intOrPercent: {accepts: [1, "50%", "100%"], rejects: [-1, "50", "101%"]}
digest: {accepts: ["sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"], rejects: ["sha256:abc"]}
url: {accepts: ["https://one.example/x"], rejects: [one.example]}
address: {accepts: ["::1"], rejects: ["http://x"]}
ingressHost: {accepts: ["*.example.org"], rejects: [1]}
optionalAccessMode: {accepts: [""], rejects: [ReadWriteTwice]}

ingressHosts:
  accepts: [[a.example.org]]
  rejects: [[""]]
ingressService:
  accepts: [{hostname: a.example.org}]
  rejects: [{hostname: a.example.org, path: /flow}]
ingressTls:
  accepts: [[{hosts: [a.example.org], secretName: a}]]
  rejects: [[{host: a.example.org}]]
cidrs:
  accepts: [[192.0.2.0/24, "::/0"]]
  rejects: [[192.0.2.0]]
accessModes:
  accepts: [[ReadWriteOnce]]
  rejects: [[]]
stringMap:
  accepts: [{a: b}]
  rejects: [{a: 1}]
labels:
  accepts: [{a: b.c}]
  rejects: [{a: b c}]
pullSecrets:
  accepts: [[a, {name: b}]]
  rejects: [[{nam: b}]]
resources:
  accepts: [{limits: {cpu: 1}}, {requests: {memory: 1Gi}}]
  rejects: [{limit: {}}, {requests: {memory: 1 GB}}]
probe:
  accepts: [{periodSeconds: 1}]
  rejects: [{period: 1}]
files:
  accepts:
    - /etc/one/auth/x509_auth.conf: {content: ""}
    - /var/lib/one/.ssh/config: {secretKeyRef: {name: a, key: b}}
  rejects:
    - /etc/one/../passwd: {content: ""}
    - /var/lib/one/.ssh/config: {secretKeyRef: {name: a, key: b}, content: ""}
keyRefs:
  accepts: [[{configMapKeyRef: {name: a, key: b}}]]
  rejects: [[{configMapKeyRef: {name: a}}]]
serviceEnvironment:
  accepts: [{all: [{name: A, value: b}]}]
  rejects: [{all: {A: b}}]
ldapServers:
  accepts: [{a: {host: a, base: b, password: {secretKeyRef: {name: a, key: b}}}}]
  rejects: [{a: {host: a, base: b, password: b}}]
samlProviders:
  accepts: [{a: {issuer: a, idp_cert: b}}]
  rejects: [{a: {issuer: a}}]
networkPeers:
  accepts: [[{ipBlock: {cidr: "::/0"}}], []]
  rejects: [[{ipblock: {}}], [{}]]
tplObjects:
  accepts: [["{{ x }}", {name: a}], "{{ x }}"]
  rejects: [[1], {name: a}]
serverOptions:
  accepts: [{max-connections: 1, x: null}]
  rejects: [{Max: 1}]
service:
  accepts: [{clusterIP: None}, {loadBalancerIP: "2001:db8::1"}, {type: ""}, {nodePort: 30000}]
  rejects: [{clusterIP: any}, {loadBalancerIP: balancer}, {type: Nodeport}, {nodeport: 30000}, {grpcNodePort: 30634}]
monitordService:
  accepts: [{}]
  rejects: [{nodePort: 30000}]
route:
  accepts: [{kind: TCPRoute}]
  rejects: [{kind: Ingress}]

# The API over gRPC has its own fields.
apiService:
  accepts: [{grpcNodePort: 30634}]
  rejects: []
grpcRoute:
  accepts: [{kind: GRPCRoute, filters: []}]
  rejects: [{kind: HTTPRoute}, {timeouts: {}}]
