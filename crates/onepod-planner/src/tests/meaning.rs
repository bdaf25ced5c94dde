//! Values that oned would store, and that would not mean what they say.

use super::*;

#[test]
fn a_certain_unit_is_converted() {
    for (section, attributes, number) in [
        ("templates", "MEMORY: 2Gi", "2048"),
        ("templates", "MEMORY_MAX: 1.5 GiB", "1536"),
        ("templates", "CPU: 500m", "0.5"),
        ("templates", "VCPU: 2000m", "2"),
        ("templates", "DISK: [{SIZE: 1Ti}, {SIZE: 1}]", "1048576"),
        ("templates", "DISK: {READ_BYTES_SEC_MAX: 1Mi}", "1048576"),
        ("templates", "TOPOLOGY: {HUGEPAGE_SIZE: 2048Ki}", "2"),
        ("images", "SIZE: 10Gi", "10240"),
        ("datastores", "LIMIT_MB: 1Gi", "1024"),
        ("clusters", "RESERVED_MEM: -1Gi", "-1048576"),
        ("hosts", "RESERVED_CPU: 500m", "50"),
        ("groups", "VM_QUOTA: {RUNNING_MEMORY: 64Gi}", "65536"),
        ("users", "VM_QUOTA: {CPU: 2500m}", "2.5"),
        ("clusters", "RESERVED_MEM: 5%", "5%"),
        ("templates", "CONTEXT: {MEMORY: 2G}", "2G"),
        ("templates", "MEMORY: $SIZE", "$SIZE"),
        ("datastores", "LIMIT_TRANSFER_BW: 10M", "10M"),
    ] {
        let changes = planned(&format!("{{{section}: {{it: {{{attributes}}}}}}}"), &state(""));
        assert_eq!(
            changes[0].differences[0].to.as_deref(),
            Some(number),
            "{attributes}"
        );
    }
}

#[test]
fn an_uncertain_unit_and_a_state_get_a_warning() {
    for (section, attributes, words) in [
        (
            "templates",
            "MEMORY: 2G",
            "it.MEMORY is not converted: \"2G\" has two readings",
        ),
        (
            "templates",
            "MEMORY: 512m",
            "it.MEMORY is not converted: \"512m\" has two readings",
        ),
        ("templates", "MEMORY: '1,024Mi'", "must have only digits"),
        ("templates", "DISK: [{SIZE: 1}, {SIZE: 20 GB}]", "it.DISK[1].SIZE"),
        ("templates", "VCPU: 500m", "would have to be rounded"),
        ("templates", "CPU: 2Gi", "does not fit"),
        ("networks", "INBOUND_AVG_BW: 10Mi", "bits or bytes"),
        (
            "groups",
            "DATASTORE_QUOTA: {ID: default, SIZE: 1T}",
            "two readings",
        ),
        ("groups", "VM_QUOTA: {MEMORY: -2Mi}", "is negative"),
        ("datastores", "STATE: DISABLED", "`onedatastore disable`"),
        ("hosts", "STATE: offline", "`onehost offline`"),
        ("users", "ENABLED: false", "`oneuser disable`"),
    ] {
        let plan = try_plan(&format!("{{{section}: {{it: {{{attributes}}}}}}}"), &state("")).unwrap();
        expect_warning(&plan, words);
    }
}

#[test]
fn an_attribute_without_effect_is_a_warning() {
    for (cloud, words) in [
        ("{users: {it: {STATE: Texas}}}", "it.STATE has no effect"),
        ("{hosts: {it: {CLUSTER: east, STATE: ''}}}", "option cluster"),
        (
            "{images: {it: {PERMISSIONS: '600', DRIVER: raw}}}",
            "option permissions",
        ),
        ("{vdcs: {it: {VM_QUOTA: {VMS: 1}}}}", "only users and groups"),
        ("{templates: {it: {LOCK: USE}}}", "locks cannot be declared"),
    ] {
        let plan = try_plan(cloud, &state("")).unwrap();
        expect_warning(&plan, "has no effect");
        expect_warning(&plan, words);
    }
}

#[test]
fn a_prefix_of_ipv6_overlaps_only_what_it_gives_out() {
    let prefix = "TYPE: IP6_STATIC, IP6: '2001:db8::2', PREFIX_LENGTH: 64, MAC: '02:00:60:00:00:01'";
    let sized = &format!("{prefix}, SIZE: '18446744073709551613'");
    let inside = "TYPE: IP6_STATIC, IP6: '2001:db8::1:0:0', PREFIX_LENGTH: 64, SIZE: 1";
    // `None` is a refusal.
    for (one, other, warnings) in [
        (
            sized.as_str(),
            "TYPE: IP4, IP: 192.0.2.100, MAC: '02:00:c0:00:02:64', SIZE: 10",
            Some(0),
        ),
        (
            sized,
            &sized.replace("db8:", "db8:0:1:").replace(":60:", ":61:"),
            Some(0),
        ),
        (sized, "TYPE: ETHER, MAC: '02:00:60:00:00:09', SIZE: 1", None),
        (sized, inside, None),
        (prefix, inside, Some(1)),
    ] {
        let plan = parse(&format!(
            "cloud: {{networks: {{lan: {{AR: [{{{one}}}, {{{other}}}]}}}}}}"
        ))
        .and_then(|declaration| plan(&declaration, &state(""), Options::default()));
        assert_eq!(plan.ok().map(|plan| plan.warnings.len()), warnings, "{other}");
    }
}
