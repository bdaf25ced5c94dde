//! Scenarios of volumes: new, in use, left by a killed start or by an older image. The backend is sqlite.

use std::fs;
use std::future::Future as _;
use std::pin::pin;
use std::task::{Context, Waker};

use onepod::prepare;
use onepod::status::{StageState, StatusBoard};

use super::front::{Front, in_use, mode, notes, settle};
use crate::files::put;
use crate::pod::assert_contains;

const USER_POOL: &str = "CREATE TABLE user_pool (oid INTEGER PRIMARY KEY, name VARCHAR(256), body TEXT)";

/// The tables of the database.
fn tables(front: &Front) -> Vec<String> {
    front.query("SELECT name FROM sqlite_master WHERE type = 'table' ORDER BY name")
}

#[tokio::test]
async fn a_new_volume_gets_everything_that_oned_needs_and_no_service_credentials() {
    let front = Front::new();
    let stages = front.prepare(&[]).await.unwrap();
    let names: Vec<_> = stages
        .iter()
        .map(|stage| (stage.name.as_str(), stage.state))
        .collect();
    assert_eq!(
        names,
        [
            "layout",
            "remotes",
            "database",
            "render",
            "migrate",
            "credentials",
            "ssh"
        ]
        .map(|name| (name, StageState::Done))
    );
    assert_eq!(notes(&stages), "");
    let auth: Vec<_> = fs::read_dir(front.paths.auth_dir())
        .unwrap()
        .map(|entry| entry.unwrap().file_name())
        .collect();
    assert_eq!(auth, ["one_auth", "one_key"]);
    for (path, wanted) in [
        (front.paths.auth_dir(), 0o700),
        (front.paths.one_auth(), 0o600),
        (front.paths.ssh_dir(), 0o700),
        (front.paths.ssh_dir().join("id_ed25519"), 0o600),
        (front.paths.ssh_socks(), 0o700),
        (front.paths.run_one(), 0o750),
        (front.paths.lock(), 0o755),
        (front.paths.remotes().join("vmm/kvm/deploy"), 0o755),
    ] {
        assert_eq!(mode(&path), wanted, "{}", path.display());
    }
    for directory in [
        "datastores/0",
        "datastores/1",
        "datastores/2",
        "vms",
        "remotes/im",
    ] {
        assert!(front.exists(directory), "{directory}");
    }
    assert!(front.paths.log().is_dir());
    assert!(front.paths.etc_one().join("schedulers/rank.conf").is_file());
    assert_eq!(
        tables(&front),
        ["onepod_bootstrap"],
        "oned creates its own tables; only the mark of the bootstrap exists"
    );
}

#[tokio::test]
async fn a_second_start_only_notes_its_run() {
    let front = Front::new();
    let snapshot = || {
        let mut files = front.snapshot();
        let (_, record) = files.remove(&front.paths.installation()).unwrap();
        let installation: serde_json::Value = serde_json::from_slice(&record).unwrap();
        (files, installation)
    };
    front.prepare(&[]).await.unwrap();
    let before = snapshot();
    let stages = front.prepare(&[]).await.unwrap();
    let (files, mut installation) = snapshot();
    installation["runs"].as_array_mut().unwrap().pop();
    assert_eq!((files, installation), before);
    assert_eq!(notes(&stages), "");
}

// The earlier image restored remotes only where the directory was missing.
#[tokio::test]
async fn updates_remotes_and_keeps_the_users_own() {
    let front = Front::new();
    let kept = [
        ("remotes/vmm/kvm/my-hook", "mine"),
        ("remotes/hooks/own/alert.sh", "mine"),
        ("remotes/etc/vmm/kvm/kvmrc", "SHUTDOWN_TIMEOUT=600\n"),
    ];
    for (path, content) in kept {
        front.volume(path, content);
    }
    let deploy = front.volume("remotes/vmm/kvm/deploy", "#!/bin/sh\necho the release before\n");
    front.prepare(&[]).await.unwrap();
    let updated = [
        ("remotes/vmm/kvm/deploy", "#!/bin/sh\necho this release\n"),
        ("remotes/etc/vmm/kvm/new", "NEW=1\n"),
    ];
    for (path, content) in kept.into_iter().chain(updated) {
        assert_eq!(front.text(path), content, "{path}");
    }
    assert_eq!(mode(&deploy), 0o755);
}

// The earlier image left the lock, and oned refused to start again in the same container.
#[tokio::test]
async fn removes_the_lock_of_a_killed_oned() {
    let front = Front::new();
    front.prepare(&[]).await.unwrap();
    fs::write(front.paths.lock_file(), "").unwrap();
    let stages = front.prepare(&[]).await.unwrap();
    assert!(!front.paths.lock_file().exists());
    assert_contains(&notes(&stages), &["run/lock/one/one"]);
    assert!(!prepare::layout::clear_stale_lock(&front.paths).unwrap());
}

