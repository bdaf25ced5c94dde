//! Values that an earlier release has stored correctly get a warning at most.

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
fn a_number_that_helm_has_changed_for_certain_is_refused() {
    for attributes in [
        json!({"PCI": {"VENDOR": 0x8086}}),
        json!({"PCI": {"CLASS": 0o300}}),
        json!({"UMASK": 0o22}),
    ] {
        let error = from_helm(&attributes).err().unwrap().to_string();
        assert!(error.contains("must be in quotes"), "{attributes}: {error}");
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
            "{groups: {team: }, users: {a: {groups: [team]}}}",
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
