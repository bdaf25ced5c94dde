//! Finds the folder of a front-end's datastores, for the installed release and for the new one.

use std::path::{Path, PathBuf};

use onepod_database::local_files::{self, DEFAULT_LOCATION, LOCATION_KEY};
use onepod_settings::overrides::Overrides;

use super::upgrade::Upgrade;
use super::workload::Workload;

/// Where oned of this front-end has its datastores: by a mounted oned.conf, by the overrides, or by default.
pub(super) fn datastore_location(upgrade: &Upgrade<'_>, front_end: &Workload) -> PathBuf {
    let content = |path: &str| upgrade.file(front_end, Path::new(path))?.value;
    let mounted =
        content("/etc/one/oned.conf").and_then(|text| local_files::location_in(text.as_bytes()).ok());
    let overridden = || {
        let overrides = Overrides::parse(&content(&upgrade.value(front_end, "ONEPOD_CONFIG")?)?).ok()?;
        overrides.text("oned", LOCATION_KEY).map(PathBuf::from)
    };
    mounted
        .or_else(overridden)
        .unwrap_or_else(|| DEFAULT_LOCATION.into())
        .components()
        .collect()
}
