//! The parts of the volume in which packages have files, and the rules for each.

use std::path::{Path, PathBuf};

use onepod_os::files::{self, FileError, mounts};
use onepod_os::paths::Paths;

use super::scan::Found;
use super::tree::Entry;

/// The manifest of a folder is in the folder: front-ends that share the folder may each have their own `.onepod`.
const MANIFEST: &str = ".onepod.manifest";
/// For the user's replaced files in a folder on another file system, from which they cannot be moved in one step.
const REPLACED: &str = ".onepod.replaced";
/// What the front-end itself writes. A package that has files there only gives their first content, such as whether each driver of
/// `OneForm` is enabled.
const STATE: [&str; 8] = [
    ".one",
    ".onepod",
    ".ssh",
    "backups",
    "datastores",
    "one.db",
    "oneform/drivers/.states",
    "vms",
];

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Part {
    Remotes,
    /// Another folder of `/var/lib/one`, such as `oneks`.
    Folder(PathBuf),
    /// The files directly in `/var/lib/one`.
    Home,
}

impl Part {
    /// The parts beside the remotes that the image has, and that can be written on the volume.
    pub(super) fn others(paths: &Paths) -> Result<Vec<Self>, FileError> {
        let names = files::names(&paths.pristine_data())?.into_iter();
        let folders = names
            .filter(|name| name != "remotes")
            .map(|name| Self::Folder(name.into()));
        let mut parts: Vec<Self> = folders.chain([Self::Home]).collect();
        parts.retain(|part| {
            let image = paths.pristine_data().join(part.path());
            let volume = paths.data().join(part.path());
            image.is_dir() && !image.is_symlink() && volume.is_dir() && mounts::is_writable(&volume)
        });
        Ok(parts)
    }

    /// Below `/var/lib/one`.
    pub(super) fn path(&self) -> &Path {
        match self {
            Self::Remotes => Path::new("remotes"),
            Self::Folder(name) => name,
            Self::Home => Path::new(""),
        }
    }

    pub(super) fn manifest(&self, paths: &Paths) -> PathBuf {
        match self {
            Self::Remotes => paths.remotes_manifest(),
            _ => paths.data().join(self.path()).join(MANIFEST),
        }
    }

    /// Where the user's files go that a release replaces, in a folder for each time.
    pub(super) fn replaced(&self, paths: &Paths) -> PathBuf {
        let volume = paths.data().join(self.path());
        match self {
            Self::Folder(_) if mounts::is_mount_point(&volume) || volume.is_symlink() => {
                volume.join(REPLACED)
            }
            _ => paths.replaced(),
        }
    }

    /// Whether an entry of the image, by its path in this part, is updated with the release.
    pub(super) fn includes(&self, path: &Path, found: &Found) -> bool {
        let is_other_part = *self == Self::Home && *found == Found::Other(Entry::Directory);
        let path = self.path().join(path);
        !is_other_part && !STATE.iter().any(|state| path.starts_with(state))
    }

    /// Whether the user's changes to a path stay in place. In the remotes, OpenNebula's packages treat `etc` and `hooks` as
    /// configuration. The other parts have no such division: the files of `OneKS` hold its settings beside its templates.
    pub(super) fn is_configuration(&self, path: &Path) -> bool {
        let is_below = |root: &&str| path != Path::new(root) && path.starts_with(root);
        *self != Self::Remotes || ["etc", "hooks"].iter().any(is_below)
    }
}
