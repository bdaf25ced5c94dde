//! `onepod import` of dumps as the programs of `MySQL` and MariaDB write them, into a real server.

use std::fs::{self, File};
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use flate2::read::GzDecoder;

use super::front::Front;
use super::mariadb::{PASSWORD, Server};
use super::program::onepod;
use crate::pod::{assert_contains, exits_with};

mod findings;
mod latin1;

/// Columns to which `rows.sql` gives values.
const FILLED: [(&str, &[&str]); 5] = [
    ("user_pool", &["oid", "name", "body"]),
    ("vm_pool", &["oid", "body", "body_json"]),
    ("logdb", &["log_index", "sqlcmd", "fed_index"]),
    ("notes", &["id", "body", "bytes"]),
    ("zone_pool", &["oid", "name"]),
];

/// A server with the original in the database `opennebula`, and a front-end for the database `one_test`.
struct World {
    front: Front,
    server: Server,
}

impl World {
    async fn new() -> Self {
        let server = Server::with_user(PASSWORD).await;
        server
            .administer(&[
                // Tables are created much faster so.
                "SET GLOBAL innodb_file_per_table = 0, innodb_flush_log_at_trx_commit = 0",
                // A statement that leaves its database would succeed.
                "GRANT ALL ON *.* TO one@'%'",
                "CREATE DATABASE opennebula",
                "CREATE DATABASE other",
                "CREATE TABLE other.posts (text TEXT)",
                "INSERT INTO other.posts VALUES ('of this server')",
            ])
            .await;
        let schema = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/onesim/assets/schema");
        let schema = ["shared.sql", "local.sql", "log.sql"].map(|name| schema.join(name));
        for file in schema.into_iter().chain(["rows.sql", "programs.sql"].map(data)) {
            server.load("opennebula", &file);
        }
        Self {
            front: Front::new(),
            server,
        }
    }

    /// What `mariadb-dump` writes with these options.
    fn dump(&self, options: &str) -> Vec<u8> {
        let file = self.front.dir.path().join("dumped");
        let mut command = self.server.client("mariadb-dump");
        command.arg("--result-file").arg(&file).args(options.split(' '));
        exits_with(0, &mut command);
        fs::read(file).unwrap()
    }

    fn command(&self, dump: &[u8]) -> Command {
        let file = self.front.dir.path().join("dump.sql");
        fs::write(&file, dump).unwrap();
        let key = "0f".repeat(32);
        let secrets = [
            ("OPENNEBULA_HOSTNAME", "one"),
            ("ONEADMIN_PASSWORD", "given-password"),
            ("ONE_KEY", &key),
        ];
        let arguments = ["import", file.to_str().unwrap(), "--overwrite", "one_test"];
        onepod(
            &self.front,
            &arguments,
            &[&self.server.settings()[..], &secrets].concat(),
        )
    }

    /// Imports a dump, compares the result with the original, and returns the log.
    async fn imports(&self, name: &str, dump: &[u8]) -> String {
        self.server.recreate("one_test", "", &[]).await;
        let before = self.rest_of_server().await;
        println!("importing {name}");
        let tried = exits_with(0, self.command(dump).arg("--dry-run")).stderr;
        assert_contains(&tried, &["1 virtual machine, 0 hosts, 0 images, 5 users"]);
        assert!(!tried.contains("could not be checked"), "{tried}");
        let log = exits_with(0, &mut self.command(dump)).stderr;
        assert_eq!(
            self.contents("one_test").await,
            self.contents("opennebula").await,
            "{name}"
        );
        assert_eq!(self.rest_of_server().await, before, "{name}");
        log
    }

    /// Checks that a dump is refused before the database is touched.
    async fn refuses(&self, dump: &[u8], parts: &[&str]) {
        let drops = "SHOW GLOBAL STATUS LIKE 'Com_drop_table'";
        let before: Vec<(String, String)> = self.server.query(drops).await;
        println!("expecting {parts:?}");
        let log = exits_with(1, &mut self.command(dump)).stderr;
        assert_contains(&log, &[parts, &["Nothing was changed"]].concat());
        assert_eq!(
            self.server.query::<(String, String)>(drops).await,
            before,
            "{log}"
        );
    }

