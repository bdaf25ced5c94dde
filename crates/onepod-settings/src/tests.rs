//! Scenarios of settings: an environment in, typed values or the whole list of errors out.

use std::ffi::OsString;
use std::fs;
use std::path::Path;

use tempfile::TempDir;

use super::load::load_in;
use super::source::Pod;
use super::*;

const PASSWORD: &str = "S3cr3t-that-nobody-may-see";

fn environment(pairs: &[(&str, &str)]) -> Vec<(OsString, OsString)> {
    pairs
        .iter()
        .map(|(name, value)| (OsString::from(name), OsString::from(value)))
        .collect()
}

/// Settings from an environment that names the host.
pub(crate) fn settings(pairs: &[(&str, &str)]) -> Settings {
    load(environment(
        &[&[("OPENNEBULA_HOSTNAME", "opennebula")], pairs].concat(),
    ))
    .unwrap()
}

fn load_test(pairs: &[(&str, &str)]) -> Result<Settings, ConfigErrors> {
    let services = Some(["oned", "oneflow", "onegate"].map(str::to_owned).into());
    load_in(environment(pairs), pod("opennebula-0", "::"), services)
}

fn pod(hostname: &str, any_address: &str) -> Pod {
    Pod {
        hostname: hostname.to_owned(),
        any_address: any_address.parse().unwrap(),
    }
}

/// The errors as text, which must not have a secret.
fn errors(pairs: &[(&str, &str)]) -> String {
    let errors = load_test(pairs).unwrap_err();
    assert!(!errors.to_string().contains(PASSWORD), "{errors}");
    assert!(!format!("{errors:?}").contains(PASSWORD), "{errors:?}");
    errors.to_string()
}

fn names(errors: &ConfigErrors) -> Vec<&str> {
    errors.0.iter().map(|error| error.setting.as_str()).collect()
}

fn file(dir: &TempDir, name: &str, content: &[u8]) -> String {
    let path = dir.path().join(name);
    fs::write(&path, content).unwrap();
    path.to_str().unwrap().to_owned()
}

#[test]
fn defaults_without_any_setting() {
    // Compose files and templates leave values out by an empty text.
    let names = [
        "DB_BACKEND",
        "DB_HOST",
        "OPENNEBULA_HOSTNAME",
        "ONEPOD_LISTEN",
        "ONEPOD_DISABLE",
    ];
    for pairs in [&[][..], &names.map(|name| (name, ""))] {
        let settings = load_test(pairs).unwrap();
        assert!(matches!(settings.database(), Database::Sqlite), "{pairs:?}");
        assert_eq!(settings.hostname(), "opennebula-0", "{pairs:?}");
        assert_eq!(settings.monitor_address(), "auto", "{pairs:?}");
        assert_eq!(settings.listen().to_string(), "[::]:8080", "{pairs:?}");
        assert_eq!(settings.log_format(), Format::Text, "{pairs:?}");
        assert!(settings.disabled().is_empty(), "{pairs:?}");
        assert!(settings.enabled().is_empty(), "{pairs:?}");
        assert!(settings.oneadmin_password().is_none(), "{pairs:?}");
    }
}

#[test]
fn listens_on_ipv4_without_ipv6() {
    for (given, expected) in [
        ("", "0.0.0.0:8080"),
        ("[::]:9090", "0.0.0.0:9090"),
        ("[::1]:8080", "[::1]:8080"),
        ("192.0.2.1:8080", "192.0.2.1:8080"),
    ] {
        let environment = environment(&[("ONEPOD_LISTEN", given)]);
        let settings = load_in(environment, pod("opennebula-0", "0.0.0.0"), None).unwrap();
        assert_eq!(settings.listen().to_string(), expected, "{given:?}");
    }
}

/// A database server whose password is in the environment or in a file.
fn load_mysql(password: (&str, &str)) -> (Settings, MySql) {
    let settings = load_test(&[("DB_BACKEND", "mysql"), ("DB_HOST", "db"), password]).unwrap();
    let Database::MySql(database) = settings.database().clone() else {
        panic!("{settings:?}")
    };
    (settings, database)
}

#[test]
fn defaults_of_a_database_server() {
    let (settings, database) = load_mysql(("DB_PASSWORD", PASSWORD));
    assert_eq!((database.host(), database.port()), ("db", 3306));
    assert_eq!((database.user(), database.name()), ("oneadmin", "opennebula"));
    assert_eq!(database.password().expose(), PASSWORD);
    assert!(!format!("{settings:?}").contains(PASSWORD), "{settings:?}");
}

#[test]
fn a_password_with_a_second_line_is_refused() {
    let dir = TempDir::new().unwrap();
    let path = file(&dir, "password", b"pass\r\nword\r\n");
    assert!(errors(&[("ONEADMIN_PASSWORD_FILE", &path)]).contains("line break"));
}

