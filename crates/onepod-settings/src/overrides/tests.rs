use proptest::prelude::*;

use super::*;

fn errors(yaml: &str) -> Vec<String> {
    Overrides::parse(yaml).unwrap_err()
}

/// Every place with its value, a line each.
fn rows(yaml: &str) -> Vec<String> {
    let rows = Overrides::parse(yaml).unwrap().rows();
    rows.iter()
        .map(|(place, value)| format!("{place} = {value}"))
        .collect()
}

#[test]
fn reads_every_form_of_a_name() {
    assert_eq!(
        rows(include_str!("names.yaml")),
        [
            "oned.conf A[B=]/C = 1",
            "oned.conf A[B=x]/y=[z]/C = 1",
            "oned.conf DB/TIMEOUT = 2500",
            "oned.conf VM_MAD[NAME=dummy]/THREADS = 0",
            "oned.conf VM_MAD[NAME=dummy]/EXECUTABLE = one_vmm_dummy",
            "oned.conf VM_MAD[NAME=dummy]/TYPE = xml",
            "oned.conf VM_MAD[NAME=kvm]/ARGUMENTS = -t 15 kvm",
            "oned.conf DB/CONNECTIONS = 10",
            "monitord.conf PROBES_PERIOD/BEACON_HOST = 60",
            "onegate-server.conf log/level = 3",
            "onegate-server.conf permissions/vm/show = false",
        ]
    );
}

#[test]
fn refuses_invalid_names() {
    let oned = [
        "", "/", "A/", "/B", "A/B/C", "A[B]/C", "A[B]", "A[]", "A[B=c", "A[B=c]/", "A-B", "A B", " A",
        "[B=c]/D",
    ];
    let sunstone = ["", "a/", "a b", "yes", "1a", "a/b/c/d/e/f/g/h/i"];
    let names = oned.map(|name| ("oned", name)).into_iter();
    for (section, name) in names.chain(sunstone.map(|name| ("sunstone", name))) {
        let errors = errors(&format!("{section}:\n  \"{name}\": 1\n"));
        assert!(
            errors[0].contains("is not a valid name"),
            "{section} {name:?}: {errors:?}"
        );
    }
}

#[test]
fn an_empty_file_changes_nothing() {
    for yaml in ["", "# none yet\n", "oned:\nmonitord:\n", "oned: {}\n", "{}\n"] {
        assert_eq!(Overrides::parse(yaml), Ok(Overrides::default()), "{yaml:?}");
    }
}

#[test]
fn numbers_have_no_exponent() {
    assert_eq!(
        rows(
            "oned:\n  A: -1\n  B: 0.5\n  C: 2.5e+06\n  D: \"007\"\nsunstone:\n  a: 2.0\n  b: [2.5e6, 0.5]\n"
        ),
        [
            "oned.conf A = -1",
            "oned.conf B = 0.5",
            "oned.conf C = 2500000",
            "oned.conf D = 007",
            "sunstone-server.conf a = 2",
            "sunstone-server.conf b = 2500000, 0.5",
        ]
    );
    for number in [
        "1e300",
        "1e-300",
        "1.4145600820896334e+19",
        "12345678901234567890123",
    ] {
        let errors = errors(&format!("sunstone:\n  a: {number}\n"));
        assert!(errors[0].starts_with("sunstone: a must be"), "{errors:?}");
    }
}

#[test]
fn a_umask_keeps_its_digits_or_is_refused() {
    for digits in ["077", "0022", "177"] {
        assert_eq!(
            rows(&format!("oned:\n  DEFAULT_UMASK: {digits}\n")),
            [format!("oned.conf DEFAULT_UMASK = {digits}")],
            "{digits:?}"
        );
    }
    for value in ["u=rwx", "7.5"] {
        let errors = errors(&format!("oned: {{default_umask: {value}}}"));
        assert!(
            errors[0].contains("DEFAULT_UMASK must be up to three octal digits"),
            "{errors:?}"
        );
    }
}

#[test]
fn refuses_input_beyond_the_limit() {
    let yaml = format!("oned:\n A_ATTR: [{}]\n", "a,".repeat(document::MAX_NODES + 1));
    assert!(
        errors(&yaml)
            .concat()
            .contains("more than 250000 names and values")
    );
}

