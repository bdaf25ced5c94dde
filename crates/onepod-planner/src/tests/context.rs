//! What oned makes of the values in a template's `CONTEXT`.

use super::*;

const FROM_SECRET: &str = "{secretKeyRef: {name: a, key: b}}";

/// `context` is the inside of a map in YAML's flow style.
fn declaration(context: &str, secret: &str) -> Declaration {
    let template = format!(
        "{{ROLE: web, OS: {{ARCH: x86_64}}, USER_INPUTS: {{SIZE: 'M|text|Size'}}, CONTEXT: {{{context}}}}}"
    );
    let yaml = format!("cloud: {{templates: {{it: {template}, other: {{CPU: 1}}}}}}");
    Declaration::parse(&yaml, &|_, _| Ok(secret.to_owned())).unwrap()
}

/// Expects a warning with all of these words, or none if there are no words. The template is applied.
fn expect_advice(key: &str, text: &str, words: &[&str]) {
    let declaration = declaration(&format!("{key}: {}", serde_json::json!(text)), "");
    let plan = plan(&declaration, &state(""), Options::default()).unwrap();
    assert_eq!(
        declaration.warnings(),
        plan.warnings,
        "the preflight shows the same"
    );
    assert!(plan.changes.iter().all(|change| change.hold.is_none()), "{text}");
    assert_eq!(
        plan.warnings.is_empty(),
        words.is_empty(),
        "{text}: {:?}",
        plan.warnings
    );
    for word in words {
        expect_warning(&plan, word);
    }
}

/// Why the template is not applied, if so. Nothing may show the Secret, whose words are Blue and Sky.
fn hold(context: &str, secret: &str) -> Option<String> {
    let declaration = declaration(context, secret);
    let plan = plan(&declaration, &state(""), Options::default()).unwrap();
    let [template, other] = &plan.changes[..] else {
        panic!("{} changes", plan.changes.len());
    };
    let reason = template.hold.as_ref().map(|hold| hold.reason().to_owned());
    assert_eq!(template.calls.is_empty(), reason.is_some(), "{secret}");
    assert!(!other.calls.is_empty(), "{secret}");
    let preflight = declaration.warnings().concat();
    if let Some(reason) = &reason {
        assert!(preflight.contains(reason), "the preflight lacks: {reason}");
        assert!(
            !plan.warnings.concat().contains(reason),
            "the plan says twice: {reason}"
        );
    }
    assert!(
        !preflight.contains("Blue") && !preflight.contains("Sky"),
        "{preflight}"
    );
    reason
}

#[test]
fn a_script_that_would_change_gets_a_warning_with_the_way_out() {
    const ENCODE: &str = r#"as START_SCRIPT_BASE64, and START_SCRIPT as """#;
    const OWN_KEY: &str = "An attribute then needs its own key";
    const QUOTE: &str = "Put each variable in quotes";
    const REFUSED: &str = "creates no guest";
    let cases: [(&str, &[&str]); 18] = [
        (
            r#"for f in a b; do cp "$f" "$HOME"; done"#,
            &["has $f, which OpenNebula removes", ENCODE],
        ),
        ("chown $USER a", &["has $USER,", ENCODE]),
        (r"echo \\$a", &["has $a,", ENCODE]),
        ("echo $OS", &["has $OS,", ENCODE]),
        ("echo $NAME[0]", &["has $NAME,", ENCODE]),
        (r"echo $NAME\$a", &["has $a,", ENCODE, OWN_KEY]),
        ("echo a@^_^@b", &["at which OpenNebula cuts it", ENCODE]),
        ("echo ${NAME} $(date)", &[REFUSED, ENCODE]),
        ("awk '{print $1}'; echo $?", &[REFUSED, ENCODE]),
        (
            "mkdir $dir\necho $NAME >a",
            &["has $dir before", REFUSED, ENCODE, OWN_KEY],
        ),
        ("rm /srv/$NAME\n/bin/true", &["removes the line break", QUOTE]),
        ("echo $USER[NAME]\nls", &[REFUSED, QUOTE]),
        ("echo $NAME, hello", &[REFUSED, QUOTE]),
        ("[ $ROLE = web ]", &[REFUSED, QUOTE]),
        ("[ -n $NAME ]", &[REFUSED, QUOTE]),
        ("echo $NIC[IP]x", &[REFUSED, QUOTE]),
        ("echo $NAME[", &[REFUSED, ENCODE]),
        ("echo $NIC[IP, NETWORK=my-net]", &[REFUSED, QUOTE]),
    ];
    for (script, words) in cases {
        expect_advice("START_SCRIPT", script, words);
    }
}

