//! Monitoring of hosts and datastores, and the placement of VMs.

use std::fs;

use crate::front_end::{CREATE_HOST, CREATE_VM, FrontEnd, assert_contains, until};

pub(crate) const RUNNING: &str = "<STATE>3</STATE><LCM_STATE>3</LCM_STATE>";

pub(crate) fn create_shared_datastore(front: &FrontEnd) {
    let file = front.file("ds", "NAME = shared\nTYPE = SYSTEM_DS\nTM_MAD = dummy\n");
    assert_eq!(front.ok(&format!("onedatastore create {file}")), "ID: 100\n");
}

#[test]
fn vms_and_hosts_survive_a_restart() {
    let front = FrontEnd::with_dummy_drivers();
    let mut oned = front.up();
    create_shared_datastore(&front);
    assert_eq!(
        (front.ok(CREATE_HOST), front.ok(CREATE_VM)),
        ("ID: 0\n".into(), "ID: 0\n".into())
    );
    until("the VM runs", || front.ok("onevm list -x").contains(RUNNING));
    assert_eq!(oned.stop().code(), Some(0));
    let _again = front.up();
    assert!(front.ok("onevm list -x").contains(RUNNING));
    assert!(front.ok("onehost list").contains("dummy1"));
}

#[test]
fn a_vm_waits_for_a_monitored_shared_system_datastore() {
    let front = FrontEnd::with_dummy_drivers();
    front.configure("SCHED_RETRY_TIME = 20\nSCHED_MAX_WND_TIME = 5");
    let _oned = front.up();
    front.ok(CREATE_HOST);
    front.ok(CREATE_VM);
    until("the scheduler reports the reason", || {
        front
            .ok("onevm show 0")
            .contains("Cannot dispatch VM: No system datastores found")
    });
    create_shared_datastore(&front);
    until("the VM runs after the retry", || {
        front.ok("onevm list -x").contains(RUNNING)
    });
}

#[test]
fn hosts_without_a_driver_stay_in_init_and_unreachable_ones_fail() {
    let front = FrontEnd::new();
    let _oned = front.up();
    front.ok(CREATE_HOST);
    front.ok("onehost create kvm1 -i kvm -v kvm");
    until("monitord has looked twice", || {
        let log = fs::read_to_string(front.path("var/monitor.log")).unwrap_or_default();
        log.matches("[HMM][E]: start_monitor: Cannot find driver dummy\n")
            .count()
            > 1
    });
    until("the other host is in error", || {
        front.ok("onehost show 1").contains("<STATE>3</STATE>")
    });
    assert!(front.ok("onehost show 0").contains("<STATE>0</STATE>"));
}

#[test]
fn a_vm_does_not_boot_without_a_hypervisor_driver() {
    let front = FrontEnd::with_dummy_drivers();
    let _oned = front.up();
    create_shared_datastore(&front);
    front.ok("onehost create odd -i dummy -v no-such-driver");
    front.ok(CREATE_VM);
    until("the VM is in BOOT_FAILURE", || {
        front
            .ok("onevm list -x")
            .contains("<STATE>3</STATE><LCM_STATE>36</LCM_STATE>")
    });
    assert_contains(
        &front.log(),
        &["deploy_action, error getting driver no-such-driver"],
    );
}
