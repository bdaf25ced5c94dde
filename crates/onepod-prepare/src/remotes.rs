//! Stage remotes: brings the drivers, probes and hooks of the image's release to the volume, and keeps the user's changes.
//!
//! OpenNebula's packages treat `etc` and `hooks` as configuration: files that the user has changed there stay. Elsewhere the
//! release's files replace them, and the user's are moved to `/var/lib/one/.onepod/replaced`. Files that no release has shipped
//! stay. Files of `ONEPOD_FILES` take the place of the release's, as if they had been shipped. The manifest
//! `/var/lib/one/.onepod/remotes.manifest` tells the user's changes from those of a release; it is written last.
//!
//! The packages' other files on the volume, such as those of `OneKS`, are updated in the same way: `part.rs` has the differences.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use onepod_os::files::{self, FileError};
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::ExtraFile;
use onepod_settings::extra_files::Place;
use onepod_status::{RemoteDifference, RemoteKind, RemotesReport, Stage, StatusBoard};
use sha2::{Digest as _, Sha256};

use self::apply::Directories;
use self::manifest::Manifest;
use self::part::Part;
use self::plan::{Action, OldRelease, Plan};
use self::scan::{Found, Source, Stamp};
use self::tree::{Entry, Tree};

mod apply;
mod manifest;
mod part;
mod plan;
mod scan;
mod tree;

/// `OneForm`'s drivers. At each start it links their IPAM scripts into `ipam`, over the release's own files
/// (`create_symlinks` in `src/form/app/models/driver.rb` since 7.2).
const ONEFORM_DRIVERS: &str = "usr/lib/one/oneform/drivers";

/// After this many steps the event loop gets a turn.
const STEPS_PER_TURN: usize = 16;

/// Updates the remotes on the volume, and reports all differences from this release. `extra` has the user's own files.
pub(crate) async fn update(
    extra: &[ExtraFile],
    paths: &Paths,
    board: &StatusBoard,
    stage: &Stage,
) -> Result<(), FileError> {
    files::directory(&paths.remotes(), 0o755)?;
    let image = list_image(&Part::Remotes, paths).await?;
    board.set_remotes(update_part(&Part::Remotes, image, extra, paths, stage).await?);
    Ok(())
}

/// Updates the packages' other files on the volume. Other front-ends may share them, so only the active one calls this.
pub(crate) async fn update_others(paths: &Paths, stage: &Stage) -> Result<(), FileError> {
    for part in Part::others(paths)? {
        let image = list_image(&part, paths).await?;
        let has_files = image
            .values()
            .any(|found| *found != Found::Other(Entry::Directory));
        if has_files || part.manifest(paths).exists() {
            update_part(&part, image, &[], paths, stage).await?;
        }
    }
    Ok(())
}

async fn list_image(part: &Part, paths: &Paths) -> Result<BTreeMap<PathBuf, Found>, FileError> {
    let root = paths.pristine_data().join(part.path());
    let mut image = scan::scan(&root, Source::Image, |_| *part != Part::Home).await?;
    image.retain(|path, found| part.includes(path, found));
    Ok(image)
}

/// The text of a part's manifest, and what it says unless it is damaged.
fn read_manifest(manifest: &Path, stage: &Stage) -> Result<(Option<String>, Option<Manifest>), FileError> {
    let text = files::read_text(manifest)?;
    Manifest::check_version(text.as_deref().unwrap_or_default())
        .map_err(|error| files::failed("read", manifest)(std::io::Error::other(error)))?;
    let old = text.as_deref().and_then(Manifest::parse);
    if text.is_some() && old.is_none() {
        stage.note_event(&format!(
            "{} is damaged and ignored: everything that differs from this release counts as changed by you",
            manifest.display()
        ));
    }
    Ok((text, old))
}

