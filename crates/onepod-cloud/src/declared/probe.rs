//! Tries the URL of a new image before oned gets it.
//!
//! oned reads it without a time limit, in one of the 15 threads of its API, so a few retries for a server that stays silent would
//! block all clients. Its message for any failure is also "Permission denied".

use std::env;
use std::ffi::OsString;
use std::io::{self, Seek as _, Write as _};
use std::process::Command;

use onepod_os::paths::Paths;

use super::DeclaredError;

/// curl's exit code for a server that ignores the range, and announces the whole file.
const TOO_LARGE: i32 = 63;

/// As the vendor's downloader, it follows redirects.
const OPTIONS: &str = "--disable --fail --silent --show-error --location --globoff --max-time 15 --range 0-65535 \
                       --max-filesize 65536 --output /dev/null --write-out %{size_download} --config -";

/// The variables that the user has given to oned, such as a proxy, by their names in the container and for oned.
pub(super) fn variables_of_oned() -> impl Iterator<Item = (OsString, String, OsString)> {
    ["ONEPOD_ENV_all__", "ONEPOD_ENV_oned__"]
        .into_iter()
        .flat_map(|prefix| {
            env::vars_os().filter_map(move |(name, value)| {
                let own = name.to_str()?.strip_prefix(prefix)?.to_owned();
                Some((name, own, value))
            })
        })
}

pub(super) async fn url(url: String) -> Result<(), DeclaredError> {
    let result = tokio::task::spawn_blocking(move || curl(&url)).await;
    result.map_err(io::Error::from).flatten().map_err(|error| {
        DeclaredError::Other(format!("cannot read PATH: {error}. Check the URL, and that the front-end may reach it (networkPolicy.web, proxy, extraCAs)"))
    })
}

#[expect(
    clippy::disallowed_methods,
    reason = "a command of its own, which has no reaper"
)]
fn curl(url: &str) -> io::Result<()> {
    // Not as an argument: it can have a password.
    let mut config = tempfile::tempfile()?;
    writeln!(config, "url = {url:?}")?;
    config.rewind()?;
    let variables = variables_of_oned().map(|(_, name, value)| (name, value));
    // A command that `kubectl exec` has started lacks the variable of the services.
    let authorities = Some(Paths::new("/").trusted_certificates())
        .filter(|file| file.exists() && env::var_os("CURL_CA_BUNDLE").is_none());
    let output = Command::new("curl")
        .args(OPTIONS.split(' '))
        .envs(authorities.map(|file| ("CURL_CA_BUNDLE", file)))
        .envs(variables)
        .stdin(config)
        .output()?;
    // A server that announces no size is read until the time is over.
    let received = String::from_utf8_lossy(&output.stdout).parse().unwrap_or(0_u64);
    if matches!(output.status.code(), Some(0 | TOO_LARGE)) || received >= 65536 {
        return Ok(());
    }
    Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim()))
}
