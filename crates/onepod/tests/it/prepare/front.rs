//! A front-end for tests: files of the image and the volume in one directory.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use onepod::log::{Format, Log};
use onepod::paths::Paths;
use onepod::prepare::{self, PrepareError, Prepared};
use onepod::process::identity::Identity;
use onepod::process::reaper::Reaper;
use onepod::process::tool::Tools;
use onepod::settings::{self, Settings};
use onepod::status::{StageState, StageView, StatusBoard};
use tempfile::TempDir;

use super::mariadb::{PASSWORD, soon};
use crate::files::put;

/// Minimal files of the packages, by their paths below /usr/share/onepod.
const SHIPPED: [(&str, &str); 11] = [
    ("release", "7.0.0\n"),
    (
        "services.toml",
        "[services.idle]\ncommand = [\"/bin/sleep\", \"1000\"]\nreadiness = { file = \"/proc/self\" }\n",
    ),
    (
        "etc/oned.conf",
        "LOG = [ SYSTEM = \"file\", DEBUG_LEVEL = 3 ]\nDB = [ BACKEND = \"sqlite\", TIMEOUT = 2500 ]\n",
    ),
    (
        "etc/monitord.conf",
        "NETWORK = [ ADDRESS = \"0.0.0.0\", MONITOR_ADDRESS = \"auto\", PORT = 4124 ]\n",
    ),
    ("etc/oneflow-server.conf", ":host: 127.0.0.1\n:port: 2474\n"),
    ("etc/onegate-server.conf", ":host: 127.0.0.1\n:port: 5030\n"),
    ("etc/schedulers/rank.conf", "DEFAULT_SCHED = [ POLICY = 1 ]\n"),
    ("data/remotes/vmm/kvm/deploy", "#!/bin/sh\necho this release\n"),
    ("data/remotes/im/run_probes", "#!/bin/sh\necho probes\n"),
    ("data/remotes/etc/vmm/kvm/kvmrc", "SHUTDOWN_TIMEOUT=180\n"),
    ("data/remotes/etc/vmm/kvm/new", "NEW=1\n"),
];

/// The file of the vendor's migration tool that names the schema of the release.
const SCHEMA: (&str, &str) = (
    "usr/lib/one/ruby/onedb/database_schema.rb",
    "    LATEST_DB_VERSION = '7.0.0'\n    LATEST_LOCAL_DB_VERSION = '7.0.0'\n",
);

/// Statements that create what the stages read of a database in use with this schema.
pub(crate) fn in_use(schema: &str) -> Vec<String> {
    let pool = |name: &str| {
        [
            format!("CREATE TABLE {name} (oid INTEGER PRIMARY KEY, name VARCHAR(256), body TEXT)"),
            format!("INSERT INTO {name} VALUES (0, '{name}', '')"),
        ]
    };
    let pools = ["user_pool", "group_pool", "cluster_pool", "zone_pool"].map(pool);
    let versions = [
        "CREATE TABLE db_versioning (oid INTEGER PRIMARY KEY, version VARCHAR(256), timestamp INTEGER)"
            .to_owned(),
        format!("INSERT INTO db_versioning VALUES (0, '{schema}', 0)"),
        "CREATE TABLE local_db_versioning (oid INTEGER PRIMARY KEY, version VARCHAR(256), timestamp INTEGER)"
            .to_owned(),
        format!("INSERT INTO local_db_versioning VALUES (0, '{schema}', 0)"),
    ];
    pools.into_iter().flatten().chain(versions).collect()
}

pub(crate) struct Front {
    pub(crate) dir: TempDir,
    pub(crate) paths: Paths,
    pub(crate) tools: Tools,
}

impl Front {
    pub(crate) fn new() -> Self {
        let dir = TempDir::new().unwrap();
        fs::set_permissions(dir.path(), Permissions::from_mode(0o755)).unwrap();
        let paths = Paths::new(dir.path());
        for (path, content) in SHIPPED {
            put(&paths.share().join(path), content);
        }
        put(&dir.path().join(SCHEMA.0), SCHEMA.1);
        let uid = rustix::process::getuid().as_raw();
        put(
            &paths.passwd(),
            &format!("oneadmin:x:{uid}:0::/var/lib/one:/bin/bash\n"),
        );
        // The program in services.toml must exist in the image.
        let sleep = dir.path().join("bin/sleep");
        put(&sleep, "");
        for program in [sleep, paths.pristine_data().join("remotes/vmm/kvm/deploy")] {
            fs::set_permissions(program, Permissions::from_mode(0o755)).unwrap();
        }
        Self {
            dir,
            paths,
            tools: tools(),
        }
    }

    /// Creates the mount points of a pod, and calls `prepare_each` with each.
    pub(crate) fn mount_points(&self, prepare_each: impl Fn(&Path)) {
        for path in [
            self.paths.etc_one(),
            self.paths.root().join("run"),
            self.paths.log(),
            self.paths.data(),
        ] {
            fs::create_dir_all(&path).unwrap();
            prepare_each(&path);
        }
    }

