//! Stores the results of drills, which are test restores in a separate pod. The results are kept in the
//! backup repository, because both the drill's pod and the front-end can reach the repository.

use std::io::Write as _;

use onepod_os::files::versioned;
use onepod_os::process::tool::pipe;
use onepod_status::DrillView;

use crate::BackupError;
use crate::repository::restic::{Restic, Snapshot};

/// The restic tag of the snapshots that contain the result of a drill (a test restore).
pub(crate) const TAG: &str = "opennebula-drill";

const FILE: &str = "drill.json";

/// How many results of test restores are kept for each place where a cloud runs, such as a namespace and Helm
/// release. Older results are removed.
const KEPT: usize = 20;

/// Saves the result of a test restore in the repository, and removes the oldest results. `name` says where
/// the tested cloud runs, such as its namespace and Helm release.
pub async fn add(
    restic: &Restic<'_>,
    cloud: &str,
    name: Option<&str>,
    result: &DrillView,
) -> Result<(), BackupError> {
    let (output, input) = pipe()?;
    // This write cannot block although nobody reads yet: a pipe buffers 64 KiB, and a result is smaller.
    std::fs::File::from(input).write_all(versioned::to_json(result)?.as_bytes())?;
    restic.unlock().await?;
    let named = name.map(|name| format!(",name={name}"));
    let tags = format!("{TAG},cloud={cloud}{}", named.unwrap_or_default());
    restic.save_stream(FILE, &tags, output, &|_| {}).await?;
    let results = restic.snapshots(&[&tags]).await?;
    let old = of(&results, name).rev().skip(KEPT);
    // A backup that runs meanwhile has a lock on the repository.
    if let Err(error) = restic
        .forget(&old.map(|result| result.id.clone()).collect::<Vec<_>>())
        .await
    {
        tracing::warn!("drill: cannot remove old results, the next drill tries again: {error}");
    }
    Ok(())
}

/// Reads the newest result of a test restore among the `snapshots` of a cloud, if one has run.
pub(crate) async fn last(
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

/// The snapshots with results of test restores whose tag `name` has the given value, or is missing.
fn of<'a>(snapshots: &'a [Snapshot], name: Option<&'a str>) -> impl DoubleEndedIterator<Item = &'a Snapshot> {
    let results = snapshots.iter().filter(|snapshot| snapshot.has_tag(TAG));
    results.filter(move |result| result.tag("name").is_none_or(|found| Some(found) == name))
}
