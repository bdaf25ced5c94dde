//! What an operator must settle for a move. Each finding has its value or command, and none of them refuses an
//! `onepod import`.

use std::path::{Path, PathBuf};

use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::Settings;
use onepod_settings::extra_files::Place;

use super::configuration::Changes;
use super::source::Source;
use super::tables::Tables;
use super::{Finding, Topic};

mod activity;
mod addresses;
pub(super) mod datastores;
mod driver_settings;
mod dropped;
mod files;
pub(super) mod hosts;
pub(super) mod old_machine;
mod own_volumes;
mod text;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    DryRun,
    /// A dry run for `onepod move`, which settles some findings itself, and shows values apart from the texts.
    Check,
    /// The cloud is down, and its files should be here.
    Imported,
}

pub(super) struct Survey<'a> {
    pub(super) phase: Phase,
    pub(super) source: &'a Source,
    pub(super) tables: &'a Tables,
    /// Has the imported keys, and the remotes that are the operator's own.
    pub(super) home: &'a Path,
    /// Where the pod can log in to the old machine, if that is known.
    pub(super) old_address: Option<&'a str>,
    /// What the operator wants copied besides the datastores that need it.
    pub(super) extra_folders: &'a [PathBuf],
    pub(super) settings: &'a Settings,
    pub(super) paths: &'a Paths,
    pub(super) tools: &'a Tools,
}

impl Survey<'_> {
    pub(super) async fn findings(&self, changes: &Changes) -> Vec<Finding> {
        let parts = [
            ("The hosts", Topic::Hosts, hosts::findings(self).await),
            (
                "Hooks and operations",
                Topic::Hooks,
                activity::findings(self).await,
            ),
            (
                "The datastores",
                Topic::Datastores,
                datastores::findings(self).await,
            ),
            (
                "The files that the cloud uses",
                Topic::Files,
                files::findings(self, changes).await,
            ),
            (
                "The drivers' settings",
                Topic::Drivers,
                driver_settings::findings(self),
            ),
            (
                "Your drivers and hooks",
                Topic::Drivers,
                own_volumes::findings(self),
            ),
            (
                "The old machine's addresses",
                Topic::Settings,
                addresses::findings(self).await,
            ),
            (
                "The features that this release lacks",
                Topic::Drivers,
                dropped::findings(self).await,
            ),
            ("The encoding of names", Topic::Text, text::findings(self).await),
        ];
        let found = parts.into_iter().flat_map(|(subject, topic, found)| {
            found.unwrap_or_else(|error| {
                vec![Finding::blocking(
                    topic,
                    format!("{subject} could not be checked: {error}."),
                )]
            })
        });
        let left_out = changes.unsettled.iter().map(|text| {
            if changes.essential.contains(text) {
                Finding::blocking(Topic::Settings, text)
            } else {
                Finding::later(text)
            }
        });
        found.chain(left_out).collect()
    }

    /// Whether the value `files` has this path below the remotes.
    fn is_given_remote(&self, path: &str) -> bool {
        let mut given = self.settings.extra_files().iter();
        given.any(|file| file.place == Place::Remote(path.into()))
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
