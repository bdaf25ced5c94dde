//! Finds the parts of an old front-end in what the user gives: a directory, an archive, or only a dump.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::{Component, Path, PathBuf};
use std::time::Duration;

use onepod_os::elsewhere::DUMP;
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::files::{self, FileError, copy, failed};
use onepod_os::format;
use onepod_os::process::tool::{self, Ended, Tool, Tools};

use super::dump::Dump;
use super::kind::{FileKind, Head};
use super::machine::Machine;
use super::{Options, Request};
use crate::migrate::labels;

/// What is imported from oneadmin's home. Datastores are too large for an archive.
const PARTS: [&str; 3] = [".one", ".ssh", "remotes"];

/// Where oneadmin's home, and OpenNebula's configuration, can be in an archive.
const HOMES: [&str; 2] = ["var/lib/one", ""];
const CONFIGURATIONS: [&str; 3] = ["etc/one", "etc", ""];

/// Where people put dumps, and `onedb backup` its own.
const DUMP_DIRECTORIES: [&str; 4] = ["", "var/lib/one", "var/tmp", "tmp"];

/// The output of `dpkg --verify` or `rpm --verify --all`, beside the dump.
const CHANGED_FILES: &str = "changed-files.txt";

/// What onepod knows about the drivers of its own volume.
const MANIFEST: &str = ".onepod/remotes.manifest";

/// `onehost sync` leaves this empty file, which would count as the user's own driver.
const SYNC_STAMP: &str = "remotes/.update";

/// oned's own database. A dump takes precedence: front-ends that changed to a server still have the old file.
const SQLITE: &str = "one.db";

/// Directories with files that a link may lead to: the image has them too.
const INSTALLED: [&str; 4] = ["/var/lib/one", "/etc/one", "/usr/lib/one", "/usr/share/one"];

const UNPACK_TIMEOUT: Duration = Duration::from_hours(6);

#[derive(Debug)]
pub(super) struct Source {
    /// For people.
    pub(super) description: String,
    pub(super) dump: Dump,
    home: Option<PathBuf>,
    /// `/etc/one` of the old front-end.
    pub(super) configuration: Option<PathBuf>,
    /// The same as the packages of its release have it, if the user has added it.
    pub(super) defaults: Option<PathBuf>,
    /// Files of the packages that the user has changed, if that is known.
    pub(super) changed: Option<BTreeSet<PathBuf>>,
    pub(super) machine: Machine,
}

impl Source {
    /// `directory` is for temporary files.
    pub(super) async fn open(
        request: &Request<'_>,
        options: &Options,
        directory: &Path,
        tools: &Tools,
    ) -> Result<Self, BoxError> {
        let Request { from, is_own, .. } = *request;
        let (path, description) = if from == Path::new("-") {
            let path = directory.join("input");
            read_standard_input(&path).await?;
            (path, "standard input".to_owned())
        } else {
            (from.to_owned(), from.display().to_string())
        };
        let root = if path.is_dir() {
            path
        } else {
            let head = Head::read(&path)?;
            match head.kind() {
                Some(FileKind::Archive) => unpack(&path, &directory.join("unpacked"), tools).await?,
                Some(kind) => {
                    return Ok(Self {
                        description,
                        dump: Dump::inspect(path, kind, options).await?,
                        home: None,
                        configuration: None,
                        defaults: None,
                        changed: None,
                        machine: Machine::default(),
                    });
                }
                None => {
                    return fail(head.problem(&description).unwrap_or_else(|| {
                        format!(
                            "{description} is neither an archive (tar, also with gzip) nor a dump of OpenNebula's database (of \
                             mysqldump, onedb backup, or {SQLITE})"
                        )
                    }));
                }
            }
        };
        let first = |places: &[&str], file: &str| {
            let mut places = places.iter().map(|place| root.join(place));
            places.find(|place| place.join(file).exists())
        };
        let home = PARTS.iter().find_map(|part| first(&HOMES, part));
        if let Some(home) = home.as_ref().filter(|_| !is_own) {
            for part in PARTS {
                check_links(&home.join(part), &Path::new("/var/lib/one").join(part))?;
            }
        }
        let directories: &[&str] = if is_own { &[""] } else { &DUMP_DIRECTORIES };
        let (dump, kind) = find_dump(&root, directories, &description)?;
        let configuration = first(&CONFIGURATIONS, "oned.conf");
        Ok(Self {
            dump: Dump::inspect(dump, kind, options).await?,
            description,
            machine: Machine::read(&root, configuration.as_deref())?,
            configuration,
            defaults: first(&["defaults/etc/one"], "oned.conf"),
            changed: match first(&DUMP_DIRECTORIES, CHANGED_FILES) {
                Some(directory) => {
                    files::read_text(&directory.join(CHANGED_FILES))?.map(|text| changed_files(&text))
                }
                None => None,
            },
            home,
        })
    }

