//! The vendor's migration to 7.0 reads the labels of groups from a file of the old Sunstone, which no image has.

use std::path::Path;

use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;

pub(crate) const VIEWS: &str = "sunstone-views.yaml";

/// Puts the file of an imported `/etc/one` among the files for the volume.
pub(crate) fn keep(configuration: &Path, volume: &Path) -> Result<(), FileError> {
    copy(configuration, &volume.join(".onepod"))
}

/// Gives the migration the kept file, unless the user has given it one. The next start fills `/etc/one` again.
pub(super) fn provide(paths: &Paths) -> Result<(), FileError> {
    copy(&paths.own_data(), &paths.etc_one())
}

/// The file of an earlier import may be another cloud's.
pub(crate) fn forget(paths: &Paths) -> Result<(), FileError> {
    files::remove(&paths.own_data().join(VIEWS))
}

fn copy(from: &Path, to: &Path) -> Result<(), FileError> {
    let Some(content) = files::read(&from.join(VIEWS))?.filter(|_| !to.join(VIEWS).exists()) else {
        return Ok(());
    };
    files::directory(to, 0o700)?;
    files::write(&to.join(VIEWS), &content, 0o600)
}
