//! Recognizes text that was sent as UTF-8 in a session with another character set, and which the server has therefore encoded again.
//!
//! Such text is valid UTF-8 after its conversion back to the session's character set, which proper text almost never is.

use onepod_settings::MySql;

/// Ends a message about such text.
pub const HELP: &str = "\"Text that is encoded twice\" in docs/databases.md shows how to repair it";

/// Lists the tables of objects.
pub(crate) fn pools_query(server: &MySql) -> String {
    format!(
        "SELECT table_name FROM information_schema.columns WHERE table_schema = '{}' AND column_name = 'body' AND \
         character_set_name = 'utf8mb4' AND table_name LIKE '%pool'",
        server.name()
    )
}

/// Answers 1 if most objects with characters outside of ASCII were written in the character set `session`, and otherwise 0. Single
/// objects can differ: users paste garbled text, and `onedb` always writes properly.
pub(crate) fn verdict_query(server: &MySql, pools: &[String], session: &str) -> String {
    let is_twice = condition("body", session);
    let votes = pools.iter().map(|pool| {
        format!(
            "(SELECT COALESCE(SUM(IF({is_twice}, 1, -1)), 0) FROM `{}`.`{}` WHERE LENGTH(body) <> CHAR_LENGTH(body))",
            server.name(),
            pool.replace('`', "``")
        )
    });
    let terms: Vec<String> = votes.chain(["0".to_owned()]).collect();
    format!("SELECT {} > 0", terms.join(" + "))
}

/// Answers 1 if the name of a user was written in the character set `session`, and otherwise 0.
pub(crate) fn users_query(server: &MySql, session: &str) -> String {
    format!(
        "SELECT COUNT(*) > 0 FROM `{}`.user_pool WHERE LENGTH(name) <> CHAR_LENGTH(name) AND {}",
        server.name(),
        condition("name", session)
    )
}

/// It is true for ASCII too.
fn condition(column: &str, session: &str) -> String {
    let bytes = |text: &str, charset: &str| format!("CAST(CONVERT({text} USING {charset}) AS BINARY)");
    // Both conversions replace what is invalid by question marks, so only such text comes back as it was.
    let decoded = bytes(&bytes(column, session), "utf8mb4");
    let encoded = bytes(&format!("CONVERT({decoded} USING {session})"), "utf8mb4");
    format!("{encoded} = CAST({column} AS BINARY)")
}
