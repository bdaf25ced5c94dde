# A section, its entries, and a part of the error or the warning.
- ["oned", "TM_MAD/ARGUMENTS+: linstor", "TM_MAD/ARGUMENTS+ must name the option"]
- ["oned", "TM_MAD/ARGUMENTS+: -t 30", "has -t, which takes no list"]
- ["oned", "VM_MAD+: [xen]", "write VM_MAD[NAME=…]"]
- ["oned", "MISSING+: a", "MISSING+ has no list in this release"]
- ["oned", "VM_MAD-: [xen]", "VM_MAD of oned.conf does not have xen"]
- ["oned", "VM_RESTRICTED_ATTR-: [a]", "does not have a, which VM_RESTRICTED_ATTR- removes"]
- ["onegate", "log+: a", "log+ has no list"]
