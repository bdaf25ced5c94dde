# A section, its entries, and the values that are written.
- ["oned", "VM_RESTRICTED_ATTR+: [C, A]", 'VM_RESTRICTED_ATTR=["A","B","C"]']
- ["oned", "VM_RESTRICTED_ATTR+: C, vm_restricted_attr-: [A]", 'VM_RESTRICTED_ATTR=["B","C"]']
- ["oned", "AUTH_MAD: {AUTHN+: [own], AUTHN-: x509}", 'AUTH_MAD/AUTHN="ssh,server_cipher,own"']
- - "oned"
  - "TM_MAD/ARGUMENTS+: '-d linstor -s linstor -x a', TM_MAD/ARGUMENTS-: -d rbd"
  - 'TM_MAD/ARGUMENTS="-t 15 -d fs,linstor -s ssh,linstor -x a"'
- ["oned", "TM_MAD/ARGUMENTS-: -s ssh", 'TM_MAD/ARGUMENTS="-t 15 -d fs,rbd"']
- ["oned", "VM_MAD-: [lxc]", 'VM_MAD-=["lxc"]']
- ["onegate", "attrs+: [B], none+: C", 'attrs=["A","B"]; none=["C"]']
