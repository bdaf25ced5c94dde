//! Rules about VMs, and about the backup jobs that name them.

use std::collections::BTreeSet;

use one_xmlrpc::{Call, Value};

use crate::call::{Failure, Parameters as _, code};
use crate::caller::Caller;
use crate::oned::Oned;
use crate::template::Template;

const BACKUP_VMS: &str = "BACKUP_VMS";

/// `one.vm.chmod` has three permissions each for the owner, the group and others, and keeps those that are -1.
const SAME_PERMISSIONS: [Value; 9] = [const { Value::Int(-1) }; 9];

/// Has oned decide whether the session may manage the VM, by a call that needs this right and changes nothing.
pub(super) async fn expect_manageable(oned: &Oned, session: &str, vm: i64) -> Result<(), Failure> {
    let parameters = [&[Value::Int(vm)][..], &SAME_PERMISSIONS].concat();
    oned.ask("one.vm.chmod", session, &parameters).await.map(drop)
}

/// A caller adds to a job only VMs that it may manage. An id that is not in use is refused too: anybody's next VM can get it.
pub(super) async fn check_backup_job(oned: &Oned, call: &Call) -> Result<(), Failure> {
    let session = call.session();
    if Caller::ask(oned, session).await?.is_administrator() {
        return Ok(());
    }
    let is_new = call.verb() == "allocate";
    let template = Template::read(call.text(if is_new { 1 } else { 2 }))?;
    let mut added = BTreeSet::new();
    for (_, list) in template.singles.iter().filter(|(name, _)| name == BACKUP_VMS) {
        let invalid =
            || Failure::invalid("BACKUP_VMS must be ids of virtual machines, with commas between them.");
        added.extend(ids(list).ok_or_else(invalid)?);
    }
    if !is_new && !added.is_empty() {
        let job = oned.info("backupjob", session, call.int(1)).await?;
        for id in ids(job.text_at("TEMPLATE/BACKUP_VMS")).unwrap_or_default() {
            added.remove(&id);
        }
    }
    for vm in added {
        expect_manageable(oned, session, vm.into())
            .await
            .map_err(|failure| match failure {
                Failure::Refused { message, .. } => Failure::Refused {
                    code: code::AUTHORIZATION,
                    message: format!(
                        "Remove VM {vm} from BACKUP_VMS, or unlock it: it must exist, and you must be able to manage it. {message}"
                    ),
                },
                other => other,
            })?;
    }
    Ok(())
}

fn ids(list: &str) -> Option<Vec<i32>> {
    let items = list.split(',').map(str::trim).filter(|item| !item.is_empty());
    items
        .map(|item| item.parse().ok().filter(|id| *id >= 0))
        .collect()
}

/// Each term of a search, which for oned ends at its first blank, has a key or a value.
pub(super) fn check_search(call: &Call) -> Result<(), Failure> {
    const SEARCH: usize = 5;
    let is_blank = |character: char| character.is_ascii_whitespace() || character == '\x0b';
    let first_words = call.text(SEARCH).split('&');
    let mut first_words = first_words.filter_map(|term| term.split(is_blank).find(|word| !word.is_empty()));
    if first_words.any(|word| word.trim_matches('=').is_empty()) {
        return Err(Failure::invalid(
            "Each term of a search must be VALUE or KEY=VALUE, such as VM.NAME=web.",
        ));
    }
    Ok(())
}
