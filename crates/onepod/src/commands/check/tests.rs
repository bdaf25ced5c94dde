use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use onepod_settings::SshKey;
use tempfile::TempDir;

use super::*;

const SERVICES: &str = include_str!("services.toml");

/// A root with what the image carries for the check.
fn root(services: &str) -> (TempDir, Paths) {
    let dir = TempDir::new().unwrap();
    let paths = Paths::new(dir.path());
    fs::create_dir_all(paths.share()).unwrap();
    fs::write(paths.services(), services).unwrap();
    fs::write(paths.release(), "7.0.0\n").unwrap();
    let program = dir.path().join("usr/bin/oned");
    fs::create_dir_all(program.parent().unwrap()).unwrap();
    fs::write(&program, "\x7fELF").unwrap();
    fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).unwrap();
    (dir, paths)
}

fn check_in(root: &(TempDir, Paths), pairs: &[(&str, &str)]) -> Result<String, String> {
    show_in(root, plan, pairs)
}

fn show_in(root: &(TempDir, Paths), show: Show, pairs: &[(&str, &str)]) -> Result<String, String> {
    let environment = pairs.iter().map(|(name, value)| (name.into(), value.into()));
    let strip = |text: String| text.replace(root.0.path().to_str().unwrap(), "");
    let shown = check(environment, &root.1, show);
    shown.map(strip).map_err(|error| strip(error.to_string()))
}

#[test]
fn the_plan_of_a_small_installation() {
    let root = root(SERVICES);
    let text = check_in(&root, &[("OPENNEBULA_HOSTNAME", "opennebula-0")]).unwrap();
    for part in [
        "DB (sqlite, /var/lib/one/one.db), HOSTNAME opennebula-0\n",
        "one_auth      generated, unless the database has users already\n",
        "one_key       generated, unless the database has users already\n",
        "fireedge_key  made by FireEdge\n",
        "a new ed25519 key\n",
        "service  not installed, /usr/lib/one/oneflow/oneflow-server.rb is missing\n",
    ] {
        assert!(text.contains(part), "{part} is not in\n{text}");
    }
    let found = fs::read_dir(root.0.path()).unwrap().count();
    assert_eq!(found, 1, "only /usr exists: a check writes nothing");
}

#[test]
fn the_plan_with_a_server_and_every_secret_shows_none_of_them() {
    let root = root(SERVICES);
    fs::create_dir_all(root.1.auth_dir()).unwrap();
    fs::write(root.1.one_auth(), "oneadmin:kept").unwrap();
    let password = root.0.path().join("oneadmin");
    let database = root.0.path().join("database");
    fs::write(&password, "hunter2hunter2\n").unwrap();
    fs::write(&database, "hunter3hunter3\n").unwrap();
    let one_key = "7e".repeat(32);
    let fireedge_key = "K".repeat(32);
    let key = SshKey::generate().unwrap();
    let text = check_in(
        &root,
        &[
            ("ONEADMIN_PASSWORD_FILE", password.to_str().unwrap()),
            ("ONE_KEY", &one_key),
            ("FIREEDGE_KEY", &fireedge_key),
            ("SSH_PRIVATE_KEY", key.pem().expose()),
            ("DB_BACKEND", "mysql"),
            ("DB_HOST", "opennebula-mariadb"),
            ("DB_PASSWORD_FILE", database.to_str().unwrap()),
            ("OPENNEBULA_HOSTNAME", "one.example.org"),
            ("OPENNEBULA_MONITOR_ADDRESS", "192.0.2.7"),
            ("ONEPOD_DISABLE", "oneflow"),
        ],
    )
    .unwrap();
    for secret in ["hunter", "7e7e", "KKKK", "BEGIN"] {
        assert!(!text.contains(secret), "{secret} is in\n{text}");
    }
    insta::assert_snapshot!(text);
}

#[test]
fn warns_of_variables_that_a_built_in_unit_does_not_read() {
    let showback = "[timers.showback]\nbuiltin = \"showback\"\nschedule = { every_seconds = 60 }\n";
    let root = root(&format!("{SERVICES}{showback}"));
    for (variable, is_ignored) in [
        ("ONEPOD_ENV_showback__RUBYOPT", true),
        ("ONEPOD_ENV_rotate-logs__ONE_AUTH", true),
        ("ONEPOD_ENV_showback__ONE_AUTH", false),
        ("ONEPOD_ENV_showback__ONE_XMLRPC", false),
        ("ONEPOD_ENV_oned__RUBYOPT", false),
        ("ONEPOD_ENV_all__RUBYOPT", false),
    ] {
        let text = check_in(&root, &[("OPENNEBULA_HOSTNAME", "a"), (variable, "1")]).unwrap();
        assert_eq!(
            text.contains(&format!("{variable} has no effect")),
            is_ignored,
            "{text}"
        );
    }
}

#[test]
fn shows_errors_of_settings_and_services_together() {
    let root = root("[services.oned]\ncommand = []\n");
    let text = check_in(&root, &[("DB_BACKEND", "mysql"), ("ONEPOD_LISTEN", "8080")]).unwrap_err();
    for part in ["services.toml", "DB_HOST", "DB_PASSWORD", "ONEPOD_LISTEN"] {
        assert!(text.contains(part), "{part} is not in\n{text}");
    }
}

