//! What must hold after each event.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};

use super::events::Event;
use super::guests::{self, Guest, poll};
use super::site::Site;
use crate::expect::expect_words;
use crate::release::Release;

/// Each guest has its marker, and only those of the fenced host have booted again.
pub(super) fn expect_same_guests(site: &Site<'_>, before: &BTreeMap<String, Guest>) -> Result<()> {
    let after = guests::running(site)?;
    ensure!(after.keys().eq(before.keys()), "{after:?} instead of {before:?}");
    for (old, new) in before.values().zip(after.values()) {
        let has_moved = site.is_fenced() && old.host == site.hosts.first.address;
        ensure!(
            old == new || has_moved && old.marker == new.marker,
            "{new:?} instead of {old:?}"
        );
    }
    Ok(())
}

/// The status agrees with the hosts and the repository, and names no problem that does not exist.
pub(super) fn expect_true_status(release: &Release, site: &Site<'_>, past: &[Event]) -> Result<()> {
    let mut since_fencing = past.iter().skip_while(|event| **event != Event::DeadHost);
    let problems = [
        ("Host 0 is fenced", site.is_fenced()),
        (
            "1 host not examined since the restore",
            since_fencing.any(|event| *event == Event::Restore),
        ),
    ];
    poll("a true status", || {
        let status = site.shell.run("kubectl opennebula status")?;
        expect_words(
            &status,
            &["4 running", &format!("{} on", site.live_hosts().count())],
        )?;
        for (problem, exists) in problems {
            ensure!(status.contains(problem) == exists, "{status}");
        }
        let mut findings = status.lines().skip(1).take_while(|line| !line.contains("Hosts:"));
        let is_true = |finding: &str| {
            finding.contains("No problems found")
                || finding.contains("could not start") && past.iter().any(|event| event.is_bad_upgrade())
                || problems.iter().any(|(problem, _)| finding.contains(problem))
        };
        ensure!(findings.all(is_true), "{status}");

        let report = &release.status()?["backup"];
        let drill = &report["last_drill"];
        ensure!(drill.is_object() || !past.contains(&Event::Drill), "{report}");
        ensure!(drill["problem"].is_null(), "{report}");
        let list = release.exec(&["onepod", "backup", "list"])?;
        let newest = list.lines().nth(1).unwrap_or_default();
        ensure!(
            report["snapshot"]
                .as_str()
                .is_some_and(|id| newest.contains(&id[..8])),
            "{report}\n{list}"
        );
        Ok(())
    })
}
