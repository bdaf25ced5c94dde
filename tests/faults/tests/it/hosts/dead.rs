//! Fencing, with guests on three hosts.

use support::fencing::{self, SHARED, Site, expect_moved, running_host, start_guest};
use support::hypervisors::address;
use support::wait::{GiveUp, within};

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
    if !bed.has_real_packages_for("fencing") {
        return Ok(());
    }
    fencing::enable(bed, 60)?;
    let (site, front_end) = Site::start(bed, 28)?;
    survive_outages(&site, &front_end, bed, &[".11: power is on", ".13: power is on"])
}

#[fault]
fn a_living_host_with_two_addresses_keeps_its_power(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("fencing") {
        return Ok(());
    }
    fencing::enable(bed, 60)?;
    let (site, front_end) = Site::start_dual_stack(bed, 48)?;
    survive_outages(
        &site,
        &front_end,
        bed,
        &["kvm-1: power is on", "kvm-3: power is on"],
    )
}

fn survive_outages(site: &Site, front_end: &Container, bed: &TestBed, checked: &[&str]) -> Result<()> {
    /// Longer than the silence and the time that fencing may add.
    const OUTAGE: Duration = Duration::from_secs(90);
    let (hosts, guest) = (&site.hosts, start_guest(bed, SHARED, "")?);
    let expect_unharmed = |fault: &str| {
        ensure!(!site.bmc("off").exists(), "{fault} has cost the power");
        wait(fault, || expect_healthy(front_end).and(running_host(bed, guest)))?;
        // A host whose agent is still starting has no problem, but no reports either, which a later fault leaves as its only sign of life.
        wait_for(bed, "host", 0, ("STATE", "2")).map(drop)
    };
    expect(&front_end.run(&["onepod", "host", "check-fencing"])?, checked)?;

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
    wait_for_fencing(front_end, &["not-fenced", "Connection refused"])?;
    expect_unharmed("a stopped sshd and agent")?;

    hosts.first.run(&format!(
        "nft 'add table inet new; add chain inet new in {{ type filter hook input priority 0; }}
              add rule inet new in ip saddr {} accept; add rule inet new in tcp dport 22 tcp flags == syn drop'",
        address(hosts.network, 2)
    ))?;
    front_end.run_timer("sync-hosts")?.success()?;
    wait_for_fencing(front_end, &["not-fenced", "an earlier connection is open"])?;
    // Without that connection, as after a restart of the front-end, only the agent's reports are left.
    front_end.run(&["pkill", "--full", "ssh -N"])?;
    wait_for_fencing(front_end, &["not-fenced", "its agent reports"])?;
    hosts.first.run("nft delete table inet new")?;
    expect_unharmed("a firewall against new connections")?;

    // The front-end still reaches the BMCs.
    let block = |verb| hosts.run(&format!("ip route {verb} blackhole {}/32", hosts.gateway()));
    block("add")?;
    pause(OUTAGE);
    wait_for_fencing(front_end, &["not-fenced", "the front-end reaches 0"])?;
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
    // A user's own hook decides by itself whether a guest is worth it.
    run_hook()?.expect_exit(0, &["is powered off"])?;
    fs::remove_file(site.bmc("off"))?;
    bed.call("one.hook.update", &[Int(0), Text(HOOK), Int(1)])?;
    bed.call("one.vm.unlock", &[Int(guest)])?;
    run_hook()?.expect_error(1, &["the front-end itself fences"])?;
    ensure!(!site.bmc("off").exists());

    front_end.run_timer("sync-hosts")?.success()?;
    wait("the guest", || expect_moved(bed, &[guest]))?;
    ensure!(site.bmc("off").exists());
    expect(&summary(&front_end)?, &["Host 0 is fenced"])
}

#[fault]
fn a_host_with_two_addresses_is_fenced(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("fencing") {
        return Ok(());
    }
    fencing::enable(bed, 60)?;
    let (site, front_end) = Site::start_dual_stack(bed, 51)?;
    fs::write(site.bmc("dedicated"), "")?;
    let guest = start_guest(bed, SHARED, "")?;
    front_end.run(&["onepod", "host", "check-fencing"])?;
    site.cut_off()?;
    let start = std::time::Instant::now();
    within("the guest", Duration::from_secs(90), || {
        expect_moved(bed, &[guest])
    })?;
    println!("the guest runs after {:.1?}", start.elapsed());
    ensure!(site.bmc("off").exists() && boots(&site, guest)? == 1);
    Ok(())
}

#[fault]
fn a_witness_without_the_name_abstains(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("fencing") {
        return Ok(());
    }
    fencing::enable(bed, 30)?;
    let (site, front_end) = Site::start_dual_stack(bed, 52)?;
    fs::write(site.bmc("dedicated"), "")?;
    let guest = start_guest(bed, SHARED, "")?;
    let third = site.hosts.all().nth(2).context("no third host")?;
    third.run("sed -i /kvm-1/d /etc/hosts")?;
    front_end
        .exec(&[], &["onepod", "host", "check-fencing"])?
        .expect_exit(1, &["kvm-1: kvm-3 cannot try", "kvm-2: power is on"])?;

    site.hosts
        .second
        .run("cp /etc/hosts /root; sed -i /kvm-1/d /etc/hosts")?;
    site.cut_off()?;
    wait_for_fencing(&front_end, &["not-fenced", "no witness confirms", "/etc/hosts"])?;
    site.hosts.second.run("cp /root/hosts /etc")?;
    wait_for_fencing(&front_end, &["waiting", "kvm-3 cannot try", "/etc/hosts"])?;
    wait("the guest", || expect_moved(bed, &[guest]))
}

