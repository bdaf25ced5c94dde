//! Accepted vulnerabilities, in Trivy's ignore file: which entries are allowed, proposals from a report, and the `OpenVEX` document for
//! users. Pure: the caller passes the date.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use anyhow::{Context as _, Result, bail, ensure};
use jiff::civil::Date;
use jiff::{Span, Timestamp};
use serde::Deserialize;
use serde_json::{Value, json};

use super::destination::Destination;

/// Every entry is reviewed again after this time.
const MAX_DAYS: i32 = 180;
const MIN_WORDS: usize = 5;
/// Directories of the vendor's packages. Only the vendor can update the libraries in them.
const VENDOR_DIRECTORIES: [&str; 3] = ["usr/lib/one/", "usr/share/one/", "usr/share/onepod/data/"];
/// How the package URLs of the distribution begin.
const DISTRIBUTION: &str = "pkg:deb/";
/// The reasons for `not_affected` in `OpenVEX`.
const JUSTIFICATIONS: [&str; 5] = [
    "component_not_present",
    "inline_mitigations_already_exist",
    "vulnerable_code_cannot_be_controlled_by_adversary",
    "vulnerable_code_not_in_execute_path",
    "vulnerable_code_not_present",
];

/// The part of Trivy's `.trivyignore.yaml` that is allowed.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Ignores {
    pub(crate) vulnerabilities: Vec<Entry>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Entry {
    id: String,
    /// Empty for packages of the distribution, which have no path in a report.
    #[serde(default)]
    paths: Vec<String>,
    purls: Vec<String>,
    /// The first day on which the entry has no effect: Trivy reads it as midnight.
    expired_at: String,
    statement: String,
}

impl Ignores {
    /// Fails if an entry is not allowed.
    pub(crate) fn parse(text: &str, today: Date) -> Result<Self> {
        let ignores: Self =
            serde_saphyr::from_str(text).context("is not a valid list of accepted vulnerabilities")?;
        let errors: Vec<String> = ignores
            .vulnerabilities
            .iter()
            .filter_map(|entry| Some(format!("\n  {}: {}", entry.id, entry.check(today).err()?)))
            .collect();
        ensure!(errors.is_empty(), "has invalid entries{}", errors.concat());
        Ok(ignores)
    }

    /// The `OpenVEX` document for users, <https://github.com/openvex/spec>.
    pub(crate) fn vex(&self, destination: &Destination, now: Timestamp) -> Value {
        let source = destination.source();
        let image = destination.image.path.rsplit('/').next().unwrap_or_default();
        let statements: Vec<Value> = self
            .vulnerabilities
            .iter()
            .map(|entry| entry.vex(image))
            .collect();
        json!({
            "@context": "https://openvex.dev/ns/v0.2.0",
            "@id": format!("{source}/vex/{}", now.as_second()),
            "author": source,
            "timestamp": format!("{now:.0}"),
            "version": 1,
            "statements": statements,
        })
    }
}

impl Entry {
    fn check(&self, today: Date) -> Result<()> {
        ensure!(
            !self.purls.is_empty(),
            "purls must not be empty: Trivy would ignore the vulnerability in every package"
        );
        ensure!(
            !self.paths.is_empty() || self.purls.iter().all(|purl| purl.starts_with(DISTRIBUTION)),
            "paths must not be empty for a library: Trivy would ignore every copy of it"
        );
        if let Some(path) = self.paths.iter().find(|path| path.contains(['*', '?', '{'])) {
            bail!("{path} must be a path as in Trivy's report, not a pattern");
        }
        let Ok(day) = self.expired_at.parse::<Date>() else {
            bail!(
                "expired_at must be a date such as 2026-12-31, not {}",
                self.expired_at
            );
        };
        ensure!(
            day > today,
            "expired on {day}: remove the entry if there is a fix, or set a later date"
        );
        ensure!(
            day <= last_day(today),
            "expired_at must be within {MAX_DAYS} days, not {day}"
        );
        let (_, statement) = self.justification();
        ensure!(
            statement.split_whitespace().count() >= MIN_WORDS,
            "statement must explain in at least {MIN_WORDS} words why this is acceptable"
        );
        Ok(())
    }

    /// Splits a statement such as `vulnerable_code_not_present: why`.
    fn justification(&self) -> (Option<&str>, &str) {
        match self.statement.split_once(':') {
            Some((label, rest)) if JUSTIFICATIONS.contains(&label) => (Some(label), rest.trim()),
            _ => (None, self.statement.trim()),
        }
    }

    fn vex(&self, image: &str) -> Value {
        let mut statement = match self.justification() {
            (Some(justification), impact) => {
                json!({"status": "not_affected", "justification": justification, "impact_statement": impact})
            }
            (None, action) => json!({"status": "affected", "action_statement": action}),
        };
        let components: Vec<Value> = self.purls.iter().map(|purl| json!({"@id": purl})).collect();
        statement["vulnerability"] = json!({"name": self.id});
        statement["products"] = json!([{"@id": format!("pkg:oci/{image}"), "subcomponents": components}]);
        statement
    }
}

