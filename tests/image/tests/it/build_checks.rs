//! What fails a build. The scripts of `image/` run in a writable copy of the built image, which is much faster than another build.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};
use attributes::contract;
use support::image::Image;
use support::namespaces;
use support::process::{self, Output};

use crate::unpacked::Unpacked;

const TIMEOUT: Duration = Duration::from_mins(5);

#[contract]
fn missing_programs_and_files_are_named(unpacked: &Unpacked, image: &Image) -> Result<()> {
    run(image, "check.sh", &[])?.success()?;
    let mut removed = vec![
        "usr/share/one/ssh/config",
        "usr/share/onepod/data/remotes/datastore/restic/restic",
        "usr/lib/one/onegate/onegate-server.rb",
        "usr/bin/xorriso",
        "usr/sbin/mkfs.xfs",
    ];
    if unpacked.line()? > (7, 0) {
        removed.push("etc/one/auth/saml_auth.conf");
    }
    if image
        .root()
        .join("var/lib/dpkg/info/opennebula-form.list")
        .exists()
    {
        removed.push("etc/one/oneform-server.conf");
    }
    for path in &removed {
        fs::remove_file(image.root().join(path))?;
    }
    let Output { code, stderr, .. } = run(image, "check.sh", &[])?;
    ensure!(code == 1, "exit code {code}: {stderr}");
    ensure!(
        stderr.lines().count() == removed.len(),
        "not one line for each removed file: exit code {code}: {stderr}"
    );
    for name in removed.iter().filter_map(|path| path.rsplit('/').next()) {
        ensure!(stderr.contains(&format!("{name} is missing")), "{name}: {stderr}");
    }
    Ok(())
}

#[contract]
fn unreachable_repositories_are_errors(unpacked: &Unpacked, image: &Image) -> Result<()> {
    fs::create_dir(image.root().join("mnt/key"))?;
    image.write("mnt/key/opennebula.asc", "", 0o644)?;
    image.write("etc/apt/apt.conf", "Acquire::Retries 0;\n", 0o644)?;
    // Nothing listens in the network of this test.
    let settings = [
        ("ONE_VERSION", unpacked.release.as_str()),
        ("ONE_REPOSITORY", "https://127.0.0.1/one"),
    ];
    for (sources, error) in [
        (
            "deb http://127.0.0.1/base stable main\n",
            "cannot read the repositories of the base image",
        ),
        ("", "cannot read the repository of OpenNebula"),
    ] {
        image.write("etc/apt/sources.list", sources, 0o644)?;
        run(image, "install.sh", &settings)?.expect_error(1, &[error])?;
    }
    Ok(())
}

/// Gives a test with `#[contract]` a writable copy of the image, with the scripts of `image/` in `/mnt`.
pub(crate) fn contract<T: Copy>(test: T, body: impl FnOnce(&Unpacked, &Image) -> Result<()>) -> Result<()> {
    let unpacked = Unpacked::from_environment()?;
    namespaces::isolated(test, env!("CARGO_TARGET_TMPDIR"), TIMEOUT, |dir| {
        let image = Image::mount(&unpacked.rootfs, dir)?;
        let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../image");
        for name in ["check.sh", "install.sh", "packages"] {
            image.replace(&format!("mnt/{name}"), &scripts.join(name))?;
        }
        // The tests name their own repositories. Published base images have theirs in this folder.
        for source in fs::read_dir(image.root().join("etc/apt/sources.list.d"))? {
            fs::remove_file(source?.path())?;
        }
        body(&unpacked, &image)
    })
}

pub(crate) fn run(image: &Image, script: &str, settings: &[(&str, &str)]) -> Result<Output> {
    process::output(
        Command::new("chroot")
            .arg(image.root())
            .args(["bash", &format!("/mnt/{script}")])
            .env_clear()
            .env("PATH", "/usr/sbin:/usr/bin")
            .envs(settings.iter().copied()),
    )
}
