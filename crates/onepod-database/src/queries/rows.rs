//! Reads and writes the documents in oned's tables, for what must happen before oned starts or has no call in its API.

use std::collections::BTreeMap;

use const_format::formatcp;
use one_objects::vm;
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::{Database, Settings};

use crate::connection::query::{self, QueryError};

/// The rows of `vm_pool` that are not in the state DONE.
pub const LIVE_VMS: &str = formatcp!("state <> {}", vm::State::Done.number());

#[derive(Debug, Clone, Copy)]
pub struct Rows<'a> {
    settings: &'a Settings,
    paths: &'a Paths,
}

impl<'a> Rows<'a> {
    pub fn new(settings: &'a Settings, paths: &'a Paths) -> Self {
        Self { settings, paths }
    }

    /// The texts of `column` by the numbers of `key`, in the rows that meet an SQL condition.
    pub async fn select(
        self,
        [key, column]: [&str; 2],
        table: &str,
        condition: &str,
    ) -> Result<BTreeMap<i32, String>, QueryError> {
        let query =
            format!("SELECT COALESCE({column}, ''), CAST({key} AS CHAR) FROM {table} WHERE {condition}");
        let rows = query::numbers(&query, self.settings, self.paths).await?;
        Ok(rows.into_iter().map(|(text, id)| (id, text)).collect())
    }

    /// The XML of a pool's objects, by their ids.
    pub async fn bodies(self, pool: &str, condition: &str) -> Result<BTreeMap<i32, String>, QueryError> {
        self.select(["oid", "body"], pool, condition).await
    }

    /// Any text as an SQL expression.
    pub fn literal(self, text: &str) -> String {
        let digits = format::hexadecimal(text.as_bytes());
        match self.settings.database() {
            Database::Sqlite => format!("CAST(X'{digits}' AS TEXT)"),
            Database::MySql(_) => format!("_utf8mb4 X'{digits}'"),
        }
    }

    /// The condition that an object's XML has this text. It compares bytes, because the collation of `LIKE` is several times slower.
    pub fn body_contains(self, text: &str) -> String {
        let text = self.literal(text);
        match self.settings.database() {
            Database::Sqlite => format!("INSTR(body, {text}) > 0"),
            Database::MySql(_) => format!("INSTR(CAST(body AS BINARY), CAST({text} AS BINARY)) > 0"),
        }
    }

    /// The statement that replaces an object's XML, unless oned has changed it from `old` meanwhile.
    pub fn compare_and_swap(self, pool: &str, id: i32, old: &str, new: &str) -> String {
        let [old, new] = [old, new].map(|body| self.literal(body));
        format!("UPDATE {pool} SET body = {new} WHERE oid = {id} AND body = {old}")
    }

    /// Executes all statements or none.
    pub async fn commit(self, statements: &[String]) -> Result<(), QueryError> {
        let mut all = vec!["BEGIN"];
        all.extend(statements.iter().map(String::as_str));
        all.push("COMMIT");
        query::execute(&all, self.settings, self.paths).await
    }
}
