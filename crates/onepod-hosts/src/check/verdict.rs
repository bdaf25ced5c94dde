//! What the facts about a hypervisor mean, and the remedy for each failure. Pure functions.

use onepod_os::elsewhere::FORGET_HOST_KEY;

use super::probe::Facts;
use super::{Check, FrontEnd, Outcome, Target, Verdict};
use crate::fencing::witnesses::is_silence;
use crate::guard::OTHER_FRONT_END;
use crate::pool::Member;
use crate::{Driver, Host, HostState, NO_ADDRESS};

/// oneadmin's uid in the vendor's packages.
const VENDOR_UID: u32 = 9869;

/// Sunstone connects to its ssh tunnel after this time, in seconds (`src/fireedge/src/server/utils/sshTunnel.js`, 7.0.0 to 7.4.0).
const CONSOLE_TUNNEL_DELAY: f64 = 1.0;

const NEEDS_PACKAGE: &str = "needs the node package of the front-end's release";

/// `facts` has the output of ssh if the login has failed.
pub(super) fn of_probes(
    facts: Result<&Facts, &str>,
    target: &Target,
    front_end: &FrontEnd,
) -> Vec<(Check, Verdict)> {
    let judge = |check: Check, rule: &dyn Fn(&Facts) -> Verdict| {
        (check, facts.map_or_else(|_| skipped("needs ssh"), rule))
    };
    let name = &target.name.0;
    vec![
        (Check::Ssh, login(facts.err(), name)),
        judge(Check::Console, &console),
        judge(Check::Uid, &|facts| uid(facts, front_end)),
        judge(Check::Version, &|facts| version(facts, name, &front_end.release)),
        judge(Check::Remotes, &|facts| remotes(facts, name, front_end)),
        judge(Check::Libvirt, &|facts| libvirt(facts, name)),
        judge(Check::Virtualization, &|facts| {
            virtualization(facts, target.driver)
        }),
        judge(Check::SshToFrontEnd, &|facts| {
            ssh_to_front_end(facts, name, front_end)
        }),
        judge(Check::SshToHosts, &|facts| ssh_to_hosts(facts, target)),
        judge(Check::Migration, &|facts| migration(facts, target)),
        judge(Check::MonitoringTcp, &|facts| {
            monitoring(facts.get("monitoring-tcp"), "TCP", front_end)
        }),
        judge(Check::MonitoringUdp, &|facts| match facts.get("monitoring-udp") {
            Ok(_) if !front_end.logs_messages => {
                skipped("needs monitord's log with LOG/DEBUG_LEVEL 2 or more")
            }
            fact => monitoring(fact, "UDP", front_end),
        }),
        judge(Check::Onegate, &|facts| onegate(facts, front_end)),
    ]
}

/// Those verdicts of [`of_probes`] for which the loop has the facts. The status has the states `init` and `err` from oned.
pub(crate) fn of_member(
    facts: Result<&Facts, &str>,
    member: &Member,
    front_end: &FrontEnd,
) -> Vec<(Check, Verdict)> {
    let host = &member.host;
    let mut verdicts = vec![(Check::Ssh, login(facts.err(), &host.name))];
    if let Ok(facts) = facts {
        let has_libvirt = host.driver().is_some();
        if has_libvirt || facts.is_package_too_old() {
            verdicts.push((Check::Version, version(facts, &host.name, &front_end.release)));
        }
        // monitord is about to copy them to a new host.
        if host.state != HostState::Init {
            verdicts.push((Check::Remotes, remotes(facts, &host.name, front_end)));
        }
        if has_libvirt {
            verdicts.push((Check::Libvirt, libvirt(facts, &host.name)));
        }
        verdicts.push((
            Check::SshToFrontEnd,
            ssh_to_front_end(facts, &host.name, front_end),
        ));
        verdicts.extend(of_agent(facts, host).map(|verdict| (Check::State, verdict)));
    }
    verdicts.retain(|(check, _)| !member.skipped.contains(check));
    verdicts
}

