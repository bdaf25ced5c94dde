//! Removes uploads of the web interface from `/var/tmp`. `FireEdge` stores a file there, oned copies it to a datastore, and neither
//! removes it (7.4.0, `routes/api/image/functions.js`). `image/fireedge/uploads.cjs` removes failed uploads, unless their pod was lost.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use jiff::{SignedDuration, Timestamp};
use one_objects::image::State;
use one_xmlrpc::{Endpoint, Object, Pool, fields};
use onepod_os::error::BoxError;
use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;
use onepod_settings::auth;
use tokio::task::spawn_blocking;

mod check;
mod contents;
mod datastore;
pub mod new_image;
mod packing;
pub mod receive;

#[doc(hidden)]
pub use crate::compat::clean;

/// An upload that has not become an image stays this long after its last change.
const ABANDONED_AFTER: SignedDuration = SignedDuration::from_hours(24);

/// `image/fireedge/uploads.cjs` adds this suffix to the name of a file until the file is complete.
const PARTIAL_SUFFIX: &str = ".onepod-partial";

/// A partial file may belong to a front-end that shares the volume, and that ends a stalled upload after 5 minutes. The rest of this
/// time allows for the clock and the caches of a file server.
const PARTIAL_ABANDONED_AFTER: SignedDuration = SignedDuration::from_mins(15);

fields! {
    mod image {
        ID = "ID",
        STATE = "STATE",
        PATH = "PATH",
        SOURCE = "SOURCE",
        REGTIME = "REGTIME",
    }
}

const IMAGES: Pool = Pool::images(image::PATHS);

/// What images do with a file; of several, the greatest counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Usage {
    Unused,
    Copied,
    Needed,
}

#[derive(Debug)]
struct Upload {
    /// In seconds since 1970.
    changed: i64,
    is_partial: bool,
    usage: Usage,
}

impl Upload {
    /// Notes an image that was created from this path.
    fn used_by(&mut self, state: State, registered: i64) {
        let usage = match state {
            _ if state.is_operation() => Usage::Needed,
            // An older image is the copy of another file of this name.
            _ if registered < self.changed => Usage::Unused,
            State::Error => Usage::Unused,
            _ => Usage::Copied,
        };
        self.usage = self.usage.max(usage);
    }

    fn reason_to_remove(&self, now: i64) -> Option<&'static str> {
        match self.usage {
            Usage::Copied => Some("it is in a datastore"),
            Usage::Unused if self.is_partial && now - self.changed >= PARTIAL_ABANDONED_AFTER.as_secs() => {
                Some("its upload was interrupted")
            }
            Usage::Unused if now - self.changed >= ABANDONED_AFTER.as_secs() => {
                Some("it has not become an image within a day")
            }
            Usage::Unused | Usage::Needed => None,
        }
    }
}

pub async fn remove_unused(oned: &Endpoint, paths: &Paths) -> Result<(), BoxError> {
    let directory = paths.uploads();
    // The directory may be on a network, and removing a large file takes seconds.
    let mut uploads = spawn_blocking(move || find(&directory)).await??;
    if uploads.is_empty() {
        return Ok(());
    }
    let visit = |image: &Object| {
        if let Some(upload) = image
            .get(image::PATH)
            .and_then(|path| uploads.get_mut(Path::new(path)))
        {
            upload.used_by(
                image.parse(image::STATE).unwrap_or(State::Error),
                image.parse(image::REGTIME).unwrap_or(0),
            );
        }
        // The file is the image itself.
        if let Some(upload) = image
            .get(image::SOURCE)
            .and_then(|path| uploads.get_mut(Path::new(path)))
        {
            upload.usage = Usage::Needed;
        }
    };
    let client = auth::log_in(oned, None, paths).await?;
    client.objects(&IMAGES, visit).await?;
    for (path, upload) in uploads {
        if let Some(reason) = upload.reason_to_remove(Timestamp::now().as_second()) {
            tracing::info!("uploads: removing {}: {reason}", path.display());
            spawn_blocking(move || files::remove(&path)).await??;
        }
    }
    Ok(())
}

/// The files with a name as `FireEdge` gives it: 32 hexadecimal digits, with or without [`PARTIAL_SUFFIX`].
fn find(directory: &Path) -> Result<BTreeMap<PathBuf, Upload>, FileError> {
    let is_upload = |name: &String| {
        let name = name.strip_suffix(PARTIAL_SUFFIX).unwrap_or(name);
        name.len() == 32 && name.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
    };
    let upload = |name: String| {
        let is_partial = name.ends_with(PARTIAL_SUFFIX);
        let path = directory.join(name);
        let changed = path
            .symlink_metadata()
            .ok()
            .filter(std::fs::Metadata::is_file)?
            .ctime();
        Some((
            path,
            Upload {
                changed,
                is_partial,
                usage: Usage::Unused,
            },
        ))
    };
    Ok(files::names(directory)?
        .into_iter()
        .filter(is_upload)
        .filter_map(upload)
        .collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_partial_file_is_abandoned_within_minutes() {
        let digits = "a".repeat(32);
        for (name, minutes, is_removed) in [
            (format!("{digits}.onepod-partial"), 15, true),
            (format!("{digits}.onepod-partial"), 14, false),
            ("own.onepod-partial".to_owned(), 15, false),
            (digits, 15, false),
        ] {
            let directory = tempfile::tempdir().unwrap();
            std::fs::File::create(directory.path().join(&name)).unwrap();
            let upload = find(directory.path()).unwrap().into_values().next();
            let reason = upload.and_then(|upload| upload.reason_to_remove(upload.changed + minutes * 60));
            assert_eq!(reason.is_some(), is_removed, "{name} after {minutes} minutes");
        }
    }

    #[test]
    fn an_upload_stays_while_somebody_may_need_it() {
        const DAY: i64 = 86_400;
        let cases = [
            (&[(State::Ready, 0)][..], 1, true),
            (&[(State::Ready, -1)], 1, false),
            (&[(State::Locked, 0), (State::Ready, 0)], DAY, false),
            (&[(State::Error, 0)], 1, false),
            (&[(State::Error, 0)], DAY, true),
            (&[], DAY - 1, false),
            (&[], DAY, true),
        ];
        for (images, now, is_removed) in cases {
            let mut upload = Upload {
                changed: 0,
                is_partial: false,
                usage: Usage::Unused,
            };
            for (state, registered) in images {
                upload.used_by(*state, *registered);
            }
            assert_eq!(
                upload.reason_to_remove(now).is_some(),
                is_removed,
                "{images:?} at {now}"
            );
        }
    }
}
