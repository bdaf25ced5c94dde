//! Start, failures of the start, and stop.

use std::fs;
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::time::{Duration, Instant};

use rustix::process::Signal;

use crate::front_end::{FrontEnd, PASSWORD, PROGRAM, assert_contains, http, until};

fn mode(path: &Path) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o777
}

/// Asserts that `oned -f` fails with this message and removes its lock.
fn assert_refused(front: &FrontEnd, message: &str) {
    front.fails("oned -f", &[message]);
    assert!(!front.lock().exists(), "a failed start removes the lock");
}

#[test]
fn the_first_start_creates_the_observed_files() {
    let front = FrontEnd::new();
    let _oned = front.up();
    assert_eq!(mode(&front.auth("one_key")), 0o600);
    assert_eq!(front.read("var/.one/one_key").trim().len(), 64);
    let line = fs::read_to_string(front.auth("sunstone_auth")).unwrap();
    let secret = line.trim().strip_prefix("serveradmin:").unwrap();
    assert!(secret.len() == 64);
    assert!(secret.chars().all(|c| c.is_ascii_hexdigit()));
    for name in ["sunstone_auth", "onegate_auth", "oneflow_auth"] {
        assert_eq!(fs::read_to_string(front.auth(name)).unwrap(), line, "{name}");
        assert_eq!(mode(&front.auth(name)), 0o600, "{name}");
    }
    assert!(!front.auth("oneform_auth").exists(), "7.0 has no such service");
    let driver = "\nTM_MAD_CONF=CLONE_TARGET=SYSTEM,DS_MIGRATE=YES,LN_TARGET=NONE,NAME=dummy,SHARED=YES\n";
    assert_contains(&front.read("var/config"), &["DB=BACKEND=***", driver]);
    assert!(front.lock().exists(), "the lock exists while oned runs");

    let later = FrontEnd::of_release("7.4.0");
    let _later = later.up();
    assert!(later.auth("oneform_auth").exists());
    assert!(later.auth("oneks_auth").exists());
}

#[test]
fn drivers_of_7_4_need_a_home_directory() {
    let front = FrontEnd::of_release("7.4.0");
    let mut oned = front.spawn(front.command(PROGRAM).args(["oned", "-f"]).env_remove("HOME"));
    assert_eq!(oned.child.wait().unwrap().code(), Some(255));
    assert_contains(&front.log(), &["Could not start the Marketplace Manager"]);
}

