//! The folders and the `OpenNebula` release that xtask works with.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

use crate::apt_repository::Repository;
use crate::sh::{Cmd, cmd};
use crate::versions::Versions;

const VERSIONS: &str = "versions.json";

/// How onepod is compiled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Profile {
    /// As in published images, with the list of its crates for scanners.
    Published,
    /// Without optimization, which takes a fraction of the time.
    Development,
}

#[derive(Debug, Clone)]
pub(crate) struct Repo {
    /// The checkout.
    pub(crate) root: PathBuf,
    /// Files of this checkout, which `down` removes.
    pub(crate) state: PathBuf,
    /// Files for all checkouts that take long to build. `down` keeps them.
    pub(crate) cache: PathBuf,
    /// The `OpenNebula` release: by default that of the default line in versions.json.
    pub(crate) release: String,
    /// The repository of `--repository`.
    pub(crate) repository: Option<Repository>,
    /// How the onepod of images is compiled.
    pub(crate) profile: Profile,
}

impl Repo {
    /// The checkout that this program was compiled in.
    pub(crate) fn find() -> Result<Self> {
        let root = Path::new(env!("CARGO_MANIFEST_DIR"))
            .join("../..")
            .canonicalize()
            .context(
                "cannot find the checkout that xtask was compiled in: run `cargo xtask` in the current one",
            )?;
        let cache = match std::env::var_os("XDG_CACHE_HOME") {
            Some(dir) if !dir.is_empty() => PathBuf::from(dir),
            _ => PathBuf::from(std::env::var_os("HOME").context("HOME is not set")?).join(".cache"),
        };
        let release = Versions::read(&root.join(VERSIONS))?.default_release()?;
        Ok(Self {
            state: root.join(".state"),
            cache: cache.join("opennebula-kubernetes"),
            release: release.to_string(),
            repository: None,
            profile: Profile::Development,
            root,
        })
    }

    /// Where cargo puts what it compiles.
    pub(crate) fn target(&self) -> PathBuf {
        std::env::var_os("CARGO_TARGET_DIR").map_or_else(|| self.root.join("target"), PathBuf::from)
    }

    pub(crate) fn versions(&self) -> PathBuf {
        self.root.join(VERSIONS)
    }

    pub(crate) fn of_release(&self, release: &str) -> Self {
        Self {
            release: release.to_owned(),
            ..self.clone()
        }
    }

    /// The same checkout, with onepod compiled as in published images.
    pub(crate) fn optimized(&self) -> Self {
        Self {
            profile: Profile::Published,
            ..self.clone()
        }
    }

    /// The same checkout with the packages of a repository, and their release.
    pub(crate) fn with_repository(&self, repository: Option<Repository>) -> Result<Self> {
        let Some(repository) = repository else {
            return Ok(self.clone());
        };
        Ok(Self {
            release: repository.release()?.to_string(),
            repository: Some(repository),
            ..self.clone()
        })
    }

    /// The files that match patterns of git, also those that are not added yet.
    pub(crate) fn files(&self, patterns: &[&str]) -> Result<Vec<String>> {
        let list = cmd("git").args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"]);
        let files = list.args(patterns).dir(&self.root).read()?;
        Ok(files.split_terminator('\0').map(str::to_owned).collect())
    }

    pub(crate) fn logs(&self) -> PathBuf {
        self.state.join("log")
    }

    pub(crate) fn log(&self, name: &str) -> PathBuf {
        self.logs().join(format!("{name}.log"))
    }

    /// Runs a command in the checkout, with its output in the log of this name.
    pub(crate) fn run(&self, log: &str, command: Cmd) -> Result<()> {
        command.dir(&self.root).run(&self.log(log))
    }
}
