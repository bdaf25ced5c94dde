use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use oned_conf::Document;
use onepod_settings as settings;
use tempfile::TempDir;

use super::*;

mod many_values;

const ONED: &str = include_str!("fixtures/oned.conf");
const MONITORD: &str = include_str!("fixtures/monitord.conf");
const ONEFLOW: &str = include_str!("fixtures/oneflow-server.conf");
const ONEGATE: &str = include_str!("fixtures/onegate-server.conf");
const ONEGATE_7_4: &str = include_str!("fixtures/onegate-server-7.4.conf");

const MYSQL: [(&str, &str); 6] = [
    ("OPENNEBULA_HOSTNAME", "one.example"),
    ("OPENNEBULA_MONITOR_ADDRESS", "192.0.2.7"),
    ("DB_BACKEND", "mysql"),
    ("DB_HOST", "opennebula-mariadb"),
    ("DB_PORT", "3307"),
    ("DB_PASSWORD", "p\"w # [x] \\ y"),
];

fn load(environment: &[(&str, &str)]) -> Settings {
    let environment = environment
        .iter()
        .map(|(name, value)| (OsString::from(name), OsString::from(value)));
    let settings = settings::load(environment).unwrap();
    settings.with_any_address("::".parse().unwrap())
}

/// Settings with a file of overrides.
pub(crate) fn load_with(environment: &[(&str, &str)], overrides: &str) -> Settings {
    let dir = TempDir::new().unwrap();
    let path = dir.path().join("config.yaml");
    fs::write(&path, overrides).unwrap();
    load(&[environment, &[("ONEPOD_CONFIG", path.to_str().unwrap())]].concat())
}

/// A file of OpenNebula 7.0.2, or of another release, with the settings in it.
pub(crate) fn edited(section: &str, text: &str, settings: &Settings) -> Result<String, String> {
    edited_in("7.0.2", section, text, settings)
}

fn edited_in(release: &str, section: &str, text: &str, settings: &Settings) -> Result<String, String> {
    let root = TempDir::new().unwrap();
    let file = File::of_section(section).unwrap();
    for (name, text) in [("oned.conf", ONED), ("monitord.conf", MONITORD)] {
        fs::write(root.path().join(name), text).unwrap();
    }
    fs::write(root.path().join(file.path), text).unwrap();
    let plan = plan(settings, release, root.path(), root.path()).map_err(|error| {
        let path = format!("{}: ", root.path().join(file.path).display());
        error.to_string().replace(&path, "")
    })?;
    let change = plan.changes.into_iter().find(|change| change.file == file);
    Ok(change.map_or_else(|| text.to_owned(), |change| change.new))
}

/// `OneGate`'s file with the address to listen on.
fn listen_on_all(text: &str) -> Result<String, String> {
    edited("onegate", text, &load(&[("OPENNEBULA_HOSTNAME", "x")]))
}

#[test]
fn the_scheduler_keeps_the_values_of_the_packages() {
    let text = format!("{ONED}SCHED_MAX_WND_TIME = 10\nSCHED_MAX_WND_LENGTH = 7\nSCHED_RETRY_TIME = 60\n");
    let settings = load(&[("OPENNEBULA_HOSTNAME", "x")]);
    let file = Document::parse(edited("oned", &text, &settings).unwrap()).unwrap();
    let found = ["SCHED_MAX_WND_LENGTH", "SCHED_RETRY_TIME"].map(|name| file.get(name).unwrap());
    assert_eq!(found, ["7", "60"]);
}