#[test]
fn refuses_a_program_that_cannot_be_started() {
    let root = root(SERVICES);
    let program = root.0.path().join("usr/bin/oned");
    assert!(services(&root.1).is_ok());
    fs::write(&program, "#!/no/such/interpreter\n").unwrap();
    let text = services(&root.1).unwrap_err().to_string();
    for part in ["services.toml", "oned", "/no/such/interpreter"] {
        assert!(text.contains(part), "{part} is not in\n{text}");
    }
    assert!(check_in(&root, &[("OPENNEBULA_HOSTNAME", "opennebula-0")]).is_err());
}

const ETC: [(&str, &str); 4] = [
    (
        "oned.conf",
        "PORT = 2633\n#MANAGER_TIMER = 15\n\nLOG = [ SYSTEM = \"std\" ]\n\n# Where the state is\nDB = [ BACKEND = \"sqlite\" ]\n\n# A\n# B\n# C\n",
    ),
    ("monitord.conf", "NETWORK = [ MONITOR_ADDRESS = \"auto\" ]\n"),
    (
        "onegate-server.conf",
        "# Gate\n:server:\n  :bind: 127.0.0.1\n  :port: 5030\n",
    ),
    ("fireedge-server.conf", "port: 2616\n\n# auth_redirect: '/'\n"),
];

/// A root with OpenNebula's files as the image keeps them.
fn image() -> (TempDir, Paths) {
    let root = root(SERVICES);
    fs::create_dir_all(root.1.pristine_etc()).unwrap();
    for (name, text) in ETC {
        fs::write(root.1.pristine_etc().join(name), text).unwrap();
    }
    root
}

/// What a check shows with a server, its password and a file of overrides.
fn shown(root: &(TempDir, Paths), show: Show, overrides: &str) -> Result<String, String> {
    let file = root.0.path().join("config.yaml");
    fs::write(&file, overrides).unwrap();
    let pairs = [
        ("OPENNEBULA_HOSTNAME", "one.example"),
        ("DB_BACKEND", "mysql"),
        ("DB_HOST", "mariadb"),
        ("DB_PASSWORD", "hunter2hunter2"),
        ("ONEPOD_CONFIG", file.to_str().unwrap()),
    ];
    let text = show_in(root, show, &pairs);
    assert!(!format!("{text:?}").contains("hunter"), "{text:?}");
    text
}

const OVERRIDES: &str = "oned:\n  MANGER_TIMER: 5\n  GRPC_LISTEN_ADDRESS: 127.0.0.1\n  VENDOR_TOKEN: hunter3\n\
                         oneks:\n  k8s_timeout: 5\n\
                         fireedge:\n  auth_redirect: https://one.example/\n  some_secret: hunter4\n";

#[test]
fn the_diff_shows_what_changes_and_no_secret() {
    let root = image();
    insta::assert_snapshot!(shown(&root, diff, OVERRIDES).unwrap());
    assert!(!root.1.etc_one().exists(), "nothing is written");
    let error = shown(&self::root(SERVICES), diff, "").unwrap_err();
    assert!(
        error.ends_with("etc is missing: this works only in the image"),
        "{error}"
    );
}

#[test]
fn the_plan_names_the_files_that_change_and_what_the_release_does_not_have() {
    let text = shown(&image(), plan, OVERRIDES).unwrap();
    assert!(text.contains("\n  oned.conf GRPC_LISTEN_ADDRESS  "), "{text}");
    insta::assert_snapshot!(text.split_once("A start would write:").unwrap().1);
}

#[test]
fn refuses_values_that_cannot_work() {
    let root = image();
    let file = root.0.path().join("config.yaml");
    for (overrides, problem) in [
        ("oned:\n  FEDERATION/SERVER_ID: 0\n", "the database is empty"),
        (
            "fireedge:\n  port/x: 1\n",
            "/usr/share/onepod/etc/fireedge-server.conf: ONEPOD_CONFIG, fireedge: port/x: line 1: the value of `port` has a form",
        ),
        (
            "oned:\n  MANAGER_TIMER: often\nonegate:\n  server: 5\n",
            "2 errors, nothing was changed\n  - ONEPOD_CONFIG (ONEPOD_CONFIG=/config.yaml): oned: MANAGER_TIMER must be",
        ),
    ] {
        fs::write(&file, overrides).unwrap();
        for show in [plan as Show, diff] {
            let error = show_in(&root, show, &[("ONEPOD_CONFIG", file.to_str().unwrap())]).unwrap_err();
            assert!(error.contains(problem), "{error}");
        }
    }
}

#[test]
fn the_image_needs_the_keys_that_onepod_depends_on() {
    let root = root(SERVICES);
    let simulated = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/onesim/assets/etc");
    fs::create_dir_all(root.1.pristine_etc()).unwrap();
    for name in ["oned.conf", "monitord.conf", "onegate-server.conf"] {
        fs::copy(format!("{simulated}/{name}"), root.1.pristine_etc().join(name)).unwrap();
    }
    assert!(super::image(&root.1).unwrap().contains("oned"));
    let oned = root.1.pristine_etc().join("oned.conf");
    fs::write(
        &oned,
        fs::read_to_string(&oned).unwrap().replace("SERVER_ID", "MEMBER"),
    )
    .unwrap();
    let error = super::image(&root.1).unwrap_err().to_string();
    assert!(
        error.contains("guards: FEDERATION/SERVER_ID in oned.conf."),
        "{error}"
    );
}
