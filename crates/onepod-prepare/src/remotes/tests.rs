//! Scenarios on a file system: the remotes of an image, a volume with the user's changes, and starts.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, symlink};
use std::pin::pin;
use std::task::{Context, Waker};
use std::time::{Duration, UNIX_EPOCH};

use scratch::{self, Scratch};

use super::*;
use crate::saved_files::put;

/// An image and a volume.
struct Front {
    root: Scratch,
    /// The user's own files, for the next start.
    extra: Vec<ExtraFile>,
}

impl Front {
    /// A front-end that has not started yet.
    fn new(release: &str, files: &[(&str, &str)]) -> Self {
        let front = Self {
            root: Scratch::new(),
            extra: Vec::new(),
        };
        files::private_directory(&front.root.paths.own_data()).unwrap();
        front.ship(release, files);
        front
    }

    /// Replaces the image by another release with these remotes. All files have the same time, as in a package.
    fn ship(&self, release: &str, files: &[(&str, &str)]) {
        let image = self.root.paths.pristine_data().join("remotes");
        let _ = fs::remove_dir_all(&image);
        fs::create_dir_all(&image).unwrap();
        fs::write(self.root.paths.release(), release).unwrap();
        for (path, content) in files {
            let path = put(&image.join(path), content);
            fs::set_permissions(&path, Permissions::from_mode(0o755)).unwrap();
            let time = UNIX_EPOCH + Duration::from_secs(1_700_000_000);
            fs::File::open(path).unwrap().set_modified(time).unwrap();
        }
    }

    /// Replaces the files of `ONEPOD_FILES`.
    fn give(&mut self, files: &[(&str, &str)]) {
        let directory = self.root.paths.root().join("given");
        let _ = fs::remove_dir_all(&directory);
        fs::create_dir_all(&directory).unwrap();
        for (path, content) in files {
            put(&directory.join("var/lib/one/remotes").join(path), content);
        }
        let settings = scratch::settings(&[("ONEPOD_FILES", directory.to_str().unwrap())]);
        self.extra = settings.extra_files().to_vec();
    }

    fn remote(&self, path: &str) -> PathBuf {
        self.root.paths.remotes().join(path)
    }

    fn change(&self, path: &str, content: &str) {
        put(&self.remote(path), content);
    }

    fn text(&self, path: &str) -> String {
        fs::read_to_string(self.remote(path)).unwrap()
    }

    fn mode(&self, path: &str) -> u32 {
        fs::metadata(self.remote(path)).unwrap().mode() & 0o777
    }

    fn manifest(&self) -> String {
        fs::read_to_string(self.root.paths.remotes_manifest()).unwrap()
    }

    fn start(&self) -> Reported {
        let board = StatusBoard::new();
        let stage = board.stage("remotes");
        block_on(update(&self.extra, &self.root.paths, &board, &stage)).unwrap();
        let report = board.status().remotes.unwrap();
        Reported {
            notes: scratch::notes(&board),
            differences: report
                .differences
                .iter()
                .map(|difference| format!("{}: {}\n", difference.path, difference.kind.name()))
                .collect(),
            releases: (report.before, report.release),
        }
    }

    /// Starts with an image that has these files outside of the remotes. Returns the notes.
    fn start_with_others(&self, files: &[(&str, &str)]) -> String {
        let paths = &self.root.paths;
        let board = StatusBoard::new();
        fs::remove_dir_all(paths.pristine_data()).unwrap();
        for (path, content) in files {
            put(&paths.pristine_data().join(path), content);
        }
        // As the stage layout does, which is all that earlier releases did.
        block_on(files::copy::tree(
            &paths.pristine_data(),
            &paths.data(),
            &BTreeSet::new(),
        ))
        .unwrap();
        block_on(update_others(paths, &board.stage("remotes"))).unwrap();
        scratch::notes(&board)
    }

    fn on_volume(&self, path: &str) -> Option<String> {
        fs::read_to_string(self.root.paths.data().join(path)).ok()
    }

    /// Starts, and is killed after some turns of the event loop. Returns whether the start was complete.
    fn start_and_kill(&self, turns: usize) -> bool {
        let board = StatusBoard::new();
        let stage = board.stage("remotes");
        let mut start = pin!(update(&self.extra, &self.root.paths, &board, &stage));
        let mut context = Context::from_waker(Waker::noop());
        (0..turns).any(|_| start.as_mut().poll(&mut context).is_ready())
    }

