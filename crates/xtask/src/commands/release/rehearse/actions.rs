//! Stands in for GitHub's machines, and for the actions and programs that need GitHub, Docker or Sigstore. Each stand-in checks what
//! the real one needs, and does only what later steps depend on. An action without a stand-in is an error.

use std::env;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::{Value, json};

use crate::ci::runner::{Host, JobSetup, Strings};
use crate::files;
use crate::release::gate::OFFLINE;
use crate::release::promote::VERSION_LABEL;
use crate::release::repository::Vendor;
use crate::repo::Repo;
use crate::sh::{cmd, which};
use crate::tools::{CRANE, TRIVY};

pub(super) const USERNAME: &str = "publisher";
pub(super) const TOKEN: &str = "token of the registry";
/// The stand-ins for programs.
const PROGRAMS: &str = "crates/xtask/src/commands/release/rehearse/programs";
/// Nothing listens here. A workflow that does not pass its variables fails, instead of using Docker Hub.
const NO_DESTINATION: &str = "127.0.0.1:1/variable-not-passed";

pub(super) struct Machine {
    repo: Repo,
    dir: PathBuf,
    vendor: Vendor,
    /// The real image, from which each build is derived.
    image: String,
    /// Layers that builds add to it.
    pub(super) layers: Vec<PathBuf>,
    github_repository: String,
    job: JobSetup,
}

impl Machine {
    pub(super) fn new(repo: &Repo, dir: &Path, vendor: &Vendor, image: &str) -> Self {
        Self {
            repo: repo.clone(),
            dir: dir.to_owned(),
            vendor: vendor.clone(),
            image: image.to_owned(),
            layers: Vec::new(),
            github_repository: String::new(),
            job: JobSetup::default(),
        }
    }

    pub(super) fn origin(&self) -> PathBuf {
        self.dir.join("origin")
    }

    /// The same path in each rehearsal, so that cargo compiles only what changed.
    pub(super) fn workspace(&self) -> PathBuf {
        self.repo.target().join("rehearsal/workspace")
    }

    pub(super) fn target(&self) -> PathBuf {
        self.repo.target().join("rehearsal/target")
    }

    pub(super) fn temp(&self) -> PathBuf {
        self.dir.join("temp")
    }

    pub(super) fn trivy_cache(&self) -> PathBuf {
        self.dir.join("trivy")
    }

    /// A file with a line for each of the `logins`, `signatures`, `contracts`, `scenarios` or `issues`.
    pub(super) fn record(&self, name: &str) -> PathBuf {
        self.dir.join("records").join(name)
    }

    pub(super) fn start_run(&mut self, github_repository: &str) -> Result<()> {
        github_repository.clone_into(&mut self.github_repository);
        files::empty_folder(&self.dir.join("artifacts"))
    }

    /// Checks out a branch in the workspace. Files that did not change keep their times.
    pub(super) fn check_out(&self, branch: &str, fetch_options: &[&str]) -> Result<()> {
        self.empty_workspace()?;
        let workspace = self.workspace();
        if self.parked().exists() {
            fs::rename(self.parked(), &workspace)?;
        }
        git(&workspace, &["init"])?;
        for tag in git(&workspace, &["tag"])?.lines() {
            git(&workspace, &["tag", "--delete", tag])?;
        }
        let origin = self.origin().display().to_string();
        git(&workspace, &["config", "remote.origin.url", &origin])?;
        git(
            &workspace,
            &[&["fetch"], fetch_options, &[&origin, branch]].concat(),
        )?;
        git(&workspace, &["checkout", "--force", "--detach", "FETCH_HEAD"])?;
        git(&workspace, &["clean", "-ffdx"]).map(drop)
    }

    /// Where the checkout is between jobs.
    fn parked(&self) -> PathBuf {
        self.workspace().with_file_name("parked")
    }

    fn empty_workspace(&self) -> Result<()> {
        if self.workspace().join(".git").exists() {
            files::remove_folder(&self.parked())?;
            fs::rename(self.workspace(), self.parked())?;
        }
        files::empty_folder(&self.workspace())
    }

    /// Puts a program into the `PATH` of the job.
    fn install(&self, name: &str, program: &Path) -> Result<()> {
        let link = self.dir.join("bin").join(name);
        if link.exists() {
            fs::remove_file(&link)?;
        }
        symlink(program, &link).with_context(|| link.display().to_string())
    }

    fn install_stand_in(&self, name: &str) -> Result<()> {
        self.install(name, &self.repo.root.join(format!("{PROGRAMS}/{name}.sh")))
    }

    /// The subject of the job's certificate from Sigstore.
    fn identity(&self) -> String {
        format!(
            "https://github.com/{}/{}@refs/heads/main",
            self.github_repository, self.job.workflow
        )
    }