#[test]
fn logs_of_virtual_machines_are_where_fireedge_looks_for_them() {
    let settings = load(&[("OPENNEBULA_HOSTNAME", "opennebula-0")]);
    for (release, on_the_volume) in [
        ("7.0.2", false),
        ("7.2.0", false),
        ("7.4.0", true),
        ("8.0.0", true),
        ("", false),
    ] {
        let oned = Document::parse(edited_in(release, "oned", ONED, &settings).unwrap()).unwrap();
        assert_eq!(oned.get_in("LOG", "SYSTEM").as_deref(), Some("file"), "{release}");
        let location = oned.get_in("LOG", "USE_VMS_LOCATION");
        assert_eq!(location.as_deref() == Some("YES"), on_the_volume, "{release}");
    }
    let settings = load_with(
        &[("OPENNEBULA_HOSTNAME", "x")],
        "oned:\n  LOG/USE_VMS_LOCATION: \"NO\"\n",
    );
    let oned = Document::parse(edited_in("7.4.0", "oned", ONED, &settings).unwrap()).unwrap();
    assert_eq!(oned.get_in("LOG", "USE_VMS_LOCATION").as_deref(), Some("NO"));
}

#[test]
fn oneform_keeps_its_provisions_on_the_volume() {
    let shipped =
        "# OneForm\n:host: 127.0.0.1\n:work_dir: /tmp/oneform/ # of each provision\n:log:\n  :level: 2\n";
    let environment = [("OPENNEBULA_HOSTNAME", "opennebula-0")];
    for (overrides, folder) in [
        ("", "/var/lib/one/oneform/"),
        (
            "oneform:\n  work_dir: /var/lib/one/vms/provisions/\n",
            "/var/lib/one/vms/provisions/",
        ),
    ] {
        let text = edited("oneform", shipped, &load_with(&environment, overrides)).unwrap();
        assert_eq!(text, shipped.replace("/tmp/oneform/", folder), "{overrides:?}");
    }
}

#[test]
fn oned_conf_for_sqlite() {
    let settings = load(&[("OPENNEBULA_HOSTNAME", "opennebula-0")]);
    insta::assert_snapshot!(edited("oned", ONED, &settings).unwrap());
}

#[test]
fn oned_conf_for_a_database_server() {
    insta::assert_snapshot!(edited("oned", ONED, &load(&MYSQL)).unwrap());
}

#[test]
fn oned_conf_with_overrides() {
    let overrides = "oned:\n  MONITORING_INTERVAL_DATASTORE: 60\n  MANAGER_TIMER: 5\n  DB/CONNECTIONS: 10\n  \
                     LOG/DEBUG_LEVEL: 4\n  VM_MAD[NAME=lxc]/ARGUMENTS: \"-t 5 lxc\"\n  \
                     VM_MAD[NAME=kvm]: {ARGUMENTS: \"-t 5 kvm\", LIVE_RESIZE: \"yes\"}\n  \
                     VM_MAD[NAME=dummy]: {SUNSTONE_NAME: Testing, EXECUTABLE: one_vmm_dummy, TYPE: xml}\n";
    insta::assert_snapshot!(edited("oned", ONED, &load_with(&MYSQL, overrides)).unwrap());
}

#[test]
fn monitord_conf_with_an_address_and_overrides() {
    let settings = load_with(
        &MYSQL,
        "monitord:\n  PROBES_PERIOD/BEACON_HOST: 60\n  NETWORK/PORT: 31124\n  \
         IM_MAD[NAME=dummy]: {EXECUTABLE: one_im_sh, ARGUMENTS: \"-r 3 -t 15 -w 90 dummy\", THREADS: 0}\n",
    );
    insta::assert_snapshot!(edited("monitord", MONITORD, &settings).unwrap());
}

#[test]
fn a_key_of_a_vector_that_is_not_there_is_an_error_with_the_way_out() {
    let settings = load_with(&MYSQL, "oned:\n  VM_MAD[NAME=dummy]/TYPE: xml\n");
    assert_eq!(
        edited("oned", ONED, &settings).unwrap_err().clone(),
        "ONEPOD_CONFIG, oned: VM_MAD[NAME=dummy]/TYPE: the file has no VM_MAD with this NAME, only kvm, \
         lxc; to define a new one write `VM_MAD[NAME=dummy]: {KEY: value}` with all of its keys"
    );
}

