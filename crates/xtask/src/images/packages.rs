//! The origin of the image's `OpenNebula` packages: the repository of `--repository`, the vendor's if it answers, or else the simulated
//! packages of this workspace.

use std::fs;

use anyhow::{Context as _, Result};

use super::front_end::simulator;
use crate::apt_repository::Repository;
use crate::digest::Inputs;
use crate::files;
use crate::machine::requirements::Distribution;
use crate::repo::Repo;
use crate::sh::{cmd, curl};
use crate::tools::RESTIC;
use crate::vendor::{SUITE, VENDOR, vendor_key};

/// In seconds. Without an answer, the simulated packages are used.
const ANSWER_TIMEOUT: &str = "5";

/// The oldest line that `onepod import` supports.
const OLD_LINE: &str = "6.10";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Origin {
    /// An apt repository.
    Repository(Repository),
    /// tests/onesim.
    Simulated,
}

impl Origin {
    /// For an image on the machine's own distribution.
    pub(crate) fn choose(repo: &Repo) -> Self {
        Self::choose_for(repo, &vendor(&repo.release, &Distribution::read()))
    }

    /// For an image on the base that the Dockerfile names.
    pub(crate) fn for_published_base(repo: &Repo) -> Self {
        Self::choose_for(repo, &format!("{VENDOR}/{}/Ubuntu/24.04", repo.release))
    }

    fn choose_for(repo: &Repo, vendor: &str) -> Self {
        if let Some(named) = &repo.repository {
            return Self::Repository(named.clone());
        }
        reachable(vendor).map_or(Self::Simulated, Self::Repository)
    }
}

/// The packages of the cloud that moves in: those of `ONE_OLD_REPOSITORY`, or else the vendor's if they can be reached.
pub(super) fn old_repository() -> Option<Repository> {
    let read = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
    match read("ONE_OLD_REPOSITORY") {
        Some(address) => Some(Repository {
            address,
            key: read("ONE_OLD_REPOSITORY_KEY").unwrap_or_else(vendor_key),
        }),
        None => reachable(&vendor(OLD_LINE, &Distribution::read())),
    }
}

fn reachable(vendor: &str) -> Option<Repository> {
    let release = format!("{vendor}/dists/{SUITE}/Release");
    curl()
        .args(["--max-time", ANSWER_TIMEOUT, &release])
        .succeeds()
        .then(|| Repository {
            address: vendor.to_owned(),
            key: vendor_key(),
        })
}

/// The address of the vendor's repository for a distribution.
fn vendor(release: &str, distribution: &Distribution) -> String {
    let name = if distribution.id == "ubuntu" {
        "Ubuntu"
    } else {
        "Debian"
    };
    format!("{VENDOR}/{release}/{name}/{}", distribution.version)
}

/// Packages that an image can be built with.
#[derive(Debug)]
pub(crate) struct Source {
    /// Where this machine reads the packages.
    pub(crate) repository: Repository,
    is_simulated: bool,
    /// A digest of the packages.
    pub(crate) number: String,
}

impl Source {
    /// Reads the index of a repository, or makes the simulated packages unless they exist.
    pub(crate) fn prepare(repo: &Repo, origin: &Origin) -> Result<Self> {
        if let Origin::Repository(repository) = origin {
            // The index has the checksums of all packages.
            let number = Inputs::default()
                .word(&repository.address)
                .word(&repository.key)
                .word(&repository.index()?)
                .number();
            return Ok(Self {
                repository: repository.clone(),
                is_simulated: false,
                number,
            });
        }
        let program = simulator(repo)?;
        let restic = RESTIC.install(repo)?;
        let number = Inputs::default()
            .word(&repo.release)
            .word(RESTIC.version)
            .path(&program)?
            .number();
        let parent = repo.state.join("packages").join(&repo.release);
        let dir = parent.join(&number);
        if !dir.is_dir() {
            files::remove_folder(&parent)?;
            let unfinished = parent.join("unfinished");
            files::empty_folder(&unfinished)?;
            cmd(&program)
                .args(["package", "--release", &repo.release, "--out"])
                .arg(&unfinished)
                .arg("--restic")
                .arg(restic)
                .run(&repo.log("packages"))?;
            fs::rename(&unfinished, &dir).context(".state/packages")?;
        }
        Ok(Self {
            repository: Repository {
                address: format!("file://{}/repo/{}/Ubuntu/24.04", dir.display(), repo.release),
                key: format!("{}/repo/repo2.key", dir.display()),
            },
            is_simulated: true,
            number,
        })
    }

    /// The name in the store for an image with these packages.
    pub(crate) fn image(&self, release: &str) -> String {
        let kind = if self.is_simulated { "-simulated" } else { "" };
        format!("opennebula{kind}-{release}")
    }

    /// The options of `docker build` or `buildah bud` that select these packages and their release.
    pub(crate) fn build_options(&self, repo: &Repo) -> Result<Vec<String>> {
        let mut options = build_options(repo, &self.repository)?;
        options.push(format!("--build-arg=ONE_REPOSITORY_DIGEST={}", self.number));
        Ok(options)
    }
}

pub(super) fn build_options(repo: &Repo, repository: &Repository) -> Result<Vec<String>> {
    let mut options = repository.build_options(&repo.state.join("key"))?;
    options.push(format!("--build-arg=ONE_VERSION={}", repo.release));
    Ok(options)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_changed_index_empties_the_build_cache() {
        let dir = tempfile::tempdir().unwrap();
        let index = dir.path().join("dists/stable/InRelease");
        files::write(&index, "").unwrap();
        let address = crate::serve::serve(dir.path()).unwrap();
        let origin = Origin::Repository(Repository {
            address: format!("http://{address}"),
            key: vendor_key(),
        });
        let repo = Repo::find().unwrap();
        let options = |text| {
            files::write(&index, text).unwrap();
            Source::prepare(&repo, &origin)
                .unwrap()
                .build_options(&repo)
                .unwrap()
        };
        assert_eq!(options("first"), options("first"));
        assert_ne!(options("first"), options("second"));
    }

    #[test]
    fn finds_the_repository_of_a_distribution() {
        let distribution = |id: &str, version: &str| Distribution {
            id: id.to_owned(),
            version: version.to_owned(),
            ..Distribution::default()
        };
        assert_eq!(
            vendor("7.0.0", &distribution("ubuntu", "24.04")),
            "https://downloads.opennebula.io/repo/7.0.0/Ubuntu/24.04"
        );
        assert_eq!(
            vendor("7.0.0", &distribution("debian", "12")),
            "https://downloads.opennebula.io/repo/7.0.0/Debian/12"
        );
    }
}
