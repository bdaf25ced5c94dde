//! Makes the next backup of a restored guest a full one.
//!
//! No comparison can prove that the database's chain of increments is whole: its owner may have deleted it since, or begun another one
//! with the same numbers. An increment on such a chain succeeds, and cannot be restored.

use std::collections::BTreeSet;

use one_objects::xml::{Edits, Node};
use onepod_database::ids::VMS;
use onepod_os::error::BoxError;

use crate::FrontEnd;
use crate::front_end::among;
use crate::vm::BACKUP_CONFIG;

pub(crate) async fn start_new_chains(vms: &BTreeSet<i32>, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    let has_chain = front_end.rows.body_contains("<LAST_INCREMENT_ID>");
    let condition = format!("{} AND {has_chain}", among(vms));
    front_end.rewrite(VMS, &condition, start_new_chain).await
}

/// As `onevm backup --reset` does. A merge of increments that no driver ends would also refuse all backups.
pub(crate) fn start_new_chain(vm: Node<'_>, edits: &mut Edits) {
    let Some(configuration) = vm.find(BACKUP_CONFIG) else {
        return;
    };
    for (name, value) in [
        ("LAST_INCREMENT_ID", "-1"),
        ("INCREMENTAL_BACKUP_ID", "-1"),
        ("ACTIVE_FLATTEN", "NO"),
    ] {
        if !["", value].contains(&configuration.string(name)) {
            edits.set(configuration, name, value);
        }
    }
}
