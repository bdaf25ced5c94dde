//! Values that an earlier release has accepted get a warning at most.

use super::*;

/// As the chart writes it, after Helm has read the numbers.
fn from_helm(attributes: &serde_json::Value) -> Result<Declaration, Invalid> {
    parse(&json!({"cloud": {"templates": {"t": attributes}}}).to_string())
}

#[test]
fn a_number_that_can_have_been_typed_is_stored() {
    for (attributes, stored, warnings) in [
        (
            json!({"PCI": {"VENDOR": 8086, "DEVICE": 1572, "CLASS": "0200"}}),
            "[8086]",
            2,
        ),
        (
            json!({"PCI": [{"CLASS": 108}, {"CLASS": 280}, {"CLASS": 1200}]}),
            "[108]",
            3,
        ),
        (json!({"UMASK": 177}), "[177]", 1),
        (
            json!({"CLASS": 42, "CONTEXT": {"DEVICE": 123_456}}),
            "[123456]",
            0,
        ),
    ] {
        let plan = plan(&from_helm(&attributes).unwrap(), &state(""), Options::default()).unwrap();
        assert!(text(&plan.changes[0], 0).contains(stored), "{attributes}");
        assert_eq!(plan.warnings.len(), warnings, "{attributes}");
    }
}

#[test]
fn a_number_that_helm_has_changed_for_certain_gets_a_warning() {
    for attributes in [
        json!({"PCI": {"VENDOR": 0x8086}}),
        json!({"PCI": {"CLASS": 0o300}}),
        json!({"UMASK": 0o22}),
    ] {
        let warnings = from_helm(&attributes).unwrap().warnings().concat();
        assert!(warnings.contains("must be in quotes"), "{attributes}: {warnings}");
    }
}

#[test]
fn doubtful_values_are_applied_with_a_warning() {
    for (cloud, sent, warning) in [
        (
            "{templates: {t: {TAG: [a, b]}}}",
            "[a]]></TAG><TAG>",
            "t.TAG has several values",
        ),
        (
            "{templates: {t: {CPU: 1, old-key: null}}}",
            "<CPU>",
            "t.old-key has no value",
        ),
        (
            "{clusters: {team: }, hosts: {kvm: {cluster: team}}}",
            "team",
            "team is null, and declared",
        ),
        (
            "{datastores: {d: {}}, networks: {n: }}",
            "[d]",
            "n is null, and so not declared",
        ),
        (
            "{networks: {n: {SECURITY_GROUPS: '0,100'}}}",
            "[0,100]",
            "with the id 100",
        ),
    ] {
        let plan = try_plan(cloud, &state("<SECURITY_GROUP><ID>0</ID></SECURITY_GROUP>")).unwrap();
        assert!(text(&plan.changes[0], 0).contains(sent), "{cloud}");
        expect_warning(&plan, warning);
    }
}

#[test]
fn a_leading_zero_is_a_warning_in_every_style_of_file() {
    for yaml in [
        "cloud:\n  networks:\n    lan:\n      VLAN_ID:   0100 # office\n",
        r#"{"cloud": {"networks": {"lan": {"VLAN_ID": 0100}}}}"#,
        "other: 089\ncloud: {networks: {lan: {VLAN_ID: 0100}}}",
    ] {
        let plan = plan(&parse(yaml).unwrap(), &state(""), Options::default()).unwrap();
        expect_warning(&plan, "lan.VLAN_ID: Helm reads \"0100\" as the number 64");
    }
}

#[test]
fn mistakes_that_a_release_has_accepted_pass_the_preflight() {
    #[derive(serde::Deserialize)]
    struct Case {
        cloud: String,
        warning: String,
    }
    cases::check(include_str!("tolerated.yaml"), |case: Case| {
        let warnings = parse(&format!("cloud: {}", case.cloud))
            .unwrap()
            .warnings()
            .join("\n");
        assert!(warnings.contains(&case.warning), "{warnings}");
    });
}

#[test]
fn a_wrong_quota_lifts_no_limit_and_holds_up_no_other_object() {
    for user in [
        "tenant: {VM_QUOTA: {VMS: many, CPU: 1}}",
        "tenant: {VM_QUOTA: {MEMROY: 1}}",
        "tenant: {DATASTORE_QUOTA: {ID: 999, SIZE: 1}}",
        "new: {VM_QUOTA: {MEMORY: 2G}}",
    ] {
        let plan = try_plan(
            &format!("{{users: {{{user}}}, clusters: {{east: {{}}}}}}"),
            &state(""),
        )
        .unwrap();
        assert_eq!(methods(&plan.changes), ["one.cluster.allocate"], "{user}");
        assert!(plan.warnings.concat().contains("_QUOTA"), "{user}");
        let has_failed = |change: &Change| matches!(change.hold, Some(Hold::Failed(_)));
        assert!(plan.changes.iter().any(has_failed), "{user}");
    }
}

#[test]
fn a_new_overlap_that_passes_the_preflight_is_not_applied() {
    let network = "{VN_MAD: 802.1Q, PHYDEV: bond0, VLAN_ID: 100, AR: {TYPE: IP4, IP: 192.0.2.1, SIZE: 1}}";
    let result = try_plan(
        &format!("{{networks: {{a: {network}, b: {network}}}}}"),
        &state(""),
    );
    assert!(result.is_err_and(|error| error.to_string().contains("overlaps")));
}

#[test]
fn the_examples_of_all_releases_are_valid() {
    let releases = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/chart/released");
    let mut clouds = 0;
    for release in std::fs::read_dir(releases).unwrap() {
        for file in std::fs::read_dir(release.unwrap().path()).unwrap() {
            let path = file.unwrap().path();
            let yaml = std::fs::read_to_string(&path).unwrap();
            if yaml.lines().any(|line| line.starts_with("cloud:")) {
                let error = Declaration::parse(&yaml, &|_, _| Ok("s3cret".to_owned())).err();
                assert_eq!(error, None, "{}", path.display());
                clouds += 1;
            }
        }
    }
    assert!(clouds >= 3);
}