    /// The names of the tables, and the bytes of the rows.
    async fn contents(&self, database: &str) -> Vec<String> {
        let tables = format!(
            "SELECT table_name FROM information_schema.tables WHERE table_schema = '{database}' AND table_type = 'BASE TABLE' \
             AND table_name NOT LIKE 'onepod%' ORDER BY table_name"
        );
        let mut contents: Vec<String> = self.server.query(&tables).await;
        for (table, columns) in FILLED {
            let columns: Vec<String> = columns
                .iter()
                .map(|name| format!("IFNULL(HEX({name}), 'NULL')"))
                .collect();
            let rows = format!(
                "SELECT CONCAT_WS(' ', {}) FROM {database}.{table} ORDER BY 1",
                columns.join(", ")
            );
            contents.extend(self.server.query::<String>(&rows).await);
        }
        contents
    }

    /// What a dump that was executed as it is would change beside the tables of `one_test`.
    async fn rest_of_server(&self) -> Vec<String> {
        let mut found = Vec::new();
        for query in [
            "SHOW DATABASES",
            "SHOW TABLES IN other",
            "SELECT text FROM other.posts",
            "SELECT trigger_name FROM information_schema.triggers",
            "SELECT name FROM mysql.event",
            "SELECT user FROM mysql.global_priv",
            "SELECT @@gtid_slave_pos",
        ] {
            found.extend(self.server.query::<String>(query).await);
        }
        found.sort();
        found
    }
}

fn data(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/data/dumps")
        .join(name)
}

/// A dump of another server: see the README beside it.
fn recorded(name: &str) -> Vec<u8> {
    let mut dump = Vec::new();
    let mut file = GzDecoder::new(File::open(data(&format!("{name}.sql.gz"))).unwrap());
    file.read_to_end(&mut dump).unwrap();
    dump
}

fn position(dump: &[u8], text: &str) -> usize {
    memchr::memmem::find(dump, text.as_bytes()).unwrap()
}

#[tokio::test]
async fn imports_dumps_of_mysql_and_mariadb_11() {
    let world = World::new().await;
    for (name, notes) in [
        ("mysql-8-onedb", &["trigger audit", "view names"][..]),
        ("mysql-8-compact", &["does not mark its end"]),
        (
            "mysql-9-databases",
            &["only database opennebula", "event nightly", "procedure tidy"],
        ),
        ("mysql-8-encrypted", &["encrypted the tables on its disk"]),
        ("mariadb-11-replica", &["only database opennebula"]),
    ] {
        let log = world
            .imports(name, &fs::read(data(&format!("{name}.sql.gz"))).unwrap())
            .await;
        assert_contains(&log, notes);
        // Names that differ in case are still the same.
        let same = "SELECT oid FROM one_test.user_pool WHERE name = 'ONEADMIN'";
        assert_eq!(world.server.query::<i64>(same).await, [0], "{name}");
    }
}

#[tokio::test]
async fn imports_only_opennebula_from_a_dump_of_the_whole_server() {
    let world = World::new().await;
    let dump = world.dump("--all-databases --add-drop-database --routines --events --flush-privileges");
    world
        .server
        .administer(&[
            "UPDATE other.posts SET text = 'newer than the dump'",
            "CREATE USER later",
        ])
        .await;
    let log = world.imports("all databases", &dump).await;
    assert_contains(
        &log,
        &["only database opennebula is imported, and not mysql, other"],
    );
    // Without USE, only a comment names the database.
    let both = [world.dump("opennebula"), world.dump("other")].concat();
    world.imports("two dumps in a row", &both).await;
}

#[tokio::test]
async fn imports_dumps_in_other_styles() {
    let world = World::new().await;
    for options in [
        "--compatible=ansi --replace --no-autocommit --system=users opennebula",
        "--skip-opt --skip-comments --skip-quote-names --insert-ignore opennebula",
    ] {
        world.imports(options, &world.dump(options)).await;
    }
    let lines = recorded("mysql-8-onedb");
    let lines: Vec<&[u8]> = lines.split(|byte| *byte == b'\n').collect();
    let windows = [b"\xef\xbb\xbf".to_vec(), lines.join(&b"\r\n"[..])].concat();
    world.imports("saved on Windows", &windows).await;
}

