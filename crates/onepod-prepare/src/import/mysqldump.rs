//! Dumps of `mysqldump` and `mariadb-dump`, which `onedb backup` calls too.
//!
//! Such a dump is a script for the server that it came from: it selects and drops databases, and changes replication and accounts. So it is
//! never executed as it is. [`survey`] reads it once, and [`load`] writes new statements for the tables of OpenNebula's database,
//! without the name of any database. Values are copied byte for byte.

use std::io::{self, BufRead, Write};

use onepod_database::dump::ClientPrograms;
use onepod_database::tables::is_onepods;
use onepod_os::error::BoxError;
use onepod_settings::MySql;

use super::feed::{CopyError, feed};

mod collation;
mod extract;
mod reader;
mod script;
mod statement;
mod survey;
mod table;
mod tokens;

use collation::Replacements;
pub(super) use extract::extract;
pub(super) use reader::check_message;
use statement::{Change, Statement};
pub(super) use survey::{Selection, survey};

/// In place of the dump's own header. The strict mode turns a value that would be changed into an error.
const SESSION: &str = "SET sql_mode = 'ANSI_QUOTES,NO_AUTO_VALUE_ON_ZERO,STRICT_ALL_TABLES', time_zone = '+00:00', \
                       foreign_key_checks = 0, autocommit = 0;";

/// Bytes of statements in a transaction: one for each row is slow, and Galera limits their size.
const TRANSACTION_SIZE: usize = 1 << 20;

/// Replaces the tables of the server's database.
pub(super) async fn load(
    input: impl BufRead + Send + 'static,
    selection: &Selection,
    server: &MySql,
    programs: &ClientPrograms<'_>,
) -> Result<(), BoxError> {
    let replacements = Replacements::find(&selection.collations, server).await?;
    let database = selection.database.clone();
    feed(
        move |output| copy(input, &database, &replacements, output),
        async |dump| Ok(programs.load(dump).await?),
    )
    .await
}

/// Each statement keeps the number of its line, which the server's errors name.
fn copy(
    input: impl BufRead,
    database: &str,
    replacements: &Replacements,
    output: &mut dyn Write,
) -> Result<(), CopyError> {
    let mut output = Lines { output, line: 1 };
    let mut uncommitted = 0;
    write!(output, "{SESSION}")?;
    reader::read(input, |entry| {
        let (table, change) = match entry.statement {
            Statement::Names(charset) => return Ok(write!(output, "SET NAMES {};", quoted(&charset))?),
            Statement::Table(table, change) => (table, change),
            _ => return Ok(()),
        };
        if table.database.as_deref().unwrap_or(entry.database) != database || is_onepods(&table.name) {
            return Ok(());
        }
        while output.line < entry.text.line {
            writeln!(output)?;
        }
        let table = quoted(&table.name);
        match change {
            Change::Create(definition) => {
                write!(output, "CREATE TABLE {table}")?;
                definition.write(replacements, &mut output)?;
            }
            // IGNORE and REPLACE would hide that two names are the same for this server.
            Change::Insert(rows) => {
                write!(output, "INSERT INTO {table}")?;
                output.write_all(rows)?;
            }
            Change::Alter(keys) => {
                write!(output, "ALTER TABLE {table}")?;
                output.write_all(keys)?;
            }
        }
        write!(output, ";")?;
        uncommitted += entry.text.bytes.len();
        if uncommitted >= TRANSACTION_SIZE {
            uncommitted = 0;
            write!(output, "COMMIT;")?;
        }
        Ok(())
    })?;
    Ok(writeln!(output, "COMMIT;")?)
}

fn quoted(name: &str) -> String {
    format!("`{}`", name.replace('`', "``"))
}

/// Counts the lines that are written.
struct Lines<'a> {
    output: &'a mut dyn Write,
    line: usize,
}

impl Write for Lines<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.output.write_all(bytes)?;
        self.line += memchr::memchr_iter(b'\n', bytes).count();
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.output.flush()
    }
}
