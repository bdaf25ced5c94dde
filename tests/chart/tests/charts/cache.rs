//! Keeps Helm's answers in `TEST_CACHE` or `target/tmp` until the chart changes. Nearly all the time of these tests is Helm's, and many of them
//! render the same values. Every test still checks the answer in every run.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::Duration;

use chart_tests::helm::{self, Error, Helm};
use chart_tests::released;
use serde_json::Value;
use sha2::{Digest as _, Sha256};

/// The folder for the chart's content at the start of the test. Those for other contents are removed after a day: another
/// checkout may use them.
static FOLDER: LazyLock<PathBuf> = LazyLock::new(|| {
    let folder = folder_of_chart();
    fs::create_dir_all(&folder).unwrap();
    for other in fs::read_dir(folder.parent().unwrap()).unwrap().flatten() {
        let age = other
            .metadata()
            .ok()
            .and_then(|other| other.modified().ok()?.elapsed().ok());
        if other.path() != folder && age.is_some_and(|age| age > Duration::from_hours(24)) {
            // Another test may be removing it too.
            drop(fs::remove_dir_all(other.path()));
        }
    }
    folder
});

/// The chart of the repository as it would be released, which renders without values.
pub(crate) fn released_chart() -> PathBuf {
    let name = hex(&Sha256::digest(include_str!("../../src/released.rs")));
    let chart = FOLDER.join(name).join("opennebula");
    if !chart.exists() {
        let copy = tempfile::tempdir_in(&*FOLDER).unwrap();
        released::copy_chart(&copy.path().join("opennebula")).unwrap();
        // Another test may have been faster.
        let renamed = fs::rename(copy.path(), chart.parent().unwrap());
        assert!(chart.exists(), "{renamed:?}");
    }
    chart
}

/// [`Helm::template`] for [`released_chart`].
pub(crate) fn template(helm: &Helm, release: &str, values: &Value) -> Result<String, Error> {
    let program = fs::metadata(helm.program()).ok();
    let build = program.map(|program| (program.len(), program.modified().unwrap()));
    let mut settings: Vec<_> = std::env::vars_os().collect();
    settings.retain(|(name, _)| name.as_encoded_bytes().starts_with(b"HELM_"));
    // helm.rs has the arguments.
    let caller = include_str!("../../src/helm.rs");
    let chart = released_chart();
    let key = format!(
        "{:?} {build:?} {settings:?} {caller} {} {release} {values}",
        helm.program(),
        chart.display()
    );
    let path = FOLDER.join(hex(&Sha256::digest(key)));

    // Tests are processes. One renders, and the others wait for its answer.
    let lock = File::options().create(true).append(true).open(&path).unwrap();
    lock.lock().unwrap();
    let kept = serde_json::from_slice::<Result<String, String>>(&fs::read(&path).unwrap());
    if let Ok(answer) = kept {
        return answer.map_err(Error::Refused);
    }
    let answer = match helm.template(&chart, release, values) {
        Ok(manifests) => Ok(manifests),
        // A Helm that was killed has not answered.
        Err(Error::Refused(message)) if message.contains("Error: ") => Err(message),
        Err(error) => return Err(error),
    };
    if build.is_some() && folder_of_chart() == *FOLDER {
        fs::write(&path, serde_json::to_string(&answer).unwrap()).unwrap();
    }
    answer.map_err(Error::Refused)
}

fn folder_of_chart() -> PathBuf {
    let cache = std::env::var_os("TEST_CACHE").unwrap_or(env!("CARGO_TARGET_TMPDIR").into());
    Path::new(&cache)
        .join("renders")
        .join(digest(&helm::opennebula()))
}

/// Of a file's content, or of the names and contents in a folder.
fn digest(path: &Path) -> String {
    if !path.is_dir() {
        return hex(&Sha256::digest(fs::read(path).unwrap()));
    }
    let entries = fs::read_dir(path).unwrap().map(Result::unwrap);
    let mut entries: Vec<_> = entries
        .map(|entry| (entry.file_name(), digest(&entry.path())))
        .collect();
    entries.sort();
    hex(&Sha256::digest(format!("{entries:?}")))
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[test]
fn the_digest_changes_with_a_name_or_a_content() {
    let chart = crate::defaults::chart_with_fixed_versions();
    let templates = chart.path().join("charts/mariadb/templates");
    let first = digest(chart.path());
    fs::write(templates.join("pvc.yaml"), "changed").unwrap();
    let second = digest(chart.path());
    assert_ne!(first, second);
    fs::rename(templates.join("pvc.yaml"), templates.join("pvc.yml")).unwrap();
    assert_ne!(second, digest(chart.path()));
}