#[test]
fn a_password_outside_of_ascii_is_a_warning() {
    let settings = load_test(&[("ONEADMIN_PASSWORD", "contraseña")]).unwrap();
    assert!(
        settings
            .warnings()
            .any(|warning| warning.contains("outside of ASCII"))
    );
}

#[test]
fn variables_lose_their_line_ends_unless_they_count_once() {
    let backup = [
        ("ONEPOD_BACKUP_REPOSITORY", "/backup\r"),
        ("ONEPOD_BACKUP_PASSWORD", PASSWORD),
    ];
    let restore = [
        ("ONEPOD_RESTORE_SNAPSHOT", "latest\r"),
        ("ONEPOD_RESTORE_TOKEN", "a\r"),
        ("ONEPOD_START_EMPTY", "No\r"),
    ];
    let settings = load_test(&[&backup[..], &restore].concat()).unwrap();
    assert_eq!(settings.backup().unwrap().repository.expose(), "/backup");
    assert_eq!(
        (settings.restore().unwrap().token.as_str(), settings.start_empty()),
        ("a\r", None)
    );
}

#[test]
fn a_clone_cannot_join_a_federation() {
    let dir = TempDir::new().unwrap();
    let config = file(&dir, "config.yaml", b"oned: {federation: {mode: slave}}");
    let text = errors(&[("ONEPOD_CONFIG", &config), ("ONEPOD_RESTORE_CLONE", "True")]);
    assert!(text.contains("would take the place of its original"), "{text}");
}

#[test]
fn errors_of_secret_files_name_setting_and_file() {
    let dir = TempDir::new().unwrap();
    let empty = file(&dir, "empty", b"");
    let line_feed = file(&dir, "line-feed", b"\n");
    let binary = file(&dir, "binary", b"\xff\xfe");
    let missing = dir.path().join("missing").to_str().unwrap().to_owned();
    let directory = dir.path().to_str().unwrap().to_owned();
    for path in [&empty, &line_feed, &binary, &missing, &directory] {
        let text = errors(&[("ONE_KEY_FILE", path)]);
        assert!(text.contains(&format!("ONE_KEY (ONE_KEY_FILE={path})")), "{text}");
    }
}

#[test]
fn a_secret_given_twice_is_an_error() {
    let dir = TempDir::new().unwrap();
    let path = file(&dir, "password", b"other\n");
    let text = errors(&[("ONEADMIN_PASSWORD", PASSWORD), ("ONEADMIN_PASSWORD_FILE", &path)]);
    assert!(
        text.contains("both ONEADMIN_PASSWORD and ONEADMIN_PASSWORD_FILE are set"),
        "{text}"
    );
}

#[test]
fn an_unusable_password_file_is_one_error() {
    let errors = load_test(&[
        ("DB_BACKEND", "mysql"),
        ("DB_HOST", "db"),
        ("DB_PASSWORD_FILE", "/nonexistent/password"),
    ])
    .unwrap_err();
    assert_eq!(names(&errors), ["DB_PASSWORD"], "{errors}");
}