async fn update_part(
    part: &Part,
    mut image: BTreeMap<PathBuf, Found>,
    extra: &[ExtraFile],
    paths: &Paths,
    stage: &Stage,
) -> Result<RemotesReport, FileError> {
    let is_remotes = *part == Part::Remotes;
    let manifest = part.manifest(paths);
    let (text, old) = read_manifest(&manifest, stage)?;
    let directories = Directories {
        part,
        image: paths.pristine_data().join(part.path()),
        volume: paths.data().join(part.path()),
        aside: unused(&part.replaced(paths).join(files::stamp())).join(part.path()),
        extra: extra.iter().filter_map(remote).collect(),
    };
    let mut new = read(&directories.image, &image, None, old.as_ref()).await?;
    // Without stamps: the same file has another time in each pod, and the manifest would change at each start.
    image.retain(|path, _| !directories.extra.contains_key(path));
    ship(&directories.extra, &mut new);
    // Outside of the remotes, a directory that no release has shipped may hold a datastore.
    let enters = |path: &Path| {
        is_remotes
            || new.contains_key(path)
            || old
                .as_ref()
                .is_some_and(|old| old.shipped.tree.contains_key(path))
    };
    let volume = scan::scan(&directories.volume, Source::Volume, enters).await?;
    let mut found = read(&directories.volume, &volume, Some(&new), old.as_ref()).await?;
    let linked = ignore_links_of_oneform(&mut found, &new, paths.root());

    let mut given: BTreeSet<&Path> = directories
        .extra
        .keys()
        .flat_map(|path| path.ancestors())
        .collect();
    if !is_remotes && old.is_none() {
        // Earlier releases of onepod kept no manifest here. If files that differ counted as changed by the user, none would be updated.
        let files = found
            .iter()
            .filter(|(_, entry)| matches!(entry, Entry::File { .. }));
        given.extend(files.map(|(path, _)| path.as_path()));
    }
    let mut plan = plan::plan(part, old.as_ref().map(|old| &old.shipped), &new, &found, &given);
    plan.differences
        .retain(|(path, _)| is_remotes || new.contains_key(path));
    for (count, (action, path)) in plan.steps.iter().enumerate() {
        if count % STEPS_PER_TURN == 0 {
            tokio::task::yield_now().await;
        }
        directories.apply(*action, path)?;
    }

    // Stamps of the files on the volume that are this release's now.
    let mut stamps = stamps(&volume);
    stamps.retain(|path, _| found.get(path) == new.get(path));
    for (_, path) in plan.steps.iter().filter(|(action, _)| *action == Action::Write) {
        stamps.extend(scan::stamp(&directories.volume.join(path))?.map(|stamp| (path.clone(), stamp)));
    }
    // A link of OneForm must not change the manifest: nothing is written to a volume that may be full.
    let recorded = |path: &PathBuf| Some((path.clone(), *old.as_ref()?.volume.get(path)?));
    stamps.extend(linked.iter().filter_map(recorded));
    if !is_remotes {
        // Stamps differ between nodes, and would change a shared manifest at each takeover.
        stamps.clear();
        image.clear();
    }
    let release = files::read_text(&paths.release())?.map(|text| text.trim().to_owned());
    let next = Manifest {
        release: release.clone(),
        image: self::stamps(&image),
        volume: stamps,
        shipped: OldRelease {
            tree: new,
            conflicts: plan.conflicts.clone(),
        },
    }
    .render();
    if text.as_deref() != Some(next.as_str()) {
        files::write(&manifest, next.as_bytes(), 0o600)?;
    }
    let before = old.and_then(|old| old.release);
    report(&plan, &directories, before.as_deref(), stage);
    Ok(RemotesReport {
        release,
        before,
        differences: differences(&plan, &directories),
    })
}

fn remote(file: &ExtraFile) -> Option<(PathBuf, &ExtraFile)> {
    match &file.place {
        Place::Remote(path) => Some((path.clone(), file)),
        _ => None,
    }
}

/// Puts the user's own files into the release's tree.
fn ship(extra: &BTreeMap<PathBuf, &ExtraFile>, new: &mut Tree) {
    for (path, file) in extra {
        for directory in path
            .ancestors()
            .skip(1)
            .filter(|path| !path.as_os_str().is_empty())
        {
            new.entry(directory.to_owned()).or_insert(Entry::Directory);
        }
        let entry = Entry::File {
            digest: format::hexadecimal(&Sha256::digest(&file.content)),
            executable: file.is_executable,
        };
        new.insert(path.clone(), entry);
    }
}

/// A path that does not exist yet: two starts may begin in the same second.
fn unused(path: &Path) -> PathBuf {
    let mut unused = path.to_owned();
    let mut count = 1_u32;
    while unused.symlink_metadata().is_ok() {
        count += 1;
        unused = PathBuf::from(format!("{}.{count}", path.display()));
    }
    unused
}

/// Reads the image's tree, or the volume's if the image's tree is given as `new`. Files with their recorded stamps are not
/// read again, and the user's own files never.
async fn read(
    root: &Path,
    paths: &BTreeMap<PathBuf, Found>,
    new: Option<&Tree>,
    old: Option<&Manifest>,
) -> Result<Tree, FileError> {
    let mut tree = Tree::new();
    for (path, found) in paths {
        let is_shipped = new.is_none_or(|new| new.contains_key(path));
        let entry = match found {
            Found::Other(entry) => entry.clone(),
            // The release's file replaces it.
            Found::MountTarget if is_shipped => continue,
            Found::MountTarget => Entry::Other,
            Found::File(stamp) => {
                let is_recorded = old.is_some_and(|old| match new {
                    None => old.image.get(path) == Some(stamp),
                    Some(_) => old.volume.get(path).is_some_and(|old| old.has_content_of(stamp)),
                });
                match old.and_then(|old| old.shipped.tree.get(path)) {
                    Some(entry) if is_recorded => entry.clone(),
                    None if !is_shipped => Entry::Other,
                    _ => scan::read(&root.join(path), stamp).await?,
                }
            }
        };
        tree.insert(path.clone(), entry);
    }
    Ok(tree)
}

