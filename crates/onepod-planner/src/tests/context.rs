//! What oned makes of a `$` in a template's `CONTEXT`.

use super::*;

fn plan_with(key: &str, value: &str, secret: &str) -> Plan {
    let template = format!(
        "{{ROLE: web, OS: {{ARCH: x86_64}}, USER_INPUTS: {{SIZE: 'M|text|Size'}}, CONTEXT: {{{key}: {value}}}}}"
    );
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
        (r"echo $NAME\$a", Some("has $a,")),
        ("echo $OS", Some("has $OS,")),
        ("echo $NAME[0]", Some("has $NAME,")),
        (
            r#"echo $OS[ARCH] $NAME$VMID $NAMEé $NIC[ IP, NETWORK = "a ] b" ]"#,
            None,
        ),
        ("echo $NAME, hello", Some("has $NAME in a form with which")),
        ("[ $ROLE = web ]", Some("has $ROLE in a form with which")),
        ("[ -n $NAME ]", Some("has $NAME in a form with which")),
        ("echo $NIC[IP]x", Some("has $NIC in a form with which")),
        (
            "echo $NIC[IP, NETWORK=my-net]",
            Some("has $NIC in a form with which"),
        ),
        (r#"[ "$ROLE" = "$NIC[IP, NETWORK="my-net"]" ]"#, None),
        ("echo a@^_^@b", Some("at which OpenNebula cuts it")),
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
fn an_attribute_at_the_end_of_a_line_gets_a_warning() {
    for script in [r#""rm /srv/$NAME\n/bin/true""#, r#""echo $USER[NAME]\nls""#] {
        let plan = plan_with("START_SCRIPT", script, "");
        expect_warning(&plan, "at the end of a line");
        expect_warning(&plan, "Put the variable in quotes");
    }
    for script in [r#""rm \"/srv/$NAME\"\n/bin/true""#, r#""ls\necho $NAME\n""#] {
        assert_eq!(
            plan_with("START_SCRIPT", script, "").warnings,
            [""; 0],
            "{script}"
        );
    }
}

#[test]
fn the_files_of_a_context_have_their_own_syntax() {
    let files = r#"'$FILE[IMAGE_ID=1] $FILE[IMAGE="a", IMAGE_UNAME=anna]'"#;
    assert_eq!(plan_with("FILES_DS", files, "").warnings, [""; 0]);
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
        ("START_SCRIPT", "echo Blue $NAME\n/bin/Sky", true),
        ("START_SCRIPT", "echo $NAME, Blue", true),
        ("PASSWORD", r"Blue\$Sky42", false),
        ("PASSWORD", "Blue@^_^@Sky", true),
        ("PASSWORD", "Blue@^_^", true),
        ("PASSWORD", r"Blue\", false),
        ("VNC_PASSWORD", r"Blue\", true),
        ("VNC_PASSWORD", r"Blue\\", false),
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
        let way_out = match key {
            "VNC_PASSWORD" => "decode it in the guest".to_owned(),
            _ => format!("{key}_BASE64"),
        };
        assert_eq!(shown.contains(&way_out), is_refused, "{shown}");
        assert!(!shown.contains("Blue") && !shown.contains("Sky"), "{shown}");
    }
}
