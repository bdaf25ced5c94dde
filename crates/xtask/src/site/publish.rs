//! Publishes the site on the branch that has the chart's index. The commit changes only the site's folder, and the push is never forced,
//! so it fails rather than undo an update of the index.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use crate::files;
use crate::sh::cmd;

pub(crate) const BRANCH: &str = "gh-pages";
pub(crate) const FOLDER: &str = "manual";

/// Replaces [`FOLDER`] in the git repository at `remote` with `site`. An unchanged site makes no commit.
pub(crate) fn publish(site: &Path, remote: &str) -> Result<()> {
    let clone = tempfile::tempdir().context("cannot create a temporary folder")?;
    commit(site, remote, clone.path())?;
    push(clone.path())
}

fn commit(site: &Path, remote: &str, clone: &Path) -> Result<()> {
    ensure!(
        site.join("index.html").exists(),
        "{} has no site: run `cargo xtask docs build`",
        site.display()
    );
    git(
        clone,
        &["clone", "--depth=1", "--branch", BRANCH, "--", remote, "."],
    )?;
    let folder = clone.join(FOLDER);
    files::remove_folder(&folder)?;
    cmd("cp").arg("-R").arg(site).arg(folder).read()?;
    git(clone, &["add", "--all", "--force", FOLDER])?;
    if !git(clone, &["diff", "--cached", "--name-only"])?.is_empty() {
        git(clone, &["commit", "--message=docs: publish the manual"])?;
    }
    Ok(())
}

fn push(clone: &Path) -> Result<()> {
    git(clone, &["push", "origin", BRANCH]).map(drop)
}

fn git(dir: &Path, args: &[&str]) -> Result<String> {
    cmd("git")
        .args(["-c", "user.name=github-actions[bot]"])
        .args(["-c", "user.email=github-actions[bot]@users.noreply.github.com"])
        .args(["-c", "commit.gpgSign=false"])
        // gh answers with GH_TOKEN, so the token is in no file and no command line.
        .args(["-c", "credential.helper=!gh auth git-credential"])
        .args(args)
        .dir(dir)
        .read()
}

#[cfg(test)]
mod tests {
    use tempfile::{TempDir, tempdir};

    use super::*;

    struct Remote(TempDir);

    impl Remote {
        fn new() -> Self {
            let remote = Self(tempdir().unwrap());
            remote.git(&["init", "--initial-branch", BRANCH]);
            remote.git(&["config", "receive.denyCurrentBranch", "updateInstead"]);
            remote.release("first chart");
            remote
        }

        fn release(&self, index: &str) {
            files::write(&self.0.path().join("index.yaml"), index).unwrap();
            self.git(&["add", "index.yaml"]);
            self.git(&["commit", "--message=release"]);
        }

        fn url(&self) -> String {
            format!("file://{}", self.0.path().display())
        }

        fn git(&self, args: &[&str]) -> String {
            git(self.0.path(), args).unwrap()
        }
    }

    fn site(pages: &[&str]) -> TempDir {
        let site = tempdir().unwrap();
        for page in pages {
            files::write(&site.path().join(page), page).unwrap();
        }
        site
    }

    #[test]
    fn replaces_the_site_and_keeps_the_index() {
        let remote = Remote::new();
        for page in ["old.html", "new.html"] {
            publish(site(&["index.html", page]).path(), &remote.url()).unwrap();
        }
        assert_eq!(
            remote.git(&["ls-files"]),
            "index.yaml\nmanual/index.html\nmanual/new.html"
        );
        assert_eq!(remote.git(&["show", "HEAD:index.yaml"]), "first chart");
    }

    #[test]
    fn an_unchanged_or_missing_site_makes_no_commit() {
        let remote = Remote::new();
        publish(site(&["index.html"]).path(), &remote.url()).unwrap();
        let published = remote.git(&["rev-parse", "HEAD"]);
        publish(site(&["index.html"]).path(), &remote.url()).unwrap();
        let error = publish(site(&[]).path(), &remote.url()).unwrap_err().to_string();
        assert!(error.contains("has no site"), "{error}");
        assert_eq!(remote.git(&["rev-parse", "HEAD"]), published);
    }

    #[test]
    fn a_concurrent_update_of_the_index_survives() {
        let remote = Remote::new();
        let clone = tempdir().unwrap();
        commit(site(&["index.html"]).path(), &remote.url(), clone.path()).unwrap();
        remote.release("second chart");
        let error = push(clone.path()).unwrap_err().to_string();
        assert!(error.contains("[rejected]"), "{error}");
        assert_eq!(remote.git(&["show", "HEAD:index.yaml"]), "second chart");
    }
}
