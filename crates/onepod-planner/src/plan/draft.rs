//! The change of one object while it is planned.

use std::collections::BTreeSet;

use one_objects::user::ONEADMIN;

use super::{Action, Argument, Call, Change, Difference, Hold, Options, delete, update};
use crate::attributes::{self, Attributes, Item};
use crate::declaration::Problem;
use crate::declared::Declared;
use crate::secrets::{HIDDEN, looks_secret};
use crate::state::{DEVICES, Device, Object};
use crate::{Declaration, Kind, State, ids, quotas};

pub(super) struct Draft<'a> {
    pub(super) kind: Kind,
    pub(super) name: &'a str,
    pub(super) declared: &'a Declared,
    pub(super) declaration: &'a Declaration,
    pub(super) state: &'a State,
    pub(super) options: Options,
    pub(super) change: Change,
    pub(super) problems: Vec<Problem>,
    pub(super) deleted: BTreeSet<String>,
    /// Entries for [`super::Plan::declared`].
    pub(super) recorded: BTreeSet<String>,
    /// An object that only some attributes need. Two objects can name each other, so it holds up no other call.
    awaited: Option<String>,
}

impl<'a> Draft<'a> {
    pub(super) fn new(
        kind: Kind,
        name: &'a str,
        declared: &'a Declared,
        declaration: &'a Declaration,
        state: &'a State,
        options: Options,
    ) -> Self {
        let change = Change {
            path: kind.path(name),
            kind,
            name: name.to_owned(),
            action: Action::Update,
            differences: Vec::new(),
            hold: None,
            calls: Vec::new(),
            download: None,
            url: None,
        };
        Self {
            kind,
            name,
            declared,
            declaration,
            state,
            options,
            change,
            problems: Vec::new(),
            deleted: BTreeSet::new(),
            recorded: BTreeSet::new(),
            awaited: None,
        }
    }

    /// `None` if the object is as declared. One that is held gets none of its calls.
    pub(super) fn finish(mut self) -> Option<Change> {
        // A network must not give out addresses without its security groups.
        if let Some(path) = self
            .awaited
            .take()
            .filter(|_| self.change.calls.is_empty() || self.kind == Kind::Network)
        {
            self.hold(Hold::Dependency(format!("needs {path}")));
        }
        if self.is_empty() {
            return None;
        }
        if self.change.hold.is_some() {
            self.change.calls.clear();
        }
        Some(self.change)
    }

    pub(super) fn is_empty(&self) -> bool {
        let change = &self.change;
        change.calls.is_empty() && change.differences.is_empty() && change.hold.is_none()
    }

    pub(super) fn call(&mut self, method: &'static str, arguments: impl Into<Vec<Argument>>) {
        self.change.calls.push(Call {
            method,
            arguments: arguments.into(),
        });
    }

    /// The first hold stays, unless it would hide a failure.
    pub(super) fn hold(&mut self, hold: Hold) {
        let is_failure = |hold: &Hold| matches!(hold, Hold::Failed(_));
        if self
            .change
            .hold
            .as_ref()
            .is_none_or(|first| is_failure(&hold) && !is_failure(first))
        {
            self.change.hold = Some(hold);
        }
    }

    pub(super) fn fail(&mut self, reason: impl Into<String>) {
        self.hold(Hold::Failed(reason.into()));
    }

    /// Notes a problem with a key of this object, for which nothing of the declaration is applied.
    pub(super) fn refuse(&mut self, key: &str, message: &str) {
        let path = format!("{}.{key}", self.change.path);
        self.problems.push(Problem::new(path, message));
    }

    pub(super) fn refuse_change(&mut self, key: &str) {
        let noun = self.kind.noun();
        self.fail(format!(
            "{key} of an existing {noun} cannot change: restore its value, or declare another {noun}"
        ));
    }