#[test]
fn mysql_requires_host_and_password() {
    insta::assert_snapshot!(errors(&[("DB_BACKEND", "mysql")]), @r"
    invalid configuration: 2 errors, nothing was changed
      - DB_HOST (not set): it is required with DB_BACKEND=mysql. Set it to the host name of the database.
      - DB_PASSWORD (not set): it is required with DB_BACKEND=mysql. Set it, or DB_PASSWORD_FILE to the path of a file that holds it.
    ");
}

#[test]
fn refuses_settings_of_a_server_with_sqlite() {
    let list = load_test(&[("DB_HOST", "db"), ("DB_PORT", "3307"), ("DB_PASSWORD", PASSWORD)]).unwrap_err();
    assert_eq!(names(&list), ["DB_HOST", "DB_PORT", "DB_PASSWORD"]);
    assert!(
        list.to_string().contains("no effect with DB_BACKEND=sqlite"),
        "{list}"
    );
}

#[test]
fn all_errors_are_in_one_message() {
    let pairs = [
        ("ONEADMIN_PASSWORD", ""),
        ("ONE_KEY", PASSWORD),
        ("FIREEDGE_KEY", PASSWORD),
        ("SSH_PRIVATE_KEY", PASSWORD),
        ("DB_BACKEND", "postgres"),
        ("DB_HOST", "mysql://db"),
        ("DB_PORT", "tcp://10.96.0.17:3306"),
        ("DB_NAME", "open-nebula"),
        ("DB_HOST_FILE", "/run/host"),
        ("OPENNEBULA_HOSTNAME", "one example"),
        ("OPENNEBULA_MONITOR_ADDRESS", "192.0.2.7:4124"),
        ("ONEPOD_LISTEN", ":8080"),
        ("ONEPOD_LOG_FORMAT", "xml"),
        ("ONEPOD_DISABLE", "oneflow,sunstone"),
        ("ONEPOD_CONFIG", "/nonexistent/config.yaml"),
        ("ONEPOD_LISTN", "0.0.0.0:80"),
        ("ONEPOD_SERVICE_HOST", "10.96.0.18"),
    ];
    insta::assert_snapshot!(errors(&pairs));
}

#[test]
fn an_invalid_pod_name_requires_the_setting() {
    let load = |pairs| load_in(environment(pairs), pod("bad name", "::"), None);
    let errors = load(&[]).unwrap_err().to_string();
    let origin = "OPENNEBULA_HOSTNAME (the pod's host name)";
    assert!(errors.contains(origin), "{errors}");
    let settings = load(&[("OPENNEBULA_HOSTNAME", "one.example")]).unwrap();
    assert_eq!(settings.hostname(), "one.example");
}

#[test]
fn service_names_are_checked_only_where_they_are_known() {
    let given = || environment(&[("ONEPOD_DISABLE", "sunstone")]);
    assert!(load(given()).is_ok());
    assert!(load_with_services(given(), &["oned", "sunstone"]).is_ok());
    let errors = load_with_services(given(), &["oned"]).unwrap_err().to_string();
    assert!(errors.contains("no service \"sunstone\""), "{errors}");
}

#[test]
fn enabled_services_must_exist_and_not_be_disabled() {
    let settings = load_test(&[("ONEPOD_ENABLE", "onegate"), ("ONEPOD_DISABLE", "oneflow")]).unwrap();
    assert!(settings.enabled().iter().eq(["onegate"]));
    assert!(settings.disabled().iter().eq(["oneflow"]));
    let text = errors(&[
        ("ONEPOD_ENABLE", "sunstone, oneflow"),
        ("ONEPOD_DISABLE", "oneflow"),
    ]);
    for part in [
        "ONEPOD_ENABLE (environment): there is no service \"sunstone\". The services are oned, oneflow, onegate.",
        "ONEPOD_ENABLE (environment): ONEPOD_DISABLE names \"oneflow\" too. Remove it from one of the two.",
    ] {
        assert!(text.contains(part), "{part} is missing in {text}");
    }
}

#[test]
fn ignores_other_variables() {
    let others = [
        ("PATH", "/bin"),
        ("DB_SERVICE_HOST", "10.0.0.1"),
        ("ONE_XMLRPC", "x"),
    ];
    assert!(load_test(&others).is_ok());
}

#[test]
fn a_value_must_be_utf8() {
    use std::os::unix::ffi::OsStringExt as _;
    let pair = (OsString::from("DB_BACKEND"), OsString::from_vec(vec![0xff]));
    let text = load([pair]).unwrap_err().to_string();
    assert!(
        text.contains("DB_BACKEND (environment): the value is not UTF-8"),
        "{text}"
    );
}

#[test]
fn reloads_a_changed_password_and_ignores_an_invalid_one() {
    let dir = TempDir::new().unwrap();
    let path = file(&dir, "password", b"first\n");
    let (_, database) = load_mysql(("DB_PASSWORD_FILE", &path));
    for (content, password) in [("second\n", "second"), ("", "first"), ("]]>", "first")] {
        fs::write(&path, content).unwrap();
        let again = database.clone().with_reloaded_password();
        assert_eq!(again.password().expose(), password, "{content:?}");
    }
}

#[test]
fn reload_reads_only_secrets_again() {
    let dir = TempDir::new().unwrap();
    let password = file(&dir, "password", b"first\n");
    let config = file(&dir, "config.yaml", b"oned:\n  MANAGER_TIMER: 5\n");
    let address = file(&dir, "address", b"192.0.2.7\n");
    let settings = load_test(&[
        ("ONEADMIN_PASSWORD_FILE", &password),
        ("SERVERADMIN_SECRET", PASSWORD),
        ("ONEPOD_CONFIG", &config),
        ("OPENNEBULA_MONITOR_ADDRESS_FILE", &address),
    ])
    .unwrap();
    let secret_file = ("ONEADMIN_PASSWORD", Path::new(&password).to_owned());
    assert_eq!(settings.secret_files(), [secret_file]);
    assert!(!format!("{settings:?}").contains(PASSWORD), "{settings:?}");

    for (path, text) in [
        (&password, "second"),
        (&config, "nonsense"),
        (&address, "not one"),
    ] {
        fs::write(path, text).unwrap();
    }
    let again = settings.reload().unwrap();
    assert_eq!(again.oneadmin_password().unwrap().expose(), "second");
    assert_eq!(again.serveradmin_secret().unwrap().expose(), PASSWORD);
    assert_eq!(again.monitor_address(), "192.0.2.7");
    assert_eq!(again.overrides(), settings.overrides());
    assert_eq!(again.rows(), settings.rows());

    fs::write(&password, "with a blank\n").unwrap();
    let errors = again.reload().unwrap_err().to_string();
    let origin = "ONEADMIN_PASSWORD (ONEADMIN_PASSWORD_FILE=";
    assert!(errors.contains(origin), "{errors}");
}

#[test]
fn reads_host_keys_from_text_or_file() {
    const LINE: &str =
        "kvm-1 ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA8SFiA0LO2HAW2IMoNjyVtVJ7kHjmsdbVMVQ0SDZ7Zp";
    let dir = TempDir::new().unwrap();
    let lines = format!("{LINE}\n{LINE}\n");
    let full = file(&dir, "full", lines.as_bytes());
    let empty = file(&dir, "empty", b"");
    for (name, given, expected) in [
        ("SSH_KNOWN_HOSTS_FILE", full.as_str(), Some(lines)),
        ("SSH_KNOWN_HOSTS_FILE", &empty, None),
        ("SSH_KNOWN_HOSTS", LINE, Some(format!("{LINE}\n"))),
    ] {
        let settings = load_test(&[(name, given)]).unwrap();
        assert_eq!(settings.known_hosts(), expected.as_deref(), "{name} {given:?}");
    }
}

#[test]
fn an_empty_file_of_monitords_address_means_auto() {
    let dir = TempDir::new().unwrap();
    for (content, address) in [
        (" 2001:db8::7 \n", "2001:db8::7"),
        ("lb-1.example.org\n\n", "lb-1.example.org"),
        ("", "auto"),
        (" \t\n", "auto"),
    ] {
        let path = file(&dir, "address", content.as_bytes());
        let settings = load_test(&[("OPENNEBULA_MONITOR_ADDRESS_FILE", &path)]).unwrap();
        assert_eq!(settings.monitor_address(), address, "{content:?}");
    }
}

#[test]
fn reads_only_regular_files_of_limited_size() {
    let directory = TempDir::new().unwrap();
    let path = |name: &str| directory.path().join(name).display().to_string();
    let mode = rustix::fs::Mode::RUSR | rustix::fs::Mode::WUSR;
    rustix::fs::mknodat(rustix::fs::CWD, path("fifo"), rustix::fs::FileType::Fifo, mode, 0).unwrap();
    fs::write(path("long"), " ".repeat((1 << 20) + 1)).unwrap();
    for (file, problem) in [
        (
            path("fifo"),
            "it is a FIFO, not a regular file. Give the path of a regular file.",
        ),
        (path(""), "it is a directory, not a regular file."),
        ("/dev/zero".to_owned(), "it is a device, not a regular file."),
        (
            path("long"),
            "it has more than 1048576 bytes. Give the path of a file that holds only the value.",
        ),
    ] {
        // A secret, a line, a text, and the file of all overrides.
        for name in [
            "ONE_KEY_FILE",
            "OPENNEBULA_MONITOR_ADDRESS_FILE",
            "SSH_KNOWN_HOSTS_FILE",
            "ONEPOD_CONFIG",
        ] {
            let text = errors(&[(name, &file)]);
            let setting = name.trim_end_matches("_FILE");
            assert!(text.contains(setting), "{name}: {text}");
            assert!(text.contains(problem), "{name}: {text}");
        }
    }
}

#[test]
fn follows_the_links_of_a_mounted_secret() {
    let directory = TempDir::new().unwrap();
    let path = |name: &str| directory.path().join(name);
    fs::create_dir(path("..2026")).unwrap();
    fs::write(path("..2026/one-key"), "0f".repeat(32)).unwrap();
    std::os::unix::fs::symlink("..2026", path("..data")).unwrap();
    std::os::unix::fs::symlink("..data/one-key", path("one-key")).unwrap();
    let file = path("one-key").display().to_string();
    let environment = [("ONE_KEY_FILE", file.as_str()), ("OPENNEBULA_HOSTNAME", "one")];
    let settings = load(environment.map(|(name, value)| (name.into(), value.into())));
    assert!(settings.unwrap().one_key().is_some());
}

#[test]
fn log_levels_are_read_in_any_case() {
    for (text, level) in [
        ("error", Severity::Error),
        ("WARN", Severity::Warning),
        ("info", Severity::Info),
        ("debug", Severity::Debug),
    ] {
        assert_eq!(
            settings(&[("ONEPOD_LOG_LEVEL", text)]).log_level(),
            level,
            "{text:?}"
        );
    }
}
