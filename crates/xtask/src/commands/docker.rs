//! `docker`: the tests of `tests/docker`, which run the Docker commands of the pages on an engine that is started for them.

use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context as _, Result, ensure};

use crate::commands::suite;
use crate::files;
use crate::images::{self, Origin, Source};
use crate::lock::Lock;
use crate::nextest::{Missing, Suite};
use crate::progress::Counts;
use crate::repo::Repo;
use crate::sh::{Cmd, cmd};
use crate::tools::{CARGO_AUDITABLE, installers};
use crate::versions::Versions;

/// The releases that commands of the pages name: the oldest line in docs/build-image.md, and the example in docs/addons.md.
const NAMED_LINE: &str = "7.0";
const NAMED_RELEASE: &str = "7.0.2";

/// What the engine is like.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Engine {
    /// The classic image store. The Dockerfile's Rust stage copies the onepod of the other tests
    Classic,
    /// The containerd image store, the default since Docker 29 and in Docker Desktop. The Rust stage compiles onepod
    Containerd,
}

pub(crate) fn run(repo: &Repo, engine: Engine, args: &[OsString]) -> Result<ExitCode> {
    suite::run_alone(repo, |progress| {
        suite::test_image(repo, engine.step(), progress, |image| {
            Prepared::new(repo, engine)?.test(&image.rootfs, args)
        });
    })
}

impl Engine {
    pub(crate) fn step(self) -> &'static str {
        match self {
            Self::Classic => "Docker",
            Self::Containerd => "Docker with containerd and the Rust stage",
        }
    }
}

/// The programs and files of an engine that has not started yet. Its folder is removed with it.
pub(crate) struct Prepared<'a> {
    repo: &'a Repo,
    engine: Engine,
    state: PathBuf,
    _lock: Lock,
}

impl<'a> Prepared<'a> {
    /// Takes the lock of the images for a moment.
    pub(crate) fn new(repo: &'a Repo, engine: Engine) -> Result<Self> {
        let prepared = Self {
            repo,
            engine,
            state: repo.state.join("docker"),
            _lock: Lock::take(repo, "docker")?,
        };
        let state = &prepared.state;
        files::empty_folder(state)?;
        let programs = Lock::take_in_cache(repo, "docker")?;
        let path = installers::path_with(installers::conda(repo).as_slice())?;
        prepared
            .script("install")
            .env("PATH", path)
            .run(&prepared.log("install"))?;
        drop(programs);
        fs::copy(std::env::current_exe()?, state.join("xtask")).context("cannot copy xtask")?;
        files::write(&state.join("sources"), repo.files(&[])?.join("\0"))?;
        prepared.vendor()?;
        images::export_mariadb(repo, &state.join("mariadb.tar"))?;
        if engine == Engine::Containerd {
            // The stage has no network, and takes the crates that these two download.
            CARGO_AUDITABLE.install(repo)?;
            let fetch = cmd("cargo").args(["fetch", "--locked"]).dir(&repo.root);
            fetch.run(&prepared.log("crates"))?;
            images::export_compiler(repo, &state.join("compiler.tar"))?;
        }
        Ok(prepared)
    }

    /// Starts the engine with stand-ins that are made of `rootfs`, runs the tests, and stops the engine.
    pub(crate) fn test(self, rootfs: &Path, args: &[OsString]) -> Result<Counts> {
        let store = (self.engine == Engine::Containerd).then_some("containerd");
        let service = self.script("serve").args(store).serve(&self.log("engine"))?;
        ensure!(
            service.first_line == "ready",
            "the Docker engine did not start: see {}",
            self.log("engine").display()
        );
        self.script("load").arg(rootfs).run(&self.log("images"))?;
        let missing = self.repo.repository.as_ref().map(|_| Missing {
            what: "packages of other releases: run it without ONE_REPOSITORY".to_owned(),
            tests: "test(/^build::other_release::/)",
        });
        let suite = Suite {
            profile: "docker",
            log: "docker",
            environment: &[
                ("TEST_DOCKER", self.state.as_os_str()),
                ("TEST_RELEASE", self.repo.release.as_ref()),
            ],
            missing: missing.as_slice(),
            args,
            ..Suite::default()
        };
        suite.run(self.repo)
    }

    /// Fills the folder that the engine serves in the vendor's place.
    fn vendor(&self) -> Result<()> {
        let repo = self.repo;
        let versions = Versions::read(&repo.versions())?;
        let mut releases = vec![repo.release.clone()];
        let origin = images::named_or_simulated(repo);
        if origin == Origin::Simulated {
            let oldest = versions.line(NAMED_LINE.parse()?)?.version.to_string();
            releases.extend([oldest, NAMED_RELEASE.to_owned()]);
            releases.dedup();
        }
        let folder = self.state.join("vendor/repo");
        let mut keys = String::new();
        for release in releases {
            let repository = Source::prepare(&repo.of_release(&release), &origin)?.repository;
            let local = repository
                .folder()
                .filter(|_| Path::new(&repository.key).is_file());
            let local = local.context(
                "the tests' Docker engine has no network: set ONE_REPOSITORY to a file:// address, and ONE_REPOSITORY_KEY to a path",
            )?;
            let distribution = folder.join(release).join("Ubuntu");
            files::empty_folder(&distribution)?;
            symlink(local, distribution.join("24.04"))?;
            keys += &files::read(Path::new(&repository.key))?;
        }
        files::write(&folder.join("repo2.key"), keys)
    }

    fn script(&self, command: &str) -> Cmd {
        cmd(self.repo.root.join("tests/docker/engine/engine"))
            .arg(command)
            .env("ENGINE_STATE", &self.state)
    }

    fn log(&self, what: &str) -> PathBuf {
        self.repo.log(&format!("docker-{what}"))
    }
}

impl Drop for Prepared<'_> {
    fn drop(&mut self) {
        // It has gigabytes of images. The next run removes what is left.
        let _ = files::remove_folder(&self.state);
    }
}
