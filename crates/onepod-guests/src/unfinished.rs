//! Drops the work that oned would take up again by itself, although it has ended since the backup. oned must not run.

use one_objects::plan;
use one_objects::vm::LcmState;
use onepod_os::error::BoxError;

use crate::FrontEnd;

pub(crate) async fn drop_all(front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    // When a host reports such a guest as gone, oned deletes its disks, or replaces the front-end's copy by what the host has left.
    // No lock prevents that (7.4.0, `trigger_monitor_poweroff`).
    let mut statements = Vec::new();
    for state in [LcmState::Shutdown, LcmState::ShutdownUndeploy] {
        statements.push(set_in_vms(
            "LCM_STATE",
            state.number(),
            LcmState::ShutdownPoweroff.number(),
        ));
    }
    // By default, the scheduler stops a guest to move it. It plans again for the virtual machines that are pending.
    statements.push(set_in_vms("RESCHED", 1, 0));
    let open_plans = format!("state IN {}", plan::State::sql_list(plan::State::is_open));
    let none = plan::State::None.number();
    for cluster in front_end
        .rows
        .select(["cid", "''"], "plan_pool", &open_plans)
        .await?
        .keys()
    {
        statements.push(format!(
            "UPDATE plan_pool SET state = {none}, body = '<PLAN><ID>{cluster}</ID><STATE>{none}</STATE></PLAN>' WHERE cid = {cluster}"
        ));
    }
    front_end.rows.commit(&statements).await?;
    // A backup job never runs again while it waits for a backup.
    front_end
        .rewrite("backupjob_pool", "TRUE", |job, edits| {
            edits.remove(job.all("BACKING_UP_VMS/ID"));
        })
        .await
}

/// The statement that changes a number which is a column and an element of both documents.
fn set_in_vms(name: &str, old: i32, new: i32) -> String {
    let documents = ["body", "short_body"]
        .map(|column| format!("{column} = REPLACE({column}, '<{name}>{old}<', '<{name}>{new}<')"));
    format!(
        "UPDATE vm_pool SET {name} = {new}, {} WHERE {name} = {old}",
        documents.join(", ")
    )
}
