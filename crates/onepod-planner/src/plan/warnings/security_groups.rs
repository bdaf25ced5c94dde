//! Security groups that keep a tenant's guests from starting, or that do not filter what they seem to.

use std::collections::BTreeSet;

use one_objects::user::ONEADMIN;

use super::{groups_by_vdc, has_tenants, may_use};
use crate::state::Object;
use crate::{Kind, State, ids};

/// The security group `default`.
const DEFAULT: i32 = 0;

/// The vendor's drivers that connect guests and apply no security groups.
const UNFILTERED: [&str; 3] = ["bridge", "ovswitch", "ovswitch_vxlan"];

pub(super) fn of(kind: Kind, object: &Object, state: &State) -> Vec<String> {
    if !matches!(kind, Kind::Network | Kind::Template) {
        return Vec::new();
    }
    let groups = ids::security_groups(object);
    let mut existing = groups.iter().filter_map(|id| state.get(Kind::SecurityGroup, *id));
    let mut warnings = Vec::from_iter(existing.find_map(|filter| {
        Some(format!(
            "has the security group {}, which {} may not use, so their guests are refused. Change the group or the permissions of that \
             security group",
            filter.name,
            excluded(kind, object, filter, state)?
        ))
    }));
    if kind == Kind::Network && groups.iter().any(|id| *id != DEFAULT) {
        warnings.extend(gaps(object, &groups, state));
    }
    warnings
}

fn is_usable(filter: &Object, group: i32, state: &State) -> bool {
    let [its_group, all] = may_use(filter);
    all || group == ONEADMIN || its_group && filter.group == Some(group) || state.has_acl_for(group, filter)
}

/// Somebody for whom a network or a template is meant, and who may not use its security group `filter`.
fn excluded(kind: Kind, object: &Object, filter: &Object, state: &State) -> Option<String> {
    let [its_group, all] = may_use(object);
    let tenant = object.group.filter(|group| *group != ONEADMIN);
    let mut groups = BTreeSet::from_iter(tenant.filter(|_| its_group));
    groups.extend(state.all(Kind::Group).filter(|_| all).map(|group| group.id));
    if kind == Kind::Network {
        // A tenant's network that a VDC opens to others has a warning of its own.
        let granted = groups_by_vdc(object, state).map(|(_, group)| group);
        groups.extend(granted.filter(|group| tenant.is_none_or(|own| own == *group)));
    }
    // The built-in group `users` is in the VDC `default` even if nobody needs it.
    let is_meant = |group: i32| group != 1 || all || has_tenants(group, state);
    if let Some(group) = groups
        .into_iter()
        .find(|group| !is_usable(filter, *group, state) && is_meant(*group))
    {
        return Some(format!("the group {}", state.name(Kind::Group, Some(group))));
    }
    let owner = state.get(Kind::User, object.owner.filter(|id| *id != ONEADMIN)?)?;
    let is_allowed =
        filter.owner == object.owner || owner.parents.iter().any(|group| is_usable(filter, *group, state));
    (!is_allowed).then(|| format!("its owner {}", owner.name))
}

/// The ways in which the guests of a network get traffic that its `groups` do not allow.
fn gaps(network: &Object, groups: &BTreeSet<i32>, state: &State) -> Vec<String> {
    let driver = network.attributes.text("VN_MAD");
    if UNFILTERED.contains(&driver) {
        return vec![format!(
            "has security groups, which the driver {driver} ignores. The drivers fw, 802.1Q and vxlan apply them"
        )];
    }
    let mut gaps = Vec::new();
    if let Some(tenant) = network
        .group
        .filter(|group| *group != ONEADMIN && !groups.contains(&DEFAULT))
        && state
            .get(Kind::SecurityGroup, DEFAULT)
            .is_some_and(|default| is_usable(default, tenant, state))
    {
        gaps.push(
            "leaves out the security group default, but members can add it to a NIC. To prevent that, write securityGroups: \
             {default: {permissions: \"600\"}}"
                .to_owned(),
        );
    }
    let reservations = state
        .all(Kind::Network)
        .filter(|other| other.field("PARENT_NETWORK_ID").parse() == Ok(network.id));
    let differing = reservations.filter(|reservation| !ids::security_groups(reservation).is_subset(groups));
    gaps.extend(differing.map(|reservation| {
        format!(
            "has the reservation {}, which has other security groups. Change them with `onevnet update`",
            reservation.id
        )
    }));
    gaps
}
