//! The verdicts on the paths from a host to the front-end and to other hosts.

use jiff::SignedDuration;
use onepod_os::format;

use super::{SshFailure, failed, join, ok, skipped};
use crate::NO_ADDRESS;
use crate::check::probe::Facts;
use crate::check::{FrontEnd, Outcome, Target, Verdict};
use crate::guard::OTHER_FRONT_END;

/// In seconds.
const MAX_CLOCK_DIFFERENCE: i64 = 60;

pub(super) fn ssh_to_front_end(facts: &Facts, name: &str, front_end: &FrontEnd) -> Verdict {
    match (facts.get("ssh-to-front-end"), &front_end.ssh) {
        (Ok(_), _) => ok(&front_end.hostname),
        (Err(error), None) => failed(error, NO_ADDRESS),
        (Err(OTHER_FRONT_END), Some((address, port))) => failed(
            OTHER_FRONT_END,
            format!(
                "stop that front-end, or lead TCP port {port} of {address} to this one. Until then, disks stay on the host"
            ),
        ),
        (Err(error), Some((address, port))) => match SshFailure::of(error) {
            SshFailure::Silence | SshFailure::Connection => {
                let path = allow(&format!("TCP port {port} of {address}"));
                failed(
                    error,
                    format!("{path}. A host that is not registered also needs the current join script"),
                )
            }
            SshFailure::Login => failed(
                error,
                format!("allow agent forwarding in the host's sshd, and {}", join(name)),
            ),
            SshFailure::HostKey | SshFailure::Name => failed(error, join(name)),
        },
    }
}

pub(super) fn ssh_to_hosts(facts: &Facts, target: &Target) -> Verdict {
    if target.peers.is_empty() {
        return skipped("its cluster has no other monitored host");
    }
    for peer in &target.peers {
        for (probe, from, to) in [("to", &target.name, peer), ("from", peer, &target.name)] {
            let Err(error) = facts.get(&format!("{probe} {peer}")) else {
                continue;
            };
            let remedy = match SshFailure::of(error) {
                SshFailure::HostKey => {
                    format!(
                        "if {to} was reinstalled, run `onepod host forget-key {to}`, which runs `ssh-keygen -R {to}` as oneadmin on {from} and on all other hosts"
                    )
                }
                SshFailure::Login => {
                    format!(
                        "allow agent forwarding in the sshd of {from}, and {}",
                        join(&to.0)
                    )
                }
                SshFailure::Name => format!("add {to} to your DNS, or to /etc/hosts on {from}"),
                SshFailure::Silence | SshFailure::Connection => {
                    format!("allow TCP port 22 from {from} to {to}")
                }
            };
            return failed(format!("from {from} to {to}: {error}"), remedy);
        }
    }
    let peers: Vec<String> = target.peers.iter().map(ToString::to_string).collect();
    ok(format!("to and from {}", peers.join(", ")))
}

pub(super) fn migration(facts: &Facts, target: &Target) -> Verdict {
    let logins = ssh_to_hosts(facts, target);
    match logins.result {
        Outcome::Failed => return skipped("needs ssh-to-hosts"),
        Outcome::Skipped => return logins,
        Outcome::Ok | Outcome::Warning => {}
    }
    let mut verdict = ok(format!("ports and names, {}", logins.detail));
    for peer in &target.peers {
        for (probe, from, to) in [("to", &target.name, peer), ("from", peer, &target.name)] {
            match facts.get(&format!("migration {probe} {peer}")) {
                Ok(_) => {}
                Err(error) if error.starts_with("cannot listen") => verdict = skipped(error),
                Err(error) => {
                    let remedy = format!(
                        "allow TCP ports 49152 to 49215 from {from} to {to}, and let {from} resolve what `virsh hostname` prints on {to}"
                    );
                    return failed(format!("from {from} to {to}: {error}"), remedy);
                }
            }
        }
    }
    verdict
}

pub(super) fn monitoring(fact: Result<&str, &str>, protocol: &str, front_end: &FrontEnd) -> Verdict {
    let is_auto = front_end.monitor_address == "auto";
    let address = if is_auto {
        "the source of the ssh connection"
    } else {
        &front_end.monitor_address
    };
    let path = format!("{protocol} port {} of {address}", front_end.monitor_port);
    match fact {
        Ok(_) => ok(path),
        Err(error) if is_auto => failed(format!("{path}: {error}"), NO_ADDRESS),
        Err(error) => failed(format!("{path}: {error}"), allow(&path)),
    }
}

pub(super) fn monitoring_udp(facts: &Facts, target: &Target, front_end: &FrontEnd) -> Verdict {
    let small = monitoring(facts.get("monitoring-udp"), "UDP", front_end);
    if small.result != Outcome::Ok {
        return small;
    }
    if !front_end.logs_messages {
        return skipped("needs monitord's log with LOG/DEBUG_LEVEL 2 or more");
    }
    if facts.failure("monitoring-large").is_none() {
        return small;
    }
    let member = target
        .registered
        .as_ref()
        .and_then(|host| front_end.members.get(&host.id));
    // The reports of a host without guests fit into one packet.
    let has_guests = member.is_some_and(|member| !member.vms.is_empty());
    Verdict {
        result: if has_guests {
            Outcome::Failed
        } else {
            Outcome::Warning
        },
        ..failed(
            format!(
                "{}: a message of several packets is lost, as the reports of guests are",
                small.detail
            ),
            "let fragments of IP packets pass firewalls, the load balancer and the cluster's network plugin",
        )
    }
}

/// A warning if the host's clock is wrong. monitord orders a host's reports by that clock, and ignores them when it goes back.
pub(super) fn clock(facts: &Facts) -> Option<Verdict> {
    let seconds = |name| facts.get(name).ok()?.split('.').next()?.parse::<i64>().ok();
    let ahead = seconds("clock")?.checked_sub(seconds("logged-in")?)?;
    let difference = ahead
        .checked_abs()
        .filter(|seconds| *seconds > MAX_CLOCK_DIFFERENCE)?;
    Some(Verdict {
        result: Outcome::Warning,
        ..failed(
            format!(
                "its clock is {} {} the front-end's, and monitord ignores reports after a clock has gone back",
                format::span(SignedDuration::from_secs(difference)),
                if ahead > 0 { "ahead of" } else { "behind" }
            ),
            "synchronize both clocks with NTP. The front-end restarts the host's monitoring if that is needed",
        )
    })
}

pub(super) fn onegate(facts: &Facts, front_end: &FrontEnd) -> Verdict {
    match (&front_end.onegate, facts.get("onegate")) {
        (None, _) => skipped("ONEGATE_ENDPOINT names no address for hosts"),
        (Some(url), Ok(_)) => ok(url.to_string()),
        (Some(url), Err(error))
            if front_end.ssh.as_ref().is_some_and(|(address, _)| {
                url.host()
                    .is_none_or(|host| host.trim_matches(['[', ']']) != address)
            }) =>
        {
            failed(
                format!("{url}: {error}"),
                format!(
                    "this is not the front-end's address: remove config.oned.ONEGATE_ENDPOINT, or {}",
                    allow(&url.to_string())
                ),
            )
        }
        (Some(url), Err(error)) => failed(
            format!("{url}: {error}"),
            format!("{}, and see onegate in `onepod status`", allow(&url.to_string())),
        ),
    }
}

fn allow(destination: &str) -> String {
    format!("let the host reach {destination} in firewalls, the load balancer and networkPolicy.hypervisors")
}
