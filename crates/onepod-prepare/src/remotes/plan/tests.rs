//! Scenarios that `remotes::tests` does not have, and properties over random trees: nothing of the user's is lost, everything
//! else is this release's, and an interrupted plan has the same result.

use proptest::prelude::*;
use serde::Deserialize;

use super::*;

/// A volume in memory: its tree, and what was moved aside.
#[derive(Debug, Clone, PartialEq)]
struct Volume {
    tree: Tree,
    aside: Vec<(PathBuf, Entry)>,
}

impl Volume {
    fn new(tree: &Tree) -> Self {
        Self {
            tree: tree.clone(),
            aside: Vec::new(),
        }
    }

    /// Applies a step, and fails where a file system would.
    fn apply(&mut self, action: Action, path: &Path, new: &Tree) {
        match action {
            Action::MoveAside => {
                let moved = self.with_contents(path);
                assert!(!moved.is_empty(), "{path:?} does not exist");
                for path in moved {
                    let entry = self.tree.remove(&path).unwrap();
                    assert_ne!(entry, Entry::Mount, "{path:?}");
                    self.aside.push((path, entry));
                }
            }
            Action::Remove => {
                let removed = self.tree.remove(path);
                assert!(
                    !matches!(removed, None | Some(Entry::Directory | Entry::Mount)),
                    "{path:?}: {removed:?}"
                );
            }
            Action::RemoveDirectory => {
                assert_eq!(self.tree.get(path), Some(&Entry::Directory), "{path:?}");
                if self.with_contents(path).len() == 1 {
                    self.tree.remove(path);
                }
            }
            Action::CreateDirectory | Action::Write => {
                let parent = path.parent().unwrap();
                assert!(
                    parent == Path::new("") || self.tree.get(parent) == Some(&Entry::Directory),
                    "{path:?} has no directory"
                );
                let replaced = self.tree.insert(path.to_owned(), new[path].clone());
                assert!(
                    !matches!(replaced, Some(Entry::Directory | Entry::Mount)),
                    "{path:?}: {replaced:?}"
                );
                assert!(
                    replaced.is_none() || action == Action::Write,
                    "{path:?}: {replaced:?}"
                );
            }
        }
    }

    /// The path and all paths below it.
    fn with_contents(&self, path: &Path) -> Vec<PathBuf> {
        let paths = self.tree.keys().filter(|at| at.starts_with(path));
        paths.cloned().collect()
    }

    /// Plans, and applies the first `steps` of the plan.
    fn update(&mut self, old: Option<&OldRelease>, new: &Tree, steps: usize) -> Plan {
        let plan = plan(&Part::Remotes, old, new, &self.tree, &BTreeSet::new());
        for (action, path) in plan.steps.iter().take(steps) {
            self.apply(*action, path, new);
        }
        plan
    }
}

/// What `updates.yaml` has at a path.
#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Leaf {
    File(u8),
    Script(u8),
    Link(PathBuf),
    Mount,
}

type Leaves = BTreeMap<PathBuf, Leaf>;

/// A tree with the directories that these paths need.
fn tree(leaves: Leaves) -> Tree {
    let mut tree = Tree::new();
    for (path, leaf) in leaves {
        let entry = match leaf {
            Leaf::File(content) | Leaf::Script(content) => Entry::File {
                digest: content.to_string(),
                executable: matches!(leaf, Leaf::Script(_)),
            },
            Leaf::Link(target) => Entry::Link(target),
            Leaf::Mount => Entry::Mount,
        };
        add(&mut tree, &path, entry);
    }
    tree
}

/// Adds an entry, unless a file is in the way.
fn add(tree: &mut Tree, path: &Path, entry: Entry) {
    let parents: Vec<_> = path
        .ancestors()
        .skip(1)
        .filter(|at| *at != Path::new(""))
        .collect();
    let free = |at: &&Path| matches!(tree.get(*at), None | Some(Entry::Directory));
    if !parents.iter().all(free) || tree.keys().any(|at| at.starts_with(path)) {
        return;
    }
    for parent in parents {
        tree.insert(parent.to_owned(), Entry::Directory);
    }
    tree.insert(path.to_owned(), entry);
}

fn release(tree: &Tree) -> OldRelease {
    OldRelease {
        tree: tree.clone(),
        conflicts: BTreeMap::new(),
    }
}

/// Checks what a complete update leaves: the tree, what was moved aside, and the reported differences.
#[test]
fn updates_have_their_results() {
    #[derive(Deserialize)]
    struct Case {
        old: Leaves,
        new: Leaves,
        volume: Leaves,
        result: Leaves,
        aside: Leaves,
        reported: Vec<Difference>,
    }
    #[derive(Deserialize)]
    struct Difference {
        path: PathBuf,
        kind: RemoteKind,
    }
    cases::check(include_str!("updates.yaml"), |case: Case| {
        let old = Some(release(&tree(case.old))).filter(|old| !old.tree.is_empty());
        let mut volume = Volume::new(&tree(case.volume));
        let plan = volume.update(old.as_ref(), &tree(case.new), usize::MAX);
        assert_eq!(volume.tree, tree(case.result));
        assert_eq!(Tree::from_iter(volume.aside), tree(case.aside));
        let reported = case
            .reported
            .into_iter()
            .map(|Difference { path, kind }| (path, kind));
        assert_eq!(plan.differences, reported.collect::<Vec<_>>());
    });
}

