//! Property tests with random histories of Helm releases that share a backup repository. They check that no
//! needed backup is removed, that a restore request acts once and is never ignored silently, that
//! `ensure: absent` in the Helm values deletes no restored object, and that no loss of data is hidden.
//!
//! `World` carries out what the product's decision functions return. It keeps its own record of who wrote
//! each backup and what each user asked for, and checks the decisions against that record.

use std::collections::{BTreeMap, BTreeSet};

use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use onepod_planner::{Declaration, Options, State};
use onepod_settings::Restore;
use onepod_settings::backup::Period;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};

use crate::create::retention::{self, PROTECTED, RECENT};
use crate::installation::Installation;
use crate::installation::replacement::with_deletions;
use crate::installation::requests::RequestState;
use crate::repository::list::{self, Entry};
use crate::repository::restic::{Snapshot, Statistics};
use crate::repository::select::Requester;
use crate::restore::decision::{self, Content, Decision, Facts, Plan};

const CLOUD: &str = "cloud";
const DATABASE: &str = "opennebula";
const SITES: usize = 3;

#[derive(Debug, Clone, Default)]
struct Values {
    snapshot: Option<String>,
    token: Option<String>,
    overwrite: bool,
    is_clone: bool,
    is_volume_only: bool,
    start_empty: Option<String>,
    /// The key `cloud` of the Helm values, which declares objects of OpenNebula, as YAML.
    cloud: &'static str,
}

/// Whether a database or a backup still has the test's one VM template, and which deletions by
/// `ensure: absent` in the Helm values it records as done. A new cloud has the template.
#[derive(Debug, Clone, Default)]
struct Objects {
    is_deleted: bool,
    record: String,
}

impl Objects {
    /// Deletes the VM template if the Helm value `cloud` asks for it, as the front-end does after each start.
    fn apply(&mut self, values: &Values) {
        let mut state = State::default();
        if !self.is_deleted {
            state.add(
                &"<VMTEMPLATE><ID>0</ID><UID>0</UID><NAME>small</NAME></VMTEMPLATE>"
                    .parse()
                    .unwrap(),
            );
        }
        state.deleted = self.record.split_whitespace().map(str::to_owned).collect();
        let declaration = Declaration::parse(values.cloud, &|_, _| unreachable!()).unwrap_or_default();
        let plan = onepod_planner::plan(&declaration, &state, Options::default()).unwrap();
        self.record = Vec::from_iter(plan.deleted).join(" ");
        self.is_deleted |= plan.changes.iter().any(|change| change.hold.is_none());
    }
}

#[derive(Debug, Clone)]
enum Step {
    Wait(i64),
    Backup {
        is_manual: bool,
    },
    /// Requests a restore of `latest`, of an existing backup, or of a mistyped id.
    Request {
        backup: Option<usize>,
        has_token: bool,
        overwrite: bool,
        is_clone: bool,
        is_volume_only: bool,
    },
    /// Selects another backup to restore, but leaves `restore.token`, which identifies the request, as it is.
    ChangeSnapshot(usize),
    DeclareAbsent,
    RemoveValue(u8),
    StartEmpty,
    Rollback(usize),
    Restart {
        is_repository_down: bool,
    },
    LoseDatabase,
    LoseVolume,
    LoseBoth,
}

#[derive(Debug, Default)]
struct Site {
    /// The Helm values of each revision of the release, oldest first.
    history: Vec<Values>,
    /// The identity (`Installation`) that is stored in the simulated database. `None` for an empty database.
    database: Option<Installation>,
    volume: Option<Installation>,
    is_running: bool,
    /// Counts how often the database and the volume were lost together. After such a loss, this simulated
    /// Helm release no longer knows which backups it wrote.
    life: usize,
    /// The ids of the backups that this Helm release has written since it last lost both database and volume.
    written: BTreeSet<String>,
    objects: Objects,
}

impl Site {
    /// Checks that a front-end which keeps its database in spite of a new restore request gives a warning.
    fn check_answer(&self, values: &Values, note: Option<&str>) {
        let is_same = |other: &&Values| (&other.token, &other.snapshot) == (&values.token, &values.snapshot);
        let is_new = values.token.is_some()
            && values.snapshot.is_some()
            && self.history.iter().filter(is_same).count() == 1;
        assert!(!is_new || note.is_some(), "{values:?} is ignored in silence");
    }
}

struct World {
    now: Timestamp,
    backups: Vec<Entry>,
    /// The state of the test's one VM template in each backup, by the id of the backup.
    objects: BTreeMap<String, Objects>,
    sites: [Site; SITES],
    ids: u32,
}

impl World {
    fn id(&mut self) -> String {
        self.ids += 1;
        format!("{:08x}", self.ids)
    }