#[test]
fn an_unknown_option_of_a_driver_prevents_the_start() {
    let front = FrontEnd::new();
    front.configure(r#"VM_MAD = [ NAME = "own", EXECUTABLE = "one_vmm_exec", ARGUMENTS = "--thread-count 30 kvm", TYPE = "kvm" ]"#);
    let cause = "Unable to start driver 'own'";
    front.fails("oned -f", &[cause, "Could not start the Virtual Machine Manager"]);
}

#[test]
fn the_log_has_the_observed_order() {
    let front = FrontEnd::new();
    let _oned = front.up();
    let log = front.log();
    let mut rest = log.as_str();
    for step in [
        "[Z0][ONE][I]: Starting OpenNebula 7.0.0 ()",
        "     OpenNebula Configuration File      ",
        "[Z0][ONE][I]: Log level:3",
        "[Z0][ONE][I]: Using hostname: localhost",
        "[Z0][ONE][I]: Checking database version.",
        "[Z0][ONE][I]: Bootstrapping OpenNebula database, stage 1.",
        "[Z0][ONE][I]: Bootstrapping OpenNebula database, stage 2.",
        "[Z0][ACL][I]: Starting ACL Manager...",
        "[Z0][HKM][I]: Loading Hook Manager driver.",
        "[Z0][ONE][I]: oned started in solo mode.",
        "[Z0][VMM][I]: \tLoading driver: kvm (KVM)",
        "[Z0][TrM][I]: Loading Transfer Manager driver.",
        "[Z0][AuM][I]: Loading Auth. Manager driver.",
        "[Z0][ReM][I]: Starting Request Manager...",
    ] {
        let found = rest.split_once(step);
        rest = found
            .unwrap_or_else(|| panic!("{step:?} is missing or in another order in\n{log}"))
            .1;
    }
    // `Mon Nov 23 10:14:29 2026 [Z0]`
    assert_eq!(log.find(" [Z0]"), Some(24));
}

#[test]
fn start_and_stop_take_the_fixed_times() {
    let mut front = FrontEnd::new();
    front.scale = "0.2";
    // 4.7 s and 6.0 s of the real daemon, scaled; the upper limit leaves room for a busy machine.
    let assert_took = |begin: Instant, least: u64| {
        let took = begin.elapsed();
        assert!(took >= Duration::from_millis(least), "{took:?}");
        assert!(took < Duration::from_secs(5), "{took:?}");
    };
    let begin = Instant::now();
    let mut oned = front.up();
    assert_took(begin, 940);
    let begin = Instant::now();
    assert_eq!(oned.stop().code(), Some(0));
    assert_took(begin, 1200);
    assert!(!front.lock().exists(), "the lock is removed");
}

#[test]
fn a_killed_daemon_leaves_its_lock_which_prevents_the_next_start() {
    let front = FrontEnd::new();
    let mut oned = front.up();
    oned.signal(Signal::KILL);
    oned.ended();
    assert_eq!(fs::read(front.lock()).unwrap(), b"", "the lock has no pid");
    let message = format!(
        "Error: Cannot start oned, opening lock file {}",
        front.lock().display()
    );
    front.fails("oned -f", &[&message]);
    assert!(front.lock().exists(), "another's lock stays");
    // The drivers end with the daemon.
    until("the monitor daemon has ended", || {
        TcpListener::bind(("0.0.0.0", front.monitor_port)).is_ok()
    });
    fs::remove_file(front.lock()).unwrap();
    let _again = front.up();
}

#[test]
fn password_files_without_user_0_prevent_the_start_until_they_are_removed() {
    let front = FrontEnd::new();
    front.write_auth("onegate_auth", "serveradmin:chosen\n");
    for _ in 0..2 {
        assert_refused(
            &front,
            "already exists but OpenNebula is boostraping the database",
        );
    }
    // The failed attempt created sunstone_auth.
    for name in ["sunstone_auth", "onegate_auth"] {
        fs::remove_file(front.auth(name)).unwrap();
    }
    let _oned = front.up();
}

#[test]
fn one_auth_is_never_created() {
    let front = FrontEnd::new();
    fs::remove_file(front.auth("one_auth")).unwrap();
    assert_refused(&front, "Error reading one_auth");
    assert!(!front.auth("one_auth").exists());
    assert!(
        front.auth("one_key").exists(),
        "one_key is created before that step"
    );
    // The empty schema of the failed start does not matter.
    front.write_auth("one_auth", &format!("oneadmin:{PASSWORD}\n"));
    front.up().stop();

    // With a database the start continues up to the marketplaces.
    fs::remove_dir_all(front.path("var/.one")).unwrap();
    assert_refused(&front, "Could not start the Marketplace Manager");
    assert!(front.auth("one_key").exists(), "a new key was written");
    front.write_auth("one_auth", &format!("oneadmin:{PASSWORD}\n"));
    let _oned = front.up();
    assert!(
        !front.auth("sunstone_auth").exists(),
        "the services' files are not created again"
    );
}

#[test]
fn the_password_of_the_database_counts_and_not_that_of_the_file() {
    let front = FrontEnd::new();
    front.up().stop();
    front.write_auth("one_auth", "oneadmin:changed\n");
    let _oned = front.up();
    assert!(!front.session_is_valid("changed"));
}

#[test]
fn invalid_files_and_settings_prevent_the_start() {
    type Break = fn(&FrontEnd);
    let rows: [(Break, &str); 6] = [
        (
            |front| front.write_auth("one_auth", "serveradmin:x\n"),
            "The name 'serveradmin' is reserved",
        ),
        (
            |front| front.write_auth("one_auth", "nothing\n"),
            "Wrong format must be <username>:<password>",
        ),
        (
            |front| front.configure("DB = [ BACKEND = \"sqlite\", ]"),
            "Error while parsing configuration file: syntax error, unexpected CBRACKET at line 2",
        ),
        (
            |front| fs::remove_file(front.path("lib/mads/one_tm")).unwrap(),
            "Could not load an OpenNebula driver",
        ),
        (
            |front| fs::create_dir(front.path("var/monitor.log")).unwrap(),
            "Could not start the Information Manager",
        ),
        (
            |front| front.configure("FEDERATION = [ MODE = \"STANDALONE\", SERVER_ID = 0 ]"),
            "Database has to be bootstraped to start oned in HA",
        ),
    ];
    for (damage, message) in rows {
        let front = FrontEnd::new();
        damage(&front);
        assert_refused(&front, message);
        // Observed: `-i` returns 0 even when it fails.
        front.ok("oned -i");
    }
}

#[test]
fn the_api_serves_only_its_path_and_method() {
    let front = FrontEnd::new();
    let _oned = front.up();
    assert_eq!(http(front.port, "POST /", "", "").unwrap().status, 404);
    assert_eq!(http(front.port, "GET /RPC2", "", "").unwrap().status, 405);
    let head = http(front.port, "POST /RPC2", "", "<x/>").unwrap().head;
    assert_contains(&head, &["server: Xmlrpc-c_Abyss/1.33.14", "connection: close"]);
    for port in [front.hook_port, front.monitor_port] {
        assert!(
            TcpStream::connect(("127.0.0.1", port)).is_ok(),
            "a daemon listens on {port}"
        );
    }
}
