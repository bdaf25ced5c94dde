//! The rule of each setting: pure functions from its text to a typed value, or to what is wrong with it.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use jiff::SignedDuration;
use onepod_os::log::{Format, Severity};
use ssh_key::PublicKey;

/// What is wrong with a value (a clause) and what to do about it (a sentence).
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("{problem}. {advice}")]
pub struct InvalidValue {
    pub(super) problem: String,
    pub(super) advice: String,
}

/// The longest password of oneadmin in bytes (OpenNebula 7.0.2, `src/um/User.cc`, driver core).
const MAX_PASSWORD_BYTES: usize = 256;

/// A longer password of a database gets a warning.
const USUAL_DATABASE_PASSWORD_BYTES: usize = 1024;

pub(super) fn invalid<T>(problem: impl Into<String>, advice: impl Into<String>) -> Result<T, InvalidValue> {
    Err(InvalidValue {
        problem: problem.into(),
        advice: advice.into(),
    })
}

/// oned refuses blanks (`User::INVALID_PASS_CHARS`), only the first line of `one_auth` counts, and XML has no control characters.
/// A colon is valid, because the line is split at the first one, which ends the name.
pub(super) fn oneadmin_password(text: &str) -> Result<String, InvalidValue> {
    let is_invisible = |char: &char| char.is_control() || matches!(char, ' ' | '\u{fffe}' | '\u{ffff}');
    if let Some(char) = text.chars().find(is_invisible) {
        let what = match char {
            ' ' => "a space, which OpenNebula refuses",
            char if char.is_control() => {
                "a line break, tab or other control character, which OpenNebula refuses"
            }
            _ => "an invisible character",
        };
        return invalid(
            format!("the password has {what}"),
            "Use letters, digits and punctuation.",
        );
    }
    if text.len() > MAX_PASSWORD_BYTES {
        return invalid(
            format!(
                "the password has {} bytes, and OpenNebula accepts at most {MAX_PASSWORD_BYTES}",
                text.len()
            ),
            "Use a shorter one.",
        );
    }
    Ok(text.to_owned())
}

/// HTTP's basic authentication, which clients of OneFlow use, does not define the encoding of other characters (RFC 7617).
pub(super) fn oneadmin_password_warning(text: &str) -> Option<&'static str> {
    (!text.is_ascii()).then_some(
        "ONEADMIN_PASSWORD has a character outside of ASCII, with which some clients cannot log in",
    )
}

pub(super) fn one_key(text: &str) -> Result<String, InvalidValue> {
    if text.len() != 64 || !text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return invalid(
            "the key must be 64 hexadecimal digits",
            "Use the line of a kept one_key, or generate one: openssl rand -hex 32",
        );
    }
    Ok(text.to_owned())
}

pub(super) fn fireedge_key(text: &str) -> Result<String, InvalidValue> {
    if text.len() != 32 || !text.bytes().all(|byte| byte.is_ascii_graphic()) {
        return invalid(
            format!(
                "the key must be 32 visible ASCII characters, and has {} bytes",
                text.len()
            ),
            "Generate one: openssl rand -hex 16",
        );
    }
    Ok(text.to_owned())
}

/// The second half of lines `serveradmin:SECRET`, which several programs split in different ways.
pub(super) fn serveradmin_secret(text: &str) -> Result<String, InvalidValue> {
    let visible = text.bytes().all(|byte| byte.is_ascii_graphic() && byte != b':');
    if text.len() > MAX_PASSWORD_BYTES || text.is_empty() || !visible {
        return invalid(
            format!(
                "the secret must be 1 to {MAX_PASSWORD_BYTES} visible ASCII characters without spaces and colons"
            ),
            "Generate one: openssl rand -hex 32",
        );
    }
    Ok(text.to_owned())
}

/// Lines of a `known_hosts` file, each with a host pattern and a key that OpenSSH can read; the last one gets its line feed.
pub(super) fn known_hosts(text: &str) -> Result<String, InvalidValue> {
    let mut kept = String::new();
    for (index, line) in text.lines().enumerate() {
        let line = line.trim();
        let mut words = line.split_ascii_whitespace().peekable();
        if matches!(words.peek(), Some(word) if !word.starts_with('#')) {
            words.next_if(|word| word.starts_with('@'));
            let key = match (words.next(), words.next(), words.next()) {
                (Some(_hosts), Some(kind), Some(key)) => {
                    PublicKey::from_openssh(&format!("{kind} {key}")).ok()
                }
                _ => None,
            };
            if key.is_none() || line.contains(|c: char| c.is_control() && c != '\t') {
                return invalid(
                    format!("line {} is not a valid line of a known_hosts file", index + 1),
                    "Give HOST KEY-TYPE KEY on each line, as `ssh-keyscan HOST` prints it.",
                );
            }
        }
        kept.push_str(line);
        kept.push('\n');
    }
    Ok(kept)
}

