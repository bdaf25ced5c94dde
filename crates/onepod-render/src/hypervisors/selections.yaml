# The selected drivers, the overrides, and the drivers that stay in oned.conf.
- ["", "", "kvm qemu lxc"]
- ["kvm", "", "kvm"]
- [" lxc, kvm ", "", "kvm lxc"]
- ["kvm", 'oned: {"VM_MAD[NAME=lxc]/ARGUMENTS": z}', "kvm lxc"]
- ["kvm,qemu", "oned: {VM_MAD-: [qemu]}", "kvm"]
- ["own", 'oned: {"VM_MAD[NAME=own]": {EXECUTABLE: a, TYPE: xml}}', "own"]