/// Treats `OneForm`'s links to drivers of the image as the release's own files, because the user has not changed anything. If
/// the image does not have the driver any more, the release's file replaces the link. Returns the paths of the release's files
/// that are linked.
fn ignore_links_of_oneform(found: &mut Tree, new: &Tree, root: &Path) -> Vec<PathBuf> {
    let driver_exists = |entry: &Entry| match entry {
        Entry::Link(target) => target
            .strip_prefix("/")
            .ok()
            .filter(|target| target.starts_with(ONEFORM_DRIVERS))
            .map(|target| root.join(target).exists()),
        _ => None,
    };
    let links: Vec<(PathBuf, bool)> = found
        .iter()
        .filter(|(path, _)| path.starts_with("ipam"))
        .filter_map(|(path, entry)| Some((path.clone(), driver_exists(entry)?)))
        .collect();
    let mut linked = Vec::new();
    for (path, driver_exists) in links {
        match new.get(&path) {
            Some(shipped) if driver_exists => {
                found.insert(path.clone(), shipped.clone());
                linked.push(path);
                continue;
            }
            None if !driver_exists => continue,
            _ => drop(found.remove(&path)),
        }
        // OneForm has also created the directory for its links.
        if let Some(directory) = path.parent()
            && !new.contains_key(directory)
            && !found
                .keys()
                .any(|path| path != directory && path.starts_with(directory))
        {
            found.remove(directory);
        }
    }
    linked
}

fn stamps(found: &BTreeMap<PathBuf, Found>) -> BTreeMap<PathBuf, Stamp> {
    let stamp = |(path, found): (&PathBuf, &Found)| match found {
        Found::File(stamp) => Some((path.clone(), *stamp)),
        Found::Other(_) | Found::MountTarget => None,
    };
    found.iter().filter_map(stamp).collect()
}

/// Logs what was done and what differs.
fn report(plan: &Plan, directories: &Directories, before: Option<&str>, stage: &Stage) {
    let count = |wanted| plan.steps.iter().filter(|(action, _)| *action == wanted).count();
    let written = count(Action::Write);
    let removed = count(Action::Remove);
    // The stage has the name of the remotes, so only another part is named.
    let place = match directories.part {
        Part::Remotes => String::new(),
        _ => format!("{}: ", directories.volume.display()),
    };
    if written + removed > 0 {
        let before = before.map_or_default(|before| format!(" (before: {before})"));
        tracing::info!(
            "remotes: {place}{written} files of this release written, {removed} of the previous one removed{before}"
        );
    }
    for kind in [
        RemoteKind::Conflict,
        RemoteKind::Replaced,
        RemoteKind::Changed,
        RemoteKind::Added,
        RemoteKind::Mounted,
    ] {
        let of_kind = plan.differences.iter().filter(|(_, found)| *found == kind);
        let paths: Vec<String> = of_kind.map(|(path, _)| path.display().to_string()).collect();
        let names = format::list(&paths);
        match kind {
            _ if paths.is_empty() => {}
            RemoteKind::Conflict => stage.note(&format!(
                "{place}kept as you changed them, although this release changed them too: {names}; compare with {}",
                directories.image.display()
            )),
            RemoteKind::Replaced => stage.note_event(&format!(
                "{place}replaced by this release's: {names}; yours were moved to {}",
                directories.aside.display()
            )),
            _ => tracing::info!("remotes: {place}{} by you and kept: {names}", kind.name()),
        }
    }
}

fn differences(plan: &Plan, directories: &Directories) -> Vec<RemoteDifference> {
    let difference = |(path, kind): &(PathBuf, RemoteKind)| RemoteDifference {
        path: path.display().to_string(),
        kind: *kind,
        note: match kind {
            RemoteKind::Conflict => Some(format!(
                "yours is kept; this release's is {}",
                directories.image.join(path).display()
            )),
            RemoteKind::Replaced => Some(format!(
                "yours was moved to {}",
                directories.aside.join(path).display()
            )),
            RemoteKind::Added | RemoteKind::Changed | RemoteKind::Mounted => None,
        },
    };
    plan.differences.iter().map(difference).collect()
}

#[cfg(test)]
mod tests;