    fn require(&self, permission: &str) -> Result<()> {
        let level = self.job.permissions.get(permission);
        ensure!(
            level.is_some_and(|level| level == "write"),
            "the job needs {permission}: write"
        );
        Ok(())
    }

    fn require_login(&self, image: &str) -> Result<()> {
        let logins = files::read(&self.record("logins"))?;
        ensure!(
            logins.lines().any(|host| image.starts_with(&format!("{host}/"))),
            "there is no login for {image}"
        );
        Ok(())
    }

    fn append(&self, record: &str, line: &str) -> Result<()> {
        let file = self.record(record);
        files::write(
            &file,
            format!("{}{line}\n", fs::read_to_string(&file).unwrap_or_default()),
        )
    }

    /// Pushes the real image with the name, platform and labels of the definition. Returns bake's metadata.
    fn bake(&self, file: &str, name: &str) -> Result<Value> {
        let definition: Value =
            serde_json::from_str(&files::read(&self.workspace().join(file))?).context(file.to_owned())?;
        let target = &definition["target"][name];
        let text = |pointer: &str| {
            target
                .pointer(pointer)
                .and_then(Value::as_str)
                .with_context(|| format!("{file} has no {pointer}"))
        };
        let platform = text("/platforms/0")?;
        let output = text("/output/0")?;
        ensure!(
            platform.ends_with("arm64") == self.job.runs_on.ends_with("-arm"),
            "{} cannot build for {platform}",
            self.job.runs_on
        );
        ensure!(
            output.contains(",push=true,push-by-digest=true"),
            "the output must be pushed by digest: {output}"
        );
        let image = output
            .split(',')
            .find_map(|option| option.strip_prefix("name="))
            .context("the output has no name")?;
        self.require_login(image)?;
        let mut labels: Strings = serde_json::from_value(target["labels"].clone())?;
        labels.insert(VERSION_LABEL.to_owned(), text("/args/ONE_VERSION")?.to_owned());
        let pushed = cmd(CRANE.path(&self.repo))
            .args(["mutate", &self.image, "--repo", image, "--set-platform", platform])
            .args(
                labels
                    .iter()
                    .map(|(name, value)| format!("--label={name}={value}")),
            )
            .args(
                self.layers
                    .iter()
                    .map(|layer| format!("--append={}", layer.display())),
            )
            .read()?;
        Ok(json!({name: {"containerimage.digest": pushed.rsplit('@').next()}}))
    }

    fn attest(&self, image: &str, digest: &str, sbom: Option<&String>) -> Result<()> {
        self.require("id-token")?;
        self.require("attestations")?;
        self.require_login(image)?;
        let mut predicate = "https://slsa.dev/provenance/v1";
        if let Some(file) = sbom {
            let sbom: Value = serde_json::from_str(&files::read(&self.workspace().join(file))?)?;
            // The action recognizes the format by the first three.
            for field in ["/bomFormat", "/serialNumber", "/specVersion", "/components/0"] {
                ensure!(sbom.pointer(field).is_some(), "{file} has no {field}");
            }
            predicate = "https://cyclonedx.org/bom";
        }
        self.append(
            "signatures",
            &format!("{predicate} {image}@{digest} {}", self.identity()),
        )
    }

    fn create_pull_request(&self, branch: &str, paths: &str, message: &str) -> Result<()> {
        let workspace = self.workspace();
        git(
            &workspace,
            &["add", "--"]
                .into_iter()
                .chain(paths.lines())
                .collect::<Vec<&str>>(),
        )?;
        let left_out = git(
            &workspace,
            &["ls-files", "--modified", "--others", "--exclude-standard"],
        )?;
        ensure!(left_out.is_empty(), "add-paths leaves out {left_out}");
        if git(&workspace, &["status", "--porcelain"])?.is_empty() {
            return Ok(());
        }
        git(&workspace, &["commit", "--message", message])?;
        let origin = self.origin().display().to_string();
        git(
            &workspace,
            &["push", "--force", &origin, &format!("HEAD:refs/heads/{branch}")],
        )
        .map(drop)
    }

    /// Creates the git tag of each package, as its release on GitHub would.
    fn release_charts(&self) -> Result<()> {
        self.require("contents")?;
        for package in files::list(&self.workspace().join(".cr-release-packages"))? {
            let file = files::name(&package);
            let tag = file.trim_end_matches(".tgz");
            if git(&self.origin(), &["tag", "--list", tag])?.is_empty() {
                git(&self.origin(), &["tag", tag])?;
            }
        }
        Ok(())
    }
}

