//! `forge`: the commands of the first workflows, which forks may still call. Ours use `ci` and `release`.

use std::env;
use std::ffi::OsString;
use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context as _, Result};
use clap::Subcommand;
use serde_json::Value;

use super::ci::Ci;
use super::release::chart::Chart;
use crate::digest::sha256;
use crate::repo::Repo;
use crate::sh::{Cmd, cmd};
use crate::{files, progress};

#[derive(Debug, Subcommand)]
pub(crate) enum Forge {
    #[command(flatten)]
    Ci(Ci),
    /// Makes what a command prints an output of the step
    Output {
        name: String,
        #[arg(last = true, required = true)]
        command: Vec<OsString>,
    },
    /// Writes what a command prints to a file
    File {
        path: PathBuf,
        #[arg(last = true, required = true)]
        command: Vec<OsString>,
    },
    /// Adds what a command prints to the summary of the run
    Summary {
        #[arg(last = true, required = true)]
        command: Vec<OsString>,
    },
    /// The same as `release chart push`
    PushChart {
        #[arg(long)]
        packages: PathBuf,
        #[arg(long)]
        to: String,
    },
    /// Enables the scheduled workflows again
    KeepAlive,
    /// Opens an issue with a link to this run, or comments on the open one
    Tell {
        #[arg(long)]
        title: String,
        #[arg(long, default_value = "")]
        text: String,
        /// Does nothing if there is an issue of this title, open or closed
        #[arg(long)]
        once: bool,
    },
    /// Prints the packages that apt offers in a container of an image
    Offered {
        #[arg(long)]
        image: String,
    },
}

impl Forge {
    pub(crate) fn run(self, repo: &Repo) -> Result<ExitCode> {
        match self {
            Self::Ci(ci) => ci.run(repo)?,
            Self::Output { name, command } => {
                let text = xtask(&command)?.read()?;
                progress::say(&text);
                // No text contains its own digest.
                let end = sha256(text.as_bytes());
                append("GITHUB_OUTPUT", &format!("{name}<<{end}\n{text}\n{end}\n"))?;
            }
            Self::File { path, command } => files::write(&path, xtask(&command)?.read()? + "\n")?,
            Self::Summary { command } => {
                let log = repo.log("forge-summary");
                let status = xtask(&command)?.tee(&log)?;
                let code = files::read(&log)?.trim_end().replace('\n', "\n    ");
                append("GITHUB_STEP_SUMMARY", &format!("\n    {code}\n"))?;
                return Ok(ExitCode::from(u8::from(!status.success())));
            }
            Self::PushChart { packages, to } => Chart::Push { packages, to }.run(repo)?,
            Self::KeepAlive => {
                let repository = variable("GITHUB_REPOSITORY")?;
                for name in scheduled(&repo.root.join(".github/workflows"))? {
                    let path = format!("repos/{repository}/actions/workflows/{name}/enable");
                    cmd("gh").args(["api", "--method", "PUT", &path]).read()?;
                }
            }
            Self::Tell { title, text, once } => {
                let [server, repository, run] =
                    ["GITHUB_SERVER_URL", "GITHUB_REPOSITORY", "GITHUB_RUN_ID"].map(variable);
                let body = format!("{text}\n\n{}/{}/actions/runs/{}\n", server?, repository?, run?);
                progress::say(&tell(|| cmd("gh"), &title, body.trim_start(), once)?);
            }
            Self::Offered { image } => {
                let script = "apt-get -o APT::Update::Error-Mode=any -o APT::Sandbox::User=root update >&2 && exec apt-cache dumpavail";
                let arguments = [
                    "run",
                    "--rm",
                    "--user=0:0",
                    "--entrypoint=/bin/sh",
                    &image,
                    "-c",
                    script,
                ];
                progress::say(&cmd("docker").args(arguments).read()?);
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}

fn xtask(command: &[OsString]) -> Result<Cmd> {
    Ok(cmd(env::current_exe()?).args(command))
}

fn variable(name: &str) -> Result<String> {
    env::var(name).with_context(|| format!("{name} is not set: this runs in a workflow of GitHub"))
}

/// Appends to the file that a variable names.
fn append(name: &str, text: &str) -> Result<()> {
    let path = variable(name)?;
    let file = OpenOptions::new().append(true).create(true).open(&path);
    file.and_then(|mut file| file.write_all(text.as_bytes()))
        .context(path)
}

fn scheduled(folder: &Path) -> Result<Vec<String>> {
    let mut names = Vec::new();
    for file in files::list(folder)? {
        let workflow: Value = serde_saphyr::from_str(&files::read(&file)?)?;
        // YAML 1.1 reads the key as a switch.
        if ["on", "true"]
            .iter()
            .any(|key| workflow[key].get("schedule").is_some())
        {
            names.push(files::name(&file));
        }
    }
    Ok(names)
}

fn tell(gh: impl Fn() -> Cmd, title: &str, body: &str, once: bool) -> Result<String> {
    let state = if once { "all" } else { "open" };
    let search = format!("in:title \"{title}\"");
    let list = [
        "issue",
        "list",
        "--state",
        state,
        "--search",
        &search,
        "--limit=100",
        "--json=number,title",
    ];
    let issues: Vec<Value> = serde_json::from_str(&gh().args(list).read()?)?;
    match issues
        .iter()
        .find(|issue| issue["title"] == title)
        .map(|issue| issue["number"].to_string())
    {
        Some(number) if once => Ok(format!("issue {number} has this title")),
        Some(number) => gh().args(["issue", "comment", &number, "--body", body]).read(),
        None => gh()
            .args(["issue", "create", "--title", title, "--body", body])
            .read(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_scheduled_workflows() {
        let folder = Repo::find().unwrap().root.join(".github/workflows");
        assert_eq!(
            scheduled(&folder).unwrap(),
            ["image.yml", "nightly.yml", "watch.yml"]
        );
    }

    #[test]
    fn opens_an_issue_once_and_comments_afterwards() {
        let script = r#"if [ "$2" = list ]; then echo '[{"number": 7, "title": "old"}]'; else echo "$@"; fi"#;
        for (title, once, expected) in [
            ("new", false, "issue create --title new --body b"),
            ("old", false, "issue comment 7 --body b"),
            ("old", true, "issue 7 has this title"),
        ] {
            assert_eq!(
                tell(|| cmd("sh").args(["-c", script, "gh"]), title, "b", once).unwrap(),
                expected
            );
        }
    }
}