/// Only for a host that oned wrongly takes for monitored.
pub(super) fn of_agent(facts: &Facts, host: &Host) -> Option<Verdict> {
    let problem = facts
        .failure("agent")
        .filter(|_| matches!(host.state, HostState::Monitored | HostState::Disabled))?;
    Some(failed(
        format!("its monitoring agent {problem}"),
        "the front-end restarts it; if this lasts, see `onepod logs oned`",
    ))
}

pub(super) fn of_other_manager(manager: &str, name: &str) -> Verdict {
    failed(
        format!("another installation manages it: {manager}"),
        format!("to manage it here, run `onepod host take-over {name}`"),
    )
}

pub(crate) fn without_data() -> Verdict {
    Verdict {
        result: Outcome::Warning,
        ..failed(
            "no monitoring data since oned's start",
            "if this lasts for minutes, see the check monitoring-udp",
        )
    }
}

pub(super) fn of_state(host: &Host, reason: impl FnOnce() -> String) -> Verdict {
    let retry = format!(
        "correct the cause; `onepod host add {}` then retries at once",
        host.name
    );
    match host.state {
        HostState::Monitored => ok("monitored"),
        HostState::Disabled => skipped("disabled by an operator"),
        HostState::Offline => skipped("set offline by an operator"),
        HostState::Init => failed(format!("no monitoring data yet: {}", reason()), retry),
        HostState::Error => failed(format!("error: {}", reason()), retry),
    }
}

/// Why ssh has failed, by OpenSSH's messages.
pub(super) enum SshFailure {
    HostKey,
    Login,
    Name,
    /// Not even the kernel of the other side answers.
    Silence,
    Connection,
}

impl SshFailure {
    pub(super) fn of(output: &str) -> Self {
        if output.contains("Host key verification failed") {
            Self::HostKey
        } else if output.contains("Permission denied (") {
            Self::Login
        } else if output.contains("Could not resolve") {
            Self::Name
        } else if is_silence(output) {
            Self::Silence
        } else {
            Self::Connection
        }
    }
}

pub(super) fn login(error: Option<&str>, name: &str) -> Verdict {
    let Some(output) = error else {
        return ok("logged in as oneadmin");
    };
    let remedy = match SshFailure::of(output) {
        SshFailure::HostKey if output.contains("has changed") => {
            return failed(
                "the host key has changed",
                format!(
                    "if the host was reinstalled, run {}, or correct ssh.knownHosts",
                    FORGET_HOST_KEY.fill(&[&name])
                ),
            );
        }
        SshFailure::HostKey => "add the host's key to ssh.knownHosts".to_owned(),
        SshFailure::Login => join(name),
        SshFailure::Name => {
            "use the host's address, or add its name to your DNS or to hostAliases".to_owned()
        }
        SshFailure::Silence => {
            "power the host on, or allow TCP port 22 in its firewall and in networkPolicy.hypervisors"
                .to_owned()
        }
        SshFailure::Connection => {
            "start sshd on the host, and allow TCP port 22 in its firewall and in networkPolicy.hypervisors"
                .to_owned()
        }
    };
    failed(output.trim().lines().next_back().unwrap_or_default(), remedy)
}

fn console(facts: &Facts) -> Verdict {
    let Ok(Ok(seconds)) = facts.get("login-seconds").map(str::parse::<f64>) else {
        return skipped("ssh has not reported the time of its login");
    };
    let detail = format!("the ssh login takes {seconds:.2} s");
    if seconds <= CONSOLE_TUNNEL_DELAY {
        return ok(detail);
    }
    Verdict {
        result: Outcome::Warning,
        ..failed(
            format!(
                "{detail}, and Sunstone waits only {CONSOLE_TUNNEL_DELAY} s for its tunnel: consoles show \"Disconnected\""
            ),
            "set `UseDNS no` and `GSSAPIAuthentication no` in the host's sshd, and see how long the pod takes to resolve the host's name",
        )
    }
}

fn uid(facts: &Facts, front_end: &FrontEnd) -> Verdict {
    let (Ok(text) | Err(text)) = facts.get("uid");
    // Some platforms choose the pod's uid.
    if text
        .parse()
        .is_ok_and(|uid| [VENDOR_UID, front_end.uid].contains(&uid))
    {
        return ok(text);
    }
    failed(
        format!("oneadmin has the uid {text}"),
        format!(
            "run `usermod --uid {VENDOR_UID} oneadmin` on the host: shared datastores need the same uid everywhere"
        ),
    )
}