/// What a maintainer can do about the findings of a report.
#[derive(Debug)]
pub(crate) struct Proposal {
    /// An ignore file without statements, for what we cannot fix: findings without a fix, and all in the vendor's files.
    pub(crate) entries: String,
    /// A description of each other finding.
    pub(crate) fixable: Vec<String>,
}

#[derive(Default)]
struct ProposedEntry<'a> {
    about: String,
    paths: BTreeSet<&'a str>,
    purls: BTreeSet<&'a str>,
}

pub(crate) fn propose(report: &str, today: Date) -> Result<Proposal> {
    let report: Value = serde_json::from_str(report).context("is not a JSON report of Trivy")?;
    let results = report["Results"]
        .as_array()
        .context("is not a JSON report of Trivy: it has no Results")?;
    let mut proposed: BTreeMap<(&str, &str), ProposedEntry<'_>> = BTreeMap::new();
    let mut fixable = Vec::new();
    for result in results {
        for finding in result["Vulnerabilities"].as_array().into_iter().flatten() {
            let text = |key: &str| finding[key].as_str().unwrap_or_default();
            // A program is a target itself, and its libraries have no path.
            let path = finding["PkgPath"]
                .as_str()
                .or(result["Target"].as_str())
                .unwrap_or_default();
            let (id, fixed) = (text("VulnerabilityID"), text("FixedVersion"));
            let [severity, name, version] = ["Severity", "PkgName", "InstalledVersion"].map(text);
            let about = format!("{severity} in {name} {version}");
            if !fixed.is_empty() && !is_vendors(path) {
                fixable.push(format!("{id}, {about}, fixed in {fixed}, {path}"));
                continue;
            }
            let purl = finding["PkgIdentifier"]["PURL"].as_str().unwrap_or_default();
            let is_library = !purl.starts_with(DISTRIBUTION);
            // One entry has all packages of the distribution that share a vulnerability.
            let entry = proposed
                .entry((id, if is_library { purl } else { "" }))
                .or_default();
            let fixed = if fixed.is_empty() { "no version yet" } else { fixed };
            entry.about = format!("{about}, fixed in {fixed}: {}", text("Title").replace('\n', " "));
            if is_library {
                entry.paths.insert(path);
                entry.purls.insert(purl);
            } else {
                // Without version and architecture: the entry must not block an update that fixes something else.
                entry.purls.extend(purl.split(['@', '?']).next());
            }
        }
    }
    let mut entries = String::from("vulnerabilities:\n");
    for ((id, _), ProposedEntry { about, paths, purls }) in proposed {
        writeln!(entries, "  # {about}\n  - id: {id}")?;
        // JSON is YAML, too.
        if !paths.is_empty() {
            writeln!(entries, "    paths: {}", json!(paths))?;
        }
        let (purls, expires) = (json!(purls), last_day(today));
        writeln!(
            entries,
            "    purls: {purls}\n    expired_at: {expires}\n    statement: \"\""
        )?;
    }
    Ok(Proposal { entries, fixable })
}

fn last_day(today: Date) -> Date {
    today.saturating_add(Span::new().days(MAX_DAYS))
}

fn is_vendors(path: &str) -> bool {
    VENDOR_DIRECTORIES.iter().any(|start| path.starts_with(start))
}

#[cfg(test)]
mod tests {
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
        let (day, end) = ("2026-12-30", "2026-12-31");
        assert!(parse(GOOD, day).is_ok() && parse(GOOD, "2026-07-04").is_ok());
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
                "is not a valid list of accepted vulnerabilities"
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
        let said = "The parser reads files of the image alone";
        let products = json!([{"@id": "pkg:oci/one", "subcomponents": [{"@id": "pkg:gem/rexml@3.2.5"}]}]);
        assert_eq!(
            vex,
            json!({
                "@context": "https://openvex.dev/ns/v0.2.0",
                "@id": "https://github.com/a/b/vex/0",
                "author": "https://github.com/a/b",
                "timestamp": "1970-01-01T00:00:00Z",
                "version": 1,
                "statements": [
                    {"vulnerability": {"name": "CVE-2026-1"}, "products": products, "status": "not_affected",
                     "justification": "vulnerable_code_not_in_execute_path", "impact_statement": said},
                    {"vulnerability": {"name": "CVE-2026-1"}, "products": products, "status": "affected", "action_statement": said},
                ],
            })
        );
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
        assert_snapshot!(text, @r#"
        vulnerabilities:
          # HIGH in rexml 3.2.5, fixed in 3.2.7: rexml: a title
          - id: CVE-1
            paths: ["usr/lib/one/a.gemspec","usr/lib/one/b.gemspec"]
            purls: ["pkg:gem/rexml@3.2.5"]
            expired_at: 2027-05-30
            statement: ""
          # HIGH in rexml 3.2.5, fixed in 3.2.7: rexml: a title
          - id: CVE-3
            paths: ["usr/share/onepod/data/remotes/datastore/restic/restic"]
            purls: ["pkg:gem/rexml@3.2.5"]
            expired_at: 2027-05-30
            statement: ""
          # HIGH in libc6 2.39, fixed in no version yet: glibc
          - id: CVE-5
            purls: ["pkg:deb/ubuntu/libc-bin","pkg:deb/ubuntu/libc6"]
            expired_at: 2027-05-30
            statement: ""
        "#);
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
}
