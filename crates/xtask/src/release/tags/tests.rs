use proptest::prelude::*;
use serde::Deserialize;

use super::*;
use crate::registry::tests::digest;

fn version(text: &str) -> Version {
    text.parse().unwrap()
}

fn target(image: &str, release: Option<&str>) -> Target {
    Target {
        digest: digest(image),
        release: release.map(version),
    }
}

/// The changes for an image of 7.0.1.
fn changes_for(image: &str, default: &str, published: &Published, replaceable: &[(&str, &str)]) -> String {
    let replaceable = replaceable
        .iter()
        .map(|(tag, image)| ((*tag).to_owned(), digest(image)))
        .collect();
    let changes = changes(
        version("7.0.1"),
        &digest(image),
        version(default),
        published,
        &replaceable,
    );
    let lines: Vec<String> = changes.unwrap().iter().map(ToString::to_string).collect();
    lines.join("; ")
}

/// A case of `changes.yaml`.
#[derive(Deserialize)]
struct Promotion {
    image: String,
    default_release: String,
    #[serde(default)]
    builds: Vec<String>,
    release_tag: Option<String>,
    latest: Option<Latest>,
    changes: Vec<String>,
}

#[derive(Deserialize)]
struct Latest {
    image: String,
    release: String,
}

#[test]
fn tags_follow_the_rules() {
    cases::check(include_str!("changes.yaml"), |case: Promotion| {
        let published = Published {
            builds: (1..).zip(case.builds.iter().map(|image| digest(image))).collect(),
            release: case.release_tag.map(|image| target(&image, Some("7.0.1"))),
            latest: case
                .latest
                .map(|latest| target(&latest.image, Some(&latest.release))),
        };
        assert_eq!(
            changes_for(&case.image, &case.default_release, &published, &[]),
            case.changes.join("; ")
        );
    });
}

#[test]
fn build_numbers_are_never_reused() {
    let mut gaps = Published::default();
    gaps.builds.insert(10, digest("d"));
    assert!(changes_for("e", "7.0.1", &gaps, &[]).starts_with("7.0.1-r11: set"));
}

#[test]
fn foreign_images_are_only_replaced_by_their_digest() {
    let foreign = Published {
        release: Some(target("supervisord", None)),
        latest: Some(target("supervisord", None)),
        ..Published::default()
    };
    assert_eq!(
        changes_for("a", "7.0.1", &foreign, &[]),
        "7.0.1-r1: set; 7.0.1: not replaced, it points to a foreign image; latest: not replaced, it points to a foreign image"
    );
    assert_eq!(
        changes_for(
            "a",
            "7.0.1",
            &foreign,
            &[("latest", "supervisord"), ("7.0.1", "another")]
        ),
        "7.0.1-r1: set; 7.0.1: not replaced, it points to a foreign image; latest: set"
    );
    // A tag that the rules do not move needs no decision.
    assert_eq!(
        changes_for("a", "7.2.0", &foreign, &[("7.0.1", "supervisord")]),
        "7.0.1-r1: set; 7.0.1: set; latest: not moved, the default line's release is 7.2.0"
    );
}

#[test]
fn refuses_pre_releases() {
    let refused = changes(
        version("7.0.80"),
        &digest("a"),
        version("7.0.1"),
        &Published::default(),
        &Replaceable::new(),
    );
    assert_eq!(
        refused.unwrap_err().to_string(),
        "7.0.80 is a pre-release, which is never published"
    );
}

#[test]
fn only_canonical_tags_are_builds() {
    for tag in [
        "7.0.0",
        "latest",
        "7.0",
        "v7.0.0-r1",
        "7.0.0-r0",
        "7.0.0-r01",
        "7.0.0-r",
        "7.0.0-r+1",
        "7.0.0-rc1",
        "7.0.0-r1-r2",
        "7.0.0.0-r1",
        "candidate-7.0.0",
        "sha256-abc.sig",
    ] {
        assert!(tag.parse::<Build>().is_err(), "{tag}");
    }
    for tag in ["7.10.0-r12", "7.0.0.1-r1"] {
        assert_eq!(tag.parse::<Build>().unwrap().to_string(), tag);
    }
}

proptest! {
    #[test]
    fn builds_are_immutable_and_latest_never_moves_back(
        history in prop::collection::vec((0..3_u32, 0..4_u32, 0..12_usize), 1..30),
        interrupted in 0..30_usize,
    ) {
        let mut tags: BTreeMap<String, (Digest, Version)> = BTreeMap::new();
        let mut default = version("7.0.0");
        for (step, (minor, patch, which)) in history.into_iter().enumerate() {
            let release = version(&format!("7.{minor}.{patch}"));
            // The vendor publishes, or the default line changes either way.
            if which % 3 == 0 {
                default = release;
            }
            let image = digest(&format!("{release} {which}"));
            let target = |tag: &str| {
                let (digest, release) = tags.get(tag)?;
                Some(Target { digest: digest.clone(), release: Some(*release) })
            };
            let of_release = |(tag, (digest, _)): (&String, &(Digest, Version))| {
                let build = tag.parse::<Build>().ok().filter(|build| build.release == release)?;
                Some((build.number, digest.clone()))
            };
            let published = Published {
                builds: tags.iter().filter_map(of_release).collect(),
                release: target(&release.to_string()),
                latest: target(LATEST),
            };
            let changes = changes(release, &image, default, &published, &Replaceable::new()).unwrap();
            let before = tags.clone();
            for change in changes.iter().take(if step == interrupted { 1 } else { 3 }) {
                prop_assert_ne!(&change.action, &Action::Foreign);
                if change.action == Action::Set {
                    tags.insert(change.tag.clone(), (image.clone(), release));
                }
            }
            for (tag, (digest, _)) in before.iter().filter(|(tag, _)| tag.parse::<Build>().is_ok()) {
                prop_assert_eq!(tags.get(tag).map(|(digest, _)| digest), Some(digest), "{} was moved", tag);
            }
            let latest = |tags: &BTreeMap<String, (Digest, Version)>| tags.get(LATEST).map(|(_, release)| *release);
            prop_assert!(latest(&tags) >= latest(&before));
        }
    }
}
