# Changes of cloud.yaml that write nothing, each with a part of the output.

a range that shrinks below its leases:
  replace: "192.0.2.100, SIZE: 10"
  with: "192.0.2.100, SIZE: 7"
  exit_code: 64
  output: "cloud.networks.guests.AR[0].SIZE: must be 8 or more"
a range that overlaps another:
  replace: "192.0.2.100, SIZE: 10"
  with: "192.0.2.105, SIZE: 10"
  exit_code: 64
  output: "overlaps the existing range from 192.0.2.100"
a name in another case:
  replace: "bob:"
  with: "Bob:"
  exit_code: 64
  output: "cloud.users.Bob: differs only in case"
a missing key of a Secret:
  replace: "key: alice}"
  with: "key: gone}"
  exit_code: 64
  output: "cloud.users.alice.password: the Secret logins with the key gone is missing"
the removal of a range with leases:
  replace: "192.0.2.100, SIZE: 10"
  with: "192.0.2.100, ensure: absent"
  exit_code: 1
  output: "AR[0] has leases"
a change of a range with held addresses:
  replace: "192.0.2.100, SIZE: 10"
  with: "192.0.2.100, SIZE: 10, DNS: 192.0.2.2"
  exit_code: 1
  output: "while it has held addresses"
another path of an image:
  replace: "system.img"
  with: "newer.img"
  exit_code: 1
  output: "PATH of an existing image cannot change"
another datastore of an image:
  replace: "datastore: pictures"
  with: "datastore: default"
  exit_code: 1
  output: "datastore of an existing image cannot change"
no automatic VLAN:
  replace: "VLAN_ID: YES"
  with: "VLAN_ID: NO"
  exit_code: 1
  output: "AUTOMATIC_VLAN_ID of an existing network cannot change"
another transfer driver:
  replace: "TM_MAD: dummy"
  with: "TM_MAD: local"
  exit_code: 1
  output: "TM_MAD cannot change while the datastore is used by virtual machine 0"
another datastore driver:
  replace: "DS_MAD: fs"
  with: "DS_MAD: dummy"
  exit_code: 1
  output: "DS_MAD cannot change while the datastore is used by the image system"
a rename to an existing name:
  replace: "guests]}"
  with: "guests], renamedFrom: default}"
  exit_code: 64
  output: "cloud.vdcs.east.renamedFrom: both"
an id that skips others:
  replace: "id: 100"
  with: "id: 107"
  exit_code: 1
  output: "OpenNebula counts ids up from 100"