    /// All files of the remotes with their contents.
    fn files(&self) -> BTreeMap<PathBuf, String> {
        let root = self.root.paths.remotes();
        let mut found = BTreeMap::new();
        let mut open = vec![root.clone()];
        while let Some(directory) = open.pop() {
            for entry in fs::read_dir(directory).unwrap() {
                let path = entry.unwrap().path();
                if path.is_dir() {
                    open.push(path);
                } else {
                    let content = fs::read_to_string(&path).unwrap();
                    found.insert(path.strip_prefix(&root).unwrap().to_owned(), content);
                }
            }
        }
        found
    }

    /// A file that the only update that replaced something has moved aside.
    fn replaced(&self, path: &str) -> String {
        let replaced = self.root.paths.replaced();
        let times = files::names(&replaced).unwrap();
        assert_eq!(times.len(), 1, "{times:?}");
        fs::read_to_string(replaced.join(&times[0]).join("remotes").join(path)).unwrap()
    }
}

fn block_on<T>(work: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    runtime.block_on(work)
}

/// What a start reports.
struct Reported {
    notes: String,
    /// One per line.
    differences: String,
    releases: (Option<String>, Option<String>),
}

const OLD: [(&str, &str); 6] = [
    ("VERSION", "7.0.2"),
    ("vmm/kvm/deploy", "deploy of the old release"),
    ("vmm/kvm/cancel", "cancel"),
    ("im/probes/dropped", "a probe"),
    ("etc/vmm/kvm/kvmrc", "TIMEOUT=1"),
    ("hooks/ft/fence_host.sh", "fence"),
];

const NEW: [(&str, &str); 6] = [
    ("VERSION", "7.2.0"),
    ("vmm/kvm/deploy", "deploy of the new release"),
    ("vmm/kvm/cancel", "cancel"),
    ("vmm/kvm/resize", "resize"),
    ("etc/vmm/kvm/kvmrc", "TIMEOUT=2"),
    ("hooks/ft/fence_host.sh", "fence better"),
];

fn shipped(files: &[(&str, &str)]) -> BTreeMap<PathBuf, String> {
    let files = files.iter();
    files
        .map(|(path, content)| (path.into(), (*content).to_owned()))
        .collect()
}

#[test]
fn an_upgrade_of_unchanged_remotes_leaves_only_the_new_release() {
    let front = Front::new("7.0.2", &OLD);
    front.start();
    assert_eq!(front.files(), shipped(&OLD));
    front.ship("7.2.0", &NEW);
    let reported = front.start();
    assert_eq!(front.files(), shipped(&NEW));
    assert!(
        !front.remote("im").exists(),
        "an empty directory of the old release is left"
    );
    assert_eq!(reported.notes + &reported.differences, "");
    let releases = (Some("7.0.2".to_owned()), Some("7.2.0".to_owned()));
    assert_eq!(reported.releases, releases);
    assert!(!front.root.paths.replaced().exists());
    assert_eq!(front.mode("vmm/kvm/deploy"), 0o755);
}

#[test]
fn a_second_start_writes_nothing() {
    let front = Front::new("7.0.2", &OLD);
    let metadata = || {
        front.start();
        [
            front.root.paths.remotes_manifest(),
            front.remote("vmm/kvm/deploy"),
            front.remote("etc/vmm/kvm/kvmrc"),
        ]
        .map(|path| {
            let found = fs::metadata(path).unwrap();
            (found.ino(), found.mtime(), found.mtime_nsec(), found.ctime_nsec())
        })
    };
    assert_eq!(metadata(), metadata());
}

