//! What a database is to this image, judged from its contents by the rules of the vendor's `onedb version`. Pure.

use crate::bootstrap::{self, Mark};
use crate::contents::{Charsets, Contents};
use crate::schema::Schema;

/// Tables that only `OpenNebula`'s bootstrap creates. One of them is the first, whichever way the bootstrap goes (7.0.2 to
/// 7.4.0, `src/nebula/SystemDB.cc` and `src/onedb/database_schema.rb`).
const OPENNEBULA_TABLES: [&str; 6] = [
    "logdb",
    "pool_control",
    "system_attributes",
    "local_db_versioning",
    "db_versioning",
    "user_pool",
];

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DatabaseState {
    /// No tables: oned will bootstrap it.
    Empty,
    /// `OpenNebula`'s tables, without something that its bootstrap creates.
    Incomplete {
        missing: Vec<String>,
        /// An object that no bootstrap creates.
        user_object: Option<String>,
        /// The bootstrap began here on an empty database and there is no object of a user: it can start again.
        repeatable: bool,
    },
    /// Character sets that differ, or that cannot store every character.
    InvalidCharset(Charsets),
    Current(Schema),
    Older {
        found: Schema,
        needed: Schema,
    },
    Newer {
        found: Schema,
        needed: Schema,
    },
    /// These tables are not `OpenNebula`'s.
    Foreign(Vec<String>),
    /// `OpenNebula`'s users without a schema version: oned would bootstrap over them.
    Unversioned,
    /// `OpenNebula`'s, but the image does not say which schema it needs.
    Unverified(Schema),
    /// The database could not be read, for this reason.
    Unknown(String),
}

impl DatabaseState {
    pub fn new(contents: &Contents, needed: Option<&Schema>) -> Self {
        let tables = &contents.tables;
        if tables.is_empty() {
            return Self::Empty;
        }
        if !tables
            .iter()
            .any(|table| OPENNEBULA_TABLES.contains(&table.as_str()))
        {
            return Self::Foreign(tables.clone());
        }
        let missing = match contents.mark() {
            Some(Mark::Complete) => Vec::new(),
            Some(Mark::Begun) => bootstrap::missing(contents),
            // Users may have deleted what can be deleted.
            None => bootstrap::missing_permanent(contents),
        };
        if !missing.is_empty() {
            let user_object = bootstrap::user_object(contents);
            return Self::Incomplete {
                missing,
                repeatable: contents.mark() == Some(Mark::Begun) && user_object.is_none(),
                user_object,
            };
        }
        if contents.charsets.are_invalid() {
            return Self::InvalidCharset(contents.charsets.clone());
        }
        let (Some(shared), Some(local)) = (
            contents.version("db_versioning"),
            contents.version("local_db_versioning"),
        ) else {
            return Self::Unversioned;
        };
        let found = Schema::parse(shared, local);
        let Some(needed) = needed.cloned() else {
            return Self::Unverified(found);
        };
        // One older part is enough for an upgrade (7.0.2, src/onedb/onedb.rb, update_available).
        if found.shared < needed.shared || found.local < needed.local {
            Self::Older { found, needed }
        } else if found == needed {
            Self::Current(found)
        } else {
            Self::Newer { found, needed }
        }
    }

    /// Its name in `/status`.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Empty => "empty",
            Self::Incomplete { .. } => "incomplete",
            Self::InvalidCharset(_) => "wrong charset",
            Self::Current(_) => "current",
            Self::Older { .. } => "older",
            Self::Newer { .. } => "newer",
            Self::Foreign(_) => "foreign",
            Self::Unversioned => "unversioned",
            Self::Unverified(_) | Self::Unknown(_) => "unknown",
        }
    }

    pub fn schema(&self) -> Option<String> {
        match self {
            Self::Current(found)
            | Self::Unverified(found)
            | Self::Older { found, .. }
            | Self::Newer { found, .. } => Some(found.to_string()),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn contents(tables: &[&str], rows: &[(&str, &str)]) -> Contents {
        let tables = tables.iter().map(|&table| table.to_owned()).collect();
        let mut contents = Contents::new(tables, 0, Charsets::default());
        for (table, text) in rows {
            contents.add(*table, vec![((*text).to_owned(), 0)]);
        }
        contents
    }

    const IN_USE: [(&str, &str); 4] = [
        ("user_pool", ""),
        ("group_pool", ""),
        ("cluster_pool", ""),
        ("zone_pool", ""),
    ];

    #[test]
    fn one_older_part_is_enough_to_migrate() {
        for (shared, local, expected) in [
            ("7.2.0", "7.2.0", "current"),
            ("7.0.0", "7.0.0", "older"),
            ("7.0.0", "7.2.0", "older"),
            ("7.4.0", "7.0.0", "older"),
            ("7.4.0", "7.2.0", "newer"),
            ("7.4.0", "7.4.0", "newer"),
        ] {
            let versions = [("db_versioning", shared), ("local_db_versioning", local)];
            let contents = contents(&["user_pool"], &[&IN_USE[..], &versions].concat());
            let state = DatabaseState::new(&contents, Some(&Schema::parse("7.2.0", "7.2.0")));
            assert_eq!(state.name(), expected, "{shared} {local}");
        }
    }

    #[test]
    fn tables_decide_whose_the_database_is() {
        for (tables, rows, expected) in [
            (&[][..], &[][..], "empty"),
            (&["onepod_lease"], &[], "empty"),
            (&["logdb"], &[], "incomplete"),
            (&["user_pool", "acl"], &IN_USE, "unversioned"),
            (&["wp_posts", "wp_users"], &[], "foreign"),
        ] {
            let state = DatabaseState::new(&contents(tables, rows), None);
            assert_eq!(state.name(), expected, "{tables:?}");
        }
    }

    #[test]
    fn repeats_only_a_bootstrap_that_began_here_and_has_no_object_of_a_user() {
        let mark = |state| ("onepod_bootstrap", state);
        for (rows, expected) in [
            (vec![mark("begun")], Some(true)),
            (vec![mark("begun"), ("vm_pool", "")], Some(false)),
            (vec![], Some(false)),
            // Users may delete what they like later.
            (vec![mark("complete")], None),
        ] {
            let repeatable = match DatabaseState::new(&contents(&["logdb", "vm_pool"], &rows), None) {
                DatabaseState::Incomplete { repeatable, .. } => Some(repeatable),
                _ => None,
            };
            assert_eq!(repeatable, expected, "{rows:?}");
        }
    }
}
