# A revision as Helm stores it. No report may contain "canary" or 7355608.
version: 10
info: {status: failed, description: canary, notes: canary}
chart: {metadata: {name: opennebula, version: 1.2.3}, values: {canary: 1}}
manifest: "kind: Secret\nstringData: {a: \"canary\"}\n"
config:
  opennebula: {adminPassword: canary}
  externalDatabase: {password: 7355608, port: 3307}
  backup: {repository: "rest:https://me:canary@example.org", schedule: "0 2 * * *"}
  image: {registry: "me:canary@example.org", tag: 7.4.0}
  extraEnv: [{name: FIRST, value: canary}, {name: SECOND, value: 7355608}]
  extraObjects: [{kind: Secret, stringData: {name: canary, replicas: 7355608, image: {tag: canary}}}]
  extraContainers: [{args: [[canary], {}, [], canary]}]
  config: {oned: {"VM_MAD[NAME=kvm]": {ARGUMENTS: canary}, "PASSWORD=canary": null, "https://me:canary@example.org": true}}
  cloud: {users: {alice: {password: canary}}}
  files:
    lines: "canary\nreplicas: canary\n"
    quotes: '"},"replicas":"canary'
    backslash: 'canary\'
    both: '\"canary\\""canary é'
  ingress: {enabled: true, hostname: ""}
  replicas: 2
