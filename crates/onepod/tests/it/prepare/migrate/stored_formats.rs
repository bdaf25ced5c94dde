//! Volumes and databases that earlier releases have left (`tests/data/stored`), and formats of later ones.

use std::fs;
use std::path::{Path, PathBuf};

use rustix::process::Signal;
use serde_json::Value;

use super::{World, assert_contains, current};

/// The root of the front-end, and the port of its database, when the samples were made.
const RECORDED_ROOT: &str = "/tmp/front-end";
const RECORDED_PORT: &str = ":33084";

fn sample(release: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/data/stored")
        .join(release)
}

fn json(path: &Path) -> Value {
    serde_json::from_slice(&fs::read(path).unwrap()).unwrap()
}

impl World {
    /// With what a pod of that release has left when it ended during a migration.
    async fn left_by(release: &str) -> Self {
        let world = Self::new().await;
        world.copy(&sample(release).join("volume"), &world.front.paths.data());
        let database = world.front.dir.path().join("database.sql");
        world.copy(&sample(release).join("database.sql"), &database);
        world.server.recreate("one_test", "", &[]).await;
        world.server.load("one_test", &database);
        world
    }

    fn copy(&self, from: &Path, to: &Path) {
        if from.is_dir() {
            fs::create_dir_all(to).unwrap();
            for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
                self.copy(&entry.path(), &to.join(entry.file_name()));
            }
            return;
        }
        let text = fs::read_to_string(from)
            .unwrap()
            .replace(RECORDED_ROOT, self.front.dir.path().to_str().unwrap())
            .replace(RECORDED_PORT, &format!(":{}", self.server.port));
        fs::write(to, text).unwrap();
    }
}

async fn continues_after(release: &str) {
    let world = World::left_by(release).await;
    let paths = &world.front.paths;
    fs::create_dir_all(paths.vendor_ssh_config().parent().unwrap()).unwrap();
    fs::write(paths.vendor_ssh_config(), "Host new\n").unwrap();
    let end = world.start(&[]).ready_and_stop().await;

    assert_contains(
        &end.log,
        &["was interrupted by the end of pod ", "migrate: restored"],
    );
    assert!(!end.log.contains("pod ;"), "{}", end.log);
    assert_eq!(world.schema().await, current());
    assert!(!world.is_marked().await);
    assert!(!world.front.exists(".onepod/migration.json"));
    // Without their records, these files would count as changed by the user, and stay.
    assert_eq!(
        world.front.text("remotes/etc/vmm/kvm/kvmrc"),
        "SHUTDOWN_TIMEOUT=180\n"
    );
    assert_eq!(world.front.text(".ssh/config"), "Host new\n");
}

/// Its marker names no pod, and its database has no row: the half-migrated tables look whole.
#[tokio::test]
async fn continues_after_73ec1da() {
    continues_after("73ec1da").await;
}

#[tokio::test]
async fn continues_after_53ab896() {
    continues_after("53ab896").await;
}

#[tokio::test]
async fn continues_after_99c1c87() {
    continues_after("99c1c87").await;
}

#[tokio::test]
async fn continues_after_6114b33() {
    continues_after("6114b33").await;
}

#[tokio::test]
async fn continues_after_eb2bac68() {
    continues_after("eb2bac68").await;
}

#[tokio::test]
async fn continues_after_2931480f() {
    continues_after("2931480f").await;
}

#[tokio::test]
async fn continues_after_4469da95() {
    continues_after("4469da95").await;
}

#[tokio::test]
async fn continues_after_ec7167d7() {
    continues_after("ec7167d7").await;
}

#[tokio::test]
async fn writes_what_earlier_releases_read_and_refuses_newer_formats_by_name() {
    let world = World::new().await;
    let paths = &world.front.paths;
    world.start_and_interrupt(Signal::TERM).await;
    let marker = json(&paths.migration_marker());
    let row: Vec<String> = world
        .server
        .query("SELECT state FROM one_test.onepod_migration")
        .await;
    assert_eq!(serde_json::from_str::<Value>(&row[0]).unwrap(), marker);
    assert_eq!(marker["version"], 1);
    let earlier = json(&sample("ec7167d7").join("volume/.onepod/migration.json"));
    for (field, value) in earlier.as_object().unwrap() {
        let kind = marker.get(field).map(std::mem::discriminant);
        assert_eq!(kind, Some(std::mem::discriminant(value)), "{field}");
    }

    let newer = r#"{"version": 2, "steps": []}"#;
    for (path, text, name) in [
        (paths.migration_marker(), newer, "the marker of a migration"),
        (
            paths.remotes_manifest(),
            "onepod remotes 2\t9.0.0\n",
            "the manifest of the remotes",
        ),
    ] {
        let known = fs::read(&path).unwrap();
        fs::write(&path, text).unwrap();
        let parts = [path.to_str().unwrap(), name, "format version 2", "Use the image"];
        world.refuses(world.start(&[]), &[], &parts).await;
        assert_eq!(fs::read_to_string(&path).unwrap(), text);
        fs::write(&path, known).unwrap();
    }
    let update = format!("UPDATE one_test.onepod_migration SET state = '{newer}'");
    world.server.administer(&[&update]).await;
    let parts = ["onepod_migration", "format version 2", "Use the image"];
    world.refuses(world.start(&[]), &[], &parts).await;
    assert!(world.is_marked().await);
}
