//! micromamba and Go, which install the other programs. A machine that lacks them gets pinned releases in the cache.

use std::env::{self, consts};
use std::ffi::OsString;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use anyhow::{Context as _, Result, bail, ensure};

use super::GO;
use crate::repo::Repo;
use crate::sh::{curl, which};
use crate::{digest, progress};

const MICROMAMBA_RELEASE: &str = "2.9.0-0";
const MICROMAMBA_DOWNLOADS: &str = "https://github.com/mamba-org/micromamba-releases/releases/download";
/// Names an address to use instead of [`MICROMAMBA_DOWNLOADS`].
const MICROMAMBA_MIRROR: &str = "MICROMAMBA_MIRROR";

/// Finds or downloads an installer for conda-forge. GitHub's runners have conda, and no micromamba. A download that fails is reported and
/// not repeated, because most programs can be compiled instead.
pub(crate) fn conda(repo: &Repo) -> Option<PathBuf> {
    static DOWNLOADED: OnceLock<Option<PathBuf>> = OnceLock::new();
    let download = || {
        micromamba(repo)
            .inspect_err(|error| progress::aside(&format!("        cannot install micromamba: {error:#}")))
            .ok()
    };
    which("micromamba")
        .or_else(|| which("conda"))
        .or_else(|| DOWNLOADED.get_or_init(download).clone())
}

/// Finds or installs Go. The last resort is an older Go, which may be able to fetch a newer toolchain itself.
pub(crate) fn go(repo: &Repo) -> Result<PathBuf> {
    GO.install(repo).or_else(|error| which("go").ok_or(error))
}

/// A `PATH` in which a script finds these programs first.
pub(crate) fn path_with(programs: &[PathBuf]) -> Result<OsString> {
    let folders = programs
        .iter()
        .filter_map(|program| program.parent().map(PathBuf::from));
    let path = env::var_os("PATH").unwrap_or_default();
    env::join_paths(folders.chain(env::split_paths(&path))).context("cannot add the tools to PATH")
}

fn micromamba(repo: &Repo) -> Result<PathBuf> {
    let (platform, sha256) = match (consts::OS, consts::ARCH) {
        ("linux", "x86_64") => (
            "linux-64",
            "366cd9cd8be14df1ab8ed50352a82111082a36686b2d389fdb79a92c3fafb3e3",
        ),
        ("linux", "aarch64") => (
            "linux-aarch64",
            "9f93b974adcb4d166996af969b6cd371287d1a3e52733704727884d9b74cb7a7",
        ),
        (system, processor) => bail!("no release is pinned for {system} on {processor}"),
    };
    let program = repo
        .cache
        .join(format!("tools/micromamba-{MICROMAMBA_RELEASE}/micromamba"));
    if !program.exists() {
        let mirror = env::var(MICROMAMBA_MIRROR)
            .ok()
            .filter(|mirror| !mirror.is_empty());
        let base = mirror
            .as_deref()
            .unwrap_or(MICROMAMBA_DOWNLOADS)
            .trim_end_matches('/');
        download(
            &format!("{base}/{MICROMAMBA_RELEASE}/micromamba-{platform}"),
            sha256,
            &program,
        )
        .with_context(|| {
            format!("put it into PATH, or set {MICROMAMBA_MIRROR} to a mirror of its releases")
        })?;
    }
    Ok(program)
}

/// The program appears only when it is complete and has this checksum.
fn download(address: &str, sha256: &str, program: &Path) -> Result<()> {
    let folder = program.parent().unwrap_or(Path::new("."));
    let partial = fs::create_dir_all(folder)
        .and_then(|()| tempfile::tempdir_in(folder))
        .with_context(|| format!("cannot write in {}", folder.display()))?;
    let file = partial.path().join("download");
    curl()
        .args(["--connect-timeout", "10", "--speed-time", "30", "--output"])
        .arg(&file)
        .arg(address)
        .read()?;
    let found = digest::sha256(&fs::read(&file)?);
    ensure!(
        found == sha256,
        "{address} has the SHA-256 {found}, and must have {sha256}"
    );
    fs::set_permissions(&file, Permissions::from_mode(0o755))
        .and_then(|()| fs::rename(&file, program))
        .with_context(|| format!("cannot write {}", program.display()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::files;
    use crate::sh::cmd;

    #[test]
    fn only_a_download_with_the_pinned_checksum_is_installed() {
        let dir = tempfile::tempdir().unwrap();
        let source = dir.path().join("source");
        let folder = dir.path().join("tools");
        let program = folder.join("program");
        let content = "#!/bin/sh\necho pinned\n";
        let address = format!("file://{}", source.display());
        let install = || download(&address, &digest::sha256(content.as_bytes()), &program);

        fs::write(&source, "#!/bin/sh\necho changed\n").unwrap();
        let error = install().unwrap_err().to_string();
        assert!(error.contains("has the SHA-256"), "{error}");
        assert!(files::list(&folder).unwrap().is_empty());

        fs::write(&source, content).unwrap();
        install().unwrap();
        assert_eq!(cmd(&program).read().unwrap(), "pinned");
    }
}
