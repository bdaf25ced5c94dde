//! File operations for the rest of onepod: atomic writes, the right mode from the start, errors with the path and the next step.
//!
//! This module decides nothing about which files exist or what they contain.

use std::ffi::OsStr;
use std::fs::{self, DirBuilder, File, Permissions};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use rustix::fs::Access;
use tempfile::NamedTempFile;

pub mod copy;
mod error;
pub mod mounts;
pub mod regular;
pub mod secrets;
pub mod space;
pub mod versioned;

pub use error::FileError;
pub use error::failed;
use regular::Links;

/// The largest file that is read as a whole, in bytes.
const MAX_FILE_SIZE: u64 = 16 * 1024 * 1024;

/// Prefix of temporary files. A start that is killed may leave some behind.
pub const TEMPORARY_PREFIX: &str = ".onepod-";

/// Whether this is the name of a temporary file of onepod's.
pub fn is_unfinished(name: &OsStr) -> bool {
    // tempfile adds six characters.
    name.to_str()
        .and_then(|name| name.strip_prefix(TEMPORARY_PREFIX))
        .is_some_and(|rest| rest.len() == 6)
}

/// Replaces a file atomically and durably: readers see the old content or the new, and once this returns, the new content
/// survives a crash of the machine. `mode`, less the umask, applies from the first byte.
pub fn write(path: &Path, content: &[u8], mode: u32) -> Result<(), FileError> {
    replace(path, mode, |file| {
        file.write_all(content)?;
        file.as_file().sync_all()
    })?;
    let directory = parent(path);
    File::open(directory)
        .and_then(|directory| directory.sync_all())
        .map_err(failed("sync", directory))
}

/// Creates an empty file, and waits for its lock. The lock lasts until the result is dropped.
pub fn wait_for_lock(path: &Path) -> Result<File, FileError> {
    let locked = File::create(path).and_then(|file| file.lock().map(|()| file));
    locked.map_err(failed("lock", path))
}

/// Whether a copy must survive a crash of the machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Durable {
    /// The content is on disk before the file gets its name.
    Synced,
    /// The kernel writes the content when it likes.
    Later,
}

/// Copies a file atomically, with its modification time if the file system can store that.
pub fn copy(from: &Path, to: &Path, mode: u32, durability: Durable) -> Result<(), FileError> {
    let mut source = regular::open(from, Links::Follow).map_err(failed("read", from))?;
    let modified = source.metadata().and_then(|metadata| metadata.modified());
    let modified = modified.map_err(failed("look at", from))?;
    replace(to, mode, |file| {
        io::copy(&mut source, file)?;
        let _ = file.as_file().set_modified(modified);
        match durability {
            Durable::Synced => file.as_file().sync_all(),
            Durable::Later => Ok(()),
        }
    })
}

fn replace(
    path: &Path,
    mode: u32,
    fill: impl FnOnce(&mut NamedTempFile) -> io::Result<()>,
) -> Result<(), FileError> {
    tempfile::Builder::new()
        .prefix(TEMPORARY_PREFIX)
        .permissions(Permissions::from_mode(mode))
        .tempfile_in(parent(path))
        .and_then(|mut file| {
            fill(&mut file)?;
            file.persist(path).map(drop).map_err(|error| error.error)
        })
        .map_err(failed("write", path))
}

/// Creates a symbolic link, or replaces a file by one, atomically.
pub fn link(path: &Path, target: &Path) -> Result<(), FileError> {
    tempfile::Builder::new()
        .prefix(TEMPORARY_PREFIX)
        .make_in(parent(path), |temporary| symlink(target, temporary))
        .and_then(|link| link.persist(path).map(drop).map_err(|error| error.error))
        .map_err(failed("write", path))
}

fn parent(path: &Path) -> &Path {
    match path.parent() {
        Some(directory) if directory.as_os_str().is_empty() => Path::new("."),
        Some(directory) => directory,
        None => Path::new("/"),
    }
}

/// The content of a file, or `None` if it does not exist.
pub fn read(path: &Path) -> Result<Option<Vec<u8>>, FileError> {
    match regular::read(path, MAX_FILE_SIZE) {
        Ok(content) => Ok(Some(content)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(failed("read", path)(error)),
    }
}

/// The text of a file, or `None` if it does not exist. Bytes that are not UTF-8 are replaced.
pub fn read_text(path: &Path) -> Result<Option<String>, FileError> {
    Ok(read(path)?.map(|content| String::from_utf8_lossy(&content).into_owned()))
}

/// Removes a file, if it exists.
pub fn remove(path: &Path) -> Result<(), FileError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(failed("remove", path)(error)),
        _ => Ok(()),
    }
}

/// Creates a directory and its parents. An existing one keeps its mode: it may be a mount point that belongs to root.
pub fn directory(path: &Path, mode: u32) -> Result<(), FileError> {
    if path.is_dir() {
        return Ok(());
    }
    DirBuilder::new()
        .recursive(true)
        .mode(mode)
        .create(path)
        .map_err(failed("make the directory", path))
}

/// Creates a directory and its parents, and replaces one that a container runtime created as root for a mount that no longer
/// exists. If that one has to be renamed, its new path is returned.
pub fn own_directory(path: &Path, mode: u32) -> Result<Option<PathBuf>, FileError> {
    let mut moved = None;
    if mounts::is_leftover(path) && fs::remove_dir(path).is_err() {
        // Renaming needs write access to the parent only, not to the directory.
        let stale = path.with_added_extension(format!("stale-{}", stamp()));
        moved = fs::rename(path, &stale).is_ok().then_some(stale);
    }
    directory(path, mode)?;
    Ok(moved)
}