#[test]
fn keeps_or_moves_aside_what_the_user_has_changed() {
    let front = Front::new("7.0.2", &OLD);
    front.start();
    front.change("vmm/kvm/cancel", "mine");
    front.change("im/probes/dropped", "my probe");
    front.change("im/probes/own", "mine");
    front.change("etc/vmm/kvm/kvmrc", "TIMEOUT=600");
    front.change("etc/vmm/kvm/own.conf", "mine");
    front.ship("7.2.0", &NEW);
    let reported = front.start();
    let mut expected = shipped(&NEW);
    expected.extend(shipped(&[
        ("im/probes/own", "mine"),
        ("etc/vmm/kvm/kvmrc", "TIMEOUT=600"),
        ("etc/vmm/kvm/own.conf", "mine"),
    ]));
    assert_eq!(front.files(), expected);
    assert_eq!(front.replaced("vmm/kvm/cancel"), "mine");
    assert_eq!(front.replaced("im/probes/dropped"), "my probe");
    let kept = "etc/vmm/kvm/kvmrc: conflict\netc/vmm/kvm/own.conf: added\n";
    let probes = "im/probes/dropped: replaced\nim/probes/own: added\n";
    let expected = format!("{kept}{probes}vmm/kvm/cancel: replaced\n");
    assert_eq!(reported.differences, expected);
    for part in ["etc/vmm/kvm/kvmrc", "vmm/kvm/cancel", ".onepod/replaced/"] {
        assert!(
            reported.notes.contains(part),
            "{part} is not in {}",
            reported.notes
        );
    }
    // The next start reports only what still differs.
    let reported = front.start();
    assert_eq!(reported.differences, format!("{kept}im: added\n"));
    assert!(reported.notes.contains("kvmrc"), "{}", reported.notes);
    // Editing the file again resolves the conflict.
    front.change("etc/vmm/kvm/kvmrc", "TIMEOUT=602");
    let reported = front.start();
    let changed = "etc/vmm/kvm/kvmrc: changed\n";
    assert!(reported.differences.starts_with(changed));
    assert_eq!(reported.notes, "");
}

// The length is the same, and the clock may be too coarse to tell the two writes apart.
#[test]
fn notices_a_change_right_after_the_start() {
    let front = Front::new("7.0.2", &OLD);
    front.start();
    front.change("etc/vmm/kvm/kvmrc", "TIMEOUT=9");
    assert_eq!(front.start().differences, "etc/vmm/kvm/kvmrc: changed\n");
}

#[test]
fn files_of_the_setting_replace_those_of_the_release_until_they_are_removed() {
    let mut front = Front::new("7.0.2", &OLD);
    front.start();
    front.change("etc/vmm/kvm/kvmrc", "TIMEOUT=600");
    let given = [
        ("etc/vmm/kvm/kvmrc", "TIMEOUT=5"),
        ("vmm/kvm/deploy", "#!/bin/sh"),
        ("hooks/own/alert.sh", "#!/bin/sh"),
    ];
    front.give(&given);
    let reported = front.start();
    let mut expected = shipped(&OLD);
    expected.extend(shipped(&given));
    assert_eq!(front.files(), expected);
    assert_eq!(reported.differences, "etc/vmm/kvm/kvmrc: replaced\n");
    assert_eq!(front.replaced("etc/vmm/kvm/kvmrc"), "TIMEOUT=600");
    assert_eq!(front.mode("hooks/own/alert.sh") & 0o100, 0o100);
    let before = front.manifest();
    assert_eq!(front.start().differences, "");
    assert_eq!(front.manifest(), before);
    // An upgrade keeps them, and without the setting the files of the release are back.
    front.ship("7.2.0", &NEW);
    assert_eq!(front.start().differences, "");
    assert_eq!(front.text("etc/vmm/kvm/kvmrc"), "TIMEOUT=5");
    front.give(&[]);
    assert_eq!(front.start().differences, "");
    assert_eq!(front.files(), shipped(&NEW));
}

#[test]
fn without_a_valid_manifest_nothing_of_the_users_is_lost() {
    for manifest in [
        None,
        Some("onepod remotes 1\t7.0.2\nd\tvmm\n"),
        Some("\0\u{fffd}"),
    ] {
        let front = Front::new("7.2.0", &NEW);
        front.change("vmm/kvm/deploy", "perhaps changed");
        front.change("vmm/kvm/cancel", "cancel");
        front.change("etc/vmm/kvm/kvmrc", "TIMEOUT=600");
        front.change("hooks/own/alert.sh", "mine");
        if let Some(manifest) = manifest {
            put(&front.root.paths.remotes_manifest(), manifest);
        }
        let notes = front.start().notes;
        assert_eq!(front.text("vmm/kvm/deploy"), "deploy of the new release");
        assert_eq!(front.replaced("vmm/kvm/deploy"), "perhaps changed");
        assert_eq!(front.text("etc/vmm/kvm/kvmrc"), "TIMEOUT=600");
        assert_eq!(front.text("hooks/own/alert.sh"), "mine");
        assert_eq!(notes.contains("remotes.manifest"), manifest.is_some(), "{notes}");
        assert!(Manifest::parse(&front.manifest()).is_some());
    }
}

