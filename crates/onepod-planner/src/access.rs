//! The options that give rights: what a VDC contains, who administers a group, and what the members of a group may create.

use crate::Kind::{Cluster, Datastore, Group, Host, Network, User, Vdc};
use crate::state::Object;
use crate::{Kind, State};

/// The methods that add and remove a member.
macro_rules! methods {
    ($object:literal, $member:literal) => {
        [
            concat!("one.", $object, ".add", $member),
            concat!("one.", $object, ".del", $member),
        ]
    };
}

/// The options that list objects of another kind.
pub(crate) const MEMBERS: [(Kind, &str, Kind, [&str; 2]); 5] = [
    (User, "adminOf", Group, methods!("group", "admin")),
    (Vdc, "clusters", Cluster, methods!("vdc", "cluster")),
    (Vdc, "hosts", Host, methods!("vdc", "host")),
    (Vdc, "datastores", Datastore, methods!("vdc", "datastore")),
    (Vdc, "networks", Network, methods!("vdc", "vnet")),
];

/// The name and the id that stand for all objects of a kind in a VDC.
pub(crate) const ALL: (&str, i32) = ("*", -10);

/// The resources of an ACL from bit 36 on (`acl.rb` of 7.4.0); `-` marks an unused bit.
const RESOURCES: &str = "VM HOST NET IMAGE USER TEMPLATE GROUP - DATASTORE CLUSTER DOCUMENT ZONE SECGROUP VDC VROUTER MARKETPLACE \
    MARKETPLACEAPP VMGROUP VNTEMPLATE - BACKUPJOB";

/// What `onegroup create` lets the members create.
pub(crate) const DEFAULT_RESOURCES: &str = "VM IMAGE TEMPLATE DOCUMENT SECGROUP VROUTER VMGROUP BACKUPJOB";

const ONE_OBJECT: i64 = 1 << 32;
const GROUP: i64 = 1 << 33;
const EVERY_OBJECT: i64 = 1 << 34;
const CLUSTER: i64 = 1 << 35;
/// The bits of a resource that say which objects it means.
const SCOPE: i64 = (1 << 36) - 1;
const USE: i64 = 1;
const CREATE: i64 = 8;

/// Each resource with its bit.
pub(crate) fn resources() -> impl Iterator<Item = (&'static str, i64)> {
    let all = RESOURCES.split(' ').zip(36..);
    all.filter(|(name, _)| *name != "-")
        .map(|(name, bit)| (name, 1 << bit))
}

/// The user, the resource, the rights and the zone of an ACL, in the bits of `acl.rb`.
pub(crate) type Rule = [i64; 4];

pub(crate) const EVERY_ZONE: i64 = EVERY_OBJECT;

pub(crate) fn one_zone(id: i32) -> i64 {
    ONE_OBJECT | i64::from(id)
}

/// The ACL that lets the members of a group create these resources.
pub(crate) fn rule(group: i32, names: &[&str], zone: i64) -> Rule {
    [GROUP | i64::from(group), EVERY_OBJECT | bits(names), CREATE, zone]
}

fn bits(names: &[&str]) -> i64 {
    let named = resources().filter(|(name, _)| names.contains(name));
    named.fold(0, |all, (_, bit)| all | bit)
}

/// Whether the resource of an ACL is this one object.
fn is_about(resource: i64, name: &str, id: i32) -> bool {
    resource & bits(&[name]) != 0 && resource & SCOPE == ONE_OBJECT | i64::from(id)
}

impl State {
    /// The ACLs of a group in all zones, with their ids.
    fn rules_of(&self, group: i32) -> impl Iterator<Item = (&Rule, &i32)> {
        let user = GROUP | i64::from(group);
        self.acls.range([user, 0, 0, 0]..[user + 1, 0, 0, 0])
    }

    pub(crate) fn applies_here(&self, [.., zone]: &Rule) -> bool {
        [EVERY_ZONE, one_zone(self.zone)].contains(zone)
    }

