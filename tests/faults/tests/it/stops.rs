//! SIGTERM while the pod starts.

use support::leaks::files_below;

use crate::prelude::*;

/// SIGTERM during each stage, on an empty volume and database and on used ones, and while the pod waits for the database: it exits
/// with 0, and the next start is complete.
#[fault]
fn sigterm_during_every_stage(bed: &mut TestBed) -> Result<()> {
    let stages = stages(bed)?;
    for stage in &stages {
        bed.database.clear()?;
        bed.pod.replace_volume()?;
        stop_after(bed, stage).with_context(|| format!("first start, after \"{stage}\""))?;
    }
    bed.pod.replace_empty_dirs()?;
    bed.create_stopped().context("the start after the first starts")?;
    for stage in &stages {
        stop_after(bed, stage).with_context(|| format!("later start, after \"{stage}\""))?;
    }
    bed.database.kill();
    let mut front_end = bed.start()?;
    front_end.wait_unready(&["opennebula-mariadb"])?;
    front_end.stop().context("while it waits for the database")?;
    bed.database.start()?;
    let _front_end = bed.start_again()?;
    for file in files_below(&bed.pod.volume()) {
        ensure!(
            !file.display().to_string().contains("/.onepod-"),
            "{} is incomplete",
            file.display()
        );
    }
    Ok(())
}

/// The log lines after which a stage begins: the first one, and the end of each stage.
fn stages(bed: &mut TestBed) -> Result<Vec<String>> {
    let mut front_end = bed.start_services()?;
    let status = front_end.status()?;
    let stages = status["stages"].as_array().context("/status has no stages")?;
    let names = stages.iter().filter_map(|stage| stage["name"].as_str());
    let lines: Vec<_> = ["onepod".to_owned()]
        .into_iter()
        .chain(names.map(|name| format!("{name}: done")))
        .collect();
    ensure!(lines.len() >= 6, "/status has only {}", lines.join(", "));
    front_end.stop()?;
    Ok(lines)
}

fn stop_after(bed: &mut TestBed, line: &str) -> Result<()> {
    bed.pod.replace_empty_dirs()?;
    let mut front_end = bed.start()?;
    front_end.wait_output(line)?;
    front_end.stop()
}
