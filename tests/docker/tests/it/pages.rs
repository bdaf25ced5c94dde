//! The commands that the tests run, read from the pages. One test fails for a Docker command that is not among them.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use ignore::WalkBuilder;
use ignore::overrides::OverrideBuilder;

/// The lines of a page from the one that begins with `start` to the end of their paragraph or block.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Commands {
    page: &'static str,
    start: &'static str,
}

/// Defines constants, and `ALL` with their values. The lint for dead code reports a constant that no test uses.
macro_rules! commands {
    ($($name:ident = $page:literal $start:literal;)*) => {
        $(pub(crate) const $name: Commands = Commands { page: $page, start: $start };)*
        const ALL: &[Commands] = &[$(Commands { page: $page, start: $start }),*];
    };
}

commands! {
    PUSH = "README.md" "make push REGISTRY";
    BAKE = "docs/build-image.md" "cargo xtask image bake";
    BUILDX = "image/Dockerfile" "docker buildx build";
    ENTERPRISE = "docs/addons.md" "docker build";
    CANDIDATE = "docs/maintainers/releasing.md" "cargo xtask image bake --release";
    RUN_IT = "docs/image.md" "docker build";
    READ_ONLY = "docs/image.md" "docker run --detach --name opennebula --read-only";
    STOP = "docs/image.md" "docker stop";
    FIND_A_KEY = "docs/configuration.md" "docker run --rm --entrypoint";
    HELP_OF_RUN = "docs/cli.md" "docker run --detach";
    HELP_OF_LAYOUT = "docs/cli.md" "docker run --rm -v one:";
    HELP_OF_PROBE = "docs/cli.md" "docker exec opennebula onepod probe";
    HELP_OF_STATUS = "docs/cli.md" "docker exec opennebula onepod status";
    HELP_OF_UPLOAD = "docs/cli.md" "docker exec -i opennebula onepod upload";
    HELP_OF_DRILL = "docs/cli.md" "docker run --rm -v backup:";
    BACK_UP = "docs/backups.md" "docker run --detach --name opennebula --volume one:";
    RESTORE = "docs/backups.md" "docker run --detach --name opennebula --volume restored:";
    COMPOSE_HEADER = "compose.yaml" "mkdir";
    COMPOSE_OF_README = "README.md" "mkdir";
    COMPOSE_UP = "docs/compose.md" "mkdir";
    COMPOSE_PUSHED = "docs/compose.md" "docker tag";
    COMPOSE_STOP = "docs/compose.md" "docker compose stop";
    COMPOSE_FIRST_START = "docs/databases.md" "docker compose exec mariadb";
    COMPOSE_BACK_UP = "docs/compose.md" "docker volume create";
    COMPOSE_RESTORE = "docs/compose.md" "ONEPOD_RESTORE_SNAPSHOT=latest docker";
    COMPOSE_OVERWRITE = "docs/compose.md" "ONEPOD_RESTORE_SNAPSHOT=latest ONEPOD_RESTORE_OVERWRITE";
}

impl Commands {
    pub(crate) fn text(self) -> Result<String> {
        let lines = lines(self.page)?;
        let from = lines.iter().position(|line| line.starts_with(self.start));
        let from = from.with_context(|| format!("{self:?} is not on its page"))?;
        let own = lines[from..].iter().take_while(|line| {
            let is_other_tool = ["kubectl ", "onepod ", "buildah ", "cargo xtask release"];
            !line.is_empty() && *line != "```" && !is_other_tool.iter().any(|tool| line.starts_with(tool))
        });
        Ok(own.cloned().collect::<Vec<_>>().join("\n"))
    }
}

fn checkout() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

/// Without their indentation. In other files than Markdown, commands are indented comments.
fn lines(page: &str) -> Result<Vec<String>> {
    let text = fs::read_to_string(checkout().join(page)).with_context(|| page.to_owned())?;
    let is_markdown = Path::new(page)
        .extension()
        .is_some_and(|extension| extension == "md");
    let command = |line: &str| match line.strip_prefix("#   ") {
        _ if is_markdown => line.trim().to_owned(),
        comment => comment.unwrap_or_default().trim().to_owned(),
    };
    Ok(text.lines().map(command).collect())
}

/// Whether the line runs Docker, also after a pipe or after variables.
fn is_docker_command(line: &str) -> bool {
    let program = |part: &str| part.split_whitespace().find(|word| !word.contains('=')) == Some("docker");
    line.split(['|', '&']).any(program)
}

/// The files that show commands to users.
fn pages() -> Result<Vec<String>> {
    let root = checkout();
    let wanted = OverrideBuilder::new(&root)
        .add("*.md")?
        .add("/compose*.yaml")?
        .add("image/Dockerfile")?
        .add("!.git")?
        .build()?;
    let walk = WalkBuilder::new(&root)
        .hidden(false)
        .parents(false)
        .require_git(false)
        .overrides(wanted)
        .build();
    let mut pages = Vec::new();
    for entry in walk {
        let path = entry?.into_path();
        if path.is_file() {
            pages.push(path.strip_prefix(&root)?.display().to_string());
        }
    }
    ensure!(pages.iter().any(|page| page == "docs/compose.md"), "{pages:?}");
    Ok(pages)
}

#[test]
fn every_docker_command_of_the_pages_is_run() -> Result<()> {
    let tested: Vec<String> = ALL
        .iter()
        .map(|commands| commands.text())
        .collect::<Result<_>>()?;
    for page in &pages()? {
        for line in lines(page)?.iter().filter(|line| is_docker_command(line)) {
            ensure!(
                tested.iter().any(|text| text.lines().any(|run| run == line)),
                "no test of tests/docker runs this command of {page}: {line}"
            );
        }
    }
    Ok(())
}
