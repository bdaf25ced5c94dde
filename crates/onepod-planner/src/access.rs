//! The options that give rights: what a VDC contains, who administers a group, and what the members of a group may create.

use crate::Kind::{Cluster, Datastore, Group, Host, Network, User, Vdc};
use crate::acl::{
    CLUSTER, CREATE, EVERY_OBJECT, EVERY_ZONE, GROUP, ONE_OBJECT, Rule, SCOPE, USE, bits, is_about, one_zone,
    resources,
};
use crate::state::Object;
use crate::{Kind, State};

/// An option that lists objects of another kind.
pub(crate) struct MemberList {
    /// The kind that has the option.
    pub(crate) of: Kind,
    pub(crate) key: &'static str,
    /// The kind of the listed objects.
    pub(crate) member: Kind,
    pub(crate) add_method: &'static str,
    pub(crate) remove_method: &'static str,
}

pub(crate) const MEMBER_LISTS: [MemberList; 5] = [
    MemberList {
        of: User,
        key: "adminOf",
        member: Group,
        add_method: "one.group.addadmin",
        remove_method: "one.group.deladmin",
    },
    MemberList {
        of: Vdc,
        key: "clusters",
        member: Cluster,
        add_method: "one.vdc.addcluster",
        remove_method: "one.vdc.delcluster",
    },
    MemberList {
        of: Vdc,
        key: "hosts",
        member: Host,
        add_method: "one.vdc.addhost",
        remove_method: "one.vdc.delhost",
    },
    MemberList {
        of: Vdc,
        key: "datastores",
        member: Datastore,
        add_method: "one.vdc.adddatastore",
        remove_method: "one.vdc.deldatastore",
    },
    MemberList {
        of: Vdc,
        key: "networks",
        member: Network,
        add_method: "one.vdc.addvnet",
        remove_method: "one.vdc.delvnet",
    },
];

/// Stands for all objects of a kind in a declared VDC.
pub(crate) const WILDCARD_NAME: &str = "*";

/// Stands for all objects of a kind in a VDC of oned.
pub(crate) const WILDCARD_ID: i32 = -10;

impl State {
    /// The ACLs of a group in all zones, with their ids.
    fn rules_of(&self, group: i32) -> impl Iterator<Item = (&Rule, &i32)> {
        let user = GROUP | i64::from(group);
        self.acls.range(Rule::lowest(user, 0)..Rule::lowest(user + 1, 0))
    }

    pub(crate) fn applies_here(&self, rule: &Rule) -> bool {
        [EVERY_ZONE, one_zone(self.zone)].contains(&rule.zone)
    }

    /// The ACLs that let the members of a group create something in any zone, with their ids.
    pub(crate) fn create_rules(&self, group: i32) -> impl Iterator<Item = (&Rule, &i32)> {
        self.rules_of(group)
            .filter(|(rule, _)| rule.resource & EVERY_OBJECT != 0 && rule.rights & CREATE != 0)
    }

    /// Whether an ACL lets a group use a security group.
    pub(crate) fn has_acl_for(&self, group: i32, filter: &Object) -> bool {
        let of_everybody = self.acls.range(Rule::lowest(EVERY_OBJECT, 0)..);
        let scopes = [
            EVERY_OBJECT,
            ONE_OBJECT | i64::from(filter.id),
            GROUP | i64::from(filter.group.unwrap_or(0)),
        ];
        self.rules_of(group).chain(of_everybody).any(|(rule, _)| {
            rule.rights & USE != 0
                && self.applies_here(rule)
                && scopes.contains(&(rule.resource & SCOPE))
                && rule.resource & bits(&["SECGROUP"]) != 0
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
        others.filter(move |rule| {
            is_about(rule.resource, name, id)
                || kind == Cluster && rule.resource & SCOPE == CLUSTER | i64::from(id)
        })
    }

    /// A VDC of a group that lists something for which the group has no ACL in this zone. Only ACLs give rights.
    pub(crate) fn vdc_without_acl(&self, group: &Object) -> Option<&Object> {
        let user = GROUP | i64::from(group.id);
        let is_granted = |(kind, id): &(Kind, i32)| {
            let (names, scope): (&[&str], _) = match kind {
                Cluster => (&["HOST", "NET", "DATASTORE"], CLUSTER),
                Host => (&["HOST"], ONE_OBJECT),
                Datastore => (&["DATASTORE"], ONE_OBJECT),
                Network => (&["NET"], ONE_OBJECT),
                _ => return true,
            };
            let objects = if *id == WILDCARD_ID {
                EVERY_OBJECT
            } else {
                scope | i64::from(*id)
            };
            let has = |wanted| {
                self.acls
                    .range(Rule::lowest(user, wanted)..Rule::lowest(user, wanted + 1))
                    .any(|(rule, _)| self.applies_here(rule))
            };
            let mut all = resources().filter(|(name, _)| names.contains(name));
            all.all(|(_, bit)| has(bit | objects))
        };
        let mut vdcs = group.parents.iter().filter_map(|id| self.get(Vdc, *id));
        vdcs.find(|vdc| !vdc.members.iter().all(is_granted))
    }

    /// What the members of a group may create.
    pub(crate) fn creatable(&self, group: i32) -> Vec<&'static str> {
        let all = self
            .create_rules(group)
            .fold(0, |all, (rule, _)| all | rule.resource);
        resources()
            .filter(|(_, bit)| all & bit != 0)
            .map(|(name, _)| name)
            .collect()
    }

    /// The ids and names of the objects that a VDC contains, or that a user administers.
    pub(crate) fn members(&self, object: &Object, list: &MemberList) -> Vec<(i32, &str)> {
        let kind = list.member;
        if list.of == User {
            let groups = self
                .all(kind)
                .filter(|group| group.members.contains(&(list.of, object.id)));
            return groups.map(|group| (group.id, group.name.as_str())).collect();
        }
        let ids = object.members.iter().filter(|(other, _)| *other == kind);
        let name = |id| {
            if id == WILDCARD_ID {
                WILDCARD_NAME
            } else {
                self.name(kind, Some(id))
            }
        };
        ids.map(|(_, id)| (*id, name(*id))).collect()
    }
}
