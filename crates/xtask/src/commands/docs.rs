//! `docs`: serves, builds and publishes the manual's site.

use anyhow::{Result, ensure};
use clap::{Args, Subcommand};

use crate::progress::{self, Progress};
use crate::release::destination::UPSTREAM;
use crate::repo::Repo;
use crate::sh::cmd;
use crate::site;

#[derive(Debug, Args)]
pub(crate) struct Docs {
    #[command(subcommand)]
    action: Option<Action>,
    /// The port on 127.0.0.1
    #[arg(long, default_value_t = 3000)]
    port: u16,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Only builds the site, and checks its links and navigation
    Build {
        /// Where links to source files lead
        #[arg(long, value_name = "OWNER/NAME", env = "GITHUB_REPOSITORY", default_value = UPSTREAM)]
        github_repository: String,
    },
    /// Pushes the built site to the branch gh-pages of the remote `origin`
    Push,
}

impl Docs {
    pub(crate) fn run(self, repo: &Repo) -> Result<()> {
        match self.action {
            None => serve(repo, self.port),
            Some(Action::Build { github_repository }) => {
                build(repo, &github_repository)?;
                progress::say(&site::output(repo).display().to_string());
                Ok(())
            }
            Some(Action::Push) => {
                let origin = cmd("git").args(["remote", "get-url", "origin"]);
                site::publish::publish(&site::output(repo), &origin.dir(&repo.root).read()?)
            }
        }
    }
}

fn build(repo: &Repo, github_repository: &str) -> Result<()> {
    let mut progress = Progress::start();
    for tool in site::TOOLS {
        progress.step(tool.name, || tool.install(repo))?;
    }
    progress.step("site", || site::build(repo, github_repository))
}

fn serve(repo: &Repo, port: u16) -> Result<()> {
    build(repo, UPSTREAM)?;
    let status = site::mdbook(repo, "serve", UPSTREAM)
        .args(["--hostname", "127.0.0.1", "--port", &port.to_string()])
        .show()?;
    ensure!(
        status.success(),
        "mdBook failed ({status}); if port {port} is in use, run `cargo xtask docs --port PORT`"
    );
    Ok(())
}
