# Configurations, and a part of one of their errors.

a number for the section:
  config: "auth: 1"
  error: auth must be a map

a misspelt driver:
  config: "auth: {ladp: {a: 1}}"
  error: 'auth has no key "ladp"'

LDAP without servers:
  config: "auth: {ldap: {order: [a]}}"
  error: auth.ldap.servers must have at least one entry

a default without a configuration:
  config: "auth: {default: saml}"
  error: with a configuration

an unknown encryption:
  config: "auth: {ldap: {servers: {main: {host: ldap.example.org, base: dc=example, encryption: ssl}}}}"
  error: must be simple_tls (ldaps), start_tls or none

an authority without encryption:
  config: "auth: {ldap: {servers: {main: {host: ldap.example.org, base: dc=example, ca_file: /a}}}}"
  error: no effect without encryption

a user without a password:
  config: "auth: {ldap: {servers: {main: {host: ldap.example.org, base: dc=example, user: cn=one}}}}"
  error: must have both user and its password

an empty password:
  config: "auth: {ldap: {servers: {main: {host: ldap.example.org, base: dc=example, user: cn=one, password: ''}}}}"
  error: must have both user and its password

a missing password file:
  config: "auth: {ldap: {servers: {main: {host: ldap.example.org, base: dc=example, user: cn=one, password_file: /missing}}}}"
  error: "/missing: No such file"

a mapping file in another directory:
  config: "auth: {ldap: {servers: {main: {host: ldap.example.org, base: dc=example, mapping_filename: ../one.db}}}}"
  error: without directories

a URL as the host:
  config: "auth: {ldap: {servers: {a: {host: 'ldaps://a:636', base: b}}}}"
  error: must be a host name or address

an unknown server in the order:
  config: "auth: {ldap: {order: [b], servers: {a: {host: a, base: b}}}}"
  error: auth.ldap.order must be a list of servers

both an order and patterns:
  config: "auth: {ldap: {order: [a], match_user_regex: [{a: a}], servers: {a: {host: a, base: b}}}}"
  error: remove one of them

a provider without a certificate:
  config: "auth: {saml: {sp_entity_id: one, acs_url: https://one.example.org/fireedge/api/auth/acs, providers: {a: {issuer: i}}}}"
  error: auth.saml.providers.a.idp_cert is required

an invalid certificate:
  config: "auth: {saml: {sp_entity_id: one, acs_url: https://one.example.org/fireedge/api/auth/acs, providers: {a: {issuer: i, idp_cert: hello}}}}"
  error: is not a certificate

a provider without an issuer:
  config: "auth: {saml: {sp_entity_id: one, acs_url: https://one.example.org/fireedge/api/auth/acs, providers: {a: {idp_cert: MIIBAAAA}}}}"
  error: issuer is required

a wrong path in acs_url:
  config: "auth: {saml: {sp_entity_id: one, acs_url: https://one.example.org/, providers: {a: {issuer: i, idp_cert: MIIBAAAA}}}}"
  error: with the path /fireedge/api/auth/acs