// The kubelet opens every file of a volume with fsGroup to the pod's group.
#[test]
fn other_permissions_are_not_a_change_but_a_driver_stays_executable() {
    let front = Front::new("7.0.2", &OLD);
    front.start();
    let deploy = || fs::metadata(front.remote("vmm/kvm/deploy")).unwrap().ino();
    let before = deploy();
    for path in ["vmm/kvm/deploy", "etc/vmm/kvm/kvmrc"] {
        fs::set_permissions(front.remote(path), Permissions::from_mode(0o775)).unwrap();
    }
    assert_eq!(front.start().differences, "");
    assert_eq!(deploy(), before, "the file was written again");
    fs::set_permissions(front.remote("vmm/kvm/deploy"), Permissions::from_mode(0o664)).unwrap();
    assert_eq!(front.start().differences, "");
    assert_eq!(front.mode("vmm/kvm/deploy"), 0o755);
}

#[test]
fn compares_links_by_their_target_and_does_not_follow_them() {
    let front = Front::new("7.0.2", &OLD);
    let image = front.root.paths.pristine_data().join("remotes");
    symlink("kvm", image.join("vmm/qemu")).unwrap();
    front.start();
    assert_eq!(fs::read_link(front.remote("vmm/qemu")).unwrap(), Path::new("kvm"));
    // The next release has a directory there.
    let files = [("vmm/qemu/deploy", "qemu's"), ("vmm/kvm/deploy", "kvm's")];
    front.ship("7.2.0", &files);
    assert_eq!(front.start().differences, "");
    assert_eq!(front.files(), shipped(&files));
    // A user's link in the place of a driver's directory is moved aside; its target is not changed.
    let own = put(&front.root.paths.data().join("own/deploy"), "mine");
    fs::remove_dir_all(front.remote("vmm/qemu")).unwrap();
    symlink(own.parent().unwrap(), front.remote("vmm/qemu")).unwrap();
    assert_eq!(front.start().differences, "vmm/qemu: replaced\n");
    assert_eq!(front.text("vmm/qemu/deploy"), "qemu's");
    assert_eq!(fs::read_to_string(own).unwrap(), "mine");
}

#[test]
fn links_of_oneform_are_not_changes_by_the_user() {
    let [get, free] = ["ipam/dummy/get_address", "ipam/dummy/free_address"];
    let front = Front::new("7.4.0", &[(get, "get"), (free, "free")]);
    front.start();
    let drivers = ["dummy", "onprem"].map(|driver| {
        let script = format!("{ONEFORM_DRIVERS}/{driver}/ipam/get_address");
        let link = front.remote(&format!("ipam/{driver}/get_address"));
        fs::create_dir_all(link.parent().unwrap()).unwrap();
        let _ = fs::remove_file(&link);
        symlink(format!("/{script}"), &link).unwrap();
        (put(&front.root.paths.root().join(script), "get"), link)
    });
    let before = front.manifest();
    assert_eq!(front.start().differences, "");
    assert_eq!(front.manifest(), before);
    assert!(drivers.iter().all(|(_, link)| link.is_symlink()));
    assert!(!front.root.paths.replaced().exists());

    // A user's own link is a change, and the release's file replaces a link to a missing driver.
    fs::remove_file(&drivers[0].0).unwrap();
    fs::remove_file(front.remote(free)).unwrap();
    symlink("/etc/hostname", front.remote(free)).unwrap();
    assert_eq!(front.start().differences, format!("{free}: replaced\n"));
    assert_eq!(front.text(get), "get");
}

