//! Reads monitord's log. Nothing else shows that a message has arrived, or why a host has failed: monitord never answers, and
//! passes no reason on to oned (7.4.0, `MonitorDriverProtocol.cc`).

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::time::Duration;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use onepod_os::paths::Paths;
use tokio::time::{Instant, sleep};

use super::Driver;
use crate::shell::printable;

/// How much of the log's end is read, in bytes.
const TAIL_LENGTH: u64 = 4 << 20;
/// The same for the loop, which reads it twice a minute.
const SHORT_TAIL_LENGTH: u64 = 256 << 10;

/// An older warning explains no lag. A host whose reports are ignored may send only one in minutes.
const MAX_COMPLAINT_AGE: Duration = Duration::from_mins(10);

/// For a message that was sent already.
const ARRIVAL_TIMEOUT: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// In characters.
const MAX_REASON_LENGTH: usize = 600;

pub(crate) const MESSAGE_PREFIX: &str = "onepod-host-check-";

/// A message that monitord does not know, and therefore logs.
pub(super) fn unique_message() -> String {
    format!("{MESSAGE_PREFIX}{:016x}", rand::random::<u64>())
}

pub(super) async fn has_received(message: &str, paths: &Paths) -> bool {
    let deadline = Instant::now() + ARRIVAL_TIMEOUT;
    while !tail(TAIL_LENGTH, paths).is_ok_and(|text| text.contains(message)) {
        if Instant::now() >= deadline {
            return false;
        }
        sleep(POLL_INTERVAL).await;
    }
    true
}

/// Why the monitoring of a host has failed last.
pub(super) fn failure(host: i32, paths: &Paths) -> String {
    let found = tail(TAIL_LENGTH, paths)
        .ok()
        .and_then(|text| last_failure(&text, host));
    found.unwrap_or_else(|| "monitord has logged no reason".to_owned())
}

/// monitord's last warning about a host, if it is recent.
pub(super) fn complaint(host: i32, paths: &Paths) -> Option<String> {
    let log = tail(SHORT_TAIL_LENGTH, paths).ok()?;
    let mut recent = complaints(&log, Timestamp::now() - MAX_COMPLAINT_AGE, &TimeZone::system());
    recent
        .find(|(id, _)| *id == host)
        .map(|(_, text)| printable(text.trim_end()))
}

pub(super) fn hosts_with_complaints(max_age: Duration, paths: &Paths) -> BTreeSet<i32> {
    let log = tail(SHORT_TAIL_LENGTH, paths).unwrap_or_default();
    let recent = complaints(&log, Timestamp::now() - max_age, &TimeZone::system());
    recent.map(|(id, _)| id).collect()
}

/// The warnings and errors that name a host, from the newest one back to that time.
fn complaints<'a>(
    log: &'a str,
    since: Timestamp,
    zone: &TimeZone,
) -> impl Iterator<Item = (i32, &'a str)> + use<'a> {
    let since = zone.to_datetime(since);
    let records = log.lines().rev().filter_map(|line| {
        let (time, record) = line.split_once(" [Z")?;
        let (_, text) = record
            .split_once("[W]: ")
            .or_else(|| record.split_once("[E]: "))?;
        Some((DateTime::strptime("%a %b %e %H:%M:%S %Y", time).ok()?, text))
    });
    records
        .take_while(move |(time, _)| *time >= since)
        .filter_map(|(_, text)| {
            let id = text.split_once(" host ")?.1.split([':', ' ']).next()?;
            Some((id.parse().ok()?, text))
        })
}

fn last_failure(log: &str, host: i32) -> Option<String> {
    let after = |mark: String| Some(log.rsplit_once(&mark)?.1);
    // While the driver retries, the reason is only in the record after the failed command.
    let attempts = [Driver::Kvm, Driver::Qemu].map(|driver| {
        let command = after(format!("/run_monitord_client {} {host} ", driver.name()))?;
        Some(command.split_once("[MDP]")?.1.split_once(": ")?.1)
    });
    let found = attempts
        .into_iter()
        .chain([after(format!(" host {host}: "))])
        .flatten();
    let latest = found.filter_map(|rest| Some((rest.len(), record(rest)?))).min();
    latest.map(|(_, reason)| reason)
}

/// The rest of the first record, on one line.
fn record(rest: &str) -> Option<String> {
    // The output of a probe goes on until the next record, which names the zone.
    let lines = rest.lines().take_while(|line| !line.contains(" [Z"));
    let reason = lines
        .flat_map(str::split_whitespace)
        .collect::<Vec<_>>()
        .join(" ");
    // A driver without a message writes a dash.
    (!["", "-"].contains(&&*reason)).then(|| reason.chars().take(MAX_REASON_LENGTH).collect())
}

fn tail(length: u64, paths: &Paths) -> io::Result<String> {
    let mut file = File::open(paths.log().join("monitor.log"))?;
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(length)))?;
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_last_failure_of_one_host() {
        let log = "12:00 [Z0][MDP][W]: Start monitor failed for host 1: earlier\n\
                   12:01 [Z0][MDP][W]: Start monitor failed for host 1: cannot load\n  sqlite3\n\
                   12:01 [Z0][MDP][W]: Start monitor failed for host 11: \n\
                   12:01 [Z0][HMM][E]: Unable to monitor host id: 11\n";
        assert_eq!(last_failure(log, 1).unwrap(), "cannot load sqlite3");
        assert_eq!(last_failure(log, 11), None);
        assert_eq!(last_failure(log, 2), None);
    }

    #[test]
    fn a_dash_is_no_reason() {
        let log = "12:01 [Z0][MDP][I]: Command execution failed (exit code: 42): /var/tmp/one/im/run_monitord_client qemu 2 b; fi\n\
                   12:01 [Z0][MDP][I]: Remote worker node files not found\n\
                   12:01 [Z0][MDP][W]: Start monitor failed for host 2: -\n";
        assert_eq!(
            last_failure(log, 2).unwrap(),
            "Remote worker node files not found"
        );
    }

    #[test]
    fn finds_the_recent_warnings_of_each_host() {
        let log = "Tue Jan  5 08:59:00 2027 [Z0][MDP][W]: Failed to monitor VM for host 3: earlier\n\
                   Tue Jan  5 09:00:05 2027 [Z0][HMM][W]: out of order message ignored for host 11\n\
                   Tue Jan  5 09:00:06 2027 [Z0][HMM][I]: Successfully monitored host 2\n\
                   Tue Jan  5 09:00:07 2027 [Z0][MDP][W]: Failed to monitor VM state for host 1: full\n  its second line\n";
        let (since, zone) = (
            "2027-01-05T08:00:00Z".parse().unwrap(),
            TimeZone::fixed(jiff::tz::offset(1)),
        );
        assert_eq!(
            complaints(log, since, &zone).collect::<Vec<_>>(),
            [
                (1, "Failed to monitor VM state for host 1: full"),
                (11, "out of order message ignored for host 11")
            ]
        );
    }

    #[test]
    fn finds_the_reason_while_the_driver_retries() {
        let log = "12:00 [Z0][MDP][W]: Start monitor failed for host 2: earlier\n\
                   12:01 [Z0][MDP][I]: Command execution failed (exit code: 1): /var/tmp/one/im/run_monitord_client qemu 2 b; fi\n\
                   12:01 [Z0][MDP][I]: Error executing a probe: cannot load sqlite3\n\
                   12:01 [Z0][MDP][I]: from probe_db.rb\n";
        assert_eq!(
            last_failure(log, 2).unwrap(),
            "Error executing a probe: cannot load sqlite3"
        );
    }
}
