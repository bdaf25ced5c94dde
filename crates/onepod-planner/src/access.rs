//! The options that give rights: what a VDC contains, who administers a group, and what the members of a group may create.

use crate::state::Object;
use crate::{Kind, State};

/// The options that list objects of another kind, with the methods that add and remove one.
pub(crate) const MEMBERS: [(Kind, &str, Kind, [&str; 2]); 5] = [
    (
        Kind::User,
        "adminOf",
        Kind::Group,
        ["one.group.addadmin", "one.group.deladmin"],
    ),
    (
        Kind::Vdc,
        "clusters",
        Kind::Cluster,
        ["one.vdc.addcluster", "one.vdc.delcluster"],
    ),
    (
        Kind::Vdc,
        "hosts",
        Kind::Host,
        ["one.vdc.addhost", "one.vdc.delhost"],
    ),
    (
        Kind::Vdc,
        "datastores",
        Kind::Datastore,
        ["one.vdc.adddatastore", "one.vdc.deldatastore"],
    ),
    (
        Kind::Vdc,
        "networks",
        Kind::Network,
        ["one.vdc.addvnet", "one.vdc.delvnet"],
    ),
];

/// The name and the id that stand for all objects of a kind in a VDC.
pub(crate) const ALL: (&str, i32) = ("*", -10);

/// The resources of an ACL from bit 36 on (`acl.rb` of 7.4.0); `-` is none.
const RESOURCES: &str = "VM HOST NET IMAGE USER TEMPLATE GROUP - DATASTORE CLUSTER DOCUMENT ZONE SECGROUP VDC VROUTER MARKETPLACE \
    MARKETPLACEAPP VMGROUP VNTEMPLATE - BACKUPJOB";

/// What `onegroup create` lets the members create.
pub(crate) const DEFAULT_RESOURCES: &str = "VM IMAGE TEMPLATE DOCUMENT SECGROUP VROUTER VMGROUP BACKUPJOB";

const GROUP: i64 = 1 << 33;
const EVERY_OBJECT: i64 = 1 << 34;
const CREATE: i64 = 8;

/// Each resource with its bit.
pub(crate) fn resources() -> impl Iterator<Item = (&'static str, i64)> {
    let all = RESOURCES.split(' ').zip(36..);
    all.filter(|(name, _)| *name != "-")
        .map(|(name, bit)| (name, 1 << bit))
}

/// The ACL that lets the members of a group create these resources.
pub(crate) fn rule(group: i32, names: &[&str]) -> [i64; 3] {
    let bits = resources().filter(|(name, _)| names.contains(name));
    [
        GROUP | i64::from(group),
        bits.fold(EVERY_OBJECT, |all, (_, bit)| all | bit),
        CREATE,
    ]
}

impl State {
    /// The ACLs that let the members of a group create something, with their ids.
    pub(crate) fn create_rules(&self, group: i32) -> impl Iterator<Item = (&[i64; 3], &i32)> {
        let user = GROUP | i64::from(group);
        let rules = self.acls.range([user, 0, 0]..[user + 1, 0, 0]);
        rules.filter(|([_, resources, rights], _)| resources & EVERY_OBJECT != 0 && rights & CREATE != 0)
    }

    /// What the members of a group may create.
    pub(crate) fn creatable(&self, group: i32) -> Vec<&'static str> {
        let all = self
            .create_rules(group)
            .fold(0, |all, ([_, bits, _], _)| all | bits);
        resources()
            .filter(|(_, bit)| all & bit != 0)
            .map(|(name, _)| name)
            .collect()
    }

    /// The ids and names of the objects of `kind` that a VDC contains, or that a user administers.
    pub(crate) fn members(&self, of: (Kind, &Object), kind: Kind) -> Vec<(i32, &str)> {
        if of.0 == Kind::User {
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
