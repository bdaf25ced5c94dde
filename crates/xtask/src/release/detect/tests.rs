use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;

use serde::Deserialize;

use super::super::local_vendor::{LocalVendor, in_days};
use super::*;
use crate::files::write;
use crate::versions::tests::versions;

const LINE: Line = Line::new(7, 0);

/// A list with all packages of a line in some versions.
fn package_list(line: &str, versions: &[&str]) -> String {
    let mut text = String::new();
    for version in versions {
        for (name, _) in packages_of(line.parse().unwrap()) {
            let _ = write!(
                text,
                "Package: {name}\nVersion: {version}\nArchitecture: all\nFilename: x\nSize: 1\n\n"
            );
        }
    }
    text
}

#[test]
fn updates_lines_one_by_one_and_reports_new_ones() {
    let vendor = LocalVendor::new().unwrap();
    let before = versions(&[
        ("7.0", "7.0.0"),
        ("7.2", "7.2.0"),
        ("7.4", "7.4.0"),
        ("7.6", "7.6.0"),
    ]);
    let newer = package_list(
        "7.0",
        &["7.0.9-1", "7.0.10-1", "7.0.11~rc1-1", "7.0.80-1", "7.2.0-1"],
    );
    vendor
        .publish("7.0", &[("amd64", &newer), ("arm64", &newer), ("armhf", &newer)])
        .unwrap();
    // This line has no repository of its own, and packages for all architectures in a separate list.
    let release = package_list("7.2", &["7.2.0-1"]);
    let (core, others) = release.split_once("\n\n").unwrap();
    vendor
        .publish("7.2.0", &[("amd64", &format!("{core}\n\n")), ("all", others)])
        .unwrap();
    vendor
        .publish("7.4", &[("amd64", "<html>junk</html>\n")])
        .unwrap();
    let without_ks =
        package_list("7.6", &["7.6.0.1-1"]).replace("Package: opennebula-ks\n", "Package: other\n");
    vendor.publish("7.6", &[("amd64", &without_ks)]).unwrap();
    vendor
        .publish("7.7", &[("amd64", &package_list("7.7", &["7.7.80-1"]))])
        .unwrap();
    vendor
        .publish("8.0", &[("amd64", &package_list("8.0", &["8.0.0-1"]))])
        .unwrap();

    let detected = detect(&vendor.options, &before).unwrap();
    let report: Vec<&str> = detected
        .report
        .lines()
        .filter(|line| line.starts_with("- "))
        .collect();
    assert_eq!(report.len(), 5, "{}", detected.report);
    assert_eq!(report[0], "- 7.0: 7.0.0 → 7.0.10 for amd64, arm64");
    assert_eq!(
        report[1],
        "- 7.2: 7.2.0 for amd64; the line has no repository, newer releases are not found"
    );
    assert!(
        report[2].starts_with("- 7.4: **failed**, stays at 7.4.0: cannot use http://"),
        "{}",
        report[2]
    );
    assert_eq!(
        report[3],
        "- 7.6: 7.6.0 → 7.6.0.1 for amd64; without opennebula-ks"
    );
    assert_eq!(report[4], "- 8.0: new line with 8.0.0, which is not built");
    assert_eq!(
        (detected.failed, detected.new),
        (vec!["7.4".parse().unwrap()], vec!["8.0".parse().unwrap()])
    );
    let releases: Vec<String> = detected
        .versions
        .lines()
        .map(|(_, entry)| entry.version.to_string())
        .collect();
    assert_eq!(releases, ["7.0.10", "7.2.0", "7.4.0", "7.6.0.1"]);

    let again = detect(&vendor.options, &detected.versions).unwrap();
    assert_eq!(again.versions, detected.versions, "a second run changes nothing");
}

