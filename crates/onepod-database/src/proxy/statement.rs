//! What follows when a statement of oned fails. Pure. Numbers are those of the error references of `MariaDB` and `MySQL`.

use mysql_async::ServerError;

use super::author::Author;
use crate::connection::mysql::code;
use crate::connection::wire::packet::{INIT_DB, QUERY};

/// The only errors of a write that reach oned: those that a user's values or oneadmin's columns can cause. With any other, oned
/// would acknowledge a write that the server could have stored. These are the classes of SQLSTATE for cardinality, data and constraints.
const VALUE_STATES: [&str; 3] = ["21", "22", "23"];
const VALUE_ERRORS: [u16; 15] = [
    1054, // a number such as nan is taken for a column
    1064, // syntax
    1109, // a column of a table that the statement does not name
    1110, // a column is named twice
    1111, // a function such as MAX is in the wrong place
    1118, // the row is too large
    1153, // the statement is too large
    1265, // a value is truncated
    1267, // collations do not fit
    1300, // an invalid character
    1301, // a function's result is too large
    1364, // a column without a default has no value
    1366, // a value does not fit its column
    3854, // MySQL: a text cannot be converted
    3988, // MySQL: a collation cannot be converted
];

/// States of the server that end by themselves, or by an administrator. A write or a lookup waits for that without a limit.
const PASSING_ERRORS: [u16; 19] = [
    3,    // a file cannot be written
    1021, // the disk is full
    1026, // the binary log cannot be written
    1030, // the storage engine has failed
    1047, // a node of Galera has no quorum
    1053, // the server shuts down
    1114, // the table is full
    1152, // the connection was aborted
    1180, // the commit has failed
    1205, // lock wait timeout
    1226, // the user's statements per hour
    1290, // read_only, as on a former primary
    1317, // the query was killed
    1792, // transactions are read-only
    1836, // the storage engine is read-only
    1927, // the connection was killed
    1969, // MariaDB: max_statement_time, as behind the lock of a backup
    3100, // MySQL: group replication has failed
    4031, // MySQL: the session was idle for too long
];

/// Missing privileges on a database, a table and a column. They have the SQLSTATE of a wrong statement.
const ACCESS_ERRORS: [u16; 3] = [1044, 1142, 1143];

/// How often a statement is sent, unless it waits without a limit.
const MAX_ATTEMPTS: u32 = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum StatementKind {
    /// A list, whose failure oned reports to its client, or a question to the server itself.
    Read,
    /// A read whose failure oned takes for a missing row, and then writes. In 7.4.0 it resets the counter of ids (`PoolSQL::allocate`,
    /// `AclManager`), drops ids from a list (`PoolSQL::exist`), skips the quota, capacity or lease of an object that seems to be gone
    /// (`PoolSQL::get`), forgets the VLANs in use (`BitMap`), and bootstraps a database in use (`SystemDB::check_db_version`).
    Lookup,
    /// A lookup by a name that any client can choose. After its failure oned accepts a name that is taken.
    Search,
    /// Changes the session, and is repeated on a new connection.
    Setting,
    /// Ties later statements to this connection. oned sends none (7.4.0).
    Transaction,
    /// oned checks its result.
    Schema,
    Write,
    /// Any other verb, such as `CALL` or `KILL`. Only oneadmin sends one, and it is not repeated.
    Other,
}

impl StatementKind {
    pub(super) fn of(payload: &[u8]) -> Self {
        let text = match payload {
            [QUERY, text @ ..] => text.trim_ascii_start(),
            [INIT_DB, ..] => return Self::Setting,
            _ => return Self::Read,
        };
        let word = text.split(|byte| !byte.is_ascii_alphabetic()).next();
        match word.unwrap_or_default().to_ascii_uppercase().as_slice() {
            b"SELECT" => Self::of_select(&String::from_utf8_lossy(text)),
            b"SHOW" => Self::Read,
            b"SET" | b"USE" => Self::Setting,
            b"BEGIN" | b"START" | b"LOCK" => Self::Transaction,
            b"CREATE" | b"ALTER" | b"DROP" => Self::Schema,
            b"INSERT" | b"REPLACE" | b"UPDATE" | b"DELETE" => Self::Write,
            _ => Self::Other,
        }
    }