#[test]
fn values_that_a_release_has_accepted_get_a_warning() {
    for (yaml, kept, part) in [
        ("oned: {DEFAULT_UMASK: 18}", 1, "octal digits"),
        ("oned: {default_umask: 0o77}", 1, "octal digits"),
        ("oned: {GRPC_PORT: 2635}", 0, "is ignored"),
        ("oneform: {server: {bind: 0.0.0.0, port: 1}}", 0, "are ignored"),
        (
            &format!("oned: {{A_ATTR: [{}]}}", "a,".repeat(1001)),
            1,
            "1000 values",
        ),
        (
            &format!("oned: {{A_ATTR: [{}]}}", "a,".repeat(20_001)),
            1,
            "1000 values",
        ),
        (&format!("oned: {{{}: 1}}", "K".repeat(129)), 1, "128 bytes"),
        (&format!("oned: {{A: {}}}", "a".repeat(300_000)), 1, "256 KiB"),
    ] {
        let overrides = Overrides::parse(yaml).unwrap();
        assert_eq!(overrides.rows().len(), kept, "{yaml:.60}");
        assert!(
            matches!(overrides.warnings[..], [only] if only.contains(part)),
            "{yaml:.60}"
        );
    }
}

#[test]
fn lists_all_errors() {
    let yaml = include_str!("invalid.yaml");
    insta::assert_snapshot!(errors(yaml).join("\n"));
}

#[test]
fn errors_of_the_yaml_name_their_line() {
    for (yaml, message) in [
        (
            "oned:\n  A: 1\n  A: 2\n",
            "line 3 column 3: duplicate mapping key: A",
        ),
        (
            "oned:\n\tA: 1\n",
            "line 2 column 2: tabs disallowed within this context (block indentation)",
        ),
        ("just text\n", "line 1 column 1: must be a map, {NAME: value}"),
    ] {
        assert_eq!(errors(yaml), [message], "{yaml:?}");
    }
}

#[test]
fn hides_secrets_in_values() {
    let yaml = "oned:\n  MARKET_MAD_CONF[NAME=x]: {MY_PASSWORD: hunter2}\n  HM_ARGS: \"--token hunter2 -x\"\n  \
                ONEGATE_ENDPOINT: http://u:hunter2@gate.example\n  VM_RESTRICTED_ATTR: [\"http://u:hunter2@x\"]\n\
                sunstone:\n  token_remote_support: hunter2\n  some/api_key: hunter2\n  list: [\"password=hunter2\"]\n";
    let overrides = Overrides::parse(yaml).unwrap();
    let shown = format!("{overrides:?} {:?}", overrides.rows());
    assert!(!shown.contains("hunter2"), "{shown}");
    assert!(shown.contains("http://***@gate.example"), "{shown}");
    assert_eq!(overrides.secrets(), ["hunter2"; 5]);
    for (name, is_secret) in [
        ("NETAPP_PASSWORD", true),
        ("token_x", true),
        ("PORT", false),
        ("AUTH_MAD_CONF/PASSWORD_CHANGE", false),
    ] {
        assert_eq!(vendor::is_secret(name), is_secret, "{name}");
    }
}

proptest! {
    #[test]
    fn errors_and_rows_never_show_a_secret(
        name in "(DB/PASSWD|A_TOKEN|A\\[B=c\\]/SECRET|A/b/MY_KEY)", text in "\\PC{0,8}", is_list in any::<bool>()
    ) {
        let secret = format!("S3cr3t{text}");
        let value = if is_list { Value::from(vec![secret]) } else { Value::from(secret) };
        for section in ["oned", "sunstone", "none"] {
            let yaml = serde_json::json!({section: {name.clone(): value.clone()}}).to_string();
            let shown = match Overrides::parse(&yaml) {
                Ok(overrides) => format!("{overrides:?} {:?} {:?}", overrides.rows(), overrides.masked().rows()),
                Err(errors) => errors.concat(),
            };
            prop_assert!(!shown.contains("S3cr3t"), "{}", shown);
        }
    }
}
