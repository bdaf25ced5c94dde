//! Where hypervisors keep their copy of the remotes.
//!
//! Up to 7.4, `SCRIPTS_REMOTE_DIR` in oned.conf names the directory. 7.6 drops that key, and its node package creates two fixed
//! directories (`src/mad/ruby/HostSyncManager.rb`).

use oned_conf::Document;
use onepod_os::error::{BoxError, fail};
use onepod_os::paths::Paths;

const KEY: &str = "SCRIPTS_REMOTE_DIR";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Directories {
    /// The value of `SCRIPTS_REMOTE_DIR`.
    Configured(String),
    /// Those of the node package.
    Packaged,
}

impl Directories {
    pub(super) fn read(paths: &Paths) -> Result<Self, BoxError> {
        let [packaged, rendered] = [paths.pristine_etc().join("oned.conf"), paths.oned_conf()]
            .map(|path| crate::configuration(&path));
        Self::of(&packaged?, &rendered?)
    }

    /// The packaged file tells whether the release knows the key: a user's file can lack it, or still have it after an upgrade.
    fn of(packaged: &Document, rendered: &Document) -> Result<Self, BoxError> {
        let Some(default) = packaged.get(KEY) else {
            return Ok(Self::Packaged);
        };
        let directory = rendered.get(KEY).unwrap_or(default);
        if directory.trim_matches('/').is_empty() {
            return fail(format!("{KEY} in oned.conf must name a directory"));
        }
        Ok(Self::Configured(directory.into()))
    }

    pub(super) fn drivers(&self) -> &str {
        match self {
            Self::Configured(directory) => directory,
            Self::Packaged => "/var/lib/one-remotes",
        }
    }

    /// Since 7.0, the agent stores here what it was started with.
    pub(super) fn agent_config(&self) -> String {
        format!("{}/config", self.state().unwrap_or("/var/tmp/one_db"))
    }

    /// The directory for the state of the probes, if the node package must create it.
    pub(super) fn state(&self) -> Option<&'static str> {
        (*self == Self::Packaged).then_some("/var/lib/one-remotes-db")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_key_counts_only_in_a_release_that_has_it() {
        let default = "SCRIPTS_REMOTE_DIR=/var/tmp/one";
        let own = "SCRIPTS_REMOTE_DIR=/srv/one";
        for (packaged, rendered, expected) in [
            (default, own, Some("/srv/one")),
            (default, "", Some("/var/tmp/one")),
            (default, "SCRIPTS_REMOTE_DIR=/", None),
            ("", "", Some("/var/lib/one-remotes")),
            ("", own, Some("/var/lib/one-remotes")),
        ] {
            let parse = |text: &str| Document::parse(text.as_bytes()).unwrap();
            let found = Directories::of(&parse(packaged), &parse(rendered)).ok();
            assert_eq!(found.as_ref().map(Directories::drivers), expected, "{rendered}");
        }
    }
}