#[test]
fn refuses_indexes_that_are_not_authentic_and_current() {
    let mut vendor = LocalVendor::new().unwrap();
    let before = versions(&[("7.0", "7.0.0")]);
    let packages = package_list("7.0", &["7.0.0-1"]);
    let suite = vendor.repository("7.0").join("dists/stable");
    let [index, packages_file] =
        ["InRelease", "opennebula/binary-amd64/Packages"].map(|file| suite.join(file));
    // `words` has alternatives, because apt 3 verifies with sqv instead of gpgv.
    let refused = |vendor: &LocalVendor, before: &Versions, words: &str| {
        let detected = detect(&vendor.options, before).unwrap();
        let is_named = words.split('|').any(|words| detected.report.contains(words));
        assert!(is_named, "{words}: {}", detected.report);
        assert_eq!(
            (detected.failed.len(), &detected.versions),
            (1, before),
            "{words}"
        );
    };

    for (replaced, words) in [
        (packages.replace("7.0.0-1", "7.0.9-1"), "Hash Sum mismatch"),
        (packages[..packages.len() / 2].to_owned(), "unexpected size"),
    ] {
        vendor.publish("7.0", &[("amd64", &packages)]).unwrap();
        write(&packages_file, &replaced).unwrap();
        refused(&vendor, &before, words);
    }
    fs::remove_file(&packages_file).unwrap();
    refused(&vendor, &before, "404");

    vendor.publish("7.0", &[("amd64", &packages)]).unwrap();
    let signed = fs::read_to_string(&index).unwrap();
    for (replaced, words) in [
        (
            signed.replace("Suite: stable", "Suite: stabler"),
            "BADSIG|has been manipulated",
        ),
        (
            "Suite: stable\nSHA256:\n".to_owned(),
            "Clearsigned file isn't valid",
        ),
        (format!("SHA256:\n\n{signed}"), "Clearsigned file isn't valid"),
    ] {
        write(&index, &replaced).unwrap();
        refused(&vendor, &before, words);
    }

    for (fields, words) in [
        (
            format!("Date: {}\nValid-Until: {}", in_days(-9), in_days(-2)),
            "is expired",
        ),
        (format!("Date: {}", in_days(2)), "is not valid yet"),
        ("Label: x".to_owned(), "the signed index has no Date"),
    ] {
        vendor
            .publish_with("7.0", &[("amd64", &packages)], &fields)
            .unwrap();
        refused(&vendor, &before, words);
    }

    vendor.publish("7.0", &[("amd64", &packages)]).unwrap();
    let accepted = detect(&vendor.options, &before).unwrap().versions;
    assert_ne!(accepted, before);
    vendor
        .publish_with("7.0", &[("amd64", &packages)], &format!("Date: {}", in_days(-1)))
        .unwrap();
    refused(&vendor, &accepted, "somebody replays an old index");

    // The pinned key signed it, and the key that the server offers now is another one.
    write(&index, &signed).unwrap();
    let other = LocalVendor::new().unwrap();
    let good = fs::read_to_string(vendor.key()).unwrap();
    fs::copy(other.key(), vendor.key()).unwrap();
    refused(&vendor, &before, "NO_PUBKEY|Missing key");
    write(&vendor.key(), &good).unwrap();
    vendor.options.fingerprint = crate::vendor::VENDOR_FINGERPRINT.to_owned();
    refused(&vendor, &before, "GOODSIG|No good signature from required signer");
    fs::remove_file(vendor.key()).unwrap();
    let error = format!("{:#}", detect(&vendor.options, &before).unwrap_err());
    assert!(error.starts_with("cannot download the vendor's key"), "{error}");
}

/// A case of `updates.yaml`.
#[derive(Deserialize)]
struct Update {
    before: BTreeSet<Architecture>,
    index: BTreeMap<Architecture, Version>,
    result: String,
}

#[test]
fn an_index_with_less_than_before_changes_nothing() {
    let amd64 = versions(&[("7.0", "7.0.1")]).line(LINE).unwrap().clone();
    let updated = |entry: &Entry, packages| {
        let date = Timestamp::UNIX_EPOCH;
        update(LINE, entry, &Index { date, packages }).map(|(_, text)| text)
    };
    cases::check(include_str!("updates.yaml"), |case: Update| {
        let entry = Entry {
            architectures: case.before,
            ..amd64.clone()
        };
        let packages = case.index.into_iter().flat_map(|(architecture, version)| {
            let names = packages_of(LINE).into_iter();
            names.map(move |(name, _)| (architecture, name.to_owned(), version))
        });
        let text = updated(&entry, packages.collect()).unwrap_or_else(|error| error.to_string());
        assert!(text.starts_with(&case.result), "{text}");
    });
    let core = (Architecture::Amd64, CORE.to_owned(), "7.0.2".parse().unwrap());
    let error = updated(&amd64, BTreeSet::from([core])).unwrap_err().to_string();
    assert!(error.starts_with("7.0.2 is incomplete, there is no "), "{error}");
    assert!(error.contains("opennebula-fireedge, "), "{error}");
}
