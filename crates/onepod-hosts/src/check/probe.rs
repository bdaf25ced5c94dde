//! Runs `state.sh` and `paths.sh` on a hypervisor, with the key, the agent and the ssh configuration of the drivers.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use hyper::Uri;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;

use super::lag::Guests;
use super::{Check, FrontEnd, Target, manifest};
use crate::pool::Member;
use crate::shell::{Shell, printable, whole_error};
use crate::{HostName, guard, monitor_log, with_variables};

/// Longer than the connection and one round of probes.
const STATE_TIMEOUT: Duration = Duration::from_secs(40);
/// Longer than the connection and both rounds of probes.
const SSH_TIMEOUT: Duration = Duration::from_secs(90);

/// Prints the fact `logged-in`, in seconds since the epoch. ssh runs this command on the front-end at the moment when a tunnel would
/// listen: after the authentication, and before the host's login scripts.
const PRINT_LOGIN_TIME: &str = "-oLocalCommand=date +onepod%%tlogged-in%%t0%%t%%s.%%N";

/// The output of each probe by its name, as an error if the probe has failed.
#[derive(Debug)]
pub(crate) struct Facts(BTreeMap<String, Result<String, String>>);

impl Facts {
    /// Ignores what login scripts print.
    pub(crate) fn parse(output: &str) -> Self {
        let fact = |line: &str| {
            let mut fields = line.split_once("onepod\t")?.1.splitn(3, '\t');
            let name = fields.next()?;
            let code = fields.next()?;
            let text = &printable(fields.next().unwrap_or_default().trim());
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

    /// The output of a probe that has run and failed.
    pub(crate) fn failure(&self, name: &str) -> Option<&str> {
        self.0.get(name)?.as_ref().err().map(String::as_str)
    }

    pub(crate) fn is_package_too_old(&self) -> bool {
        self.get("library").is_ok_and(|text| text.ends_with("missing"))
    }

    pub(crate) fn get(&self, name: &str) -> Result<&str, &str> {
        let fact = self.0.get(name).ok_or("the probe did not run")?;
        fact.as_deref().map_err(String::as_str)
    }
}

/// The probes of the loop. Fails with the output of ssh if it cannot log in.
pub(crate) async fn state(
    member: &Member,
    guests: &Guests,
    front_end: &FrontEnd,
    paths: &Paths,
    tools: &Tools,
) -> Result<Facts, String> {
    let name = member
        .host
        .name
        .parse()
        .map_err(|error| format!("its name {error}"))?;
    let script = state_script(Some(member), guests, front_end) + "wait\n";
    let option = super::key_exchange::cheapest_first(&member.host.name, tools).await;
    let options = Vec::from_iter(option.as_deref());
    let shell = Shell::new(tools, STATE_TIMEOUT).with_options(&options);
    run(&name, &script, shell.with_agent(paths)).await
}

/// The same with all probes. `member` is given for a host that should have the drivers already.
pub(super) async fn all(
    target: &Target,
    member: Option<&Member>,
    guests: &Guests,
    front_end: &FrontEnd,
    paths: &Paths,
    tools: &Tools,
) -> Result<Facts, String> {
    let message = monitor_log::unique_message();
    let start = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let script = state_script(member, guests, front_end) + &paths_script(target, front_end, &message);
    let shell = Shell::new(tools, SSH_TIMEOUT).with_options(&[
        "-oConnectTimeout=10",
        "-oPermitLocalCommand=yes",
        PRINT_LOGIN_TIME,
    ]);
    let mut facts = run(&target.name, &script, shell.with_agent(paths)).await?;
    if let Ok(Ok(end)) = facts.get("logged-in").map(str::parse::<f64>) {
        let seconds = end - start.as_secs_f64();
        facts
            .0
            .insert("login-seconds".to_owned(), Ok(seconds.to_string()));
    }
    // Sending proves nothing for UDP, and for TCP only that some load balancer listens.
    for protocol in ["tcp", "udp", "large"] {
        if let Some(fact @ Ok(_)) = facts.0.get_mut(&format!("monitoring-{protocol}"))
            && front_end.logs_messages
            && !monitor_log::has_received(&format!("{message}-{protocol}"), paths).await
        {
            *fact = Err("monitord did not receive the message".to_owned());
        }
    }
    Ok(facts)
}

fn state_script(member: Option<&Member>, guests: &Guests, front_end: &FrontEnd) -> String {
    let words = |ids: &[i32]| ids.iter().map(i32::to_string).collect::<Vec<_>>().join(" ");
    let id = member
        .filter(|member| front_end.expects_agent(member))
        .map(|member| member.host.id.to_string());
    let logs_in = member.is_none_or(|member| !member.skipped.contains(&Check::SshToFrontEnd));
    with_variables(
        include_str!("state.sh"),
        &[
            ("id", &id.unwrap_or_default()),
            ("drivers_directory", front_end.directories.drivers()),
            (
                "state_directory",
                front_end.directories.state().unwrap_or_default(),
            ),
            ("agent_config", &front_end.directories.agent_config()),
            ("running", &words(&guests.running)),
            ("not_running", &words(&guests.not_running)),
            ("list_remotes", manifest::LIST),
            ("manifest", member.map_or("", |_| &front_end.remotes.manifest)),
            ("library", front_end.remotes.library.unwrap_or_default()),
            ("front_end", if logs_in { &front_end.hostname } else { "" }),
            ("expect_run", &guard::expect_run(&front_end.run)),
            ("monitor_address", &front_end.monitor_address),
            ("monitor_port", &front_end.monitor_port.to_string()),
        ],
    )
}

fn paths_script(target: &Target, front_end: &FrontEnd, message: &str) -> String {
    let peers: Vec<String> = target.peers.iter().map(ToString::to_string).collect();
    let onegate = front_end.onegate.as_ref();
    let scheme = onegate.and_then(Uri::scheme_str).unwrap_or_default();
    let port = onegate
        .and_then(Uri::port_u16)
        .unwrap_or(if scheme == "https" { 443 } else { 80 });
    with_variables(
        include_str!("paths.sh"),
        &[
            ("name", &target.name.0),
            ("peers", &peers.join(" ")),
            ("message", message),
            ("datastores", &front_end.datastores),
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

async fn run(name: &HostName, script: &str, shell: Shell<'_>) -> Result<Facts, String> {
    // bash reads a script from a pipe byte by byte, and the manifest is long.
    let output = shell
        .output(Some(&name.0), &["bash", "-c", r#"eval "$(cat)""#], script)
        .await;
    output
        .map(|output| Facts::parse(&output))
        .map_err(|error| whole_error(&error))
}