    /// Only the words before the first and after the last quote count, because texts are those of users.
    fn of_select(text: &str) -> Self {
        let head = text.split('\'').next().unwrap_or_default();
        let tail = text.rsplit('\'').next().unwrap_or_default();
        let Some((columns, from)) = head.split_once(" FROM ") else {
            return Self::Read;
        };
        let is_of_server = from.split(' ').next().is_some_and(|table| table.contains('.'));
        let is_list = columns.contains("body") && (from.contains(" JOIN ") || tail.contains(" ORDER BY "));
        if is_of_server || is_list {
            Self::Read
        } else if from.contains(" name = ") {
            Self::Search
        } else {
            Self::Lookup
        }
    }

    /// Whether the whole answer is read before oned gets a part of it, because the server can fail after the first rows.
    pub(super) fn is_read_whole(self) -> bool {
        matches!(self, Self::Lookup | Self::Search)
    }

    pub(super) fn writes(self) -> bool {
        matches!(self, Self::Transaction | Self::Schema | Self::Write | Self::Other)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    /// oned gets the failure.
    Report,
    /// The statement is sent again, on a new connection.
    Repeat,
    /// The row that an `INSERT` has found may be that of an earlier attempt, or another one. Its values decide.
    ReadBack,
    Kill,
}

/// The failures of one statement.
#[derive(Debug)]
pub(super) struct Attempts<'a> {
    kind: StatementKind,
    statement: &'a [u8],
    failed: u32,
    /// Failures that count toward the limit.
    unexplained: u32,
}

impl<'a> Attempts<'a> {
    pub(super) fn new(kind: StatementKind, payload: &'a [u8]) -> Self {
        Self {
            kind,
            statement: payload.get(1..).unwrap_or_default(),
            failed: 0,
            unexplained: 0,
        }
    }

    pub(super) fn statement(&self) -> &[u8] {
        self.statement
    }

    /// Reads the whole statement, so it is asked only after a failure.
    pub(super) fn author(&self) -> Author {
        Author::of(self.statement)
    }

    /// `error` is `None` if the connection has ended without an answer.
    pub(super) fn judge(&mut self, error: Option<&ServerError>) -> Verdict {
        self.failed = self.failed.saturating_add(1);
        let is_passing = error.is_none_or(is_passing);
        match (self.kind, error) {
            (
                StatementKind::Write | StatementKind::Schema | StatementKind::Lookup | StatementKind::Search,
                _,
            ) if is_passing => Verdict::Repeat,
            (StatementKind::Write | StatementKind::Lookup, _) if self.author() == Author::Administrator => {
                Verdict::Report
            }
            (StatementKind::Write, Some(error)) if error.code == code::DUPLICATE_ENTRY && self.failed > 1 => {
                Verdict::ReadBack
            }
            (StatementKind::Write | StatementKind::Lookup, Some(error)) if is_about_values(error) => {
                Verdict::Report
            }
            (StatementKind::Lookup, Some(error)) if is_about_statement(error) => Verdict::Report,
            (StatementKind::Write | StatementKind::Lookup, _) => self.repeat_or(Verdict::Kill),
            // Users choose the filters of lists and the names of searches, so neither may end oned.
            (StatementKind::Search, Some(error)) if !is_about_values(error) => {
                self.repeat_or(Verdict::Report)
            }
            (kind, _) if is_passing && kind != StatementKind::Other => self.repeat_or(Verdict::Report),
            _ => Verdict::Report,
        }
    }

    fn repeat_or(&mut self, last: Verdict) -> Verdict {
        self.unexplained += 1;
        if self.unexplained < MAX_ATTEMPTS {
            Verdict::Repeat
        } else {
            last
        }
    }
}

pub(super) fn is_passing(error: &ServerError) -> bool {
    PASSING_ERRORS.contains(&error.code)
}

/// oned recognizes an empty database by a missing table, and oneadmin can send any query (`one.system.sqlquery`).
fn is_about_statement(error: &ServerError) -> bool {
    error.state.starts_with("42") && !ACCESS_ERRORS.contains(&error.code)
}

