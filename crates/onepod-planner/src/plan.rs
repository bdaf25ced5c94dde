//! A plan: what differs between the declaration and OpenNebula, and the calls that can be made now.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use sha2::{Digest as _, Sha256};

use crate::declaration::{Invalid, Problem};
use crate::secrets::looks_encrypted;
use crate::state::Object;
use crate::{Declaration, Kind, State};

mod access;
mod create;
mod delete;
mod draft;
mod guests;
mod leftovers;
mod ranges;
mod slave;
mod states;
mod update;
pub(crate) mod warnings;

pub use delete::deletions;
use draft::Draft;

/// It has no `Debug`, because calls contain secrets.
#[derive(Default, Serialize)]
pub struct Plan {
    /// In the order of their calls: dependencies first, deletions last.
    pub changes: Vec<Change>,
    /// A digest of each `ensure: absent` that has been carried out, to be kept for [`State::deleted`].
    #[serde(skip)]
    pub deleted: BTreeSet<String>,
    /// A digest of each part of an object that is or was declared and exists, to be kept for [`State::recorded`].
    #[serde(skip)]
    pub declared: BTreeSet<String>,
    /// What no call would change, although it may not be meant: a line each.
    pub warnings: Vec<String>,
    /// The ids of the declared hosts that are in service and have never been monitored.
    #[serde(skip)]
    pub unmonitored_hosts: Vec<i32>,
}

#[derive(Debug, Clone, Copy, Default)]
pub struct Options {
    /// Whether an image whose download has failed is deleted, to be created again.
    pub retries_downloads: bool,
    /// Whether `ensure: absent` also deletes what somebody has created since it was carried out.
    pub deletes_again: bool,
}

#[derive(Serialize)]
pub struct Change {
    pub path: String,
    pub kind: Kind,
    pub name: String,
    pub action: Action,
    pub differences: Vec<Difference>,
    /// Why there are no calls.
    #[serde(flatten)]
    pub hold: Option<Hold>,
    #[serde(skip)]
    pub calls: Vec<Call>,
    /// The directory of the datastore, while an image is copied into it.
    #[serde(skip)]
    pub download: Option<String>,
    /// What oned will read before it answers the call.
    #[serde(skip)]
    pub url: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Action {
    Create,
    Update,
    Delete,
    /// Deletes an image without a file or a network that never worked, which the next plan creates again.
    Retry,
}

/// Secrets are `***`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Difference {
    /// Below the object in the values, such as `CONTEXT.NETWORK` or `owner`.
    pub key: String,
    pub from: Option<String>,
    pub to: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "hold", content = "reason", rename_all = "lowercase")]
pub enum Hold {
    /// Another change comes first.
    Dependency(String),
    /// OpenNebula is working on it.
    Busy(String),
    /// Only `onepod cloud apply` makes this change.
    Manual(String),
    Failed(String),
}

#[derive(Clone, PartialEq, Eq)]
pub struct Call {
    pub method: &'static str,
    pub arguments: Vec<Argument>,
}

#[derive(Clone, PartialEq, Eq)]
pub enum Argument {
    Int(i32),
    Ints(Vec<i32>),
    Bool(bool),
    Text(String),
    /// A password that nobody knows, which the caller generates.
    RandomPassword,
}

/// What a plan or an export needs beside the pools of the kinds.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Needs {
    pub vms: bool,
    pub apps: bool,
    /// Objects for [`State::decrypt`].
    pub decrypted: Vec<(Kind, i32)>,
}

/// Fails if the declaration contradicts what exists, so that none of it may be applied.
pub fn plan(declaration: &Declaration, state: &State, options: Options) -> Result<Plan, Invalid> {
    let mut plan = Plan::default();
    let mut problems = Vec::new();
    let present = declaration
        .objects
        .iter()
        .filter(|(_, declared)| !declared.is_absent);
    let absent = declaration
        .objects
        .iter()
        .rev()
        .filter(|(_, declared)| declared.is_absent);
    // An entry ends only when its object is declared again: another file that is applied by hand knows nothing of it.
    plan.deleted.clone_from(&state.deleted);
    // The objects whose changes can proceed.
    let mut changing = BTreeMap::new();
    let mut known = BTreeMap::new();
    plan.warnings = declaration.warnings_of_values();
    for (problem, overlap) in crate::overlaps::find(declaration, state) {
        if overlap >= crate::overlaps::Overlap::New {
            problems.push(problem);
        } else {
            plan.warnings
                .push(format!("{} {}", problem.path, problem.message));
        }
    }
    for ((kind, name), declared) in present.chain(absent) {
        let existing = state.declared(*kind, name, declared);
        // A name in another case is another object, which nobody has asked to delete.
        let existing = existing.filter(|object| !declared.is_absent || object.name == *name);
        let mut draft = Draft::new(*kind, name, declared, declaration, state, options);
        known.extend(existing.map(|object| ((*kind, object.id), declared)));
        update::check_rename(&mut draft, existing);
        check_name(&mut draft, existing);
        let plan_whole = |draft: &mut Draft<'_>| plan_object(draft, existing, &changing);
        if state.follows_master && *kind <= Kind::User {
            slave::plan(&mut draft, existing, plan_whole);
        } else {
            plan_whole(&mut draft);
        }
        if let Some(reason) = &declared.altered_secret {
            draft.fail(reason);
        }
        draft.check_ids(&mut plan.warnings);
        draft.refuse_unknown_limits();
        draft.confine_quota_problems(existing, &mut plan.warnings);
        problems.append(&mut draft.problems);
        plan.deleted.append(&mut draft.deleted);
        plan.declared.append(&mut draft.recorded);
        if !declared.is_absent {
            let ranges = declared.ranges.iter().filter(|range| !range.is_absent);
            for what in ranges.map(|range| crate::ranges::label(&range.keys)).chain([""]) {
                plan.deleted.remove(&draft.digest(what));
            }
        }
        if let Some(change) = draft.finish() {
            if let (Some(object), None | Some(Hold::Dependency(_) | Hold::Busy(_))) = (existing, &change.hold)
            {
                changing.insert((*kind, object.id), change.path.clone());
            }
            plan.changes.push(change);
        }
    }
    guests::plan(declaration, state, &mut plan);
    let checked = state
        .all(Kind::Group)
        .map(|group| access::checked_entry(group.id));
    plan.declared
        .extend(checked.filter(|entry| state.recorded.contains(entry)));
    for kind in Kind::IN_ORDER {
        for object in state.all(kind) {
            let declared = known.get(&(kind, object.id)).copied();
            leftovers::record(kind, object, declared, state, &mut plan);
            let is_wanted = declared.is_some_and(|declared| !declared.is_absent);
            if is_wanted {
                plan.warnings.extend(warnings::of(kind, object, state));
                let is_unmonitored = kind == Kind::Host && warnings::is_unmonitored(object);
                if is_unmonitored {
                    plan.unmonitored_hosts.push(object.id);
                }
            }
        }
    }
    plan.warnings
        .extend(warnings::datastores::mismatches(state, |datastore| {
            known
                .get(&(Kind::Datastore, datastore.id))
                .is_some_and(|declared| !declared.is_absent)
        }));
    if problems.is_empty() {
        Ok(plan)
    } else {
        Err(Invalid(problems))
    }
}