#[test]
fn writes_configuration_through_a_users_link() {
    let front = Front::new("7.0.2", &OLD);
    let target = front.root.paths.data().join("my-etc");
    fs::create_dir_all(&target).unwrap();
    fs::create_dir_all(front.root.paths.remotes()).unwrap();
    symlink(&target, front.remote("etc")).unwrap();
    assert_eq!(front.start().differences, "");
    let kvmrc = fs::read_to_string(target.join("vmm/kvm/kvmrc")).unwrap();
    assert_eq!(kvmrc, "TIMEOUT=1");
    assert!(front.remote("etc").is_symlink());
}

#[test]
fn the_next_start_finishes_a_killed_one() {
    let changed = || {
        let front = Front::new("7.0.2", &OLD);
        front.start();
        front.change("vmm/kvm/cancel", "mine");
        front.change("etc/vmm/kvm/kvmrc", "TIMEOUT=600");
        // Enough files for several turns of the event loop.
        let many: Vec<_> = (0..80)
            .map(|number| (format!("many/{number}"), format!("content {number}")))
            .collect();
        let many = many
            .iter()
            .map(|(path, content)| (path.as_str(), content.as_str()));
        front.ship("7.2.0", &NEW.into_iter().chain(many).collect::<Vec<_>>());
        front
    };
    let whole = changed();
    whole.start();
    let mut turns = 0;
    loop {
        let front = changed();
        let ended = front.start_and_kill(turns);
        put(&front.remote("vmm/.onepod-abc123"), "half a file");
        front.start();
        assert_eq!(front.files(), whole.files(), "after {turns} turns");
        assert_eq!(front.replaced("vmm/kvm/cancel"), "mine");
        if ended {
            break;
        }
        turns += 1;
    }
    assert!(turns > 3, "it never yielded");
}

const SPEC: &str = "oneks/nodegroups/general/spec.erb";
const FAMILY: &str = "oneks/nodegroups/general/nodegroup.conf";
const KEY: &str = ".one/one_key";
const STATE: &str = "oneform/drivers/.states/onprem.state";

#[test]
fn other_packaged_files_follow_the_release_unless_the_user_has_changed_them() {
    let front = Front::new("7.4.0", &[]);
    let dropped = "oneks/old/spec.erb";
    let home = "addon.conf";
    let own = "oneks/mine/spec.erb";
    front.start_with_others(&[SPEC, FAMILY, dropped, home].map(|path| (path, "old")));
    for path in [FAMILY, own] {
        put(&front.root.paths.data().join(path), "mine");
    }
    // The conflict is named until it is resolved.
    for _ in 0..2 {
        let notes = front.start_with_others(&[SPEC, FAMILY, home].map(|path| (path, "new")));
        let found = [SPEC, home, FAMILY, own].map(|path| front.on_volume(path).unwrap());
        assert_eq!(found, ["new", "new", "mine", "mine"]);
        assert!(!front.root.paths.data().join("oneks/old").exists());
        let conflict = "/oneks: kept as you changed them, although this release changed them too: nodegroups/general/nodegroup.conf;";
        assert!(notes.contains(conflict), "{notes}");
    }
    // Earlier releases read this manifest after a rollback, and would remove what it lists beside their remotes.
    assert!(!front.root.paths.remotes_manifest().exists());
}

#[test]
fn other_packaged_files_without_a_manifest_are_replaced_and_kept_aside() {
    let front = Front::new("7.4.1", &[]);
    let paths = &front.root.paths;
    // Each file with its content on the volume, and in the release.
    let contents = [
        (SPEC, "old or mine", "new"),
        (FAMILY, "same", "same"),
        (STATE, "DISABLED", "ENABLED"),
        (KEY, "mine", "of a script"),
    ];
    for (path, content, _) in contents {
        put(&paths.data().join(path), content);
    }
    let release = contents.map(|(path, _, content)| (path, content));
    let notes = front.start_with_others(&release);
    let found = [SPEC, STATE, KEY].map(|path| front.on_volume(path).unwrap());
    assert_eq!(found, ["new", "DISABLED", "mine"]);
    let aside = paths
        .replaced()
        .join(&files::names(&paths.replaced()).unwrap()[0]);
    assert_eq!(fs::read_to_string(aside.join(SPEC)).unwrap(), "old or mine");
    assert!(!aside.join(FAMILY).exists());
    assert!(notes.contains("spec.erb"), "{notes}");
    assert!(notes.contains(aside.to_str().unwrap()), "{notes}");
    assert_eq!(front.start_with_others(&release), "");
}
