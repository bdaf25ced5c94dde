//! What oned makes of a `$` in a template's `CONTEXT`.

use super::*;

fn plan_with(key: &str, value: &str, secret: &str) -> Plan {
    let template =
        format!("{{ROLE: web, USER_INPUTS: {{SIZE: 'M|text|Size'}}, CONTEXT: {{{key}: {value}}}}}");
    let yaml = format!("cloud: {{templates: {{it: {template}, other: {{CPU: 1}}}}}}");
    let declaration = Declaration::parse(&yaml, &|_, _| Ok(secret.to_owned())).unwrap();
    let plan = plan(&declaration, &state(""), Options::default()).unwrap();
    assert_eq!(
        declaration.warnings(),
        plan.warnings,
        "the preflight shows the same"
    );
    plan
}

#[test]
fn a_word_that_is_no_attribute_gets_a_warning_with_the_way_out() {
    for (script, expected) in [
        (
            r#"for f in a b; do cp "$f" "$HOME"; done"#,
            Some("has $f, which OpenNebula removes"),
        ),
        ("chown $USER a", Some("has $USER,")),
        (r"echo \\$a", Some("has $a,")),
        ("echo ${NAME} $(date)", Some("creates no guest")),
        (
            "echo $NAME $vmid $ROLE $SIZE $USER[SSH_PUBLIC_KEY] $NIC[IP, NETWORK=a]",
            None,
        ),
        (r"echo \$a", None),
    ] {
        let plan = plan_with("START_SCRIPT", &format!("'{script}'"), "");
        assert!(
            plan.changes.iter().all(|change| change.hold.is_none()),
            "{script}"
        );
        match expected {
            Some(words) => {
                expect_warning(&plan, words);
                expect_warning(&plan, "as START_SCRIPT_BASE64");
            }
            None => assert_eq!(plan.warnings, [""; 0], "{script}"),
        }
    }
}

#[test]
fn a_secret_that_would_change_holds_only_its_template_and_is_not_shown() {
    for (key, secret, is_refused) in [
        ("PASSWORD", "Blue$Sky42", true),
        ("PASSWORD", "Blue$NAME", true),
        ("PASSWORD", "Blue$", true),
        ("CRYPTED_PASSWORD", "$6$Blue$Sky", true),
        ("START_SCRIPT", "echo Blue $Sky", true),
        ("START_SCRIPT", "echo Blue $NAME", false),
        ("PASSWORD", r"Blue\$Sky42", false),
    ] {
        let plan = plan_with(key, "{secretKeyRef: {name: a, key: b}}", secret);
        let [template, other] = &plan.changes[..] else {
            panic!("{} changes", plan.changes.len());
        };
        assert_eq!(
            (template.calls.is_empty(), other.calls.is_empty()),
            (is_refused, false),
            "{secret}"
        );
        let shown = format!("{:?} {:?}", template.hold, plan.warnings);
        assert_eq!(shown.contains(&format!("{key}_BASE64")), is_refused, "{shown}");
        assert!(!shown.contains("Blue") && !shown.contains("Sky"), "{shown}");
    }
}
