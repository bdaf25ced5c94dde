//! The revision of the remotes: the digest of each file, and which are executable. The front-end and the hosts list it the same way.

use std::time::Duration;

use onepod_os::error::{BoxError, Explain as _};
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;

use crate::shell::Shell;

/// Lists the directory `$0`. Python's caches and the agent's record of its guests are the host's own.
pub(super) const LIST: &str = r#"cd -- "$0" && export LC_ALL=C &&
files() { find -L . -name __pycache__ -prune -o -type f ! -path './im/status_*.db*' "$@"; } &&
{ files -perm -100 -print; files -exec sha256sum {} +; } | sort"#;

const TIMEOUT: Duration = Duration::from_mins(1);

pub(super) async fn read(paths: &Paths, tools: &Tools) -> Result<String, BoxError> {
    let directory = paths.remotes().display().to_string();
    let output = Shell::new(tools, TIMEOUT)
        .output(None, &["sh", "-c", LIST, &directory], "")
        .await;
    Ok(output
        .explain(|error| format!("cannot read {directory}: {error}"))?
        .trim_end()
        .to_owned())
}
