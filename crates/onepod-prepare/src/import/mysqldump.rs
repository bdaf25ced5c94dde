//! Dumps of `mysqldump` and `mariadb-dump`, which `onedb backup` calls too.
//!
//! Such a dump is a script for the server that it came from: it selects and drops databases, and changes replication and accounts. So it is
//! never executed as it is. [`survey`] reads it once, and [`load`] writes new statements for the tables of OpenNebula's database,
//! without the name of any database. Values are copied byte for byte, except those that [`latin1`] corrects.

use std::io::{self, BufRead, Write};

use onepod_database::dump::ClientPrograms;
use onepod_database::tables::is_onepods;
use onepod_os::error::BoxError;
use onepod_os::files::FileError;
use onepod_settings::MySql;

use super::feed::{CopyError, feed};

mod collation;
mod extract;
pub(super) mod latin1;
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

/// How the client begins the server's error about two rows with the same key.
const DUPLICATE_KEY: &str = "ERROR 1062 ";

/// Replaces the tables of the server's database. `open` gives the dump from its beginning.
pub(super) async fn load(
    open: impl Fn() -> Result<Box<dyn BufRead + Send>, FileError>,
    selection: &Selection,
    server: &MySql,
    programs: &ClientPrograms<'_>,
) -> Result<(), BoxError> {
    let load_with = async |replacements: Replacements| {
        let (input, selection) = (open()?, selection.clone());
        feed(
            move |output| copy(input, &selection, &replacements, output),
            async |dump| Ok(programs.load(dump).await?),
        )
        .await
    };
    let replacements = Replacements::find(&selection.collations, server).await?;
    match load_with(replacements.clone()).await {
        // No collation of utf8mb4 ignores the case of ASCII letters alone, as those of latin1 do with UTF-8.
        Err(error) if !selection.latin1_tables.is_empty() && error.to_string().contains(DUPLICATE_KEY) => {
            tracing::warn!(
                "import: two names differ only beyond ASCII, as in Ü and ü, so names become case-sensitive"
            );
            load_with(replacements.with_binary_for_latin1()).await
        }
        loaded => loaded,
    }
}

/// Each statement keeps the number of its line, which the server's errors name.
fn copy(
    input: impl BufRead,
    selection: &Selection,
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
        if table.database.as_deref().unwrap_or(entry.database) != selection.database
            || is_onepods(&table.name)
        {
            return Ok(());
        }
        while output.line < entry.text.line {
            writeln!(output)?;
        }
        let name = &table.name;
        let table = quoted(name);
        match change {
            Change::Create(definition) => {
                write!(output, "CREATE TABLE {table}")?;
                definition.write(replacements, &mut output)?;
            }
            // IGNORE and REPLACE would hide that two names are the same for this server.
            Change::Insert(rows) => {
                write!(output, "INSERT INTO {table}")?;
                output.write_all(&latin1::correct(rows, name, selection))?;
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
