//! `image`: builds the images of the offline cluster, checks the front-end's image, and reports on it.

use std::process::ExitCode;

use anyhow::{Result, bail};

use crate::commands::packages::Packages;
use crate::commands::suite;
use crate::images::{self, Unpacked};
use crate::lock::Lock;
use crate::nextest::{Missing, Suite};
use crate::progress::{self, Counts, Progress};
use crate::repo::{Profile, Repo};
use crate::versions::Versions;

mod bake;
mod report;

#[derive(Debug, Clone, PartialEq, Eq, clap::Subcommand)]
pub(crate) enum Image {
    /// Build the images of the offline cluster (the default)
    Build(Packages),
    /// Build the image of each release line, or of a repository, and check what every published image guarantees
    Contract(Packages),
    /// Build the same image twice without a cache, and compare the layers
    Reproduce(Packages),
    /// Print a file for `docker buildx bake`, with a target for each line of versions.json or for one release
    Bake(bake::Bake),
    /// Print the image's name without a tag
    Name,
    /// Measure the image's layers and packages, and rewrite the tables of docs/image.md
    Report(Packages),
}

pub(crate) fn run(repo: &Repo, what: Image) -> Result<ExitCode> {
    let mut progress = Progress::start();
    let mut set_up = |packages: &Packages| -> Result<Repo> {
        let repo = packages.of(repo)?;
        suite::prepare_machine(&repo, &mut progress)?;
        Ok(repo.optimized())
    };
    match what {
        Image::Bake(bake) => bake.print(repo)?,
        Image::Name => progress::say(&images::repository(&repo.root)?),
        Image::Build(packages) => drop(images::build(&set_up(&packages)?, &mut progress)?),
        Image::Report(packages) => report::write(&set_up(&packages)?, &mut progress)?,
        Image::Contract(packages) => {
            let repo = &set_up(&packages)?;
            contract_of_release(repo, &mut progress);
            contract_of_other_lines(repo, &mut progress);
            return Ok(progress.finish());
        }
        Image::Reproduce(packages) => {
            reproduce(&set_up(&packages)?, &mut progress);
            return Ok(progress.finish());
        }
    }
    Ok(ExitCode::SUCCESS)
}

pub(crate) fn contract_of_other_lines(repo: &Repo, progress: &mut Progress) {
    // A repository has only the release that is tested already.
    if repo.repository.is_some() {
        return;
    }
    let versions = match Versions::read(&repo.versions()) {
        Ok(versions) => versions,
        Err(error) => {
            return progress.give_up(&error, "contract of the images", "versions.json cannot be read");
        }
    };
    for (_, entry) in versions.lines() {
        let release = entry.version.to_string();
        if release != repo.release {
            contract_of_release(&repo.of_release(&release), progress);
        }
    }
}

fn contract_of_release(repo: &Repo, progress: &mut Progress) {
    suite::test_image(repo, &contract_step(repo), progress, |image| check(repo, image));
}

pub(crate) fn contract_step(repo: &Repo) -> String {
    format!("contract of the image {}", repo.release)
}

pub(crate) fn check(repo: &Repo, image: &Unpacked) -> Result<Counts> {
    let _lock = Lock::take(repo, "faults")?;
    let name = format!("contract-{}", repo.release);
    let report = repo.logs().join(format!("{name}.md"));
    let environment = [
        ("TEST_IMAGE", image.rootfs.as_os_str()),
        ("TEST_REPORT", report.as_os_str()),
    ];
    let missing = (repo.profile != Profile::Published).then(|| Missing {
        what: "the optimized onepod: `cargo xtask image contract` builds it".to_owned(),
        tests: "test(scanners_see_the_crates_of_onepod)",
    });
    let suite = Suite {
        missing: missing.as_slice(),
        profile: "image",
        log: &name,
        environment: &environment,
        ..Suite::default()
    };
    suite.run(repo)
}

/// Checks that two builds from the same inputs have the same layers.
pub(crate) fn reproduce(repo: &Repo, progress: &mut Progress) {
    let layers = images::built_twice(repo, progress);
    progress.check("identical layers", || {
        let [first, second] = layers?;
        for (one, other) in first.iter().zip(&second) {
            let verdict = if one.digest == other.digest {
                "equal"
            } else {
                "DIFFERENT"
            };
            progress::aside(&format!("        {verdict}: {} {}", one.digest, one.made_by));
        }
        if first.is_empty() || first != second {
            bail!("the layers differ: image/install.sh must not depend on the time or on random values")
        }
        Ok(())
    });
}
