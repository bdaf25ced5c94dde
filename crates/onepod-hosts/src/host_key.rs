//! Makes the front-end and the other hosts forget the key of a host that has a new one. Each of them keeps its own list of keys, and
//! learns the new key at its next login.

use std::time::Duration;

use one_xmlrpc::Client;
use onepod_os::error::{BoxError, Explain as _};
use onepod_os::process::tool::Tools;

use crate::check::verdict::SshFailure;
use crate::guard::REAL_SSH;
use crate::shell::{Shell, whole_error};
use crate::{HostName, pool};

const TIMEOUT: Duration = Duration::from_secs(30);

/// Takes the arguments SSH and NAME. ssh stores a key under the name and the port that its settings give the host.
const FORGET: &str = r#"for known_as in $("$0" -TG -- "$1" | awk '{ value[$1] = $2 } END { name = value["hostname"]
  print value["hostkeyalias"] ? value["hostkeyalias"] : value["port"] == 22 ? name : "[" name "]:" value["port"] }'); do
  ! ssh-keygen -F "$known_as" >/dev/null 2>&1 || ssh-keygen -R "$known_as" >/dev/null || exit
done"#;

/// Calls `visit` with the name and the outcome of each other host. The front-end keeps a key that still fits.
pub async fn forget(
    name: &HostName,
    client: &Client,
    tools: &Tools,
    mut visit: impl FnMut(&str, Result<(), BoxError>),
) -> Result<(), BoxError> {
    let log_in = async || {
        Shell::new(tools, TIMEOUT)
            .output(Some(&name.0), &["true"], "")
            .await
    };
    let failure = |error: &BoxError| SshFailure::of(&whole_error(error));
    let mut login = log_in().await;
    if login
        .as_ref()
        .is_err_and(|error| matches!(failure(error), SshFailure::HostKey))
    {
        forget_on(None, name, tools).await?;
        login = log_in().await;
    }
    if let Err(error) = login {
        match failure(&error) {
            // A reinstalled host has shown its key, but has not joined yet.
            SshFailure::Login => {}
            SshFailure::HostKey => {
                return Err(error)
                    .explain(|error| format!("{error} Put the new key of {name} into ssh.knownHosts"));
            }
            SshFailure::Name | SshFailure::Silence | SshFailure::Connection => {
                return Err(error)
                    .explain(|error| format!("{name} shows no key: {error}. Check its name and its sshd"));
            }
        }
    }
    // One after the other, because hosts can share oneadmin's home.
    for member in pool::members(client).await?.values() {
        if member.is_machine() && !member.host.is_named(name) {
            visit(
                &member.host.name,
                forget_on(Some(&member.host.name), name, tools).await,
            );
        }
    }
    Ok(())
}

async fn forget_on(machine: Option<&str>, name: &HostName, tools: &Tools) -> Result<(), BoxError> {
    let ssh = machine.map_or(REAL_SSH, |_| "ssh");
    let shell = Shell::new(tools, TIMEOUT).guarded();
    shell
        .output(machine, &["sh", "-fc", FORGET, ssh, &name.0], "")
        .await
        .map(drop)
}
