# The path of a file that the user gives, and its content.
- ["etc/one/auth/ldap_auth.conf", "server 1:\n  :host: ldap.example.org\n"]
- ["etc/one/vmm_exec/vmm_execrc", "LIVE_RESCHEDS=1 # a: b: c\n"]
- ["etc/one/new/file", "anything"]
- ["etc/one/fireedge/sunstone/tab-manifest.yaml", "- title: Dashboard\n- title: Instances\n"]
- ["etc/one/auth/ldap_auth.conf", "a:\n  :port: 1\n  :port: 2\n"]
