# Refusals of the API server, and the next step that onepod's error names.

no right to get:
  method: GET
  status: 403
  message: 'secrets "opennebula" is forbidden: User "u" cannot get resource "secrets" in API group ""'
  step: 'the service account''s Role lacks the rule apiGroups: [""], resources: [secrets], resourceNames: [opennebula], verbs: [get]'

no right to create:
  method: POST
  status: 403
  message: 'secrets is forbidden: User "u" cannot create resource "secrets" in API group ""'
  step: 'the service account''s Role lacks the rule apiGroups: [""], resources: [secrets], verbs: [create]'

no right to patch:
  method: PATCH
  status: 403
  message: 'secrets "opennebula" is forbidden: User "u" cannot patch resource "secrets"'
  step: 'the service account''s Role lacks the rule apiGroups: [""], resources: [secrets], resourceNames: [opennebula], verbs: [patch]'

rejected credentials:
  method: GET
  status: 401
  message: 'Unauthorized'
  step: 'the credentials are not accepted'

an exceeded quota:
  method: POST
  status: 403
  message: 'exceeded quota: small, requested: count/secrets=1'
  step: 'a ResourceQuota of the namespace does not allow it; raise count/secrets'

a failed quota:
  method: POST
  status: 403
  message: 'failed quota: strict: must specify count/secrets'
  step: 'a ResourceQuota of the namespace does not allow it; raise count/secrets'

a terminating namespace:
  method: POST
  status: 403
  message: 'unable to create new content in namespace cloud because it is being terminated'
  step: 'the namespace is being deleted; wait until it is gone'

a missing namespace:
  method: POST
  status: 404
  message: 'namespaces "cloud" not found'
  step: 'the namespace does not exist; create it'

an admission webhook:
  method: POST
  status: 400
  message: 'admission webhook "labels.example.org" denied the request: owner is missing'
  step: 'an admission policy of the cluster denies it'

an admission policy:
  method: POST
  status: 422
  message: 'ValidatingAdmissionPolicy ''owner'' with binding ''all'' denied request: owner is missing'
  step: 'an admission policy of the cluster denies it'

an unknown reason:
  method: POST
  status: 403
  message: 'no'
  step: 'cannot create Secret opennebula in namespace cloud: no (HTTP 403)'
