//! What an administrator can do about an interrupted operation.
//!
//! `onevm recover` has three answers to the question how the operation ended (`LifeCycleManager::recover` and `retry`, the same in 7.0.2 and
//! 7.4.0). Which one is right depends on what the driver had done, and only the hypervisor or the storage knows that. Two traps:
//!
//! - The driver `ssh` deletes the target before it moves disks (`remotes/tm/ssh/mv`). If they had arrived, `--retry` deletes the only copy.
//! - `--retry` of a shutdown cuts the power, unless the virtual machine was to be terminated.

use onepod_status::{ObjectKind, OperationView};
use serde::Serialize;

use crate::operations::Details;

/// One way to continue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Advice {
    pub command: String,
    /// When it is the right one, if there are others, and what it does.
    pub effect: String,
}

pub fn of(operation: &OperationView, details: &Details) -> Vec<Advice> {
    let host = details.host.as_deref().unwrap_or("the new host");
    let state = operation.state.as_str();
    let choices = match operation.object {
        ObjectKind::Vm => choices("vm", &[state]),
        ObjectKind::Image if details.is_complete => choices("image", &[state]),
        ObjectKind::Image => choices("image", &[state, "incomplete"]),
        ObjectKind::Service => choices("service", &[state]),
    };
    let owner = details.owner.as_deref().unwrap_or_default();
    let advice = |(command, effect): (&str, &str)| Advice {
        command: command
            .replace("ID", &operation.id.to_string())
            .replace("OWNER", owner),
        effect: effect.replace("HOST", host),
    };
    choices.map(advice).collect()
}

/// The lines `COMMAND => EFFECT` of the first paragraph in `advice.txt` that fits one of these states.
fn choices(object: &str, states: &[&str]) -> impl Iterator<Item = (&'static str, &'static str)> + use<> {
    let found = include_str!("advice.txt").split("\n\n").find_map(|paragraph| {
        let (heading, lines) = paragraph.split_once('\n')?;
        let mut names = heading.strip_prefix(object)?.strip_prefix(": ")?.split(' ');
        names
            .any(|name| name == "*" || states.contains(&name))
            .then_some(lines)
    });
    found
        .unwrap_or_default()
        .lines()
        .filter_map(|line| line.split_once(" => "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn advice(object: ObjectKind, state: &str, is_complete: bool) -> Vec<Advice> {
        let details = Details {
            host: Some("kvm-2".to_owned()),
            is_complete,
            ..Details::default()
        };
        of(&OperationView::new(object, 7, state), &details)
    }

    fn commands(object: ObjectKind, state: &str, is_complete: bool) -> Vec<String> {
        let all = advice(object, state, is_complete).into_iter();
        all.map(|advice| advice.command).collect()
    }

    #[test]
    fn disks_that_have_arrived_are_not_moved_again() {
        let moves = advice(ObjectKind::Vm, "PROLOG_MIGRATE", false);
        assert_eq!(moves[0].command, "onevm recover --success 7");
        assert!(moves[0].effect.starts_with("if all its disks have arrived"));
        assert!(moves[1].effect.contains("Deletes what has arrived"), "{moves:?}");
    }

    #[test]
    fn images_with_files_are_not_deleted_at_once() {
        let locked = |is_complete| commands(ObjectKind::Image, "LOCKED", is_complete);
        assert_eq!(locked(false), ["oneimage delete --force 7"]);
        assert_eq!(locked(true)[0], "onedb change-body image --id 7 /IMAGE/STATE 1");
    }

    #[test]
    fn a_shutdown_does_not_cut_the_power() {
        for state in ["SHUTDOWN", "SHUTDOWN_POWEROFF", "SHUTDOWN_UNDEPLOY"] {
            let all = commands(ObjectKind::Vm, state, false);
            assert_eq!(all, ["onevm recover --failure 7"]);
        }
    }

    #[test]
    fn names_the_host() {
        let all = advice(ObjectKind::Vm, "MIGRATE", false);
        assert_eq!(all[0].effect, "if it runs on kvm-2: the migration is complete");
    }
}
