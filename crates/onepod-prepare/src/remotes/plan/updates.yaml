# The old release, the new release and the volume; then the volume after the update, what was moved aside, and the differences.
# The number of a file stands for its content. A script is an executable file.

configuration follows the release until the user changes it:
  old:
    etc/same: {file: 1}
    etc/changed: {file: 1}
    etc/both: {file: 1}
    etc/dropped: {file: 1}
    hooks/dropped-and-changed: {file: 1}
  new:
    etc/same: {file: 2}
    etc/changed: {file: 1}
    etc/both: {file: 2}
  volume:
    etc/same: {file: 1}
    etc/changed: {file: 9}
    etc/both: {file: 9}
    etc/dropped: {file: 1}
    hooks/dropped-and-changed: {file: 9}
    hooks/own/alert.sh: {script: 9}
  result:
    etc/same: {file: 2}
    etc/changed: {file: 9}
    etc/both: {file: 9}
    hooks/dropped-and-changed: {file: 9}
    hooks/own/alert.sh: {script: 9}
  aside: {}
  reported:
    - {path: etc/both, kind: conflict}
    - {path: etc/changed, kind: changed}
    - {path: hooks/dropped-and-changed, kind: changed}
    - {path: hooks/own, kind: added}

a lost executable bit is restored without moving the file:
  old: {}
  new:
    vmm/deploy: {script: 1}
  volume:
    vmm/deploy: {file: 1}
  result:
    vmm/deploy: {script: 1}
  aside: {}
  reported: []

a file without its executable bit is not moved if the next release has a directory there:
  old:
    vmm/deploy: {script: 1}
  new:
    vmm/deploy/kvm: {script: 2}
  volume:
    vmm/deploy: {file: 1}
  result:
    vmm/deploy/kvm: {script: 2}
  aside: {}
  reported: []

directories and files replace each other:
  old:
    lib/a: {script: 1}
    lib/b/c: {script: 1}
    qemu: {link: kvm}
  new:
    lib: {script: 2}
    qemu/deploy: {script: 2}
  volume:
    lib/a: {script: 1}
    lib/b/c: {script: 1}
    qemu: {link: kvm}
  result:
    lib: {script: 2}
    qemu/deploy: {script: 2}
  aside: {}
  reported: []

a directory with a file of the user's is moved aside as a whole:
  old:
    lib/a: {script: 1}
    lib/b/c: {script: 1}
    qemu: {link: kvm}
  new:
    lib: {script: 2}
    qemu/deploy: {script: 2}
  volume:
    lib/a: {script: 1}
    lib/b/c: {script: 1}
    qemu: {link: kvm}
    lib/mine: {script: 9}
  result:
    lib: {script: 2}
    qemu/deploy: {script: 2}
  aside:
    lib/a: {script: 1}
    lib/b/c: {script: 1}
    lib/mine: {script: 9}
  reported:
    - {path: lib, kind: replaced}

mounts are left alone:
  old:
    im/probes/a: {script: 1}
    vmm/deploy: {script: 1}
  new:
    im/probes: {script: 2}
    vmm/deploy: {script: 2}
  volume:
    im/probes/a: mount
    vmm/deploy: mount
  result:
    im/probes/a: mount
    vmm/deploy: mount
  aside: {}
  reported:
    - {path: im/probes, kind: mounted}
    - {path: vmm/deploy, kind: mounted}
