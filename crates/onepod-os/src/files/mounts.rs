//! Mounts inside the pod's volumes, and the directories that a container runtime leaves behind for them: if the target of a
//! mount does not exist, the runtime creates it and its parents as root, on the volume below.
//!
//! Sources: `proc_pid_mountinfo(5)`; runc, `libcontainer/rootfs_linux.go` (`createMountpoint`).

use std::ffi::OsString;
use std::fs::{self, Metadata};
use std::os::unix::ffi::OsStringExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use rustix::fs::{Access, AtFlags, CWD, StatxAttributes, StatxFlags};

/// The mount points below a directory, without the directory itself.
pub fn below(directory: &Path) -> Vec<PathBuf> {
    let Ok(table) = fs::read("/proc/self/mountinfo") else {
        return Vec::new();
    };
    // The paths in the table contain no links.
    let directory = fs::canonicalize(directory).unwrap_or_else(|_| directory.to_owned());
    let mut found: Vec<PathBuf> = table
        .split(|byte| *byte == b'\n')
        .filter_map(|line| line.split(|byte| *byte == b' ').nth(4))
        .map(unescaped)
        .filter(|path| *path != directory && path.starts_with(&directory))
        .collect();
    found.sort_unstable();
    found.dedup();
    found
}

/// The mount points of Secrets and projected volumes of Kubernetes, and of single keys of them.
pub fn of_secrets() -> Vec<PathBuf> {
    let table = fs::read("/proc/self/mountinfo").unwrap_or_default();
    table
        .split(|byte| *byte == b'\n')
        .filter_map(secret_mount)
        .collect()
}

/// The kubelet gives each such volume a tmpfs of its own, and mounts it read-only. A `subPath` is below the folder `..TIME` of that
/// tmpfs. A ConfigMap is a folder on the node's file system, and runtimes hide parts of `/sys` below an empty tmpfs.
fn secret_mount(line: &[u8]) -> Option<PathBuf> {
    let fields: Vec<&[u8]> = line.split(|byte| *byte == b' ').collect();
    let [_, _, _, root, target, options, rest @ ..] = fields.as_slice() else {
        return None;
    };
    let kind = rest.iter().skip_while(|field| **field != b"-").nth(1)?;
    let is_volume = *root == b"/" || root.starts_with(b"/..");
    let is_secret = *kind == b"tmpfs" && is_volume && options.starts_with(b"ro");
    Some(unescaped(target)).filter(|target| is_secret && !target.starts_with("/sys"))
}

/// The path of a mount point. The table has spaces, tabs, newlines and backslashes as a backslash and three octal digits.
fn unescaped(field: &[u8]) -> PathBuf {
    let mut bytes = Vec::with_capacity(field.len());
    let mut rest = field;
    while let Some((first, behind)) = rest.split_first() {
        let digits = behind.get(..3).filter(|_| *first == b'\\');
        let escaped = digits
            .and_then(|digits| std::str::from_utf8(digits).ok())
            .and_then(|digits| u8::from_str_radix(digits, 8).ok());
        bytes.push(escaped.unwrap_or(*first));
        rest = behind.get(3..).filter(|_| escaped.is_some()).unwrap_or(behind);
    }
    PathBuf::from(OsString::from_vec(bytes))
}

/// Whether something is mounted at the path. This includes bind mounts of the same file system, which have the same device
/// number (Linux 5.8 and later; an older kernel still refuses to remove a mount point).
pub fn is_mount_point(path: &Path) -> bool {
    rustix::fs::statx(CWD, path, AtFlags::SYMLINK_NOFOLLOW, StatxFlags::BASIC_STATS)
        .is_ok_and(|found| found.stx_attributes.contains(StatxAttributes::MOUNT_ROOT))
}

/// Whether the directory is inside a mount other than the root file system, and not a mount point itself.
pub(crate) fn is_inside_mount(directory: &Path) -> bool {
    let mut above = directory
        .ancestors()
        .skip(1)
        .filter(|path| path.parent().is_some());
    !is_mount_point(directory) && above.any(is_mount_point)
}

/// Whether files can be created in the directory.
pub fn is_writable(directory: &Path) -> bool {
    rustix::fs::access(directory, Access::WRITE_OK | Access::EXEC_OK).is_ok()
}

/// Whether this is an empty file that a runtime created as the target of a mount.
pub(crate) fn is_placeholder(found: &Metadata) -> bool {
    found.is_file() && found.len() == 0 && is_roots(found.uid())
}

/// Whether the owner is root while onepod itself is not.
pub fn is_roots(owner: u32) -> bool {
    owner == 0 && !rustix::process::geteuid().is_root()
}

/// Whether a runtime created this directory for a mount that no longer exists: it belongs to root, is not writable, and contains
/// only such directories and placeholders.
pub fn is_leftover(directory: &Path) -> bool {
    fs::symlink_metadata(directory).is_ok_and(|found| found.is_dir())
        && !is_writable(directory)
        && !is_mount_point(directory)
        && below(directory).is_empty()
        && is_empty_tree(directory)
}

fn is_empty_tree(directory: &Path) -> bool {
    let Ok(found) = fs::symlink_metadata(directory) else {
        return false;
    };
    let Ok(mut entries) = fs::read_dir(directory) else {
        return false;
    };
    is_roots(found.uid())
        && entries.all(|entry| {
            entry.is_ok_and(|entry| match entry.metadata() {
                Ok(found) if found.is_dir() => is_empty_tree(&entry.path()),
                Ok(found) => is_placeholder(&found),
                Err(_) => false,
            })
        })
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;

    #[test]
    fn finds_mount_points() {
        let dir = TempDir::new().unwrap();
        assert!(is_mount_point(Path::new("/proc")));
        assert!(!is_mount_point(dir.path()));
        assert!(below(Path::new("/")).contains(&PathBuf::from("/proc")));
        assert_eq!(below(dir.path()), Vec::<PathBuf>::new());
    }

    #[test]
    fn tells_secrets_from_other_mounts() {
        for (mount, expected) in [
            ("/ /srv/token ro,relatime - tmpfs", Some("/srv/token")),
            (
                "/..2026_12_30.1/key /srv/key ro master:7 - tmpfs",
                Some("/srv/key"),
            ),
            (
                "/..2026_12_30.1/key//deleted /srv/key ro - tmpfs",
                Some("/srv/key"),
            ),
            (
                "/pods/1/volumes/kubernetes.io~configmap/a /srv/a ro - tmpfs",
                None,
            ),
            ("/ /srv/images ro - nfs4", None),
            ("/ /var/tmp rw,nosuid - tmpfs", None),
            ("/ /sys/firmware ro - tmpfs", None),
        ] {
            let found = secret_mount(format!("9 8 0:7 {mount} source rw").as_bytes());
            assert_eq!(found, expected.map(PathBuf::from), "{mount}");
        }
    }

    #[test]
    fn unescapes_the_paths_of_mount_points() {
        for (field, path) in [
            ("/var/lib/one", "/var/lib/one"),
            ("/a\\040b\\134c\\011", "/a b\\c\t"),
            ("/odd\\9", "/odd\\9"),
            ("/end\\04", "/end\\04"),
        ] {
            assert_eq!(unescaped(field.as_bytes()), Path::new(path), "{field:?}");
        }
    }

    #[test]
    fn a_directory_of_onepods_own_user_is_no_leftover() {
        let dir = TempDir::new().unwrap();
        fs::create_dir(dir.path().join("100")).unwrap();
        assert!(!is_leftover(dir.path()));
        assert!(!is_leftover(&dir.path().join("absent")));
    }
}
