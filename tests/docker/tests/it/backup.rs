//! Backups of a single container to a directory.

use anyhow::{Result, ensure};
use attributes::docker;
use support::text::expect;

use crate::engine::{Engine, log_in};
use crate::{docker, pages};

#[docker]
fn backup_drill_and_restore(engine: &Engine) -> Result<()> {
    engine.build()?;
    engine.run(pages::BACK_UP)?;
    let session = log_in(&engine.run(pages::HELP_OF_STATUS)?)?;
    engine.sh("docker rm --force opennebula && docker volume rm one")?;
    engine.run(pages::HELP_OF_DRILL)?;
    engine.run(pages::RESTORE)?;
    ensure!(log_in(&engine.run(pages::HELP_OF_STATUS)?)? == session);

    // A cloud that exists must start all the same.
    let start = pages::BACK_UP.text()?.replace("volume one:", "volume restored:");
    engine.sh("docker rm --force opennebula")?;
    engine.sh("docker run --rm --user 0 -v backup:/backup --entrypoint chown localhost/opennebula 0:0 /backup/snapshots")?;
    let (start, _) = start.split_once("\ndocker exec").unwrap_or_default();
    engine.sh(start)?;
    engine.run(pages::HELP_OF_PROBE)?;
    let status = engine.sh("docker exec opennebula onepod status")?;
    expect(
        &status,
        &["no backup can be made: cannot write in /backup/snapshots"],
    )
}

#[docker]
fn a_new_cloud_needs_a_writable_repository(engine: &Engine) -> Result<()> {
    engine.build()?;
    for (mount, advice) in [
        (
            "-v \"$PWD/../of-root:/backup\"",
            "on the host, run `chown -R 9869:9869`",
        ),
        ("-v backup:/backup:ro", "/backup is mounted read-only"),
        ("", "/backup belongs to the container"),
    ] {
        let settings = "-e ONEPOD_BACKUP_REPOSITORY=/backup -e ONEPOD_BACKUP_PASSWORD=long-enough-for-a-test";
        engine.refused(
            &format!("timeout 60 docker run --rm {mount} {settings} localhost/opennebula"),
            &[
                "ERROR",
                "no backup can be made",
                advice,
                "ONEPOD_BACKUP_REPOSITORY",
            ],
        )?;
    }
    Ok(())
}
