//! Fencing, with guests on three hosts.

use support::fencing::{self, SHARED, Site, expect_moved, running_host, start_guest};
use support::hypervisors::address;

use super::*;
use crate::tenants::wait_for;

/// As development build 6 has registered it.
const HOOK: &str = "NAME=onepod-fencing TYPE=state RESOURCE=HOST STATE=ERROR COMMAND=/usr/share/onepod/hooks/host_error.rb \
    ARGUMENTS=\"$TEMPLATE --migrate --pause 0\" ARGUMENTS_STDIN=yes";

/// While a file exists, the start of VM 0 hangs after libvirt has done it, and that of any other guest before.
const HOLD_BOOTS: &str = r#"mv /usr/bin/virsh /usr/bin/virsh.real; install /dev/stdin /usr/bin/virsh <<'END'
#!/bin/sh
case "$(ls /srv/shared/hold 2>/dev/null) $*" in
  /*create*/0/deployment*) virsh.real "$@"; touch /srv/shared/booted; exec sleep infinity ;;
  /*create*) touch /srv/shared/unbooted; exec sleep infinity ;;
esac
exec virsh.real "$@"
END
touch /srv/shared/hold"#;

const HOLD_TRANSFERS: &str = "sed -i '1a [ ! -e /var/lib/one/hold ] || sleep infinity' remotes/tm/shared/mv";

fn wait_for_fencing(front_end: &Container, words: &[&str]) -> Result<()> {
    wait(&words.join(", "), || {
        expect(&view(front_end)?["fencing"][0].to_string(), words)
    })
}

fn kill(bed: &mut TestBed, front_end: &mut Container) -> Result<()> {
    front_end.kill()?;
    bed.pod.replace_empty_dirs()?;
    *front_end = bed.start_services()?;
    Ok(())
}

/// How often libvirt has started a guest on the other hosts.
fn boots(site: &Site, id: i64) -> Result<usize> {
    let count = |host: support::hypervisors::Host| {
        Ok(host
            .run(&format!("cat /var/log/libvirt/qemu/one-{id}.log; true"))?
            .matches("starting up")
            .count())
    };
    site.hosts.all().skip(1).map(count).sum()
}

#[fault]
fn guests_start_once_although_the_front_end_is_killed_in_each_phase(bed: &mut TestBed) -> Result<()> {
    const NETWORK: u8 = 27;
    if !bed.has_real_packages_for("fencing") {
        return Ok(());
    }
    fencing::enable(bed, 30)?;
    let (site, mut front_end) = Site::start(bed, NETWORK)?;
    bed.call("one.hook.allocate", &[Text(HOOK)])?;
    let moving = [start_guest(bed, SHARED, "")?, start_guest(bed, SHARED, "")?];
    let [off, local] = [start_guest(bed, SHARED, "")?, start_guest(bed, 0, "")?];
    bed.call("one.vm.action", &[Text("poweroff-hard"), Int(off)])?;
    wait_for(bed, "vm", off, ("STATE", "8"))?;
    site.hosts.run(HOLD_BOOTS)?;
    fs::write(bed.pod.volume().join("hold"), "")?;
    let bmc = format!("{}/24 dev switch", address(NETWORK, 21));
    site.hosts.configure_switch(&format!("address delete {bmc}"))?;

    site.cut_off()?;
    wait_for_fencing(&front_end, &["waiting"])?;
    kill(bed, &mut front_end)?;
    wait_for_fencing(&front_end, &["not-fenced", "Check FENCE_IP"])?;
    // The length of the BMC's outage.
    pause(Duration::from_mins(1));
    ensure!(boots(&site, moving[0])? == 0);
    site.hosts.configure_switch(&format!("address add {bmc}"))?;
    // The BMC loses its link with the power, so this front-end never learns of its success.
    wait("the power switch", || Ok(fs::metadata(site.bmc("off"))?))?;
    kill(bed, &mut front_end)?;
    front_end.run(&["sh", "-ec", HOLD_TRANSFERS])?;
    for id in moving {
        wait_for(bed, "vm", id, ("LCM_STATE", "60"))?;
    }
    fs::remove_file(bed.pod.volume().join("hold"))?;
    kill(bed, &mut front_end)?;
    wait("both boots", || {
        site.hosts
            .second
            .run("cd /srv/shared; ls booted unbooted && rm hold")
    })?;
    kill(bed, &mut front_end)?;
    wait("the guests", || expect_moved(bed, &moving))?;

    for (id, expected) in [(moving[0], 1), (moving[1], 1), (off, 0), (local, 0)] {
        ensure!(boots(&site, id)? == expected, "VM {id}");
    }
    wait_for(bed, "vm", off, ("STATE", "8"))?;
    wait_for_fencing(&front_end, &["\"fenced", "VM 3 on local disks; VM 2 powered off"])?;
    expect(
        &front_end.get("/metrics")?.body,
        &[r#"onepod_host_fencing{one_host_id="0",state="fenced"} 1"#],
    )?;
    // A guest whose boot was confirmed afterwards must be a guest like any other.
    bed.call("one.vm.action", &[Text("poweroff-hard"), Int(moving[0])])?;
    wait_for(bed, "vm", moving[0], ("STATE", "8")).map(drop)
}

#[fault]
fn a_living_host_keeps_its_power(bed: &mut TestBed) -> Result<()> {
    /// Longer than the silence and the time that fencing may add.
    const OUTAGE: Duration = Duration::from_secs(90);
    if !bed.has_real_packages_for("fencing") {
        return Ok(());
    }
    fencing::enable(bed, 60)?;
    let (site, front_end) = Site::start(bed, 28)?;
    let (hosts, guest) = (&site.hosts, start_guest(bed, SHARED, "")?);
    let expect_unharmed = |fault: &str| {
        ensure!(!site.bmc("off").exists(), "{fault} has cost the power");
        wait(fault, || expect_healthy(&front_end).and(running_host(bed, guest)))
    };
    expect(
        &front_end.run(&["onepod", "host", "check-fencing"])?,
        &[".11: power is on", ".13: power is on"],
    )?;

    site.cut_off()?;
    pause(Duration::from_secs(45));
    site.reconnect()?;
    expect(
        &front_end.output(),
        &["is silent: fencing waits until that has lasted 60 s"],
    )?;
    expect_unharmed("a cut of 45 s")?;

    hosts.first.run(&format!(
        "pkill --full 'monitord-client[.]rb'
         systemd-run --on-active=1 --timer-property=AccuracySec=1ms sh -c 'systemctl stop ssh.socket ssh; pkill sshd; sleep {}; systemctl start ssh'",
        OUTAGE.as_secs()
    ))?;
    wait_for_fencing(&front_end, &["not-fenced", "Connection refused"])?;
    expect_unharmed("a stopped sshd and agent")?;

    hosts.first.run(&format!(
        "nft 'add table ip new; add chain ip new in {{ type filter hook input priority 0; }}
              add rule ip new in ip saddr != {} tcp dport 22 tcp flags == syn drop'",
        address(hosts.network, 2)
    ))?;
    front_end.run_timer("sync-hosts")?.success()?;
    wait_for_fencing(&front_end, &["not-fenced", "an earlier connection is open"])?;
    // Without that connection, as after a restart of the front-end, only the agent's reports are left.
    front_end.run(&["pkill", "--full", "ssh -N"])?;
    wait_for_fencing(&front_end, &["not-fenced", "its agent reports"])?;
    hosts.first.run("nft delete table ip new")?;
    expect_unharmed("a firewall against new connections")?;

    // The front-end still reaches the BMCs.
    let block = |verb| hosts.run(&format!("ip route {verb} blackhole {}/32", hosts.gateway()));
    block("add")?;
    pause(OUTAGE);
    wait_for_fencing(&front_end, &["not-fenced", "the front-end reaches 0"])?;
    block("delete")?;
    expect_unharmed("a front-end that is cut off")?;
    let log = hosts.second.run("journalctl --unit ssh")?;
    ensure!(
        log.contains("Accepted publickey") && !log.contains("authenticating user"),
        "{log}"
    );
    Ok(())
}

#[fault]
fn the_power_goes_only_if_a_guest_can_start_elsewhere(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("fencing") {
        return Ok(());
    }
    fencing::enable(bed, 30)?;
    let (site, front_end) = Site::start(bed, 29)?;
    fs::write(site.bmc("dedicated"), "")?;
    // The third host is shut down for maintenance, so the second one alone is the majority.
    bed.call("one.host.status", &[Int(2), Int(1)])?;
    site.hosts.configure_switch("link set kvm-3 nomaster")?;
    fs::write(site.hosts.folder.path().join("bmc-3/off"), "")?;
    expect(
        &front_end.run(&["onepod", "host", "check-fencing"])?,
        &[".12: power is on", ".13: power is off"],
    )?;
    start_guest(bed, 0, "")?;
    start_guest(bed, SHARED, "SCHED_REQUIREMENTS=\"ID=0\"")?;
    let guest = start_guest(bed, SHARED, "")?;
    bed.call("one.vm.lock", &[Int(guest), Int(1), Bool(false)])?;
    site.cut_off()?;
    wait_for_fencing(
        &front_end,
        &[
            "not-fenced",
            "VM 2 locked",
            "VM 0 on local",
            "VM 1 without another",
        ],
    )?;
    bed.call("one.zone.enable", &[Int(0), Bool(false)])?;
    wait_for_fencing(&front_end, &["not-fenced", "quiesced"])?;
    // The status follows the power also while VM 1 must not be rescheduled.
    fs::write(site.bmc("off"), "")?;
    wait_for_fencing(&front_end, &["\"fenced", "cannot be moved yet", "quiesced"])?;
    fs::remove_file(site.bmc("off"))?;
    wait_for_fencing(&front_end, &["not-fenced", "quiesced"])?;
    bed.call("one.zone.enable", &[Int(0), Bool(true)])?;

    // Of the loop and a hook that its administrator has changed, only one acts.
    let run_hook = || {
        front_end.exec(
            &[],
            &[
                "env",
                "-i",
                "PATH=/usr/local/bin:/usr/bin",
                "HOME=/var/lib/one",
                "sh",
                "-c",
                "onehost show -x 0 | base64 | /usr/share/onepod/hooks/fence_host.sh",
            ],
        )
    };
    bed.call(
        "one.hook.allocate",
        &[Text(&HOOK.replace("--pause 0", "--pau 99"))],
    )?;
    front_end.run_timer("sync-hosts")?.success()?;
    expect(
        &summary(&front_end)?,
        &["1 hook acting on failed hosts instead of"],
    )?;
    run_hook()?.expect_error(1, &["no guest could start elsewhere"])?;
    bed.call("one.hook.update", &[Int(0), Text(HOOK), Int(1)])?;
    bed.call("one.vm.unlock", &[Int(guest)])?;
    run_hook()?.expect_error(1, &["the front-end itself fences"])?;
    ensure!(!site.bmc("off").exists());

    front_end.run_timer("sync-hosts")?.success()?;
    wait("the guest", || expect_moved(bed, &[guest]))?;
    ensure!(site.bmc("off").exists());
    expect(&summary(&front_end)?, &["Host 0 is fenced"])
}