    /// Copies keys and drivers into `directory`, and returns it. `release` has the drivers of this image: they replace those that the
    /// user has not changed.
    pub(super) async fn copy_files(&self, directory: &Path, release: &Path) -> Result<PathBuf, BoxError> {
        files::directory(directory, 0o700)?;
        for part in PARTS {
            let Some(from) = self.home.as_ref().map(|home| home.join(part)) else {
                continue;
            };
            if from.is_dir() {
                let to = directory.join(part);
                files::directory(&to, if part == "remotes" { 0o755 } else { 0o700 })?;
                copy::tree(&from, &to, &BTreeSet::new()).await?;
            }
        }
        if let Some(manifest) = self.home.as_ref().map(|home| home.join(MANIFEST))
            && let Some(text) = files::read(&manifest)?
        {
            let copy = directory.join(MANIFEST);
            files::directory(copy.parent().unwrap_or(directory), 0o700)?;
            files::write(&copy, &text, 0o600)?;
        }
        if let Some(changed) = &self.changed {
            files::remove(&directory.join(SYNC_STAMP))?;
            remove_unchanged(
                &directory.join("remotes"),
                release,
                Path::new("/var/lib/one/remotes"),
                changed,
                &self.machine.packaged,
            )?;
        }
        if let Some(configuration) = &self.configuration {
            labels::keep(configuration, directory)?;
        }
        Ok(directory.to_owned())
    }
}

/// The paths of changed files in the output of `dpkg --verify` and `rpm --verify`: lines with a 5 for the checksum, or `missing`.
fn changed_files(text: &str) -> BTreeSet<PathBuf> {
    let lines = text.lines().filter_map(|line| line.split_once(' '));
    lines
        .filter(|(state, _)| state.contains('5') || *state == "missing")
        .filter_map(|(_, rest)| rest.get(rest.find('/')?..))
        .map(PathBuf::from)
        .collect()
}

/// Removes the files of either release that the user has not changed. `place` is where `path` was on the old front-end.
fn remove_unchanged(
    path: &Path,
    release: &Path,
    place: &Path,
    changed: &BTreeSet<PathBuf>,
    packaged: &BTreeSet<PathBuf>,
) -> Result<(), FileError> {
    let is_in_release = release.symlink_metadata().is_ok();
    if path.is_symlink() || !path.is_dir() {
        // An addon can have a file that only the new release ships. Without the list of the old package, that is not known.
        let is_vendors = packaged.contains(place) || (packaged.is_empty() && is_in_release);
        return if is_vendors && !changed.contains(place) {
            files::remove(path)
        } else {
            Ok(())
        };
    }
    for name in files::names(path)? {
        remove_unchanged(
            &path.join(&name),
            &release.join(&name),
            &place.join(&name),
            changed,
            packaged,
        )?;
    }
    if packaged.contains(place) && !is_in_release && files::names(path)?.is_empty() {
        fs::remove_dir(path).map_err(failed("remove", path))?;
    }
    Ok(())
}

