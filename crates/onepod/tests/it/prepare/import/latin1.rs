//! Tables in latin1, into which oned has written UTF-8, and the same tables after a conversion that has encoded their text twice.

use super::*;

/// The second bytes of Ё and Ý are among those that Windows-1252 leaves undefined. `jurgen` must stay another user.
const NAMES: [&str; 4] = ["jürgen", "jurgen", "büro-東京 'Ё' Ý\\", "😀"];
const FIRST_ID: usize = 100;

impl World {
    /// Leaves only the user oneadmin, and adds these as a session in latin1 does.
    async fn with_latin1_users(names: &[&str]) -> Self {
        let world = Self::new().await;
        let mut statements = vec![
            "DELETE FROM opennebula.user_pool WHERE oid > 0".to_owned(),
            "UPDATE opennebula.user_pool SET body = '<USER/>'".to_owned(),
            "ALTER TABLE opennebula.user_pool CONVERT TO CHARACTER SET latin1".to_owned(),
        ];
        for (id, name) in (FIRST_ID..).zip(names) {
            let [name, body] =
                [(*name).to_owned(), body(name)].map(|text| format!("_latin1 X'{}'", hexadecimal(&text)));
            statements.push(format!(
                "INSERT INTO opennebula.user_pool (oid, name, body) VALUES ({id}, {name}, {body})"
            ));
        }
        world
            .server
            .administer(&statements.iter().map(String::as_str).collect::<Vec<_>>())
            .await;
        world
    }

    async fn expect_users(&self, names: &[&str]) {
        let query = format!(
            "SELECT HEX(name), HEX(body) FROM one_test.user_pool WHERE oid >= {FIRST_ID} ORDER BY oid"
        );
        let expected = names
            .iter()
            .map(|name| (hexadecimal(name), hexadecimal(&body(name))));
        assert_eq!(
            self.server.query::<(String, String)>(&query).await,
            expected.collect::<Vec<_>>()
        );
    }
}

fn body(name: &str) -> String {
    format!("<USER><NAME>{name}</NAME></USER>")
}

fn hexadecimal(text: &str) -> String {
    onepod_os::format::hexadecimal(text.as_bytes()).to_uppercase()
}

#[tokio::test]
async fn latin1_tables_arrive_with_the_text_that_oned_has_written() {
    let world = World::with_latin1_users(&NAMES).await;
    for charset in ["utf8mb4", "utf8", "binary", "latin1"] {
        let dump = world.dump(&format!("--default-character-set={charset} opennebula"));
        let tried = exits_with(0, world.command(&dump).arg("--dry-run")).stderr;
        assert!(!tried.contains("encoded twice"), "{charset}: {tried}");
        exits_with(0, &mut world.command(&dump));
        world.expect_users(&NAMES).await;
    }
    let logins = "SELECT COUNT(*) FROM one_test.user_pool WHERE name = 'JURGEN'";
    assert_eq!(
        world.server.query::<u32>(logins).await,
        [1],
        "names have ignored the case"
    );
}

#[tokio::test]
async fn names_that_only_latin1_keeps_apart_both_arrive() {
    let names = ["jürgen", "JÜRGEN"];
    let world = World::with_latin1_users(&names).await;
    let log = exits_with(0, &mut world.command(&world.dump("opennebula"))).stderr;
    assert_contains(&log, &["names become case-sensitive"]);
    world.expect_users(&names).await;
}

#[tokio::test]
async fn text_that_is_encoded_twice_is_found_and_repaired_on_request() {
    let world = World::with_latin1_users(&NAMES).await;
    world
        .server
        .administer(&[
            "ALTER TABLE opennebula.user_pool CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_bin",
        ])
        .await;
    let dump = world.dump("opennebula");
    let tried = exits_with(0, world.command(&dump).arg("--dry-run")).stderr;
    assert_contains(
        &tried,
        &[
            "To settle:",
            r#"user 100 ("jÃ¼rgen" for "jürgen")"#,
            "cannot log in",
            "--repair-text",
        ],
    );
    let log = exits_with(0, world.command(&dump).arg("--repair-text")).stderr;
    assert!(!log.contains("encoded twice"), "{log}");
    world.expect_users(&NAMES).await;
}
