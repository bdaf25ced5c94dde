//! The scripts that run as root on the old machine, and what their answers mean.

use onepod_database::zone::{MARK, Until};
use onepod_hosts::check::visit::IDENTITY;
use onepod_hosts::with_variables;
use onepod_prepare::move_record::{Record, Stage};
use serde::{Deserialize, Serialize};

use crate::decide::Old;

/// The short states of `onevm list` and `oneimage list` in which no driver works.
const AT_REST: [&str; 15] = [
    "pend", "hold", "runn", "poff", "stop", "susp", "unde", "unkn", "fail", "clfa", "done", "rdy", "used",
    "disa", "err",
];

/// What `facts.sh` has printed.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Facts {
    pub(crate) identity: String,
    /// The address at which the operator's ssh has arrived, and then all others.
    pub(crate) addresses: Vec<String>,
    /// A digest of `one_key`, which the servers of a Raft cluster share. `None` on a machine without a front-end.
    pub(crate) cloud: Option<String>,
    pub(crate) has_rsync: bool,
    pub(crate) is_running: bool,
    pub(crate) last_start: String,
    /// The id of the move that has stopped it.
    stopped_by: Option<String>,
    /// Whether systemd refuses to start its services.
    is_held: bool,
    /// The objects in an operation.
    pub(crate) busy: Vec<String>,
    /// Of a running server in a Raft cluster: its own id, and those and the names of the leaders.
    server: Option<String>,
    leaders: Vec<(String, String)>,
}

impl Facts {
    /// Ignores what login scripts print.
    pub(crate) fn parse(output: &str) -> Self {
        let mut facts = Self::default();
        for line in output.lines() {
            match line.split_whitespace().collect::<Vec<_>>()[..] {
                ["identity", ..] => line.clone_into(&mut facts.identity),
                ["address", address] => facts.addresses.push(address.to_owned()),
                ["cloud", digest, ..] => facts.cloud = Some(digest.to_owned()),
                ["rsync"] => facts.has_rsync = true,
                ["running"] => facts.is_running = true,
                ["started", time] => time.clone_into(&mut facts.last_start),
                ["stopped-by", id] => facts.stopped_by = Some(id.to_owned()),
                ["held"] => facts.is_held = true,
                [kind @ ("VM" | "image"), id, state] if !AT_REST.contains(&state) => {
                    facts.busy.push(format!("{kind} {id} ({state})"));
                }
                ["unlisted", command] => facts.busy.push(format!("whatever {command} fails to list")),
                ["server", id] => facts.server = Some(id.to_owned()),
                ["zone", id, name, "leader", ..] => facts.leaders.push((id.to_owned(), name.to_owned())),
                _ => {}
            }
        }
        facts
    }

    /// A follower's database can lag. Without any leader, no server takes writes.
    pub(crate) fn lost_leadership(&self) -> Option<String> {
        let own = self.server.as_ref()?;
        let (_, leader) = self.leaders.iter().find(|(id, _)| id != own)?;
        Some(format!(
            "the leader of the Raft cluster is {leader}: name that server's own address instead"
        ))
    }
}

/// `facts` are `None` if the machine has not answered.
pub(crate) fn judge(facts: Option<&Facts>, record: Option<&Record>) -> Old {
    let Some(facts) = facts else {
        return Old::Unreachable;
    };
    let is_bound = |record: &Record| record.stopped_at.is_some() || record.stage != Stage::Preparing;
    if record.is_some_and(|record| is_bound(record) && record.old_machine != facts.identity) {
        return Old::AnotherMachine;
    }
    if facts.is_held && facts.stopped_by.as_ref() != record.map(|record| &record.id) {
        return Old::StoppedByAnotherMove;
    }
    let has_run_since_import =
        record.is_some_and(|record| record.stage != Stage::Preparing && record.old_start != facts.last_start);
    if facts.is_running {
        Old::Running
    } else if facts.is_held && !has_run_since_import {
        Old::Held
    } else {
        Old::Idle
    }
}

pub(crate) fn facts_script() -> String {
    script(include_str!("old_machine/facts.sh"), &[("identity", IDENTITY)])
}

pub(crate) fn close_script(record: &Record) -> String {
    let mark = format!("{MARK} = \"{}\"", Until::NextStart);
    script(
        include_str!("old_machine/close.sh"),
        &[("move", &record.id), ("mark", &mark)],
    )
}

pub(crate) fn stop_script(record: &Record) -> String {
    script(include_str!("old_machine/stop.sh"), &[("move", &record.id)])
}

pub(crate) fn start_script(record: &Record) -> String {
    let no_mark = format!("{MARK} = \"\"");
    script(
        include_str!("old_machine/start.sh"),
        &[("move", &record.id), ("no_mark", &no_mark)],
    )
}

pub(crate) fn hosts_script(record: &Record) -> String {
    let list = |ids: &[i32]| ids.iter().map(i32::to_string).collect::<Vec<_>>().join(",");
    let (enabled, disabled) = (list(&record.enabled_hosts), list(&record.disabled_hosts));
    script(
        include_str!("old_machine/hosts.sh"),
        &[("enabled", &enabled), ("disabled", &disabled)],
    )
}

/// Nothing runs until the whole script has arrived.
fn script(body: &str, variables: &[(&str, &str)]) -> String {
    let common = with_variables(include_str!("old_machine/common.sh"), variables);
    format!("{common}{body}\nmain </dev/null\n")
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;

    use super::*;

    #[test]
    fn only_objects_in_an_operation_are_waited_for() {
        let facts =
            Facts::parse("Welcome\nVM 1 runn\nVM 2 prol\nimage 3 used\nimage 4 lock\nunlisted onevm\n");
        assert_eq!(
            facts.busy,
            ["VM 2 (prol)", "image 4 (lock)", "whatever onevm fails to list"]
        );
    }

    #[test]
    fn a_follower_names_its_leader() {
        let zone = "zone 0 one-1 follower 4 20 20 1 -1\nzone 1 one-2 leader 4 20 20 1 -1\n";
        let problem = |id| Facts::parse(&format!("server {id}\n{zone}")).lost_leadership();
        assert!(problem(0).unwrap().contains("is one-2"));
        assert_eq!(problem(1), None);
    }

    #[test]
    fn a_machine_is_held_only_by_this_move_and_since_the_import() {
        let mut record = Record::default();
        record.id = "a".to_owned();
        record.stage = Stage::Imported;
        record.old_machine = "identity old".to_owned();
        record.old_start = "1".to_owned();
        record.stopped_at = Some(Timestamp::UNIX_EPOCH);
        for (output, expected) in [
            ("identity old\nstarted 1\nstopped-by a\nheld", Old::Held),
            ("identity old\nstarted 2\nstopped-by a\nheld", Old::Idle),
            ("identity old\nstarted 1\nstopped-by a", Old::Idle),
            (
                "identity old\nstarted 1\nstopped-by a\nheld\nrunning",
                Old::Running,
            ),
            (
                "identity old\nstarted 1\nstopped-by b\nheld",
                Old::StoppedByAnotherMove,
            ),
            (
                "identity other\nstarted 1\nstopped-by a\nheld",
                Old::AnotherMachine,
            ),
        ] {
            assert_eq!(
                judge(Some(&Facts::parse(output)), Some(&record)),
                expected,
                "{output}"
            );
        }
    }
}