pub(super) fn lease_duration(text: &str) -> Result<Duration, InvalidValue> {
    match whole_seconds(text) {
        Some(seconds @ 5..=300) => Ok(Duration::from_secs(seconds)),
        _ => invalid(
            format!("\"{text}\" is not a valid duration of the lease"),
            "Give seconds from 5 to 300.",
        ),
    }
}

pub(super) fn keep_dumps(text: &str) -> Result<usize, InvalidValue> {
    match text.parse() {
        Ok(number @ 1..=1000) => Ok(number),
        _ => invalid(
            format!("\"{text}\" is not a valid number of dumps"),
            "Give a number from 1 to 1000.",
        ),
    }
}

pub(super) fn image_mirrors(text: &str) -> Result<BTreeSet<String>, InvalidValue> {
    let mirrors = names(text);
    match mirrors
        .iter()
        .find(|name| !is_host_name(name) && !is_network(name))
    {
        Some(name) => invalid(
            format!("\"{name}\" is not a valid host name or network"),
            "Leave out the scheme and the port, as in images.example.org,10.1.0.0/24.",
        ),
        None => Ok(mirrors),
    }
}

/// An address, with or without the length of a prefix.
fn is_network(text: &str) -> bool {
    let (address, length) = text.split_once('/').unwrap_or((text, "0"));
    let most = match address.parse() {
        Ok(IpAddr::V4(_)) => Ipv4Addr::BITS,
        Ok(IpAddr::V6(_)) => Ipv6Addr::BITS,
        Err(_) => return false,
    };
    (0..=most).any(|bits| bits.to_string() == length)
}

/// Whether the release has them is known when its files are edited.
pub(super) fn driver_names(text: &str) -> Result<BTreeSet<String>, InvalidValue> {
    let names: BTreeSet<String> = text.split(',').map(|name| name.trim().to_owned()).collect();
    if names
        .iter()
        .any(|name| name.is_empty() || name.contains(char::is_whitespace))
    {
        return invalid(
            format!("\"{text}\" is not a list of drivers"),
            "Separate their names by commas, as in kvm,qemu.",
        );
    }
    Ok(names)
}

pub(super) fn pod_uid(text: &str) -> Result<String, InvalidValue> {
    if (8..=64).contains(&text.len()) && text.chars().all(|c| c.is_ascii_hexdigit() || c == '-') {
        return Ok(text.to_owned());
    }
    invalid(
        format!("\"{text}\" is not the UID of a pod"),
        "Use the field metadata.uid of the pod.",
    )
}

pub(super) fn service_url(text: &str) -> Result<one_xmlrpc::Endpoint, InvalidValue> {
    let advice = "Give a URL such as http://opennebula-api:2633/RPC2.";
    match text.parse::<one_xmlrpc::Endpoint>() {
        // A proxy accepts connections whether or not the Service leads to this pod.
        Ok(url) if url.has_tls() => invalid(
            "the scheme must be http and not https: oned does not speak TLS",
            advice,
        ),
        Ok(url) => Ok(url),
        Err(error) => invalid(error.to_string(), advice),
    }
}

/// The words that people write for a switch, in any case.
pub fn switch(text: &str) -> Option<bool> {
    match text.trim().to_ascii_lowercase().as_str() {
        "yes" | "true" | "on" | "1" => Some(true),
        "no" | "false" | "off" | "0" => Some(false),
        _ => None,
    }
}

pub(super) fn yes_or_no(text: &str) -> Result<bool, InvalidValue> {
    switch(text).map_or_else(
        || invalid(format!("\"{text}\" is neither yes nor no"), "Write yes or no."),
        Ok,
    )
}

pub(super) fn stop_timeout(text: &str) -> Result<Duration, InvalidValue> {
    seconds(text, 5)
}

