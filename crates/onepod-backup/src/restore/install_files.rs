//! Moves restored files from a temporary directory to their places on the volume.
//!
//! The temporary directory is on the same volume, so nothing is copied. Existing files that a user could miss
//! are moved aside instead of being deleted, and mounted files and directories are left unchanged.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use onepod_os::files::{self, FileError, failed, mounts};
use onepod_os::paths::Paths;
use onepod_settings::auth;

/// The existing files and mounts that were in the way of restored files.
#[derive(Debug, Default)]
pub struct Placed {
    /// The directory to which existing files were moved aside, if any were.
    pub aside: Option<PathBuf>,
    /// The mount points that were left unchanged, although the backup has files for these paths.
    pub(crate) mounted: Vec<PathBuf>,
}

struct Placer<'a> {
    paths: &'a Paths,
    aside: PathBuf,
    /// Whether the volume has oneadmin's login or the encryption key, which shows that a front-end ran on it.
    is_in_use: bool,
    placed: Placed,
}

/// Moves the content of the directory `from` to the volume.
pub fn place(from: &Path, paths: &Paths) -> Result<Placed, FileError> {
    let mut placer = Placer {
        paths,
        aside: paths.data().join(format!("stale-{}", files::stamp())),
        is_in_use: auth::one_key(&paths.one_key())?.is_some() || auth::read(&paths.one_auth())?.is_some(),
        placed: Placed::default(),
    };
    placer.merge(from, Path::new(""))?;
    Ok(placer.placed)
}

impl Placer<'_> {
    fn merge(&mut self, from: &Path, relative: &Path) -> Result<(), FileError> {
        for name in files::names(&from.join(relative))? {
            self.put(from, &relative.join(name))?;
        }
        Ok(())
    }

    fn put(&mut self, from: &Path, relative: &Path) -> Result<(), FileError> {
        let target = self.paths.data().join(relative);
        if mounts::is_mount_point(&target) {
            self.placed.mounted.push(target);
            return Ok(());
        }
        // Merge instead of replacing: `.onepod` has files that this process uses, and a mount cannot be
        // moved.
        if target == self.paths.own_data() || !mounts::below(&target).is_empty() {
            return self.merge(from, relative);
        }
        if target.symlink_metadata().is_ok() {
            self.clear(&target, relative)?;
        }
        let source = from.join(relative);
        fs::rename(&source, &target).map_err(failed("move", &source))
    }

    /// Makes room for a restored file: moves the existing `target` into a directory named `stale-*`. Deletes
    /// `target` instead if no front-end has ever run on the volume, and `target` has only files that the
    /// container image also provides.
    fn clear(&mut self, target: &Path, relative: &Path) -> Result<(), FileError> {
        if !self.is_in_use && !has_other_files(target, &self.paths.pristine_data().join(relative)) {
            let removed = if target.is_dir() && !target.is_symlink() {
                fs::remove_dir_all(target)
            } else {
                fs::remove_file(target)
            };
            return removed.map_err(failed("remove", target));
        }
        let aside = self.aside.join(relative);
        files::directory(aside.parent().unwrap_or(&self.aside), 0o700)?;
        fs::rename(target, &aside).map_err(failed("move aside", target))?;
        self.placed.aside = Some(self.aside.clone());
        Ok(())
    }
}

/// Moves the files of `from` into the directory `to`. An existing file with different content is moved to
/// `aside` first. Without `aside`, such a file stays in place. Returns how many differing files stayed.
pub(crate) fn merge_files(from: &Path, to: &Path, aside: Option<&Path>) -> Result<usize, FileError> {
    let is_directory = |path: &Path| path.symlink_metadata().is_ok_and(|found| found.is_dir());
    fs::create_dir_all(to).map_err(failed("create", to))?;
    let mut kept = 0;
    for entry in fs::read_dir(from).map_err(failed("list", from))? {
        let name = entry.map_err(failed("list", from))?.file_name();
        let source = from.join(&name);
        let target = to.join(&name);
        if is_directory(&source) && is_directory(&target) {
            kept += merge_files(&source, &target, aside.map(|aside| aside.join(&name)).as_deref())?;
            continue;
        }
        if target.symlink_metadata().is_ok() {
            match aside {
                _ if is_same(&source, &target) => continue,
                Some(aside) if !mounts::is_mount_point(&target) => {
                    fs::create_dir_all(aside).map_err(failed("create", aside))?;
                    fs::rename(&target, aside.join(&name)).map_err(failed("move aside", &target))?;
                }
                _ => {
                    kept += 1;
                    continue;
                }
            }
        }
        fs::rename(&source, &target).map_err(failed("move", &source))?;
    }
    Ok(kept)
}