    /// Puts a file on the volume.
    pub(crate) fn volume(&self, path: &str, content: &str) -> PathBuf {
        let path = self.paths.data().join(path);
        put(&path, content);
        path
    }

    pub(crate) fn text(&self, path: &str) -> String {
        fs::read_to_string(self.paths.data().join(path)).unwrap()
    }

    pub(crate) fn exists(&self, path: &str) -> bool {
        self.paths.data().join(path).exists()
    }

    /// Runs all stages.
    pub(crate) async fn start(
        &self,
        settings: &Settings,
        board: &StatusBoard,
    ) -> Result<Prepared, PrepareError> {
        prepare::prepare(settings, &self.paths, board, &self.tools).await
    }

    /// Runs all stages, which must succeed, and keeps the locks.
    pub(crate) async fn started(&self, settings: &Settings) -> Prepared {
        self.start(settings, &StatusBoard::new()).await.unwrap()
    }

    /// Runs `story` beside a start that must not end meanwhile, and then drops the start.
    pub(crate) async fn waiting<T>(
        &self,
        settings: &Settings,
        board: &StatusBoard,
        story: impl Future<Output = T>,
    ) -> T {
        tokio::select! {
            prepared = self.start(settings, board) => panic!("the start did not wait: {prepared:?}"),
            value = story => value,
        }
    }

    /// Runs all stages with a board of their own, and releases the locks.
    pub(crate) async fn prepare(&self, pairs: &[(&str, &str)]) -> Result<Vec<StageView>, PrepareError> {
        let board = StatusBoard::new();
        self.start(&settle(pairs), &board).await?;
        Ok(board.stages())
    }

    /// Runs statements in the sqlite file.
    pub(crate) fn execute(&self, statements: &str) {
        fs::create_dir_all(self.paths.data()).unwrap();
        let connection = rusqlite::Connection::open(self.paths.sqlite()).unwrap();
        connection.execute_batch(statements).unwrap();
    }

    /// The first column of a query in the sqlite file.
    pub(crate) fn query(&self, query: &str) -> Vec<String> {
        let connection = rusqlite::Connection::open(self.paths.sqlite()).unwrap();
        let mut statement = connection.prepare(query).unwrap();
        let rows = statement.query_map([], |row| row.get(0)).unwrap();
        rows.map(Result::unwrap).collect()
    }

    /// Every file below the volume and /etc/one, with its mode and content.
    pub(crate) fn snapshot(&self) -> BTreeMap<PathBuf, (u32, Vec<u8>)> {
        let mut found = BTreeMap::new();
        for root in [self.paths.data(), self.paths.etc_one()] {
            collect(&root, &mut found);
        }
        found
    }
}

/// The stages need them to run programs; these scenarios run none.
fn tools() -> Tools {
    let nowhere = fs::File::options().write(true).open("/dev/null").unwrap();
    Tools {
        reaper: Reaper::default(),
        log: Log::start(Format::Text, nowhere.into()).unwrap(),
        identity: Identity::default(),
        inherited: BTreeMap::default(),
    }
}

/// Settings from an environment. Of several values with the same name the last one is used.
pub(crate) fn settle(pairs: &[(&str, &str)]) -> Settings {
    let host = [("OPENNEBULA_HOSTNAME", "opennebula-0")];
    let environment: BTreeMap<&str, &str> = host.iter().chain(pairs).copied().collect();
    let environment = environment.into_iter();
    settings::load(environment.map(|(name, value)| (OsString::from(name), OsString::from(value)))).unwrap()
}

/// What a stage waits for now.
pub(crate) fn waits_for(board: &StatusBoard, stage: &str) -> Option<String> {
    let mut stages = board.stages().into_iter();
    stages
        .find(|found| found.name == stage && found.state == StageState::Waiting)?
        .cause
}

/// Waits until the stage database waits for something with all these parts, and returns that. The password must never be in it.
pub(crate) async fn waits(board: &StatusBoard, parts: &[&str]) -> String {
    soon(&format!("the stage database says {parts:?}"), async || {
        let cause = waits_for(board, "database")?;
        assert!(!cause.contains(PASSWORD), "{cause}");
        parts.iter().all(|part| cause.contains(part)).then_some(cause)
    })
    .await
}

/// All warnings of the stages.
pub(crate) fn notes(stages: &[StageView]) -> String {
    stages
        .iter()
        .flat_map(|stage| stage.notes.clone())
        .collect::<Vec<_>>()
        .join("\n")
}

/// Permission bits of a file or directory.
pub(crate) fn mode(path: &Path) -> u32 {
    fs::symlink_metadata(path).unwrap().mode() & 0o7777
}

fn collect(directory: &Path, found: &mut BTreeMap<PathBuf, (u32, Vec<u8>)>) {
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.insert(path.clone(), (mode(&path), Vec::new()));
            collect(&path, found);
        } else {
            found.insert(path.clone(), (mode(&path), fs::read(&path).unwrap()));
        }
    }
}
