//! Scenarios with the program itself: invalid settings, volumes that cannot be written, and the volumes of a real pod.

use std::fs::{self, Permissions};
use std::net::SocketAddr;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, chown};
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Command, Stdio};

use rustix::process::{Signal, getuid};

use super::front::{Front, mode};
use crate::pod::{Process, assert_contains, exits_with, get, unshare, until};

/// The user of the image.
pub(super) const ONEADMIN: u32 = 9869;

/// A command of onepod in an empty environment.
pub(super) fn onepod(front: &Front, arguments: &[&str], pairs: &[(&str, &str)]) -> Command {
    command(Path::new(env!("CARGO_BIN_EXE_onepod")), front, arguments, pairs)
}

fn command(program: &Path, front: &Front, arguments: &[&str], pairs: &[(&str, &str)]) -> Command {
    let mut command = Command::new(program);
    command
        .args(arguments)
        .arg("--root")
        .arg(front.dir.path())
        .env_clear()
        .envs(pairs.iter().copied());
    command
}

/// Starts a front-end, calls `look` when it is ready, and stops it.
pub(super) fn start_and_stop((mut command, listen): (Command, SocketAddr), look: impl FnOnce(&Process)) {
    let mut process = Process::start(command.stdout(Stdio::null()));
    until("/readyz", || {
        assert_eq!(process.exit(), None, "onepod ended");
        get(listen, "/readyz").ok().filter(|(status, _)| *status == 200)
    });
    look(&process);
    process.signal(Signal::TERM);
    assert_eq!(process.wait(), 0);
}

#[test]
fn invalid_settings_end_run_and_check_before_anything_is_written() {
    let front = Front::new();
    let pairs = [
        ("DB_BACKEND", "mysql"),
        ("ONEPOD_LISTEN", "8080"),
        ("ONEPOD_DISABLE", "sunstone"),
    ];
    for verb in ["run", "check"] {
        let before = front.dir.path().join("var");
        let text = exits_with(64, &mut onepod(&front, &[verb], &pairs)).stderr;
        let parts = [
            "4 errors",
            "DB_HOST",
            "DB_PASSWORD",
            "ONEPOD_LISTEN",
            "sunstone",
            "idle",
        ];
        assert_contains(&text, &parts);
        assert!(!before.exists(), "{verb} has written to the volume");
        assert!(!front.paths.etc_one().exists(), "{verb} has written to /etc/one");
    }
}

#[test]
fn check_of_valid_settings_ends_with_0() {
    let front = Front::new();
    let mut check = onepod(&front, &["check"], &[("OPENNEBULA_HOSTNAME", "one")]);
    assert_eq!(exits_with(0, &mut check).stderr, "");
}

/// `onepod run` as the image's user, on a free port.
fn run_as_oneadmin(front: &Front) -> (Command, SocketAddr) {
    let listen = support::ports::reserve().unwrap();
    // The repository may be in a directory that only its owner can enter, such as /root.
    let program = front.dir.path().join("onepod");
    // In another process: a child of another test would inherit the open file, which then cannot be executed.
    let mut copy = Command::new("cp");
    exits_with(0, copy.arg(env!("CARGO_BIN_EXE_onepod")).arg(&program));
    let listen_on = listen.to_string();
    let pairs = [("OPENNEBULA_HOSTNAME", "one"), ("ONEPOD_LISTEN", &listen_on)];
    let mut command = command(&program, front, &["run"], &pairs);
    if getuid().is_root() {
        command.uid(ONEADMIN).gid(ONEADMIN);
    }
    (command, listen)
}

/// Runs a shell script in a mount namespace, with the program as $0, the root as $1, and settings for `onepod run`.
pub(super) fn in_mount_namespace(front: &Front, script: &str) -> (Command, SocketAddr) {
    let listen = support::ports::reserve().unwrap();
    let mut command = unshare(&["--mount"]);
    command
        .args(["sh", "-c", script, env!("CARGO_BIN_EXE_onepod")])
        .arg(front.dir.path())
        .env_clear()
        .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
        .env("OPENNEBULA_HOSTNAME", "one")
        .env("ONEPOD_LISTEN", listen.to_string());
    (command, listen)
}

#[test]
fn refuses_a_volume_of_another_user() {
    let front = Front::new();
    let data = front.paths.data();
    front.mount_points(|path| {
        let owner = if path == data { 0 } else { ONEADMIN };
        chown(path, Some(owner), Some(owner))
            .expect("only root can give files away: `make test` skips this test");
    });
    let shown = data.display();
    for (mode, is_in_kubernetes, advice) in [
        (0o555, true, "fsGroup: "),
        (0o555, false, "on the host, run `chown -R 9869:9869`"),
        (0o775, false, "--group-add 0"),
    ] {
        fs::set_permissions(&data, Permissions::from_mode(mode)).unwrap();
        let (mut command, _) = run_as_oneadmin(&front);
        command.env_remove("KUBERNETES_SERVICE_HOST");
        command.envs(is_in_kubernetes.then_some(("KUBERNETES_SERVICE_HOST", "127.0.0.1")));
        let text = exits_with(1, &mut command).stdout;
        let owner = format!("{shown} belongs to 0:0 with mode {mode:04o}");
        assert_contains(&text, &[&format!("cannot write in {shown}"), &owner, advice]);
        assert_eq!(text.contains("fsGroup"), is_in_kubernetes, "{text}");
    }
}

