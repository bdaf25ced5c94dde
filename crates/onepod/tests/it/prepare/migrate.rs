//! Scenarios of a migration, with the real program as PID 1, a real database, and a stand-in for the vendor's tool that works
//! like it: it changes shared tables before local ones.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::process::{Command, Stdio};

use mysql_async::prelude::Queryable as _;
use rustix::process::Signal;

use super::front::{Front, in_use, mode};
use super::mariadb::{Server, soon};
use crate::files::put;
use crate::pod::{Process, TIMEOUT, assert_contains, get, in_namespace, unshare};

mod stored_formats;

/// Blanks, quotes, and characters with a meaning in shells, URLs and option files.
const PASSWORD: &str = r#"two words 'one' "two" #%+&$\;~x"#;

/// The vendor's tool. The files `fail` and `hang` in the front-end's directory make it fail or hang. Before it fails, it runs the
/// statements in `fail`.
const ONEDB: &str = include_str!("migrate/onedb.sh");

/// A front-end with an older database on a server.
struct World {
    front: Front,
    server: Server,
}

/// What a pod leaves when it has ended.
struct End {
    code: i32,
    log: String,
    /// The commands of the vendor's tool.
    calls: Vec<String>,
}

impl World {
    async fn new() -> Self {
        let server = Server::with_user(PASSWORD).await;
        server.recreate("one_test", "", &in_use("6.10.0")).await;
        Self {
            front: front_with_onedb(),
            server,
        }
    }

    fn start(&self, more: &[(&str, &str)]) -> Pod<'_> {
        self.start_by(in_namespace(), more)
    }

    fn start_by(&self, command: Command, more: &[(&str, &str)]) -> Pod<'_> {
        let pairs = [&self.server.settings()[..], &[("DB_PASSWORD", PASSWORD)], more].concat();
        Pod::start(&self.front, command, &pairs)
    }

    /// Starts a pod that stays in the middle of a migration until it is killed.
    async fn start_and_interrupt(&self, signal: Signal) -> End {
        let hangs = self.front.dir.path().join("hangs");
        fs::write(self.front.dir.path().join("hang"), "").unwrap();
        let mut pod = self.start(&[]);
        pod.until("the migration is half-way", |_| hangs.exists()).await;
        assert_eq!(get(pod.listen, "/readyz").unwrap().0, 503);
        let end = pod.stop(signal).await;
        fs::remove_file(&hangs).unwrap();
        fs::remove_file(self.front.dir.path().join("hang")).unwrap();
        end
    }

    /// Starts a pod that refuses to run, and checks its termination message.
    async fn refuses(&self, pod: Pod<'_>, calls: &[&str], parts: &[&str]) -> End {
        let end = pod.end().await;
        assert_eq!(end.code, 1, "{}", end.log);
        assert_eq!(end.calls, calls, "{}", end.log);
        let message = fs::read_to_string(self.front.dir.path().join("dev/termination-log")).unwrap();
        assert_contains(&message, parts);
        end
    }

    /// Whether the database says that a migration is unfinished.
    async fn is_marked(&self) -> bool {
        let query = "SHOW TABLES FROM one_test LIKE 'onepod_migration'";
        !self.server.query::<String>(query).await.is_empty()
    }

    /// The versions of the shared and the local tables, and whether the table of half a migration exists.
    async fn schema(&self) -> (String, String, bool) {
        let newest = async |table: &str| {
            let query = format!("SELECT version FROM one_test.{table} ORDER BY oid DESC LIMIT 1");
            self.server.query::<String>(&query).await.remove(0)
        };
        let half: Vec<String> = self.server.query("SHOW TABLES FROM one_test LIKE 'half'").await;
        (
            newest("db_versioning").await,
            newest("local_db_versioning").await,
            !half.is_empty(),
        )
    }
}

fn older() -> (String, String, bool) {
    ("6.10.0".to_owned(), "6.10.0".to_owned(), false)
}

