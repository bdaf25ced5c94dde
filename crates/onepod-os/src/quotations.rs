//! Removes the data that an error quotes. The status has no login, and programs quote their input: the client `mysql` repeats a statement
//! that the server has refused, with its rows, and the server names the value that it has refused.
//!
//! This works on finished messages, because earlier releases have stored theirs as text. The log and the termination message keep a program's
//! output. [`Log`](crate::log::Log) removes passwords and keys.

/// Each of these texts precedes the output of a program in a message.
const OUTPUT_MARKS: [&str; 2] = ["; its last line", "; the end of its log"];

/// The texts that follow the name of a program in a [`ToolError`](crate::process::tool::ToolError).
const FAILURE_MARKS: [&str; 2] = [" failed with ", " did not finish within "];

/// The errors of these programs name files, tables and servers, but never their content.
const PROGRAMS_WITHOUT_QUOTATIONS: [&str; 2] = ["restic", "mysqldump"];

/// How the clients of sqlite, and the libraries of onedb, begin a line with an error of the database.
const ERROR_PREFIXES: [&str; 4] = ["Parse error", "Runtime error", "SQLite3::", "Mysql2::Error"];

const SERVER_MARK: &str = "the server says: ";
const SERVER_CODE_MARK: &str = " (error ";
const OMITTED: &str = "(omitted)";

/// The errors of MariaDB and its client that quote only the names of tables, accounts and settings ("MariaDB Error Code Reference").
const CODES_WITHOUT_DATA: [u16; 21] = [
    1021, // the disk is full
    1030, // an error of the storage engine
    1044, // no access to the database
    1045, // no access for the user
    1049, // an unknown database
    1050, // the table exists
    1114, // the table is full
    1115, // an unknown character set
    1142, // no access to the table
    1146, // an unknown table
    1153, // the packet is too large
    1194, // the table has crashed
    1226, // a limit of the account
    1227, // a missing privilege
    1273, // an unknown collation
    1290, // an option of the server, such as --read-only
    1406, // a value is too long for its column
    2002, // no connection
    2003, // the same in MySQL's client
    2005, // an unknown host
    2026, // no TLS
];

/// `message` without the output of programs and without the values in a server's errors. Of a program's output, only the error of the
/// database remains, with its line in the dump. A second call changes nothing.
pub fn without_input(message: &str) -> String {
    let Some(start) = start_of_output(message) else {
        return without_server_values(message);
    };
    let (failure, output) = message.split_at(start);
    let failure = without_server_values(failure);
    match output.lines().rev().find_map(database_error) {
        Some(error) => format!("{failure}: {error}"),
        None => format!("{failure}; the log has its output"),
    }
}

/// An error of the database server as a part of a message, without the values that it quotes.
pub fn server_error(code: u16, message: &str) -> String {
    let message = without_values(Some(code), message);
    format!("{SERVER_MARK}{message}{SERVER_CODE_MARK}{code})")
}

/// The words of a database's error before its first quotation. A quotation can have any character, so its end cannot be found.
pub fn before_quotation(message: &str) -> String {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || " ,.;-_/()".contains(letter);
    match message.split_once(|letter| !is_plain(letter)) {
        Some((words, _)) => format!("{} {OMITTED}", words.trim_end()),
        None => message.to_owned(),
    }
}

/// Where the first output begins that may quote its program's input.
fn start_of_output(message: &str) -> Option<usize> {
    let marks = OUTPUT_MARKS.iter().flat_map(|mark| message.match_indices(mark));
    let mut starts: Vec<usize> = marks.map(|(start, _)| start).collect();
    starts.sort_unstable();
    let mut previous = 0;
    for start in starts {
        let program = message.get(previous..start).and_then(failed_program);
        if !program.is_some_and(|name| PROGRAMS_WITHOUT_QUOTATIONS.contains(&name)) {
            return Some(start);
        }
        previous = start;
    }
    None
}

/// The program whose failure `text` names last.
fn failed_program(text: &str) -> Option<&str> {
    let end = FAILURE_MARKS.iter().filter_map(|mark| text.rfind(mark)).max()?;
    text.get(..end)?.split_whitespace().next_back()
}

/// Recognizes a line such as `ERROR 1062 (23000) at line 7: Duplicate entry 'a' for key 'name'`, and returns it without its values.
fn database_error(line: &str) -> Option<String> {
    let (place, message) = line.trim().split_once(": ")?;
    let code = match place.split(' ').collect::<Vec<_>>()[..] {
        // The client itself cannot read the line.
        ["ERROR", "at", "line", _] => None,
        ["ERROR", code, _] | ["ERROR", code, _, "at", "line", _] => Some(code.parse().ok()?),
        _ if ERROR_PREFIXES.iter().any(|prefix| place.starts_with(prefix)) => None,
        _ => return None,
    };
    Some(format!("{place}: {}", without_values(code, message)))
}

/// Earlier releases have stored the whole message in [`server_error`], and may have cut off its end.
fn without_server_values(text: &str) -> String {
    let mut parts = text.split(SERVER_MARK);
    let mut kept = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        if let Some((message, end)) = part.rsplit_once(SERVER_CODE_MARK)
            && let Some((code, advice)) = end.split_once(')')
            && let Ok(code) = code.parse()
        {
            kept += &server_error(code, message);
            kept += advice;
        } else {
            kept += SERVER_MARK;
            kept += &before_quotation(part);
        }
    }
    kept
}

fn without_values(code: Option<u16>, message: &str) -> String {
    if code.is_some_and(|code| CODES_WITHOUT_DATA.contains(&code)) {
        message.to_owned()
    } else {
        before_quotation(message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_the_error_and_no_input() {
        #[derive(serde::Deserialize)]
        struct Case {
            message: String,
            shown: Option<String>,
        }
        cases::check(include_str!("quotations/messages.yaml"), |case: Case| {
            let shown = without_input(&case.message);
            assert_eq!(&shown, case.shown.as_ref().unwrap_or(&case.message));
            assert_eq!(without_input(&shown), shown);
        });
    }
}
