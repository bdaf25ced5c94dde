//! Carries a change of a network's security groups to its guests. oned copies the groups only into new NICs.
//!
//! A NIC does not show which of its groups came from the network. The zone's record therefore names each group that a declaration adds
//! or removes, until all guests have followed. No other group of a NIC is touched.

use std::collections::BTreeSet;

use onepod_os::format;

use super::Argument::Int;
use super::{Draft, Hold, Options, Plan};
use crate::attributes::{Vector, get};
use crate::declared::Declared;
use crate::state::{Nic, Object};
use crate::{Declaration, Kind, State, ids, ranges};

const KEY: &str = "SECURITY_GROUPS";

/// The id of the security group `default`.
const DEFAULT: &str = "0";

/// The ids of security groups, and the names of those that are still to be created.
type Groups = BTreeSet<String>;

pub(super) fn are_declared(network: &Declared) -> bool {
    network.attributes.contains_key(KEY) || network.ranges.iter().any(|range| range.keys.contains_key(KEY))
}

pub(super) fn plan(declaration: &Declaration, state: &State, plan: &mut Plan) {
    // Another file may have begun a change.
    for network in state.all(Kind::Network) {
        plan.declared
            .extend(recorded(state, &entry_prefix(network)).cloned());
    }
    for (name, declared) in declaration
        .all(Kind::Network)
        .filter(|(_, network)| are_declared(network))
    {
        if let Some(object) = state.declared(Kind::Network, name, declared) {
            Network {
                name,
                declared,
                object,
                declaration,
                state,
            }
            .plan(plan);
        }
    }
}

/// In an entry of the record, the ids of a range and of a security group follow.
fn entry_prefix(network: &Object) -> String {
    format!("guests/{}/", network.id)
}

fn recorded<'a>(state: &'a State, prefix: &'a str) -> impl Iterator<Item = &'a String> {
    let from = state.recorded.range(prefix.to_owned()..);
    from.take_while(move |entry| entry.starts_with(prefix))
}

struct Network<'a> {
    name: &'a str,
    declared: &'a Declared,
    object: &'a Object,
    declaration: &'a Declaration,
    state: &'a State,
}

impl Network<'_> {
    fn plan(&self, plan: &mut Plan) {
        let state = self.state;
        let path = Kind::Network.path(self.name);
        for entry in recorded(state, &entry_prefix(self.object)) {
            plan.declared.remove(entry);
        }
        let is_held = plan
            .changes
            .iter()
            .any(|change| change.path == path && change.hold.is_some());
        let matches = ranges::matches(&self.declared.ranges, &self.object.ranges);
        let mut deviating = BTreeSet::new();
        let mut called = BTreeSet::new();
        for (index, range) in self.object.ranges.iter().enumerate() {
            let listed = matches.iter().position(|found| *found == Some(index));
            let [present, wanted] = self.groups_of(range, listed.map(|at| &self.declared.ranges[at].keys));
            let prefix = format!("{}{}/", entry_prefix(self.object), get(range, "AR_ID"));
            let begun: Groups = recorded(state, &prefix)
                .map(|entry| entry[prefix.len()..].to_owned())
                .collect();
            let changed = &(&present ^ &wanted) | &begun;
            let mut is_unfinished = present != wanted;
            let nics = state.nics.get(&self.object.id).into_iter().flatten();
            for nic in nics.filter(|nic| ranges::index_of(range, &nic.address).is_some()) {
                let own = self.groups(&[&nic.security_groups]);
                let target = &(&own - &changed) | &(&wanted & &changed);
                if !target.is_superset(&wanted) || target.contains(DEFAULT) && !wanted.contains(DEFAULT) {
                    deviating.insert(nic.vm);
                }
                if own == target {
                    continue;
                }
                is_unfinished = true;
                let mut draft = self.next_step(nic, &own, &target);
                if present != wanted {
                    draft.hold(Hold::Dependency(format!("needs {path}")));
                } else if state.updating_vms.contains(&nic.vm) || !called.insert(nic.vm) {
                    draft.hold(Hold::Busy("its host is applying a security group".to_owned()));
                }
                plan.changes.extend(draft.finish());
            }
            if is_unfinished {
                let groups = if is_held { begun } else { changed };
                let ids = groups.iter().filter(|group| group.parse::<i32>().is_ok());
                plan.declared.extend(ids.map(|id| format!("{prefix}{id}")));
            }
        }
        if !deviating.is_empty() {
            let vms: Vec<_> = deviating.iter().map(i32::to_string).collect();
            plan.warnings.push(format!(
                "{path} has guests that lack one of its security groups, or also have the group default: virtual machine {}. Use \
                 `onevm sg-attach` and `onevm sg-detach`",
                format::list(&vms)
            ));
        }
    }

    /// What a new NIC in this range gets now, and what it gets as declared.
    fn groups_of(&self, range: &Vector, listed: Option<&Vector>) -> [Groups; 2] {
        let present = [self.object.attributes.text(KEY), get(range, KEY)];
        let of_network = self
            .declared
            .attributes
            .get(KEY)
            .map_or(present[0], |_| self.declared.text(KEY));
        let of_range = listed
            .and_then(|keys| keys.get(KEY))
            .map_or(present[1], String::as_str);
        [self.groups(&present), self.groups(&[of_network, of_range])]
    }

    /// Leaves out the ids that no group has.
    fn groups(&self, lists: &[&str]) -> Groups {
        let kind = Kind::SecurityGroup;
        let group = |part: &str| {
            if !ids::is_name(part) {
                return Some(self.state.get(kind, part.parse().ok()?)?.id.to_string());
            }
            let found = match self.declaration.get(kind, part) {
                Some(declared) => self.state.declared(kind, part, declared),
                None => self.state.find(kind, part, None),
            };
            Some(found.map_or(part.to_owned(), |group| group.id.to_string()))
        };
        lists
            .iter()
            .flat_map(|list| ids::parts(list))
            .filter_map(group)
            .collect()
    }

    /// Each NIC is a change of its own, so that a guest in the wrong state holds up no other. It gets one call at a time, because each
    /// call makes the host write all rules of the guest. New groups come first, so that traffic which both lists allow continues.
    fn next_step(&self, nic: &Nic, own: &Groups, target: &Groups) -> Draft<'_> {
        let mut draft = Draft::new(
            Kind::Network,
            self.name,
            self.declared,
            self.declaration,
            self.state,
            Options::default(),
        );
        draft.change.path = format!(
            "{} (virtual machine {}, NIC {})",
            draft.change.path, nic.vm, nic.id
        );
        let [from, to] = [own, target].map(|groups| {
            let names = groups.iter().map(|group| match group.parse() {
                Ok(id) => self.state.name(Kind::SecurityGroup, Some(id)),
                Err(_) => group,
            });
            names.collect::<Vec<_>>().join(", ")
        });
        draft.differs(KEY, &from, &to);
        let added = target.difference(own).map(|group| ("one.vm.attachsg", group));
        let removed = own.difference(target).map(|group| ("one.vm.detachsg", group));
        if let Some((method, group)) = added.chain(removed).next()
            && let Ok(id) = group.parse()
        {
            draft.call(method, [nic.vm, nic.id, id].map(Int));
        }
        draft
    }
}