fn current() -> (String, String, bool) {
    ("7.0.0".to_owned(), "7.0.0".to_owned(), true)
}

fn front_with_onedb() -> Front {
    let front = Front::new();
    for (path, content) in [("usr/bin/onedb", ONEDB), ("dev/termination-log", "")] {
        let path = front.dir.path().join(path);
        put(&path, content);
        fs::set_permissions(&path, Permissions::from_mode(0o755)).unwrap();
    }
    front.volume(".one/one_auth", "oneadmin:kept\n");
    front.volume(".one/one_key", &"0f".repeat(32));
    front
}

/// `onepod run` as PID 1, with its output in a file.
struct Pod<'a> {
    front: &'a Front,
    process: Process,
    listen: std::net::SocketAddr,
}

impl<'a> Pod<'a> {
    /// Starts it with a command that runs its arguments.
    fn start(front: &'a Front, mut command: Command, pairs: &[(&str, &str)]) -> Self {
        let listen = support::ports::reserve().unwrap();
        let _ = fs::remove_file(front.dir.path().join("calls"));
        let log = fs::File::create(front.dir.path().join("log")).unwrap();
        command
            .args([env!("CARGO_BIN_EXE_onepod"), "run", "--root"])
            .arg(front.dir.path())
            .env_clear()
            .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
            .env("OPENNEBULA_HOSTNAME", "one")
            .env("ONEPOD_LISTEN", listen.to_string())
            .envs(pairs.iter().copied())
            .stdout(Stdio::from(log));
        let process = Process::start(&mut command);
        Self {
            front,
            process,
            listen,
        }
    }

    fn log(&self) -> String {
        fs::read_to_string(self.front.dir.path().join("log")).unwrap()
    }

    async fn until(&mut self, what: &str, mut condition: impl FnMut(&mut Self) -> bool) {
        let deadline = tokio::time::Instant::now() + TIMEOUT;
        while !condition(self) {
            assert!(
                tokio::time::Instant::now() < deadline,
                "{what}: not in time\n{}",
                self.log()
            );
            tokio::time::sleep(std::time::Duration::from_millis(5)).await;
        }
    }

    /// Waits until all stages are done and the services run.
    async fn ready(&mut self) {
        self.until("the services run", |pod| {
            get(pod.listen, "/readyz").is_ok_and(|(status, _)| status == 200)
        })
        .await;
    }

    async fn end(mut self) -> End {
        let code = soon("the end of the pod", async || self.process.exit()).await;
        let log = self.log();
        assert!(!log.contains(PASSWORD), "{log}");
        let calls = fs::read_to_string(self.front.dir.path().join("calls")).unwrap_or_default();
        End {
            code,
            log,
            calls: calls.lines().map(str::to_owned).collect(),
        }
    }

    async fn stop(self, signal: Signal) -> End {
        self.process.signal_only_child(signal);
        self.end().await
    }

    async fn ready_and_stop(mut self) -> End {
        self.ready().await;
        self.stop(Signal::TERM).await
    }
}

/// Arguments and environments of all processes. onepod's own environment is left out: the test gives it the password there.
fn readable_by_everyone() -> String {
    let mut text = String::new();
    for entry in fs::read_dir("/proc").unwrap().filter_map(Result::ok) {
        let arguments = fs::read(entry.path().join("cmdline")).unwrap_or_default();
        let arguments = String::from_utf8_lossy(&arguments).replace('\0', " ");
        if !arguments.contains("onepod run") {
            let environment = fs::read(entry.path().join("environ")).unwrap_or_default();
            text += &String::from_utf8_lossy(&environment);
        }
        text += &arguments;
        text.push('\n');
    }
    text
}

