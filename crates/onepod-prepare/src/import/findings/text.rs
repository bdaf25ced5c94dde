//! The objects whose text is encoded twice, which oned shows garbled once the database has moved.

use onepod_os::error::BoxError;
use onepod_os::format;

use super::{Finding, Survey, Topic};
use crate::import::mysqldump::latin1;

const USERS: &str = "user_pool";
const POOLS: [(&str, &str); 10] = [
    (USERS, "user"),
    ("group_pool", "group"),
    ("vm_pool", "VM"),
    ("template_pool", "template"),
    ("image_pool", "image"),
    ("network_pool", "network"),
    ("secgroup_pool", "security group"),
    ("datastore_pool", "datastore"),
    ("cluster_pool", "cluster"),
    ("document_pool", "document"),
];

pub(super) async fn findings(survey: &Survey<'_>) -> Result<Vec<Finding>, BoxError> {
    let mut garbled = Vec::new();
    let mut proper = 0;
    let mut locks_users_out = false;
    for (pool, kind) in POOLS {
        let visit = |id, body: &str| {
            let name = name_in(body);
            if let Some(meant) = latin1::repaired(name) {
                garbled.push(format!("{kind} {id} ({name:?} for {meant:?})"));
                locks_users_out |= pool == USERS;
            } else if latin1::repaired(body).is_some() {
                garbled.push(format!("{kind} {id}"));
            } else if !body.is_ascii() {
                proper += 1;
            }
        };
        survey.tables.each_body(pool, visit).await?;
    }
    if garbled.is_empty() {
        return Ok(Vec::new());
    }
    let remedy = if survey.source.dump.is_of_server() {
        "Add --repair-text, which corrects the imported copy and leaves the old database as it is"
    } else {
        "Correct these objects after the move"
    };
    let logins = if locks_users_out {
        " A user with such a name cannot log in."
    } else {
        ""
    };
    let text = format!(
        "Text is encoded twice in {}.{logins} {remedy}.",
        format::list(&garbled)
    );
    // Users also paste garbled text into single objects.
    let is_fault_of_database = locks_users_out || garbled.len() > proper;
    Ok(vec![
        if is_fault_of_database && survey.source.dump.is_of_server() {
            Finding::blocking(Topic::Text, text)
        } else {
            Finding::later(text)
        },
    ])
}

/// The object's own name comes before those of its parts. It is still escaped, which changes only ASCII.
fn name_in(body: &str) -> &str {
    let name = body
        .split_once("<NAME>")
        .and_then(|(_, rest)| rest.split_once("</NAME>"));
    name.map_or("", |(name, _)| name)
}