pub(super) fn metrics_interval(text: &str) -> Result<Duration, InvalidValue> {
    seconds(text, 10)
}

/// A number, or a time such as `90s` or `1m30s`.
fn whole_seconds(text: &str) -> Option<u64> {
    text.parse().ok().or_else(|| {
        let time: SignedDuration = text.parse().ok()?;
        u64::try_from(time.as_secs())
            .ok()
            .filter(|_| time.subsec_nanos() == 0)
    })
}

/// At most a day.
fn seconds(text: &str, least: u64) -> Result<Duration, InvalidValue> {
    match whole_seconds(text) {
        Some(seconds) if (least..=86_400).contains(&seconds) => Ok(Duration::from_secs(seconds)),
        _ => invalid(
            format!("\"{text}\" is not a valid number of seconds"),
            format!("Give a whole number from {least} to 86400, or a time such as 90s or 5m."),
        ),
    }
}

/// The grammar of oned.conf cannot write every text.
pub(super) fn database_password(text: &str) -> Result<String, InvalidValue> {
    if text.chars().any(char::is_control) {
        return invalid(
            "the password has a line break or another control character",
            "Write only the password.",
        );
    }
    fits_oned_conf(text, "the password")
}

/// A warning about a password that oned accepts and the vendor's `onedb`, called by hand, does not: it escapes blanks as in a
/// form (`CGI.escape`), and in its grammar of oned.conf a backslash is valid only before a quote or another backslash
/// (`oned.aug`; both 7.0.2).
pub(super) fn database_password_warning(text: &str) -> Option<&'static str> {
    if text.len() > USUAL_DATABASE_PASSWORD_BYTES {
        return Some("DB_PASSWORD has more than 1024 bytes: check that it is only the password");
    }
    text.contains([' ', '\\', '"']).then_some(
        "DB_PASSWORD has a space, a backslash or a quote: OpenNebula works with it, but `onedb` called by hand cannot log in; \
         choose a password of letters and digits if you want to use it",
    )
}

pub(super) fn database_user(text: &str) -> Result<String, InvalidValue> {
    if text.chars().any(char::is_control) || text.len() > 128 {
        return invalid(
            "this is not a valid name of a database user",
            "Give only the name, at most 128 bytes.",
        );
    }
    fits_oned_conf(text, "the name")
}

/// oned writes the name into `CREATE DATABASE` without quotes (7.0.2, `src/sql/MySqlDB.cc`), so it must be a plain
/// identifier.
pub(super) fn database_name(text: &str) -> Result<String, InvalidValue> {
    let plain = text
        .bytes()
        .all(|byte| byte.is_ascii_alphanumeric() || byte == b'_' || byte == b'$');
    if !plain || text.len() > 64 || text.bytes().all(|byte| byte.is_ascii_digit()) {
        return invalid(
            format!("\"{text}\" is not a valid name: oned writes it into SQL without quotes"),
            "Use at most 64 letters, digits and underscores, not only digits.",
        );
    }
    Ok(text.to_owned())
}

fn fits_oned_conf(text: &str, what: &str) -> Result<String, InvalidValue> {
    match oned_conf::check_value(text) {
        Ok(()) => Ok(text.to_owned()),
        Err(reason) => invalid(
            format!("oned.conf cannot hold {what}: {reason}"),
            "Use another one.",
        ),
    }
}

pub(super) fn database_host(text: &str) -> Result<String, InvalidValue> {
    if text == "localhost" {
        return invalid(
            "to OpenNebula's database library \"localhost\" means a Unix socket, which this pod does not have",
            "Give the host's name, or 127.0.0.1 for TCP to the pod itself.",
        );
    }
    address(text, "DB_PORT")
}

pub(super) fn hostname(text: &str) -> Result<String, InvalidValue> {
    if text.parse::<IpAddr>().is_ok_and(|address| address.is_ipv6()) {
        return invalid(
            format!("\"{text}\" is an IPv6 address, which is not valid before the colon of host:path"),
            "Give a host name.",
        );
    }
    address(text, "")
}

pub(super) fn monitor_address(text: &str) -> Result<String, InvalidValue> {
    if text == "auto" {
        return Ok(text.to_owned());
    }
    address(text, "")
}

