//! `onepod host join-script`, `add` and `check` with good and bad input, for simulated and real packages.

use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::{Pod, Service};
use serde_json::{Value, json};

use super::inspect::{expect_unchanged, onepod_host, run_checks};
use super::{Host, Hosts, distributions, start_hosts};
use crate::cluster::until;
use crate::expect::expect_failure;
use crate::release::{FRONT_END, Release, scenario};

const NETWORK: u8 = 2;
/// kube-proxy serves the address in a Service's status, and the hosts route it to the node.
const LOAD_BALANCER: &str = "10.215.0.1";

/// Something that is wrong with a host.
struct Fault {
    name: String,
    /// The check that must fail.
    check: &'static str,
    inject: String,
    repair: String,
}

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors)),
    ignore = "needs the offline cluster and its test hosts: `cargo xtask e2e` prepares them"
)]
fn join_add_check() -> Result<()> {
    scenario(join_add_check, |release| {
        let hosts = start_hosts(release, NETWORK)?;
        let first = &hosts.first;
        let second = &hosts.second;
        release.step("a load balancer gets its address late", |release| {
            late_address(release, first)
        })?;
        let script = onepod_host(release, "join-script")?.success()?;
        release.step("an unknown distribution", |_| {
            unknown_distribution(first, &script)
        })?;
        release.step("a host that has not joined", |release| {
            expect_refusal(release, first, "qemu", "ssh")
        })?;
        release.step("both hosts join", |_| hosts.run(&script))?;
        release.step("the script again changes nothing", |_| {
            expect_unchanged(first, || first.run(&script).map(drop))
        })?;
        release.step("SUSE gets keys and ssh", |_| distributions::suse(first, &script))?;
        release.step("libvirt refuses oneadmin", |_| {
            distributions::silent_libvirt(first, &script)
        })?;
        release.step("names with shell characters", |release| bad_names(release))?;
        release.step("no /dev/kvm", |release| {
            expect_refusal(release, first, "kvm", "virtualization")
        })?;
        release.step("add the first host, twice", |release| {
            add(release, first)?;
            add(release, first)
        })?;
        release.step("the second host passes", |release| {
            expect_all_ok(release, &format!("{} --driver qemu", second.address), 1)
        })?;
        for fault in faults(&hosts) {
            release.step(&fault.name, |release| {
                second.run(&fault.inject)?;
                expect_refusal(release, second, "qemu", fault.check)?;
                if fault.check == "version" {
                    expect_script_error(second, &script, "6.10.0")?;
                }
                second.run(&fault.repair).map(drop)
            })?;
        }
        // The simulator runs no probes.
        if std::env::var_os("TEST_REAL_PACKAGES").is_some() {
            release.step("the probes fail", |release| failing_probes(release, second))?;
        } else {
            println!("skipped: the probes of a host fail: needs real packages");
        }
        release.step("add the second host", |release| {
            add(release, second)?;
            expect_all_ok(release, "", 2)
        })?;
        release.step(
            "a slow login, and a name that the other host does not resolve",
            |release| warnings(release, &hosts),
        )?;
        release.step("a host like AlmaLinux", |release| {
            distributions::rhel(release, second, &script)
        })?;
        release.step("the hosts follow a change to node ports", |release| {
            // The tutorial has the default ports, and may run at the same time.
            let values = json!({
                "service": {"hypervisors": {"type": "NodePort"}},
                "hypervisors": {"nodePorts": {"ssh": 30041, "monitord": 30042, "onegate": 30043}},
            });
            release.replace_pod(|release| release.upgrade(&values))?;
            until("both hosts", Duration::from_mins(1), || {
                expect_all_ok(release, "", 2)
            })
        })
    })
}