fn path() -> impl Strategy<Value = PathBuf> {
    let name = prop::sample::select(vec!["a", "b", "c"]);
    let first = prop::sample::select(vec!["etc", "hooks", "a", "b"]);
    (first, prop::collection::vec(name, 0..3))
        .prop_map(|(first, names)| std::iter::once(first).chain(names).collect())
}

fn leaf(kinds: u8) -> impl Strategy<Value = Entry> {
    (0..kinds, 0_u8..3).prop_map(|(kind, content)| match kind {
        0..=3 => Entry::File {
            digest: content.to_string(),
            executable: kind < 3,
        },
        4 => Entry::Link(PathBuf::from(["x", "y", "z"][usize::from(content)])),
        5 => Entry::Directory,
        6 => Entry::Other,
        _ => Entry::Mount,
    })
}

/// Another tree with changes, so that the trees of a case have much in common.
fn changed(from: Tree, kinds: u8) -> impl Strategy<Value = Tree> {
    let changes = prop::collection::vec((path(), prop::option::of(leaf(kinds))), 0..8);
    changes.prop_map(move |changes| {
        let mut tree = from.clone();
        for (path, entry) in changes {
            tree.retain(|at, _| !at.starts_with(&path));
            if let Some(entry) = entry {
                add(&mut tree, &path, entry);
            }
        }
        tree
    })
}

/// The old release, the new one, and the volume.
fn trees() -> impl Strategy<Value = (Option<OldRelease>, Tree, Tree)> {
    let releases = changed(Tree::new(), 6).prop_flat_map(|old| (Just(old.clone()), changed(old, 6)));
    releases.prop_flat_map(|(old, new)| {
        let here = prop_oneof![changed(old.clone(), 8), changed(new.clone(), 8)];
        (prop::option::weighted(0.8, Just(release(&old))), Just(new), here)
    })
}

/// Checks that every file that no release brought still exists, in its place or aside.
fn nothing_is_lost(old: Option<&OldRelease>, new: &Tree, here: &Tree, volume: &Volume) {
    for (path, entry) in here {
        let shipped = |tree: &Tree| {
            tree.get(path)
                .is_some_and(|at| at == entry || at.has_content_of(entry))
        };
        if *entry == Entry::Directory || shipped(new) || old.is_some_and(|old| shipped(&old.tree)) {
            continue;
        }
        let kept =
            volume.tree.get(path) == Some(entry) || volume.aside.contains(&(path.clone(), entry.clone()));
        assert!(kept, "{path:?} {entry:?} is lost");
    }
}

/// Checks that everything that is not reported as the user's is this release's.
fn the_rest_is_this_release(new: &Tree, here: &Tree, volume: &Volume, plan: &Plan) {
    let kept = plan
        .differences
        .iter()
        .filter(|(_, kind)| *kind != RemoteKind::Replaced);
    let kept: Vec<_> = kept.map(|(path, _)| path).collect();
    let is_kept = |path: &Path| kept.iter().any(|kept| path.starts_with(kept));
    for (path, entry) in new {
        assert!(
            is_kept(path) || volume.tree.get(path) == Some(entry),
            "{path:?} is not updated"
        );
    }
    for path in volume.tree.keys() {
        let contains_kept = kept.iter().any(|kept| kept.starts_with(path));
        assert!(
            is_kept(path) || contains_kept || new.contains_key(path),
            "{path:?} is left over"
        );
    }
    for (path, _) in here.iter().filter(|(_, entry)| **entry == Entry::Mount) {
        assert_eq!(volume.tree.get(path), Some(&Entry::Mount));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2000))]

    #[test]
    fn loses_nothing_of_the_users_and_updates_the_rest((old, new, here) in trees()) {
        let mut volume = Volume::new(&here);
        let plan = volume.update(old.as_ref(), &new, usize::MAX);
        nothing_is_lost(old.as_ref(), &new, &here, &volume);
        the_rest_is_this_release(&new, &here, &volume, &plan);
    }

    #[test]
    fn a_second_start_has_nothing_to_do((old, new, here) in trees()) {
        let mut volume = Volume::new(&here);
        let first = volume.update(old.as_ref(), &new, usize::MAX);
        let next = OldRelease { tree: new.clone(), conflicts: first.conflicts.clone() };
        let second = plan(&Part::Remotes, Some(&next), &new, &volume.tree, &BTreeSet::new());
        prop_assert_eq!(&second.steps, &[]);
        prop_assert_eq!(second.conflicts, first.conflicts);
    }

    #[test]
    fn an_interrupted_start_is_finished_by_the_next((old, new, here) in trees(), cut in 0_usize..12) {
        let mut whole = Volume::new(&here);
        whole.update(old.as_ref(), &new, usize::MAX);
        let mut volume = Volume::new(&here);
        volume.update(old.as_ref(), &new, cut);
        let plan = volume.update(old.as_ref(), &new, usize::MAX);
        nothing_is_lost(old.as_ref(), &new, &here, &volume);
        the_rest_is_this_release(&new, &here, &volume, &plan);
        prop_assert_eq!(volume, whole);
    }
}