    /// The ACLs that let the members of a group create something in any zone, with their ids.
    pub(crate) fn create_rules(&self, group: i32) -> impl Iterator<Item = (&Rule, &i32)> {
        self.rules_of(group)
            .filter(|([_, resources, rights, _], _)| resources & EVERY_OBJECT != 0 && rights & CREATE != 0)
    }

    /// Whether an ACL lets a group use a security group.
    pub(crate) fn has_acl_for(&self, group: i32, filter: &Object) -> bool {
        let of_everybody = self.acls.range([EVERY_OBJECT, 0, 0, 0]..);
        let scopes = [
            EVERY_OBJECT,
            ONE_OBJECT | i64::from(filter.id),
            GROUP | i64::from(filter.group.unwrap_or(0)),
        ];
        self.rules_of(group)
            .chain(of_everybody)
            .any(|(rule @ [_, resource, rights, _], _)| {
                rights & USE != 0
                    && self.applies_here(rule)
                    && scopes.contains(&(resource & SCOPE))
                    && resource & bits(&["SECGROUP"]) != 0
            })
    }

    /// The ACLs about the objects that have this id in other zones.
    pub(crate) fn rules_of_other_zones(&self, kind: Kind, id: i32) -> impl Iterator<Item = &Rule> {
        let name = match kind {
            Vdc | Group | User => "",
            Cluster => "CLUSTER",
            Host => "HOST",
            Datastore => "DATASTORE",
            Network => "NET",
            Kind::SecurityGroup => "SECGROUP",
            Kind::Image => "IMAGE",
            Kind::Template => "TEMPLATE",
        };
        let others = self.acls.keys().filter(|rule| !self.applies_here(rule));
        others.filter(move |[_, resource, ..]| {
            is_about(*resource, name, id) || kind == Cluster && resource & SCOPE == CLUSTER | i64::from(id)
        })
    }

    /// A VDC of a group that lists something for which the group has no ACL in this zone. Only ACLs give rights.
    pub(crate) fn vdc_without_acl(&self, group: &Object) -> Option<&Object> {
        let user = GROUP | i64::from(group.id);
        let is_granted = |(kind, id): &(Kind, i32)| {
            let (names, scope) = match kind {
                Cluster => ("HOST NET DATASTORE", CLUSTER),
                Host => ("HOST", ONE_OBJECT),
                Datastore => ("DATASTORE", ONE_OBJECT),
                Network => ("NET", ONE_OBJECT),
                _ => return true,
            };
            let objects = if *id == ALL.1 {
                EVERY_OBJECT
            } else {
                scope | i64::from(*id)
            };
            let has = |wanted| {
                self.acls
                    .range([user, wanted, 0, 0]..[user, wanted + 1, 0, 0])
                    .any(|(rule, _)| self.applies_here(rule))
            };
            let mut all = resources().filter(|(name, _)| names.split(' ').any(|own| own == *name));
            all.all(|(_, bit)| has(bit | objects))
        };
        let mut vdcs = group.parents.iter().filter_map(|id| self.get(Vdc, *id));
        vdcs.find(|vdc| !vdc.members.iter().all(is_granted))
    }

    /// What the members of a group may create.
    pub(crate) fn creatable(&self, group: i32) -> Vec<&'static str> {
        let all = self
            .create_rules(group)
            .fold(0, |all, ([_, bits, ..], _)| all | bits);
        resources()
            .filter(|(_, bit)| all & bit != 0)
            .map(|(name, _)| name)
            .collect()
    }

    /// The ids and names of the objects of `kind` that a VDC contains, or that a user administers.
    pub(crate) fn members(&self, of: (Kind, &Object), kind: Kind) -> Vec<(i32, &str)> {
        if of.0 == User {
            let groups = self
                .all(kind)
                .filter(|group| group.members.contains(&(of.0, of.1.id)));
            return groups.map(|group| (group.id, group.name.as_str())).collect();
        }
        let ids = of.1.members.iter().filter(|(other, _)| *other == kind);
        let name = |id| {
            if id == ALL.1 {
                ALL.0
            } else {
                self.name(kind, Some(id))
            }
        };
        ids.map(|(_, id)| (*id, name(*id))).collect()
    }
}