/// The BMC loses its link with the power.
#[fault]
fn the_status_stops_offering_to_keep_the_power(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("fencing") {
        return Ok(());
    }
    fencing::enable(bed, 30)?;
    let (site, front_end) = Site::start(bed, 53)?;
    start_guest(bed, SHARED, "")?;
    site.cut_off()?;
    wait("the power switch", || Ok(fs::metadata(site.bmc("off"))?))?;
    within("the new state", Duration::from_secs(5), || {
        expect(&summary(&front_end)?, &["Host 0 is being powered off"])
    })?;
    let status = summary(&front_end)?;
    ensure!(!status.contains("prevents it"), "{status}");
    wait_for_fencing(&front_end, &["\"fenced"])
}

/// Without the third host, no majority can be asked about the first one. Neither does a new front-end wait for its silence again.
#[fault]
fn a_host_without_power_stays_fenced(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("fencing") {
        return Ok(());
    }
    fencing::enable(bed, 30)?;
    let (site, mut front_end) = Site::start(bed, 54)?;
    fs::write(site.bmc("dedicated"), "")?;
    let guest = start_guest(bed, SHARED, "SCHED_REQUIREMENTS=\"ID=0 | ID=1\"")?;
    site.cut_off()?;
    wait("the guest", || expect_moved(bed, &[guest]))?;
    wait_for_fencing(&front_end, &["\"fenced", "no guest is left to move"])?;
    let wait_for_third_host = |front_end: &Container| {
        wait("the verdict on the third host", || {
            let fencing = view(front_end)?["fencing"].take();
            let is_unfenced = fencing[0]["host"] == 0 && fencing[0]["state"] != "fenced";
            ensure!(!is_unfenced, GiveUp(fencing.to_string()));
            expect(&fencing[1].to_string(), &["no guest could start elsewhere"])
        })
    };
    site.hosts.configure_switch("link set kvm-3 nomaster")?;
    wait_for_third_host(&front_end)?;
    kill(bed, &mut front_end)?;
    wait_for_third_host(&front_end)
}

/// Another QEMU stands in for the lock that an NFS 4 server keeps for a dead client. It begins while the BMC has no link, and the
/// front-end is replaced while it lasts.
#[fault]
fn fencing_ends_when_the_guests_run(bed: &mut TestBed) -> Result<()> {
    /// The lease of Linux's NFS server.
    const LOCK: Duration = Duration::from_secs(90);
    const PROMISED: Duration = Duration::from_secs(15);
    if !bed.has_real_packages_for("fencing") {
        return Ok(());
    }
    fencing::enable(bed, 30)?;
    let (site, mut front_end) = Site::start(bed, 49)?;
    let second = &site.hosts.second;
    let [held, free] = [start_guest(bed, SHARED, "")?, start_guest(bed, SHARED, "")?];
    let disk = format!("/srv/shared/{held}/disk.0");
    second.run(&format!("printf marker | dd of={disk} seek=8 conv=notrunc"))?;

    site.cut_off()?;
    wait("the power switch", || Ok(fs::metadata(site.bmc("off"))?))?;
    wait("the end of the guest", || {
        second.run(&format!("qemu-io -f raw -c quit {disk}"))
    })?;
    let end_of_lock = std::time::Instant::now() + LOCK;
    let rest = || end_of_lock.saturating_duration_since(std::time::Instant::now());
    second.run(&format!(
        "systemd-run qemu-io -f raw -c 'sleep {}' {disk}",
        LOCK.as_millis()
    ))?;
    let wait_for_remark = |front_end: &Container| {
        within("the guest in the host's line", rest(), || {
            expect(
                &summary(front_end)?,
                &["Host 0 is fenced: VM 0 will boot on", "lock"],
            )
        })
    };
    wait("the other guest", || expect_moved(bed, &[free]))?;
    wait_for_remark(&front_end)?;
    kill(bed, &mut front_end)?;
    wait_for_remark(&front_end)?;
    within("the guest", rest() + PROMISED, || expect_moved(bed, &[held]))?;
    println!(
        "the guest runs {:.1?} after the end of the lock",
        end_of_lock.elapsed()
    );
    // One start has met the lock.
    ensure!((boots(&site, held)?, boots(&site, free)?) == (2, 1));
    second.run(&format!("grep -q marker {disk}")).map(drop)
}

/// The default, with the vendor's times: about three minutes until the state ERROR, and two in it.
#[fault]
fn without_a_silence_fencing_waits_for_the_state_error(bed: &mut TestBed) -> Result<()> {
    const PROMISED: Duration = Duration::from_mins(7);
    if !bed.has_real_packages_for("fencing") {
        return Ok(());
    }
    fencing::enable_by_default(bed)?;
    let (site, front_end) = Site::start(bed, 50)?;
    fs::write(site.bmc("dedicated"), "")?;
    let guest = start_guest(bed, SHARED, "")?;
    site.cut_off()?;
    let start = std::time::Instant::now();
    let rest = || PROMISED.saturating_sub(start.elapsed());
    within("the state ERROR", rest(), || {
        expect(&bed.call("one.host.info", &[Int(0)])?, &["<STATE>3<"])
    })?;
    wait_for_fencing(&front_end, &["waiting", "120 s in the state ERROR"])?;
    ensure!(!site.bmc("off").exists(), "the power went too early");
    within("the guest", rest(), || expect_moved(bed, &[guest]))?;
    println!("the guest runs after {:.0?}", start.elapsed());
    ensure!(site.bmc("off").exists() && boots(&site, guest)? == 1);
    Ok(())
}