/// Fails if nothing can be created in the directory. A service that finds out later reports it less clearly.
pub fn writable(path: &Path) -> Result<(), FileError> {
    rustix::fs::access(path, Access::WRITE_OK | Access::EXEC_OK)
        .map_err(|error| failed("write in", path)(error.into()))
}

/// Creates a directory for secrets, or restricts an existing one, and removes what a killed start left in it.
pub fn private_directory(path: &Path) -> Result<(), FileError> {
    directory(path, 0o700)?;
    close(path, 0o700)?;
    for name in names(path)? {
        if name.starts_with(TEMPORARY_PREFIX) {
            let path = path.join(name);
            let removed = if path.is_dir() && !path.is_symlink() {
                fs::remove_dir_all(&path)
            } else {
                fs::remove_file(&path)
            };
            removed.map_err(failed("remove", &path))?;
        }
    }
    Ok(())
}

/// Sets `mode` if group or others have access: the kubelet gives the group access because of `fsGroup`, and the SSH client
/// rejects a key that others can read. A file of an earlier uid is replaced by a copy, because the client also rejects a
/// configuration of another owner.
pub fn close(path: &Path, mode: u32) -> Result<(), FileError> {
    let found = fs::metadata(path).map_err(failed("look at", path))?;
    if found.uid() != rustix::process::geteuid().as_raw() {
        if found.uid() != 0 && is_replaceable(path) {
            copy(path, path, mode, Durable::Synced)?;
        }
    } else if found.mode() & 0o077 != 0 {
        fs::set_permissions(path, Permissions::from_mode(mode))
            .map_err(failed("restrict the permissions of", path))?;
    }
    Ok(())
}

/// Whether this is a file that [`write`] can replace, and neither a mount nor a link to one.
pub fn is_replaceable(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|found| found.is_file())
        && !mounts::is_mount_point(path)
        && writable(parent(path)).is_ok()
}

/// The sorted names in a directory. Names that are not UTF-8 are left out.
pub fn names(directory: &Path) -> Result<Vec<String>, FileError> {
    let mut names = Vec::new();
    for entry in fs::read_dir(directory).map_err(failed("list", directory))? {
        let entry = entry.map_err(failed("list", directory))?;
        names.extend(entry.file_name().into_string());
    }
    names.sort_unstable();
    Ok(names)
}

/// Moves files of `directory` into a new subdirectory and returns its path.
pub fn set_aside(directory: &Path, names: &[String]) -> Result<PathBuf, FileError> {
    let stale = directory.join(format!("stale-{}", stamp()));
    self::directory(&stale, 0o700)?;
    for name in names {
        let from = directory.join(name);
        // An earlier move in the same second must not be overwritten.
        let mut to = stale.join(name);
        let mut count = 1_u32;
        while to.symlink_metadata().is_ok() {
            count += 1;
            to = stale.join(format!("{name}.{count}"));
        }
        fs::rename(&from, &to).map_err(failed("move aside", &from))?;
    }
    Ok(stale)
}

/// The current time for a file name, in seconds.
pub fn stamp() -> String {
    Timestamp::now().strftime("%Y%m%dT%H%M%SZ").to_string()
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;

    fn mode(path: &Path) -> u32 {
        fs::symlink_metadata(path).unwrap().mode() & 0o7777
    }

    #[test]
    fn replaces_a_file_and_leaves_no_temporary_one() {
        let dir = TempDir::new().unwrap();
        let path = dir.path().join("one_auth");
        fs::write(&path, "old").unwrap();
        write(&path, b"new", 0o600).unwrap();
        assert_eq!(
            (fs::read_to_string(&path).unwrap().as_str(), mode(&path)),
            ("new", 0o600)
        );
        link(&path, Path::new("elsewhere")).unwrap();
        assert_eq!(fs::read_link(&path).unwrap(), Path::new("elsewhere"));
        assert_eq!(names(dir.path()).unwrap(), ["one_auth"]);
    }

    #[test]
    fn a_private_directory_is_restricted_and_cleaned() {
        let dir = TempDir::new().unwrap();
        let path = dir.path().join(".one");
        fs::create_dir(&path).unwrap();
        fs::set_permissions(&path, Permissions::from_mode(0o2770)).unwrap();
        fs::write(path.join(".onepod-x1y2z3"), "half a secret").unwrap();
        fs::write(path.join("one_auth"), "kept").unwrap();
        private_directory(&path).unwrap();
        assert_eq!(
            (mode(&path), names(&path).unwrap()),
            (0o700, vec!["one_auth".to_owned()])
        );
    }

    #[test]
    fn an_existing_directory_keeps_its_mode() {
        let dir = TempDir::new().unwrap();
        fs::set_permissions(dir.path(), Permissions::from_mode(0o2777)).unwrap();
        directory(dir.path(), 0o755).unwrap();
        assert_eq!(mode(dir.path()), 0o2777);
    }

    #[test]
    fn two_moves_in_one_second_keep_both_files() {
        let dir = TempDir::new().unwrap();
        let path = dir.path().join("oneflow_auth");
        let mut places = Vec::new();
        for content in ["first", "second"] {
            fs::write(&path, content).unwrap();
            places.push(set_aside(dir.path(), &["oneflow_auth".to_owned()]).unwrap());
        }
        places.dedup();
        let kept: usize = places.iter().map(|place| names(place).unwrap().len()).sum();
        assert_eq!(kept, 2);
    }
}
