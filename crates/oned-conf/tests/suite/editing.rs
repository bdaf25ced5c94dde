//! What an edit changes, what it keeps, and what it refuses.

use oned_conf::{Document, EditError, Inexpressible, check_value};

use crate::FRONT_END;

type Edit<'a> = &'a dyn Fn(&mut Document) -> Result<(), EditError>;

fn edited(text: &str, edit: Edit<'_>) -> String {
    let mut document = Document::parse(text).unwrap();
    edit(&mut document).unwrap();
    document.to_string()
}

/// The lines of the front-end's file that an edit changes, old and new.
fn change(edit: Edit<'_>) -> String {
    let new = edited(FRONT_END, edit);
    let (old, new): (Vec<_>, Vec<_>) = (FRONT_END.lines().collect(), new.lines().collect());
    let start = old.iter().zip(&new).take_while(|(a, b)| a == b).count();
    let left = old.len().min(new.len()) - start;
    let both = old.iter().rev().zip(new.iter().rev()).take(left);
    let end = both.take_while(|(a, b)| a == b).count();
    let removed = old[start..old.len() - end]
        .iter()
        .map(|line| format!("-{line}\n"));
    let added = new[start..new.len() - end]
        .iter()
        .map(|line| format!("+{line}\n"));
    removed.chain(added).collect()
}

/// Asserts that the edit fails with this message and changes nothing.
fn assert_refused(text: &str, edit: Edit<'_>, message: &str) {
    let mut document = Document::parse(text).unwrap();
    assert_eq!(edit(&mut document).unwrap_err().to_string(), message);
    assert_eq!(document.as_str(), text);
}

