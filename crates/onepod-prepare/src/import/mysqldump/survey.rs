//! Reads a whole dump before anything is changed: finds OpenNebula's database in it, and refuses a dump that cannot give a whole one.

use std::collections::{BTreeMap, BTreeSet};
use std::io::BufRead;

use onepod_database::tables::is_onepods;
use onepod_os::elsewhere::{DUMP_ONE_DATABASE, DUMP_OR_MYSQLDUMP};
use onepod_os::format;

use super::latin1;
use super::reader::{self, Ending, Entry};
use super::statement::{Change, Statement};
use super::tokens::{Token, Tokens};
use crate::import::feed::CopyError;

/// Tables of every release since 5.12 (`src/sql/OneDB.cc`, `src/nebula/SystemDB.cc`). oned does not create a missing one again.
const REQUIRED_TABLES: &[&str] = &[
    "acl",
    "cluster_datastore_relation",
    "cluster_network_relation",
    "cluster_pool",
    "cluster_vnc_bitmap",
    "datastore_pool",
    "db_versioning",
    "document_pool",
    "group_pool",
    "group_quotas",
    "history",
    "hook_log",
    "hook_pool",
    "host_monitoring",
    "host_pool",
    "image_pool",
    "local_db_versioning",
    "logdb",
    "marketplace_pool",
    "marketplaceapp_pool",
    "network_pool",
    "pool_control",
    "secgroup_pool",
    "system_attributes",
    "template_pool",
    "user_pool",
    "user_quotas",
    "vdc_pool",
    "vm_monitoring",
    "vm_pool",
    "vm_showback",
    "vmgroup_pool",
    "vn_template_pool",
    "vrouter_pool",
    "zone_pool",
];

/// A database with this many of them is OpenNebula's: other programs have an `acl` or a `history` too.
const MIN_KNOWN_TABLES: usize = 5;

/// Dumps have their tables in alphabetical order, and this one always has a row.
const LAST_TABLE: &str = "zone_pool";

const UNICODE: [&str; 3] = ["utf8mb4", "utf8mb3", "utf8"];

/// The second byte of a character can be a backslash in these.
const AMBIGUOUS_CHARSETS: [&str; 5] = ["big5", "cp932", "gb18030", "gbk", "sjis"];

/// What an import takes from a dump.
#[derive(Debug, Clone, Default)]
pub(in crate::import) struct Selection {
    pub(super) database: String,
    pub(super) collations: BTreeSet<String>,
    pub(super) latin1_tables: BTreeSet<String>,
    /// Whether the dump has the bytes of those tables as they are stored, and not converted to UTF-8.
    pub(super) has_stored_bytes: bool,
    /// See [`Options`](crate::import::Options).
    pub(in crate::import) repairs_text: bool,
    /// What is left out or may be missing, for people.
    pub(in crate::import) warnings: Vec<String>,
}

/// What a dump has of one database.
#[derive(Debug, Default)]
struct Database {
    /// With the character set of each.
    created: BTreeMap<String, String>,
    /// Tables with rows.
    filled: BTreeSet<String>,
    collations: BTreeSet<String>,
    /// Views, triggers and the like.
    objects: BTreeSet<String>,
    is_encrypted: bool,
    has_stored_bytes: bool,
    /// The character set of the dump, if it lacks characters that a table can have.
    lossy_charset: Option<String>,
    /// The first statement that cannot be imported.
    problem: Option<String>,
}

