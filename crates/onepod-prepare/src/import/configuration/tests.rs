//! From three versions of a file to the printed values.

use std::fs;

use super::*;

#[derive(serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    file: String,
    default: Option<String>,
    own: String,
    /// The files of this release.
    #[serde(default)]
    release: BTreeMap<String, String>,
    #[serde(default)]
    given: Vec<PathBuf>,
    values: Value,
    /// A part of each comment.
    #[serde(default)]
    comments: Vec<String>,
}

fn printed(case: &Case, own: &[u8]) -> String {
    let root = tempfile::tempdir().unwrap();
    let [old, defaults, release] = &["old", "defaults", "release"].map(|name| root.path().join(name));
    let mut files = vec![(old.join(&case.file), own)];
    files.extend(
        case.default
            .as_ref()
            .map(|text| (defaults.join(&case.file), text.as_bytes())),
    );
    files.extend(
        case.release
            .iter()
            .map(|(path, text)| (release.join(path), text.as_bytes())),
    );
    for (path, content) in files {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }
    let machine = &Machine::read(root.path(), Some(old)).unwrap();
    Comparison {
        old,
        defaults,
        release,
        drivers: root.path(),
        given: case.given.clone(),
        machine,
    }
    .changes()
    .unwrap()
    .to_string()
}

#[test]
fn the_operators_changes_arrive_however_the_files_were_saved() {
    cases::check(include_str!("changes.yaml"), |case: Case| {
        let text = printed(&case, case.own.as_bytes());
        assert_eq!(onepod_render::read_yaml(&text).unwrap(), case.values, "{text}");
        let comments: Vec<_> = text.lines().filter(|line| line.starts_with('#')).collect();
        assert_eq!(comments.len(), case.comments.len(), "{text}");
        for (comment, part) in comments.iter().zip(&case.comments) {
            assert!(comment.contains(part), "{part}: {text}");
        }
        assert!(!text.contains("hunter2"), "{text}");
        for (way, bytes) in scratch::ways(&format!("{}\n", case.own.trim_end())) {
            // A whole file keeps its blank lines and spaces.
            let other = printed(&case, &bytes);
            assert!(
                other.split_whitespace().eq(text.split_whitespace()),
                "{way}: {other}"
            );
        }
    });
}
