# An existing object, values of `cloud`, and the calls of their plan.

a tenant's object of the same name is not taken:
  existing: "<VMTEMPLATE><ID>2</ID><UID>2</UID><GID>0</GID><NAME>t</NAME><PERMISSIONS/></VMTEMPLATE>"
  cloud: "{templates: {t: {CPU: 1}}}"
  calls: [one.template.allocate]

a tenant's object of the same name is not deleted:
  existing: "<VMTEMPLATE><ID>2</ID><UID>2</UID><GID>0</GID><NAME>t</NAME><PERMISSIONS/></VMTEMPLATE>"
  cloud: "{templates: {t: {ensure: absent}}}"
  calls: []

a tenant's object is updated if its owner is declared:
  existing: "<VMTEMPLATE><ID>2</ID><UID>2</UID><GID>0</GID><NAME>t</NAME><PERMISSIONS/></VMTEMPLATE>"
  cloud: "{users: {tenant: {}}, templates: {t: {CPU: 1, owner: tenant}}}"
  calls: [one.template.update]

oneadmin's object is not deleted in place of a tenant's:
  existing: "<VMTEMPLATE><ID>0</ID><UID>0</UID><GID>0</GID><NAME>t</NAME><PERMISSIONS/></VMTEMPLATE>"
  cloud: "{users: {tenant: {}}, templates: {t: {ensure: absent, owner: tenant}}}"
  calls: []

one apply releases an address and shrinks its range:
  existing: "<VNET><ID>0</ID><UID>0</UID><NAME>n</NAME><STATE>1</STATE><AR_POOL><AR><TYPE>IP4</TYPE><IP>192.0.2.1</IP><SIZE>8</SIZE><ALLOCATED> 7 73014444031</ALLOCATED></AR></AR_POOL></VNET>"
  cloud: "{networks: {n: {held: [], AR: {TYPE: IP4, IP: 192.0.2.1, SIZE: 4}}}}"
  calls: [one.vn.release, one.vn.update_ar]

a failed image without a file is deleted if it can be created again:
  existing: "<IMAGE><ID>3</ID><UID>0</UID><NAME>i</NAME><STATE>5</STATE><SOURCE></SOURCE></IMAGE>"
  cloud: "{images: {i: {PATH: 'http://a/b'}}}"
  calls: [one.image.delete]

a failed image stays if it cannot be created again:
  existing: "<IMAGE><ID>3</ID><UID>0</UID><NAME>i</NAME><STATE>5</STATE><SOURCE></SOURCE></IMAGE>"
  cloud: "{images: {i: {}}}"
  calls: []

a failed image with a file stays:
  existing: "<IMAGE><ID>3</ID><UID>0</UID><NAME>i</NAME><STATE>5</STATE><SOURCE>/var/lib/one/datastores/1/a</SOURCE></IMAGE>"
  cloud: "{images: {i: {PATH: 'http://a/b'}}}"
  calls: []
