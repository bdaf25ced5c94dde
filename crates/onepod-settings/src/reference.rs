//! docs/configuration.md, made from the tables of settings and of the keys that onepod decides.

use std::fmt::Write as _;

use super::table;
use super::vendor::{FILES, File, decided};

pub fn page() -> String {
    let mut text = HEAD.to_owned() + &table::reference() + CONFIG;
    for File { section, path, .. } in FILES {
        let _ = writeln!(text, "| `{section}` | `{path}` |");
    }
    text.push_str(DECIDED_HEAD);
    for (section, key, reason) in decided() {
        let _ = writeln!(text, "| `{section}` | `{key}` | {reason} |");
    }
    text
}

const HEAD: &str = "\
<!-- Made from crates/onepod-settings by its tests: UPDATE=1 cargo test -p onepod-settings reference -->

# Configuration

The environment of the container has all settings; secrets, texts and monitord's address can be files instead.
`onepod check` checks the settings and prints what a start would do with them, `onepod check --diff` what would change in
OpenNebula's files, and `onepod schema` the JSON Schema of the file that `ONEPOD_CONFIG` names. All of them work without a
volume and as any user.

## Environment

";

const CONFIG: &str = "
Switches take `yes`, `true`, `on` and `1`, or their opposites, in any case. Seconds can be times such as `90s` or `5m`,
except in OpenNebula's own keys below.

Texts may be saved with CRLF, a byte order mark, blank lines around them, or as UTF-16 with a byte order mark. Blanks around a
value are ignored, except in the passwords of the database and of LDAP. Certificates may be joined, indented, or in binary form.

Of the container's other variables, services get `HTTP_PROXY`, `HTTPS_PROXY`, `ALL_PROXY`, `NO_PROXY` (also in lower case),
`SSL_CERT_FILE`, `SSL_CERT_DIR`, `NODE_EXTRA_CA_CERTS`, `REQUESTS_CA_BUNDLE`, `CURL_CA_BUNDLE`, `AWS_CA_BUNDLE`, `RUBYOPT`, `RUBYLIB`, `TZ`,
`LANG`, `LANGUAGE`, `LC_ALL` and `LC_CTYPE`. With a proxy, `localhost`, `127.0.0.1` and `::1` are added to `NO_PROXY`. The log names the
variables that are passed and those that are not.

Other variables for the programs of a service are `ONEPOD_ENV_SERVICE__NAME`, such as `ONEPOD_ENV_fireedge__NODE_OPTIONS`; the service
`all` stands for each of them. They take precedence over those of services.toml.

## OpenNebula's own configuration

`ONEPOD_CONFIG` names a YAML file with a section for each of OpenNebula's configuration files (`config` in the chart's values):

```yaml
oned:
  MONITORING_INTERVAL_DATASTORE: 60
  VM_MAD[NAME=kvm]/ARGUMENTS: \"-t 15 -r 0 kvm\"
  DB: { CONNECTIONS: 40 }
oneflow:
  wait_timeout: 60
  log/level: 3
sunstone:
  langs: { ja: Japanese }
```

onepod changes these values in the files of the installed release and keeps the rest, comments included.

The section `auth` has the servers and providers for logins by LDAP and SAML (`auth` in the chart's values). It becomes
`auth/ldap_auth.conf` and `auth/saml_auth.conf`: see [logins.md](logins.md). Outside of the chart, `password_file` names a file
with the password of a server, and `ca_file` one with its certificate authority.

### Other files

`ONEPOD_FILES` names a directory with whole files (`files` in the chart's values). They replace those of the release below
`/etc/one` and `/var/lib/one/remotes`, and oneadmin's `.ssh/config`. Once you remove one, the next start brings back the
release's.

- The start ends with exit code 64 if a path cannot be used, or if a YAML file of the release gets other content than YAML.
- Files that begin with `#!`, and programs, are executable.
- Texts get line feeds and lose a byte order mark, except `.bat`, `.cmd`, `.ps1` and `.reg`. Binary files stay as they are.
- A file that was at this place on the volume, and that you had changed there, is moved to `/var/lib/one/.onepod/replaced`.
- `onepod status` lists the files. [Logos](addons.md#a-logo) are not among them: the chart mounts those.

### Change a list

A name that ends with `+` adds entries, and one with `-` removes some. The release's other entries stay.

```yaml
oned:
  VM_RESTRICTED_ATTR+: [VC_POLICY]     # a repeated attribute
  AUTH_MAD/AUTHN-: [x509]              # words between commas
  TM_MAD/ARGUMENTS+: -d linstor        # the list of a driver's option
  VM_MAD-: [lxc]                       # vectors, by their NAME
onegate:
  restricted_attrs+: [MY_ATTRIBUTE]
```

### Limits

The file has at most 256 KiB and 1000 values, where each item of a list counts. A name has at most 128 bytes, and a text 8 KiB.
Every other file has at most 1 MiB, and a directory of `ONEPOD_FILES` 1000 entries.

### Find a key

The files of the release document their keys, with defaults:

```sh
docker run --rm --entrypoint cat localhost/opennebula /usr/share/onepod/etc/oned.conf
kubectl --namespace opennebula exec service/opennebula-api -- cat /usr/share/onepod/etc/oned.conf
```

A key is known if the file has it or its comments name it, and a value must have the type of the value there: a number, a
switch, a URL, a list or text. A wrong type or an unknown section ends the start with exit code 64 before anything is changed.
An unknown key is written too, with a warning that names the most similar one.

- In `oned.conf`, `monitord.conf` and `rank.conf` a name is an attribute (`LOG_CALL_FORMAT`), a key of a vector
  (`DB/CONNECTIONS`, or `DB: {CONNECTIONS: 10}`), or a key of one of several vectors of a name
  (`VM_MAD[NAME=kvm]/ARGUMENTS`). A map defines such a vector or completes it:
  `VM_MAD[NAME=dummy]: {EXECUTABLE: one_vmm_dummy, TYPE: xml}`.
- In the other files, which are YAML, keys are nested or written as paths: `log: {level: 3}` or `log/level: 3`. The colons of
  Ruby's symbols can be left out.
- A list replaces the vendor's, and so does a driver's `ARGUMENTS`. A warning names every entry that is removed.
- onepod never writes to a file that is mounted below `/etc/one`. It uses the file if it has the values of the settings, and
  otherwise refuses it and names the keys.

| Section | File below `/etc/one` |
|---|---|
";

const DECIDED_HEAD: &str = "
### Keys that onepod decides

These cannot be set in the file:

| Section | Key | Reason, or the setting to use |
|---|---|---|
";

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn documentation_is_up_to_date() {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/configuration.md");
        if std::env::var_os("UPDATE").is_some() {
            std::fs::write(&path, page()).unwrap();
        }
        let written = std::fs::read_to_string(&path).unwrap_or_default();
        assert!(
            written == page(),
            "docs/configuration.md must be generated again: UPDATE=1 cargo test -p onepod --lib reference"
        );
    }
}
