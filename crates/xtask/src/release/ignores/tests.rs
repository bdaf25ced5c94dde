use insta::assert_snapshot;

use super::*;
use crate::release::destination::tests::destination;

const GOOD: &str = "vulnerabilities:
  - id: CVE-2026-1
    paths: [usr/share/one/gems/rexml.gemspec]
    purls: [pkg:gem/rexml@3.2.5]
    expired_at: 2026-12-31
    statement: 'vulnerable_code_not_in_execute_path: The parser reads files of the image alone'
";

fn parse(text: &str, today: &str) -> Result<Ignores> {
    Ignores::parse(text, today.parse().unwrap())
}

#[test]
fn refuses_invalid_entries() {
    let refused = |from: &str, to: &str, today: &str| {
        let error = parse(&GOOD.replace(from, to), today).unwrap_err();
        error.to_string()
    };
    let path = "usr/share/one/gems/rexml.gemspec";
    let day = "2026-12-30";
    let end = "2026-12-31";
    assert!(parse(GOOD, day).is_ok());
    assert!(parse(GOOD, "2026-07-04").is_ok());
    let all = [
        refused("", "", end),
        refused("", "", "2026-07-03"),
        refused(end, "soon", day),
        refused("pkg:gem/rexml@3.2.5", "", day),
        refused(path, "'**'", day),
        refused(path, "", day),
        refused("files of the image alone", "it", day),
    ];
    assert_snapshot!(all.map(|text| text.replace("has invalid entries\n  CVE-2026-1: ", "")).join("\n"), @"
    expired on 2026-12-31: remove the entry if there is a fix, or set a later date
    expired_at must be within 180 days, not 2026-12-31
    expired_at must be a date such as 2026-12-31, not soon
    purls must not be empty: Trivy would ignore the vulnerability in every package
    ** must be a path as in Trivy's report, not a pattern
    paths must not be empty for a library: Trivy would ignore every copy of it
    statement must explain in at least 5 words why this is acceptable
    ");
    // Trivy would ignore everything, or nothing.
    for (from, to) in [
        ("    purls: [pkg:gem/rexml@3.2.5]\n", ""),
        ("paths", "path"),
        ("vulnerabilities", "secrets"),
    ] {
        assert_eq!(
            refused(from, to, day),
            "is not a valid list of accepted vulnerabilities",
            "{from}"
        );
    }
}

#[test]
fn refuses_what_trivy_cannot_read() {
    for (from, to, expected) in [
        ("2026-12-31", "\"2026-12-31\"", "without quotes"),
        ("2026-12-31", "'2026-12-31'", "without quotes"),
        ("2026-12-31", "20261231", "must be a date"),
        ("2026-12-31", "2026-12-31T10:00", "must be a date"),
        ("pkg:gem/rexml@3.2.5", "pkg:deb/", "not a valid package URL"),
        ("pkg:gem/rexml@3.2.5", "rexml", "not a valid package URL"),
        ("usr/share/one/gems/rexml.gemspec", "'usr/['", "not a pattern"),
        ("CVE-2026-1", "''", "id must name"),
        (HEADING, "vulnerabilities:\nvulnerabilities:", "more than once"),
    ] {
        let text = GOOD.replace(from, to);
        for text in [format!("\u{feff}{}", text.replace('\n', "\r\n")), text] {
            let error = parse(&text, "2026-12-30").unwrap_err().to_string();
            assert!(error.contains(expected), "{to}: {error}");
        }
    }
}

#[test]
fn accepts_the_package_urls_of_reports() {
    for purl in [
        "pkg:npm/%40babel/traverse@7.0.0",
        "pkg:golang/stdlib@v1.22.0",
        "pkg:golang/github.com/docker/docker@v24.0.0%2Bincompatible",
        "pkg:deb/ubuntu/libstdc%2B%2B6",
        "pkg:pypi/pyyaml@6.0",
        "pkg:cargo/hyper@1.0.0",
    ] {
        parse(&GOOD.replace("pkg:gem/rexml@3.2.5", purl), "2026-12-30").expect(purl);
    }
}

#[test]
fn the_last_entry_can_be_removed() {
    for text in ["vulnerabilities:\n", "vulnerabilities: []\n"] {
        assert!(
            parse(text, "2026-12-30").unwrap().vulnerabilities.is_empty(),
            "{text}"
        );
    }
}

#[test]
fn openvex_has_justifications_and_actions() {
    let other = GOOD.replace("'vulnerable_code_not_in_execute_path: ", "'");
    let text = GOOD.to_owned() + other.trim_start_matches("vulnerabilities:\n");
    let ignores = parse(&text, "2026-12-30").unwrap();
    let vex = ignores.vex(
        &destination("a/b", "a.test/me/one", "").unwrap(),
        Timestamp::UNIX_EPOCH,
    );
    let expected: Value = serde_json::from_str(include_str!("openvex.json")).unwrap();
    assert_eq!(vex, expected);
}

#[test]
fn proposes_entries_for_what_we_cannot_fix() {
    let unfixed = |name: &str| {
        json!({"VulnerabilityID": "CVE-5", "Severity": "HIGH", "PkgName": name, "InstalledVersion": "2.39", "Title": "glibc",
               "PkgIdentifier": {"PURL": format!("pkg:deb/ubuntu/{name}@2.39?arch=amd64&distro=ubuntu-24.04")}})
    };
    let found = |id: &str, path: Option<&str>| {
        json!({"VulnerabilityID": id, "Severity": "HIGH", "PkgName": "rexml", "InstalledVersion": "3.2.5", "FixedVersion": "3.2.7",
               "PkgPath": path, "PkgIdentifier": {"PURL": "pkg:gem/rexml@3.2.5"}, "Title": "rexml: a title"})
    };
    let report = json!({"Results": [
        {"Target": "Ruby", "Vulnerabilities": [found("CVE-1", Some("usr/lib/one/b.gemspec")), found("CVE-1", Some("usr/lib/one/a.gemspec")), found("CVE-2", Some("var/lib/gems/a.gemspec"))]},
        {"Target": "usr/share/onepod/data/remotes/datastore/restic/restic", "Vulnerabilities": [found("CVE-3", None)]},
        {"Target": "x (ubuntu 24.04)", "Vulnerabilities": [found("CVE-4", None), unfixed("libc-bin"), unfixed("libc6")]},
        {"Target": "Node.js"},
    ]});
    let Proposal {
        entries: text,
        fixable,
    } = propose(&report.to_string(), "2026-12-01".parse().unwrap()).unwrap();
    assert_snapshot!("proposal", text);
    assert_snapshot!(fixable.join("\n"), @r"
    CVE-2, HIGH in rexml 3.2.5, fixed in 3.2.7, var/lib/gems/a.gemspec
    CVE-4, HIGH in rexml 3.2.5, fixed in 3.2.7, x (ubuntu 24.04)
    ");
    let refused = parse(&text, "2026-12-01").unwrap_err().to_string();
    assert_eq!(
        refused.matches("statement must explain").count(),
        3,
        "only the statements are missing: {refused}"
    );
    parse(
        &text.replace("\"\"", "Nothing in the image calls it"),
        "2026-12-01",
    )
    .unwrap();
}
