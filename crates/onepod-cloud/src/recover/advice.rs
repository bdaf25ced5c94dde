//! What an administrator can do about an interrupted operation.
//!
//! `onevm recover` has three answers to the question how the operation ended (`LifeCycleManager::recover` and `retry`, the same in 7.0.2 and
//! 7.4.0). Which one is right depends on what the driver had done, and only the hypervisor or the storage knows that. `--retry` of a
//! shutdown cuts the power, unless the virtual machine was to be terminated.

use const_format::formatcp;
use one_objects::vm::{self, LcmState};
use one_objects::{image, service};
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
    let choices = match operation.object {
        ObjectKind::Vm => vm(&operation.state),
        ObjectKind::Image => image(&operation.state, details.is_complete),
        ObjectKind::Service => service(&operation.state),
    };
    let owner = details.owner.as_deref().unwrap_or_default();
    let advice = |(command, effect): &(&str, &str)| Advice {
        command: command
            .replace("ID", &operation.id.to_string())
            .replace("OWNER", owner),
        effect: effect.replace("HOST", host),
    };
    choices.iter().map(advice).collect()
}

/// Commands with their effects. `ID` and `OWNER` in a command, and `HOST` in an effect, stand for those of the operation.
type Choices = &'static [(&'static str, &'static str)];

const FAILURE: &str = "onevm recover --failure ID";
const RETRY: &str = "onevm recover --retry ID";
const SUCCESS: &str = "onevm recover --success ID";

const GIVE_UP: Choices = &[(FAILURE, "gives the operation up. Then repeat it")];

fn vm(state: &str) -> Choices {
    if vm::State::named(state) == Some(vm::State::Cloning) {
        return &[(
            "onevm recover --delete ID",
            "deletes it, because it waits for an image that will never be complete. Then delete the image",
        )];
    }
    LcmState::named(state).map_or(GIVE_UP, active_vm)
}

fn active_vm(state: LcmState) -> Choices {
    match state {
        LcmState::Unknown => &[
            (
                "onevm resched ID",
                "if HOST is powered off, and the system datastore is shared: starts it on another host",
            ),
            (
                "onevm recover --recreate ID",
                "if HOST is powered off, and the system datastore is not shared: starts it with new disks. Loses what it has written there",
            ),
        ],
        LcmState::Prolog | LcmState::PrologMigrateUnknown => {
            &[(RETRY, "copies its disks again, and starts it")]
        }
        LcmState::PrologMigrate
        | LcmState::PrologMigratePoweroff
        | LcmState::PrologMigrateSuspend
        | LcmState::PrologResume
        | LcmState::PrologUndeploy
        | LcmState::EpilogStop
        | LcmState::EpilogUndeploy => &[
            (SUCCESS, "if all its disks have arrived: continues with them"),
            (RETRY, "if they are still at the old place: moves them again"),
        ],
        LcmState::Boot
        | LcmState::BootUnknown
        | LcmState::BootPoweroff
        | LcmState::BootSuspended
        | LcmState::BootStopped
        | LcmState::BootUndeploy
        | LcmState::BootMigrate => &[(
            RETRY,
            "starts it on HOST. If it runs there, OpenNebula notices that by itself",
        )],
        LcmState::Migrate => &[
            (SUCCESS, "if it runs on HOST: the migration is complete"),
            (FAILURE, "if it still runs on the host before: it stays there"),
        ],
        LcmState::SaveStop | LcmState::SaveSuspend | LcmState::SaveMigrate => &[
            (SUCCESS, "if its memory is saved: continues"),
            (RETRY, "if it still runs: saves its memory again"),
        ],
        LcmState::Shutdown | LcmState::ShutdownPoweroff | LcmState::ShutdownUndeploy => &[(
            FAILURE,
            "if it still runs: shows it as running. Then shut it down again; --retry can cut its power",
        )],
        LcmState::Epilog => &[(RETRY, "saves its persistent disks again, and deletes it")],
        LcmState::Hotplug => &[
            (SUCCESS, "if the hypervisor shows the disk in it: the disk stays"),
            (FAILURE, "if not: removes the disk from it"),
        ],
        LcmState::HotplugNic => &[
            (
                SUCCESS,
                "if the hypervisor shows the network card in it: the card stays",
            ),
            (FAILURE, "if not: removes the card from it"),
        ],
        LcmState::CleanupResubmit | LcmState::CleanupDelete => &[(
            SUCCESS,
            "continues. Files and a machine may be left on its last host",
        )],
        _ => GIVE_UP,
    }
}

fn image(state: &str, is_complete: bool) -> Choices {
    match (image::State::named(state), is_complete) {
        (Some(image::State::Delete), _) => &[("oneimage delete ID", "deletes it again")],
        (Some(image::State::Clone), _) => &[(
            "oneimage show ID",
            "it can be used again when its copy is deleted",
        )],
        (_, false) => &[(
            "oneimage delete --force ID",
            "deletes the incomplete image. Then create it again",
        )],
        (_, true) => &[
            (
                formatcp!(
                    "onedb change-body image --id ID /IMAGE/STATE {}",
                    image::State::Ready.number()
                ),
                "if it was complete before, for example when a snapshot was deleted: it can be used again",
            ),
            (
                "oneimage delete --force ID",
                "if a disk was being saved to it: deletes it. Then save the disk again",
            ),
        ],
    }
}

fn service(state: &str) -> Choices {
    match service::State::named(state) {
        Some(service::State::Pending) => &[("oneflow recover ID", "creates its virtual machines")],
        _ => &[(
            "oneflow chown ID OWNER",
            "when it runs: gives its owner the virtual machines that OneFlow has created as serveradmin",
        )],
    }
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
        assert!(moves[1].effect.contains("still at the old place"), "{moves:?}");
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
