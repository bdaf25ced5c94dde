//! Selects the container's variables that the programs of onepod get: proxies, certificate authorities, time zone and
//! language. They get no others, because the settings hold passwords. Values are never shown: that of a proxy may hold a
//! password too.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::Path;

use onepod_settings as settings;
use onepod_settings::overrides::mask;
use onepod_settings::trust;

const PASSED: [&str; 13] = [
    "TZ",
    "LANG",
    "LANGUAGE",
    "LC_ALL",
    "LC_CTYPE",
    "SSL_CERT_FILE",
    "SSL_CERT_DIR",
    "NODE_EXTRA_CA_CERTS",
    "REQUESTS_CA_BUNDLE",
    "CURL_CA_BUNDLE",
    "AWS_CA_BUNDLE",
    "RUBYOPT",
    // The image loads its cache of bytecode with it.
    "RUBYLIB",
];

/// Also passed in lower case.
const PROXIES: [&str; 3] = ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"];

/// Programs know either spelling.
const NO_PROXY: [&str; 2] = ["NO_PROXY", "no_proxy"];

/// The services of the pod call each other at these addresses.
const OWN_ADDRESSES: [&str; 3] = ["localhost", "127.0.0.1", "::1"];

/// Variables that the image, container runtimes and shells set.
const USUAL: [&str; 14] = [
    "EDITOR",
    "TMP",
    "PATH",
    "HOME",
    "HOSTNAME",
    "USER",
    "LOGNAME",
    "SHELL",
    "PWD",
    "OLDPWD",
    "SHLVL",
    "TERM",
    "_",
    "MALLOC_MMAP_THRESHOLD_",
];

/// What programs inherit of the container's environment.
#[derive(Clone, Default)]
pub struct Inherited {
    pub passed: BTreeMap<OsString, OsString>,
    /// Names of variables that somebody has set for the container and that no program gets.
    pub ignored: Vec<String>,
}

impl Inherited {
    pub fn of(environment: impl IntoIterator<Item = (OsString, OsString)>) -> Self {
        let mut passed = BTreeMap::new();
        let mut ignored = Vec::new();
        for (name, value) in environment {
            let text = name.to_string_lossy();
            if is_passed(&text) {
                if !value.is_empty() {
                    passed.insert(name, value);
                }
            } else if !settings::is_setting(&name) && !is_set_by_platform(&text) {
                ignored.push(text.into_owned());
            }
        }
        exclude_own_addresses(&mut passed);
        ignored.sort_unstable();
        Self { passed, ignored }
    }

    /// Adds a file with certificate authorities, where the user has not named another one.
    pub fn trust(&mut self, file: &Path) {
        for name in trust::VARIABLES {
            self.passed.entry(name.into()).or_insert_with(|| file.into());
        }
    }

    pub fn names(&self) -> Vec<String> {
        let names = self.passed.keys().map(|name| name.to_string_lossy());
        names.map(Cow::into_owned).collect()
    }

    /// The passwords in the URLs of proxies.
    pub fn secrets(&self) -> Vec<String> {
        let values = self.passed.values().map(|value| value.to_string_lossy());
        values.filter_map(|value| mask::password(&value)).collect()
    }
}

pub fn is_passed(name: &str) -> bool {
    let upper = name.to_ascii_uppercase();
    let is_lower = name == name.to_ascii_lowercase();
    PASSED.contains(&name)
        || NO_PROXY.contains(&name)
        || (PROXIES.contains(&upper.as_str()) && (name == upper || is_lower))
}

/// Kubernetes sets variables for each Service, and the chart has two that are no settings.
fn is_set_by_platform(name: &str) -> bool {
    let of_service = |part: &str| name.ends_with(part) || name.contains(&format!("{part}_"));
    USUAL.contains(&name)
        || ["CHART_DATABASE", "INSTALLATION_NAMESPACE"].contains(&name)
        || name.starts_with("KUBERNETES_")
        || name.ends_with("_SERVICE_HOST")
        || of_service("_SERVICE_PORT")
        || of_service("_PORT")
}

