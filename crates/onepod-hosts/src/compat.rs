//! Items that only callers of earlier releases use.

use onepod_os::paths::Paths;
use onepod_settings::Settings;

use crate::join::{self, JoinError, NEXT_COMMAND, NodePackage};

/// The join script for a reader without the plugin.
pub fn script(
    package: &NodePackage,
    release: &str,
    public_keys: &[String],
    settings: &Settings,
    paths: &Paths,
) -> Result<String, JoinError> {
    join::script_before(NEXT_COMMAND, package, release, public_keys, settings, paths)
}
