//! What is read from a file, and which files are refused with which message.

use oned_conf::{Content, Document};

use crate::FRONT_END;

fn refused(text: &str) -> String {
    Document::parse(text).expect_err("must be refused").to_string()
}

#[test]
fn reads_every_form_of_a_value() {
    let document = Document::parse(FRONT_END).unwrap();
    assert_eq!(document.to_string(), FRONT_END);
    let get = |name| document.get(name).map(String::from);
    assert_eq!(get("MONITORING_INTERVAL_DATASTORE").as_deref(), Some("300"));
    assert_eq!(get("scripts_remote_dir").as_deref(), Some("/var/tmp/one"));
    assert_eq!(get("EMPTY").as_deref(), Some(""));
    assert_eq!(get("QUOTED_EMPTY").as_deref(), Some(""));
    assert_eq!(
        get("OPERATIONS").as_deref(),
        Some("migrate, delete,\n    recover, \"retry\" # = [ ]")
    );
    assert_eq!(get("PATHS").as_deref(), Some("a\\b\\"));
    assert_eq!(get("HOSTNAME"), None, "a commented-out attribute is absent");
    assert_eq!(get("LOG"), None, "a vector has no single value");
    assert_eq!(document.get_in("log", "system").as_deref(), Some("file"));
    assert_eq!(
        document.get_in("VNC_PORTS", "RESERVED").as_deref(),
        Some("32768:65536")
    );
    assert_eq!(document.get_in("PORT", "X"), None);
}

#[test]
fn the_first_value_wins() {
    let document = Document::parse(FRONT_END).unwrap();
    assert_eq!(document.get("SESSION").as_deref(), Some("900"));
    assert_eq!(document.get_in("COST", "CPU").as_deref(), Some("1"));
    let restricted: Vec<_> = document.get_all("VM_RESTRICTED_ATTR").collect();
    assert_eq!(restricted, ["CONTEXT/FILES", "NIC/MAC"]);
}

#[test]
fn selects_a_repeated_vector_by_a_key() {
    let document = Document::parse(FRONT_END).unwrap();
    assert_eq!(
        document
            .get_in_where("IM_MAD", "NAME", "lxc", "ARGUMENTS")
            .as_deref(),
        Some("-r 3 lxc")
    );
    assert_eq!(document.get_in_where("IM_MAD", "NAME", "none", "ARGUMENTS"), None);
}

#[test]
fn names_the_line_that_would_silently_cut_the_file() {
    assert_eq!(
        refused("A = 1\nPASSWD = \"x]]>y\"\nB = 2\n"),
        "line 2: `]]>` in the line of PASSWD's value: OpenNebula stops reading there and uses defaults for everything \
         below, without an error"
    );
    // A comment behind the value is in its line, too; one on a line of its own is harmless.
    assert!(refused("A = 1 # ]]>\n").contains("`]]>`"));
    assert!(refused("A = [ # ]]>\n K = 1 ]\n").contains("`]]>`"));
    assert!(Document::parse("# ]]>\nA = 1\n").is_ok());
}

#[test]
fn refuses_what_opennebula_refuses_or_silently_misreads() {
    #[derive(serde::Deserialize)]
    struct Case {
        text: String,
        error_begins: String,
    }
    cases::check(include_str!("../fixtures/refused.yaml"), |case: Case| {
        let error = refused(&case.text);
        assert!(error.starts_with(&case.error_begins), "{error}");
    });
    let error = Document::parse(b"A = 1\n# caf\xe9\n").unwrap_err();
    assert_eq!(error.to_string(), "line 2: the text is not UTF-8");
}

#[test]
fn an_escaped_closing_quote_continues_to_the_next_quote() {
    let document = Document::parse("A = \"end\\\"\nB = \"\n").unwrap();
    assert_eq!(document.get("A").as_deref(), Some("end\"\nB = "));
    assert_eq!(document.get("B"), None);
    // Without a later quote it ends the value.
    assert_eq!(
        Document::parse("A = \"end\\\"\n").unwrap().get("A").as_deref(),
        Some("end\\")
    );
}

#[test]
fn errors_and_debug_output_show_no_value() {
    for text in [
        "DB = [ PASSWD = two secrets ]\n",
        "PASSWD = two secrets\n",
        "PASSWD = two]]>secrets\n",
    ] {
        let error = Document::parse(text).unwrap_err();
        assert!(!format!("{error} {error:?}").contains("secrets"), "{error}");
    }
    let document = Document::parse("DB = [ PASSWD = \"hunter2\" ]\n").unwrap();
    assert_eq!(format!("{document:?}"), "Document { bytes: 28, attributes: 1 }");
}

#[test]
fn lists_all_attributes_in_order() {
    let document =
        Document::parse("Port = 1\nDB = [ Backend = \"a\\\"b\", passwd = hunter2 ]\nPORT = 2\nE =\n")
            .unwrap();
    let found: Vec<(&str, Content<'_>)> = document.attributes().collect();
    let single = |value: &'static str| Content::Single(value.into());
    let vector = Content::Vector(vec![("Backend", "a\"b".into()), ("passwd", "hunter2".into())]);
    assert_eq!(
        found,
        [
            ("Port", single("1")),
            ("DB", vector),
            ("PORT", single("2")),
            ("E", single(""))
        ]
    );
    assert_eq!(
        format!("{:?}", found[1]),
        "(\"DB\", Vector [\"Backend\", \"passwd\"])"
    );
}