/// The root file system is read-only, and one of the volumes that a pod needs is missing.
#[test]
fn names_a_directory_that_cannot_be_written() {
    let directories = "etc/one run/one run/lock/one run/onepod var/log/one var/lib/one tmp var/tmp";
    for missing in [
        "etc/one",
        "run/one",
        "run/lock/one",
        "run/onepod",
        "var/log/one",
        "var/tmp",
    ] {
        let front = Front::new();
        let script = format!(
            "cd \"$1\" && mkdir -p {directories} && mount --bind . . && cd \"$1\" && \
             for path in {directories}; do [ $path = {missing} ] || mount -t tmpfs tmpfs $path; done && \
             mount -o remount,bind,ro \"$1\" && exec \"$0\" run --root \"$1\""
        );
        let text = exits_with(1, &mut in_mount_namespace(&front, &script).0).stdout;
        let path = front.dir.path().join(missing);
        assert_contains(
            &text,
            &[&format!("cannot write in {}", path.display()), "emptyDir"],
        );
    }
}

#[test]
fn uses_the_volumes_of_a_pod_and_leaves_their_roots_alone() {
    let front = Front::new();
    front.mount_points(|path| {
        if getuid().is_root() {
            chown(path, Some(0), Some(ONEADMIN)).unwrap();
        }
        fs::set_permissions(path, Permissions::from_mode(0o2777)).unwrap();
    });
    start_and_stop(run_as_oneadmin(&front), |_| {
        front.mount_points(|path| {
            assert_eq!(mode(path), 0o2777, "{}", path.display());
            if getuid().is_root() {
                assert_eq!(fs::metadata(path).unwrap().uid(), 0, "{}", path.display());
            }
        });
        assert_eq!(mode(&front.paths.one_auth()), 0o600);
    });
}

#[test]
fn updates_drivers_in_read_only_directories_without_root() {
    let front = Front::new();
    front.mount_points(|path| {
        fs::set_permissions(path, Permissions::from_mode(0o2777)).unwrap();
    });
    start_and_stop(run_as_oneadmin(&front), |_| ());
    let deploy = front.paths.remotes().join("vmm/kvm/deploy");
    fs::set_permissions(&deploy, Permissions::from_mode(0o400)).unwrap();
    fs::set_permissions(deploy.parent().unwrap(), Permissions::from_mode(0o500)).unwrap();
    let next = front.paths.pristine_data().join("remotes/vmm/kvm/deploy");
    fs::write(next, "the next release's").unwrap();
    start_and_stop(run_as_oneadmin(&front), |_| ());
    assert_eq!(front.text("remotes/vmm/kvm/deploy"), "the next release's");
    assert_eq!(mode(&deploy), 0o755);
    assert!(!front.exists(".onepod/replaced"));
}

#[test]
fn a_waiting_start_says_why_and_can_be_stopped() {
    let front = Front::new();
    front.mount_points(|path| {
        fs::set_permissions(path, Permissions::from_mode(0o777)).unwrap();
    });
    let (mut command, listen) = run_as_oneadmin(&front);
    let port = support::ports::reserve().unwrap().port();
    command
        .env("DB_BACKEND", "mysql")
        .env("DB_HOST", "127.0.0.1")
        .env("DB_PORT", port.to_string())
        .env("DB_PASSWORD", "hunter2hunter2");
    let mut process = Process::start(command.stdout(Stdio::null()));
    let cause = format!("database 127.0.0.1:{port}: connection refused");
    let body = until("/readyz says why", || {
        let (status, body) = get(listen, "/readyz").ok()?;
        (status == 503 && body.contains(&cause)).then_some(body)
    });
    assert!(!body.contains("hunter2"), "{body}");
    assert_eq!(get(listen, "/livez").unwrap().0, 200);
    process.signal(Signal::TERM);
    assert_eq!(process.wait(), 0);
    assert!(!front.paths.one_auth().exists());
}

#[test]
fn keeps_files_that_are_mounted_into_the_configuration() {
    let front = Front::new();
    let own = front.dir.path().join("own");
    fs::create_dir(&own).unwrap();
    fs::write(own.join("rank.conf"), "mine").unwrap();
    let script = "cd \"$1\" && mkdir -p etc/one/schedulers etc/one/hooks && touch etc/one/schedulers/rank.conf && \
                  mount --bind own/rank.conf etc/one/schedulers/rank.conf && mount --bind own etc/one/hooks && \
                  exec \"$0\" run --root \"$1\"";
    start_and_stop(in_mount_namespace(&front, script), |process| {
        let etc = process
            .root()
            .join(front.paths.etc_one().strip_prefix("/").unwrap());
        for path in [
            etc.join("schedulers/rank.conf"),
            etc.join("hooks/rank.conf"),
            own.join("rank.conf"),
        ] {
            assert_eq!(fs::read_to_string(path).unwrap(), "mine");
        }
        assert!(etc.join("oned.conf").is_file());
    });
}

#[test]
fn names_a_full_volume() {
    let front = Front::new();
    fs::create_dir_all(front.paths.data()).unwrap();
    let big = front.paths.pristine_data().join("remotes/big");
    fs::write(&big, vec![b'x'; 1 << 20]).unwrap();
    let script = "mount -t tmpfs -o size=256k tmpfs \"$1/var/lib/one\" && exec \"$0\" run --root \"$1\"";
    let text = exits_with(1, &mut in_mount_namespace(&front, script).0).stdout;
    assert_contains(&text, &["var/lib/one/remotes/big", "enlarge the volume"]);
}