#[test]
fn doubtful_values_with_which_oned_runs_get_a_warning() {
    for (overrides, wanted) in [
        ("oned: {AUTH_MAD/AUTHN: ssh}", "must contain server_cipher"),
        (
            "oned: {AUTH_MAD/AUTHN: server_cipher, DEFAULT_AUTH: ldap}",
            "DEFAULT_AUTH must be one of",
        ),
        (
            "oned:\n  VM_MAD/ARGUMENTS: \"-t 5 kvm\"\n",
            "ONEPOD_CONFIG, oned: VM_MAD/ARGUMENTS: the file has several VM_MAD, and only the first changes: write \
             VM_MAD[NAME=…]/ARGUMENTS with one of kvm, lxc",
        ),
        (
            "oned:\n  VM_MAD[EXECUTABLE=one_vmm_exec]/ARGUMENTS: \"-t 5 kvm\"\n",
            "ONEPOD_CONFIG, oned: VM_MAD[EXECUTABLE=one_vmm_exec]/ARGUMENTS: the file has several VM_MAD, and only the first \
             changes: write VM_MAD[NAME=…]/ARGUMENTS with one of kvm, lxc",
        ),
    ] {
        let text = "VM_MAD = [ NAME = \"kvm\", EXECUTABLE = \"one_vmm_exec\" ]\n\
                    VM_MAD = [ NAME = \"lxc\", EXECUTABLE = \"one_vmm_exec\" ]\nLOG = [ A = \"1\" ]\nDB = [ A = \"1\" ]\n";
        let root = TempDir::new().unwrap();
        for (name, text) in [("oned.conf", text), ("monitord.conf", MONITORD)] {
            fs::write(root.path().join(name), text).unwrap();
        }
        let plan = plan(&load_with(&MYSQL, overrides), "7.0.2", root.path(), root.path()).unwrap();
        assert!(
            plan.warnings.concat().contains(wanted),
            "{overrides}: {:?}",
            plan.warnings
        );
    }
}

#[test]
fn monitord_conf_without_an_address_only_moves_behind_the_relay() {
    assert_eq!(
        edited("monitord", MONITORD, &load(&[("OPENNEBULA_HOSTNAME", "x")])).unwrap(),
        MONITORD.replace("\"::\"", "\"127.0.0.2\"")
    );
}

#[test]
fn oneflow_and_onegate_listen_on_every_address() {
    insta::assert_snapshot!("oneflow", listen_on_all(ONEFLOW).unwrap());
    insta::assert_snapshot!("onegate", listen_on_all(ONEGATE).unwrap());
    insta::assert_snapshot!("onegate_7_4", listen_on_all(ONEGATE_7_4).unwrap());
    for text in [ONEFLOW, ONEGATE, ONEGATE_7_4] {
        let once = listen_on_all(text).unwrap();
        assert_eq!(listen_on_all(&once).as_ref(), Ok(&once), "{text:?}");
        let changed = text
            .lines()
            .zip(once.lines())
            .filter(|(old, new)| old != new)
            .count();
        assert_eq!(
            (changed, text.lines().count()),
            (1, once.lines().count()),
            "{text:?}"
        );
    }
}

#[test]
fn servers_listen_on_ipv4_without_ipv6() {
    let settings = load(&[("OPENNEBULA_HOSTNAME", "x")]).with_any_address("0.0.0.0".parse().unwrap());
    for (section, text, expected) in [
        (
            "monitord",
            "NETWORK = [ ADDRESS = \"::\" ]\n",
            "ADDRESS = \"127.0.0.2\"",
        ),
        ("oneflow", ONEFLOW, ":host: 0.0.0.0"),
        ("fireedge", "host: '::'\n", "host: '0.0.0.0'"),
    ] {
        let text = edited(section, text, &settings).unwrap();
        assert!(text.contains(expected), "{section}: {text}");
    }
}

#[test]
fn a_mounted_file_keeps_an_address_that_services_reach() {
    let settings = load(&[("OPENNEBULA_HOSTNAME", "x")]);
    for (section, text, is_changed) in [
        ("oneflow", ":host: 0.0.0.0\n", false),
        ("oneflow", ":host: '::'\n", false),
        ("oneflow", ":host: 127.0.0.1\n", true),
        ("onegate", ":server:\n  :bind: 0.0.0.0\n", false),
        ("fireedge", "host: '0.0.0.0'\n", false),
    ] {
        let file = File::of_section(section).unwrap();
        let edits = own::edits(file, &settings, "7.4.0", text, true).unwrap();
        assert_eq!(!edits.is_empty(), is_changed, "{text}");
    }
}