    /// The object that a reference means. Without it, this change is held.
    pub(super) fn resolve(&mut self, kind: Kind, name: &str) -> Option<&'a Object> {
        let declared = self.declaration.get(kind, name);
        let found = self.state.find(kind, name, self.declaration.owner(kind, name));
        // A group with users counts as finished.
        let found = found.filter(|group| {
            kind != Kind::Group || declared.is_none() || !update::is_new_group(group, self.state)
        });
        match (found, declared) {
            (None, Some(_)) => self.hold(Hold::Dependency(format!("needs {}", kind.path(name)))),
            (None, None) => self.fail(format!(
                "there is no {} {name:?} any more: name another one",
                kind.noun()
            )),
            _ => {}
        }
        found
    }

    pub(super) fn ids(&mut self, kind: Kind, names: &[String]) -> Vec<i32> {
        names
            .iter()
            .filter_map(|name| self.resolve(kind, name))
            .map(|object| object.id)
            .collect()
    }

    /// Notes a difference, and returns whether there is one. An empty text is a missing one.
    pub(super) fn differs(&mut self, key: &str, from: &str, to: &str) -> bool {
        if from == to {
            return false;
        }
        let is_secret = [from, to].into_iter().any(|text| {
            looks_secret(key, text)
                || self.declaration.secrets.0.contains(text)
                || self.state.decrypted.0.contains(text)
        });
        let [from, to] = [from, to]
            .map(|text| (!text.is_empty()).then(|| if is_secret { HIDDEN } else { text }.to_owned()));
        self.change.differences.push(Difference {
            key: key.to_owned(),
            from,
            to,
        });
        true
    }

    pub(super) fn items_differ(&mut self, name: &str, from: &[Item], to: &[Item]) -> bool {
        if from == to {
            return false;
        }
        let is_numbered = from.len().max(to.len()) > 1;
        let [from, to] = [from, to].map(|items| attributes::flat(name, items, is_numbered));
        for key in from.keys().chain(to.keys()).collect::<BTreeSet<_>>() {
            self.differs(key, from.get(key).unwrap_or(&""), to.get(key).unwrap_or(&""));
        }
        true
    }

    /// Replaces names by ids where OpenNebula wants ids. Returns whether all named objects exist.
    pub(super) fn with_ids(&mut self, attribute: &str, items: &mut [Item]) -> bool {
        let mut is_complete = true;
        ids::rewrite(attribute, items, |kind, name| {
            let owner = self.declaration.owner(kind, name);
            let found = ids::is_name(name).then(|| self.state.find(kind, name, owner))?;
            if found.is_none() {
                is_complete = false;
                self.awaited = Some(kind.path(name));
            }
            Some(found?.id.to_string())
        });
        is_complete
    }

    /// Refuses a change to ids that no object has, unless an object of that kind is still to be created. oned would accept them. A
    /// list works with its other ids, and so gets only a warning.
    pub(super) fn check_ids(&mut self, warnings: &mut Vec<String>) {
        let is_coming = |kind: Kind| {
            let mut objects = self.declaration.all(kind);
            objects.any(|(name, declared)| {
                !declared.is_absent && self.state.declared(kind, name, declared).is_none()
            })
        };
        for Difference { key, to, .. } in &self.change.differences {
            let Some((kind, text)) = ids::kind_of(key).zip(to.as_deref()) else {
                continue;
            };
            let numbers = ids::parts(text).filter_map(|part| part.parse().ok());
            let unknown: Vec<i32> = numbers
                .filter(|id| self.state.get(kind, *id).is_none() && !is_coming(kind))
                .collect();
            let Some(id) = unknown.first() else { continue };
            let path = format!("{}.{key}", self.change.path);
            let message = format!("there is no {} with the id {id}: write its name", kind.noun());
            if unknown.len() < ids::parts(text).count() {
                warnings.push(format!("{path}: {message}"));
            } else {
                self.problems.push(Problem::new(path, message));
            }
        }
    }

    /// Refuses a limit that oned would accept and drop.
    pub(super) fn refuse_unknown_limits(&mut self) {
        for Difference { key, to, .. } in &self.change.differences {
            let Some(limit) = key
                .strip_prefix("VM_QUOTA.")
                .filter(|_| to.is_some() && quotas::is_quota(self.kind, "VM_QUOTA"))
            else {
                continue;
            };
            let known = quotas::keys_of_vms(&self.state.quota_attributes);
            if !known.iter().any(|other| other == limit) {
                let message = format!("must be one of {}", known.join(", "));
                self.problems
                    .push(Problem::new(format!("{}.{key}", self.change.path), message));
            }
        }
    }

    /// Keeps the wrong quota of an existing user or group, with which a release may have run, from holding up other objects. A new
    /// user or group is not created without its quota, and an existing one gets its other changes but never counts as in sync.
    pub(super) fn confine_quota_problems(&mut self, existing: Option<&Object>, warnings: &mut Vec<String>) {
        if let Some(mistake) = &self.declared.invalid_quota
            && (existing.is_none() || self.is_empty())
        {
            self.fail(mistake);
        }
        if existing.is_none() {
            return;
        }
        let paths = quotas::ATTRIBUTES.map(|name| format!("{}.{name}", self.change.path));
        for problem in std::mem::take(&mut self.problems) {
            if paths.iter().any(|path| problem.path.starts_with(path)) {
                let warning = format!("{}: {}", problem.path, problem.message);
                self.fail(&warning);
                warnings.push(warning);
            } else {
                self.problems.push(problem);
            }
        }
    }

    /// The declared attributes for an object that has `existing`. References get their owners, because oned would look for the names
    /// among the objects of the user who instantiates the template.
    pub(super) fn wanted(&mut self, existing: &Attributes) -> Attributes {
        let mut wanted = self.declared.over(existing);
        wanted.0.retain(|name, items| self.with_ids(name, items));
        for (_, items) in wanted
            .0
            .iter_mut()
            .filter(|(name, _)| quotas::is_quota(self.kind, name))
        {
            *items = quotas::limits(items);
        }
        if self.kind != Kind::Template {
            return wanted;
        }
        for reference in self.declared.references(self.kind) {
            if reference.kind.is_named_by_owner() && reference.target(self.declaration).is_some() {
                self.resolve(reference.kind, reference.name);
            }
        }
        for Device { attribute, key, kind } in DEVICES {
            for item in wanted.0.get_mut(attribute).into_iter().flatten() {
                let Item::Vector(device) = item else { continue };
                let owner = self.declaration.owner(kind, attributes::get(device, key));
                let owner = owner.map_or(Some(ONEADMIN), |owner| {
                    self.resolve(Kind::User, owner).map(|user| user.id)
                });
                if let Some(named) = self
                    .state
                    .by_name(attribute, std::slice::from_ref(item), owner)
                    .pop()
                {
                    *item = named;
                }
            }
        }
        wanted
    }

    /// Stands for the object, or for its range from the address `what`, in the record of deletions.
    pub(super) fn digest(&self, what: &str) -> String {
        delete::digest(&self.change.path, self.declared, what)
    }

    /// Keeps the record of an `ensure: absent`. A value that was left in must not destroy what somebody has created under the same
    /// name since.
    pub(super) fn record_absent(&mut self, what: &str, exists: bool) {
        let digest = self.digest(what);
        let was_deleted = self.state.deleted.contains(&digest);
        if !exists {
            self.deleted.insert(digest);
        }
        if exists && was_deleted && !self.options.deletes_again {
            let reason = "it was created or restored after \"ensure: absent\" was carried out: remove that entry, or delete it with `onepod cloud apply`";
            self.hold(Hold::Manual(reason.to_owned()));
        }
    }
}
