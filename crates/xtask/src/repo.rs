//! The folders and the `OpenNebula` release that xtask works with.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use ignore::WalkBuilder;
use ignore::overrides::OverrideBuilder;

use crate::apt_repository::Repository;
use crate::sh::Cmd;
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

    /// The sorted paths of the sources that match patterns in the syntax of .gitignore; without patterns, of all sources. It does not ask
    /// git, which cannot read a source archive and refuses another user's checkout.
    pub(crate) fn files(&self, patterns: &[&str]) -> Result<Vec<String>> {
        let mut wanted = OverrideBuilder::new(&self.root);
        for pattern in patterns {
            wanted.add(pattern)?;
        }
        let wanted = wanted.build()?;
        let walk = WalkBuilder::new(&self.root)
            .hidden(false)
            .parents(false)
            .require_git(false)
            .filter_entry(|entry| entry.file_name() != ".git")
            .sort_by_file_name(Ord::cmp)
            .build();
        let mut files = Vec::new();
        for entry in walk {
            let entry = entry.context("cannot list the sources")?;
            let is_folder = entry.file_type().is_some_and(|kind| kind.is_dir());
            if !is_folder && !wanted.matched(entry.path(), false).is_ignore() {
                files.push(entry.path().strip_prefix(&self.root)?.display().to_string());
            }
        }
        Ok(files)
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::files;

    #[test]
    fn lists_the_sources_without_a_usable_git_folder() {
        let outer = tempfile::tempdir().unwrap();
        files::write(&outer.path().join(".gitignore"), "*\n").unwrap();
        let repo = Repo {
            root: outer.path().join("archive"),
            ..Repo::find().unwrap()
        };
        files::write(&repo.root.join(".gitignore"), "/target/\n/private.md\n").unwrap();
        for file in [".ci/run", "README.md", "docs/a.md", "private.md", "target/b.md"] {
            files::write(&repo.root.join(file), "").unwrap();
        }
        assert_eq!(repo.files(&["*.md"]).unwrap(), ["README.md", "docs/a.md"]);
        assert_eq!(repo.files(&["/*.md"]).unwrap(), ["README.md"]);

        files::write(&repo.root.join(".git/HEAD"), "damaged").unwrap();
        assert_eq!(
            repo.files(&[]).unwrap(),
            [".ci/run", ".gitignore", "README.md", "docs/a.md"]
        );
    }
}
