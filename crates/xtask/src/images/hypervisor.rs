//! What `tests/e2e/scripts/hypervisors` starts test hosts from: a root file system, and a copy of the node's packages, because the
//! hosts have no route to a repository.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};

use super::packages::{Origin, Source};
use super::store::Store;
use crate::apt_repository::{Repository, field, package_list};
use crate::files;
use crate::repo::Repo;
use crate::sh::{Cmd, cmd, curl};
use crate::vendor::SUITE;

const NODE_PACKAGE: &str = "opennebula-node-kvm";
/// What `tests/e2e/scripts/old-cloud` installs.
const OLD_PACKAGES: [&str; 4] = [NODE_PACKAGE, "opennebula", "opennebula-tools", "opennebula-gate"];

/// Returns a folder with `root` and `repository`. With real packages, `root` also has a guest. With `old`, there is also
/// `repository-old`, with a whole cloud of that release. The caller holds the lock of the images.
pub(super) fn prepare(repo: &Repo, origin: &Origin, old: Option<&Repository>) -> Result<PathBuf> {
    let is_real = *origin != Origin::Simulated;
    let name = Path::new("hypervisors").join(match old {
        Some(_) => "old",
        None if is_real => "real",
        None => "simulated",
    });
    let folder = repo.state.join(&name);
    files::empty_folder(&folder)?;
    let repository = Source::prepare(repo, origin)?.repository;
    let depends = mirror(&repository, &[NODE_PACKAGE], &folder.join("repository"))?;

    let store = Store::open(repo);
    let mut image = store.recipe("hypervisor", &store.base()?, &[])?;
    if is_real {
        let argument = format!("--build-arg=DEPENDS={depends}");
        image = store.recipe("hypervisor-guest", &image, &[&argument])?;
    }
    if let Some(old) = old {
        let argument = format!(
            "--build-arg=DEPENDS={}",
            mirror(old, &OLD_PACKAGES, &folder.join("repository-old"))?
        );
        image = store.recipe("hypervisor-old", &image, &[&argument])?;
    }
    let cache = repo.cache.join(name);
    let root = cache.join("root");
    let mark = cache.join("image");
    if !files::read(&mark).is_ok_and(|unpacked| unpacked == image) {
        files::remove_folder(&cache)?;
        store.copy_out(&image, &root)?;
        files::write(&mark, &image)?;
    }
    symlink(root, folder.join("root")).with_context(|| folder.display().to_string())?;
    Ok(folder)
}

/// Copies the key, the signed index and these packages. Returns what they need from the distribution, as in `Depends`.
fn mirror(repository: &Repository, names: &[&str], to: &Path) -> Result<String> {
    let copy = |file: &str| download(&format!("{}/{file}", repository.address), &to.join(file));
    let list = package_list();
    for file in [
        "InRelease",
        "Release",
        "Release.gpg",
        &list,
        &format!("{list}.gz"),
    ] {
        // A repository needs only some of them, and apt reports what is missing.
        copy(&format!("dists/{SUITE}/{file}")).succeeds();
    }
    if repository.key.contains("://") {
        download(&repository.key, &to.join("key")).read()?;
    } else {
        fs::copy(&repository.key, to.join("key")).with_context(|| repository.key.clone())?;
    }
    let list = to.join("dists").join(SUITE).join(list);
    let list = cmd("zcat").arg("--force").arg(list).read()?;
    let (packages, depends) = resolve(&list, names);
    ensure!(
        !packages.is_empty(),
        "{} has no {NODE_PACKAGE}",
        repository.address
    );
    for file in packages {
        ensure!(
            !file.starts_with('/') && !file.contains("../"),
            "{file} is outside of the repository"
        );
        copy(file).read()?;
    }
    Ok(Vec::from_iter(depends).join(", "))
}

fn download(address: &str, to: &Path) -> Cmd {
    curl()
        .args(["--create-dirs", "--max-time", "600", address, "--output"])
        .arg(to)
}

/// The files of these packages and of their dependencies in a list of packages, and the dependencies that the list does not have.
fn resolve<'a>(list: &'a str, names: &[&'a str]) -> (BTreeSet<&'a str>, BTreeSet<&'a str>) {
    let mut packages = BTreeSet::new();
    let mut external = BTreeSet::new();
    let mut pending = names.to_vec();
    while let Some(dependency) = pending.pop() {
        let name = dependency.split([' ', ':']).next();
        let stanzas = list.split("\n\n");
        let versions: Vec<_> = stanzas
            .filter(|stanza| field(stanza, "Package") == name)
            .collect();
        if versions.is_empty() {
            external.insert(dependency);
        }
        for stanza in versions {
            if field(stanza, "Filename").is_some_and(|file| packages.insert(file)) {
                let fields = ["Pre-Depends", "Depends"].map(|name| field(stanza, name));
                pending.extend(fields.into_iter().flatten().flat_map(|field| field.split(", ")));
            }
        }
    }
    (packages, external)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn separates_own_packages_from_those_of_the_distribution() {
        let (packages, external) = resolve(
            "Package: opennebula-node-kvm\nDepends: opennebula-common (= 7), a | b\nFilename: node.deb\n\n\
             Package: opennebula-common\nPre-Depends: adduser\nFilename: common.deb\n\n\
             Package: opennebula\nDepends: sqlite3\nFilename: core.deb\n",
            &[NODE_PACKAGE],
        );
        assert_eq!(packages, ["common.deb", "node.deb"].into());
        assert_eq!(external, ["a | b", "adduser"].into());
    }
}
