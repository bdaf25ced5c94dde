//! With SQLite, oned reports success for changes that it could not store. A database server's proxy prevents that.

use one_xmlrpc::Call;
use onepod_os::files::space::Space;
use tokio::task::spawn_blocking;

use crate::call::{Failure, Parameters as _, code};
use crate::filter::Filter;

/// In bytes: half of the smallest reserve that images leave, and more than a change and its journal take.
const MIN_FREE_BYTES: u64 = 8 << 20;

/// Each transaction creates a journal.
const MIN_FREE_INODES: u64 = 16;

/// Refuses changes while the database's volume is full, except for the one that frees space.
pub(super) async fn expect_room(filter: &Filter, call: &Call) -> Result<(), Failure> {
    let Some(directory) = filter
        .config
        .sqlite_directory
        .clone()
        .filter(|_| call.method != "one.image.delete")
    else {
        return Ok(());
    };
    let space = spawn_blocking(move || Space::of(&directory)).await;
    if let Ok(Ok(Space { bytes, inodes, .. })) = space
        && (bytes.is_below(MIN_FREE_BYTES) || inodes.is_below(MIN_FREE_INODES))
    {
        // Only a user who has logged in learns of the volume.
        filter.caller(call.session()).await?;
        return Err(Failure::Refused {
            code: code::INTERNAL,
            message: "The front-end's volume is full, so nothing was changed. Delete an image, or ask an administrator to free space."
                .to_owned(),
        });
    }
    Ok(())
}
