//! Finds a suitable release of a program, or installs one.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use semver::{Version, VersionReq};

use super::{Availability, Registry, TOOLCHAIN, Tool, installers};
use crate::lock::Lock;
use crate::machine::apt;
use crate::repo::Repo;
use crate::sh::{cmd, which};
use crate::{files, progress};

impl Tool {
    /// The program's file, which exists after [`Self::install`].
    pub(crate) fn path(&self, repo: &Repo) -> PathBuf {
        self.find(repo).unwrap_or_else(|| self.cached(repo))
    }

    /// The program in the cache, or a suitable release in `PATH`.
    pub(crate) fn find(&self, repo: &Repo) -> Option<PathBuf> {
        let cached = Some(self.cached(repo)).filter(|file| file.exists());
        cached.or_else(|| which(self.name).filter(|program| self.is_suitable(program)))
    }

    /// Installs it unless it is there, and returns its file.
    pub(crate) fn install(&self, repo: &Repo) -> Result<PathBuf> {
        if !self.install_prebuilt(repo)? {
            let _lock = self.lock(repo)?;
            if self.find(repo).is_none() {
                self.install_from_registry(repo)?;
            }
        }
        self.find(repo).with_context(|| {
            format!(
                "the installation of {} {} left no such program: see {}",
                self.name,
                self.requirement(),
                self.log(repo).display()
            )
        })
    }

    /// Installs the tool, unless this machine lacks the installer or the privileges, or its registry has no suitable release.
    pub(crate) fn install_if_possible(&self, repo: &Repo) -> Result<Availability> {
        if self.install_prebuilt(repo)? {
            return Ok(Availability::Installed);
        }
        let (is_possible, remedy) = match self.registry {
            Registry::PyPi(_) => (has_venv(), "apt-get install python3-venv".to_owned()),
            Registry::Go(_) => (installers::go(repo).is_ok(), "install Go".to_owned()),
            Registry::Npm(_) | Registry::NpmBundle(_) => {
                (which("npm").is_some(), "apt-get install npm".to_owned())
            }
            Registry::Manual(page) => (false, format!("see {page}")),
            Registry::Crates => (true, String::new()),
            Registry::Apt(package) => (apt::can_install(), format!("apt-get install {package}")),
        };
        let remedy = match is_possible.then(|| self.install(repo)) {
            Some(Ok(_)) => return Ok(Availability::Installed),
            Some(Err(error)) => {
                progress::aside(&format!("        cannot install {}: {error:#}", self.name));
                "its installation failed, so put it into PATH".to_owned()
            }
            None => remedy,
        };
        let other = self.conda_package.map_or("", |_| ", or install micromamba");
        Ok(Availability::Missing(format!(
            "{} {}: {remedy}{other}",
            self.name,
            self.requirement()
        )))
    }

    /// Installs it only if that needs no compiler and no root. True when the program is there afterwards.
    pub(crate) fn install_prebuilt(&self, repo: &Repo) -> Result<bool> {
        let _lock = self.lock(repo)?;
        if self.find(repo).is_some() {
            return Ok(true);
        }
        let Some(package) = self.conda_package else {
            return Ok(false);
        };
        let Some(conda) = installers::conda(repo) else {
            return Ok(false);
        };
        let folder = self.folder(repo);
        files::remove_folder(&folder)?;
        let status = cmd(conda)
            .args(["create", "--yes", "--override-channels", "--channel=conda-forge"])
            .env("MAMBA_ROOT_PREFIX", repo.cache.join("conda"))
            .arg("--prefix")
            .arg(&folder)
            .arg(format!("{package}{}", self.conda_requirement()))
            .logged(&self.log(repo))?;
        // conda chose the release. Its Trivy prints "dev" instead of a number.
        if status.success() && cmd(self.cached(repo)).arg(self.version_argument).succeeds() {
            return Ok(true);
        }
        progress::aside(&format!(
            "        conda-forge has no usable {package}, see {}",
            self.log(repo).display()
        ));
        files::remove_folder(&folder)?;
        Ok(false)
    }

