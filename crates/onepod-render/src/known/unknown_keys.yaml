# Overrides of oned.conf. The outcome is the value that is written, as JSON, or the warning.

a misspelt key:
  entry: "MAX_CON: 5"
  outcome: "oned.conf of OpenNebula 7.4.0 does not have the key MAX_CON (ONEPOD_CONFIG, oned), which is written anyway; did you mean MAX_CONN?"

a key that resembles no other:
  entry: "SOMETHING_NEW: 5"
  outcome: oned.conf of OpenNebula 7.4.0 does not have the key SOMETHING_NEW (ONEPOD_CONFIG, oned), which is written anyway

a key of a driver:
  entry: "VM_MAD[NAME=kvm]/IMPORTED_VMS_ACTIONS: migrate"
  outcome: '"migrate"'
