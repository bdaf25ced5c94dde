//! A host with libvirt follows its front-end, without a command.

use support::hypervisors::{GUEST, Hosts};
use support::wait::within;

use super::*;
use crate::tenants::wait_for;

/// The test bed's other address.
const NEW_ADDRESS: &str = "10.214.255.1";
const FIND_AGENT: &str = "pgrep --oldest --full 'monitord-client[.]rb'";
const RUNNING: (&str, &str) = ("LCM_STATE", "3");

fn deploy(bed: &TestBed, context: &str) -> Result<i64> {
    let template = format!("{GUEST} DISK=[IMAGE_ID=0] CONTEXT=[{context}]");
    let id = bed
        .call("one.vm.allocate", &[Text(&template), Bool(true)])?
        .parse()?;
    bed.call("one.vm.deploy", &[Int(id), Int(0), Bool(false), Int(0)])
        .map(|_| id)
}

#[fault]
fn a_new_address_and_host_key(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    bed.pod.set("ONEPOD_DISABLE", "fireedge,guacd,oneflow");
    let (hosts, mut front_end) = Hosts::with_front_end(bed, 25)?;
    let host = &hosts.first;
    let [kept, leaving] = [deploy(bed, "TOKEN=yes")?, deploy(bed, "ONEGATE_ENDPOINT=own")?];
    for id in [kept, leaving] {
        wait_for(bed, "vm", id, RUNNING)?;
    }
    front_end.stop()?;
    host.run(&format!(
        "set -e; printf 'Host *\n  Compression yes\nHost other\n  Port 7' | runuser -u oneadmin -- tee -a ~oneadmin/.ssh/config
         echo opennebula-front-end $(cat /etc/ssh/ssh_host_ed25519_key.pub) >/etc/ssh/opennebula_known_hosts
         nft 'add table ip gone; add chain ip gone out {{ type filter hook output priority 0; }}
              add rule ip gone out ip daddr {} th dport {{ 2222, 4124, 5030 }} drop'",
        hosts.gateway()
    ))?;
    let others =
        || host.run("ssh -G opennebula-front-end; runuser -u oneadmin -- ssh -G other; virsh domid one-0");
    let before = others()?;
    bed.pod.set("OPENNEBULA_ADVERTISED_ADDRESS", NEW_ADDRESS);
    bed.pod.replace_empty_dirs()?;
    let mut front_end = bed.start()?;
    front_end.wait_ready()?;
    let ready = std::time::Instant::now();
    let rest = || Duration::from_mins(1).saturating_sub(ready.elapsed());
    within("a healthy host", rest(), || {
        ensure!(view(&front_end)?["monitored"] == 1, "no data");
        expect_healthy(&front_end)
    })?;
    let new = deploy(bed, "TOKEN=YES")?;
    bed.call("one.vm.action", &[Text("undeploy-hard"), Int(leaving)])?;
    for (id, state) in [(new, "<LCM_STATE>3<"), (leaving, "<STATE>9<")] {
        within(state, rest(), || {
            expect(&bed.call("one.vm.info", &[Int(id)])?, &[state])
        })?;
    }
    println!(
        "monitoring, a new guest and an undeploy took {:.1?} from readiness",
        ready.elapsed()
    );
    front_end.run(&["onepod", "host", "check"])?;
    ensure!(
        !front_end.output().contains("drivers now"),
        "equal drivers were copied"
    );

    expect(
        &summary(&front_end)?,
        &["1 VM with another address for OneGate: ID 0."],
    )?;
    expect(
        &front_end.run(&["onepod", "host", "update-onegate"])?,
        &["VM 0 has http://"],
    )?;
    wait("the new context", || {
        host.run(&format!(
            "grep -q {NEW_ADDRESS}:5030 ~oneadmin/datastores/0/0/disk.1"
        ))
    })?;
    wait("the count", || {
        expect(
            &front_end.get("/metrics")?.body,
            &["onepod_guests_with_other_onegate 0"],
        )
    })?;
    ensure!(
        others()? == before,
        "other ssh settings have changed, or the guest has rebooted"
    );

    let settings = || host.run("runuser -u oneadmin -- ssh -G opennebula-front-end");
    expect(&settings()?, &[NEW_ADDRESS, "compression yes"])?;
    // After a rollback, only the join script tells the host an address.
    host.run("touch /etc/ssh/ssh_config.d/opennebula.conf")?;
    expect(&settings()?, &[&hosts.gateway()])
}

