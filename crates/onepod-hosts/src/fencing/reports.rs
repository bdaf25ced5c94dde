//! The reports of a monitoring agent, which are the only sign of life of a host whose firewall drops ssh.

use std::time::Duration;

use jiff::Timestamp;
use one_objects::vm::LcmState;
use one_xmlrpc::Client;
use onepod_os::error::{BoxError, fail};
use onepod_os::paths::Paths;

use super::Attempt;
use super::guests::Guests;
use super::witnesses::Doubt;

/// monitord can store a report this long after it was sent.
const REPORT_DELAY: Duration = Duration::from_secs(5);
/// One report has all guests of a host, so a few of them show it.
const REPORTING_GUESTS: usize = 3;
/// The keys in `PROBES_PERIOD` whose reports oned shows, with their defaults.
const PERIODS: [(&str, u64); 2] = [("MONITOR_VM", 30), ("MONITOR_HOST", 120)];

/// By default, an agent reports its guests every 30 s, and its host only every two minutes.
pub(super) async fn expect_none(
    attempt: &Attempt<'_>,
    guests: &Guests,
    client: &Client,
) -> Result<(), BoxError> {
    let mut objects = vec![client.host_document(attempt.host).await?];
    for guest in guests
        .resident
        .iter()
        .filter(|guest| guest.state() == LcmState::Running)
        .take(REPORTING_GUESTS)
    {
        objects.push(client.vm_document(guest.id).await?);
    }
    let now = Timestamp::now();
    let silence = (now - attempt.silent_since.elapsed() + REPORT_DELAY).as_second()..=now.as_second();
    if objects
        .iter()
        .filter_map(|object| object.text_at("MONITORING/TIMESTAMP").parse().ok())
        .any(|time| silence.contains(&time))
    {
        return fail(Doubt::heard("monitord", "its agent reports"));
    }
    Ok(())
}

/// A warning if this silence can pass between two reports.
pub fn gap_between_reports(silence: Duration, paths: &Paths) -> Result<Option<String>, BoxError> {
    let file = crate::configuration(&paths.monitord_conf())?;
    let [guests, host] = PERIODS.map(|(key, default)| {
        file.get_in("PROBES_PERIOD", key)
            .and_then(|text| text.parse().ok())
            .unwrap_or(default)
    });
    let period = guests.min(host);
    let longest = silence.saturating_sub(2 * REPORT_DELAY).as_secs();
    Ok((period > longest).then(|| {
        format!(
            "The agents report only every {period} s, so a running host whose firewall drops all ssh can be fenced. \
             Set config.monitord.PROBES_PERIOD/MONITOR_VM to at most {longest}, or raise fencing.silenceSeconds."
        )
    }))
}

#[test]
fn warns_if_no_report_must_fall_into_the_silence() {
    let root = tempfile::tempdir().unwrap();
    let paths = Paths::new(root.path());
    std::fs::create_dir_all(paths.monitord_conf().parent().unwrap()).unwrap();
    for (seconds, periods, warns) in [
        (60, "STATE_VM = 600", false),
        (30, "STATE_VM = 5", true),
        (60, "MONITOR_VM = 50", false),
        (60, "MONITOR_VM = 60", true),
        (60, "MONITOR_VM = 600, MONITOR_HOST = 30", false),
    ] {
        std::fs::write(paths.monitord_conf(), format!("PROBES_PERIOD = [ {periods} ]\n")).unwrap();
        let warning = gap_between_reports(Duration::from_secs(seconds), &paths).unwrap();
        assert_eq!(warning.is_some(), warns, "{seconds} s with {periods}");
    }
}
