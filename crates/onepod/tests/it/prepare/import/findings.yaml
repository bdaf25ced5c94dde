nothing:
  sql: ""
  findings: []

the old machine is a hypervisor:
  sql: INSERT INTO host_pool (oid, body) VALUES (0, '<HOST><NAME>localhost</NAME><VM_MAD>kvm</VM_MAD></HOST>')
  findings: [service.hypervisors.type, "is also a hypervisor: localhost"]

hosts without a name or a login:
  sql: >
    INSERT INTO host_pool (oid, body) VALUES (0, '<HOST><NAME>kvm-1</NAME><VM_MAD>kvm</VM_MAD></HOST>'),
    (1, '<HOST><NAME>kvm-2</NAME><VM_MAD>kvm</VM_MAD></HOST>'), (2, '<HOST><NAME>kvm-3</NAME><VM_MAD>kvm</VM_MAD><STATE>8</STATE></HOST>')
  files:
    hosts.txt: "192.0.2.11 kvm-1 # first\n"
    # A name with an empty label fails without a query.
    var/lib/one/.ssh/config: "Host kvm-1\n HostName kvm..1\nHost * !kvm-1\n ProxyCommand false\n"
  findings: [service.hypervisors.type, '"ip":"192.0.2.11"', cannot log in to kvm-2, "neither checked nor joined: kvm-3"]

hooks:
  sql: >
    INSERT INTO hook_pool (oid, body) VALUES
    (0, '<HOOK><TEMPLATE><COMMAND>own.sh -m</COMMAND><RESOURCE>HOST</RESOURCE><STATE>ERROR</STATE></TEMPLATE></HOOK>'),
    (1, '<HOOK><TEMPLATE><COMMAND>/usr/local/bin/update-dns</COMMAND></TEMPLATE></HOOK>'),
    (2, '<HOOK><TEMPLATE><COMMAND>/opt/on-the-host</COMMAND><REMOTE>YES</REMOTE></TEMPLATE></HOOK>')
  files: {var/lib/one/remotes/hooks/own.sh: "# 192.0.2.5\ncurl http://old/\n"}
  findings: [onehook delete 0, "update-dns, which is used by hook 1", "own.sh names the old machine, old"]

contexts and addresses:
  sql: >
    INSERT INTO vm_pool (oid, state, body) VALUES (1, 6, '<VM><TEMPLATE><CONTEXT><FILES>/gone</FILES></CONTEXT></TEMPLATE></VM>'),
    (0, 1, '<VM><TEMPLATE><CONTEXT><FILES>/srv/motd:x /opt/$UNAME/* http://web/x</FILES>
    <ONEGATE_ENDPOINT>http://192.0.2.5:5030</ONEGATE_ENDPOINT></CONTEXT></TEMPLATE></VM>');
    UPDATE zone_pool SET body = '<ZONE><TEMPLATE><ENDPOINT>http://cloud.example.org:2633/RPC2</ENDPOINT></TEMPLATE></ZONE>'
  files: {hosts.txt: 192.0.2.5 cloud.example.org}
  findings: [onevm hold, "lacks /opt,", "lacks /srv/motd,", update-onegate, onezone update]

datastores:
  sql: >
    INSERT INTO datastore_pool (oid, body) VALUES (1, '<DATASTORE><TM_MAD>ssh</TM_MAD></DATASTORE>'),
    (102, '<DATASTORE><TM_MAD>ceph</TM_MAD></DATASTORE>'), (103, '<DATASTORE><TM_MAD>ssh</TM_MAD></DATASTORE>'),
    (100, '<DATASTORE><TM_MAD>shared</TM_MAD></DATASTORE>'), (101, '<DATASTORE><TM_MAD>ssh</TM_MAD></DATASTORE>'),
    (104, '<DATASTORE><TYPE>1</TYPE><TM_MAD>ceph</TM_MAD></DATASTORE>');
    INSERT INTO image_pool (oid, body) VALUES
    (0, '<IMAGE><NAME>a</NAME><STATE>1</STATE><DATASTORE_ID>1</DATASTORE_ID><SOURCE><![CDATA[/var/lib/one//datastores/1/a]]></SOURCE></IMAGE>')
  files: {datastores.txt: "1 1099511627776 ext4 /dev/sda\n100 9000 ext4 /dev/sda\n101 9 nfs4 filer:/one\n"}
  findings: [is its file server, Datastore 100 is shared, "Mount filer:/one at", set BRIDGE_LIST, set BRIDGE_LIST, persistence.size=, DATASTORES="/var/lib/one/datastores/1 /var/lib/one/datastores/103 /var/lib/one/datastores/104"]

what 7.0 drops, beside a driver of the operator:
  sql: >
    INSERT INTO vm_pool (oid, state) VALUES (4, 8); INSERT INTO vm_import VALUES ('wild', 4);
    INSERT INTO document_pool (oid, type) VALUES (0, 100), (1, 103);
    INSERT INTO network_pool (oid, body) VALUES (0, '<VNET><VN_MAD>ebtables</VN_MAD></VNET>'), (1, '<VNET><VN_MAD>own</VN_MAD></VNET>')
  files:
    var/lib/one/remotes/vnm/ebtables/pre: ""
    var/lib/one/remotes/vnm/own/pre: ""
    changed-files.txt: "??5?????? /var/lib/one/remotes/vmm/kvm/deploy\n??5?????? c /var/lib/one/remotes/etc/kvmrc"
    packaged-files.txt: "/var/lib/one/remotes/vnm/ebtables\n/var/lib/one/remotes/vnm/ebtables/pre\n"
  findings: ["changed: /var/lib/one/remotes/vmm/kvm/deploy.", "without management: VM 4.", "document 1.", ebtables of network 0]

settings without their defaults:
  sql: ""
  files: {etc/one/oned.conf: A = 1}
  findings: [Your settings are left out]

a file that a setting names:
  sql: ""
  files: {etc/one/oned.conf: "VM_MAD = [ NAME = site, EXECUTABLE = /opt/site ]", defaults/etc/one/oned.conf: ""}
  findings: ["lacks /opt/site, which is used by config.oned"]

settings of a driver that lack a new key:
  sql: ""
  files: {var/lib/one/remotes/etc/kvmrc: "A=2\n#B=1\n"}
  findings: ["on the old machine: `D=1`."]