#[test]
fn oned_listens_only_behind_the_filter() {
    let settings = load(&[("OPENNEBULA_HOSTNAME", "x")]);
    let file = File::of_section("oned").unwrap();
    let edits = own::edits(file, &settings, "7.4.0", ONED, true).unwrap();
    let keys = attributes::edit(ONED, &edits).unwrap().keys;
    assert_eq!(
        own::fixed_values("oned", &keys),
        ", among them PORT = \"12633\", LISTEN_ADDRESS = \"127.0.0.1\", GRPC_PORT = \"12634\", GRPC_LISTEN_ADDRESS = \"127.0.0.1\""
    );
    assert!(own::is_for_filter(
        file,
        &Override::new(&["LISTEN_ADDRESS"], "0.0.0.0")
    ));
}

#[test]
fn the_address_is_found_in_every_simple_form() {
    for (old, new) in [
        ("---\n:host: a\n", "---\n:host: '::'\n"),
        (":host:   \"a b\"   # c\n", ":host:   \"::\"   # c\n"),
        (":host: ::1", ":host: '::'"),
        (":hostname: x\n:host: a#b\n", ":hostname: x\n:host: '::'\n"),
        (
            ":log:\n  :host: x\n:host: a\n",
            ":log:\n  :host: x\n:host: '::'\n",
        ),
        (
            ":x:\n  :bind: x\n:server:\n\n# y\n    :bind: a\n",
            ":x:\n  :bind: x\n:server:\n\n# y\n    :bind: '::'\n",
        ),
    ] {
        assert_eq!(listen_on_all(old).as_deref(), Ok(new), "{old:?}");
    }
}

#[test]
fn an_address_that_is_not_simple_is_refused() {
    for (text, message) in [
        (
            ":port: 1\n",
            "the file must have one of the keys server/bind, host",
        ),
        (
            ":server:\n  :port: 1\n",
            "the file must have one of the keys server/bind, host",
        ),
        (
            ":host: &a 127.0.0.1\n:other: *a\n",
            "line 1: the value of `:host`",
        ),
        (
            ":port: 1\n:host: >\n  127.0.0.1\n",
            "line 2: the value of `:host`",
        ),
        (":host:\n  127.0.0.1\n", "line 1: the value of `:host`"),
        (":host: 127.0.0.1\n  and more\n", "line 1: the value of `:host`"),
        (":host: [\n", "the file is not the expected YAML"),
        (":host: a\n:host: b\n", "the file is not the expected YAML"),
    ] {
        let error = listen_on_all(text).expect_err(text);
        assert!(error.contains(message), "{text:?}: {error}");
    }
    assert_eq!(
        listen_on_all(":server:\n  :tls:\n    :bind: a\n  :bind: b\n").unwrap(),
        ":server:\n  :tls:\n    :bind: a\n  :bind: '::'\n"
    );
}

/// `/etc/one` with our fixtures.
fn front_end() -> (TempDir, Paths) {
    let root = TempDir::new().unwrap();
    let paths = Paths::new(root.path());
    fs::create_dir_all(paths.etc_one()).unwrap();
    for (name, text) in [
        ("oned.conf", ONED),
        ("monitord.conf", MONITORD),
        ("oneflow-server.conf", ONEFLOW),
        ("onegate-server.conf", ONEGATE_7_4),
    ] {
        fs::write(paths.etc_one().join(name), text).unwrap();
    }
    (root, paths)
}

