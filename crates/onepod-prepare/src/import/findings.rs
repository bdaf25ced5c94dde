//! What an operator must settle for a move. Each finding has its value or command, and none of them refuses an import.

use std::path::{Path, PathBuf};

use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::Settings;
use onepod_settings::extra_files::Place;

use super::configuration::Changes;
use super::source::Source;
use super::tables::Tables;

mod activity;
mod addresses;
mod datastores;
mod driver_settings;
mod dropped;
mod files;
mod hosts;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    DryRun,
    /// The cloud is down, and its files should be here.
    Imported,
}

pub(super) struct Survey<'a> {
    pub(super) phase: Phase,
    pub(super) source: &'a Source,
    pub(super) tables: &'a Tables,
    /// Has the imported keys, and the remotes that are the operator's own.
    pub(super) home: &'a Path,
    pub(super) settings: &'a Settings,
    pub(super) paths: &'a Paths,
    pub(super) tools: &'a Tools,
}

impl Survey<'_> {
    pub(super) async fn findings(&self, changes: &Changes) -> Vec<String> {
        let parts = [
            ("The hosts", hosts::findings(self).await),
            ("Hooks and operations", activity::findings(self).await),
            ("The datastores", datastores::findings(self).await),
            (
                "The files that the cloud uses",
                files::findings(self, changes).await,
            ),
            ("The drivers' settings", driver_settings::findings(self)),
            ("The old machine's addresses", addresses::findings(self).await),
            (
                "The features that this release lacks",
                dropped::findings(self).await,
            ),
        ];
        let found = parts.into_iter().flat_map(|(subject, found)| {
            found.unwrap_or_else(|error| vec![format!("{subject} could not be checked: {error}.")])
        });
        found.chain(changes.unsettled.iter().cloned()).collect()
    }

    fn in_pod(&self, path: &Path) -> PathBuf {
        self.paths.root().join(path.strip_prefix("/").unwrap_or(path))
    }

    /// Whether the front-end will have this file when it has started.
    fn will_have(&self, path: &Path) -> bool {
        let is_given = self.settings.extra_files().iter().any(|file| match &file.place {
            Place::Configuration(name) => Path::new("/etc/one").join(name).starts_with(path),
            Place::Remote(name) => Path::new("/var/lib/one/remotes").join(name).starts_with(path),
            Place::SshClient => false,
        });
        let is_in_home = |relative: &Path| {
            [self.home, &self.paths.pristine_data()]
                .iter()
                .any(|home| home.join(relative).exists())
        };
        is_given || self.in_pod(path).exists() || path.strip_prefix("/var/lib/one").is_ok_and(is_in_home)
    }
}

/// Such as `VM 1, 4`. An operator needs all of them.
fn named(kind: &str, ids: impl IntoIterator<Item = impl ToString>) -> String {
    let ids: Vec<_> = ids.into_iter().map(|id| id.to_string()).collect();
    format!("{kind} {}", ids.join(", "))
}