/// Faults of the second host.
fn faults(hosts: &Hosts) -> Vec<Fault> {
    let blocked = |check, hook: &str, rule: &str| Fault {
        name: format!("{check} is blocked"),
        check,
        inject: format!(
            "nft 'add table ip fault; add chain ip fault block {{ type filter hook {hook} priority 0; }}
             add rule ip fault block {rule}'"
        ),
        repair: "nft delete table ip fault".to_owned(),
    };
    let key = "/etc/ssh/ssh_host_ed25519_key";
    vec![
        blocked("ssh", "input", &format!("ip saddr {} tcp dport 22 reject with tcp reset", hosts.gateway())),
        blocked("ssh-to-front-end", "output", &format!("ip daddr {LOAD_BALANCER} tcp dport 22 reject with tcp reset")),
        blocked("ssh-to-hosts", "output", &format!("ip daddr {} tcp dport 22 reject with tcp reset", hosts.first.address)),
        blocked("monitoring-tcp", "output", "tcp dport 4124 reject with tcp reset"),
        // A bad checksum: as behind a firewall, the packets vanish and the sender gets no error.
        blocked("monitoring-udp", "output", "udp dport 4124 ip checksum set 0"),
        blocked("onegate", "output", "tcp dport 5030 reject with tcp reset"),
        Fault {
            name: "the directory of the drivers belongs to root".to_owned(),
            check: "remotes",
            inject: "mkdir /var/tmp/one".to_owned(),
            repair: "rmdir /var/tmp/one".to_owned(),
        },
        Fault {
            name: "a changed host key".to_owned(),
            check: "ssh",
            inject: format!("mv {key}* /root && ssh-keygen -q -t ed25519 -N '' -f {key} && systemctl restart ssh"),
            repair: "mv /root/ssh_host_* /etc/ssh && systemctl restart ssh".to_owned(),
        },
        Fault {
            name: "a node package of another release".to_owned(),
            check: "version",
            inject: "sed -i.good '/^Package: opennebula-node-kvm$/,/^$/s/^Version: .*/Version: 6.10.0-1/' /var/lib/dpkg/status".to_owned(),
            repair: "mv /var/lib/dpkg/status.good /var/lib/dpkg/status".to_owned(),
        },
    ]
}

fn late_address(release: &mut Release, host: &Host) -> Result<()> {
    release.install(&json!({
        "service": {"hypervisors": {"type": "LoadBalancer"}},
        "monitord": {"discoveryTimeout": "1s"},
    }))?;
    for command in ["join-script", &format!("add {} --driver qemu", host.address)] {
        let output = onepod_host(release, command)?;
        let says_restart = output.stderr.to_lowercase().contains("restart");
        ensure!(output.code != 0, "the command succeeded: {command}: {output:?}");
        ensure!(
            output.stdout.is_empty(),
            "unexpected output: {command}: {output:?}"
        );
        ensure!(says_restart, "no advice to restart: {command}: {output:?}");
    }
    let status = json!({"status": {"loadBalancer": {"ingress": [{"ip": LOAD_BALANCER}]}}});
    release
        .cluster
        .patch_status::<Service>("opennebula-hypervisors", &status)?;
    release.replace_pod(|release| release.cluster.delete::<Pod>(FRONT_END))
}

/// Leaves the host repaired, and registered without monitoring data.
fn failing_probes(release: &Release, host: &Host) -> Result<()> {
    const REASON: &str = "ruby is broken";
    // Packages may name the interpreter by its path.
    host.run(&format!(
        "mv /usr/bin/ruby /usr/bin/ruby.good && printf '#!/bin/sh\\necho {REASON} >&2; exit 1' | install /dev/stdin /usr/bin/ruby"
    ))?;
    let output = onepod_host(
        release,
        &format!("add {} --driver qemu --timeout 30s", host.address),
    )?;
    ensure!(output.code == 1, "wrong exit code: {output:?}");
    ensure!(output.stderr.contains(REASON), "no {REASON:?}: {output:?}");
    ensure!(!is_registered(release, host)?, "the host is registered");

    let created = release.exec(&["onehost", "create", &host.address, "--im", "qemu", "--vm", "qemu"])?;
    let attempt = format!(
        "Start monitor .* host:? {}\\b",
        created.trim().trim_start_matches("ID: ")
    );
    until("the driver's last attempt", Duration::from_mins(2), || {
        release.exec(&["grep", "-E", &attempt, "/var/log/one/monitor.log"])
    })?;
    let output = onepod_host(release, "check")?;
    ensure!(output.code == 1, "wrong exit code: {output:?}");
    ensure!(output.stdout.contains(REASON), "no {REASON:?}: {output:?}");
    host.run("mv /usr/bin/ruby.good /usr/bin/ruby").map(drop)
}

