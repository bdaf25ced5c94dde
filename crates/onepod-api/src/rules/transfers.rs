//! Actions after which the transfer driver copies a VM's disks to the front-end. That driver refuses a copy that does not fit, but only
//! when the guest has been shut down.

use one_objects::datastore::COPYING_DRIVERS;
use one_objects::vm::LcmState;
use one_objects::xml::Element;
use one_xmlrpc::Call;
use onepod_os::files::space;
use tokio::task::spawn_blocking;

use crate::call::{Failure, Parameters as _, code};
use crate::filter::Filter;

/// In these states, oned's `terminate` deletes the folder without saving persistent disks (`DispatchManager::terminate`). A VM in the
/// other failures has never run.
const FAILURES_AFTER_A_BOOT: [LcmState; 12] = [
    LcmState::BootMigrateFailure,
    LcmState::BootStoppedFailure,
    LcmState::BootUndeployFailure,
    LcmState::EpilogFailure,
    LcmState::EpilogStopFailure,
    LcmState::EpilogUndeployFailure,
    LcmState::PrologMigrateFailure,
    LcmState::PrologMigratePoweroffFailure,
    LcmState::PrologMigrateSuspendFailure,
    LcmState::PrologMigrateUnknownFailure,
    LcmState::PrologResumeFailure,
    LcmState::PrologUndeployFailure,
];

/// `one.vm.action` begins no transfer to a full volume, and discards no changes of a persistent image.
pub(super) async fn check_action(filter: &Filter, call: &Call) -> Result<(), Failure> {
    let (action, id) = (call.text(1).trim_end_matches("-hard"), call.int(2));
    if !["terminate", "undeploy", "stop"].contains(&action) {
        return Ok(());
    }
    let vm = match filter.oned.info("vm", call.session(), id).await {
        // oned gives the action its own refusal.
        Err(Failure::Refused { .. }) => return Ok(()),
        vm => vm?,
    };
    let Some(history) = vm.children_at("HISTORY_RECORDS").last() else {
        return Ok(());
    };
    let saves_a_disk = vm.children_at("TEMPLATE").iter().any(is_persistent_disk);
    if !COPYING_DRIVERS.contains(&history.text_at("TM_MAD")) || (action == "terminate" && !saves_a_disk) {
        return Ok(());
    }
    let refusal = |message| {
        Err(Failure::Refused {
            code: code::ACTION,
            message,
        })
    };
    let state = vm.number::<LcmState>("LCM_STATE");
    if action == "terminate" && state.is_some_and(|state| FAILURES_AFTER_A_BOOT.contains(&state)) {
        return refusal(format!(
            "VM {id} has failed, and terminating it now would lose the changes of its persistent images. An administrator continues \
             with `onevm recover --retry {id}`, or gives the changes up with `onevm recover --delete {id}`."
        ));
    }
    // A termination writes to the datastores of its images, and can free space.
    if action != "terminate" && is_full(filter, history.text_at("DS_ID")).await {
        return refusal(format!(
            "The front-end's volume is full, so VM {id} stays as it is. Power it off instead, or ask an administrator to free space."
        ));
    }
    Ok(())
}

/// The driver reports a volume that cannot be measured.
async fn is_full(filter: &Filter, datastore: &str) -> bool {
    let (directory, paths) = (
        filter.config.datastores.join(datastore),
        filter.config.paths.clone(),
    );
    matches!(
        spawn_blocking(move || space::room(&directory, &paths)).await,
        Ok(Ok(0))
    )
}

fn is_persistent_disk(attribute: &Element) -> bool {
    attribute.name == "DISK" && attribute.text_at("SAVE").eq_ignore_ascii_case("YES")
}
