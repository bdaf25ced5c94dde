# An override of oned.conf, and the warning or the value that is written.
- - "MAX_CON: 5"
  - "oned.conf of OpenNebula 7.4.0 does not have the key MAX_CON (ONEPOD_CONFIG, oned), which is written anyway; did you mean MAX_CONN?"
- - "SOMETHING_NEW: 5"
  - "oned.conf of OpenNebula 7.4.0 does not have the key SOMETHING_NEW (ONEPOD_CONFIG, oned), which is written anyway"
- ["VM_MAD[NAME=kvm]/IMPORTED_VMS_ACTIONS: migrate", '"migrate"']
