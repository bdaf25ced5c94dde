# The path of a file that the user gives, its content, and a part of the error.
- ["etc/one/auth/ldap_auth.conf", "server 1: [", "is not the expected YAML"]
- ["etc/one/auth", "", "is a directory in this release"]
- ["etc/one/vmm_exec/vmm_execrc/x", "", "is a file in this release"]
- ["etc/one/sunstone/admin.yaml", "- a\n b: c", "is not the expected YAML"]