#[test]
fn attributes_in_a_script_get_no_warning() {
    for script in [
        "echo $NAME $vmid $ROLE $SIZE $USER[SSH_PUBLIC_KEY] $NIC[IP, NETWORK=a]",
        r#"echo $OS[ARCH] $NAME$VMID $NAMEé $NIC[ IP, NETWORK = "a ] b" ]"#,
        r#"[ "$ROLE" = "$NIC[IP, NETWORK="my-net"]" ]"#,
        "rm \"/srv/$NAME\"\n/bin/true",
        "ls\necho $NAME\n",
        r"echo \$a",
    ] {
        expect_advice("START_SCRIPT", script, &[]);
    }
}

#[test]
fn the_files_of_a_context_have_their_own_syntax() {
    expect_advice(
        "FILES_DS",
        r#"$FILE[IMAGE_ID=1] $FILE[IMAGE="a", IMAGE_UNAME=anna]"#,
        &[],
    );
}

#[test]
fn a_value_that_is_not_encoded_as_its_key_says_gets_a_warning() {
    let key = "START_SCRIPT_BASE64";
    expect_advice(
        key,
        "#!/bin/sh\necho hi",
        &["is not valid Base64", "Encode the value"],
    );
    expect_advice(key, "echo $a", &["has $a,", "Encode the value"]);
    for text in ["ZWNo\nbyBoaQ==", "$SIZE", ""] {
        expect_advice(key, text, &[]);
    }
}

#[test]
fn a_secret_that_would_change_holds_only_its_template_and_is_not_shown() {
    for (key, secret, way_out) in [
        ("PASSWORD", "Blue$Sky42", Some("as PASSWORD_BASE64")),
        ("PASSWORD", "Blue$NAME", Some("as PASSWORD_BASE64")),
        ("PASSWORD", "Blue$NAME,Sky", Some("as PASSWORD_BASE64")),
        ("PASSWORD", "Blue$", Some("as PASSWORD_BASE64")),
        ("PASSWORD", "Blue@^_^@Sky", Some("as PASSWORD_BASE64")),
        ("PASSWORD", "Blue@^_^", Some("as PASSWORD_BASE64")),
        ("PASSWORD", r"Blue\$Sky42", None),
        ("PASSWORD", r"Blue\", None),
        ("VNC_PASSWORD", r"Blue\", Some("decode it in the guest")),
        ("VNC_PASSWORD", r"Blue\\", None),
        ("PASSWORD_BASE64", "Blue$Sky42", Some("Encode the value")),
        ("PASSWORD_BASE64", "Blue-Sky", None),
        (
            "CRYPTED_PASSWORD",
            "$6$Blue$Sky",
            Some("as CRYPTED_PASSWORD_BASE64"),
        ),
        ("START_SCRIPT", "echo Blue $Sky", Some("as START_SCRIPT_BASE64")),
        ("START_SCRIPT", "echo Blue $NAME\n/bin/Sky", Some("in quotes")),
        ("START_SCRIPT", "echo Blue $NAME", None),
    ] {
        let reason = hold(&format!("{key}: {FROM_SECRET}"), secret);
        assert_eq!(reason.is_some(), way_out.is_some(), "{secret}: {reason:?}");
        let reason = reason.unwrap_or_default();
        assert!(reason.contains(way_out.unwrap_or_default()), "{secret}: {reason}");
    }
}

#[test]
fn a_secret_is_kept_out_of_a_context_that_oned_would_quote_in_an_error() {
    let beside = |script| {
        hold(
            &format!("PASSWORD: {FROM_SECRET}, START_SCRIPT: '{script}'"),
            "BlueSky",
        )
    };
    assert!(beside("echo $(date)").unwrap().contains("creates no guest"));
    assert_eq!(beside("cp $f /saved"), None);
}
