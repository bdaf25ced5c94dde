//! Hosts as sites have them: hardened, full, with a wrong clock or behind a firewall. The agents report as often as by default.

use support::fencing::{SHARED, Site, running_host, start_guest};
use support::hypervisors::{Host, Hosts};
use support::wait::within;

use super::*;
use crate::tenants::wait_for;

/// The time in which the status names a host that lags.
const PROMISED: Duration = Duration::from_mins(5);
const LOCAL: i64 = 0;
const POWERED_OFF: (&str, &str) = ("STATE", "8");
const RESTART: &str = "gets a new monitoring agent";

/// The clock of all logins follows `/etc/faketimerc`.
const FAKE_CLOCK: &str = "echo +3h >/etc/faketimerc
    printf '%s\n' LD_PRELOAD=$(ls /usr/lib/*/faketime/libfaketimeMT.so.1) FAKETIME_DONT_FAKE_MONOTONIC=1 >>/etc/environment";

fn start(bed: &mut TestBed, network: u8) -> Result<(Hosts, Container)> {
    let hosts = Hosts::beside(bed, network, 1)?;
    bed.pod.set("ONEPOD_DISABLE", "fireedge,guacd,oneflow");
    Ok((hosts, bed.start_services()?))
}

fn add(front_end: &Container, host: &Host) -> Result<process::Output> {
    front_end.exec(&[], &["onepod", "host", "add", &host.address, "--driver", "qemu"])
}

fn check(front_end: &Container) -> Result<process::Output> {
    front_end.exec(&[], &["onepod", "host", "check"])
}

/// The command between backticks that begins with these words.
fn remedy(text: &str, start: &str) -> Result<String> {
    let mut commands = text.split('`').skip(1).step_by(2);
    let command = commands.find(|command| command.starts_with(start));
    Ok(command
        .with_context(|| format!("no `{start}…`: {text}"))?
        .to_owned())
}

fn expect_in_status(front_end: &Container, words: &[&str]) -> Result<()> {
    let start = std::time::Instant::now();
    within(&words.join(", "), PROMISED, || {
        expect(&view(front_end)?["problems"].to_string(), words)
    })?;
    println!("the status has {words:?} after {:.0?}", start.elapsed());
    Ok(())
}

/// oned ignores the end of a guest in its first 30 s, and hears of it again only with the next report of all states.
fn start_settled_guest(bed: &TestBed) -> Result<i64> {
    let id = start_guest(bed, LOCAL, "")?;
    pause(Duration::from_secs(30));
    Ok(id)
}

#[fault]
fn the_remedies_for_a_hardened_host_work(bed: &mut TestBed) -> Result<()> {
    const SETTINGS: &str = "/etc/ssh/sshd_config.d/site.conf";
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    let (hosts, front_end) = start(bed, 41)?;
    let host = &hosts.first;
    let script = front_end.run(&["onepod", "host", "join-script"])?;
    let join_with = |settings: &str| {
        host.run(&format!(
            "printf '{settings}\n' >{SETTINGS}; systemctl reload ssh"
        ))?;
        // The script must succeed, because it cannot see whether a Match block admits the front-end.
        host.run(&format!("exec 2>&1; (\n{script}\n)"))
    };
    for (settings, advice) in [
        ("DisableForwarding yes", "set DisableForwarding no"),
        ("AllowGroups root", "add oneadmin to AllowGroups"),
        ("DenyUsers one*", "remove oneadmin from DenyUsers"),
        (
            "Match User oneadmin\nPubkeyAuthentication no",
            "set PubkeyAuthentication yes",
        ),
        (
            "AuthorizedKeysFile /root/.ssh/authorized_keys.%%u /root/.ssh/other",
            "AuthorizedKeysFile",
        ),
        ("AllowUsers root", "add oneadmin to AllowUsers"),
    ] {
        host.run("cp /root/.ssh/authorized_keys /root/.ssh/authorized_keys.root")?;
        let output = join_with(settings)?;
        expect(&output, &[advice])?;
        ensure!(!output.contains("is ready"), "{settings}: {output}");
    }
    add(&front_end, host)?.expect_exit(1, &["Permission denied", "AllowUsers"])?;
    expect(
        &join_with("AllowUsers root oneadmin@10.*\nDenyUsers oneadmin@192.0.2.*")?,
        &["is ready"],
    )?;

    host.run("mount -t tmpfs -o noexec,mode=1777 tmpfs /var/tmp")?;
    let refused = add(&front_end, host)?;
    refused.expect_exit(1, &["noexec"])?;
    host.run(&remedy(&refused.stdout, "install")?)?;
    add(&front_end, host)?.success()?;
    start_guest(bed, LOCAL, "")?;
    check(&front_end)?.success().map(drop)
}

#[fault]
fn a_full_directory_is_named(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the monitoring agent") {
        return Ok(());
    }
    let (hosts, front_end) = start(bed, 42)?;
    let host = &hosts.first;
    host.run("mount -t tmpfs -o size=200m,mode=1777 tmpfs /var/tmp")?;
    host.join(&front_end)?;
    let guest = start_settled_guest(bed)?;
    host.run("cat /dev/zero >/var/tmp/fill 2>/dev/null; virsh destroy one-0")?;
    expect_in_status(
        &front_end,
        &["No space left", "missed the end of VM 0", "disk is full"],
    )?;
    check(&front_end)?.expect_exit(1, &["No space left", "missed the end of VM 0"])?;
    expect(
        &summary(&front_end)?,
        &["Host 0 fails the check remotes", "/var/tmp"],
    )?;
    ensure!(
        !front_end.output().contains(RESTART),
        "no agent could start there"
    );

    host.run("rm /var/tmp/fill")?;
    wait_for(bed, "vm", guest, POWERED_OFF)?;
    wait("a healthy host", || expect_healthy(&front_end))
}

#[fault]
fn a_corrected_clock_needs_no_step(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the monitoring agent") {
        return Ok(());
    }
    let (hosts, front_end) = start(bed, 43)?;
    let host = &hosts.first;
    host.run(&front_end.run(&["onepod", "host", "join-script"])?)?;
    host.run(FAKE_CLOCK)?;
    add(&front_end, host)?.expect_exit(0, &["warning", "ahead of the front-end's"])?;
    let guest = start_settled_guest(bed)?;
    check(&front_end)?.expect_exit(0, &["ahead of the front-end's"])?;

    host.run("echo +0 >/etc/faketimerc; virsh destroy one-0")?;
    let start = std::time::Instant::now();
    expect_in_status(&front_end, &["VM 0", "out of order"])?;
    within(
        "the end of the guest",
        PROMISED.saturating_sub(start.elapsed()),
        || expect(&bed.call("one.vm.info", &[Int(guest)])?, &["<STATE>8<"]),
    )?;
    println!(
        "OpenNebula has the end of the guest after {:.0?}",
        start.elapsed()
    );
    wait("a healthy host", || expect_healthy(&front_end))?;
    ensure!(
        front_end.output().matches(RESTART).count() == 1,
        "not one restart"
    );
    Ok(())
}

/// The small MTU stands for a host with more guests.
#[fault]
fn lost_fragments_are_named_and_cost_one_restart(bed: &mut TestBed) -> Result<()> {
    /// After a restart, the agent's first report goes stale, and a further restart would be due.
    const SECOND_LAG: Duration = Duration::from_secs(210);
    const DROP: &str = "add table netdev t; add chain netdev t c { type filter hook ingress device kvm-1 priority 0; }; \
        add rule netdev t c ip frag-off & 0x1fff != 0 drop";
    if !bed.has_real_packages_for("the monitoring agent") {
        return Ok(());
    }
    let (hosts, front_end) = start(bed, 44)?;
    hosts.first.join(&front_end)?;
    for _ in 0..3 {
        start_guest(bed, LOCAL, "")?;
    }
    hosts.first.run(&format!(
        "ip route replace {} dev br0 mtu lock 400",
        hosts.gateway()
    ))?;
    let nft = |rules| process::run(Command::new(hosts.folder.path().join("switch")).args(["nft", rules]));
    check(&front_end)?.success()?;

    nft(DROP)?;
    check(&front_end)?.expect_exit(1, &["several packets", "fragments"])?;
    expect_in_status(&front_end, &["the monitoring data of VM 0, 1, 2 have stopped"])?;
    pause(SECOND_LAG);
    ensure!(
        front_end.output().matches(RESTART).count() == 1,
        "not one restart"
    );
    expect(&summary(&front_end)?, &["Host 0 fails the check state"])?;
    nft("delete table netdev t")?;
    within("a healthy host", PROMISED, || expect_healthy(&front_end))
}

/// monitord logs nothing, and the sizes of the guest's local disks keep its data fresh.
#[fault]
fn states_that_do_not_arrive_are_noticed(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the monitoring agent") {
        return Ok(());
    }
    let (hosts, front_end) = start(bed, 45)?;
    hosts.first.join(&front_end)?;
    let guest = start_settled_guest(bed)?;
    hosts.first.run(
        "nft 'add table ip t; add chain ip t c { type filter hook output priority 0; }; add rule ip t c tcp dport 4124 reject'
         virsh destroy one-0",
    )?;
    expect_in_status(&front_end, &["missed the end of VM 0"])?;
    check(&front_end)?.expect_exit(1, &["TCP port 4124"])?;
    hosts.first.run("nft delete table ip t")?;
    within("the end of the guest", PROMISED, || {
        expect(&bed.call("one.vm.info", &[Int(guest)])?, &["<STATE>8<"])
    })
}

#[fault]
fn the_remedy_for_a_new_host_key_covers_all_hosts(bed: &mut TestBed) -> Result<()> {
    const KEY: &str = "/etc/ssh/ssh_host_ed25519_key";
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    let (site, front_end) = Site::start(bed, 46)?;
    site.hosts
        .run("echo MIGRATE_OPTIONS=--unsafe >>/etc/environment; pkill --full 'sshd: oneadmin'; true")?;
    let guest = start_guest(bed, SHARED, "")?;
    let third = site.hosts.all().nth(2).context("no third host")?;
    let check_third = || {
        front_end.exec(
            &[],
            &["onepod", "host", "check", &third.address, "--skip", "onegate"],
        )
    };
    check_third()?.success()?;
    front_end
        .exec(&[], &["onepod", "host", "forget-key", "mistyped"])?
        .expect_error(1, &["mistyped shows no key"])?;

    third.run(&format!(
        "rm {KEY}*; ssh-keygen -q -t ed25519 -N '' -f {KEY}; systemctl restart ssh; pkill --full 'sshd: oneadmin'; true"
    ))?;
    front_end.run_timer("sync-hosts")?.success()?;
    front_end.run(&["sh", "-ec", &remedy(&summary(&front_end)?, "onepod host")?])?;
    wait("healthy hosts", || expect_healthy(&front_end))?;
    check_third()?.success()?;
    bed.call(
        "one.vm.migrate",
        &[Int(guest), Int(2), Bool(true), Bool(false), Int(-1), Int(0)],
    )?;
    wait("the migration", || {
        ensure!(running_host(bed, guest)? == 2, "it is on another host");
        Ok(())
    })
}

#[fault]
fn the_guests_of_an_offline_host_are_named(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    let (hosts, front_end) = start(bed, 47)?;
    hosts.first.join(&front_end)?;
    let [off, _running] = [start_guest(bed, LOCAL, "")?, start_guest(bed, LOCAL, "")?];
    bed.call("one.vm.action", &[Text("poweroff-hard"), Int(off)])?;
    wait_for(bed, "vm", off, POWERED_OFF)?;
    front_end.run(&["onehost", "offline", "0"])?;
    expect_in_status(&front_end, &["nobody monitors or restarts VM 1, which"])?;
    front_end.run(&["sh", "-ec", &remedy(&summary(&front_end)?, "onehost enable")?])?;
    wait("a healthy host", || expect_healthy(&front_end))
}