pub(super) fn monitor_address_warning(text: &str) -> Option<&'static str> {
    text.parse::<IpAddr>().is_ok_and(|address| address.is_unspecified()).then_some(
        "OPENNEBULA_MONITOR_ADDRESS is not an address that a hypervisor can send to: give the address at which hypervisors reach \
         the front-end, or \"auto\"",
    )
}

/// A host name or an address; `port_setting` names the setting for the port, if there is one.
pub(super) fn address(text: &str, port_setting: &str) -> Result<String, InvalidValue> {
    if text.parse::<IpAddr>().is_ok() || is_host_name(text) {
        return Ok(text.to_owned());
    }
    let inner = text.strip_prefix('[').and_then(|text| text.strip_suffix(']'));
    let advice = if inner.is_some_and(|inner| inner.parse::<IpAddr>().is_ok()) {
        "Give the IPv6 address without brackets.".to_owned()
    } else if text.contains("://") {
        "Give only the host's name or address, without a scheme.".to_owned()
    } else if text
        .rsplit_once(':')
        .is_some_and(|(host, port)| is_host_name(host) && port.parse::<u16>().is_ok())
    {
        if port_setting.is_empty() {
            "Give only the host's name or address, without a port.".to_owned()
        } else {
            format!("Give the port in {port_setting}.")
        }
    } else {
        "Use letters, digits and hyphens, in parts separated by dots.".to_owned()
    };
    invalid(format!("\"{text}\" is not a valid host name or address"), advice)
}

/// RFC 1123, section 2.1, and the underscore, which Compose and many private zones use.
pub fn is_host_name(text: &str) -> bool {
    let text = text.strip_suffix('.').unwrap_or(text);
    let numeric_end = text
        .rsplit('.')
        .next()
        .is_some_and(|part| part.bytes().all(|b| b.is_ascii_digit()));
    text.len() <= 253
        && text.split('.').all(|part| {
            (1..=63).contains(&part.len())
                && part
                    .bytes()
                    .all(|b| b.is_ascii_alphanumeric() || b == b'-' || b == b'_')
                && !part.starts_with('-')
                && !part.ends_with('-')
        })
        && (!numeric_end || text.parse::<Ipv4Addr>().is_ok())
}

pub(super) fn port(text: &str) -> Result<u16, InvalidValue> {
    match text.parse::<u16>() {
        Ok(port) if port > 0 => Ok(port),
        _ => invalid(
            format!("\"{text}\" is not a valid port"),
            "Give a number from 1 to 65535.",
        ),
    }
}

pub(super) fn listen(text: &str) -> Result<SocketAddr, InvalidValue> {
    match text.parse::<SocketAddr>() {
        Ok(address) if address.port() > 0 => Ok(address),
        _ => invalid(
            format!("\"{text}\" is not a valid address with a port"),
            "Give both, for example 0.0.0.0:8080 or [::]:8080.",
        ),
    }
}

pub(super) fn log_format(text: &str) -> Result<Format, InvalidValue> {
    match text.to_ascii_lowercase().as_str() {
        "text" => Ok(Format::Text),
        "json" => Ok(Format::Json),
        _ => invalid(
            format!("\"{text}\" is not a valid log format"),
            "Write text or json.",
        ),
    }
}

