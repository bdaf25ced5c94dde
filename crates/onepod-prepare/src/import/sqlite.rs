//! Statements from a database of sqlite: those of its dump, and its tables for a server.

use std::io::{BufRead, Write};
use std::path::Path;

use onepod_database::tables::is_onepods;
use onepod_os::format::hexadecimal;
use rusqlite::types::ValueRef;
use rusqlite::{Connection, OpenFlags};

use super::feed::CopyError;

/// The last statement of a dump.
const END: &str = "COMMIT;";

/// The largest number that oned writes; sqlite keeps it as a floating-point number.
const LARGEST: &str = "18446744073709551615";

impl From<rusqlite::Error> for CopyError {
    fn from(error: rusqlite::Error) -> Self {
        Self::Source(error.to_string())
    }
}

/// Copies a dump of sqlite3. Fails if its end is missing.
pub(super) fn copy(mut input: impl BufRead, output: &mut dyn Write) -> Result<(), CopyError> {
    let mut line = Vec::new();
    let mut is_complete = false;
    loop {
        line.clear();
        let read = input.read_until(b'\n', &mut line);
        if read.map_err(|error| CopyError::unreadable(&error))? == 0 {
            break;
        }
        output.write_all(&line)?;
        let text = line.trim_ascii();
        if !text.is_empty() && !text.starts_with(b"--") {
            is_complete = text == END.as_bytes();
        }
    }
    if is_complete {
        return Ok(());
    }
    Err(CopyError::Source(format!(
        "the dump is cut short: it does not end with \"{END}\". Copy it again, or dump the database again"
    )))
}

/// Writes the tables of a sqlite file as statements for a server. oned creates the same columns in both (7.0.2 to 7.4.0).
pub(super) fn for_server(file: &Path, output: &mut dyn Write) -> Result<(), CopyError> {
    // With write access, because an unfinished transaction may have to be undone.
    let connection = Connection::open_with_flags(file, OpenFlags::SQLITE_OPEN_READ_WRITE)?;
    writeln!(
        output,
        "SET NAMES utf8mb4; SET sql_mode = 'ANSI_QUOTES,STRICT_ALL_TABLES';"
    )?;
    let mut schema = connection.prepare(
        "SELECT type, name, sql FROM sqlite_master WHERE sql IS NOT NULL AND name NOT LIKE 'sqlite~_%' ESCAPE '~' \
         ORDER BY type = 'index', name",
    )?;
    let mut objects = schema.query([])?;
    while let Some(object) = objects.next()? {
        let kind: String = object.get(0)?;
        let name: String = object.get(1)?;
        let sql: String = object.get(2)?;
        if is_onepods(&name) {
            continue;
        }
        // sqlite tells "web" from "Web" and "wéb". With a server's usual collation they would be one name, which must be unique.
        let sql = sql.replace("name VARCHAR(128)", "name VARCHAR(128) BINARY");
        writeln!(output, "{};", sql.replace('\n', " "))?;
        if kind == "table" {
            write_rows(&connection, &name, output)?;
        }
    }
    Ok(())
}

fn write_rows(connection: &Connection, table: &str, output: &mut dyn Write) -> Result<(), CopyError> {
    let mut query = connection.prepare(&format!("SELECT * FROM \"{table}\""))?;
    let columns = query.column_count();
    let mut rows = query.query([])?;
    writeln!(output, "START TRANSACTION;")?;
    while let Some(row) = rows.next()? {
        write!(output, "INSERT INTO \"{table}\" VALUES (")?;
        for column in 0..columns {
            if column > 0 {
                write!(output, ",")?;
            }
            write_value(row.get_ref(column)?, output)?;
        }
        writeln!(output, ");")?;
    }
    writeln!(output, "COMMIT;")?;
    Ok(())
}

fn write_value(value: ValueRef<'_>, output: &mut dyn Write) -> Result<(), CopyError> {
    match value {
        ValueRef::Null => write!(output, "NULL")?,
        ValueRef::Integer(number) => write!(output, "{number}")?,
        ValueRef::Real(number) if number >= 1e19 => write!(output, "{LARGEST}")?,
        ValueRef::Real(number) => write!(output, "{number}")?,
        // In hexadecimal digits, no character has a meaning.
        ValueRef::Text([]) | ValueRef::Blob([]) => write!(output, "''")?,
        ValueRef::Text(bytes) => write!(output, "_utf8mb4 x'{}'", hexadecimal(bytes))?,
        ValueRef::Blob(bytes) => write!(output, "x'{}'", hexadecimal(bytes))?,
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn copied(text: &str) -> Result<String, String> {
        let mut output = Vec::new();
        copy(text.as_bytes(), &mut output).map_err(|error| format!("{error:?}"))?;
        Ok(String::from_utf8(output).unwrap())
    }

    #[test]
    fn copies_a_complete_dump_as_it_is() {
        let dump =
            "BEGIN TRANSACTION;\nINSERT INTO acl VALUES('`onepod_lease`;\nUSE x;\n\n-- y\n');\nCOMMIT;\n";
        assert_eq!(copied(dump).unwrap(), dump);
        let cut = dump.split(END).next().unwrap();
        assert!(copied(cut).unwrap_err().contains("cut short"));
    }

    #[test]
    fn writes_every_value_of_sqlite_for_a_server() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("one.db");
        let connection = Connection::open(&file).unwrap();
        let statements = "CREATE TABLE \"logdb\" (log_index BIGINT UNSIGNED PRIMARY KEY, sqlcmd MEDIUMTEXT,\n fed_index BIGINT UNSIGNED);
            CREATE INDEX fed_index_idx on logdb (fed_index);
            CREATE TABLE onepod_lease (id INTEGER);
            INSERT INTO logdb VALUES (0, 'ä''\\', 18446744073709551615), (1, '', -1), (2, NULL, 7);";
        connection.execute_batch(statements).unwrap();
        let mut output = Vec::new();
        for_server(&file, &mut output).unwrap();
        let text = String::from_utf8(output).unwrap();
        assert_eq!(
            text.lines().skip(1).collect::<Vec<_>>(),
            [
                "CREATE TABLE \"logdb\" (log_index BIGINT UNSIGNED PRIMARY KEY, sqlcmd MEDIUMTEXT,  fed_index BIGINT UNSIGNED);",
                "START TRANSACTION;",
                "INSERT INTO \"logdb\" VALUES (0,_utf8mb4 x'c3a4275c',18446744073709551615);",
                "INSERT INTO \"logdb\" VALUES (1,'',-1);",
                "INSERT INTO \"logdb\" VALUES (2,NULL,7);",
                "COMMIT;",
                "CREATE INDEX fed_index_idx on logdb (fed_index);",
            ]
        );
    }
}