#[test]
fn replaces_the_first_value_in_its_form() {
    let rows: [(Edit<'_>, &str); 11] = [
        (
            &|d| d.set("port", "2634"),
            "-PORT = 2633   # the API\n+PORT = 2634   # the API\n",
        ),
        (
            &|d| d.set("SCRIPTS_REMOTE_DIR", "/srv/my one"),
            "-SCRIPTS_REMOTE_DIR=/var/tmp/one\n+SCRIPTS_REMOTE_DIR=\"/srv/my one\"\n",
        ),
        (
            &|d| d.set("QUOTED_EMPTY", "1"),
            "-QUOTED_EMPTY = \"\"\n+QUOTED_EMPTY = \"1\"\n",
        ),
        (&|d| d.set("EMPTY", "x"), "-EMPTY =\n+EMPTY = \"x\"\n"),
        (&|d| d.set("EMPTY", "5"), "-EMPTY =\n+EMPTY = 5\n"),
        (
            &|d| d.set_in("LOG", "system", "std"),
            "-  SYSTEM      = \"file\",\n+  SYSTEM      = \"std\",\n",
        ),
        (&|d| d.set("SESSION", "5"), "-SESSION = 900\n+SESSION = 5\n"),
        (
            &|d| d.set_in("COST", "CPU", "5"),
            "-COST = [ cpu = 1, CPU = 2, MEMORY=0 ]\n+COST = [ cpu = 5, CPU = 2, MEMORY=0 ]\n",
        ),
        (
            &|d| d.set_in_where("IM_MAD", "NAME", "lxc", "THREADS", "8"),
            "-    THREADS    = 0               # one per host\n+    THREADS    = 8               # one per host\n",
        ),
        (&|d| d.set("PORT", "2633"), ""),
        (&|d| d.set("EMPTY", ""), ""),
    ];
    for (edit, expected) in rows {
        assert_eq!(change(edit), expected);
    }
}

#[test]
fn adds_an_attribute_behind_its_name_below_its_sample_or_at_the_end() {
    assert_eq!(
        change(&|d| d.set("HOSTNAME", "one.example")),
        "+HOSTNAME = \"one.example\"\n"
    );
    let raft = "# RAFT = [ A = 1,\n#   B = 2,\n#   C = 3 ]\n";
    let rows: [(&str, Edit<'_>, &str); 8] = [
        (
            "# HOSTNAME = \"front-end.example\"\nX = 1\n",
            &|d| d.set("hostname", "one"),
            "# HOSTNAME = \"front-end.example\"\nHOSTNAME = \"one\"\nX = 1\n",
        ),
        (
            &format!("{raft}# more\nX = 1\n"),
            &|d| d.add_vector("RAFT", &[("A", "3")]),
            &format!("{raft}RAFT = [\n    A = 3\n]\n# more\nX = 1\n"),
        ),
        ("A = 1\n", &|d| d.set("B", "-7"), "A = 1\nB = -7\n"),
        ("A = 1", &|d| d.set("B", "x"), "A = 1\nB = \"x\"\n"),
        ("", &|d| d.set("B", "x"), "B = \"x\"\n"),
        // A comment behind a value is not a sample.
        (
            "A = 1 # B = 2\nC = 3\n",
            &|d| d.set("B", "x"),
            "A = 1 # B = 2\nC = 3\nB = \"x\"\n",
        ),
        (
            "A = 1 # one\nB = 2\n",
            &|d| d.set_all("A", &["1", "3"]),
            "A = 1 # one\nA = 3\nB = 2\n",
        ),
        (
            "A = 1 B = 2\n",
            &|d| d.set_all("A", &["1", "3"]),
            "A = 1\nA = 3\n B = 2\n",
        ),
    ];
    for (text, edit, expected) in rows {
        assert_eq!(edited(text, edit), expected);
    }
}

#[test]
fn adds_a_key_behind_the_last_one_in_its_column() {
    let rows: [(Edit<'_>, &str); 4] = [
        (
            &|d| d.set_in("LOG", "COLOUR", "no"),
            "-  DEBUG_LEVEL = 3\n+  DEBUG_LEVEL = 3,\n+  COLOUR = \"no\"\n",
        ),
        (
            &|d| d.set_in("DB", "SERVER", "db"),
            "-       TIMEOUT = 2500 ]\n+       TIMEOUT = 2500,\n+       SERVER = \"db\" ]\n",
        ),
        // The comment stays with its key, and names are padded like the one above.
        (
            &|d| d.set_in_where("IM_MAD", "NAME", "lxc", "WAIT", "1"),
            "-    THREADS    = 0               # one per host\n+    THREADS    = 0,               # one per host\n\
             +    WAIT       = 1\n",
        ),
        (
            &|d| d.set_in("VNC_PORTS", "STEP", "2"),
            "-    RESERVED = \"32768:65536\"\n+    RESERVED = \"32768:65536\",\n+    STEP = 2\n",
        ),
    ];
    for (edit, expected) in rows {
        assert_eq!(change(edit), expected);
    }
    assert_eq!(
        edited("A = [K=1]\n", &|d| d.set_in("A", "L", "2")),
        "A = [K=1, L = 2]\n"
    );
    assert_eq!(
        edited("A = [ ]\n", &|d| d.set_in("A", "L", "2")),
        "A = [ L = 2 ]\n"
    );
}

#[test]
fn put_vector_completes_the_selected_vector() {
    let keys = [("threads", "8"), ("WAIT", "1"), ("NAME", "lxc")];
    assert_eq!(
        change(&|d| d.put_vector("im_mad", "name", "lxc", &keys)),
        "-    THREADS    = 0               # one per host\n+    THREADS    = 8,               # one per host\n\
         +    WAIT       = 1\n"
    );
    assert_eq!(change(&|d| d.put_vector("IM_MAD", "NAME", "kvm", &[])), "");
}

#[test]
fn put_vector_adds_a_vector_behind_the_last_of_its_name() {
    let keys = [("EXECUTABLE", "one_im_sh"), ("threads", "0")];
    let text = edited(
        "MAD = [ NAME = \"a\" ] # the first\n# MAD = [ NAME = \"b\" ]\nX = 1\n",
        &|d| d.put_vector("Mad", "Name", "b", &keys),
    );
    assert_eq!(
        text,
        "MAD = [ NAME = \"a\" ] # the first\nMAD = [\n    NAME       = \"b\",\n    EXECUTABLE = \"one_im_sh\",\n    \
         THREADS    = 0\n]\n# MAD = [ NAME = \"b\" ]\nX = 1\n"
    );
    let put: Edit<'_> = &|d| d.put_vector("MAD", "NAME", "b", &[]);
    let vector = "MAD = [\n    NAME = \"b\"\n]\n";
    for (before, behind) in [
        ("# MAD = [ NAME = \"b\",\n#   TYPE = \"xml\" ]\n", "X = 1\n"),
        ("X = 1\n# end\n", ""),
        ("MAD = [ NAME = \"a\" ]\n", ""),
        ("", ""),
    ] {
        assert_eq!(
            edited(&format!("{before}{behind}"), put),
            format!("{before}{vector}{behind}")
        );
    }
    // An unfinished last line gets its newline.
    assert_eq!(edited("X = 1", put), format!("X = 1\n{vector}"));
}

#[test]
fn put_vector_writes_all_keys_or_none() {
    for name in ["lxc", "new"] {
        let rows: [(&[(&str, &str)], &str); 4] = [
            (
                &[("THREADS", "1"), ("A", "x]]>")],
                "the value of IM_MAD/A cannot be written: it contains `]]>`, at which OpenNebula stops reading the file",
            ),
            (&[("A", "1"), ("a", "2")], "IM_MAD/A is given twice"),
            (
                &[("name", "other")],
                "IM_MAD/NAME selects the vector and cannot get another value",
            ),
            (
                &[("A-B", "1")],
                "`A-B` is not a valid name: use letters, digits and underscores",
            ),
        ];
        for (keys, message) in rows {
            assert_refused(
                FRONT_END,
                &|d| d.put_vector("IM_MAD", "NAME", name, keys),
                message,
            );
        }
    }
}

#[test]
fn refuses_edits_that_opennebula_would_not_follow() {
    let rows: [(Edit<'_>, &str); 8] = [
        (
            &|d| d.set_in("NETWROK", "A", "1"),
            "the file has no vector NETWROK",
        ),
        (
            &|d| d.set_in("PORT", "A", "1"),
            "PORT is a single value and has no keys",
        ),
        (
            &|d| d.put_vector("PORT", "NAME", "x", &[]),
            "PORT is a single value and has no keys",
        ),
        (&|d| d.set("DB", "1"), "DB is a vector: name one of its keys"),
        (
            &|d| d.set_all("DB", &["1"]),
            "DB is a vector: name one of its keys",
        ),
        (
            &|d| d.add_vector("DB", &[]),
            "the file already has DB: a second one would have no effect, the first wins",
        ),
        (
            &|d| d.set("NO-NAME", "1"),
            "`NO-NAME` is not a valid name: use letters, digits and underscores",
        ),
        (
            &|d| d.set_in_where("IM_MAD", "NAME", "vcenter", "THREADS", "8"),
            "the file has no IM_MAD with this NAME, only kvm, lxc",
        ),
    ];
    for (edit, message) in rows {
        assert_refused(FRONT_END, edit, message);
    }
    assert_eq!(
        change(&|d| d.add_vector("NETWORK", &[("ADDRESS", "::"), ("port", "4124")])),
        "+NETWORK = [\n+    ADDRESS = \"::\",\n+    PORT    = 4124\n+]\n"
    );
}

#[test]
fn refuses_values_that_the_grammar_cannot_carry() {
    for (value, reason) in [
        (
            "two words\\",
            "it ends in a backslash and has characters that need quotes: the backslash would escape the closing quote",
        ),
        (
            "x]]>y",
            "it contains `]]>`, at which OpenNebula stops reading the file",
        ),
        ("x\0", "it contains a NUL byte"),
    ] {
        let message = format!("the value of DB/PASSWD cannot be written: {reason}");
        assert_refused(FRONT_END, &|d| d.set_in("DB", "PASSWD", value), &message);
    }
    assert_eq!(check_value("\"\\"), Err(Inexpressible::TrailingBackslash));
    for valid in [
        "",
        " ",
        "\"",
        "\\\"",
        "a\\",
        "\\",
        "a b",
        "#=,[]",
        "line\nline",
        "\r",
        "é",
        "a\"b\\",
    ] {
        assert_eq!(check_value(valid), Ok(()), "{valid:?}");
    }
}

#[test]
fn writes_a_trailing_backslash_without_quotes() {
    assert_eq!(edited("A = \"x\"\n", &|d| d.set("A", "a\\b\\")), "A = a\\b\\\n");
    assert_eq!(
        edited("A = [ K = \"x\" ]\n", &|d| d.set_in("A", "L", "\\")),
        "A = [ K = \"x\", L = \\ ]\n"
    );
}

#[test]
fn refuses_an_edit_that_would_change_its_neighbours() {
    let refused =
        |place: &str| format!("changing {place} would change how OpenNebula reads the text around it");
    // `]]>` is harmless behind a value over two lines, and would cut the file behind one of a single line.
    assert_refused(
        "A = \"one\ntwo\" # ]]>\nB = 1\n",
        &|d| d.set("A", "one"),
        &refused("A"),
    );
    // The value ends at `\"` only as long as no quote follows.
    let text = "A = \"end\\\"\nB = 1\n";
    assert_refused(text, &|d| d.set("B", "two words"), &refused("B"));
    // This would be valid, with another meaning: A continues up to B's quote, and C appears.
    assert_refused(text, &|d| d.set("B", "C = x"), &refused("B"));
    // A blank is added where the next name would run into the value.
    assert_eq!(
        edited("A = \"x y\"B = 1\n", &|d| d.set("A", "z")),
        "A = \"z\" B = 1\n"
    );
}

#[test]
fn set_all_adds_missing_values_and_removes_others() {
    let text = "# list\nA = \"1\"   # one\nB = 5\nA = \"2\"\nA = \"1\"\nC = 6\n";
    let rows: [(&str, &[&str], &str); 5] = [
        (
            text,
            &["2", "3"],
            "# list\n   # one\nB = 5\nA = \"2\"\nA = 3\nC = 6\n",
        ),
        (
            text,
            &["1", "2"],
            "# list\nA = \"1\"   # one\nB = 5\nA = \"2\"\nC = 6\n",
        ),
        (text, &[], "# list\n   # one\nB = 5\nC = 6\n"),
        ("B = 1\n", &["x", "y"], "B = 1\nA = \"x\"\nA = \"y\"\n"),
        ("A = 1 B = 2\n", &[], "B = 2\n"),
    ];
    for (text, values, expected) in rows {
        assert_eq!(edited(text, &|d| d.set_all("a", values)), expected);
    }
    for values in [&["x"][..], &[]] {
        assert_refused(
            "A = [ B = 1 ]\n",
            &|d| d.set_all("A", values),
            "A is a vector: name one of its keys",
        );
    }
}

#[test]
fn removes_attributes_and_keys_and_keeps_comments() {
    let text = "A = 1\nV = [ NAME = a, K = 1 ] # first\nA = 2\nV = [\n  NAME = b, # one, two\n  K = 2,\n  K = 3\n]\n";
    let mut document = Document::parse(text).unwrap();
    assert_eq!(
        document.remove_in("A", "K"),
        Err(EditError::IsSingle("A".to_owned()))
    );
    assert_eq!(document.remove_in_where("V", "NAME", "b", "K"), Ok(true));
    assert_eq!(document.remove_in("v", "name"), Ok(true));
    assert_eq!(
        (document.get_in("V", "NAME"), document.get_in("V", "K").as_deref()),
        (None, Some("1"))
    );
    assert_eq!(document.remove_where("V", "K", "1"), Ok(true));
    assert_eq!(
        [document.remove("a"), document.remove("a")],
        [Ok(true), Ok(false)]
    );
    document.add("A", "3").unwrap();
    assert_eq!(
        document.to_bytes(),
        b" # first\nV = [\n  NAME = b # one, two\n]\nA = 3\n"
    );
    assert_eq!(
        Document::parse("A = \0").unwrap_err().kind(),
        &oned_conf::ParseErrorKind::Nul
    );
}