    fn install_from_registry(&self, repo: &Repo) -> Result<()> {
        let Self { name, version, .. } = self;
        let folder = self.folder(repo);
        let log = self.log(repo);
        let npm_install = |package: &str, companions: &[&str]| {
            cmd(which("npm").with_context(|| format!("{name} comes from npm: apt-get install npm"))?)
                .args(["install", "--global", &format!("{package}@{version}"), "--prefix"])
                .arg(&folder)
                .args(companions)
                .run(&log)
        };
        match self.registry {
            Registry::PyPi(package) => {
                cmd("python3").args(["-m", "venv"]).arg(&folder).run(&log)?;
                cmd(folder.join("bin/pip"))
                    .args(["install", "--quiet", &format!("{package}=={version}")])
                    .run(&log)
            }
            Registry::Npm(companions) => npm_install(name, companions),
            Registry::NpmBundle(package) => npm_install(package, &[]),
            Registry::Go(package) => {
                cmd(installers::go(repo).with_context(|| format!("{name} is compiled with Go"))?)
                    .args(["install", &format!("{package}@v{version}")])
                    .env("GOBIN", folder.join("bin"))
                    .env("GOTOOLCHAIN", TOOLCHAIN)
                    .run(&log)
            }
            Registry::Crates => cmd("cargo")
                .args(["install", name, "--version", version, "--locked", "--debug"])
                // A crate's own debug profile may optimize its dependencies, which takes longer than the tool ever runs.
                .args(["--config", r#"profile.dev.package."*".opt-level=0"#])
                .args(["--config", "profile.dev.debug=false"])
                .args(["--config", "profile.dev.incremental=false"])
                .arg("--root")
                .arg(&folder)
                .run(&log),
            Registry::Apt(package) => apt::install(repo, &[&[(name, package)]]),
            Registry::Manual(page) => {
                bail!("cannot install {name} {}: get it from {page}", self.requirement())
            }
        }
    }

    fn conda_requirement(&self) -> String {
        match self.conda_sha256 {
            Some(sha256) if cfg!(all(target_os = "linux", target_arch = "x86_64")) => {
                format!("={}[sha256={sha256}]", self.version)
            }
            _ => self.requirement(),
        }
    }

    /// In the syntax that Cargo and conda share.
    fn requirement(&self) -> String {
        match self.accepts {
            "" => format!("={}", self.version),
            range => range.to_owned(),
        }
    }

    fn is_suitable(&self, program: &Path) -> bool {
        let output = cmd(program).arg(self.version_argument).read();
        output.is_ok_and(|text| self.accepts_release_in(&text))
    }

    /// Judges the first release number in a text.
    fn accepts_release_in(&self, text: &str) -> bool {
        let mut words = text.split(|c: char| !c.is_ascii_digit() && c != '.');
        let release = words.find_map(|word| Version::parse(word).ok());
        let requirement = VersionReq::parse(&self.requirement()).ok();
        release
            .zip(requirement)
            .is_some_and(|(release, requirement)| requirement.matches(&release))
    }

    fn cached(&self, repo: &Repo) -> PathBuf {
        let subfolder = match self.registry {
            Registry::NpmBundle(package) => format!("lib/node_modules/{package}/dist"),
            _ => "bin".to_owned(),
        };
        self.folder(repo).join(subfolder).join(self.name)
    }

    fn folder(&self, repo: &Repo) -> PathBuf {
        repo.cache.join("tools").join(self.label())
    }

    fn lock(&self, repo: &Repo) -> Result<Lock> {
        Lock::take_in_cache(repo, &self.label())
    }

    fn log(&self, repo: &Repo) -> PathBuf {
        repo.log(&format!("{}-install", self.label()))
    }

    fn label(&self) -> String {
        format!("{}-{}", self.name, self.version)
    }
}

/// Debian's Python creates virtual environments only with another package.
fn has_venv() -> bool {
    cmd("python3").args(["-c", "import ensurepip"]).succeeds()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tools::{ACTIONLINT, GO, HELM, HELM3, NEXTEST, PROMTOOL, SHELLCHECK};

    #[test]
    fn a_failed_installation_is_a_missing_tool() {
        let dir = tempfile::tempdir().unwrap();
        let repo = Repo {
            state: dir.path().join("state"),
            cache: dir.path().join("cache"),
            ..Repo::find().unwrap()
        };
        // cargo refuses this version before it asks a registry.
        let tool = Tool::new("linter", "invalid", Registry::Crates);
        let found = tool.install_if_possible(&repo).unwrap();
        assert!(
            matches!(&found, Availability::Missing(why) if why.contains("installation failed")),
            "{found:?}"
        );
    }

    #[test]
    fn reads_the_release_that_a_program_prints() {
        let helm4 = r#"version.BuildInfo{Version:"v4.2.0", GitCommit:"0646808", GoVersion:"go1.26.3"}"#;
        let helm3 = r#"version.BuildInfo{Version:"v3.15.1", GitCommit:"e211f2a", GoVersion:"go1.22.3"}"#;
        for (tool, text, is_accepted) in [
            (GO, "go version go1.25.0 linux/amd64", true),
            (GO, "go version go1.19.8 linux/amd64", false),
            (HELM, helm4, true),
            (HELM, helm3, false),
            (HELM3, helm3, true),
            (HELM3, &helm3.replace("3.15.1", "3.14.4"), false),
            (NEXTEST, "cargo-nextest 0.9.132 (6e4a9d6f2 2026-03-20)", true),
            (PROMTOOL, "promtool, version 2.42.0+ds (branch: debian/sid)", true),
            (
                SHELLCHECK,
                "ShellCheck - shell script analysis tool\nversion: 0.9.0",
                true,
            ),
            (ACTIONLINT, "1.7.12\nbuilt with go1.26.1", true),
            (ACTIONLINT, "1.7.13\nbuilt with go1.26.1", false),
            (ACTIONLINT, "(devel)", false),
        ] {
            assert_eq!(
                tool.accepts_release_in(text),
                is_accepted,
                "{}: {text}",
                tool.name
            );
        }
    }
}