/// Whether two files have the same content, or two links the same target. An identical file is not replaced,
/// because a virtual machine may have the file open.
fn is_same(one: &Path, other: &Path) -> bool {
    const BLOCK: u64 = 1 << 20;
    let compare = || -> io::Result<bool> {
        let first = one.symlink_metadata()?;
        let second = other.symlink_metadata()?;
        if !first.is_file() || !second.is_file() || first.len() != second.len() {
            return Ok(fs::read_link(one)? == fs::read_link(other)?);
        }
        let mut files = [(File::open(one)?, Vec::new()), (File::open(other)?, Vec::new())];
        loop {
            for (file, block) in &mut files {
                block.clear();
                file.take(BLOCK).read_to_end(block)?;
            }
            let [(_, first), (_, second)] = &files;
            if first != second || first.is_empty() {
                return Ok(first == second);
            }
        }
    };
    compare().unwrap_or(false)
}

/// Whether `path` contains any file that does not exist at the same place below `original`.
pub(crate) fn has_other_files(path: &Path, original: &Path) -> bool {
    if !path.is_dir() || path.is_symlink() {
        return original.symlink_metadata().is_err();
    }
    let names = files::names(path).unwrap_or_default();
    names
        .iter()
        .any(|name| has_other_files(&path.join(name), &original.join(name)))
}

#[cfg(test)]
mod tests {
    use scratch::Scratch;

    use super::*;

    fn put(path: &Path, text: &str) {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    /// Creates a volume that has only the container image's initial files, and a directory with restored
    /// files.
    fn volume() -> (Scratch, PathBuf) {
        let root = Scratch::new();
        for directory in [root.paths.pristine_data(), root.paths.data()] {
            put(&directory.join("remotes/im/probe"), "release");
        }
        put(&root.paths.volume_lock(), "lock");
        fs::create_dir_all(root.paths.auth_dir()).unwrap();
        let from = root.paths.own_data().join("restored");
        put(&from.join("remotes/im/probe"), "mine");
        put(&from.join(".one/one_key"), "key");
        put(&from.join(".onepod/remotes.manifest"), "manifest");
        std::os::unix::fs::symlink("/elsewhere", from.join("remotes/link")).unwrap();
        (root, from)
    }

    #[test]
    fn a_new_volume_gets_the_files_and_nothing_else() {
        let (root, from) = volume();
        let placed = place(&from, &root.paths).unwrap();
        assert!(placed.aside.is_none(), "{placed:?}");
        assert!(placed.mounted.is_empty(), "{placed:?}");
        let data = root.paths.data();
        assert_eq!(fs::read_to_string(data.join("remotes/im/probe")).unwrap(), "mine");
        assert!(data.join("remotes/link").is_symlink());
        assert!(root.paths.volume_lock().exists());
        assert!(data.join(".onepod/remotes.manifest").exists());
    }

    #[test]
    fn files_of_a_volume_in_use_are_moved_aside() {
        let (root, from) = volume();
        put(&root.paths.one_key(), "another");
        let aside = place(&from, &root.paths).unwrap().aside.unwrap();
        assert_eq!(fs::read_to_string(aside.join(".one/one_key")).unwrap(), "another");
        assert_eq!(
            fs::read_to_string(aside.join("remotes/im/probe")).unwrap(),
            "release"
        );
        assert_eq!(fs::read_to_string(root.paths.one_key()).unwrap(), "key");
    }

    #[test]
    fn merging_adds_missing_files_and_loses_none() {
        for replaces in [false, true] {
            let root = Scratch::new();
            let [from, to, aside] = ["from", "to", "aside"].map(|name| root.paths.data().join(name));
            for (name, saved, present) in [
                ("same", "a", "a"),
                ("changed", "a", "b"),
                ("lost", "a", ""),
                ("new", "", "b"),
            ] {
                for (directory, text) in [(&from, saved), (&to, present)]
                    .iter()
                    .filter(|(_, text)| !text.is_empty())
                {
                    put(&directory.join("1").join(name), text);
                }
            }
            let kept = merge_files(&from, &to, replaces.then_some(&aside)).unwrap();
            let read = |path: PathBuf| fs::read_to_string(path).unwrap_or_default();
            let found = ["same", "changed", "lost", "new"]
                .map(|name| read(to.join("1").join(name)))
                .concat();
            let expected = if replaces {
                (0, "aaab", "b")
            } else {
                (1, "abab", "")
            };
            assert_eq!((kept, &*found, &*read(aside.join("1/changed"))), expected);
            assert!(!aside.join("1/same").exists());
        }
    }

    #[test]
    fn files_that_the_image_does_not_have_are_moved_aside() {
        let (root, from) = volume();
        put(&root.paths.data().join("remotes/hooks/mine"), "hook");
        let aside = place(&from, &root.paths).unwrap().aside.unwrap();
        assert_eq!(
            fs::read_to_string(aside.join("remotes/hooks/mine")).unwrap(),
            "hook"
        );
    }
}
