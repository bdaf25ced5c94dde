//! Accepted vulnerabilities, in Trivy's ignore file: which entries are allowed, proposals from a report, and the `OpenVEX` document for
//! users. Pure: the caller passes the date.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use anyhow::{Context as _, Result, bail, ensure};
use jiff::civil::Date;
use jiff::{Span, Timestamp};
use packageurl::PackageUrl;
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};
use serde_saphyr::Spanned;

use super::destination::Destination;

/// Every entry is reviewed again after this time.
const MAX_DAYS: i32 = 180;
const MIN_WORDS: usize = 5;
const HEADING: &str = "vulnerabilities:";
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
    #[serde(deserialize_with = "list_or_null")]
    pub(crate) vulnerabilities: Vec<Entry>,
}

/// Entries can be appended to a bare `vulnerabilities:`, but not to `[]`.
fn list_or_null<'de, D: Deserializer<'de>>(list: D) -> Result<Vec<Entry>, D::Error> {
    Option::deserialize(list).map(Option::unwrap_or_default)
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
    expired_at: Spanned<String>,
    statement: String,
}

impl Ignores {
    /// Fails if an entry is not allowed.
    pub(crate) fn parse(text: &str, today: Date) -> Result<Self> {
        let text = text.trim_start_matches('\u{feff}');
        let headings = text.lines().filter(|line| line.starts_with(HEADING));
        ensure!(
            headings.count() <= 1,
            "has `{HEADING}` more than once: put all entries below the first"
        );
        let ignores: Self =
            serde_saphyr::from_str(text).context("is not a valid list of accepted vulnerabilities")?;
        let errors: Vec<String> = ignores
            .vulnerabilities
            .iter()
            .filter_map(|entry| Some(format!("\n  {}: {}", entry.id, entry.check(text, today).err()?)))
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
    /// `file` is the text that it was read from. An entry that Trivy cannot parse would fail every scan.
    fn check(&self, file: &str, today: Date) -> Result<()> {
        ensure!(
            !self.id.trim().is_empty(),
            "id must name a vulnerability, such as CVE-2026-1234"
        );
        if let Some(purl) = self
            .purls
            .iter()
            .find(|purl| purl.parse::<PackageUrl<'_>>().is_err())
        {
            bail!("{purl} is not a valid package URL: copy it from Trivy's report");
        }
        ensure!(
            !self.purls.is_empty(),
            "purls must not be empty: Trivy would ignore the vulnerability in every package"
        );
        ensure!(
            !self.paths.is_empty() || self.purls.iter().all(|purl| purl.starts_with(DISTRIBUTION)),
            "paths must not be empty for a library: Trivy would ignore every copy of it"
        );
        if let Some(path) = self
            .paths
            .iter()
            .find(|path| path.contains(['*', '?', '{', '}', '[', '\\']))
        {
            bail!("{path} must be a path as in Trivy's report, not a pattern");
        }
        let day = self.expiry(file)?;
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

    /// Trivy reads a date only as a YAML timestamp, which has hyphens and no quotes.
    fn expiry(&self, file: &str) -> Result<Date> {
        let Spanned { value, defined, .. } = &self.expired_at;
        let day = value.parse::<Date>().ok().filter(|day| day.to_string() == *value);
        let day =
            day.with_context(|| format!("expired_at must be a date such as 2026-12-31, not {value}"))?;
        let [line, column] =
            [defined.line(), defined.column()].map(|from_one| usize::try_from(from_one.saturating_sub(1)));
        let first = file.lines().nth(line?).unwrap_or_default().chars().nth(column?);
        ensure!(
            !matches!(first, Some('"' | '\'')),
            "expired_at must be {day} without quotes"
        );
        Ok(day)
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
            let id = text("VulnerabilityID");
            let fixed = text("FixedVersion");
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
    let mut entries = format!("{HEADING}\n");
    for ((id, _), ProposedEntry { about, paths, purls }) in proposed {
        writeln!(entries, "  # {about}\n  - id: {id}")?;
        // JSON is YAML, too.
        if !paths.is_empty() {
            writeln!(entries, "    paths: {}", json!(paths))?;
        }
        let purls = json!(purls);
        let expires = last_day(today);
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
mod tests;
