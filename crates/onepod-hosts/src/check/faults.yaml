# A fact that the probe reports, the one check that then fails, and a part of its remedy.

another uid:
  fact: {name: uid, code: 0, text: '1000'}
  check: uid
  remedy: 'usermod --uid 9869'

another release:
  fact: {name: version, code: 0, text: 'installed 7.4.0.1-1'}
  check: version
  remedy: '--upgrade'

a package that cannot run the drivers:
  fact: {name: library, code: 0, text: missing}
  check: version
  remedy: '--upgrade'

other drivers:
  fact: {name: drivers, code: 1, text: '6.10.0.1'}
  check: remotes
  remedy: 'sync-hosts'

no package:
  fact: {name: version, code: 1, text: ''}
  check: version
  remedy: '`onepod host join-script | ssh root@a sh`'

libvirt is down:
  fact: {name: libvirt, code: 1, text: 'failed to connect'}
  check: libvirt
  remedy: 'libvirtd'

no hardware virtualization:
  fact: {name: virtualization, code: 1, text: ''}
  check: virtualization
  remedy: '--driver qemu'

ssh to the front-end times out:
  fact: {name: ssh-to-front-end, code: 124, text: ''}
  check: ssh-to-front-end
  remedy: 'TCP port 22 of 192.0.2.1'

the front-end rejects the key:
  fact: {name: ssh-to-front-end, code: 255, text: 'Permission denied (publickey).'}
  check: ssh-to-front-end
  remedy: 'agent forwarding'

the name of a peer is unknown:
  fact: {name: to b, code: 255, text: 'Could not resolve hostname b'}
  check: ssh-to-hosts
  remedy: '/etc/hosts on a'

a peer knows another host key:
  fact: {name: from b, code: 255, text: 'Host key verification failed.'}
  check: ssh-to-hosts
  remedy: '`ssh-keygen -R a` as oneadmin on b'

monitoring over TCP is blocked:
  fact: {name: monitoring-tcp, code: 124, text: ''}
  check: monitoring-tcp
  remedy: 'TCP port 4124'

monitoring over UDP is blocked:
  fact: {name: monitoring-udp, code: 1, text: ''}
  check: monitoring-udp
  remedy: 'UDP port 4124'

a directory of the remotes is unusable:
  fact: {name: remotes, code: 1, text: '/var/lib/one-remotes-db'}
  check: remotes
  remedy: 'oneadmin: /var/lib/one-remotes-db'

the ports of migrations are blocked:
  fact: {name: migration to b, code: 1, text: 'b:49215: No route to host'}
  check: migration
  remedy: '49152 to 49215 from a to b'

a migrating peer cannot resolve the host:
  fact: {name: migration from b, code: 1, text: 'a:49215: Name or service not known'}
  check: migration
  remedy: 'let b resolve'

a slow login:
  fact: {name: login-seconds, code: 0, text: '1.01'}
  check: console
  remedy: 'UseDNS no'

OneGate is unreachable:
  fact: {name: onegate, code: 1, text: ''}
  check: onegate
  remedy: '192.0.2.1:5030'

no program runs in the directory of the drivers:
  fact: {name: use, code: 1, text: 'run /var/tmp: it is mounted with noexec'}
  check: remotes
  remedy: '/opt/one-drivers /var/lib/one-remotes none bind'

the directory of the drivers is full:
  fact: {name: use, code: 1, text: 'write /var/tmp/one: No space left on device'}
  check: remotes
  remedy: 'make room'

fragments are lost:
  fact: {name: monitoring-large, code: 1, text: ''}
  check: monitoring-udp
  remedy: 'fragments'

the clock is ahead:
  fact: {name: clock, code: 0, text: '1799000061'}
  check: monitoring-tcp
  remedy: 'NTP'

the clock is behind:
  fact: {name: clock, code: 0, text: '1798000000'}
  check: monitoring-tcp
  remedy: 'NTP'

a datastore on NFS 3:
  fact: {name: weak-locks, code: 0, text: '/var/lib/one/datastores/100'}
  check: libvirt
  remedy: 'vers=4.2'

a program does not run for another reason than noexec:
  fact: {name: use, code: 1, text: 'run /var/tmp/one: Operation not permitted'}
  check: remotes
  remedy: 'fapolicyd'
