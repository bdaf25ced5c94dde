//! `onesim package --release X.Y.Z --out DIR`: the simulated software as .debs in a signed apt repository.
//!
//! Names, paths, users and commands are the vendor's as far as they are known; contents are ours. The signing key is made for
//! this repository and thrown away. Needs dpkg-deb, md5sum, gpg and gzip.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use tempfile::TempDir;

mod build;
mod contents;
mod places;
mod repository;

pub(crate) type Failed = String;

#[derive(Default)]
struct Options {
    releases: Vec<String>,
    out: PathBuf,
    time_scale: Option<String>,
    /// The program restic, which the vendor's package has.
    restic: Option<PathBuf>,
}

pub(crate) fn main(arguments: &[String]) -> u8 {
    let result = options(arguments).and_then(|options| run(&options));
    crate::cli::report(result, "onesim package: ", 1)
}

fn options(arguments: &[String]) -> Result<Options, Failed> {
    let usage =
        "usage: onesim package --release X.Y.Z [--release …] --out DIR [--time-scale FACTOR] [--restic FILE]";
    let mut options = Options::default();
    for pair in arguments.chunks(2) {
        match pair {
            [name, value] if name == "--release" => options.releases.push(value.clone()),
            [name, value] if name == "--out" => options.out = PathBuf::from(value),
            [name, value] if name == "--time-scale" => options.time_scale = Some(value.clone()),
            [name, value] if name == "--restic" => options.restic = Some(PathBuf::from(value)),
            _ => return Err(usage.to_owned()),
        }
    }
    if options.releases.is_empty() || options.out.as_os_str().is_empty() {
        return Err(usage.to_owned());
    }
    Ok(options)
}

/// Makes a repository for each release and returns what was made.
fn run(options: &Options) -> Result<String, Failed> {
    let mut report = Vec::new();
    let restic = match &options.restic {
        Some(path) => Some(fs::read(path).map_err(at(path))?),
        None => None,
    };
    let keys = repository::Keys::make()?;
    for release in &options.releases {
        let root = options.out.join("repo").join(release).join("Ubuntu/24.04");
        let pool = root.join("pool/opennebula");
        let _ = fs::remove_dir_all(&root);
        fs::create_dir_all(&pool).map_err(at(&pool))?;
        let packages = contents::packages(release, options.time_scale.as_deref(), restic.as_deref())?;
        let stage = temporary_folder()?;
        for package in &packages {
            package.build(release, stage.path(), &pool)?;
        }
        repository::index(&root, &keys)?;
        report.push(format!(
            "{} packages of release {release} in {}",
            packages.len(),
            root.display()
        ));
    }
    let key = options.out.join("repo/repo2.key");
    keys.export(&key)?;
    report.push(format!("signed by {}", key.display()));
    Ok(report.join("\n"))
}

/// An error with its path.
pub(crate) fn at(path: &Path) -> impl FnOnce(std::io::Error) -> Failed {
    move |error| format!("{}: {error}", path.display())
}

/// A new folder that only this user can read. It is removed when the value is dropped.
fn temporary_folder() -> Result<TempDir, Failed> {
    let mut builder = tempfile::Builder::new();
    builder
        .prefix("onesim-")
        .permissions(fs::Permissions::from_mode(0o700));
    builder.tempdir().map_err(|error| error.to_string())
}

/// Runs a program and returns its output; the error is its stderr.
#[expect(
    clippy::disallowed_methods,
    reason = "packaging runs dpkg-deb, md5sum, gpg and gzip"
)]
pub(crate) fn output(command: &mut Command) -> Result<Vec<u8>, Failed> {
    let name = command.get_program().to_string_lossy().into_owned();
    let done = command
        .output()
        .map_err(|e| format!("cannot run {name}: {e} (apt-get install dpkg gnupg gzip)"))?;
    if done.status.success() {
        Ok(done.stdout)
    } else {
        Err(format!(
            "{name} failed: {}",
            String::from_utf8_lossy(&done.stderr).trim()
        ))
    }
}