#[tokio::test]
async fn configuration_of_an_older_image_does_not_survive() {
    let front = Front::new();
    let old = front.paths.etc_one().join("old/dropped-in-this-release.conf");
    put(&old, "");
    fs::write(front.paths.oned_conf(), "PORT = 1\n").unwrap();
    front.prepare(&[]).await.unwrap();
    assert!(!old.parent().unwrap().exists());
    let configuration = fs::read_to_string(front.paths.oned_conf()).unwrap();
    assert!(!configuration.contains("PORT = 1\n"), "{configuration}");
}

// A kill during oned's first start leaves this state, and oned never starts again by itself.
#[tokio::test]
async fn starts_an_interrupted_bootstrap_again() {
    let front = Front::new();
    front.prepare(&[]).await.unwrap();
    front.volume(".one/one_auth", "oneadmin:kept\n");
    front.volume(".one/one_key", &"0f".repeat(32));
    front.volume(".one/sunstone_auth", "serveradmin:half\n");
    front.execute(USER_POOL);
    let stages = front.prepare(&[]).await.unwrap();
    assert!(!front.exists(".one/sunstone_auth"));
    assert_contains(&notes(&stages), &["sunstone_auth", "the database is emptied"]);
    assert_eq!(tables(&front), ["onepod_bootstrap"]);
    assert!(front.exists("one.db.incomplete"), "the file was deleted");
    assert_eq!(front.text(".one/one_auth"), "oneadmin:kept\n");
    assert_eq!(front.text(".one/one_key"), "0f".repeat(32));
}

#[tokio::test]
async fn refuses_an_incomplete_bootstrap_that_began_elsewhere() {
    let front = Front::new();
    front.execute(USER_POOL);
    let database = fs::read(front.paths.sqlite()).unwrap();
    let error = front.prepare(&[]).await.unwrap_err().to_string();
    assert_contains(&error, &["missing: user 0", "was not empty when", "one.db away"]);
    assert_eq!(fs::read(front.paths.sqlite()).unwrap(), database);
}

#[tokio::test]
async fn keeps_the_credentials_of_a_database_in_use() {
    let front = Front::new();
    for (name, content) in [
        ("one_auth", "oneadmin:kept\n"),
        ("one_key", &"0f".repeat(32)),
        ("sunstone_auth", "serveradmin:s\n"),
        ("oneflow_auth", "serveradmin:s\n"),
        ("onegate_auth", "serveradmin:s\n"),
    ] {
        front.volume(&format!(".one/{name}"), content);
    }
    front.execute(&in_use("7.0.0").join(";"));
    let stages = front.prepare(&[]).await.unwrap();
    assert_eq!(notes(&stages), "");
    assert_eq!(front.text(".one/sunstone_auth"), "serveradmin:s\n");
}

#[tokio::test]
async fn a_start_can_be_interrupted_at_any_point() {
    let whole = Front::new();
    whole.prepare(&[("ONEADMIN_PASSWORD", "given")]).await.unwrap();
    let cut = Front::new();
    let settings = settle(&[("ONEADMIN_PASSWORD", "given")]);
    let mut polls = 0;
    loop {
        // Each poll runs to the next point at which the future yields. Then it is dropped.
        let board = StatusBoard::new();
        let mut start = pin!(prepare::prepare(&settings, &cut.paths, &board, &cut.tools));
        let mut context = Context::from_waker(Waker::noop());
        if (0..polls).any(|_| start.as_mut().poll(&mut context).is_ready()) {
            break;
        }
        polls += 1;
        assert!(polls < 1000, "the stages never end");
    }
    assert!(polls > 2, "the stages never yielded");
    cut.prepare(&[("ONEADMIN_PASSWORD", "given")]).await.unwrap();
    let relative = |front: &Front| -> Vec<_> {
        let place = front.dir.path();
        let ssh = front.paths.ssh_dir();
        // Keys differ from front-end to front-end.
        let files = front
            .snapshot()
            .into_iter()
            .filter(|(path, _)| !path.starts_with(&ssh));
        files
            .map(|(path, file)| (path.strip_prefix(place).unwrap().to_owned(), file.0))
            .collect()
    };
    assert_eq!(relative(&cut), relative(&whole));
}

#[tokio::test]
async fn an_image_without_its_files_is_an_error() {
    let front = Front::new();
    fs::remove_dir_all(front.paths.pristine_etc()).unwrap();
    let error = front.prepare(&[]).await.unwrap_err().to_string();
    assert!(error.contains("usr/share/onepod/etc"), "{error}");
}
