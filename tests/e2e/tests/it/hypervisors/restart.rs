//! An orderly restart of the front-end while a host copies an image from it.

use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::Pod;

use super::Hosts;
use super::guest::{show, wait_for_guest};
use crate::cluster::until;
use crate::release::{FRONT_END, Release};

/// Holds a host's ssh client before it connects, until it reads a line from a pipe. It then opens a new connection.
const HOLD_SSH: &str = r#"set -e
install -d -o oneadmin /run/hold
mkfifo -m 666 /run/hold/pipe
install /dev/stdin /usr/local/bin/ssh <<'END'
#!/bin/sh
echo "$*" >/run/hold/arguments
read -r _ </run/hold/pipe
exec /usr/bin/ssh -o ControlPath=none "$@"
END
"#;
const RELEASE_SSH: &str = "rm /usr/local/bin/ssh && echo >/run/hold/pipe";
const PROLOG: &str = "1";

pub(super) fn during_prolog(release: &mut Release, hosts: &Hosts) -> Result<()> {
    let host = &hosts.first;
    host.run(HOLD_SSH)?;
    release.exec(&[
        "onetemplate",
        "instantiate",
        "guest",
        "--name",
        "second",
        "--hold",
    ])?;
    release.exec(&["onevm", "deploy", "second", &host.address])?;
    until("the host's request for the image", Duration::from_mins(2), || {
        host.run("grep /datastores/1 /run/hold/arguments")
    })?;
    let state = &show(release, "vm", "second")?["LCM_STATE"];
    ensure!(state == PROLOG, "LCM_STATE is {state}");
    release.replace_pod(|release| {
        release.cluster.delete::<Pod>(FRONT_END)?;
        // From then on, an ordinary Service has no endpoint.
        until("the terminating pod not ready", Duration::from_mins(2), || {
            let conditions = release.front_end()?.status.and_then(|status| status.conditions);
            let ready = conditions
                .into_iter()
                .flatten()
                .find(|condition| condition.type_ == "Ready");
            ensure!(ready.is_some_and(|ready| ready.status == "False"), "it is ready");
            Ok(())
        })?;
        host.run(RELEASE_SSH).map(drop)
    })?;
    wait_for_guest(release, "second").map(drop)
}