/// The relative paths of all files, without those in linked directories. The directory need not exist.
pub(super) fn files_below(root: &Path) -> Result<BTreeSet<String>, FileError> {
    let mut found = BTreeSet::new();
    let mut pending = Vec::from_iter(root.is_dir().then(String::new));
    while let Some(directory) = pending.pop() {
        for name in files::names(&root.join(&directory))? {
            let relative = format!("{directory}{name}");
            let path = root.join(&relative);
            if path.is_file() {
                found.insert(relative);
            } else if path.is_dir() && !path.is_symlink() {
                pending.push(relative + "/");
            }
        }
    }
    Ok(found)
}

async fn read_standard_input(path: &Path) -> Result<(), BoxError> {
    let mut file = File::create(path).map_err(failed("write", path))?;
    let copied = tokio::task::spawn_blocking(move || io::copy(&mut io::stdin().lock(), &mut file)).await?;
    copied.map_err(failed("write", path))?;
    Ok(())
}

async fn unpack(archive: &Path, directory: &Path, tools: &Tools) -> Result<PathBuf, BoxError> {
    files::directory(directory, 0o700)?;
    let mut tar = Tool::new("tar", "/usr/bin/tar", UNPACK_TIMEOUT);
    tar.arguments = vec!["--extract".into(), "--file".into(), archive.into()];
    tar.arguments
        .extend(["--directory".into(), directory.into(), "--no-same-owner".into()]);
    for large in ["datastores", "vms"] {
        tar.arguments
            .push(format!("--exclude=var/lib/one/{large}").into());
    }
    let ended = tool::run(tools, tar).await?;
    // tar unpacks such files elsewhere, and says so.
    if let Some(line) = ended.lines.iter().find(|line| line.contains("..")) {
        return fail(format!("the archive has paths that lead out of it, {line}"));
    }
    Ended::success(ended).explain(|error| {
        format!("the archive cannot be unpacked; if it is incomplete, make it again. {error}")
    })?;
    Ok(directory.to_owned())
}

fn find_dump(root: &Path, directories: &[&str], description: &str) -> Result<(PathBuf, FileKind), BoxError> {
    let mut dumps = Vec::new();
    let mut sqlite = None;
    let mut problem = None;
    for directory in directories.iter().map(|directory| root.join(directory)) {
        for name in files::names(&directory).unwrap_or_default() {
            let path = directory.join(&name);
            if !path.is_file() || path.is_symlink() {
                continue;
            }
            let head = Head::read(&path)?;
            match head.kind() {
                Some(kind) if name == SQLITE => sqlite = Some((path, kind)),
                Some(kind) if kind != FileKind::Archive => dumps.push((path, kind)),
                None if name.split('.').skip(1).any(|extension| extension == "sql") => {
                    problem = problem.or_else(|| head.problem(&name));
                }
                _ => {}
            }
        }
    }
    // The file of sqlite beside an unusable dump is of an earlier time.
    if let Some(problem) = problem.filter(|_| dumps.is_empty()) {
        return fail(problem);
    }
    match dumps.len() {
        0 => sqlite.ok_or_else(|| {
            BoxError::from(format!(
                "{description} has no dump of the database: make one with {DUMP}, and \
                 put it beside var and etc"
            ))
        }),
        1 => Ok(dumps.remove(0)),
        _ => {
            let names: Vec<String> = dumps.iter().map(|(path, _)| path.display().to_string()).collect();
            fail(format!(
                "{description} has several dumps, {}: keep the one to import",
                format::list(&names)
            ))
        }
    }
}

