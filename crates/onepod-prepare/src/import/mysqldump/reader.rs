//! Reads the statements of a dump, knows the database of each, and notices a dump that is cut short or reports an error.

use std::io::{self, BufRead, ErrorKind};

use super::script::{Part, Script, Text};
use super::statement::Statement;
use crate::import::feed::CopyError;

/// The first comment of a dump, and the last one.
const FIRST_COMMENTS: [&str; 2] = ["MySQL dump", "MariaDB dump"];
const LAST_COMMENT: &str = "Dump completed";

/// The most of a message or statement that an error quotes, in characters.
const MAX_QUOTED: usize = 200;

/// What a dump says about its own end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Ending {
    /// Nothing, as with `--compact`.
    Unmarked,
    /// There was a header, so a footer must follow.
    Expected,
    Seen,
}

#[derive(Debug)]
pub(super) struct Entry<'a> {
    /// The one that was selected last. Empty if the dump has not named it.
    pub(super) database: &'a str,
    pub(super) text: &'a Text,
    pub(super) statement: Statement<'a>,
}

/// Calls `visit` with each statement. The input can be several dumps in a row.
pub(super) fn read(
    input: impl BufRead,
    mut visit: impl FnMut(Entry<'_>) -> Result<(), CopyError>,
) -> Result<Ending, CopyError> {
    let mut script = Script::new(input);
    let mut database = String::new();
    let mut ending = Ending::Unmarked;
    while let Some(part) = script.next().map_err(|error| unreadable(&error))? {
        match part {
            Part::Message(message) => check_message(&message)?,
            Part::Comment(comment) if FIRST_COMMENTS.iter().any(|first| comment.starts_with(first)) => {
                if ending == Ending::Expected {
                    return Err(cut_short("another dump begins before its end"));
                }
                ending = Ending::Expected;
            }
            Part::Comment(comment) if comment.starts_with(LAST_COMMENT) => ending = Ending::Seen,
            // A dump of one database has no USE.
            Part::Comment(comment) if comment.starts_with("Host: ") => {
                if let Some((_, name)) = comment.split_once(" Database:") {
                    name.trim().clone_into(&mut database);
                }
            }
            Part::Comment(_) => {}
            Part::Statement(text) => match Statement::parse(&text) {
                Statement::Use(name) => database = name,
                Statement::Header => ending = Ending::Expected,
                Statement::Footer => ending = Ending::Seen,
                statement => visit(Entry {
                    database: &database,
                    text: &text,
                    statement,
                })?,
            },
        }
    }
    match ending {
        Ending::Expected => Err(cut_short("its last lines are missing")),
        ending => Ok(ending),
    }
}

/// Warnings do no harm, and neither does the error about tablespaces that every user without the privilege PROCESS gets.
pub(in crate::import) fn check_message(message: &str) -> Result<(), CopyError> {
    let text = message.to_ascii_lowercase();
    let is_error = ["error", "couldn't"].iter().any(|word| text.contains(word));
    if !is_error || text.contains("tablespaces") {
        return Ok(());
    }
    let quoted: String = message.chars().take(MAX_QUOTED).collect();
    Err(CopyError::Source(format!(
        "the dump contains an error of the program that made it, \"{quoted}\": fix that, and dump the database again"
    )))
}

pub(super) fn cut_short(sign: &str) -> CopyError {
    CopyError::Source(format!(
        "the dump is cut short: {sign}. Copy it again, or check the free space and dump the database again"
    ))
}

fn unreadable(error: &io::Error) -> CopyError {
    match error.kind() {
        ErrorKind::UnexpectedEof => cut_short("it ends within a statement or a compressed block"),
        _ => CopyError::unreadable(error),
    }
}
