//! Copies the objects of a dump into a file of sqlite, so that they can be read without a server.

use std::io::BufRead;
use std::path::Path;

use onepod_database::tables::is_onepods;
use rusqlite::types::Value;
use rusqlite::{Connection, params_from_iter};

use super::statement::{Change, Statement};
use super::tokens::{Token, Tokens};
use super::{Selection, latin1, quoted, reader};
use crate::import::feed::CopyError;

/// These large tables stay empty.
const RECORDS: [&str; 6] = [
    "history",
    "hook_log",
    "host_monitoring",
    "logdb",
    "vm_monitoring",
    "vm_showback",
];

pub(in crate::import) fn extract(
    input: impl BufRead,
    selection: &Selection,
    file: &Path,
) -> Result<(), CopyError> {
    let connection = Connection::open(file)?;
    connection.execute_batch("PRAGMA synchronous = OFF; BEGIN")?;
    reader::read(input, |entry| {
        let Statement::Table(table, change) = entry.statement else {
            return Ok(());
        };
        if table.database.as_deref().unwrap_or(entry.database) != selection.database
            || is_onepods(&table.name)
        {
            return Ok(());
        }
        match change {
            Change::Create(definition) => create(&table.name, &definition.column_names(), &connection),
            Change::Insert(rows) if !RECORDS.contains(&table.name.as_str()) => {
                let rows = latin1::correct(rows, &table.name, selection);
                insert(&table.name, Tokens::new(&rows), &connection)
            }
            _ => Ok(()),
        }
    })?;
    Ok(connection.execute_batch("COMMIT")?)
}

fn create(table: &str, columns: &[String], connection: &Connection) -> Result<(), CopyError> {
    let column = |name: &String| {
        quoted(name)
            + if name == "oid" && table.ends_with("_pool") {
                " INTEGER PRIMARY KEY"
            } else {
                ""
            }
    };
    let columns: Vec<_> = columns.iter().map(column).collect();
    connection.execute(
        &format!("CREATE TABLE {} ({})", quoted(table), columns.join(",")),
        [],
    )?;
    Ok(())
}

fn insert(table: &str, mut tokens: Tokens<'_>, connection: &Connection) -> Result<(), CopyError> {
    let columns = tokens.list().map(|names| {
        let names: Vec<_> = names.iter().flatten().map(|name| quoted(&name.name())).collect();
        format!("({})", names.join(","))
    });
    let start = format!("INSERT INTO {} {}", quoted(table), columns.unwrap_or_default());
    tokens.accept(&["VALUES"]);
    while let Some(row) = tokens.list() {
        let statement = format!("{start} VALUES ({})", vec!["?"; row.len()].join(","));
        connection.execute(
            &statement,
            params_from_iter(row.iter().map(|tokens| value(tokens))),
        )?;
        tokens.accept(&[","]);
    }
    Ok(())
}

/// Objects have only texts and whole numbers.
fn value(tokens: &[Token<'_>]) -> Value {
    if let Some(Token([b'\'', text @ .., b'\''])) = tokens.last() {
        return Value::Text(unescape(text));
    }
    let digits: String = tokens.iter().map(|token| token.name()).collect();
    digits.parse().map_or(Value::Null, Value::Integer)
}

fn unescape(text: &[u8]) -> String {
    let mut plain = Vec::with_capacity(text.len());
    let mut bytes = text.iter().copied();
    while let Some(byte) = bytes.next() {
        plain.extend(match byte {
            b'\'' => bytes.next(),
            b'\\' => bytes.next().map(|letter| match letter {
                b'0' => 0,
                b'n' => b'\n',
                b'r' => b'\r',
                b't' => b'\t',
                b'Z' => 0x1a,
                other => other,
            }),
            _ => Some(byte),
        });
    }
    String::from_utf8_lossy(&plain).into_owned()
}

#[test]
fn values_keep_their_meaning() {
    let row = Tokens::new(br#"(-1,NULL,'it''s \"(a,b)\"\n\\',_binary 'x')"#)
        .list()
        .unwrap();
    let values: Vec<_> = row.iter().map(|tokens| value(tokens)).collect();
    let text = |text: &str| Value::Text(text.to_owned());
    assert_eq!(
        values,
        [
            Value::Integer(-1),
            Value::Null,
            text("it's \"(a,b)\"\n\\"),
            text("x")
        ]
    );
}
