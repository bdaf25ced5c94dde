//! What the facts about a hypervisor mean, and the remedy for each failure. Pure functions.

use super::probe::Facts;
use super::{Check, FrontEnd, Outcome, Target, Verdict};
use crate::fencing::knock::Answer;
use crate::pool::Member;
use crate::{Driver, HostState};

mod paths;
mod state;

use paths::{clock, migration, monitoring, monitoring_udp, onegate, ssh_to_front_end, ssh_to_hosts};
pub(crate) use state::{
    of_agent, of_evacuees, of_lag, of_lag_in_one_look, of_other_manager, of_state, of_unmonitored,
    without_data,
};

/// oneadmin's uid in the vendor's packages.
const VENDOR_UID: u32 = 9869;

/// Sunstone connects to its ssh tunnel after this time, in seconds (`src/fireedge/src/server/utils/sshTunnel.js`, 7.0.0 to 7.4.0).
const CONSOLE_TUNNEL_DELAY: f64 = 1.0;

/// Where a host with `noexec` on the drivers' directory can keep them instead.
const EXECUTABLE_DIRECTORY: &str = "/opt/one-drivers";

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
            let path = monitoring(facts.get("monitoring-tcp"), "TCP", front_end);
            clock(facts)
                .filter(|_| path.result == Outcome::Ok)
                .unwrap_or(path)
        }),
        judge(Check::MonitoringUdp, &|facts| {
            monitoring_udp(facts, target, front_end)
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
        if host.state != HostState::Init || facts.failure("use").is_some() {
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

/// Why ssh has failed, by OpenSSH's messages.
pub(crate) enum SshFailure {
    HostKey,
    Login,
    Name,
    /// Not even the kernel of the other side answers.
    Silence,
    Connection,
}

impl SshFailure {
    pub(crate) fn of(output: &str) -> Self {
        if output.contains("Host key verification failed") {
            Self::HostKey
        } else if output.contains("Permission denied (") {
            Self::Login
        } else if output.contains("Could not resolve") {
            Self::Name
        } else if !Answer::of(output).is_life() {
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
                    "if the host was reinstalled, run `onepod host forget-key {name}`, or correct ssh.knownHosts"
                ),
            );
        }
        SshFailure::HostKey => "add the host's key to ssh.knownHosts".to_owned(),
        SshFailure::Login => format!(
            "{}, and let oneadmin in if the host's sshd has AllowUsers, AllowGroups or other limits: `journalctl _COMM=sshd _COMM=sshd-session` there has its reason",
            join(name)
        ),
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
        if let Some(error) = facts.failure("use") {
            return unusable(error, directory);
        }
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

/// `error` is that of `usable` in `state.sh`.
fn unusable(error: &str, drivers: &str) -> Verdict {
    if let Some(rest) = error.strip_prefix("run ") {
        let own = EXECUTABLE_DIRECTORY;
        let remedy = if rest.ends_with("noexec") {
            format!(
                "mount a directory that allows programs there: run `install -d -o oneadmin -g oneadmin {own} && \
                 echo {own} {drivers} none bind,X-mount.mkdir >>/etc/fstab && mount {drivers}` on the host"
            )
        } else {
            "repeat the check, because the drivers may just have been replaced. If it lasts, let oneadmin run programs there, \
             also in SELinux or fapolicyd"
                .to_owned()
        };
        return failed(
            format!("the drivers in {drivers} cannot run, like any program in {rest}"),
            remedy,
        );
    }
    failed(
        format!(
            "the drivers cannot write to {}",
            error
                .strip_prefix("write ")
                .unwrap_or(&format!("{drivers}: {error}"))
        ),
        "make room in that file system on the host, and let oneadmin write to it",
    )
}

fn libvirt(facts: &Facts, name: &str) -> Verdict {
    match facts.get("libvirt") {
        Ok(_) => match facts.get("weak-locks") {
            Ok("") | Err(_) => ok("qemu:///system"),
            Ok(datastores) => Verdict {
                result: Outcome::Warning,
                ..failed(
                    format!("QEMU's locks may not keep a second host from writing to a disk in {datastores}"),
                    "mount that with vers=4.2, and without nolock or local_lock: see docs/dead-hosts.md#locks-on-nfs",
                )
            },
        },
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

fn join(name: &str) -> String {
    format!("run `onepod host join-script | ssh root@{name} sh`")
}

fn upgrade(name: &str) -> String {
    format!("run `onepod host join-script --upgrade | ssh root@{name} sh`")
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
