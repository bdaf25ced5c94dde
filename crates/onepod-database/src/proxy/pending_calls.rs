//! Recognizes a statement of oneadmin that has the form of oned's own, by the call that waits for it.
//!
//! At its default level, oned logs each call before it runs, with the beginning of its arguments, and again with its result
//! (7.0.2 to 7.4.0, `RequestLogger.cc`).

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::Path;
use std::time::Duration;

use onepod_os::paths::Paths;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

/// 7.4 has 20 bytes, of which three are dots.
const LOGGED_BYTES: usize = 17;

/// The call is a few seconds old.
const TAIL_BYTES: u64 = 2 << 20;

/// A call that only begins like the statement, and succeeds, has ended after this time.
const CONFIRMATION_TIME: Duration = Duration::from_millis(500);

/// Whether a call of `one.system.sql` or `one.system.sqlquery` waits for this statement.
pub(super) async fn has_caller(statement: &[u8]) -> bool {
    let look = async || {
        let log = spawn_blocking(|| tail(&Paths::new("/").log().join("oned.log"))).await;
        callers(&log.ok().and_then(Result::ok).unwrap_or_default(), statement)
    };
    let first = look().await;
    if first.is_empty() {
        return false;
    }
    sleep(CONFIRMATION_TIME).await;
    !look().await.is_disjoint(&first)
}

fn tail(log: &Path) -> io::Result<String> {
    let mut file = File::open(log)?;
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(TAIL_BYTES)))?;
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// The request numbers of oneadmin's calls that have this statement and no result yet.
fn callers(log: &str, statement: &[u8]) -> BTreeSet<String> {
    let beginning = String::from_utf8_lossy(statement.get(..LOGGED_BYTES).unwrap_or(statement));
    let argument = beginning.lines().next().unwrap_or_default();
    let this_run = log
        .rsplit("[ONE][I]: Starting OpenNebula")
        .next()
        .unwrap_or_default();
    let mut pending = BTreeSet::new();
    for (request, event) in this_run.lines().filter_map(sql_call) {
        // 7.0 has a comma and a quote before the first argument.
        let arguments = event
            .strip_prefix("invoked ")
            .unwrap_or_default()
            .trim_start_matches(", \"");
        if arguments.starts_with(argument) {
            pending.insert(request.to_owned());
        } else {
            pending.remove(request);
        }
    }
    pending
}

/// The request number, and the text after the method's name.
fn sql_call(line: &str) -> Option<(&str, &str)> {
    let (request, rest) = line.split_once("]: ")?.1.strip_prefix("Req:")?.split_once(' ')?;
    let (method, event) = rest
        .strip_prefix("UID:0 ")?
        .split_once("one.")?
        .1
        .split_once(' ')?;
    ["system.sql", "system.sqlquery"]
        .contains(&method)
        .then_some((request, event))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_unanswered_call_of_oneadmin_counts() {
        let call = "date [Z0][ReM][D]: Req:64 UID:0 IP:127.0.0.1 one.system.sql invoked , \"DELETE FROM vm_pool ...\", false\n";
        for (log, is_found) in [
            (call.to_owned(), true),
            (call.replace("sql ", "sqlquery "), true),
            (
                call.replace(", \"DELETE FROM vm_pool ", "DELETE FROM vm_po"),
                true,
            ),
            (call.replace("UID:0", "UID:2"), false),
            (call.replace("vm_pool", "history"), false),
            (
                format!("{call}date [Z0][ReM][D]: Req:64 UID:0 one.system.sql result SUCCESS, 0\n"),
                false,
            ),
            (
                format!("{call}date [Z0][ONE][I]: Starting OpenNebula 7.4.0\n"),
                false,
            ),
            (
                format!("date [Z0][ReM][E]: Req:8 UID:2 one.vm.rename result FAILURE {call}"),
                false,
            ),
        ] {
            let found = callers(&log, b"DELETE FROM vm_pool WHERE oid = 7");
            assert_eq!(found.contains("64"), is_found, "{log}");
        }
    }
}