    fn step(&mut self, site: usize, step: &Step) {
        self.now += SignedDuration::from_mins(1);
        let mut values = self.sites[site].history.last().cloned().unwrap_or_default();
        let own = &mut self.sites[site];
        let mut is_intended = false;
        let mut is_down = false;
        match *step {
            Step::Wait(hours) => return self.now += SignedDuration::from_hours(hours),
            Step::Backup { is_manual } => return self.back_up(site, is_manual),
            Step::Request {
                backup,
                has_token,
                overwrite,
                is_clone,
                is_volume_only,
            } => {
                let id = |index: usize| {
                    self.backups
                        .get(index)
                        .map_or("ffffffff", |entry| &entry.id)
                        .to_owned()
                };
                let snapshot = Some(backup.map_or_else(|| "latest".to_owned(), id));
                let token = has_token.then(|| self.id());
                values = Values {
                    snapshot,
                    token,
                    overwrite,
                    is_clone,
                    is_volume_only,
                    ..values
                };
                is_intended = true;
            }
            Step::ChangeSnapshot(index) => {
                values.snapshot = self.backups.get(index).map(|entry| entry.id.clone());
                is_intended = true;
            }
            Step::DeclareAbsent => values.cloud = "cloud: {templates: {small: {ensure: absent}}}",
            Step::RemoveValue(0) => values.token = None,
            Step::RemoveValue(1) => values.is_clone = false,
            Step::RemoveValue(2) => values.is_volume_only = false,
            Step::RemoveValue(3) => values.overwrite = false,
            Step::RemoveValue(_) => values = Values::default(),
            Step::StartEmpty => {
                values.start_empty = Some(self.id());
                is_intended = true;
            }
            Step::Rollback(revision) => values = own.history.get(revision).cloned().unwrap_or(values),
            Step::Restart { is_repository_down } => is_down = is_repository_down,
            Step::LoseDatabase => own.database = None,
            Step::LoseVolume => own.volume = None,
            Step::LoseBoth => (own.database, own.volume) = (None, None),
        }
        self.sites[site].history.push(values.clone());
        self.start(site, &values, is_intended, is_down);
    }

    fn start(&mut self, site: usize, values: &Values, is_intended: bool, is_down: bool) {
        let name = format!("site-{}", site.min(1));
        let id = self.id();
        let own = &mut self.sites[site];
        if own.database.is_none() && own.volume.is_none() && own.is_running {
            own.life += 1;
            own.written.clear();
        }
        let known = own.database.clone().or(own.volume.clone());
        let request = values.snapshot.as_deref().map(|snapshot| Restore {
            overwrite: values.overwrite.then(|| DATABASE.to_owned()),
            is_clone: values.is_clone,
            is_volume_only: values.is_volume_only,
            ..Restore::new(snapshot, values.token.as_deref()).unwrap()
        });
        let facts = Facts {
            content: if own.database.is_some() {
                Content::Cloud
            } else {
                Content::Nothing
            },
            database: DATABASE,
            reader: Requester {
                cloud: Some(CLOUD),
                name: Some(&name),
                installation: known.as_ref(),
            },
            request: request.as_ref(),
            start_empty: values.start_empty.as_deref(),
        };
        let listing = if is_down || !facts.needs_backups() {
            Err("no answer")
        } else {
            Ok(&self.backups[..])
        };
        let before = known.clone().unwrap_or_default();
        let (mut next, state) = match decision::decide(&facts, listing) {
            Decision::Keep(state, note) => {
                own.check_answer(values, note.as_deref());
                (before, state)
            }
            Decision::Restore(_) if values.is_volume_only => (before, RequestState::Done),
            Decision::Restore(plan) => {
                self.check_restore(site, values, &plan, is_intended);
                self.restore_objects(site, values, &plan.backup.id);
                (
                    before.successor(id, Some(&plan.backup), plan.is_clone, self.now),
                    RequestState::Done,
                )
            }
            decision @ (Decision::Bootstrap | Decision::StartEmpty(_)) => {
                let was_cloud = known.is_some() || !self.backups.is_empty();
                assert!(
                    !was_cloud || decision != Decision::Bootstrap,
                    "an empty cloud hides a loss"
                );
                assert!(
                    !was_cloud || values.start_empty.is_some(),
                    "nobody wanted an empty cloud"
                );
                let is_old = |word| {
                    own.is_running
                        && known.is_some()
                        && own.history.iter().rev().nth(1).unwrap().start_empty == word
                };
                assert!(
                    !is_old(values.start_empty.clone()),
                    "a value that was left in has emptied the cloud"
                );
                own.objects = Objects::default();
                (decision::of_empty_cloud(&facts, id), RequestState::Done)
            }
            Decision::Wait(reason) | Decision::AskAgain(reason) | Decision::Fail(reason) => {
                assert!(own.database.is_none(), "a cloud does not start: {reason}");
                own.is_running = false;
                // Forget the Helm values with which the front-end refused to start. They never took effect,
                // so the same values count as a new restore request later.
                own.history.pop();
                return;
            }
        };
        decision::settle(&mut next, &facts, state);
        next.name = Some(name.clone());
        let own = &mut self.sites[site];
        own.database = Some(next.clone());
        own.volume = Some(next);
        own.is_running = true;
        own.objects.apply(values);
    }

