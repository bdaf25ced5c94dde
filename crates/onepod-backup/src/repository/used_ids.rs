//! Keeps the counters of ids in the repository, which is all that remains when the database and the volume are lost.
//!
//! Each backup has the counters as a tag. A skip of ids gets a snapshot of its own, which the next backup makes obsolete.

use std::io::Write as _;
use std::time::Duration;

use onepod_database::counters::{self, Counters};
use onepod_database::federation::Membership;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_os::process::tool::{Tools, pipe};
use onepod_settings::Settings;
use tokio::time::timeout;

use crate::installation::Installation;
use crate::repository::restic::{Restic, Snapshot};
use crate::{cloud_id, configured, own_key};

/// The restic tag of the snapshots that record a skip.
pub(crate) const SKIP_TAG: &str = "opennebula-ids";

/// How long a repository that is locked or does not answer delays a start.
const TIMEOUT: Duration = Duration::from_secs(15);

/// The zones of a federation have the same key, and may share a repository.
pub(crate) async fn tag_name(settings: &Settings, paths: &Paths) -> Result<String, BoxError> {
    let zone = Membership::read(settings, paths)
        .await?
        .map_or(0, |zone| zone.zone_id);
    Ok(tag_of_zone(zone))
}

fn tag_of_zone(zone: i32) -> String {
    format!("ids-of-zone-{zone}")
}

/// The tag with the database's present counters.
pub(crate) async fn tag(settings: &Settings, paths: &Paths) -> Result<String, BoxError> {
    let counters = counters::read(settings, paths).await?;
    let entries: Vec<String> = counters
        .iter()
        .map(|(pool, last)| format!("{pool}:{last}"))
        .collect();
    Ok(format!(
        "{}={}",
        tag_name(settings, paths).await?,
        entries.join("/")
    ))
}

/// The highest counters in the tags with this name.
pub(crate) fn highest(snapshots: &[Snapshot], name: &str) -> Counters {
    let mut highest = Counters::new();
    let tags = snapshots.iter().filter_map(|snapshot| snapshot.tag(name));
    for entry in tags.flat_map(|tag| tag.split('/')) {
        if let Some((pool, Ok(last))) = entry.split_once(':').map(|(pool, last)| (pool, last.parse())) {
            counters::include(&mut highest, pool, last);
        }
    }
    highest
}

/// Makes the start of an empty cloud examine the hosts, and skip the ids that any backup with this installation's name has used. A repository
/// that cannot be read leaves the gap that follows each setback.
pub async fn prepare_empty_start(
    installation: &mut Installation,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
) {
    installation.note_setback();
    let (Some(backup), Some(name)) = (settings.backup(), settings.installation_name()) else {
        return;
    };
    let read = async {
        let restic = Restic::new(backup, paths, tools)?;
        restic.try_snapshots(&format!("name={name}"), TIMEOUT).await
    };
    match read.await {
        Ok(snapshots) => {
            for (pool, last) in highest(&snapshots.unwrap_or_default(), &tag_of_zone(0)) {
                counters::include(&mut installation.replaced_counters, &pool, last);
            }
        }
        Err(error) => tracing::warn!("ids: those of the earlier cloud are unknown: {error}"),
    }
}

/// Records the database's counters without a backup.
pub async fn record_skip(
    installation: &Installation,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
) -> Result<(), BoxError> {
    let restic = Restic::new(configured(settings)?, paths, tools)?;
    let cloud = cloud_id(own_key(settings, paths)?.ok_or("there is no one_key")?.expose());
    let counters = tag(settings, paths).await?;
    let tags = format!(
        "{SKIP_TAG},cloud={cloud},installation={},{counters}",
        installation.id
    );
    // restic refuses an empty input. The text fits into the pipe's buffer.
    let (output, input) = pipe()?;
    std::fs::File::from(input).write_all(counters.as_bytes())?;
    let late = |_| format!("it is locked, or has not answered within {} s", TIMEOUT.as_secs());
    timeout(TIMEOUT, restic.save_stream("ids", &tags, output, &|_| {}))
        .await
        .map_err(late)??;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_tags_of_2931480f() {
        reads_the_tags(include_str!(
            "../../../onepod/tests/data/stored/2931480f/recovery/snapshots.json"
        ));
    }

    #[test]
    fn reads_the_tags_of_4469da95() {
        reads_the_tags(include_str!(
            "../../../onepod/tests/data/stored/4469da95/recovery/snapshots.json"
        ));
    }

    fn reads_the_tags(snapshots: &str) {
        let mut snapshots: Vec<Snapshot> = serde_json::from_str(snapshots).unwrap();
        assert_eq!(highest(&snapshots, "ids-of-zone-0")["vm_pool"], 4);
        snapshots.retain(|snapshot| !snapshot.has_tag(SKIP_TAG));
        assert_eq!(highest(&snapshots, "ids-of-zone-0")["vm_pool"], 3);
    }
}
