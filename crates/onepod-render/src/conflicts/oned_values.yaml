# An oned.conf, and a part of its error. The part is empty if the file is valid.
- ["AUTH_MAD = [ AUTHN = \"ssh,ldap\" ]\n", "AUTH_MAD/AUTHN must contain server_cipher"]
- - "AUTH_MAD = [ AUTHN = \"ssh, server_cipher\" ]\nDEFAULT_AUTH = \"ldap\"\n"
  - "DEFAULT_AUTH must be one of AUTH_MAD/AUTHN (ssh, server_cipher)"
- ["FEDERATION = [ MODE = \"SLAVE\", MASTER_ONED = \"\" ]\n", "FEDERATION/MASTER_ONED must be the URL"]
- ["FEDERATION = [ MODE = \"SLAVE\", MASTER_ONED = \"http://m:2633/RPC2\" ]\n", ""]
- ["AUTH_MAD = [ AUTHN = \"ssh, server_cipher\" ]\nDEFAULT_AUTH = \"default\"\n", ""]
- ["PORT = 2633\n", ""]