#[tokio::test]
async fn dumps_and_migrates_without_showing_the_password() {
    let world = World::new().await;
    let dumps = world.front.paths.dumps();
    fs::create_dir_all(&dumps).unwrap();
    for day in 1..4 {
        let name = format!("6.8.0-to-6.10.0-2026010{day}T000000Z.sql");
        let file = fs::File::create(dumps.join(name)).unwrap();
        let time = std::time::UNIX_EPOCH + std::time::Duration::from_secs(day);
        file.set_modified(time).unwrap();
    }
    // A locked table blocks the dump, so that there is time to look at its processes.
    world
        .server
        .administer(&["CREATE TABLE one_test.held (x INT)"])
        .await;
    let mut holder = world.server.connect().await.unwrap();
    holder
        .query_drop("LOCK TABLES one_test.held WRITE")
        .await
        .unwrap();
    let mut pod = world.start(&[("ONEPOD_KEEP_DUMPS", "2")]);
    let mut seen = String::new();
    pod.until("the dump waits for the locked table", |_| {
        seen = readable_by_everyone();
        seen.contains("mysqldump --defaults-file=")
    })
    .await;
    for part in [PASSWORD, "two words", "%23", "two%20words", "two+words"] {
        assert!(!seen.contains(part), "everyone can read {part}");
    }
    drop(holder);
    pod.ready().await;
    let (_, status) = get(pod.listen, "/status").unwrap();
    let status: serde_json::Value = serde_json::from_str(&status).unwrap();
    assert_eq!(status["database"]["class"], "current");
    assert_eq!(status["database"]["schema"], "7.0.0");
    let end = pod.stop(Signal::TERM).await;
    assert_eq!(end.calls, ["upgrade", "version", "fsck"]);
    assert_eq!(world.schema().await, current());
    assert!(!world.is_marked().await);
    let kept: Vec<_> = fs::read_dir(&dumps)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .collect();
    assert_eq!(kept.len(), 2, "{kept:?}");
    let new = |path: &&std::path::PathBuf| path.to_string_lossy().contains("6.10.0-to-7.0.0-20");
    let dump = kept.iter().find(new).unwrap();
    assert_eq!(mode(dump), 0o600);
    assert_contains(&fs::read_to_string(dump).unwrap(), &["CREATE TABLE `user_pool`"]);
    assert!(!world.front.exists(".onepod/migration.json"));
    assert!(!world.front.paths.run_onepod().join("onedb").exists());
    // The next start has nothing to migrate.
    assert_eq!(
        world.start(&[]).ready_and_stop().await.calls,
        Vec::<String>::new()
    );
}

#[tokio::test]
async fn undoes_a_failed_migration_and_gives_up_after_three_failures() {
    let world = World::new().await;
    let fail = world.front.dir.path().join("fail");
    fs::write(&fail, "").unwrap();
    for (count, before) in [
        (1, ""),
        (2, "has failed once and is tried again"),
        (3, "has failed 2 times and"),
    ] {
        let parts = [
            "from 6.10.0 to 7.0.0 has failed",
            &format!("({count} of 3 times)"),
            "migrator 6.10.0_to_7.0.0 fails",
            "exit code 255",
            "backups/db/6.10.0-to-7.0.0-",
            "the database is unchanged",
        ];
        let end = world.refuses(world.start(&[]), &["upgrade"], &parts).await;
        assert_contains(&end.log, &[before]);
        assert!(!world.is_marked().await);
        assert_eq!(world.schema().await, older(), "{}", end.log);
    }
    let parts = [
        "has failed 3 times and is not tried again",
        "migration.json",
        "migrator 6.10.0_to_7.0.0 fails",
    ];
    world.refuses(world.start(&[]), &[], &parts).await;

    // After a repair, removing the marker starts the migration again.
    fs::remove_file(fail).unwrap();
    fs::remove_file(world.front.paths.data().join(".onepod/migration.json")).unwrap();
    world.start(&[]).ready_and_stop().await;
    assert_eq!(world.schema().await, current());
}