#[fault]
fn old_drivers_wait_for_the_node_package(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the monitoring agent") {
        return Ok(());
    }
    bed.pod.set("ONEPOD_DISABLE", "fireedge,guacd,oneflow");
    let (hosts, front_end) = Hosts::with_front_end(bed, 26)?;
    let host = &hosts.first;
    let agent = || host.run(FIND_AGENT);
    let check = || front_end.exec(&[], &["onepod", "host", "check"]);
    let first_agent = agent()?;
    bed.call("one.host.status", &[Int(0), Int(1)])?;
    // No look at the host may see only half of the change.
    front_end.run_timer("sync-hosts")?.success()?;
    let library = host.run("gem which load_opennebula_paths")?;
    host.run(&format!(
        "mv {} /root/library; echo 6.10.0.1 >/var/tmp/one/VERSION",
        library.trim()
    ))?;
    let words = ["too old for the drivers", "join-script --upgrade"];
    check()?.expect_exit(1, &words)?;
    wait("the same verdict in the status", || {
        expect(&summary(&front_end)?, &words)
    })?;
    host.run("grep 6.10 /var/tmp/one/VERSION")?;
    ensure!(agent()? == first_agent, "the old agent is gone");

    host.run(&format!("mv /root/library {library}"))?;
    wait("new drivers and a new agent", || {
        ensure!(agent()? != first_agent, "the old agent runs");
        expect_healthy(&front_end)
    })?;
    host.run("grep ^7 /var/tmp/one/VERSION")?;
    check()?.expect_exit(0, &["disabled by an operator"])
}

#[fault]
fn an_ordinary_restart_keeps_the_agent_and_gets_data(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the monitoring agent") {
        return Ok(());
    }
    bed.pod.set("ONEPOD_DISABLE", "fireedge,guacd,oneflow");
    let (hosts, mut front_end) = Hosts::with_front_end(bed, 34)?;
    let agent = hosts.first.run(FIND_AGENT)?;
    front_end.stop()?;
    // A frozen agent sends nothing by itself.
    hosts.first.run(&format!("kill -STOP {agent}"))?;
    let front_end = bed.start_services()?;
    wait("monitoring data", || {
        ensure!(view(&front_end)?["monitored"] == 1, "no data");
        expect_healthy(&front_end)
    })?;
    ensure!(hosts.first.run(FIND_AGENT)? == agent, "the agent was replaced");
    Ok(())
}

/// The agent's last probe ends only when the front-end has decided to restart it, and the restart goes on only when the host is
/// monitored. The other probes must run before, because the restart has a time limit. Each restart begins with `stop-old-clients.sh`,
/// which reads the processes with `mapfile`.
const SLOW_START: &str = r#"cat >/etc/slow-start.rb <<'END'
at_exit { sleep 0.2 while $0.end_with?('/vm/snapshot/recovery.rb') && !File.exist?('/tmp/decided') }
END
cat >/etc/slow-restart <<'END'
await() { until [ -e "$1" ]; do sleep 0.2; done; }
mapfile() { if [ "$id" ] && [ "$directory" ]; then touch /tmp/decided; await /tmp/monitored; fi; builtin mapfile "$@"; }
END
printf '%s\n' RUBYOPT=-r/etc/slow-start.rb BASH_ENV=/etc/slow-restart >>/etc/environment"#;

#[fault]
fn an_agent_that_starts_slowly_is_kept(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the monitoring agent") {
        return Ok(());
    }
    bed.pod.set("ONEPOD_DISABLE", "fireedge,guacd,oneflow");
    let hosts = Hosts::beside(bed, 60, 1)?;
    let front_end = bed.start_services()?;
    let host = &hosts.first;
    host.run(&front_end.run(&["onepod", "host", "join-script"])?)?;
    host.run(SLOW_START)?;
    let qemu = Text("qemu");
    bed.call("one.host.allocate", &[Text(&host.address), qemu, qemu, Int(-1)])?;
    wait_for(bed, "host", 0, ("STATE", "2"))?;
    let agent = host.run(FIND_AGENT)?;

    host.run("test -e /tmp/decided && touch /tmp/monitored")?;
    front_end.run_timer("sync-hosts")?.success()?;
    expect(&front_end.output(), &["its monitoring agent is not restarted"])?;
    ensure!(host.run(FIND_AGENT)? == agent, "the agent was replaced");
    Ok(())
}