pub(in crate::import) fn survey(input: impl BufRead) -> Result<Selection, CopyError> {
    let mut databases = BTreeMap::<String, Database>::new();
    let mut names = None;
    let ending = reader::read(input, |entry| {
        let database = match &entry.statement {
            Statement::Names(charset) if AMBIGUOUS_CHARSETS.contains(&charset.as_str()) => {
                return Err(CopyError::Source(format!(
                    "the dump is written in {charset}: dump the database again with --default-character-set=utf8mb4"
                )));
            }
            Statement::Names(charset) => {
                names = Some(charset.clone());
                return Ok(());
            }
            Statement::Table(name, _) | Statement::Object(_, name) => name.database.as_deref(),
            _ => None,
        };
        let database = database.unwrap_or(entry.database).to_owned();
        databases
            .entry(database)
            .or_default()
            .add(&entry, names.as_deref());
        Ok(())
    })?;
    databases.retain(|_, database| database.tables().next().is_some());
    let name = choose(&databases)?;
    let database = databases.remove(&name).unwrap_or_default();
    database.validate(ending)?;
    let mut warnings = database.warnings(ending);
    if names.is_none() {
        warnings.push(
            "the dump does not name its character set, and is read as utf8mb4. With --compatible it can be another one, which has ? \
             for missing characters: add --default-character-set=utf8mb4 then"
                .to_owned(),
        );
    }
    if !databases.is_empty() {
        let others: Vec<&String> = databases.keys().collect();
        warnings.push(format!(
            "only database {name} is imported, and not {}",
            format::list(&others)
        ));
    }
    let latin1_tables = database
        .created
        .iter()
        .filter(|(_, charset)| *charset == latin1::CHARSET);
    Ok(Selection {
        database: name,
        latin1_tables: latin1_tables.map(|(table, _)| table.clone()).collect(),
        has_stored_bytes: database.has_stored_bytes,
        repairs_text: false,
        collations: database.collations,
        warnings,
    })
}

/// The name of the only database that is OpenNebula's.
fn choose(databases: &BTreeMap<String, Database>) -> Result<String, CopyError> {
    let is_known = |table: &&String| REQUIRED_TABLES.contains(&table.as_str());
    let known = |database: &Database| database.tables().filter(is_known).count();
    let candidates = databases
        .iter()
        .filter(|(_, database)| known(database) >= MIN_KNOWN_TABLES);
    let candidates: Vec<&String> = candidates.map(|(name, _)| name).collect();
    let tables: Vec<&String> = databases.values().flat_map(Database::tables).collect();
    Err(CopyError::Source(match (&candidates[..], databases.first_key_value()) {
        ([name], _) => return Ok((*name).clone()),
        ([], None) => "the dump has no tables: check the name of the database (DB_NAME in oned.conf), and dump it again".to_owned(),
        // A few of its tables.
        ([], Some((name, _))) if databases.len() == 1 && tables.iter().all(is_known) => return Ok(name.clone()),
        ([], Some(_)) => format!(
            "the dump is not of OpenNebula: its tables are {}. Dump the database that DB_NAME in oned.conf names",
            format::list(&tables)
        ),
        _ => format!(
            "the dump has several databases of OpenNebula: {}. Dump only the one to import, with {DUMP_ONE_DATABASE}; DB_NAME in oned.conf names it",
            format::list(&candidates)
        ),
    }))
}

impl Database {
    /// `names` is the character set of the statement, if the dump has named one.
    fn add(&mut self, entry: &Entry<'_>, names: Option<&str>) {
        let line = entry.text.line;
        match &entry.statement {
            Statement::Table(table, _) if is_onepods(&table.name) => {}
            Statement::Table(table, Change::Create(definition)) => {
                let table = &table.name;
                let charset = definition.charset();
                if self.created.insert(table.clone(), charset.to_owned()).is_some() {
                    self.problem.get_or_insert(format!(
                        "line {line} of the dump creates table {table} a second time, so the file has several dumps: import one of them"
                    ));
                }
                self.collations.extend(definition.collations());
                self.is_encrypted |= definition.is_encrypted;
                let names = names.unwrap_or("utf8mb4");
                self.has_stored_bytes |= charset == latin1::CHARSET && [charset, "binary"].contains(&names);
                let keeps_all = ["utf8mb4", "binary", charset].contains(&names)
                    || (charset != "utf8mb4" && UNICODE.contains(&names));
                if !keeps_all {
                    self.lossy_charset = Some(names.to_owned());
                }
            }
            Statement::Table(table, Change::Insert(rows)) => {
                self.filled.insert(table.name.clone());
                // Other tables can have binary columns.
                let is_text = REQUIRED_TABLES.contains(&table.name.as_str());
                if names.is_none() && is_text && str::from_utf8(rows).is_err() {
                    self.problem.get_or_insert(format!(
                        "line {line} of the dump is not UTF-8, and the dump names no other character set: dump the database again \
                         with --default-character-set=utf8mb4"
                    ));
                }
            }
            Statement::Object(kind, object) => drop(self.objects.insert(format!("{kind} {}", object.name))),
            Statement::Unknown => {
                // The rest can have passwords.
                let word = Tokens::new(&entry.text.bytes).next();
                let word: String = word.map_or_default(Token::name).chars().take(20).collect();
                self.problem.get_or_insert(format!(
                    "line {line} of the dump has a statement that mysqldump does not write, beginning with {word:?}: import an \
                     unchanged dump, made with {DUMP_OR_MYSQLDUMP}"
                ));
            }
            _ => {}
        }
    }