    fn restore_objects(&mut self, site: usize, values: &Values, backup: &str) {
        let saved = &self.objects[backup];
        let objects = &mut self.sites[site].objects;
        objects.is_deleted = saved.is_deleted;
        objects.record = with_deletions(&saved.record, values.cloud);
        objects.apply(values);
        assert_eq!(
            objects.is_deleted, saved.is_deleted,
            "what was restored is deleted again"
        );
    }

    fn check_restore(&self, site: usize, values: &Values, plan: &Plan, is_intended: bool) {
        let own = &self.sites[site];
        let is_remembered = own.life == 0;
        if own.database.is_some() {
            assert!(values.overwrite, "a cloud was replaced without permission");
            assert!(is_intended || !is_remembered, "a cloud was rewound by {values:?}");
        }
        let newer = self
            .backups
            .iter()
            .any(|other| other.time > plan.backup.time && !other.is_clone);
        assert_eq!(plan.newer.is_some(), newer, "newer backups are not named");
        if newer
            && !plan.is_clone
            && values.snapshot.as_deref() != Some("latest")
            && own.volume.is_some()
            && is_remembered
        {
            assert!(
                is_intended,
                "an id that was left in has passed over newer backups"
            );
        }
        if own.volume.as_ref().is_some_and(|known| known.is_clone) && is_remembered && !is_intended {
            assert!(plan.is_clone, "a clone has become the original");
        }
        if values.snapshot.as_deref() == Some("latest") && !own.written.contains(&plan.backup.id) {
            let mut others = self.backups.iter();
            assert!(
                !plan.backup.is_clone || others.all(|other| other.is_clone),
                "a clone's backup is the latest"
            );
        }
    }

    fn back_up(&mut self, site: usize, is_manual: bool) {
        let id = self.id();
        let own = &mut self.sites[site];
        let Some(installation) = own.database.clone().filter(|_| own.is_running) else {
            return;
        };
        let mut tags = [list::TAG, "cloud=cloud", "release=7.4.0", "dump=0"]
            .map(str::to_owned)
            .to_vec();
        tags.extend(crate::installation::tags_of(&installation));
        if is_manual {
            tags.push(list::MANUAL_TAG.to_owned());
        }
        own.written.insert(id.clone());
        self.objects.insert(id.clone(), own.objects.clone());
        self.backups.push(
            Snapshot {
                paths: Vec::new(),
                summary: Statistics::default(),
                id,
                time: self.now,
                tags,
            }
            .entry()
            .unwrap(),
        );
        let now = self.now.to_zoned_datetime(TimeZone::UTC);
        let all = self.backups.clone();
        for expired in retention::expired(&all, &installation, &[(Period::Last, 1)], &now) {
            let age = self.now.duration_since(expired.time);
            assert!(
                own.written.contains(&expired.id),
                "the backup of another one was removed"
            );
            assert!(
                age >= if expired.is_manual { PROTECTED } else { RECENT },
                "a young backup was removed"
            );
            let is_followed =
                |other: &Entry| other.installation == expired.installation && other.time > expired.time;
            assert!(
                all.iter().any(is_followed),
                "the last backup of an installation was removed"
            );
            self.backups.retain(|entry| entry != expired);
        }
    }
}

fn step() -> impl Strategy<Value = Step> {
    let rarely = || prop::bool::weighted(0.2);
    let request = (
        prop::option::of(0..8_usize),
        any::<bool>(),
        any::<bool>(),
        rarely(),
        rarely(),
    );
    prop_oneof![
        3 => prop_oneof![1..100_i64, 2000..2500_i64].prop_map(Step::Wait),
        6 => rarely().prop_map(|is_manual| Step::Backup { is_manual }),
        4 => request.prop_map(|(backup, has_token, overwrite, is_clone, is_volume_only)| {
            Step::Request { backup, has_token, overwrite, is_clone, is_volume_only }
        }),
        2 => (0..8_usize).prop_map(Step::ChangeSnapshot),
        1 => Just(Step::DeclareAbsent),
        3 => (0..5_u8).prop_map(Step::RemoveValue),
        1 => Just(Step::StartEmpty),
        2 => (0..12_usize).prop_map(Step::Rollback),
        2 => rarely().prop_map(|is_repository_down| Step::Restart { is_repository_down }),
        1 => Just(Step::LoseDatabase),
        1 => Just(Step::LoseVolume),
        1 => Just(Step::LoseBoth),
    ]
}

proptest! {
    #![proptest_config(Config { cases: 1500, rng_seed: RngSeed::Fixed(33), failure_persistence: None, ..Config::default() })]

    /// Two of the three simulated Helm releases have the same name, as releases in two clusters can.
    #[test]
    fn no_journey_costs_data(steps in prop::collection::vec((prop_oneof![4 => Just(0), 1 => 1..SITES], step()), 1..60)) {
        let now = "2026-01-01T00:00:00Z".parse().unwrap();
        let mut world = World { now, backups: Vec::new(), objects: BTreeMap::new(), sites: Default::default(), ids: 0 };
        world.step(0, &Step::Restart { is_repository_down: false });
        for (site, step) in &steps {
            world.step(*site, step);
        }
    }
}
