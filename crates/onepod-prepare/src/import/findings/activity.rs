//! What would act by itself during a move, or be cut off by it.

use one_objects::vm::{LcmState, State};
use onepod_os::elsewhere::{HOLD_VM, SAVE_AND_DELETE_HOOK};
use onepod_os::error::BoxError;

use super::{Finding, Survey, Topic, named};

/// The condition for the machines that oned would go on with by itself, or that have failed.
fn unsettled() -> String {
    format!(
        "state IN {} OR (state = {} AND lcm_state NOT IN {})",
        State::sql_list(|state| matches!(state, State::Pending | State::Cloning)),
        State::Active.number(),
        LcmState::sql_list(LcmState::may_be_running)
    )
}

pub(super) async fn findings(survey: &Survey<'_>) -> Result<Vec<Finding>, BoxError> {
    let mut findings = Vec::new();
    survey
        .tables
        .each("hook_pool", |id, hook| {
            let is = |path, value| hook.text_at(path).eq_ignore_ascii_case(value);
            let (name, command) = (hook.text_at("NAME"), hook.text_at("TEMPLATE/COMMAND"));
            // Its arguments can have the password of a BMC.
            let command = command.split_whitespace().next().unwrap_or_default();
            if is("TEMPLATE/RESOURCE", "HOST") && is("TEMPLATE/STATE", "ERROR") {
                findings.push(Finding::blocking(Topic::Hooks, format!(
                    "Hook {id} ({name:?}) runs {command:?} for hosts in the state ERROR, which a healthy host can enter during the move. \
                     If it fences hosts or moves guests, save {}. After the move, follow docs/dead-hosts.md.", SAVE_AND_DELETE_HOOK.fill(&[&id, &id])
                )));
            }
        })
        .await?;
    let busy = survey
        .tables
        .rows()
        .select(["oid", "''"], "vm_pool", &unsettled())
        .await?;
    if !busy.is_empty() {
        findings.push(Finding::later(format!(
            "Some guests are pending, in an operation or failed: {}. Before the old cloud stops, let \
             operations end, and run {HOLD_VM} for a pending guest.",
            named("VM", busy.keys())
        )));
    }
    Ok(findings)
}
