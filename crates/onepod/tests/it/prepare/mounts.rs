//! Scenarios of mounts below the volume and /etc/one, whose parent directories the container runtime creates as root. The program
//! runs as the image's user without capabilities. Only root can mount and become that user.

use std::fmt::Write as _;
use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, chown};
use std::path::Path;
use std::process::Command;

use super::front::Front;
use super::program::{ONEADMIN, in_mount_namespace, start_and_stop};
use crate::files::put;
use crate::pod::{assert_contains, exits_with};

/// Source and target of a pod's mount, both below the front-end's directory.
type Mount<'a> = (&'a str, &'a str);

/// A front-end with the volumes of a pod, more files of the vendor, and files to mount.
fn front() -> Front {
    assert!(
        support::namespaces::is_privileged(),
        "only root with CAP_SYS_ADMIN can mount and become another user: `make test` skips this test"
    );
    let front = Front::new();
    front.mount_points(|path| {
        chown(path, Some(0), Some(ONEADMIN)).unwrap();
        fs::set_permissions(path, Permissions::from_mode(0o2775)).unwrap();
    });
    for (path, content) in [
        ("usr/share/onepod/etc/auth/ldap_auth.conf", ":server 1:\n"),
        ("usr/share/onepod/etc/auth/x509_auth.conf", "shipped\n"),
        (
            "usr/share/onepod/data/remotes/hooks/ft/fence_host.sh",
            "#!/bin/sh\nexit 0\n",
        ),
        ("mounted/file", "the user's\n"),
        ("mounted/folder/image", ""),
    ] {
        put(&front.dir.path().join(path), content);
    }
    chown(front.dir.path().join("mounted/folder"), Some(ONEADMIN), None).unwrap();
    front
}

