//! The administrator's decisions that need no restart of oned.

use jiff::Timestamp;
use one_objects::vm::Recovery;
use one_xmlrpc::Argument::Int;
use one_xmlrpc::Client;
use onepod_os::error::{BoxError, fail};

use crate::examine::conclude;
use crate::record::Record;
use crate::step::Step;
use crate::{FrontEnd, history};

/// Stops reporting and protecting these guests.
pub async fn dismiss(ids: &[i32], front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    let _lock = Record::lock(front_end.paths).await?;
    let mut record = Record::load(front_end).await?.unwrap_or_default();
    for id in ids.iter().filter(|id| !record.unverified.contains(id)) {
        record.difference(*id)?;
    }
    record.dismissed.extend(ids);
    conclude(&mut record, front_end).await
}

/// Terminates virtual machines whose guests are gone, in the database alone.
pub async fn remove(ids: &[i32], oned: &Client, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    let _lock = Record::lock(front_end.paths).await?;
    let mut record = Record::load(front_end).await?.unwrap_or_default();
    for id in ids {
        if Step::of(record.difference(*id)?, &record) != Step::Remove {
            return fail(format!(
                "the guest of VM {id} may still exist, so nothing was removed: see `onepod recover`"
            ));
        }
    }
    for id in ids {
        oned.execute("one.vm.unlock", &[Int(*id)]).await?;
        oned.vm_recover(*id, Recovery::DeleteDb).await?;
        let statements = history::close(*id, Timestamp::now().as_second(), front_end).await?;
        front_end.rows.commit(&statements).await?;
    }
    conclude(&mut record, front_end).await
}