#[tokio::test]
async fn refuses_an_unusable_dump_with_its_cause() {
    let world = World::new().await;
    let whole = world.dump("opennebula");
    world.imports("the first import", &whole).await;
    let compact = recorded("mysql-8-compact");
    let compressed = fs::read(data("mysql-8-onedb.sql.gz")).unwrap();
    let text = String::from_utf8_lossy(&whole);
    let utf_16 = "\u{feff}".encode_utf16().chain(text.encode_utf16());
    let denied = "mysqldump: Got error: 1045: Access denied for user 'root'@'localhost'\n";
    let dump = |options| world.dump(options);
    for (dump, parts) in [
        (
            dump("--databases opennebula one_test"),
            &["several databases of OpenNebula: one_test, opennebula", "DB_NAME"][..],
        ),
        (
            [dump("one_test"), whole.clone()].concat(),
            &["several databases of OpenNebula"],
        ),
        (whole.repeat(2), &["creates table acl a second time"]),
        (dump("other"), &["not of OpenNebula", "posts"]),
        (dump("--no-data opennebula"), &["no rows", "--no-data"]),
        (dump("--no-create-info opennebula"), &["--no-create-info"]),
        (
            dump("--ignore-table=opennebula.vm_pool opennebula"),
            &["lacks vm_pool"],
        ),
        (
            dump("opennebula user_pool zone_pool"),
            &["incomplete", "--federated"],
        ),
        (dump("--xml opennebula"), &["--xml"]),
        (
            dump("--default-character-set=sjis opennebula"),
            &["written in sjis"],
        ),
        (whole[..position(&whole, "USE x;")].to_vec(), &["cut short"]),
        (
            whole[..position(&whole, "DROP TABLE IF EXISTS `zone")].to_vec(),
            &["cut short"],
        ),
        (
            compact[..position(&compact, "INSERT INTO `zone")].to_vec(),
            &["cut short"],
        ),
        (compressed[..compressed.len() / 2].to_vec(), &["cut short"]),
        (
            utf_16.flat_map(u16::to_le_bytes).collect(),
            &["UTF-16", "--result-file"],
        ),
        (
            dump("--skip-set-charset --default-character-set=latin1 opennebula"),
            &["is not UTF-8", "--default-character-set=utf8mb4"],
        ),
        (denied.into(), &["Access denied for user 'root'"]),
        (Vec::new(), &["is empty", "--stdin"]),
        (
            [&whole[..], b"UPDATE other.posts SET text = '';\n"].concat(),
            &["mysqldump does not write", "UPDATE"],
        ),
    ] {
        world.refuses(&dump, parts).await;
    }
    let cyrillic = "ALTER TABLE opennebula.system_attributes CONVERT TO CHARACTER SET cp1251";
    world.server.administer(&[cyrillic]).await;
    let parts = ["table system_attributes", "cp1251", "docs/databases.md"];
    world.refuses(&world.dump("opennebula"), &parts).await;
}

#[tokio::test]
async fn names_the_line_that_the_server_rejects_and_gives_the_database_back() {
    let world = World::new().await;
    let whole = world.dump("--insert-ignore --skip-extended-insert opennebula");
    world.imports("the first import", &whole).await;
    let (before, after) = whole.split_at(position(&whole, "INSERT IGNORE INTO `zone_pool`"));
    let row = b"INSERT IGNORE INTO `user_pool` (oid, name) VALUES (9, 'ONEADMIN');\n";
    let log = exits_with(1, &mut world.command(&[before, row, after].concat())).stderr;
    let line = format!("at line {}:", before.split(|byte| *byte == b'\n').count());
    assert_contains(
        &log,
        &[&line, "Duplicate entry 'ONEADMIN'", "Nothing was changed"],
    );
    assert_eq!(
        world.contents("one_test").await,
        world.contents("opennebula").await
    );
}