/// Refuses a name that finds an object which it must not mean.
fn check_name(draft: &mut Draft<'_>, existing: Option<&Object>) {
    let Some(object) = existing else { return };
    let name = draft.name;
    let declared = draft.declared;
    let message = if object.name != name && declared.renamed_from.as_ref() != Some(&object.name) {
        format!(
            "differs only in case from the existing {:?}: use that name",
            object.name
        )
    } else if draft.kind == Kind::User
        && object.is_system_user()
        && (name != "oneadmin" || declared.is_absent)
    {
        "the front-end manages this user itself: remove it".to_owned()
    } else {
        return;
    };
    draft.problems.push(Problem::new(draft.kind.path(name), message));
}

fn plan_object(draft: &mut Draft<'_>, existing: Option<&Object>, changing: &BTreeMap<(Kind, i32), String>) {
    match existing {
        Some(object) if object.name != draft.name => {
            draft.differs("name", &object.name, draft.name);
            let arguments = [Argument::Int(object.id), Argument::Text(draft.name.to_owned())];
            draft.call(draft.kind.methods().rename, arguments);
        }
        _ if draft.declared.is_absent => delete::plan(draft, existing, changing),
        Some(object) => update::plan(draft, object),
        None => create::plan(draft),
    }
}

/// An entry of the records that the zone keeps in its attributes.
fn short_digest(text: &str) -> String {
    onepod_os::format::hexadecimal(&Sha256::digest(text)[..6])
}

pub fn needs(declaration: &Declaration, state: &State) -> Needs {
    let mut needs = Needs::default();
    for ((kind, name), declared) in &declaration.objects {
        let Some(object) = state.declared(*kind, name, declared) else {
            needs.apps |= declared.app.is_some();
            continue;
        };
        let wanted = declared.over(&object.attributes);
        let differing: Vec<_> = wanted
            .0
            .iter()
            .filter(|(name, items)| *items != object.attributes.items(name))
            .collect();
        needs.vms |= *kind == Kind::Network && object.usage.is_some() && guests::are_declared(declared);
        needs.vms |= declared.is_absent
            || *kind == Kind::Datastore
                && differing
                    .iter()
                    .any(|(name, _)| update::DRIVERS.contains(&name.as_str()));
        let wanted: BTreeSet<_> = wanted.flat().map(|(_, text)| text).collect();
        let is_hidden = |(name, _): &(&String, _)| {
            let stored = crate::attributes::flat(name, object.attributes.items(name), true);
            stored
                .into_values()
                .any(|text| looks_encrypted(text) && !wanted.contains(text))
        };
        if differing.iter().any(is_hidden) {
            needs.decrypted.push((*kind, object.id));
        }
    }
    needs
}

impl Needs {
    /// An export leaves out what is encrypted, and only oned knows what that is.
    pub fn of_export(state: &State) -> Self {
        let objects = Kind::IN_ORDER
            .into_iter()
            .flat_map(|kind| state.all(kind).map(move |object| (kind, object)));
        let hidden = objects.filter(|(kind, object)| {
            object
                .attributes
                .flat()
                .any(|(path, text)| looks_encrypted(text) && !kind.is_derived(&path))
        });
        Self {
            decrypted: hidden.map(|(kind, object)| (kind, object.id)).collect(),
            ..Self::default()
        }
    }
}

impl Change {
    /// The attributes that differ.
    pub fn keys(&self) -> Vec<&str> {
        let mut keys: Vec<_> = self
            .differences
            .iter()
            .map(|difference| &*difference.key)
            .collect();
        keys.dedup();
        keys
    }

    /// Whether oned asks another server before it answers the call: for the size of a new image.
    pub fn is_slow(&self) -> bool {
        (self.kind, self.action) == (Kind::Image, Action::Create)
    }
}

impl Hold {
    pub fn reason(&self) -> &str {
        let (Self::Dependency(reason) | Self::Busy(reason) | Self::Manual(reason) | Self::Failed(reason)) =
            self;
        reason
    }
}
