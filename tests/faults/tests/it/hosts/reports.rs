//! The vendor's agent on a host with libvirt signs its reports.

use support::hypervisors::{Host, Hosts};

use super::*;

/// The agent reports often, so that the tests see each change soon.
const CONFIG: &str = "monitord: {PROBES_PERIOD: {BEACON_HOST: 2, MONITOR_HOST: 5, EXEC_VM: 600, MONITOR_VM: 600, STATE_VM: 600}}";
const FIND_AGENT: &str = "pgrep --oldest --full 'monitord-client[.]rb'";
const RECORD: &str = "~oneadmin/.front-end/*/owner";
const IGNORED: &str = "that lack the signature of host 0";

/// An agent's restart includes a run of all its probes.
const RESTART_TIMEOUT: Duration = Duration::from_mins(2);

fn start(bed: &mut TestBed, network: u8) -> Result<(Hosts, Container)> {
    bed.pod.set("ONEPOD_DISABLE", "fireedge,guacd,oneflow,onegate");
    bed.pod.set_config(CONFIG)?;
    let hosts = Hosts::beside(bed, network, 1)?;
    let front_end = bed.start_services()?;
    hosts.first.join(&front_end)?;
    wait_until_signing(bed).map(|()| (hosts, front_end))
}

fn wait_until_signing(bed: &TestBed) -> Result<()> {
    let query = "SELECT JSON_LENGTH(CONVERT(FROM_BASE64(ExtractValue(body, '/KEYS')) USING utf8mb4), '$.signing_hosts') \
                 FROM opennebula.system_attributes WHERE name = 'ONEPOD_REPORT_KEYS'";
    until("the record that the host signs", RESTART_TIMEOUT, || {
        expect(&bed.query(query)?, &["1"])
    })
}

fn wait_for_data(front_end: &Container) -> Result<()> {
    let count = || {
        front_end
            .output()
            .matches("Successfully monitored host: 0")
            .count()
    };
    let before = count();
    wait("new monitoring data", || {
        ensure!(count() > before, "none has arrived");
        Ok(())
    })
}

/// Reports a failure with the vendor's client alone, and with the host's name in the place of a signature. The message of a check follows,
/// and shows that monitord has read so far.
fn expect_unsigned_report_ignored(hosts: &Hosts, front_end: &mut Container) -> Result<()> {
    let (reason, end) = (word(12), format!("onepod-host-check-{}", word(12)));
    let (address, name) = (hosts.gateway(), &hosts.first.address);
    hosts.first.run(&format!(
        "ruby -r/var/tmp/one/im/lib/monitord_client -e \"client = MonitorClient.new('{address}', 4124, 0)
         client.beacon_host_udp(false, '{reason}')
         def client.pack(data) = [super, '{name}'].join(10.chr)
         client.beacon_host_udp(false, '{reason}')
         UDPSocket.new.send('{end}', 0, '{address}', 4124)\""
    ))?;
    front_end.wait_output(&end)?;
    ensure!(
        !front_end.output().contains(&reason),
        "monitord has got the report"
    );
    front_end.wait_output(IGNORED)
}

fn key(host: &Host) -> Result<String> {
    host.run(&format!("sed -n 2p {RECORD} | grep ."))
}

#[fault]
fn only_signed_reports_count_also_after_a_restart(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the monitoring agent") {
        return Ok(());
    }
    let (hosts, mut front_end) = start(bed, 61)?;
    let host = &hosts.first;
    expect(&host.run(&format!("stat --format=%a {RECORD}"))?, &["600"])?;
    bed.secrets.add("the host's key", key(host)?.trim());
    expect_unsigned_report_ignored(&hosts, &mut front_end)?;
    wait_for_data(&front_end)?;

    // The frozen agent cannot tell the next front-end that it signs.
    let agent = host.run(FIND_AGENT)?;
    host.run(&format!("kill -STOP {agent}"))?;
    front_end.stop()?;
    let mut front_end = bed.start_services()?;
    expect_unsigned_report_ignored(&hosts, &mut front_end)?;
    host.run(&format!("kill -CONT {agent}"))?;
    wait_for_data(&front_end)?;
    ensure!(host.run(FIND_AGENT)? == agent, "the agent was replaced");
    Ok(())
}

#[fault]
fn a_host_that_cannot_sign_is_heard_and_repaired(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the monitoring agent") {
        return Ok(());
    }
    let (hosts, mut front_end) = start(bed, 62)?;
    let host = &hosts.first;
    let first_key = key(host)?;
    host.run(&format!("rm {RECORD}"))?;
    front_end.wait_output("it lacks its key")?;
    ensure!(
        wait("the key", || key(host))? == first_key,
        "the host has another key"
    );
    wait_until_signing(bed)?;
    wait_for_data(&front_end)?;

    // After a rollback to ec7167d7, the host has that release's record, and an agent with its code.
    front_end.stop()?;
    let stored =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../crates/onepod/tests/data/stored/ec7167d7/host");
    process::run_line("cp -rT", &[&stored, &hosts.folder.path().join("shared/stored")])?;
    host.run(&format!(
        "set -e; sed -i 2d {RECORD}; agent=$({FIND_AGENT}); command=$(tr '\\0' ' ' </proc/$agent/cmdline); kill -KILL $agent
         cd ~oneadmin/.front-end/*/; cat /srv/shared/stored/agent.rb.txt >agent.rb
         RUBYOPT=\" -r$PWD/agent.rb\" runuser -u oneadmin -- $command </var/tmp/one_db/config >/dev/null 2>&1 &"
    ))?;
    let old_agent = wait("the old agent", || {
        host.run("pgrep --oldest --uid oneadmin --full 'monitord-client[.]rb'")
    })?;
    let mut front_end = bed.start_services()?;
    front_end.wait_output("count until it signs again")?;
    until("a new agent", RESTART_TIMEOUT, || {
        ensure!(
            host.run(&format!("ps --no-headers -o stat {old_agent}")).is_err(),
            "the old one runs"
        );
        expect_healthy(&front_end)
    })?;
    wait_until_signing(bed)?;
    wait_for_data(&front_end)
}