pub(super) fn log_level(text: &str) -> Result<Severity, InvalidValue> {
    match text.to_ascii_lowercase().as_str() {
        "error" => Ok(Severity::Error),
        "warn" | "warning" => Ok(Severity::Warning),
        "info" => Ok(Severity::Info),
        "debug" => Ok(Severity::Debug),
        _ => invalid(
            format!("\"{text}\" is not a valid log level"),
            "Write error, warn, info or debug.",
        ),
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Backend {
    Sqlite,
    MySql,
}

pub(super) fn backend(text: &str) -> Result<Backend, InvalidValue> {
    match text {
        "sqlite" => Ok(Backend::Sqlite),
        "mysql" => Ok(Backend::MySql),
        "mariadb" | "MariaDB" => invalid(
            "OpenNebula uses the name \"mysql\" for both MariaDB and MySQL",
            "Write DB_BACKEND=mysql.",
        ),
        _ => invalid(
            format!("\"{text}\" is not a database that OpenNebula supports"),
            "Write sqlite or mysql.",
        ),
    }
}

/// Names separated by commas; blanks around them and empty parts are ignored.
pub(super) fn names(text: &str) -> BTreeSet<String> {
    text.split(',')
        .map(str::trim)
        .filter(|name| !name.is_empty())
        .map(str::to_owned)
        .collect()
}

#[cfg(test)]
mod tests {
    use oned_conf::Document;
    use proptest::prelude::*;

    use super::*;
    use crate::auth::Login;

    #[track_caller]
    fn assert_accepts<T>(rule: fn(&str) -> Result<T, InvalidValue>, texts: &[&str]) {
        for text in texts {
            assert!(rule(text).is_ok(), "must accept {text:?}");
        }
    }

    #[track_caller]
    fn assert_refuses<T>(rule: fn(&str) -> Result<T, InvalidValue>, texts: &[&str]) {
        for text in texts {
            assert!(rule(text).is_err(), "must refuse {text:?}");
        }
    }

    #[test]
    fn a_password_keeps_a_final_no_break_space() {
        assert_eq!(
            Login::parse("oneadmin:a\u{a0}\r\n"),
            Login::new("oneadmin", "a\u{a0}")
        );
    }

    #[test]
    fn checks_passwords_and_keys() {
        assert_accepts(
            oneadmin_password,
            &["a:b:c", "ä", "a\u{a0}b", "a\u{feff}", &"x".repeat(256)],
        );
        assert_refuses(
            oneadmin_password,
            &[
                "a b",
                "a\nb",
                "a\tb",
                " a",
                "a\0b",
                "a\u{7f}",
                "a\u{fffe}",
                &"x".repeat(257),
            ],
        );

        assert_accepts(one_key, &[&"0f".repeat(32)]);
        assert_refuses(one_key, &["0f", &"0g".repeat(32)]);

        assert_accepts(fireedge_key, &[&"aB".repeat(16)]);
        assert_refuses(fireedge_key, &["short", &"ä".repeat(16)]);

        assert_accepts(serveradmin_secret, &[&"0f".repeat(32)]);
        assert_refuses(
            serveradmin_secret,
            &["", "a b", "a:b", "ä", "a\nb", &"x".repeat(257)],
        );
    }

    #[test]
    fn checks_the_settings_of_the_database() {
        assert_accepts(
            database_host,
            &[
                "db",
                "one.svc.cluster.local",
                "my_db",
                "10.1.2.3",
                "fd00::1",
                "a.example.",
            ],
        );
        assert_refuses(
            database_host,
            &[
                "",
                "-db",
                "db-",
                "a..b",
                "10.1.2.300",
                "db host",
                "db/x",
                "mysql://db",
                "db:3306",
                "[::1]",
                ".",
                "localhost",
            ],
        );

        assert_accepts(port, &["1", "65535"]);
        assert_refuses(port, &["0", "65536", "-1", "", "3306 ", "mysql"]);

        assert_accepts(
            database_password,
            &[
                "s3cret",
                "with \"quotes\"",
                "a,b=[c]#d",
                "back\\slash",
                "with blank",
            ],
        );
        assert_refuses(database_password, &["ends, in\\", "x]]>y", "two\nlines", "nul\0"]);
        assert!(database_password_warning(&database_password(&"x".repeat(1025)).unwrap()).is_some());

        assert_accepts(database_name, &["opennebula", "one_7", "1one"]);
        assert_refuses(database_name, &["open-nebula", "a b", "a;DROP", "123", "`x`"]);
    }

    #[test]
    fn checks_mirrors() {
        assert_accepts(
            image_mirrors,
            &["mirror.images.svc, 10.1.0.0/24,", "10.1.0.5,fd00::/8,::1"],
        );
        assert_refuses(
            image_mirrors,
            &[
                "http://mirror",
                "mirror:80",
                "*.example.org",
                "10.0.0.0/33",
                "10.0.0.0/+8",
                "10.1",
                "a b",
            ],
        );
    }

    #[test]
    fn checks_addresses() {
        assert_accepts(hostname, &["one.example.org"]);
        assert_refuses(hostname, &["fd00::1", "one example"]);

        assert_accepts(
            monitor_address,
            &["auto", "192.0.2.1", "2001:db8::1", "one.example.org"],
        );
        assert_refuses(monitor_address, &["192.0.2.1:4124"]);
        for unspecified in ["0.0.0.0", "::"] {
            assert!(monitor_address_warning(&monitor_address(unspecified).unwrap()).is_some());
        }

        assert_accepts(listen, &["0.0.0.0:8080", "[::]:8080"]);
        assert_refuses(
            listen,
            &["8080", ":8080", "0.0.0.0", "0.0.0.0:0", "localhost:8080"],
        );
    }

    #[test]
    fn checks_durations_counts_and_switches() {
        assert_accepts(lease_duration, &["5", "30s", "1m", "300"]);
        assert_refuses(lease_duration, &["4", "301", "6m", "", "s"]);

        assert_accepts(keep_dumps, &["1", "1000"]);
        assert_refuses(keep_dumps, &["0", "-1", "1001", "", "all", "3 "]);

        assert_accepts(yes_or_no, &["yes", "NO", "True", "on", "0"]);
        assert_refuses(yes_or_no, &["", "maybe", "2"]);

        assert_accepts(stop_timeout, &["5", "3595", "90s", "1m30s"]);
        assert_refuses(stop_timeout, &["", "4", "86401", "-1", "1.5", "5500ms", "-9s"]);

        assert_accepts(metrics_interval, &["10", "86400", "1m"]);
        assert_refuses(metrics_interval, &["", "9", "25h"]);
    }

    #[test]
    fn advice_says_where_a_port_belongs() {
        let advice = |result: Result<String, InvalidValue>| result.unwrap_err().advice;
        assert!(advice(database_host("db:3306")).contains("DB_PORT"));
        assert!(advice(monitor_address("192.0.2.7:4124")).contains("without a port"));
        assert!(advice(monitor_address("[2001:db8::7]")).contains("without brackets"));
    }

    #[test]
    fn a_refused_password_is_not_quoted() {
        for text in ["ends, in\\", "x]]>y", "two\nlines"] {
            let error = database_password(text).unwrap_err();
            assert!(!error.problem.contains(text), "{error:?}");
        }
    }

    #[test]
    fn warns_of_database_passwords_that_onedb_cannot_use() {
        for (password, warns) in [
            ("s3cret#%/+", false),
            ("with blank", true),
            ("a\\b", true),
            ("a\"b", true),
        ] {
            assert_eq!(database_password_warning(password).is_some(), warns, "{password}");
        }
    }

    proptest! {
        /// Accepted passwords are read back unchanged from the files that hold them.
        #[test]
        fn accepted_passwords_are_read_back(text in prop_oneof!["\\PC{1,40}", "[ -~]{1,260}", "[!-~]{1,256}"]) {
            let visible = text.bytes().all(|byte| (b'!'..=b'~').contains(&byte));
            if text.is_ascii() {
                prop_assert_eq!(oneadmin_password(&text).is_ok(), visible && text.len() <= MAX_PASSWORD_BYTES);
            }
            if oneadmin_password(&text).is_ok() {
                let login = Login::parse(&format!("oneadmin:{text}\n"));
                prop_assert!(login.is_some());
                prop_assert_eq!(login, Login::new("oneadmin", &text));
            }
            if database_password(&text).is_ok() {
                let mut document = Document::parse("DB = [ PASSWD = \"old\" ]\n").unwrap();
                document.set_in("DB", "PASSWD", &text).unwrap();
                let read = Document::parse(document.to_string()).unwrap();
                let password = read.get_in("DB", "PASSWD");
                prop_assert_eq!(password.as_deref(), Some(text.as_str()));
            }
        }
    }

    #[test]
    fn errors_in_known_hosts_name_their_line() {
        const KEY: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA8SFiA0LO2HAW2IMoNjyVtVJ7kHjmsdbVMVQ0SDZ7Zp";
        let text = format!(
            "# hosts\n\nkvm-1,10.0.0.1 {KEY} remark\n@cert-authority *.example {KEY}\n|1|a=|b= {KEY}"
        );
        assert_eq!(known_hosts(&text), Ok(format!("{text}\n")));
        for bad in [
            "kvm-1".to_owned(),
            KEY.to_owned(),
            format!("kvm-1 {}", &KEY[..40]),
            format!("kvm-1 {}", KEY.replace("ed25519", "rsa")),
            format!("kvm-1 {KEY} \u{7}"),
        ] {
            let problem = known_hosts(&format!("# one\n{bad}\n")).unwrap_err().problem;
            assert_eq!(
                problem, "line 2 is not a valid line of a known_hosts file",
                "{bad}"
            );
        }
    }
}
