//! OpenNebula's access control rules (ACLs).

use one_objects::acl::RESOURCES;
pub(crate) use one_objects::acl::{CLUSTER, CREATE, EVERY_OBJECT, GROUP, ONE_OBJECT, SCOPE, USE};

/// What `onegroup create` lets the members create.
pub(crate) const DEFAULT_RESOURCES: &[&str] = &[
    "VM",
    "IMAGE",
    "TEMPLATE",
    "DOCUMENT",
    "SECGROUP",
    "VROUTER",
    "VMGROUP",
    "BACKUPJOB",
];

/// Rules sort by their user and then by their resource, so those of one group are a range of a map.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Rule {
    pub(crate) user: i64,
    pub(crate) resource: i64,
    pub(crate) rights: i64,
    pub(crate) zone: i64,
}

impl Rule {
    /// The lowest rule with this user and resource, as the bound of a range.
    pub(crate) fn lowest(user: i64, resource: i64) -> Self {
        Self {
            user,
            resource,
            rights: 0,
            zone: 0,
        }
    }
}

pub(crate) fn resources() -> impl Iterator<Item = (&'static str, i64)> {
    RESOURCES.iter().copied()
}

pub(crate) const EVERY_ZONE: i64 = EVERY_OBJECT;

pub(crate) fn one_zone(id: i32) -> i64 {
    ONE_OBJECT | i64::from(id)
}

/// The ACL that lets the members of a group create these resources.
pub(crate) fn rule(group: i32, names: &[&str], zone: i64) -> Rule {
    Rule {
        user: GROUP | i64::from(group),
        resource: EVERY_OBJECT | bits(names),
        rights: CREATE,
        zone,
    }
}

pub(crate) fn bits(names: &[&str]) -> i64 {
    let named = resources().filter(|(name, _)| names.contains(name));
    named.fold(0, |all, (_, bit)| all | bit)
}

/// Whether the resource of an ACL is this one object.
pub(crate) fn is_about(resource: i64, name: &str, id: i32) -> bool {
    resource & bits(&[name]) != 0 && resource & SCOPE == ONE_OBJECT | i64::from(id)
}
