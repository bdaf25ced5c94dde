# What the cluster has, and a part of the output of `status`. An object's defaults are in plugin.rs: the ready pod one-0 of release one.

an active pod that is not ready:
  objects: [{role: standby}, {name: one-1, role: active, ready: false}]
  prints: <one-1>
a terminating pod that is still labelled active:
  objects: [{role: active, terminating: true}, {name: one-1, ready: false}]
  prints: <one-1>
a pod on a lost node that is still labelled active:
  objects: [{role: active, ready: false}, {name: one-1, role: active}]
  prints: <one-1>
only a standby runs:
  objects: [{role: active, running: false, ready: false}, {name: one-1, role: standby}]
  prints: using the standby one-1
a requested standby:
  objects: [{role: active}, {name: one-1, role: standby}]
  options: --pod one-1
  prints: <one-1>
maintenance: {objects: [{ready: false}], prints: <one-0>}
a crashing pod: {objects: [{running: false, ready: false}], code: 1, prints: kubectl --namespace default logs one-0}
no pod: {objects: [{kind: StatefulSet, name: one}], code: 1, prints: describe statefulset one}
another application's front-end: {objects: [{container: "", release: blog, name: blog-0}, {}], prints: <one-0>}
a second release without a pod:
  objects: [{}, {kind: StatefulSet, release: two, name: other}]
  code: 64
  prints: "--release: one two"
a requested release: {objects: [{}, {release: two, name: other-0}], options: --release two, prints: <other-0>}
an unknown release: {objects: [{}], options: --release two, code: 1, prints: "Its releases are: one"}
a pod of another release:
  objects: [{}, {release: two, name: other-0}]
  options: --release two --pod one-0
  code: 1
  prints: no front-end pod one-0 of release two
two aliases in one release:
  objects: [{kind: StatefulSet, name: one-a}, {kind: StatefulSet, name: one-b}, {name: one-a-0}]
  code: 64
  prints: --pod one-a-0
the usual namespace: {objects: [{namespace: opennebula}], prints: <--namespace><opennebula>}
permissions only in the usual namespace: {objects: [{namespace: opennebula}], options: --context tenant, prints: <--namespace><opennebula>}
a release in default comes first: {objects: [{}, {namespace: opennebula}], prints: <--namespace><default>}
the context's namespace: {objects: [{}, {namespace: prod}], context_namespace: prod, prints: <--namespace><prod>}
no fallback from the context's namespace:
  objects: [{namespace: opennebula}]
  context_namespace: prod
  code: 1
  prints: no front-end in namespace prod
no fallback from a requested namespace:
  objects: [{namespace: opennebula}]
  options: -n default
  code: 1
  prints: no front-end in namespace default.
missing permissions: {objects: [{namespace: opennebula}], context_namespace: forbidden, code: 1, prints: your permissions}
