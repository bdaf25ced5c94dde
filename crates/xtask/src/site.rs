//! The manual as a site: mdBook renders a copy of the repository's Markdown, and lychee checks the links. Links to other sites are not
//! checked.

mod links;
pub(crate) mod publish;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};

use crate::files;
use crate::repo::Repo;
use crate::sh::{Cmd, cmd};
use crate::tools::{LYCHEE, MDBOOK, MERMAID, Tool};
use links::Links;

pub(crate) const TOOLS: [Tool; 3] = [MDBOOK, MERMAID, LYCHEE];
const CONFIG: &str = ".config/site";
/// The pages and their pictures, as patterns of .gitignore.
const CONTENT: [&str; 4] = ["/*.md", "docs/**", "charts/**/*.md", "cluster/**/*.md"];

/// Where [`build`] leaves the site.
pub(crate) fn output(repo: &Repo) -> PathBuf {
    project(repo).join("book")
}

/// Builds and checks the site. Links to source files lead to `github_repository`, which is `OWNER/NAME`.
pub(crate) fn build(repo: &Repo, github_repository: &str) -> Result<()> {
    let content = repo.files(&CONTENT)?;
    files::empty_folder(&project(repo))?;
    copy_config(repo)?;
    copy_content(repo, &content, github_repository)?;
    repo.run("mdbook", mdbook(repo, "build", github_repository))?;
    check_navigation(&output(repo), &content)?;
    let lychee = cmd(LYCHEE.path(repo))
        .args(["--offline", "--include-fragments", "--no-progress", "**/*.html"])
        .arg(repo.root.join(CONFIG).join("released-links.md"));
    lychee.dir(output(repo)).run(&repo.log("links"))
}

pub(crate) fn mdbook(repo: &Repo, verb: &str, github_repository: &str) -> Cmd {
    cmd(MDBOOK.path(repo)).arg(verb).arg(project(repo)).env(
        "MDBOOK_OUTPUT__HTML__GIT_REPOSITORY_URL",
        format!("https://github.com/{github_repository}"),
    )
}

/// mdBook publishes every file below its source folder, so it cannot run on the checkout itself.
fn project(repo: &Repo) -> PathBuf {
    repo.state.join("site")
}

fn copy_config(repo: &Repo) -> Result<()> {
    let config = repo.root.join(CONFIG);
    let project = project(repo);
    for name in ["book.toml", "diagrams.js", "site.css"] {
        copy(&config.join(name), &project.join(name))?;
    }
    copy(&config.join("SUMMARY.md"), &project.join("src/SUMMARY.md"))?;
    copy(&MERMAID.path(repo), &project.join("src").join(MERMAID.name))?;
    copy(
        &repo.root.join("docs/icon.svg"),
        &project.join("theme/favicon.svg"),
    )?;
    // Replaces mdBook's web fonts.
    files::write(
        &project.join("theme/fonts/fonts.css"),
        "/* The system's fonts. */\n",
    )
}

fn copy_content(repo: &Repo, content: &[String], github_repository: &str) -> Result<()> {
    let links = Links {
        root: &repo.root,
        content,
        github_repository,
    };
    for path in content {
        let from = repo.root.join(path);
        let to = project(repo).join("src").join(path);
        if is_page(path) {
            files::write(&to, links.rewrite(path, &files::read(&from)?))?;
        } else {
            copy(&from, &to)?;
        }
    }
    Ok(())
}

/// mdBook silently leaves out a page that the navigation lacks.
fn check_navigation(output: &Path, content: &[String]) -> Result<()> {
    let is_missing = |path: &&str| is_page(path) && !output.join(path).with_extension("html").exists();
    let missing: Vec<&str> = content.iter().map(String::as_str).filter(is_missing).collect();
    ensure!(
        missing.is_empty(),
        "add these pages to the navigation in {CONFIG}/SUMMARY.md: {}",
        missing.join(", ")
    );
    Ok(())
}

fn is_page(path: &str) -> bool {
    Path::new(path)
        .extension()
        .is_some_and(|extension| extension == "md")
}

fn copy(from: &Path, to: &Path) -> Result<()> {
    let content = fs::read(from).with_context(|| format!("cannot read {}", from.display()))?;
    files::write(to, content)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_a_page_that_the_navigation_lacks() {
        let output = tempfile::tempdir().unwrap();
        files::write(&output.path().join("docs/from-0.2.6.html"), "").unwrap();
        let content = ["docs/from-0.2.6.md", "docs/icon.svg", "docs/new.md"].map(String::from);
        let error = check_navigation(output.path(), &content).unwrap_err().to_string();
        assert!(error.ends_with("SUMMARY.md: docs/new.md"), "{error}");
    }
}