fn version(facts: &Facts, name: &str, release: &str) -> Verdict {
    if facts.is_package_too_old() {
        return failed(
            format!("its node package is too old for the drivers of {release}"),
            upgrade(name),
        );
    }
    let Some(version) = facts
        .get("version")
        .ok()
        .and_then(|text| text.strip_prefix("installed "))
    else {
        return failed("opennebula-node-kvm is not installed", join(name));
    };
    if version.split('-').next() == Some(release) {
        return ok(format!("opennebula-node-kvm {version}"));
    }
    failed(
        format!("opennebula-node-kvm is {version}, and the front-end {release}"),
        format!("{}; remove a newer package first", upgrade(name)),
    )
}

fn remotes(facts: &Facts, name: &str, front_end: &FrontEnd) -> Verdict {
    let Err(directories) = facts.get("remotes") else {
        let directory = front_end.directories.drivers();
        return match facts.failure("drivers") {
            None => ok(directory),
            Some(_) if facts.is_package_too_old() => skipped(NEEDS_PACKAGE),
            Some(version) => failed(
                format!("the drivers in {directory} ({version}) differ from the front-end's"),
                "the front-end copies them; `onepod restart sync-hosts` does that now",
            ),
        };
    };
    if front_end.directories.state().is_some()
        && version(facts, name, &front_end.release).result != Outcome::Ok
    {
        return skipped(NEEDS_PACKAGE);
    }
    failed(
        format!("oneadmin cannot write to {directories}"),
        format!("run `mkdir -p {directories}` and `chown -R oneadmin: {directories}` on the host"),
    )
}

fn libvirt(facts: &Facts, name: &str) -> Verdict {
    match facts.get("libvirt") {
        Ok(_) => ok("qemu:///system"),
        Err(error) => failed(
            error,
            format!(
                "{}, and see `systemctl status libvirtd virtqemud` on the host",
                join(name)
            ),
        ),
    }
}

fn virtualization(facts: &Facts, driver: Driver) -> Verdict {
    match (driver, facts.get("virtualization")) {
        (Driver::Qemu, _) => ok("software emulation"),
        (Driver::Kvm, Ok(_)) => ok("/dev/kvm"),
        (Driver::Kvm, Err(_)) => failed(
            "/dev/kvm is missing, or oneadmin cannot open it",
            "enable hardware virtualization (nested, in a virtual machine), or use software emulation with --driver qemu",
        ),
    }
}

fn ssh_to_front_end(facts: &Facts, name: &str, front_end: &FrontEnd) -> Verdict {
    match (facts.get("ssh-to-front-end"), &front_end.ssh) {
        (Ok(_), _) => ok(&front_end.hostname),
        (Err(error), None) => failed(error, NO_ADDRESS),
        (Err(OTHER_FRONT_END), Some((address, port))) => failed(
            OTHER_FRONT_END,
            format!(
                "stop that front-end, or lead TCP port {port} of {address} to this one. Until then, disks stay on the host"
            ),
        ),
        (Err(error), Some((address, port))) => match SshFailure::of(error) {
            SshFailure::Silence | SshFailure::Connection => {
                let path = allow(&format!("TCP port {port} of {address}"));
                failed(
                    error,
                    format!("{path}. A host that is not registered also needs the current join script"),
                )
            }
            SshFailure::Login => failed(
                error,
                format!("allow agent forwarding in the host's sshd, and {}", join(name)),
            ),
            SshFailure::HostKey | SshFailure::Name => failed(error, join(name)),
        },
    }
}