impl Host for Machine {
    fn start_job(&mut self, job: JobSetup) -> Result<Strings> {
        self.job = job;
        self.empty_workspace()?;
        files::write(&self.record("logins"), "")?;
        files::empty_folder(&self.dir.join("bin"))?;
        self.install_stand_in("cargo")?;
        self.install_stand_in("gh")?;
        self.install_stand_in("sudo")?;
        // Hides those of this machine until an action installs them.
        for program in ["cosign", "docker", "trivy"] {
            self.install(program, &which("false").context("false is not installed")?)?;
        }
        let text = |path: PathBuf| path.display().to_string();
        let identity = self.require("id-token").map(|()| self.identity());
        let environment = [
            (
                "PATH",
                format!("{}:{}", text(self.dir.join("bin")), env::var("PATH")?),
            ),
            ("CARGO_TARGET_DIR", text(self.target())),
            // xtask's tools are not installed yet, and the user's credentials are not used.
            ("XDG_CACHE_HOME", text(self.dir.join("cache"))),
            ("DOCKER_CONFIG", text(self.dir.join("docker"))),
            ("HELM_CONFIG_HOME", text(self.dir.join("helm"))),
            ("IMAGE_REPOSITORY", NO_DESTINATION.to_owned()),
            ("CHART_REGISTRY", String::new()),
            ("VENDOR_REPOSITORY", self.vendor.repository.clone()),
            ("VENDOR_FINGERPRINT", self.vendor.fingerprint.clone()),
            ("TRIVY_CACHE_DIR", text(self.trivy_cache())),
            ("TRIVY_IMAGE_SRC", "remote".to_owned()),
            (
                "REHEARSAL_CARGO",
                text(which("cargo").context("cargo is not in PATH")?),
            ),
            ("REHEARSAL_RECORDS", text(self.record(""))),
            ("REHEARSAL_IDENTITY", identity.unwrap_or_default()),
        ];
        let offline = OFFLINE.map(|option| {
            (
                format!("TRIVY{}", option[1..].replace('-', "_").to_uppercase()),
                "true".to_owned(),
            )
        });
        Ok(environment
            .map(|(name, value)| (name.to_owned(), value))
            .into_iter()
            .chain(offline)
            .collect())
    }

    fn action(&mut self, name: &str, inputs: &Strings) -> Result<Strings> {
        let input = |name: &str| {
            let value = inputs.get(name).filter(|value| !value.is_empty());
            value
                .map(String::as_str)
                .with_context(|| format!("the input {name} is empty"))
        };
        let artifact = || anyhow::Ok(self.dir.join("artifacts").join(input("name")?));
        match name {
            "actions/checkout" => {
                let has_history = inputs.get("fetch-depth").is_some_and(|depth| depth == "0");
                self.check_out("main", &[if has_history { "--tags" } else { "--no-tags" }])?;
            }
            "actions/upload-artifact" => {
                fs::create_dir(artifact()?).context("the name of an artifact must be unique in a run")?;
                // The action only warns of a missing path.
                for path in input("path")?.lines().map(|path| self.workspace().join(path)) {
                    if path.exists() {
                        cmd("cp").arg("--recursive").arg(path).arg(artifact()?).read()?;
                    }
                }
            }
            "actions/download-artifact" => {
                cmd("cp")
                    .arg("--recursive")
                    .arg(artifact()?.join("."))
                    .arg(self.workspace())
                    .read()?;
            }
            "actions/attest" => self.attest(
                input("subject-name")?,
                input("subject-digest")?,
                inputs.get("sbom-path"),
            )?,
            "actions/create-github-app-token" => {
                input("private-key")?;
                return Ok([("token".to_owned(), "token of the app".to_owned())].into());
            }
            "aquasecurity/setup-trivy" => self.install("trivy", &TRIVY.path(&self.repo))?,
            "sigstore/cosign-installer" => self.install_stand_in("cosign")?,
            "docker/login-action" => {
                ensure!(
                    [input("username")?, input("password")?] == [USERNAME, TOKEN],
                    "the credentials are wrong"
                );
                self.append("logins", input("registry")?)?;
            }
            "docker/setup-buildx-action" => {}
            "docker/bake-action" => {
                let metadata = self.bake(input("files")?, input("targets")?)?;
                return Ok([("metadata".to_owned(), metadata.to_string())].into());
            }
            "helm/chart-releaser-action" => self.release_charts()?,
            "peter-evans/create-pull-request" => {
                input("token")?;
                if let Some(body) = inputs.get("body-path") {
                    files::read(Path::new(body))?;
                }
                self.create_pull_request(input("branch")?, input("add-paths")?, input("commit-message")?)?;
            }
            _ => bail!("there is no stand-in for the action {name}"),
        }
        Ok(Strings::new())
    }
}

/// Runs git without the user's settings, such as hooks and signing.
pub(super) fn git(dir: &Path, args: &[&str]) -> Result<String> {
    cmd("git")
        .args([
            "-c",
            "user.name=rehearsal",
            "-c",
            "user.email=rehearsal@example.org",
        ])
        .args([
            "-c",
            "gc.auto=0",
            "-c",
            &format!("safe.directory={}", dir.display()),
        ])
        .args(args)
        .env("GIT_CONFIG_GLOBAL", "/dev/null")
        .dir(dir)
        .read()
}
