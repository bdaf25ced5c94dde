//! The pools of one database.
//!
//! The tables are the only copy of the state, so that a restart, another process or a restored dump sees what the last
//! call left.

use crate::db::{Db, DbError};
use crate::objects::{self, ObjectKind};
use crate::xml::{self, Element};

pub(crate) struct Store {
    pub(crate) db: Db,
}

impl Store {
    pub(crate) fn get(&self, kind: ObjectKind, oid: i64) -> Result<Option<Element>, DbError> {
        let sql = format!("SELECT body FROM {} WHERE oid = ?", kind.table);
        let body = self.db.value(&sql, &[&oid.to_string()])?;
        Ok(body.and_then(|body| xml::parse(&body)))
    }

    /// The id of the object of that name.
    pub(crate) fn id_of(&self, kind: ObjectKind, name: &str) -> Result<Option<i64>, DbError> {
        let sql = format!("SELECT oid FROM {} WHERE name = ?", kind.table);
        Ok(self.db.value(&sql, &[name])?.and_then(|oid| oid.parse().ok()))
    }

    /// All objects, newest first.
    pub(crate) fn all(&self, kind: ObjectKind) -> Result<Vec<Element>, DbError> {
        let bodies = self.documents(kind, "body", "", "")?;
        Ok(bodies.iter().filter_map(|body| xml::parse(body)).collect())
    }

    /// This column of the objects, newest first (`API_LIST_ORDER` DESC). `condition` is empty or a WHERE clause, `limit` empty or a
    /// LIMIT clause.
    pub(crate) fn documents(
        &self,
        kind: ObjectKind,
        column: &str,
        condition: &str,
        limit: &str,
    ) -> Result<Vec<String>, DbError> {
        let table = kind.table;
        let sql = format!("SELECT {column} FROM {table} {condition} ORDER BY oid DESC {limit}");
        Ok(self.db.query(&sql, &[])?.into_iter().flatten().collect())
    }

    /// The ids of a pool in this state, oldest first.
    pub(crate) fn ids_in_state(&self, kind: ObjectKind, state: i64) -> Result<Vec<i64>, DbError> {
        let sql = format!(
            "SELECT oid FROM {} WHERE state = {state} ORDER BY oid",
            kind.table
        );
        let rows = self.db.query(&sql, &[])?;
        Ok(rows.iter().flatten().filter_map(|oid| oid.parse().ok()).collect())
    }

    /// The last id of a pool, which the real daemon keeps in `pool_control`; -1 before the first. The real daemon also takes a failure
    /// for that (7.4.0, `_get_lastOID`).
    pub(crate) fn last_id(&self, table: &str) -> i64 {
        let sql = "SELECT last_oid FROM pool_control WHERE tablename = ?";
        let last = self.db.value(sql, &[table]).ok().flatten();
        last.and_then(|oid| oid.parse().ok()).unwrap_or(-1)
    }

    pub(crate) fn next_id(&self, kind: ObjectKind) -> Result<i64, DbError> {
        let next = self.last_id(kind.table) + 1;
        self.set_last_id(kind.table, next)?;
        Ok(next)
    }

    pub(crate) fn set_last_id(&self, table: &str, last: i64) -> Result<(), DbError> {
        self.db.run(
            "REPLACE INTO pool_control (tablename, last_oid) VALUES (?, ?)",
            &[table, &last.to_string()],
        )
    }

    /// Writes a new object. After a failure its id is used again, but never 0 (7.4.0, `PoolSQL::allocate`).
    pub(crate) fn insert(&self, kind: ObjectKind, body: &Element) -> Result<(), DbError> {
        self.insert_all(kind, std::slice::from_ref(body))
            .inspect_err(|_| {
                let _ = self.set_last_id(kind.table, (body.number_at("ID").unwrap_or(0) - 1).max(0));
            })
    }

    /// Writes new objects; user and group are those of the bodies.
    pub(crate) fn insert_all(&self, kind: ObjectKind, bodies: &[Element]) -> Result<(), DbError> {
        let rows = bodies.iter().map(|body| {
            let number = |name| body.number_at(name).unwrap_or(0).to_string();
            let mut row = columns(kind, body);
            row.extend([
                ("oid", number("ID")),
                ("uid", number("UID")),
                ("gid", number("GID")),
                ("owner_u", "1".to_owned()),
                ("group_u", "0".to_owned()),
                ("other_u", "0".to_owned()),
            ]);
            row
        });
        self.insert_rows(kind.table, &rows.collect::<Vec<_>>())
    }

    /// Writes rows with the same columns, many in a statement.
    pub(crate) fn insert_rows(&self, table: &str, rows: &[Row]) -> Result<(), DbError> {
        /// Keeps a statement below the 16 MiB that a server accepts.
        const ROWS_IN_STATEMENT: usize = 100;
        for rows in rows.chunks(ROWS_IN_STATEMENT) {
            let names = rows.iter().take(1).flatten().map(|(name, _)| *name);
            let names: Vec<&str> = names.collect();
            let marks = format!("({})", vec!["?"; names.len()].join(", "));
            let sql = format!(
                "INSERT INTO {table} ({}) VALUES {}",
                names.join(", "),
                vec![marks; rows.len()].join(", ")
            );
            let values = rows.iter().flatten().map(|(_, value)| value.as_str());
            self.db.run(&sql, &values.collect::<Vec<_>>())?;
        }
        Ok(())
    }

    /// Writes the changed body of an object.
    pub(crate) fn update(&self, kind: ObjectKind, body: &Element) -> Result<(), DbError> {
        let columns = columns(kind, body);
        let names: Vec<String> = columns.iter().map(|(name, _)| format!("{name} = ?")).collect();
        let sql = format!("UPDATE {} SET {} WHERE oid = ?", kind.table, names.join(", "));
        let values = columns.iter().map(|(_, value)| value.as_str());
        let parameters: Vec<&str> = values.chain([body.text_at("ID")]).collect();
        self.db.run(&sql, &parameters)
    }

    pub(crate) fn delete(&self, kind: ObjectKind, oid: i64) -> Result<(), DbError> {
        self.db.run(
            &format!("DELETE FROM {} WHERE oid = ?", kind.table),
            &[&oid.to_string()],
        )
    }

    /// A system attribute, such as the default quotas.
    pub(crate) fn system_attribute(&self, name: &str) -> Result<Option<Element>, DbError> {
        let sql = "SELECT body FROM system_attributes WHERE name = ?";
        Ok(self.db.value(sql, &[name])?.and_then(|body| xml::parse(&body)))
    }
}

/// The names and values of a row's columns.
pub(crate) type Row = Vec<(&'static str, String)>;

/// The body, and the columns that repeat a part of it.
fn columns(kind: ObjectKind, body: &Element) -> Row {
    let number = |name, default: i64| body.number_at(name).unwrap_or(default).to_string();
    let mut columns = vec![("name", body.text_at("NAME").to_owned()), ("body", body.render())];
    match kind.table {
        "host_pool" => columns.extend([("state", number("STATE", 0)), ("cid", number("CLUSTER_ID", 0))]),
        "network_pool" => columns.push(("pid", number("PARENT_NETWORK_ID", -1))),
        "vm_pool" => columns.extend([
            ("state", number("STATE", 0)),
            ("lcm_state", number("LCM_STATE", 0)),
            ("resched", number("RESCHED", 0)),
            ("short_body", objects::short_vm(body).render()),
            (
                "body_json",
                format!("{{\"VM\":{{\"ID\":\"{}\"}}}}", body.text_at("ID")),
            ),
        ]),
        _ => {}
    }
    columns
}