/// Neither keeps `add` from succeeding.
fn warnings(release: &Release, hosts: &Hosts) -> Result<()> {
    let first = &hosts.first;
    let second = &hosts.second;
    first.run("sed -i.good /kvm-2/d /etc/hosts")?;
    first.run("sed -i.good '1i account optional pam_exec.so /bin/sleep 1' /etc/pam.d/sshd")?;
    let output = onepod_host(release, &format!("add {}", first.address))?.success()?;
    first.run("mv /etc/hosts.good /etc/hosts && mv /etc/pam.d/sshd.good /etc/pam.d/sshd")?;
    for (check, detail) in [
        ("console", "Disconnected"),
        ("migration", &format!("to {}: kvm-2:", second.address)),
    ] {
        let is_warning = |line: &str| [check, "warning", detail].iter().all(|part| line.contains(part));
        ensure!(output.lines().any(is_warning), "{output}");
    }
    Ok(())
}

fn unknown_distribution(host: &Host, script: &str) -> Result<()> {
    host.run("mv /etc/os-release /root && printf 'ID=plan9\\nVERSION_ID=4\\n' >/etc/os-release")?;
    expect_script_error(host, script, "plan9")?;
    host.run("mv /root/os-release /etc").map(drop)
}

fn bad_names(release: &Release) -> Result<()> {
    for name in [
        "a;touch /tmp/ran",
        "$(touch /tmp/ran)",
        "-oProxyCommand=touch /tmp/ran",
    ] {
        for command in ["add", "check"] {
            let output = onepod_host(release, &format!("{command} -- '{name}'"))?;
            ensure!(output.code == 64, "wrong exit code: {command} {name}: {output:?}");
            ensure!(
                output.stderr.contains(name),
                "no {name:?}: {command} {name}: {output:?}"
            );
        }
    }
    release.exec(&["test", "!", "-e", "/tmp/ran"]).map(drop)
}

fn add(release: &Release, host: &Host) -> Result<()> {
    // Less than the three minutes after which monitord retries by itself.
    onepod_host(
        release,
        &format!("add {} --driver qemu --timeout 2m", host.address),
    )?
    .success()?;
    ensure!(is_registered(release, host)?, "the host is not registered");
    Ok(())
}

/// Exactly this check fails, with a remedy, and `add` registers nothing.
fn expect_refusal(release: &Release, host: &Host, driver: &str, check: &str) -> Result<()> {
    let arguments = format!("{} --driver {driver}", host.address);
    let (code, mut rows) = run_checks(release, &arguments)?;
    rows.retain(|row| row["result"] == "failed");
    ensure!(code == 1, "exit code {code}, failed: {rows:?}");
    ensure!(
        rows.len() == 1,
        "not exactly one failed check: exit code {code}, failed: {rows:?}"
    );
    ensure!(
        rows[0]["check"] == check,
        "another check has failed: exit code {code}, failed: {rows:?}"
    );
    ensure!(
        rows[0]["remedy"]
            .as_str()
            .is_some_and(|remedy| !remedy.is_empty()),
        "no remedy"
    );
    let output = onepod_host(release, &format!("add {arguments}"))?;
    ensure!(output.code == 1, "add: {output:?}");
    ensure!(!is_registered(release, host)?, "the host is registered");
    Ok(())
}

fn expect_all_ok(release: &Release, arguments: &str, hosts: usize) -> Result<()> {
    let (code, rows) = run_checks(release, arguments)?;
    let checked = rows.iter().filter(|row| row["check"] == "ssh").count();
    // The driver qemu needs no hardware virtualization, and logins are slow while other tests run.
    let is_ok = |row: &Value| {
        row["result"] == "ok"
            || row["check"] == "virtualization"
            || (row["check"] == "console" && row["result"] == "warning")
    };
    ensure!(code == 0, "exit code {code}: {rows:?}");
    ensure!(
        checked == hosts,
        "other hosts were checked: exit code {code}: {rows:?}"
    );
    ensure!(
        rows.iter().all(is_ok),
        "a check has failed: exit code {code}: {rows:?}"
    );
    Ok(())
}

fn expect_script_error(host: &Host, script: &str, reason: &str) -> Result<()> {
    expect_unchanged(host, || expect_failure(host.run(script), &[reason]))
}

fn is_registered(release: &Release, host: &Host) -> Result<bool> {
    Ok(release.exec(&["onehost", "list"])?.contains(&host.address))
}