/// Programs reach the pod's own addresses without a proxy.
fn exclude_own_addresses(passed: &mut BTreeMap<OsString, OsString>) {
    let has_proxy = PROXIES.iter().any(|name| {
        [*name, &name.to_ascii_lowercase()]
            .iter()
            .any(|name| passed.contains_key(OsStr::new(name)))
    });
    if !has_proxy {
        return;
    }
    let given = NO_PROXY
        .iter()
        .find_map(|name| passed.get(OsStr::new(name)).cloned());
    for name in NO_PROXY {
        let value = passed.get(OsStr::new(name)).or(given.as_ref());
        let value = value.map_or_default(|value| value.to_string_lossy().into_owned());
        let mut hosts: Vec<&str> = value
            .split(',')
            .map(str::trim)
            .filter(|host| !host.is_empty())
            .collect();
        hosts.extend(
            OWN_ADDRESSES
                .iter()
                .filter(|own| !value.split(',').any(|host| host.trim() == **own)),
        );
        passed.insert(name.into(), hosts.join(",").into());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn inherited(pairs: &[(&str, &str)]) -> Inherited {
        Inherited::of(pairs.iter().map(|(name, value)| (name.into(), value.into())))
    }

    fn passed(inherited: &Inherited, name: &str) -> Option<String> {
        let value = inherited.passed.get(OsStr::new(name))?;
        Some(value.to_str().unwrap().to_owned())
    }

    #[test]
    fn passes_site_variables_and_reports_the_others() {
        let inherited = inherited(&[
            ("PATH", "/bin"),
            ("TZ", "Europe/Madrid"),
            ("LANG", ""),
            ("SSL_CERT_FILE", "/etc/site-ca/bundle.pem"),
            ("DB_PASSWORD", "hunter2hunter2"),
            ("ONEADMIN_PASSWORD_FILE", "/run/secrets/x"),
            ("ONE_XMLRPC", "http://elsewhere"),
            ("https_proxy", "http://u:hunter3@proxy:3128"),
            ("CHART_DATABASE", "mariadb"),
            ("INSTALLATION_NAMESPACE", "one"),
            ("KUBERNETES_PORT", "tcp://10.0.0.1:443"),
            ("MY_DB_SERVICE_HOST", "10.0.0.2"),
            ("MY_DB_SERVICE_PORT_SQL", "3306"),
            ("MY_DB_PORT_3306_TCP_ADDR", "10.0.0.2"),
            ("MY_DB_PORT", "tcp://10.0.0.2:3306"),
        ]);
        assert_eq!(
            inherited.names(),
            ["NO_PROXY", "SSL_CERT_FILE", "TZ", "https_proxy", "no_proxy"]
        );
        assert_eq!(inherited.ignored, ["ONE_XMLRPC"]);
        assert_eq!(inherited.secrets(), ["hunter3"]);
    }

    #[test]
    fn own_addresses_bypass_the_proxy() {
        let own = "localhost,127.0.0.1,::1";
        for (given, upper, lower) in [
            (&[][..], own.to_owned(), own.to_owned()),
            (
                &[("NO_PROXY", "localhost, .svc")],
                "localhost,.svc,127.0.0.1,::1".to_owned(),
                "localhost,.svc,127.0.0.1,::1".to_owned(),
            ),
            (
                &[("NO_PROXY", "a"), ("no_proxy", "b,::1")],
                format!("a,{own}"),
                "b,::1,localhost,127.0.0.1".to_owned(),
            ),
        ] {
            let pairs = [given, &[("HTTP_PROXY", "http://proxy:3128")]].concat();
            let inherited = inherited(&pairs);
            assert_eq!(passed(&inherited, "NO_PROXY"), Some(upper), "{given:?}");
            assert_eq!(passed(&inherited, "no_proxy"), Some(lower), "{given:?}");
        }
        let without_proxy = inherited(&[("NO_PROXY", "a")]);
        assert_eq!(passed(&without_proxy, "NO_PROXY").as_deref(), Some("a"));
        assert_eq!(without_proxy.passed.len(), 1);
    }
}
