//! What would act by itself during a move, or be cut off by it.

use onepod_os::error::BoxError;

use super::{Survey, named};

/// Pending and cloning, and active without being RUNNING or UNKNOWN.
const UNSETTLED: &str = "state IN (1, 10) OR (state = 3 AND lcm_state NOT IN (3, 16))";

pub(super) async fn findings(survey: &Survey<'_>) -> Result<Vec<String>, BoxError> {
    let mut findings = Vec::new();
    survey
        .tables
        .each("hook_pool", |id, hook| {
            let is = |path, value| hook.text_at(path).eq_ignore_ascii_case(value);
            if is("TEMPLATE/RESOURCE", "HOST") && is("TEMPLATE/STATE", "ERROR") {
                findings.push(format!(
                    "Hook {id} acts on hosts in the state ERROR, which a healthy host can enter during the move. \
                     If it fences hosts or moves guests, save `onehook show {id}` and run `onehook delete {id}` \
                     on the old machine. After the move, follow docs/dead-hosts.md."
                ));
            }
        })
        .await?;
    let busy = survey
        .tables
        .rows()
        .select(["oid", "''"], "vm_pool", UNSETTLED)
        .await?;
    if !busy.is_empty() {
        findings.push(format!(
            "Some guests are pending, in an operation or failed: {}. Before the old cloud stops, let \
             operations end, and run `onevm hold ID` on the old machine for a pending guest.",
            named("VM", busy.keys())
        ));
    }
    Ok(findings)
}