/// Fails if a link leads to a file that the image does not have. `place` is where `path` was on the old front-end.
fn check_links(path: &Path, place: &Path) -> Result<(), BoxError> {
    let Ok(found) = path.symlink_metadata() else {
        return Ok(());
    };
    if found.is_dir() {
        for name in files::names(path)? {
            check_links(&path.join(&name), &place.join(&name))?;
        }
    }
    if !found.is_symlink() {
        return Ok(());
    }
    let target = fs::read_link(path).map_err(failed("read", path))?;
    let resolved = resolve(place.parent().unwrap_or(place), &target);
    if INSTALLED.iter().any(|directory| resolved.starts_with(directory)) {
        return Ok(());
    }
    fail(format!(
        "{} is a link to {}, which this image does not have: put the file itself in its place",
        place.display(),
        target.display()
    ))
}

/// The absolute path of a link's target, without looking at any file.
fn resolve(directory: &Path, target: &Path) -> PathBuf {
    let mut resolved = PathBuf::from("/");
    for component in directory.join(target).components() {
        match component {
            Component::ParentDir => drop(resolved.pop()),
            Component::Normal(name) => resolved.push(name),
            Component::Prefix(_) | Component::RootDir | Component::CurDir => {}
        }
    }
    resolved
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_may_only_lead_to_files_of_opennebula() {
        let dir = tempfile::tempdir().unwrap();
        let remotes = dir.path().join("remotes");
        fs::create_dir(&remotes).unwrap();
        let link = remotes.join("hook");
        for (target, is_valid) in [
            ("../im/probe", true),
            ("/usr/lib/one/oneform/drivers/x", true),
            ("../../../../etc/shadow", false),
            ("/etc/shadow", false),
            ("/var/lib/one/../../../root", false),
        ] {
            std::os::unix::fs::symlink(target, &link).unwrap();
            let result = check_links(&remotes, Path::new("/var/lib/one/remotes"));
            assert_eq!(result.is_ok(), is_valid, "{target}");
            fs::remove_file(&link).unwrap();
        }
    }

    #[test]
    fn only_changed_drivers_are_kept() {
        let changed = changed_files(
            "??5?????? c /var/lib/one/remotes/etc/kvmrc\nmissing   c /etc/one/a b\n.......T. c /etc/one/defaultrc\n",
        );
        let dir = tempfile::tempdir().unwrap();
        let old = dir.path().join("old");
        let new = dir.path().join("new");
        for (root, names) in [
            (&old, &["kvmrc", "lxcrc", "mine"][..]),
            (&new, &["kvmrc", "lxcrc"]),
        ] {
            fs::create_dir_all(root.join("etc")).unwrap();
            for name in names {
                fs::write(root.join("etc").join(name), "").unwrap();
            }
        }
        remove_unchanged(
            &old,
            &new,
            Path::new("/var/lib/one/remotes"),
            &changed,
            &BTreeSet::new(),
        )
        .unwrap();
        assert_eq!(files::names(&old.join("etc")).unwrap(), ["kvmrc", "mine"]);
        assert!(changed.contains(Path::new("/etc/one/a b")));
        assert_eq!(changed.len(), 2);
    }

    #[test]
    fn a_dump_takes_precedence_over_the_file_of_sqlite() {
        let dir = tempfile::tempdir().unwrap();
        let home = dir.path().join("var/lib/one");
        fs::create_dir_all(&home).unwrap();
        let find = |root| find_dump(root, &DUMP_DIRECTORIES, "x");
        let problem = |root| find(root).unwrap_err().to_string();
        assert!(problem(dir.path()).contains("no dump"));
        fs::write(home.join(SQLITE), "SQLite format 3\0").unwrap();
        assert_eq!(find(dir.path()).unwrap().1, FileKind::Sqlite);
        fs::write(home.join("mysql.sql.xz"), b"\xfd7zXZ\0").unwrap();
        assert!(problem(dir.path()).contains("mysql.sql.xz is compressed with xz"));
        fs::write(home.join("mysql.sql"), "-- MariaDB dump 10.19\n").unwrap();
        assert_eq!(find(dir.path()).unwrap().1, FileKind::MySql);
        fs::write(dir.path().join("second.sql"), "-- MySQL dump 10.13\n").unwrap();
        assert!(problem(dir.path()).contains("several dumps"));
    }
}
