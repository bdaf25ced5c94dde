//! What a request may do to the cached tables.
//!
//! It parses no SQL, so no quote, comment or character set can mislead it. A lookup must have one of oned's exact forms. Any other
//! statement counts as a change of each table whose name it contains, even in a text, and of all tables unless it is plainly a single
//! `INSERT`, `REPLACE`, `UPDATE`, `DELETE`, `SELECT` or `SHOW`. What a trigger, a view or a stored function changes counts as the work
//! of an outside writer.

use memchr::{memchr, memmem};

use crate::wire::packet::{PING, QUERY, QUIT};

pub(super) const TABLES: [&str; 4] = ["user_pool", "group_pool", "user_quotas", "group_quotas"];

/// An index of [`TABLES`].
pub(crate) type Table = usize;

/// Whether each of [`TABLES`] is meant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Tables(pub(super) [bool; TABLES.len()]);

impl Tables {
    pub(crate) const NONE: Self = Self([false; TABLES.len()]);
    pub(crate) const ALL: Self = Self([true; TABLES.len()]);
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    /// Its answer depends only on this table.
    Lookup(Table),
    MayChange(Tables),
}

impl Access {
    /// `payload` is that of a whole request.
    pub(crate) fn of(payload: &[u8]) -> Self {
        let text = match payload {
            [QUERY, text @ ..] if memchr(b';', text).is_none() => text,
            [PING | QUIT] => return Self::MayChange(Tables::NONE),
            _ => return Self::MayChange(Tables::ALL),
        };
        if let Some(table) = table_of_lookup(text) {
            return Self::Lookup(table);
        }
        let text = text.to_ascii_lowercase();
        Self::MayChange(
            match text.split(|byte| *byte == b' ').next().unwrap_or_default() {
                b"select" | b"show" => Tables::NONE,
                b"insert" | b"replace" | b"update" | b"delete" => {
                    Tables(TABLES.map(|name| memmem::find(&text, name.as_bytes()).is_some()))
                }
                _ => Tables::ALL,
            },
        )
    }

    /// The same for bytes that a client has sent, which may be a part of a packet or several packets.
    pub(crate) fn of_bytes(bytes: &[u8]) -> Self {
        match bytes {
            [low, middle, high, 0, payload @ ..]
                if payload
                    .len()
                    .to_le_bytes()
                    .starts_with(&[*low, *middle, *high, 0]) =>
            {
                Self::of(payload)
            }
            _ => Self::MayChange(Tables::ALL),
        }
    }

    pub(crate) fn changes(self) -> Tables {
        match self {
            Self::Lookup(_) => Tables::NONE,
            Self::MayChange(tables) => tables,
        }
    }
}

/// The forms of `PoolObjectSQL::select`, `select_oid` and `exist`, and of `QuotasSQL::select` (7.0.2 to 7.4.0).
fn table_of_lookup(text: &[u8]) -> Option<Table> {
    let (column, rest) = str::from_utf8(text)
        .ok()?
        .strip_prefix("SELECT ")?
        .split_once(" FROM ")?;
    let (table, condition) = rest.split_once(" WHERE ")?;
    let (key, value) = condition.split_once(" = ")?;
    let quoted = value.strip_prefix('\'').and_then(|rest| rest.strip_suffix('\''));
    let is_literal = match quoted {
        Some(text) => !text.contains(['\'', '\\']),
        None => value.parse::<i32>().is_ok(),
    };
    let is_known = ["body", "oid"].contains(&column)
        && ["oid", "user_oid", "group_oid", "name", "BINARY name"].contains(&key);
    TABLES
        .iter()
        .position(|name| *name == table && is_known && is_literal)
}
