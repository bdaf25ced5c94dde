//! Proves that the vulnerability gate, Trivy configured by `image/trivy.yaml`, finds libraries in the vendor's packages. It plants
//! vulnerable ones in a simulated package, which has the vendor's maintainer and a list of its files, and a package of Ubuntu
//! without a fix.

pub(crate) mod database;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use jiff::civil::Date;

use super::ignores::{Ignores, propose};
use crate::files;
use crate::images::simulator;
use crate::repo::Repo;
use crate::sh::{Cmd, cmd};
use crate::tools::{CRANE, TRIVY};

/// Trivy's exit status for a vulnerable image, set in `image/trivy.yaml`. Errors exit with 1.
const VULNERABLE: i32 = 3;
/// The options with which Trivy uses no network.
pub(crate) const OFFLINE: [&str; 5] = [
    "--skip-db-update",
    "--skip-java-db-update",
    "--offline-scan",
    "--skip-version-check",
    "--disable-telemetry",
];
/// The files in which Trivy finds a gem and a node module.
const PLANTS: [(&str, &str); 2] = [
    (
        "usr/share/one/gems-dist/specifications/planted-1.0.0.gemspec",
        "Gem::Specification.new do |s|\n  s.name = \"planted\".freeze\n  s.version = \"1.0.0\"\nend\n",
    ),
    (
        "usr/lib/one/fireedge/node_modules/planted/package.json",
        "{\"name\": \"planted\", \"version\": \"1.0.0\"}\n",
    ),
];
const PLANTED_PACKAGE: &str =
    "Package: planted\nStatus: install ok installed\nVersion: 1:1.0-1\nArchitecture: amd64\n";

/// Fails unless Trivy refuses an image with planted libraries, and accepts it with their entries in the ignore file.
pub(crate) fn prove(repo: &Repo, today: Date) -> Result<Vec<String>> {
    TRIVY.install(repo)?;
    CRANE.install(repo)?;
    fs::create_dir_all(&repo.state).context(".state")?;
    let dir = tempfile::tempdir_in(&repo.state).context(".state")?;
    let dir = dir.path();
    database::write(&dir.join("cache"), "planted")?;
    let image = planted(repo, dir)?;
    let mut seen = Vec::new();
    let mut expect = |what: &str, more: &[&str], expected: i32| -> Result<()> {
        let trivy = cmd(TRIVY.path(repo))
            .args(["image", "--config", "image/trivy.yaml", "--input"])
            .arg(&image)
            .args(OFFLINE)
            .arg("--cache-dir")
            .arg(dir.join("cache"))
            .args(more);
        let status = trivy.dir(&repo.root).logged(&log(repo))?.code();
        ensure!(
            status == Some(expected),
            "{what}: trivy must exit with {expected}, not with {status:?}, see {}",
            log(repo).display()
        );
        seen.push(format!("{what}: trivy exited with {expected}"));
        Ok(())
    };
    let [report, accepted] = ["trivy.json", "accepted.yaml"].map(|name| dir.join(name).display().to_string());
    let json = ["--format", "json", "--output", &report];
    expect("a planted gem, node module and package", &json, VULNERABLE)?;
    // If this fails, Trivy recognises the vendor's packages, and image/trivy.yaml needs no `skip-files`.
    let blind = ["--skip-files", "none", "--pkg-types", "library"];
    expect("the libraries, with the package's list of files", &blind, 0)?;

    let entries = propose(&fs::read_to_string(&report)?, today)?.entries;
    for planted in [PLANTS[0].0, PLANTS[1].0, "pkg:deb/ubuntu/planted"] {
        ensure!(entries.contains(planted), "Trivy did not find {planted}");
    }
    let entries = entries.replace("\"\"", "The planted library is never loaded by anything");
    Ignores::parse(&entries, today)?;
    fs::write(&accepted, &entries)?;
    expect("all three, accepted", &["--ignorefile", &accepted], 0)?;
    Ok(seen)
}

fn log(repo: &Repo) -> PathBuf {
    repo.log("gate")
}

/// An Ubuntu image with one simulated package that owns the planted libraries.
fn planted(repo: &Repo, dir: &Path) -> Result<PathBuf> {
    let run = |program: Cmd, words: &[&str]| program.args(words).dir(dir).run(&log(repo));
    run(
        cmd(simulator(repo)?),
        &["package", "--release", &repo.release, "--out", "packages"],
    )?;
    let deb = cmd("find").arg(dir).args(["-name", "opennebula_*.deb"]).read()?;
    run(cmd("dpkg-deb"), &["--raw-extract", &deb, "root"])?;
    let root = dir.join("root");
    let control = fs::read_to_string(root.join("DEBIAN/control"))?;
    let status = format!("{PLANTED_PACKAGE}\nStatus: install ok installed\n{control}");
    let mut files = fs::read_to_string(root.join("DEBIAN/md5sums"))?;
    files.extend(PLANTS.map(|(path, _)| format!("d41d8cd98f00b204e9800998ecf8427e  {path}\n")));
    let others = [
        ("var/lib/dpkg/info/opennebula.md5sums", &*files),
        ("var/lib/dpkg/status", &status),
        ("etc/lsb-release", "DISTRIB_ID=Ubuntu\nDISTRIB_RELEASE=24.04\n"),
    ];
    for (path, content) in PLANTS.into_iter().chain(others) {
        files::write(&root.join(path), content)?;
    }
    run(cmd("tar"), &["-cf", "layer.tar", "-C", "root", "."])?;
    let append = [
        "append",
        "--new_tag=example.org/opennebula:planted",
        "--new_layer=layer.tar",
        "--output=image.tar",
    ];
    run(cmd(CRANE.path(repo)), &append)?;
    Ok(dir.join("image.tar"))
}