#[test]
fn render_writes_every_file_once_and_hides_the_password_from_others() {
    let (_root, paths) = front_end();
    let written = render(&load(&MYSQL), &paths).unwrap();
    let names: Vec<_> = written
        .iter()
        .filter_map(|path| path.file_name()?.to_str())
        .collect();
    assert_eq!(
        names,
        [
            "oned.conf",
            "monitord.conf",
            "oneflow-server.conf",
            "onegate-server.conf"
        ]
    );
    let mode = fs::metadata(paths.oned_conf()).unwrap().permissions().mode() & 0o7777;
    assert_eq!(mode, 0o600);
    let oned = Document::parse(fs::read(paths.oned_conf()).unwrap()).unwrap();
    assert_eq!(oned.get_in("DB", "PASSWD").as_deref(), Some("p\"w # [x] \\ y"));
    assert_eq!(render(&load(&MYSQL), &paths).unwrap(), Vec::<PathBuf>::new());
}

#[test]
fn a_front_end_without_flow_and_gate_is_rendered() {
    let (_root, paths) = front_end();
    fs::remove_file(paths.etc_one().join("oneflow-server.conf")).unwrap();
    fs::remove_file(paths.etc_one().join("onegate-server.conf")).unwrap();
    assert_eq!(render(&load(&MYSQL), &paths).unwrap().len(), 2);
    fs::remove_file(paths.monitord_conf()).unwrap();
    let error = render(&load(&MYSQL), &paths).unwrap_err().to_string();
    assert!(
        error.ends_with(
            "etc/one/monitord.conf is missing: the image does not have all packages of OpenNebula"
        ),
        "{error}"
    );
}

#[test]
fn an_edit_that_cannot_be_made_names_file_setting_and_reason_and_nothing_is_written() {
    let (_root, paths) = front_end();
    let settings = load_with(&MYSQL, "monitord:\n  IM_MAD[NAME=dummy]/THREADS: 1\n");
    let error = render(&settings, &paths).unwrap_err().to_string();
    assert!(
        error.ends_with(
            "the file has no IM_MAD with this NAME; to define a new one write \
             `IM_MAD[NAME=dummy]: {KEY: value}` with all of its keys"
        ),
        "{error}"
    );
    assert_eq!(fs::read_to_string(paths.oned_conf()).unwrap(), ONED);

    fs::write(paths.oned_conf(), "A = \"x]]>\"\n").unwrap();
    let error = render(&load(&MYSQL), &paths).unwrap_err().to_string();
    assert!(
        error.contains("etc/one/oned.conf: line 1: `]]>` in the line of A's value"),
        "{error}"
    );
    fs::write(paths.oned_conf(), b"A = \xff\n").unwrap();
    let error = render(&load(&MYSQL), &paths).unwrap_err().to_string();
    assert!(
        error.contains("etc/one/oned.conf: the file is not UTF-8"),
        "{error}"
    );
}

#[test]
#[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
fn the_vendors_files_of_every_release_are_rendered() {
    for (_, release) in fixtures::require_releases() {
        let (_root, paths) = front_end();
        for name in [
            "oned.conf",
            "monitord.conf",
            "oneflow-server.conf",
            "onegate-server.conf",
        ] {
            fs::copy(release.join(name), paths.etc_one().join(name)).unwrap();
        }
        assert_eq!(
            render(&load(&MYSQL), &paths).unwrap().len(),
            4,
            "{}",
            release.display()
        );
        let oned = Document::parse(fs::read(paths.oned_conf()).unwrap()).unwrap();
        assert_eq!(oned.get_in("DB", "BACKEND").as_deref(), Some("mysql"));
        assert_eq!(oned.get("HOSTNAME").as_deref(), Some("one.example"));
        for name in ["oneflow-server.conf", "onegate-server.conf"] {
            let old = release.join(name);
            let new = paths.etc_one().join(name);
            let old = fs::read_to_string(old).unwrap();
            let new = fs::read_to_string(new).unwrap();
            let changed: Vec<_> = old
                .lines()
                .zip(new.lines())
                .filter(|(old, new)| old != new)
                .collect();
            assert_eq!(changed.len(), 1, "{} {name}", release.display());
            assert_eq!(
                changed[0].0.replace("127.0.0.1", "'::'"),
                changed[0].1,
                "{name:?}"
            );
        }
    }
}