    fn tables(&self) -> impl Iterator<Item = &String> {
        let only_rows = self
            .filled
            .iter()
            .filter(|table| !self.created.contains_key(*table));
        self.created.keys().chain(only_rows)
    }

    fn validate(&self, ending: Ending) -> Result<(), CopyError> {
        // Without any rows, the cause is --no-data.
        let has_last_table = self.filled.contains(LAST_TABLE)
            || (self.filled.is_empty() && self.created.contains_key(LAST_TABLE));
        if ending == Ending::Unmarked && !has_last_table {
            return Err(reader::cut_short(&format!(
                "it has no rows of OpenNebula's last table, {LAST_TABLE}"
            )));
        }
        let missing: Vec<&str> = REQUIRED_TABLES
            .iter()
            .copied()
            .filter(|table| !self.created.contains_key(*table))
            .collect();
        let mut tables = self.created.iter();
        let unknown_charset =
            tables.find(|(_, charset)| *charset != latin1::CHARSET && !UNICODE.contains(&charset.as_str()));
        Err(CopyError::Source(if let Some(problem) = &self.problem {
            problem.clone()
        } else if self.created.is_empty() {
            "the dump has rows, but no CREATE TABLE: dump the database again without --no-create-info"
                .to_owned()
        } else if self.filled.is_empty() {
            "the dump has tables, but no rows: dump the database again without --no-data".to_owned()
        } else if !missing.is_empty() {
            format!(
                "the dump is incomplete: it lacks {}. Dump the whole database, without --ignore-table, a list of tables, or \
                 --federated of onedb",
                format::list(&missing)
            )
        } else if let Some((table, charset)) = unknown_charset {
            format!(
                "table {table} of the dump has the character set {charset}, and the import takes only utf8mb4, utf8mb3 and latin1. \
                 Convert a copy of the old database as docs/databases.md describes, and dump that"
            )
        } else {
            return Ok(());
        }))
    }

    fn warnings(&self, ending: Ending) -> Vec<String> {
        let mut warnings = Vec::new();
        if ending == Ending::Unmarked {
            warnings.push(format!(
                "the dump does not mark its end, as with --compact. It counts as complete because it has rows of {LAST_TABLE}"
            ));
        }
        if !self.objects.is_empty() {
            warnings.push(format!(
                "only tables are imported. OpenNebula does not use these, so create them yourself if you need them: {}",
                self.objects.iter().cloned().collect::<Vec<_>>().join(", ")
            ));
        }
        if self.is_encrypted {
            warnings.push(
                "the old server encrypted the tables on its disk. This one does so only if that is its default".to_owned(),
            );
        }
        if let Some(charset) = &self.lossy_charset {
            warnings.push(format!(
                "the dump is written in {charset}, so it has ? for all other characters. If names or descriptions had such \
                 characters, import a dump made with --default-character-set=utf8mb4"
            ));
        }
        warnings
    }
}
