//! What a database contains, as far as onepod judges it: the tables, their character sets, and a few rows.
//!
//! Pure: [`Contents::next_query`] says what to ask, and the clients for MariaDB and sqlite ask it.

use std::collections::BTreeMap;

use crate::bootstrap_mark::Mark;
use crate::tables::MEMBERSHIP;
use crate::tables::{BOOTSTRAP, MIGRATION, is_own_table};

/// Rows that are read from one table: enough to see that there are more than those of the bootstrap.
const MAX_ROWS: usize = 64;

/// Character sets that can store every name. Older servers call `utf8mb3` `utf8`.
pub const UNICODE: [&str; 2] = ["utf8mb4", "utf8mb3"];

#[derive(Debug, Clone, Default)]
pub struct Contents {
    /// All tables but onepod's own.
    pub tables: Vec<String>,
    pub bytes: u64,
    pub charsets: Charsets,
    /// Those of onepod's own tables that say something about the others.
    marks: Vec<&'static str>,
    /// Answers to [`Contents::next_query`] by table.
    rows: BTreeMap<String, Vec<(String, i64)>>,
}

impl Contents {
    pub(crate) fn new(mut tables: Vec<String>, bytes: u64, charsets: Charsets) -> Self {
        let mut marks = vec![BOOTSTRAP, MIGRATION];
        marks.retain(|mark| tables.iter().any(|table| table == mark));
        tables.retain(|table| !is_own_table(table));
        Self {
            tables,
            bytes,
            charsets,
            marks,
            rows: BTreeMap::new(),
        }
    }

    /// The next table to read, with a query for rows of a text and a number; `None` when all is known. `prefix` stands
    /// before the tables' names.
    pub(crate) fn next_query(&self, prefix: &str) -> Option<(String, String)> {
        // The marks come first: that of the bootstrap decides whether the others matter.
        let marks = self.marks.iter().copied();
        marks
            .chain(self.tables.iter().map(String::as_str))
            .filter(|table| !self.rows.contains_key(*table))
            .find_map(|table| Some((table.to_owned(), self.query(table, prefix)?)))
    }

    fn query(&self, table: &str, prefix: &str) -> Option<String> {
        let (columns, condition) = match table {
            BOOTSTRAP | MIGRATION => ("state, id", "WHERE id = 1"),
            "db_versioning" | "local_db_versioning" => ("version, oid", "ORDER BY oid DESC"),
            "system_attributes" => ("name, 0", &*format!("WHERE name = '{MEMBERSHIP}'")),
            _ if self.mark() == Some(Mark::Complete) => return None,
            "pool_control" => ("tablename, last_oid", ""),
            "group_quotas" => ("'', group_oid", ""),
            "cluster_datastore_relation" => ("'', oid", "WHERE cid = 0"),
            // OpenNebula fills these by itself once it runs.
            "marketplaceapp_pool" | "plan_pool" => return None,
            table if table == "acl" || table.ends_with("_pool") => ("'', oid", "ORDER BY oid"),
            _ => return None,
        };
        Some(format!(
            "SELECT {columns} FROM {prefix}{table} {condition} LIMIT {MAX_ROWS}"
        ))
    }

    pub(crate) fn add(&mut self, table: impl Into<String>, rows: Vec<(String, i64)>) {
        self.rows.insert(table.into(), rows);
    }

    fn rows(&self, table: &str) -> &[(String, i64)] {
        self.rows.get(table).map_or(&[], Vec::as_slice)
    }

    /// How far the bootstrap has come, where onepod saw it begin.
    pub fn mark(&self) -> Option<Mark> {
        Mark::parse(&self.rows(BOOTSTRAP).first()?.0)
    }

    /// What the front-end has written that began to migrate this database, and has not finished.
    pub fn migration(&self) -> Option<&str> {
        Some(&self.rows(MIGRATION).first()?.0)
    }

    /// Whether onepod has given the database a role in a federation: see `queries/membership.rs`.
    pub fn is_zone(&self) -> bool {
        !self.rows("system_attributes").is_empty()
    }

    /// The newest version in `db_versioning` or `local_db_versioning`.
    pub(super) fn version(&self, table: &str) -> Option<&str> {
        Some(&self.rows(table).first()?.0)
    }

    pub(super) fn ids(&self, table: &str) -> impl Iterator<Item = i64> {
        self.rows(table).iter().map(|(_, id)| *id)
    }

    /// The last id that a pool has given to an object.
    pub(super) fn last_id(&self, pool: &str) -> Option<i64> {
        let mut pools = self.rows("pool_control").iter();
        pools.find(|(name, _)| name == pool).map(|(_, id)| *id)
    }

    /// The tables that hold objects, such as `vm_pool`.
    pub(super) fn pools(&self) -> impl Iterator<Item = &str> {
        self.rows
            .keys()
            .map(String::as_str)
            .filter(|table| table.ends_with("_pool"))
    }
}

/// The character sets of a MariaDB database; empty for sqlite.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Charsets {
    /// What new tables get.
    pub default: Option<String>,
    /// Those of existing tables, each with the first table that has it.
    pub tables: BTreeMap<String, String>,
}