/// Runs the program as the image's user, after what a container runtime does for mounts: it creates the targets and their
/// parents as root.
fn pod(front: &Front, mounts: &[Mount<'_>], arguments: &str) -> (Command, std::net::SocketAddr) {
    let mut script = "cd \"$1\" && umask 022".to_owned();
    for volume in ["etc/one", "run", "var/log/one", "var/lib/one"] {
        write!(script, " && mount --bind {volume} {volume}").unwrap();
    }
    for (source, target) in mounts {
        let target = Path::new(target);
        let parent = target.parent().unwrap().display();
        let target = target.display();
        let create = if front.dir.path().join(source).is_dir() {
            format!("mkdir -p {target}")
        } else {
            format!("mkdir -p {parent} && {{ [ -e {target} ] || touch {target}; }}")
        };
        write!(script, " && {create} && mount --bind -o ro {source} {target}").unwrap();
    }
    write!(
        script,
        " && exec setpriv --reuid {ONEADMIN} --regid {ONEADMIN} --clear-groups --no-new-privs --bounding-set=-all \
         \"$0\" {arguments} --root \"$1\""
    )
    .unwrap();
    in_mount_namespace(front, &script)
}

/// Runs `onepod layout`, as in an init container that has only the volumes, and returns what it prints.
fn layout(front: &Front) -> String {
    exits_with(0, &mut pod(front, &[], "layout").0).stdout
}

/// Starts the front-end, looks at its file system when it is ready, and stops it.
fn start(front: &Front, mounts: &[Mount<'_>], look: impl FnOnce(&Path)) {
    start_and_stop(pod(front, mounts, "run"), |process| {
        look(&process.root().join(front.dir.path().strip_prefix("/").unwrap()));
    });
}

/// Starts a front-end that refuses to run, and returns its output.
fn refused(front: &Front, mounts: &[Mount<'_>]) -> String {
    let text = exits_with(1, &mut pod(front, mounts, "run").0).stdout;
    assert!(!text.contains("fsGroup"), "{text}");
    text
}

/// The errors of a command that rejects the settings.
fn errors(front: &Front, mount: Mount<'_>, arguments: &str) -> String {
    exits_with(64, &mut pod(front, &[mount], arguments).0).stderr
}

fn owner(path: &Path) -> u32 {
    fs::symlink_metadata(path).unwrap().uid()
}

const DATASTORE: Mount<'_> = ("mounted/folder", "var/lib/one/datastores/100");
const LDAP: Mount<'_> = ("mounted/file", "etc/one/auth/ldap_auth.conf");
const BACKUP: Mount<'_> = ("mounted/folder", "var/lib/one/backups/restic");
const HOOK: Mount<'_> = ("mounted/file", "var/lib/one/remotes/hooks/ft/fence_host.sh");

#[test]
fn mounts_work_on_a_volume_with_a_layout() {
    let front = front();
    assert_eq!(layout(&front), "");
    // The second start is like a restart of the container in its pod.
    for _ in 0..2 {
        start(&front, &[DATASTORE, LDAP, HOOK, BACKUP], |root| {
            for directory in [
                "datastores",
                "datastores/0",
                "datastores/1",
                "remotes/hooks/ft",
                "backups",
                "backups/db",
            ] {
                let path = root.join("var/lib/one").join(directory);
                assert_eq!(owner(&path), ONEADMIN, "{}", path.display());
            }
            for (path, content) in [
                ("etc/one/auth/ldap_auth.conf", "the user's\n"),
                ("etc/one/auth/x509_auth.conf", "shipped\n"),
                ("var/lib/one/remotes/hooks/ft/fence_host.sh", "the user's\n"),
                ("var/lib/one/datastores/100/image", ""),
            ] {
                assert_eq!(fs::read_to_string(root.join(path)).unwrap(), content, "{path}");
            }
        });
    }
}

#[test]
fn the_volume_works_again_without_the_mounts() {
    let front = front();
    layout(&front);
    start(&front, &[DATASTORE, HOOK], |_| ());
    start(&front, &[], |root| {
        let data = root.join("var/lib/one");
        assert_eq!(owner(&data.join("datastores/100")), ONEADMIN);
        let hook = fs::read_to_string(data.join("remotes/hooks/ft/fence_host.sh")).unwrap();
        assert_eq!(hook, "#!/bin/sh\nexit 0\n");
    });
}

#[test]
fn without_a_layout_a_mounted_datastore_is_refused_and_the_volume_recovers() {
    for with_layout in [true, false] {
        let front = front();
        let data = front.paths.data().display().to_string();
        assert_contains(
            &refused(&front, &[DATASTORE]),
            &[
                &format!("{data}/datastores belongs to 0:"),
                &format!("created it as root for the mount at {data}/datastores/100"),
                "`onepod layout`",
                &format!("mount all of {data}/datastores"),
            ],
        );
        let mounts = if with_layout {
            assert_contains(&layout(&front), &["datastores.stale-"]);
            &[DATASTORE][..]
        } else {
            &[]
        };
        start(&front, mounts, |root| {
            assert_eq!(owner(&root.join("var/lib/one/datastores/1")), ONEADMIN);
        });
    }
}

#[test]
fn without_a_layout_a_file_mounted_beside_the_vendors_is_refused() {
    let front = front();
    let etc = front.paths.etc_one().display().to_string();
    assert_contains(
        &refused(&front, &[LDAP]),
        &[
            &format!("cannot write {etc}/auth/x509_auth.conf"),
            &format!("created it as root for the mount at {etc}/auth/ldap_auth.conf"),
            "`onepod layout`",
        ],
    );
}

#[test]
fn never_moves_a_directory_of_root_that_is_not_empty() {
    let front = front();
    let image = front.volume("datastores/1/image", "precious");
    assert_contains(&refused(&front, &[]), &["chown -R 9869:9869"]);
    assert_eq!(fs::read_to_string(image).unwrap(), "precious");
}

#[test]
fn all_datastores_can_be_one_mount() {
    let front = front();
    let folder = front.dir.path().join("mounted/folder");
    let script = format!(
        "cd \"$1\" && mkdir -p var/lib/one/datastores && mount --bind {} var/lib/one/datastores && \
         exec setpriv --reuid {ONEADMIN} --regid {ONEADMIN} --clear-groups \"$0\" run --root \"$1\"",
        folder.display()
    );
    start_and_stop(in_mount_namespace(&front, &script), |_| {
        assert_eq!(owner(&folder.join("1")), ONEADMIN);
    });
}

const ONED: Mount<'_> = ("mounted/oned.conf", "etc/one/oned.conf");

fn put_mounted(front: &Front, name: &str, content: &str) {
    fs::write(front.dir.path().join("mounted").join(name), content).unwrap();
}

#[test]
fn refuses_a_mounted_oned_conf_without_the_settings() {
    let front = front();
    let content = "LOG = [ SYSTEM = \"file\" ]\nDB = [ BACKEND = \"mysql\" ]\n";
    put_mounted(&front, "oned.conf", content);
    for verb in ["run", "check", "check --diff"] {
        let text = errors(&front, ONED, verb);
        let parts = [
            "oned.conf is mounted into the pod",
            "HOSTNAME, DB/BACKEND",
            "config.oned of the chart",
            "PORT = \"12633\", LISTEN_ADDRESS = \"127.0.0.1\"",
        ];
        assert_contains(&text, &parts);
    }
    assert!(!front.exists(".one"), "something was written");
}

#[test]
fn uses_a_mounted_oned_conf_that_matches_the_settings() {
    let front = front();
    let content = "HOSTNAME = \"one\"\nLOG = [ SYSTEM = \"file\" ]\nDB = [ BACKEND = \"sqlite\" ]\n\
                   PORT = 12633\nLISTEN_ADDRESS = 127.0.0.1\n# mine\n";
    put_mounted(&front, "oned.conf", content);
    start(&front, &[ONED], |root| {
        let mounted = fs::read_to_string(root.join("etc/one/oned.conf")).unwrap();
        assert_eq!(mounted, content);
        assert!(root.join("etc/one/monitord.conf").is_file());
    });
}

#[test]
fn refuses_a_mounted_server_configuration_that_it_would_have_to_change() {
    let front = front();
    put_mounted(&front, "oneflow-server.conf", ":host: 127.0.0.1\n:port: 2474\n");
    let mount = ("mounted/oneflow-server.conf", "etc/one/oneflow-server.conf");
    let text = errors(&front, mount, "check");
    assert_contains(&text, &["cannot write host into it"]);
}

#[test]
fn render_writes_the_configuration_unless_a_front_end_runs() {
    let front = front();
    exits_with(0, &mut pod(&front, &[], "render").0);
    let oned = fs::read_to_string(front.paths.oned_conf()).unwrap();
    assert_contains(&oned, &["HOSTNAME = \"one\"", "BACKEND = \"sqlite\""]);
    start(&front, &[], |_| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_onepod"));
        command.arg("render").arg("--root").arg(front.dir.path());
        exits_with(1, command.env("OPENNEBULA_HOSTNAME", "other"));
        assert_eq!(fs::read_to_string(front.paths.oned_conf()).unwrap(), oned);
    });
}

#[test]
fn a_standbys_layout_leaves_the_active_front_ends_volume_alone() {
    let front = front();
    let root = front.dir.path();
    layout(&front);
    fs::create_dir(root.join(DATASTORE.1)).unwrap();
    fs::remove_dir_all(root.join("etc/one/auth")).unwrap();
    let volume = fs::File::open(root.join("var/lib/one")).unwrap();
    volume.lock().unwrap();

    assert_eq!(layout(&front), "");
    assert_eq!(owner(&root.join(DATASTORE.1)), 0, "the mount point was replaced");
    assert_eq!(owner(&root.join("etc/one/auth")), ONEADMIN);
}
