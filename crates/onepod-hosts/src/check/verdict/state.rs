//! The verdicts of the check `state`: whether OpenNebula hears of a host and of its guests.

use onepod_os::format;

use super::{failed, ok, skipped};
use crate::check::lag::Lag;
use crate::check::probe::Facts;
use crate::check::{Outcome, Verdict};
use crate::{Host, HostState};

/// Only for a host that oned wrongly takes for monitored.
pub(crate) fn of_agent(facts: &Facts, host: &Host) -> Option<Verdict> {
    let problem = facts.failure("agent").filter(|_| host.state.is_monitored())?;
    Some(failed(
        format!("its monitoring agent {problem}"),
        "the front-end restarts it; if this lasts, see `onepod logs oned`",
    ))
}

/// `complaint` is monitord's last warning about the host.
pub(crate) fn of_lag(lag: &Lag, complaint: Option<String>, host: &Host) -> Verdict {
    let said = complaint.map_or_else(
        || "monitord has logged no reason".to_owned(),
        |complaint| format!("monitord's last warning was: {complaint}"),
    );
    failed(
        format!("{lag}; {said}"),
        format!(
            "the front-end restarts its agent once. If this lasts, correct what `onepod host check {}` finds, and run `onehost forceupdate {}`",
            host.name, host.id
        ),
    )
}

/// Without a complaint, one look cannot tell a lag from a change that is about to be reported.
pub(crate) fn of_lag_in_one_look(lag: &Lag, complaint: Option<String>, host: &Host) -> Verdict {
    Verdict {
        result: complaint.as_ref().map_or(Outcome::Warning, |_| Outcome::Failed),
        ..of_lag(lag, complaint, host)
    }
}

pub(crate) fn of_unmonitored(host: i32, guests: &[i32]) -> Verdict {
    let ids: Vec<String> = guests.iter().map(i32::to_string).collect();
    failed(
        format!(
            "it is offline, so nobody monitors or restarts VM {}, which OpenNebula counts as running",
            format::list(&ids)
        ),
        format!("run `onehost enable {host}`, which also lets a dead host be fenced"),
    )
}

pub(crate) fn of_evacuees(remarks: &str) -> Verdict {
    failed(
        format!("it has failed, and {remarks}"),
        "see docs/dead-hosts.md#locks-on-nfs",
    )
}

pub(crate) fn of_other_manager(manager: &str, name: &str) -> Verdict {
    failed(
        format!("another installation manages it: {manager}"),
        format!("to manage it here, run `onepod host take-over {name}`"),
    )
}

pub(crate) fn without_data() -> Verdict {
    Verdict {
        result: Outcome::Warning,
        ..failed(
            "no monitoring data since oned's start",
            "if this lasts for minutes, see the check monitoring-udp",
        )
    }
}

pub(crate) fn of_state(host: &Host, reason: impl FnOnce() -> String) -> Verdict {
    let retry = format!(
        "correct the cause; `onepod host add {}` then retries at once",
        host.name
    );
    match host.state {
        HostState::Monitored => ok("monitored"),
        HostState::Disabled => skipped("disabled by an operator"),
        HostState::Offline => skipped("set offline by an operator"),
        HostState::Init => failed(format!("no monitoring data yet: {}", reason()), retry),
        HostState::Error => failed(format!("error: {}", reason()), retry),
    }
}
