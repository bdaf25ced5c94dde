//! Ends the history records that the backup has left open. A virtual machine in a migration has two.

use one_objects::xml;
use onepod_os::error::BoxError;

use crate::FrontEnd;

/// Returns the statements.
pub(crate) async fn close(vm: i32, now: i64, front_end: FrontEnd<'_>) -> Result<Vec<String>, BoxError> {
    let open = format!("vid = {vm} AND etime = 0");
    let mut statements = Vec::new();
    for (sequence, body) in front_end.rows.select(["seq", "body"], "history", &open).await? {
        let body = xml::edit(&body, |history, edits| {
            edits.set(history, "ETIME", &now);
            if history.string("RSTIME") != "0" && history.string("RETIME") == "0" {
                edits.set(history, "RETIME", &now);
            }
        })?;
        let body = front_end.rows.literal(&body);
        statements.push(format!(
            "UPDATE history SET body = {body}, etime = {now} WHERE {open} AND seq = {sequence}"
        ));
    }
    Ok(statements)
}
