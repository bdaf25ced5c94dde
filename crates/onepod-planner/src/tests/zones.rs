//! Tenants in the zones of a federation.

use super::*;
use crate::acl::{DEFAULT_RESOURCES, EVERY_ZONE, one_zone};

const TEAM: &str = "<GROUP><ID>100</ID><NAME>team</NAME><TEMPLATE><A>a</A></TEMPLATE></GROUP>";
const REPLACE: [&str; 2] = ["one.acl.addrule", "one.acl.delrule"];

/// The group may create these resources in these zones.
fn with_rules(rules: &[(&[&str], i64)]) -> State {
    let mut state = state(TEAM);
    for ((names, zone), id) in rules.iter().zip(0..) {
        state.acls.insert(acl::rule(100, names, *zone), id);
    }
    state
}

fn slave(objects: &str) -> State {
    state(&format!("<FEDERATION><MODE>SLAVE</MODE></FEDERATION>{objects}"))
}

#[test]
fn only_the_acl_of_an_earlier_release_is_extended_to_all_zones() {
    let earlier = (DEFAULT_RESOURCES, one_zone(0));
    for (rules, team, calls) in [
        (&[earlier][..], "{}", &REPLACE[..]),
        (&[(["VM"].as_slice(), one_zone(0))], "{create: [VM]}", &REPLACE),
        (&[earlier], "{create: [VM]}", &REPLACE),
        (&[earlier, (["NET"].as_slice(), one_zone(0))], "{}", &REPLACE),
        (&[earlier, (DEFAULT_RESOURCES, EVERY_ZONE)], "{}", &REPLACE[1..]),
        (&[], "{}", &[]),
        (&[(["VM"].as_slice(), one_zone(0))], "{}", &[]),
        (&[earlier, (["VM"].as_slice(), one_zone(100))], "{}", &[]),
    ] {
        let changes = planned(&format!("{{groups: {{team: {team}}}}}"), &with_rules(rules));
        assert_eq!(methods(&changes), calls, "{team} with {rules:?}");
        assert!(
            calls != REPLACE || text(&changes[0], 3) == "400000000",
            "{team} with {rules:?}"
        );
    }
}

#[test]
fn a_group_that_is_confined_after_the_repair_stays_confined() {
    let cloud = "{groups: {team: {}}}";
    let repaired = with_rules(&[(DEFAULT_RESOURCES, EVERY_ZONE)]);
    let mut confined = with_rules(&[(DEFAULT_RESOURCES, one_zone(0))]);
    confined.recorded = try_plan(cloud, &repaired).unwrap().declared;
    confined.recorded = try_plan("{}", &confined).unwrap().declared;
    assert!(planned(cloud, &confined).is_empty());
    confined.zone = 100;
    confined.follows_master = true;
    expect_warning(&try_plan(cloud, &confined).unwrap(), "only in other zones");
}

#[test]
fn a_slave_sets_what_is_local_even_if_the_rest_differs() {
    let vdc = "<VDC><ID>100</ID><NAME>v</NAME><HOSTS><HOST><ZONE_ID>7</ZONE_ID><HOST_ID>3</HOST_ID></HOST></HOSTS></VDC>";
    let cloud = "{vdcs: {v: {hosts: ['*'], A: b}}, groups: {team: {A: b, VM_QUOTA: {VMS: 1}}, new: {}},
        users: {tenant: {groups: [new], VM_QUOTA: {VMS: 1}}}}";
    let changes = planned(cloud, &slave(&format!("{vdc}{TEAM}")));
    assert_eq!(
        methods(&changes),
        ["one.vdc.addhost", "one.group.quota", "one.user.quota"]
    );
}

#[test]
fn the_quota_of_an_unknown_group_holds_up_nothing_else_in_a_slave() {
    let changes = planned(
        "{groups: {taem: {VM_QUOTA: {VMS: 1}}, team: {VM_QUOTA: {VMS: 1}}}}",
        &slave(TEAM),
    );
    assert!(reason(&changes[0]).contains("knows no group \"taem\""));
    assert_eq!(methods(&changes), ["one.group.quota"]);
}

#[test]
fn a_limit_that_a_slave_lacks_is_a_warning() {
    let zone = |[own, default]: [i32; 2]| {
        let [own, default] = [own, default]
            .map(|limit| format!("<VM_QUOTA><VM><VMS>{limit}</VMS><VMS_USED>1</VMS_USED></VM></VM_QUOTA>"));
        state(&format!(
            "{TEAM}<QUOTAS><ID>100</ID>{own}</QUOTAS><DEFAULT_GROUP_QUOTAS>{default}</DEFAULT_GROUP_QUOTAS>"
        ))
    };
    for (master, slave, is_named) in [
        ([1, -2], [-1, -2], true),
        ([-1, 1], [-1, -2], true),
        ([1, -2], [-2, 5], true),
        ([1, -2], [0, -2], false),
        ([1, -2], [-1, 5], false),
        ([-2, 1], [-1, -2], false),
    ] {
        let warnings = unlimited_in_slave(&zone(master), &zone(slave), "edge").concat();
        assert_eq!(
            warnings.contains("groups.team"),
            is_named,
            "{master:?}, {slave:?}"
        );
    }
}

#[test]
fn an_attribute_of_the_template_is_not_taken_for_the_quota() {
    let template = "<TEMPLATE><A>a</A><VM_QUOTA><VMS>2</VMS></VM_QUOTA></TEMPLATE>";
    let objects = format!(
        "<GROUP><ID>100</ID><NAME>team</NAME>{template}</GROUP><USER><ID>77</ID><NAME>eve</NAME>{template}</USER>"
    );
    let cloud = "{groups: {team: {VM_QUOTA: {VMS: 2}}}, users: {eve: {VM_QUOTA: {VMS: 2}}}}";
    for mut zone in [state(&objects), slave(&objects)] {
        zone.decrypt(Kind::User, 77, &template.parse().unwrap());
        assert_eq!(
            methods(&planned(cloud, &zone)),
            ["one.group.quota", "one.user.quota"]
        );
    }
}
