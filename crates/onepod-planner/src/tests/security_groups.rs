//! The security groups of a network, as its guests get them.

use super::*;

const TIGHT: &str = "{securityGroups: {ssh: {}}, networks: {lan: {SECURITY_GROUPS: [ssh]}}}";

/// A network of the group `users` with one guest. Only the security group `default` is public.
fn with_groups(of_network: &str, of_guest: &str) -> State {
    let groups = [(0, "default", 1), (100, "ssh", 0), (101, "own", 0)].map(|(id, name, is_public)| {
        format!(
            "<SECURITY_GROUP><ID>{id}</ID><UID>0</UID><GID>1</GID><NAME>{name}</NAME>\
             <PERMISSIONS><OTHER_U>{is_public}</OTHER_U></PERMISSIONS></SECURITY_GROUP>"
        )
    });
    state(&format!(
        "{}<VNET><ID>4</ID><UID>0</UID><GID>1</GID><NAME>lan</NAME><STATE>1</STATE><PERMISSIONS><GROUP_U>1</GROUP_U></PERMISSIONS>\
         <TEMPLATE><SECURITY_GROUPS>{of_network}</SECURITY_GROUPS></TEMPLATE>\
         <AR_POOL><AR><AR_ID>0</AR_ID><TYPE>IP4</TYPE><IP>192.0.2.1</IP><SIZE>8</SIZE></AR></AR_POOL></VNET>\
         <VM><ID>7</ID><TEMPLATE><NIC><NIC_ID>0</NIC_ID><NETWORK_ID>4</NETWORK_ID><IP>192.0.2.2</IP>\
         <SECURITY_GROUPS>{of_guest}</SECURITY_GROUPS></NIC></TEMPLATE></VM>",
        groups.concat()
    ))
}

#[test]
fn guests_follow_their_network_once_and_keep_their_own_groups() {
    struct Step<'a> {
        cloud: &'a str,
        of_network: &'a str,
        of_guest: &'a str,
        calls: &'a str,
    }
    let mut recorded = [].into();
    let steps = [
        Step {
            cloud: TIGHT,
            of_network: "0",
            of_guest: "0,101",
            calls: "one.vn.update",
        },
        Step {
            cloud: "{}",
            of_network: "100",
            of_guest: "0,101",
            calls: "",
        },
        Step {
            cloud: TIGHT,
            of_network: "100",
            of_guest: "0,101",
            calls: "one.vm.attachsg",
        },
        Step {
            cloud: TIGHT,
            of_network: "100",
            of_guest: "0,100,101",
            calls: "one.vm.detachsg",
        },
        Step {
            cloud: TIGHT,
            of_network: "100",
            of_guest: "100,101",
            calls: "",
        },
        Step {
            cloud: TIGHT,
            of_network: "100",
            of_guest: "0",
            calls: "",
        },
    ];
    for Step {
        cloud,
        of_network,
        of_guest,
        calls,
    } in steps
    {
        let mut state = with_groups(of_network, of_guest);
        state.recorded = recorded;
        let plan = try_plan(cloud, &state).unwrap();
        assert_eq!(
            methods(&plan.changes).concat(),
            calls,
            "{cloud}: network {of_network}, guest {of_guest}"
        );
        recorded = plan.declared;
    }
}

#[test]
fn what_defeats_a_security_group_is_a_warning() {
    let mut state = with_groups("100", "0");
    let reservation = "<VNET><ID>5</ID><PARENT_NETWORK_ID>4</PARENT_NETWORK_ID><TEMPLATE><SECURITY_GROUPS>0</SECURITY_GROUPS></TEMPLATE></VNET>";
    state.add(&reservation.parse().unwrap());
    let plan = try_plan(TIGHT, &state).unwrap();
    for words in [
        "virtual machine 7",
        "ssh, which the group users may not use",
        "members can add it",
        "the reservation 5",
    ] {
        expect_warning(&plan, words);
    }
}
