//! Directories with data that the new pod has on another volume, or hides below another mount.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use onepod_database::local_files::LocalFile;
use onepod_status::ObjectKind;

use super::{Content, Data, Evidence, Move};
use crate::preflight::datastores::datastore_location;
use crate::preflight::objects::{Id, Object};
use crate::preflight::upgrade::Upgrade;
use crate::preflight::workload::{
    self, Component, Location, Side, Storage, Workload, is_same_storage, storage,
};

const HOME: &str = "/var/lib/one";

/// So many files of each datastore are looked for in a copy.
const MAX_SAMPLES: usize = 20;

/// The files of a table that every database of OpenNebula has.
const DATABASE_FILES: &str = "*/user_pool.*";
const ANY_FILE: &str = "*";

/// A look into a volume, for files that every copy has.
pub(in crate::preflight) struct Search {
    /// Whose image and user can read the files.
    pub(in crate::preflight) component: Component,
    pub(in crate::preflight) location: Location,
    /// A pattern of the shell, relative to the location.
    pub(in crate::preflight) pattern: &'static str,
    /// Files of each datastore, relative to the location. One of each suffices, because the original may lack some too.
    pub(in crate::preflight) samples: Vec<Vec<String>>,
    /// Whether an installed pod has its data in another folder of the volume.
    pub(in crate::preflight) is_in_use: bool,
}

impl Search {
    /// Whether each start of a pod writes to the directory, so that the age of a copy can be told.
    pub(in crate::preflight) fn is_written_at_start(&self) -> bool {
        self.pattern != ANY_FILE
    }
}

/// The directory in which the main container keeps its data.
fn root(workload: &Workload) -> PathBuf {
    match workload.component {
        Component::FrontEnd => HOME.into(),
        Component::Database => {
            let mut options = workload.main.args.iter().flatten().rev();
            options
                .find_map(|option| option.strip_prefix("--datadir="))
                .unwrap_or("/var/lib/mysql")
                .into()
        }
    }
}

/// `top` and the mount points below it, relative to `top`.
fn directories(workload: &Workload, top: &Path) -> BTreeSet<PathBuf> {
    let below = workload
        .mounts()
        .filter_map(|mount| Path::new(&mount.mount_path).strip_prefix(top).ok());
    below.map(Path::to_owned).chain([PathBuf::new()]).collect()
}

fn locations(workload: &Workload) -> impl Iterator<Item = Location> {
    directories(workload, &root(workload))
        .into_iter()
        .filter_map(|directory| workload.locate(&root(workload).join(directory)))
}

pub(super) fn has_lasting_root(workload: &Workload) -> bool {
    workload
        .locate(&root(workload))
        .is_some_and(|location| storage(&location.volume) == Storage::Lasting)
}

/// The claims that have the workload's data.
pub(super) fn claims(upgrade: &Upgrade<'_>, workload: &Workload) -> impl Iterator<Item = Id> {
    locations(workload)
        .chain(workload.locate(&datastore_location(upgrade, workload)))
        .filter_map(|location| workload::claim(&location.volume))
}

/// A directory of the installed pod, and the path at which the new pod expects its content.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Directory {
    old: PathBuf,
    new: PathBuf,
}

/// Compares the directories with data in two workloads.
struct Comparison<'a> {
    upgrade: &'a Upgrade<'a>,
    installed: &'a Workload,
    new: &'a Workload,
    /// `None` if they are unknown.
    files: Option<&'a [LocalFile]>,
    datastores: Directory,
    directories: BTreeSet<Directory>,
}

pub(super) fn moves(
    upgrade: &Upgrade<'_>,
    installed: &Workload,
    new: &Workload,
    files: Option<&[LocalFile]>,
) -> Vec<Move> {
    let mut comparison = Comparison {
        upgrade,
        installed,
        new,
        files: if new.component == Component::FrontEnd {
            files
        } else {
            Some(&[])
        },
        datastores: Directory {
            old: datastore_location(upgrade, installed),
            new: datastore_location(upgrade, new),
        },
        directories: BTreeSet::new(),
    };
    comparison.add_directories();
    comparison
        .directories
        .iter()
        .filter_map(|directory| comparison.moved(directory))
        .collect()
}

