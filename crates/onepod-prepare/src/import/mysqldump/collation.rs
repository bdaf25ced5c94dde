//! Replaces collations that the server lacks: `MySQL` has `utf8mb4_0900_ai_ci` by default, and MariaDB 11 `utf8mb4_uca1400_ai_ci`.
//!
//! Tables in latin1 become utf8mb4, so their collations are always replaced.
//!
//! A collation decides which names are the same, and changes no stored byte.

use std::collections::{BTreeMap, BTreeSet};

use mysql_async::prelude::Queryable as _;
use onepod_database::mysql;
use onepod_os::error::BoxError;
use onepod_settings::MySql;

use super::latin1;

/// MariaDB 10.10 and newer list some collations without their character set in the first table, and have the full name in the second.
const LISTS: [&str; 2] = [
    "SELECT collation_name FROM information_schema.collations",
    "SELECT full_collation_name FROM information_schema.collation_character_set_applicability",
];

const BINARY: &str = "utf8mb4_bin";

const UNKNOWN_COLUMN: u16 = 1054;

/// By the name in the dump.
#[derive(Debug, Default, Clone)]
pub(super) struct Replacements(BTreeMap<String, String>);

impl Replacements {
    pub(super) async fn find(collations: &BTreeSet<String>, server: &MySql) -> Result<Self, BoxError> {
        let known = mysql::with_connection(server, async |connection| {
            let mut known = BTreeSet::new();
            for list in LISTS {
                match connection.query::<String, _>(list).await {
                    Err(mysql_async::Error::Server(error)) if error.code == UNKNOWN_COLUMN => {}
                    names => known.extend(names?.iter().map(|name| canonical(name))),
                }
            }
            Ok(known)
        });
        let known = known.await.map_err(|error| error.with_server(server))?;
        let replacements = Self::among(collations, &known);
        for (old, new) in &replacements.0 {
            if is_latin1(old) {
                tracing::info!("import: the tables in {old} get {new}");
            } else {
                tracing::info!("import: the server has no collation {old}, so the tables get {new}");
            }
        }
        Ok(replacements)
    }

    /// A collation without a replacement stays, and the server names it in its error.
    fn among(collations: &BTreeSet<String>, known: &BTreeSet<String>) -> Self {
        let missing = collations
            .iter()
            .filter(|name| is_latin1(name) || !known.contains(&canonical(name)));
        let replace = |name: &String| {
            let similar = similar(&canonical(in_unicode(name)));
            Some((
                name.clone(),
                similar.into_iter().find(|name| known.contains(name))?,
            ))
        };
        Self(missing.filter_map(replace).collect())
    }

    pub(super) fn with_binary_for_latin1(mut self) -> Self {
        for (_, new) in self.0.iter_mut().filter(|(old, _)| is_latin1(old)) {
            BINARY.clone_into(new);
        }
        self
    }

    pub(super) fn of<'a>(&'a self, collation: &'a str) -> &'a str {
        self.0.get(collation).map_or(collation, String::as_str)
    }
}

fn is_latin1(collation: &str) -> bool {
    collation.starts_with(latin1::CHARSET)
}

/// The bytes of UTF-8 in a table of latin1 keep accented letters apart, so the new collation must do that too.
fn in_unicode(collation: &str) -> &str {
    match collation {
        _ if !is_latin1(collation) => collation,
        _ if collation.ends_with("_ci") => "utf8mb4_as_ci",
        _ => BINARY,
    }
}

/// Older servers call `utf8mb3` `utf8`, and all accept both.
fn canonical(name: &str) -> String {
    name.replace("utf8_", "utf8mb3_")
}

/// Collations that treat case and accents as this one does, the most similar first. The last one takes no two names for the same.
fn similar(name: &str) -> Vec<String> {
    let words: Vec<&str> = name.split('_').collect();
    let has = |word| words.contains(&word);
    // Whether trailing blanks count.
    let padding = if has("0900") || has("nopad") { "nopad_" } else { "" };
    let accents = if has("as") { "as" } else { "ai" };
    let case = if has("cs") { "cs" } else { "ci" };
    let mut rules = Vec::new();
    if !has("bin") {
        rules.push(format!("uca1400_{padding}{accents}_{case}"));
        rules.push(format!("0900_{accents}_{case}"));
        if (accents, case) == ("ai", "ci") {
            rules.extend([format!("unicode_520_{padding}ci"), "unicode_520_ci".to_owned()]);
        }
    }
    if !padding.is_empty() {
        rules.extend(["nopad_bin", "0900_bin"].map(str::to_owned));
    }
    rules.push("bin".to_owned());
    rules
        .iter()
        .map(|rules| format!("{}_{rules}", words[0]))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replacement_treats_case_and_accents_in_the_same_way() {
        let everywhere =
            "utf8mb4_bin utf8mb4_unicode_520_ci utf8mb3_bin utf8mb3_general_ci utf8mb3_unicode_520_ci";
        let mysql = "utf8mb4_0900_ai_ci utf8mb4_0900_as_cs utf8mb4_0900_bin";
        let mariadb_10_6 = "utf8mb4_unicode_520_nopad_ci utf8mb4_nopad_bin";
        let mariadb = "utf8mb4_uca1400_ai_ci utf8mb4_uca1400_nopad_ai_ci utf8mb4_uca1400_nopad_as_cs";
        for (name, server, expected) in [
            ("utf8mb4_0900_ai_ci", mysql, "utf8mb4_0900_ai_ci"),
            ("utf8mb4_0900_ai_ci", mariadb, "utf8mb4_uca1400_nopad_ai_ci"),
            ("utf8mb4_0900_ai_ci", mariadb_10_6, "utf8mb4_unicode_520_nopad_ci"),
            ("utf8mb4_de_pb_0900_ai_ci", mariadb, "utf8mb4_uca1400_nopad_ai_ci"),
            ("utf8mb4_0900_as_cs", mariadb, "utf8mb4_uca1400_nopad_as_cs"),
            ("utf8mb4_0900_as_ci", mariadb_10_6, "utf8mb4_nopad_bin"),
            ("utf8mb4_0900_bin", mariadb_10_6, "utf8mb4_nopad_bin"),
            ("utf8mb4_uca1400_ai_ci", mysql, "utf8mb4_0900_ai_ci"),
            ("utf8mb4_uca1400_ai_ci", mariadb_10_6, "utf8mb4_unicode_520_ci"),
            ("utf8mb4_uca1400_as_cs", mysql, "utf8mb4_0900_as_cs"),
            ("utf8mb3_uca1400_ai_ci", mysql, "utf8mb3_unicode_520_ci"),
            (
                "latin1_swedish_ci",
                "latin1_swedish_ci utf8mb4_uca1400_as_ci",
                "utf8mb4_uca1400_as_ci",
            ),
            ("latin1_swedish_ci", mariadb_10_6, "utf8mb4_bin"),
            ("latin1_bin", mariadb, "utf8mb4_bin"),
            ("utf8_general_ci", mysql, "utf8_general_ci"),
        ] {
            let known = [everywhere, server].join(" ");
            let known = known.split(' ').map(str::to_owned).collect();
            let replacements = Replacements::among(&[name.to_owned()].into(), &known);
            assert_eq!(replacements.of(name), expected, "{name} among {server}");
        }
    }
}