impl Charsets {
    /// From the default character set, and the tables with their collations.
    pub(crate) fn new<T>(default: Option<&str>, tables: &[(String, Option<String>, T)]) -> Self {
        let mut charsets = Self {
            default: default.map(charset),
            tables: BTreeMap::new(),
        };
        for (table, collation, _) in tables {
            if let Some(collation) = collation.as_deref().filter(|_| !is_own_table(table)) {
                charsets
                    .tables
                    .entry(charset(collation))
                    .or_insert_with(|| table.clone());
            }
        }
        charsets
    }

    /// Whether a conversion to `utf8mb4` keeps every text: all tables are in a form of UTF-8.
    pub fn are_convertible(&self) -> bool {
        self.tables
            .keys()
            .all(|charset| UNICODE.contains(&charset.as_str()))
    }

    /// Whether some tables need a conversion to `utf8mb4`, and all can have it.
    pub fn need_conversion(&self) -> bool {
        self.are_convertible() && self.tables.keys().any(|charset| charset != "utf8mb4")
    }

    /// For people, each character set with one of its tables.
    pub fn describe(&self) -> String {
        let tables = self.tables.iter();
        let tables: Vec<String> = tables
            .map(|(charset, table)| format!("{charset} ({table})"))
            .collect();
        format!(
            "the default character set {} and tables with {}",
            self.default.as_deref().unwrap_or_default(),
            tables.join(", ")
        )
    }

    /// Whether oned would refuse them or lose characters: it works with the default character set, and compares it with
    /// that of one table (7.0.2, `src/sql/MySqlDB.cc`).
    pub fn are_invalid(&self) -> bool {
        self.default.as_ref().is_some_and(|default| {
            !UNICODE.contains(&default.as_str()) || self.tables.keys().any(|charset| charset != default)
        })
    }
}

/// The character set of a collation: its name up to the first underscore.
fn charset(collation: &str) -> String {
    match collation.split('_').next().unwrap_or_default() {
        "utf8" => "utf8mb3",
        other => other,
    }
    .to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requires_one_unicode_charset_for_all_tables() {
        struct Case<'a> {
            default: &'a str,
            collations: &'a [&'a str],
            invalid: bool,
            convertible: bool,
            needs_conversion: bool,
        }
        let cases = [
            Case {
                default: "utf8mb4",
                collations: &["utf8mb4_uca1400_ai_ci"],
                invalid: false,
                convertible: true,
                needs_conversion: false,
            },
            Case {
                default: "utf8mb3",
                collations: &["utf8_general_ci"],
                invalid: false,
                convertible: true,
                needs_conversion: true,
            },
            Case {
                default: "utf8mb4",
                collations: &["utf8mb3_bin"],
                invalid: true,
                convertible: true,
                needs_conversion: true,
            },
            Case {
                default: "utf8mb4",
                collations: &["utf8mb3_bin", "utf8mb4_bin"],
                invalid: true,
                convertible: true,
                needs_conversion: true,
            },
            Case {
                default: "utf8mb4",
                collations: &["utf8mb4_bin", "latin1_swedish_ci"],
                invalid: true,
                convertible: false,
                needs_conversion: false,
            },
            Case {
                default: "latin1",
                collations: &["latin1_swedish_ci"],
                invalid: true,
                convertible: false,
                needs_conversion: false,
            },
            Case {
                default: "latin1",
                collations: &[],
                invalid: true,
                convertible: true,
                needs_conversion: false,
            },
        ];
        for Case {
            default,
            collations,
            invalid,
            convertible,
            needs_conversion,
        } in cases
        {
            let table = |collation: &str| ("vm_pool".to_owned(), Some(collation.to_owned()), ());
            let tables: Vec<_> = collations.iter().copied().map(table).collect();
            let charsets = Charsets::new(Some(default), &tables);
            let case = format!("{default} {collations:?}");
            assert_eq!(charsets.are_invalid(), invalid, "{case}");
            assert_eq!(charsets.are_convertible(), convertible, "{case}");
            assert_eq!(charsets.need_conversion(), needs_conversion, "{case}");
        }
        assert!(!Charsets::default().are_invalid(), "sqlite");
    }

    #[test]
    fn a_complete_bootstrap_needs_no_further_queries_but_the_versions() {
        let tables = ["db_versioning", "onepod_bootstrap", "vm_pool"].map(str::to_owned);
        for (state, expected) in [
            ("complete", vec!["onepod_bootstrap", "db_versioning"]),
            ("begun", vec!["onepod_bootstrap", "db_versioning", "vm_pool"]),
        ] {
            let mut contents = Contents::new(tables.to_vec(), 0, Charsets::default());
            let mut asked = Vec::new();
            while let Some((table, _)) = contents.next_query("") {
                contents.add(table.as_str(), vec![(state.to_owned(), 1)]);
                asked.push(table);
            }
            assert_eq!(asked, expected, "{state}");
        }
    }
}
