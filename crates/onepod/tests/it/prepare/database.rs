//! Scenarios of the stage database: each obstacle is named, and removing it is enough.

use std::fs;

use onepod::status::{StageState, StatusBoard};
use tokio::net::TcpListener;

use super::front::{Front, in_use, notes, settle, waits};
use super::mariadb::{PASSWORD, Server};
use crate::pod::assert_contains;

/// The tables of the database but onepod's own.
async fn tables(server: &Server) -> Vec<String> {
    server
        .query(
            "SELECT table_name FROM information_schema.tables WHERE table_schema = 'one_test' AND table_name NOT LIKE 'onepod%' \
             ORDER BY table_name",
        )
        .await
}

#[tokio::test]
async fn refuses_character_sets_that_oned_cannot_work_with() {
    let server = Server::with_user(PASSWORD).await;
    let front = Front::new();
    let given = [("ONEADMIN_PASSWORD", "given"), ("ONEPOD_CONVERT_CHARSET", "no")];
    let pairs = [&server.settings()[..], &given].concat();
    front.volume(".one/one_key", &"0f".repeat(32));
    for (default, of_tables, refused) in [
        // What a dump of the chart 0.2.6 gives.
        (
            "utf8mb4",
            "utf8mb3",
            Some(
                &[
                    "default character set utf8mb4",
                    "utf8mb3 (",
                    "ALTER DATABASE `one_test` CHARACTER SET utf8mb3",
                ][..],
            ),
        ),
        (
            "latin1",
            "latin1",
            Some(&["latin1", "Nobody but you can tell", "docs/databases.md"]),
        ),
        ("utf8mb4", "utf8mb4", None),
        ("utf8mb3", "utf8mb3", None),
    ] {
        let options = format!("CHARACTER SET {of_tables}");
        server.recreate("one_test", &options, &in_use("7.0.0")).await;
        let alter = format!("ALTER DATABASE one_test CHARACTER SET {default}");
        server.administer(&[&alter]).await;
        match (front.prepare(&pairs).await, refused) {
            (Ok(_), None) => {}
            (Err(error), Some(parts)) => assert_contains(&error.to_string(), parts),
            (result, _) => panic!("{default} {of_tables}: {result:?}"),
        }
    }
}

#[tokio::test]
async fn gives_an_empty_database_the_character_set_that_oned_needs() {
    let server = Server::with_user(PASSWORD).await;
    server.recreate("one_test", "CHARACTER SET latin1", &[]).await;
    let stages = Front::new().prepare(&server.settings()).await.unwrap();
    assert_contains(&notes(&stages), &["was latin1; it is utf8mb4 now"]);
    let default: Vec<String> = server
        .query("SELECT default_character_set_name FROM information_schema.schemata WHERE schema_name = 'one_test'")
        .await;
    assert_eq!(default, ["utf8mb4"]);
}

#[tokio::test]
async fn waits_for_the_server_the_password_and_the_privileges() {
    let server = Server::install();
    let front = Front::new();
    let board = StatusBoard::new();
    let file = front.dir.path().join("password");
    fs::write(&file, "not-this-one\n").unwrap();
    let settings = settle(&[
        ("DB_BACKEND", "mysql"),
        ("DB_HOST", "127.0.0.1"),
        ("DB_PORT", &server.port),
        ("DB_PASSWORD_FILE", file.to_str().unwrap()),
    ]);
    let story = async {
        let address = format!("127.0.0.1:{}", server.port);
        waits(&board, &[&address, "connection refused", "DB_HOST", "DB_PORT"]).await;
        server.start().await;
        let user = format!("CREATE USER oneadmin@'%' IDENTIFIED BY '{PASSWORD}'");
        server
            .administer(&[
                "DELETE FROM mysql.global_priv WHERE User = ''",
                "FLUSH PRIVILEGES",
                &user,
            ])
            .await;
        let rejected = "wrong user or password for \"oneadmin\"";
        waits(&board, &[&address, rejected, "DB_USER", "DB_PASSWORD"]).await;
        // A corrected Secret arrives in the file of the running pod.
        fs::write(&file, format!("{PASSWORD}\n")).unwrap();
        waits(
            &board,
            &[&address, "no privileges on database \"opennebula\"", "DB_NAME"],
        )
        .await;
        assert!(!front.paths.one_auth().exists(), "credentials without a database");
        server
            .administer(&["GRANT ALL ON opennebula.* TO oneadmin@'%'"])
            .await;
    };
    let (prepared, ()) = tokio::join!(front.start(&settings, &board), story);
    prepared.unwrap();
    // The database itself does not exist yet: oned creates it.
    assert!(front.text(".one/one_auth").starts_with("oneadmin:"));
    // oned gets the password that worked.
    let configuration = fs::read_to_string(front.paths.oned_conf()).unwrap();
    assert_contains(&configuration, &[PASSWORD]);
    assert!(!configuration.contains("not-this-one"), "{configuration}");
}

