//! Runs `probe.sh` on a hypervisor, with the key, the agent and the ssh configuration of the drivers.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use hyper::Uri;
use onepod_os::paths::Paths;
use onepod_os::process::reaper::Exit;
use onepod_os::process::tool::{self, Tool, Tools};

use super::{FrontEnd, Target};
use crate::hosts::{as_input, monitor_log, with_variables};

/// Longer than the connection and both rounds of probes.
const SSH_TIMEOUT: Duration = Duration::from_secs(90);

/// Prints the fact `logged-in`, in seconds since the epoch. ssh runs this command on the front-end at the moment when a tunnel would
/// listen: after the authentication, and before the host's login scripts.
const PRINT_LOGIN_TIME: &str = "-oLocalCommand=date +onepod%%tlogged-in%%t0%%t%%s.%%N";

/// In bytes.
const MAX_OUTPUT_LENGTH: u64 = 1 << 20;

/// The output of each probe by its name, as an error if the probe has failed.
#[derive(Debug)]
pub(super) struct Facts(BTreeMap<String, Result<String, String>>);

impl Facts {
    /// Ignores what login scripts print.
    pub(super) fn parse(output: &str) -> Self {
        let fact = |line: &str| {
            let mut fields = line.split_once("onepod\t")?.1.splitn(3, '\t');
            let name = fields.next()?;
            let code = fields.next()?;
            let text = fields.next()?.trim();
            let result = match code {
                "0" => Ok(text.to_owned()),
                // The exit code of timeout(1).
                "124" => Err("timed out".to_owned()),
                _ if text.is_empty() => Err("unexpected answer".to_owned()),
                // bash repeats the reason after the path.
                _ if text.starts_with("/dev/") => {
                    Err(text.split(" /dev/").next()?.rsplit(": ").next()?.to_owned())
                }
                _ => Err(text.to_owned()),
            };
            Some((name.to_owned(), result))
        };
        Self(output.lines().filter_map(fact).collect())
    }

    pub(super) fn get(&self, name: &str) -> Result<&str, &str> {
        let fact = self.0.get(name).ok_or("the probe did not run")?;
        fact.as_deref().map_err(String::as_str)
    }
}

/// Fails with the output of ssh if it cannot log in.
pub(super) async fn run(
    target: &Target,
    front_end: &FrontEnd,
    paths: &Paths,
    tools: &Tools,
) -> io::Result<Facts> {
    let message = monitor_log::unique_message();
    let start = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let output = ssh(target, &script(target, front_end, &message), paths, tools).await?;
    let mut facts = Facts::parse(&output);
    if let Ok(Ok(end)) = facts.get("logged-in").map(str::parse::<f64>) {
        let seconds = end - start.as_secs_f64();
        facts
            .0
            .insert("login-seconds".to_owned(), Ok(seconds.to_string()));
    }
    // Sending proves nothing for UDP, and for TCP only that some load balancer listens.
    for protocol in ["tcp", "udp"] {
        if let Some(fact @ Ok(_)) = facts.0.get_mut(&format!("monitoring-{protocol}"))
            && front_end.logs_messages
            && !monitor_log::has_received(&format!("{message}-{protocol}"), paths).await
        {
            *fact = Err("monitord did not receive the message".to_owned());
        }
    }
    Ok(facts)
}

fn script(target: &Target, front_end: &FrontEnd, message: &str) -> String {
    let peers: Vec<String> = target.peers.iter().map(ToString::to_string).collect();
    let onegate = front_end.onegate.as_ref();
    let scheme = onegate.and_then(Uri::scheme_str).unwrap_or_default();
    let port = onegate
        .and_then(Uri::port_u16)
        .unwrap_or(if scheme == "https" { 443 } else { 80 });
    with_variables(
        include_str!("probe.sh"),
        &[
            ("name", &target.name.0),
            ("peers", &peers.join(" ")),
            ("drivers_directory", front_end.directories.drivers()),
            (
                "state_directory",
                front_end.directories.state().unwrap_or_default(),
            ),
            ("front_end", &front_end.hostname),
            ("monitor_address", &front_end.monitor_address),
            ("monitor_port", &front_end.monitor_port.to_string()),
            ("message", message),
            ("onegate_scheme", scheme),
            (
                "onegate_address",
                onegate
                    .and_then(Uri::host)
                    .unwrap_or_default()
                    .trim_matches(['[', ']']),
            ),
            ("onegate_port", &port.to_string()),
        ],
    )
}

async fn ssh(target: &Target, script: &str, paths: &Paths, tools: &Tools) -> io::Result<String> {
    const OPTIONS: &str = "-A -oBatchMode=yes -oConnectTimeout=10 -oControlMaster=no -oControlPath=none -oLogLevel=ERROR -oPermitLocalCommand=yes";
    let output = tempfile::tempfile()?;
    let errors = tempfile::tempfile()?;
    let mut ssh = Tool::new("ssh", "/usr/bin/ssh", SSH_TIMEOUT);
    ssh.arguments = OPTIONS
        .split(' ')
        .chain([PRINT_LOGIN_TIME, "--", target.name.0.as_str(), "bash -s"])
        .map(Into::into)
        .collect();
    ssh.environment
        .push(("SSH_AUTH_SOCK", paths.run_one().join("ssh-agent.sock").into()));
    ssh.stdin = Some(as_input(script)?);
    ssh.stdout = Some(output.try_clone()?.into());
    ssh.stderr = Some(errors.try_clone()?.into());
    let exit = tool::run(tools, ssh).await.map_err(io::Error::other)?.exit;
    if exit == Exit::Code(0) {
        return read(output);
    }
    let errors = read(errors)?;
    Err(io::Error::other(if errors.trim().is_empty() {
        format!("ssh failed with {exit}")
    } else {
        errors
    }))
}

fn read(mut file: File) -> io::Result<String> {
    let mut bytes = Vec::new();
    file.rewind()?;
    file.take(MAX_OUTPUT_LENGTH).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
