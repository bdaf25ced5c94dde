# Passwords, keys and logins. validation.rs explains the fields.

# Passwords.
a space in oneadmin's password:
  values: {opennebula: {adminPassword: two words}}
  refused: [opennebula.adminPassword contains a space]
a space in the database's password:
  values: {mariadb: {enabled: false}, externalDatabase: {host: db, password: two words}}
  warned: ["externalDatabase.password contains a space, a backslash"]
a backslash in the database's password:
  values: {mariadb: {enabled: false}, externalDatabase: {host: db, password: 'end\'}}
  warned: ["externalDatabase.password contains a space, a backslash"]
a tab in the database's password:
  values: {mariadb: {enabled: false}, externalDatabase: {host: db, password: "tab\t"}}
  warned: ["externalDatabase.password contains a space, a backslash"]
a password for the chart's database:
  values: {mariadb: {auth: {password: x}}}
  refused: [mariadb.auth.password, mariadb.auth.existingSecret]
both a password and a Secret:
  values: {opennebula: {adminPassword: x, existingSecret: mine}}
  refused: ['opennebula.adminPassword and opennebula.existingSecret ("mine") are both set']

# Keys of a Secret, which may be left out of a Secret of your own only.
the chart's Secret without oneKey:
  values: {opennebula: {existingSecretKeys: {oneKey: ""}}}
  refused: [opennebula.existingSecretKeys, so is opennebula.existingSecret]
the chart's Secret without serveradminSecret:
  values: {opennebula: {existingSecretKeys: {serveradminSecret: ""}}}
  refused: [opennebula.existingSecretKeys, so is opennebula.existingSecret]
a Secret without a password:
  values: {opennebula: {existingSecretKeys: {password: ""}}}
  refused: [existingSecretKeys/password]
null for oneKey:
  values: {opennebula: {existingSecretKeys: {oneKey: null}}}
  refused: [opennebula.existingSecretKeys.oneKey is empty]

# Secrets among the environment variables.
a secret key in extraEnv:
  values: {extraEnv: [{name: S3_SECRET_KEY, value: abc}]}
  warned: [extraEnv has a password, S3_SECRET_KEY, "valueFrom: {secretKeyRef:"]
a token in extraEnv:
  values: {extraEnv: [{name: my_token, value: abc}]}
  warned: [extraEnv has a password, my_token, "valueFrom: {secretKeyRef:"]
a proxy's password in extraEnv:
  values: {extraEnv: [{name: HTTPS_PROXY, value: "http://me:word@proxy.example.org:3128"}]}
  warned: [extraEnv has a password, HTTPS_PROXY, "valueFrom: {secretKeyRef:"]
a secret key in extraEnv as text:
  values: {extraEnv: "- {name: S3_SECRET_KEY, value: abc}"}
  warned: [extraEnv has a password, S3_SECRET_KEY]
a token in extraEnv as text:
  values: {extraEnv: "- {name: my_token, value: abc}"}
  warned: [extraEnv has a password, my_token]
a proxy's password in extraEnv as text:
  values: {extraEnv: "- {name: HTTPS_PROXY, value: 'http://me:word@proxy.example.org:3128'}"}
  warned: [extraEnv has a password, HTTPS_PROXY]
a password in the database's extraEnv:
  values: {mariadb: {extraEnv: [{name: X_PASSWORD, value: abc}]}}
  warned: [mariadb.extraEnv has a password, X_PASSWORD]
a secret key from a Secret:
  values: {extraEnv: [{name: S3_SECRET_KEY, valueFrom: {secretKeyRef: {name: s3, key: key}}}]}
variables that only resemble secrets:
  values: {extraEnv: [{name: X_PASSWORD_FILE, value: /run/x}, {name: TOKEN_SECONDS, value: "3600"}]}
a proxy without a password:
  values: {extraEnv: [{name: HTTPS_PROXY, value: "http://proxy.example.org:3128"}, {name: SSL_CERT_FILE, value: /etc/site-ca/bundle.pem}]}

# Logins.
SAML without acs_url:
  values: {auth: {saml: {providers: {a: {issuer: i, idp_cert: MIIB}}}}}
  refused: [set auth.saml.acs_url]
SAML without the web interface:
  values: {auth: {saml: {acs_url: "https://a/", providers: {a: {issuer: i, idp_cert: MIIB}}}}, fireedge: {enabled: false}}
  refused: [fireedge.enabled is false]