#[tokio::test]
async fn starts_only_its_own_interrupted_bootstrap_again() {
    let server = Server::with_user(PASSWORD).await;
    let front = Front::new();
    let pairs = server.settings();
    // A failed bootstrap leaves tables without users, and files on the volume.
    let begun = [
        "CREATE TABLE system_attributes (name VARCHAR(128))",
        "CREATE TABLE user_pool (oid INTEGER PRIMARY KEY, name VARCHAR(256))",
    ];
    server.recreate("one_test", "", &begun.map(str::to_owned)).await;
    front.volume(".one/one_auth", "oneadmin:kept\n");
    front.volume(".one/one_key", &"0f".repeat(32));
    front.volume(".one/sunstone_auth", "serveradmin:half\n");
    let error = front.prepare(&pairs).await.unwrap_err().to_string();
    assert_contains(
        &error,
        &[
            "missing: user 0, group 0",
            "was not empty when",
            "DROP DATABASE `one_test`",
        ],
    );
    assert_eq!(tables(&server).await, ["system_attributes", "user_pool"]);

    // With the mark it began here, but it contains an object of a user.
    server
        .administer(&[
            "CREATE TABLE one_test.onepod_bootstrap (id INTEGER PRIMARY KEY, state VARCHAR(16), since VARCHAR(40))",
            "INSERT INTO one_test.onepod_bootstrap VALUES (1, 'begun', '')",
            "CREATE TABLE one_test.vm_pool (oid INTEGER PRIMARY KEY)",
            "INSERT INTO one_test.vm_pool VALUES (0)",
        ])
        .await;
    let error = front.prepare(&pairs).await.unwrap_err().to_string();
    assert_contains(&error, &["an object of a user (vm 0)"]);
    assert_eq!(
        tables(&server).await,
        ["system_attributes", "user_pool", "vm_pool"]
    );

    server.administer(&["DELETE FROM one_test.vm_pool"]).await;
    let stages = front.prepare(&pairs).await.unwrap();
    assert_eq!(tables(&server).await, Vec::<String>::new());
    assert!(!front.exists(".one/sunstone_auth"));
    let parts = ["was interrupted", "the database is emptied", "sunstone_auth"];
    assert_contains(&notes(&stages), &parts);
}

#[tokio::test]
async fn keeps_the_credentials_of_a_database_in_use() {
    let server = Server::with_user(PASSWORD).await;
    let front = Front::new();
    let pairs = server.settings();
    server.recreate("one_test", "", &in_use("7.0.0")).await;
    front.volume(".one/one_auth", "oneadmin:kept\n");
    front.volume(".one/one_key", &"0f".repeat(32));
    for name in ["sunstone_auth", "oneflow_auth", "onegate_auth"] {
        front.volume(&format!(".one/{name}"), "serveradmin:s\n");
    }
    assert_eq!(notes(&front.prepare(&pairs).await.unwrap()), "");
    assert!(front.exists(".one/sunstone_auth"));

    // The volume is lost, and the database is not: generated secrets would be wrong.
    let lost = Front::new();
    let key = "0f".repeat(32);
    let mut given = pairs.to_vec();
    for (missing, setting) in [
        ("one_auth does not exist", ("ONEADMIN_PASSWORD", "kept")),
        ("one_key does not exist", ("ONE_KEY", key.as_str())),
    ] {
        let error = lost.prepare(&given).await.unwrap_err().to_string();
        assert_contains(&error, &[missing, setting.0]);
        given.push(setting);
    }
    lost.prepare(&given).await.unwrap();
    assert_eq!(lost.text(".one/one_auth"), "oneadmin:kept\n");
    assert_eq!(lost.text(".one/one_key"), format!("{key}\n"));
}