fn ssh_to_hosts(facts: &Facts, target: &Target) -> Verdict {
    if target.peers.is_empty() {
        return skipped("its cluster has no other monitored host");
    }
    for peer in &target.peers {
        for (probe, from, to) in [("to", &target.name, peer), ("from", peer, &target.name)] {
            let Err(error) = facts.get(&format!("{probe} {peer}")) else {
                continue;
            };
            let remedy = match SshFailure::of(error) {
                SshFailure::HostKey => {
                    format!("if {to} was reinstalled, run `ssh-keygen -R {to}` as oneadmin on {from}")
                }
                SshFailure::Login => {
                    format!(
                        "allow agent forwarding in the sshd of {from}, and {}",
                        join(&to.0)
                    )
                }
                SshFailure::Name => format!("add {to} to your DNS, or to /etc/hosts on {from}"),
                SshFailure::Silence | SshFailure::Connection => {
                    format!("allow TCP port 22 from {from} to {to}")
                }
            };
            return failed(format!("from {from} to {to}: {error}"), remedy);
        }
    }
    let peers: Vec<String> = target.peers.iter().map(ToString::to_string).collect();
    ok(format!("to and from {}", peers.join(", ")))
}

fn migration(facts: &Facts, target: &Target) -> Verdict {
    let logins = ssh_to_hosts(facts, target);
    match logins.result {
        Outcome::Failed => return skipped("needs ssh-to-hosts"),
        Outcome::Skipped => return logins,
        Outcome::Ok | Outcome::Warning => {}
    }
    let mut verdict = ok(format!("ports and names, {}", logins.detail));
    for peer in &target.peers {
        for (probe, from, to) in [("to", &target.name, peer), ("from", peer, &target.name)] {
            match facts.get(&format!("migration {probe} {peer}")) {
                Ok(_) => {}
                Err(error) if error.starts_with("cannot listen") => verdict = skipped(error),
                Err(error) => {
                    let remedy = format!(
                        "allow TCP ports 49152 to 49215 from {from} to {to}, and let {from} resolve what `virsh hostname` prints on {to}"
                    );
                    return failed(format!("from {from} to {to}: {error}"), remedy);
                }
            }
        }
    }
    verdict
}

fn monitoring(fact: Result<&str, &str>, protocol: &str, front_end: &FrontEnd) -> Verdict {
    let is_auto = front_end.monitor_address == "auto";
    let address = if is_auto {
        "the source of the ssh connection"
    } else {
        &front_end.monitor_address
    };
    let path = format!("{protocol} port {} of {address}", front_end.monitor_port);
    match fact {
        Ok(_) => ok(path),
        Err(error) if is_auto => failed(format!("{path}: {error}"), NO_ADDRESS),
        Err(error) => failed(format!("{path}: {error}"), allow(&path)),
    }
}

fn onegate(facts: &Facts, front_end: &FrontEnd) -> Verdict {
    match (&front_end.onegate, facts.get("onegate")) {
        (None, _) => skipped("ONEGATE_ENDPOINT names no address for hosts"),
        (Some(url), Ok(_)) => ok(url.to_string()),
        (Some(url), Err(error))
            if front_end.ssh.as_ref().is_some_and(|(address, _)| {
                url.host()
                    .is_none_or(|host| host.trim_matches(['[', ']']) != address)
            }) =>
        {
            failed(
                format!("{url}: {error}"),
                format!(
                    "this is not the front-end's address: remove config.oned.ONEGATE_ENDPOINT, or {}",
                    allow(&url.to_string())
                ),
            )
        }
        (Some(url), Err(error)) => failed(
            format!("{url}: {error}"),
            format!("{}, and see onegate in `onepod status`", allow(&url.to_string())),
        ),
    }
}

fn join(name: &str) -> String {
    format!("run `onepod host join-script | ssh root@{name} sh`")
}

fn upgrade(name: &str) -> String {
    format!("run `onepod host join-script --upgrade | ssh root@{name} sh`")
}

fn allow(destination: &str) -> String {
    format!("let the host reach {destination} in firewalls, the load balancer and networkPolicy.hypervisors")
}

fn ok(detail: impl Into<String>) -> Verdict {
    Verdict {
        result: Outcome::Ok,
        detail: detail.into(),
        remedy: None,
    }
}

pub(super) fn skipped(reason: &str) -> Verdict {
    Verdict {
        result: Outcome::Skipped,
        ..ok(reason)
    }
}

fn failed(detail: impl Into<String>, remedy: impl Into<String>) -> Verdict {
    Verdict {
        result: Outcome::Failed,
        detail: detail.into(),
        remedy: Some(remedy.into()),
    }
}