impl Comparison<'_> {
    fn add_directories(&mut self) {
        let Directory { old, new } = &self.datastores;
        let mut trees = vec![(root(self.installed), root(self.new))];
        if old != new || !old.starts_with(HOME) {
            trees.push((old.clone(), new.clone()));
        }
        // An image keeps its path when the datastores get another location.
        for mount in self.installed.mounts().map(|mount| Path::new(&mount.mount_path)) {
            if self
                .files
                .is_none_or(|files| files.iter().any(|file| file.path.starts_with(mount)))
            {
                trees.push((mount.into(), mount.into()));
            }
        }
        for (old, new) in trees {
            for below in &directories(self.installed, &old) | &directories(self.new, &new) {
                let [old, new] = [&old, &new].map(|top| top.join(&below).components().collect());
                self.directories.insert(Directory { old, new });
            }
        }
    }

    /// The known files for which this is the innermost directory. A guest's disk follows the location of the datastores.
    fn files_in(&self, directory: &Directory) -> Vec<&LocalFile> {
        let is_here = |file: &&LocalFile| {
            let is_relocated = file.object == ObjectKind::Vm && self.datastores.old != self.datastores.new;
            let leads_there =
                |it: &&Directory| file.path.starts_with(&it.old) && (it.old != it.new) == is_relocated;
            self.directories.iter().rfind(leads_there) == Some(directory)
        };
        self.files.into_iter().flatten().filter(is_here).collect()
    }

    fn may_have_unknown_files(&self, path: &Path, from: &Location) -> bool {
        let datastores = &self.datastores.old;
        let is_above = datastores.starts_with(path)
            && self
                .installed
                .locate(datastores)
                .is_some_and(|found| found.volume == from.volume);
        self.files.is_none() && (is_above || path.starts_with(datastores))
    }

    /// Whether the new pod has all datastores at this path, or one of them.
    fn is_for_datastores(&self, path: &Path) -> bool {
        let id = path.strip_prefix(&self.datastores.new);
        id.is_ok_and(|id| id.to_string_lossy().bytes().all(|byte| byte.is_ascii_digit()))
    }

    fn moved(&self, directory: &Directory) -> Option<Move> {
        let Self {
            upgrade,
            installed,
            new,
            ..
        } = *self;
        let path = directory.old.clone();
        let is_root = path == root(installed);
        let from = installed
            .locate(&path)
            .filter(|from| holds_data(upgrade, installed, from))?;
        let to = new.locate(&directory.new);
        let kind = to.as_ref().map(|to| storage(&to.volume));
        let is_same = to
            .as_ref()
            .is_some_and(|to| is_same_storage(&from.volume, &to.volume) && from.path == to.path);
        let stays = is_same && (kind == Some(Storage::Lasting) || !upgrade.replaces(new.component));
        let files = self.files_in(directory);
        let has_images = !files.is_empty() || self.may_have_unknown_files(&path, &from);
        let has_tables = upgrade.value(installed, "MARIADB_DATABASE").is_some_and(|name| {
            [&name, "mysql"]
                .iter()
                .any(|name| path == root(installed).join(name))
        });
        let has_datastores = *directory == self.datastores && path == directory.new;
        // A new location or datastore may begin empty, but its files must last.
        let becomes_temporary = kind != Some(Storage::Lasting) && self.is_for_datastores(&directory.new);
        let is_essential = is_root || has_images || has_tables || has_datastores || becomes_temporary;
        // A mounted ConfigMap is meant to hide a file. The shared folders move together with the datastores.
        if stays || !is_essential && (kind == Some(Storage::Projected) || from.volume.name == "shared-data") {
            return None;
        }
        let samples = samples(&files, &path);
        let mut owners: Vec<_> = files.iter().rev().map(ToString::to_string).collect();
        owners.dedup();
        let files = Data::Files {
            path,
            has_images,
            owners,
        };
        let (data, pattern) = match new.component {
            Component::Database if is_root => (Data::Database, DATABASE_FILES),
            Component::FrontEnd if is_root => (files, ".one/*"),
            _ => (files, ANY_FILE),
        };
        let mut destination = new_place(to.as_ref(), new);
        if new.component == Component::FrontEnd && directory.old != directory.new {
            destination = format!(
                "DATASTORE_LOCATION {}, {destination},",
                self.datastores.new.display()
            );
        }
        Some(Move {
            data,
            from: place(&from, installed),
            to: destination,
            evidence: if is_same && new.may_equal(installed) {
                Evidence::Known(Content::Unknown(
                    "without a dry run, it is unknown whether the pod is replaced".to_owned(),
                ))
            } else {
                evidence(upgrade, new.component, to, pattern, samples)
            },
            is_essential,
        })
    }
}