/// The marker keeps the tool's output for the next start, as the markers of earlier releases do.
#[tokio::test]
async fn the_status_names_a_failed_migration_without_its_rows() {
    let world = World::new().await;
    let fail = world.front.dir.path().join("fail");
    let refused =
        "CREATE TABLE notes (name CHAR(20) PRIMARY KEY);\nINSERT INTO notes VALUES ('canary'), ('canary');";
    fs::write(&fail, refused).unwrap();
    let in_termination_message = ["Duplicate entry 'canary'"];
    world
        .refuses(world.start(&[]), &["upgrade"], &in_termination_message)
        .await;

    fs::remove_file(fail).unwrap();
    let mut pod = world.start(&[]);
    pod.ready().await;
    let (_, status) = get(pod.listen, "/status").unwrap();
    assert!(!status.contains("canary"), "{status}");
    assert_contains(
        &status,
        &["ERROR 1062 (23000) at line 2: Duplicate entry (omitted)"],
    );
    pod.stop(Signal::TERM).await;
}

#[tokio::test]
async fn the_next_start_undoes_an_interrupted_migration() {
    let world = World::new().await;
    for signal in [Signal::KILL, Signal::TERM] {
        let end = world.start_and_interrupt(signal).await;
        assert!(end.code == 0 || signal == Signal::KILL, "{}", end.log);
        assert_eq!(
            world.schema().await.0,
            "7.0.0",
            "the shared tables are not changed yet"
        );
        assert!(world.is_marked().await);
    }
    // Somebody tried to help.
    world.server.administer(&["DROP DATABASE one_test"]).await;
    let end = world.start(&[]).ready_and_stop().await;
    assert_eq!(end.calls, ["upgrade", "version", "fsck"], "{}", end.log);
    let parts = [
        "was interrupted by the end of pod ",
        "has failed 2 times and is tried again",
    ];
    assert_contains(&end.log, &parts);
    assert_eq!(world.schema().await, current());
}

#[tokio::test]
async fn never_restores_a_dump_into_another_database() {
    let world = World::new().await;
    world.start_and_interrupt(Signal::KILL).await;
    world.server.recreate("other", "", &[]).await;
    let parts = ["\"one_test\"", "\"other\"", "DB_NAME back", "migration.json"];
    world
        .refuses(world.start(&[("DB_NAME", "other")]), &[], &parts)
        .await;
}

#[tokio::test]
async fn refuses_a_migration_without_space_for_a_dump() {
    let world = World::new().await;
    let mut command = unshare(&["--mount"]);
    let mount = format!(
        "mount -t tmpfs -o size=3m tmpfs {} && exec \"$@\"",
        world.front.paths.data().display()
    );
    command.args(["sh", "-c", &mount, "sh"]);
    let parts = [
        "needs 5 MiB",
        "only 3 MiB are free",
        "Nothing was changed",
        "Enlarge the volume",
    ];
    world.refuses(world.start_by(command, &[]), &[], &parts).await;
    assert_eq!(world.schema().await, older());
}

#[tokio::test]
async fn migrates_an_sqlite_file_and_undoes_a_failure() {
    let front = front_with_onedb();
    front.execute(&in_use("6.10.0").join(";"));
    let fail = front.dir.path().join("fail");
    fs::write(&fail, "").unwrap();
    let end = Pod::start(&front, in_namespace(), &[]).end().await;
    assert_eq!(end.code, 1, "{}", end.log);
    assert_eq!(end.calls, ["backup", "upgrade", "restore"]);
    assert_eq!(front.query("SELECT version FROM db_versioning"), ["6.10.0"]);
    assert!(
        front
            .query("SELECT name FROM sqlite_master WHERE name = 'half'")
            .is_empty()
    );
    assert!(front.exists("one.db.half-migrated"));
    assert_contains(&end.log, &["one.db.half-migrated"]);

    fs::remove_file(fail).unwrap();
    let end = Pod::start(&front, in_namespace(), &[]).ready_and_stop().await;
    assert_eq!(end.calls, ["backup", "upgrade", "version", "fsck"]);
    assert_eq!(
        front.query("SELECT version FROM local_db_versioning"),
        ["6.10.0", "7.0.0"]
    );
}