#[tokio::test]
async fn logs_in_whether_or_not_the_server_has_kept_a_byte_order_mark() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("password");
    fs::write(&file, "\u{feff}secret").unwrap();
    for password in ["\u{feff}secret", "secret"] {
        let server = Server::with_user(password).await;
        let mut given = server.settings().to_vec();
        given.retain(|(name, _)| *name != "DB_PASSWORD");
        given.push(("DB_PASSWORD_FILE", file.to_str().unwrap()));
        let front = Front::new();
        let prepared = front.start(&settle(&given), &StatusBoard::new()).await.unwrap();
        assert!(prepared.database.lease_state().is_some());
    }
}

#[tokio::test]
async fn no_authentication_plugin_leads_to_a_start_without_the_lease() {
    let server = Server::with_user(PASSWORD).await;
    let user = format!("CREATE USER modern@'%' IDENTIFIED VIA ed25519 USING PASSWORD('{PASSWORD}')");
    server
        .administer(&[
            "INSTALL SONAME 'auth_ed25519'",
            "INSTALL SONAME 'auth_pam_v1'",
            &user,
            "GRANT ALL ON one_test.* TO modern@'%'",
            "CREATE USER pam@'%' IDENTIFIED VIA pam",
        ])
        .await;
    let of = |user| {
        settle(
            &[
                &server.settings()[..],
                &[("DB_USER", user), ("ONEADMIN_PASSWORD", "given")],
            ]
            .concat(),
        )
    };
    let front = Front::new();
    let board = StatusBoard::new();
    let prepared = front.start(&of("modern"), &board).await.unwrap();
    assert!(prepared.database.lease_state().is_some());

    // PAM knows no such user.
    let front = Front::new();
    let board = StatusBoard::new();
    let settings = of("pam");
    let rejection = waits(&board, &["wrong user or password"]);
    front.waiting(&settings, &board, rejection).await;
}

#[tokio::test]
async fn names_an_unknown_host_and_can_be_stopped() {
    let front = Front::new();
    let board = StatusBoard::new();
    let settings = settle(&[
        ("DB_BACKEND", "mysql"),
        ("DB_HOST", "database.invalid"),
        ("DB_PASSWORD", PASSWORD),
    ]);
    let parts = ["database.invalid:3306", "host name is unknown", "DB_HOST"];
    front.waiting(&settings, &board, waits(&board, &parts)).await;
    let stages = board.stages();
    let last = stages.last().unwrap();
    assert_eq!((last.name.as_str(), last.state), ("database", StageState::Failed));
    assert!(!front.paths.one_auth().exists());
}

#[tokio::test]
async fn recognises_a_server_that_is_not_mariadb() {
    let front = Front::new();
    let board = StatusBoard::new();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port().to_string();
    let settings = settle(&[
        ("DB_BACKEND", "mysql"),
        ("DB_HOST", "127.0.0.1"),
        ("DB_PORT", &port),
        ("DB_PASSWORD", PASSWORD),
    ]);
    let story = async {
        // It closes the first connection, and says nothing on later ones.
        drop(listener.accept().await.unwrap());
        waits(&board, &["closed the connection"]).await;
        let _silent = listener.accept().await.unwrap();
        waits(&board, &["no answer within 5 s", "DB_PORT"]).await;
    };
    front.waiting(&settings, &board, story).await;
}

#[tokio::test]
async fn refuses_a_server_that_allows_too_few_connections() {
    let server = Server::with_user(PASSWORD).await;
    let front = Front::new();
    let pairs = server.settings();
    server.administer(&["SET GLOBAL max_connections = 42"]).await;
    let error = front.prepare(&pairs).await.unwrap_err().to_string();
    let parts = [
        "allows 42 connections (max_connections)",
        "open 25 and 15",
        "DB/CONNECTIONS",
    ];
    assert_contains(&error, &parts);
    assert!(!front.paths.one_auth().exists());
    let file = front.dir.path().join("config.yaml");
    fs::write(
        &file,
        "oned:\n  DB/CONNECTIONS: 20\nmonitord:\n  DB/CONNECTIONS: 10\n",
    )
    .unwrap();
    let lower = [&pairs[..], &[("ONEPOD_CONFIG", file.to_str().unwrap())]].concat();
    front.prepare(&lower).await.unwrap();
    server
        .administer(&["ALTER USER one@'%' WITH MAX_USER_CONNECTIONS 12"])
        .await;
    let error = front.prepare(&lower).await.unwrap_err().to_string();
    assert_contains(&error, &["allows 12 connections (max_user_connections)"]);
}
