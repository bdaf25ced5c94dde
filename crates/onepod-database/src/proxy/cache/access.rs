//! What a request may do to the cached tables.
//!
//! The classifier parses no SQL, so no quote, comment or character set can mislead it. A lookup, and an update of a single row, must have
//! one of oned's exact forms. Any other statement counts as a change of each table whose name it contains, even in a text, and of all
//! tables unless it is plainly a single `INSERT`, `REPLACE`, `UPDATE`, `DELETE`, `SELECT` or `SHOW`. What a trigger, a view or a stored
//! function changes counts as the work of an outside writer.
//!
//! All other tables count as one, [`OTHER_TABLES`], which every statement but a `SELECT` or `SHOW` may change.

use memchr::{memchr, memmem};

use crate::connection::wire::packet::{PING, QUERY, QUIT};

pub(super) const TABLES: [&str; 4] = ["user_pool", "group_pool", "user_quotas", "group_quotas"];

/// An index of [`TABLES`], or [`OTHER_TABLES`].
pub(crate) type Table = usize;

pub(super) const OTHER_TABLES: Table = TABLES.len();
pub(super) const TABLE_COUNT: usize = OTHER_TABLES + 1;

/// Some rows of a table. Bit `n` stands for all rows whose id leaves the remainder `n`, which bounds the bookkeeping for any number of users.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Rows(u64);

impl Rows {
    pub(super) const BUCKETS: usize = u64::BITS as usize;
    pub(super) const NONE: Self = Self(0);
    pub(super) const ALL: Self = Self(u64::MAX);

    /// All rows unless `id` is a plain number.
    pub(super) fn with_id(id: &[u8]) -> Self {
        let id = str::from_utf8(id).ok().and_then(|id| id.parse::<u32>().ok());
        id.map_or(Self::ALL, |id| Self(1 << (id % u64::BITS)))
    }

    pub(super) fn buckets(self) -> impl Iterator<Item = usize> {
        let end = self.0.bit_width() as usize;
        (self.0.trailing_zeros() as usize..end).filter(move |bucket| self.0 & (1 << bucket) != 0)
    }
}

/// The rows that are meant of each [`Table`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Tables(pub(super) [Rows; TABLE_COUNT]);

impl Tables {
    pub(crate) const NONE: Self = Self([Rows::NONE; TABLE_COUNT]);
    pub(crate) const ALL: Self = Self([Rows::ALL; TABLE_COUNT]);

    pub(super) fn only(table: Table, rows: Rows) -> Self {
        let mut tables = Self::NONE;
        tables.0[table] = rows;
        tables
    }

    fn and_other_tables(mut self) -> Self {
        self.0[OTHER_TABLES] = Rows::ALL;
        self
    }
}

/// The rows on which the answer to a lookup depends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Source {
    Rows(Rows),
    /// The row whose id the answer has for a name. Names are unique, so no other row can get that name while this row has it.
    AnsweredId,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    Lookup(Table, Source),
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
        let utf8 = str::from_utf8(text).unwrap_or_default();
        if let Some(access) = lookup(utf8)
            .or_else(|| other_lookup(utf8))
            .or_else(|| update_of_row(utf8))
        {
            return access;
        }
        let text = text.to_ascii_lowercase();
        Self::MayChange(
            match text.split(|byte| *byte == b' ').next().unwrap_or_default() {
                b"select" | b"show" => Tables::NONE,
                b"insert" | b"replace" | b"update" | b"delete" => named_tables(&text).and_other_tables(),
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
            Self::Lookup(..) => Tables::NONE,
            Self::MayChange(tables) => tables,
        }
    }
}

fn named_tables(lowercase: &[u8]) -> Tables {
    let mut tables = Tables::NONE;
    for (rows, name) in tables.0.iter_mut().zip(TABLES) {
        if memmem::find(lowercase, name.as_bytes()).is_some() {
            *rows = Rows::ALL;
        }
    }
    tables
}

/// The forms of `PoolObjectSQL::select`, `select_oid` and `exist`, and of `QuotasSQL::select` (7.0.2 to 7.4.0).
fn lookup(text: &str) -> Option<Access> {
    let (column, rest) = text.strip_prefix("SELECT ")?.split_once(" FROM ")?;
    let (table, condition) = rest.split_once(" WHERE ")?;
    let (key, value) = condition.split_once(" = ")?;
    let quoted = value.strip_prefix('\'').and_then(|rest| rest.strip_suffix('\''));
    let is_literal = match quoted {
        Some(text) => !text.contains(['\'', '\\']),
        None => value.parse::<i32>().is_ok(),
    };
    let source = match (column, key) {
        ("body" | "oid", "oid" | "user_oid" | "group_oid") => Source::Rows(Rows::with_id(value.as_bytes())),
        ("oid", "name" | "BINARY name") if quoted.is_some() => Source::AnsweredId,
        ("body" | "oid", "name" | "BINARY name") => Source::Rows(Rows::ALL),
        _ => return None,
    };
    let table = TABLES.iter().position(|name| *name == table && is_literal)?;
    Some(Access::Lookup(table, source))
}

/// The forms of `PoolObjectSQL::select` by id, and of `History::select` (7.4.0).
fn other_lookup(text: &str) -> Option<Access> {
    let (table, condition) = text.strip_prefix("SELECT body FROM ")?.split_once(" WHERE ")?;
    let is_number = |text: &str| text.parse::<i32>().is_ok();
    let is_one_row = match condition.split_once(" = ")? {
        ("oid", id) => is_number(id),
        ("vid", rest) => rest
            .split_once(" AND seq = ")
            .is_some_and(|(vm, sequence)| is_number(vm) && is_number(sequence)),
        _ => false,
    };
    let is_name = table
        .bytes()
        .all(|byte| byte.is_ascii_lowercase() || byte == b'_');
    (is_name && is_one_row).then_some(Access::Lookup(OTHER_TABLES, Source::Rows(Rows::ALL)))
}

/// The form of `User::insert_replace` and `Group::insert_replace` (7.0.2 to 7.4.0).
///
/// The statement must have exactly four quotes, and no backslash before one. Every SQL mode then ends its two texts at the same places.
fn update_of_row(text: &str) -> Option<Access> {
    const COLUMNS: [&str; 6] = [
        ", uid",
        ", gid",
        ", owner_u",
        ", group_u",
        ", other_u",
        " WHERE oid",
    ];
    let (table, rest) = text.strip_prefix("UPDATE ")?.split_once(" SET name = '")?;
    let table = TABLES.iter().position(|name| *name == table)?;
    let (name, rest) = rest.split_once('\'')?;
    let (body, mut rest) = rest.strip_prefix(", body = '")?.split_once('\'')?;
    let mut number = "";
    for column in COLUMNS {
        rest = rest.strip_prefix(column)?.strip_prefix(" = ")?;
        (number, rest) = rest.split_at(rest.bytes().take_while(u8::is_ascii_digit).count());
    }
    let is_exact = rest.is_empty() && !name.ends_with('\\') && !body.ends_with('\\');
    let changed = Tables::only(table, Rows::with_id(number.as_bytes()));
    is_exact.then(|| Access::MayChange(changed.and_other_tables()))
}