fn is_about_values(error: &ServerError) -> bool {
    VALUE_ERRORS.contains(&error.code) || VALUE_STATES.iter().any(|class| error.state.starts_with(class))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Fails with each of the errors in turn, and then with the last one for ever; 0 is no answer. `None` if it is repeated for ever.
    fn outcome(statement: &str, errors: &[(u16, &str)]) -> Option<Verdict> {
        let payload = [&[QUERY], statement.as_bytes()].concat();
        let mut attempts = Attempts::new(StatementKind::of(&payload), &payload);
        let errors = errors
            .iter()
            .chain(std::iter::repeat_n(errors.last().unwrap(), 20));
        errors
            .map(|(code, state)| {
                let error = ServerError {
                    code: *code,
                    message: String::new(),
                    state: (*state).to_owned(),
                };
                attempts.judge((*code != 0).then_some(&error))
            })
            .find(|verdict| *verdict != Verdict::Repeat)
    }

    #[test]
    fn only_errors_of_values_reach_oned_after_a_write() {
        for code in 1..=u16::MAX / 8 {
            let is_reported = outcome("UPDATE acl", &[(code, "HY000")]) == Some(Verdict::Report);
            assert_eq!(is_reported, VALUE_ERRORS.contains(&code), "{code}");
        }
        for (error, verdict) in [
            ((1062, "23000"), Some(Verdict::Report)),
            ((1406, "22001"), Some(Verdict::Report)),
            ((1969, "70100"), None),
            ((1290, "HY000"), None),
            ((0, ""), None),
            ((1142, "42000"), Some(Verdict::Kill)),
            ((1146, "42S02"), Some(Verdict::Kill)),
            ((1213, "40001"), Some(Verdict::Kill)),
        ] {
            assert_eq!(outcome("REPLACE INTO acl", &[error]), verdict, "{error:?}");
        }
    }

    #[test]
    fn no_error_of_an_administrators_statement_restarts_oned() {
        for code in 0..=u16::MAX / 8 {
            let errors = [(0, ""), (code, "HY000")];
            for statement in ["UPDATE typo SET a = 1", "SELECT user FROM `mysql`"] {
                assert!(
                    matches!(outcome(statement, &errors), None | Some(Verdict::Report)),
                    "{statement} {code}"
                );
            }
            for statement in ["", "KILL 1", "CALL typo()", "TRUNCATE typo"] {
                assert_eq!(
                    outcome(statement, &errors[1..]),
                    Some(Verdict::Report),
                    "{statement} {code}"
                );
            }
        }
    }

    #[test]
    fn no_list_restarts_oned_or_waits_for_ever() {
        for list in [
            "SELECT 1",
            "SELECT default_character_set_name FROM information_schema.SCHEMATA WHERE schema_name = 'one'",
            "SELECT short_body FROM vm_pool WHERE JSON_CONTAINS(body_json, 'x') ORDER BY oid DESC",
            "SELECT vm_monitoring.body FROM vm_monitoring INNER JOIN vm_pool WHERE vmid = oid",
        ] {
            for code in 0..=u16::MAX / 8 {
                assert_eq!(
                    outcome(list, &[(code, "HY000")]),
                    Some(Verdict::Report),
                    "{list} {code}"
                );
            }
        }
    }

    #[test]
    fn oned_takes_no_failure_of_the_server_for_a_missing_row() {
        for lookup in [
            "SELECT last_oid FROM pool_control WHERE tablename='vm_pool'",
            "SELECT body FROM user_quotas WHERE user_oid = 2",
            "SELECT oid FROM cluster_pool WHERE 1 order by 1 ASC",
            "SELECT map FROM network_vlan_bitmap WHERE id = 0",
            "SELECT version FROM db_versioning WHERE oid=(SELECT MAX(oid) FROM db_versioning)",
        ] {
            for (error, verdict) in [
                ((1969, "70100"), None),
                ((0, ""), None),
                ((1142, "42000"), Some(Verdict::Kill)),
                ((1194, "HY000"), Some(Verdict::Kill)),
                ((1146, "42S02"), Some(Verdict::Report)),
                ((1305, "42000"), Some(Verdict::Report)),
            ] {
                assert_eq!(outcome(lookup, &[error]), verdict, "{lookup} {error:?}");
            }
        }
    }

    #[test]
    fn a_search_waits_for_the_server_and_no_name_restarts_oned() {
        let search = "SELECT body FROM user_pool WHERE BINARY name = 'x ORDER BY y' AND uid = 2";
        for code in 0..=u16::MAX / 8 {
            let waits = code == 0 || PASSING_ERRORS.contains(&code);
            let verdict = (!waits).then_some(Verdict::Report);
            assert_eq!(outcome(search, &[(code, "HY000")]), verdict, "{code}");
        }
    }

    #[test]
    fn a_duplicate_after_a_lost_answer_is_read_back() {
        assert_eq!(
            outcome("INSERT INTO acl", &[(0, ""), (1062, "23000")]),
            Some(Verdict::ReadBack)
        );
    }

    #[test]
    fn oned_sees_why_it_cannot_create_a_table() {
        assert_eq!(outcome("CREATE TABLE", &[(1050, "42S01")]), Some(Verdict::Report));
    }
}