fn samples(files: &[&LocalFile], directory: &Path) -> Vec<Vec<String>> {
    let mut by_datastore = BTreeMap::<_, Vec<_>>::new();
    for file in files.iter().filter(|file| file.is_settled) {
        let depth = if file.object == ObjectKind::Vm { 2 } else { 1 };
        let samples = by_datastore.entry(file.path.ancestors().nth(depth)).or_default();
        samples.extend(
            file.path
                .strip_prefix(directory)
                .map(|path| path.display().to_string()),
        );
        samples.truncate(MAX_SAMPLES);
    }
    by_datastore.into_values().collect()
}

/// What a MariaDB holds that the upgrade adds.
pub(super) fn evidence_of_server(upgrade: &Upgrade<'_>, server: &Workload) -> Evidence {
    evidence(
        upgrade,
        Component::Database,
        server.locate(&root(server)),
        DATABASE_FILES,
        Vec::new(),
    )
}

fn holds_data(upgrade: &Upgrade<'_>, installed: &Workload, location: &Location) -> bool {
    match storage(&location.volume) {
        Storage::Lasting => workload::claim(&location.volume)
            .is_none_or(|id| upgrade.objects.get(&id).is_some_and(Object::is_bound)),
        // A front-end without a volume is made to start afresh. A MariaDB without one has the only copy of a running cloud.
        Storage::Scratch | Storage::Ephemeral => {
            installed.component == Component::Database && upgrade.is_serving()
        }
        Storage::Projected => false,
    }
}

fn evidence(
    upgrade: &Upgrade<'_>,
    component: Component,
    location: Option<Location>,
    pattern: &'static str,
    samples: Vec<Vec<String>>,
) -> Evidence {
    let Some(location) = location.filter(|location| storage(&location.volume) == Storage::Lasting) else {
        return Evidence::Known(Content::Empty);
    };
    let installed = upgrade
        .workloads
        .iter()
        .filter(|workload| workload.side == Side::Installed);
    let is_in_use = installed
        .flat_map(locations)
        .any(|used| is_same_storage(&used.volume, &location.volume));
    // The files that a mount has hidden cannot be told from a copy.
    if is_in_use && pattern == ANY_FILE {
        return Evidence::Known(Content::Empty);
    }
    let release = upgrade.release;
    match workload::claim(&location.volume).filter(|id| !upgrade.objects.contains_key(id)) {
        None => Evidence::Volume(Box::new(Search {
            component,
            location,
            pattern,
            samples,
            is_in_use,
        })),
        Some(id)
            if release.inventory.prefilled.contains(&id.to_string())
                || release.has_parent_chart() && !release.renders(&id) =>
        {
            Evidence::Known(Content::Unknown("the PVC does not exist yet".to_owned()))
        }
        Some(_) => Evidence::Known(Content::Empty),
    }
}

pub(super) fn place_of_root(new: &Workload) -> String {
    new_place(new.locate(&root(new)).as_ref(), new)
}

fn new_place(location: Option<&Location>, new: &Workload) -> String {
    match location.filter(|location| storage(&location.volume) == Storage::Lasting) {
        None => "a temporary directory".to_owned(),
        Some(location) => place(location, new),
    }
}

/// A folder is a place of its own, so that giving it up does not give up the whole claim.
fn place(location: &Location, workload: &Workload) -> String {
    let volume = match workload::claim(&location.volume) {
        Some(claim) => claim.place(),
        None => format!("volume/{}/{}", workload.name(), location.volume.name),
    };
    format!("{volume}/{}", location.path.display())
        .trim_end_matches('/')
        .to_owned()
}
