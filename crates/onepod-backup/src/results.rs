//! Results of drills. They are kept in the repository, where the pod of a drill writes them and the front-end reads them.

use std::io::Write as _;

use onepod_os::files::versioned;
use onepod_os::process::tool::pipe;
use onepod_status::DrillView;

use super::BackupError;
use super::restic::{Restic, Snapshot};

/// The tag of results.
pub(super) const TAG: &str = "opennebula-drill";

const FILE: &str = "drill.json";

/// How many results are kept.
const KEPT: usize = 20;

/// Adds the result of a drill of the installation with this name.
pub async fn add(
    restic: &Restic<'_>,
    cloud: &str,
    name: Option<&str>,
    result: &DrillView,
) -> Result<(), BackupError> {
    let (output, input) = pipe()?;
    // A pipe takes 64 KiB without a reader, and the texts in a result are limited.
    std::fs::File::from(input).write_all(versioned::to_json(result)?.as_bytes())?;
    restic.unlock().await?;
    let named = name.map(|name| format!(",name={name}"));
    let tags = format!("{TAG},cloud={cloud}{}", named.unwrap_or_default());
    restic.save_stream(FILE, &tags, output, &|_| {}).await?;
    let results = restic.snapshots(&[&tags]).await?;
    let old = of(&results, name).rev().skip(KEPT);
    restic
        .forget(&old.map(|result| result.id.clone()).collect::<Vec<_>>())
        .await
}

/// The last result among the snapshots of a cloud, if there was a drill.
pub(super) async fn last(
    restic: &Restic<'_>,
    snapshots: &[Snapshot],
    name: Option<&str>,
) -> Result<Option<DrillView>, BackupError> {
    let Some(newest) = of(snapshots, name).next_back() else {
        return Ok(None);
    };
    let text = restic.read(&newest.id, &format!("/{FILE}")).await?;
    Ok(Some(versioned::parse(text.as_bytes())?))
}

/// The results with this name or with none.
fn of<'a>(snapshots: &'a [Snapshot], name: Option<&'a str>) -> impl DoubleEndedIterator<Item = &'a Snapshot> {
    let results = snapshots.iter().filter(|snapshot| snapshot.has_tag(TAG));
    results.filter(move |result| result.tag("name").is_none_or(|found| Some(found) == name))
}
