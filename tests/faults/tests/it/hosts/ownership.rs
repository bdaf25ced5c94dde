//! A second front-end with the same keys comes to a host with libvirt. The scenarios have the cases that need a cluster.

use std::net::SocketAddr;

use support::fencing::{self, SHARED, Site, start_guest};
use support::hypervisors::{GUEST, Host, Hosts};
use support::mariadb::{NAME, USER};
use support::opennebula::{Value as Argument, call_at, text};
use support::pod::Pod;

use super::*;
use crate::tenants::wait_for;

/// The hosts have a route to it.
const COPY_ADDRESS: &str = "10.215.200.2";
const ROUTER: &str = "10.215.200.1";

const RUNNING: (&str, &str) = ("LCM_STATE", "3");
const UNDEPLOYED: (&str, &str) = ("STATE", "9");
const FAILED_UNDEPLOYMENT: &str = "<LCM_STATE>42<";
const OFFLINE: &str = "<STATE>8<";
const IMAGE_READY: &str = "1";
const IMAGE_ERROR: &str = "5";
/// Of `one.vm.recover`.
const RETRY: i64 = 2;

/// What a front-end can change on a host: the guests' processes and folders, the agent, the route, the record and the drivers.
const FINGERPRINT: &str =
    "cd ~oneadmin; cat /run/libvirt/qemu/one-*.pid .ssh/opennebula.conf .front-end/*/owner; ls datastores/0
    pgrep --oldest --full 'monitord-client[.]rb'; find /var/tmp/one -name '*.rb' -printf '%C@ '";

/// A front-end whose volume and database are exact copies, as in another cluster.
struct Copy {
    pod: Pod,
    session: String,
}

impl Copy {
    fn of(bed: &TestBed) -> Result<Self> {
        let mut pod = bed.pod.sibling("copy")?;
        pod.join_network("copy", COPY_ADDRESS, ROUTER)?;
        pod.write_hosts(COPY_ADDRESS, ROUTER)?;
        process::run_line(&format!("ip -n copy route add default via {ROUTER}"), &[])?;
        pod.set("ONEPOD_LISTEN", &format!("{COPY_ADDRESS}:8080"));
        pod.set("OPENNEBULA_ADVERTISED_ADDRESS", COPY_ADDRESS);
        pod.set("DB_NAME", "of_copy");
        pod.set_config("oned: {SCHED_MAX_WND_LENGTH: 1, MANAGER_TIMER: 1}")?;
        process::run_line("cp -aT", &[&bed.pod.volume(), &pod.volume()])?;
        let mut dump = Command::new("mariadb-dump");
        dump.args(["--no-defaults", "--user=root", NAME]);
        let dump = process::run(dump.arg(format!("--socket={}", bed.database.socket().display())))?;
        bed.database.query(&format!(
            "CREATE DATABASE of_copy CHARACTER SET utf8mb4; GRANT ALL ON of_copy.* TO '{USER}'@'%'; USE of_copy;\n{dump}"
        ))?;
        let session = bed.session();
        Ok(Self { pod, session })
    }

    fn start(&mut self, bed: &TestBed) -> Result<Container> {
        let mut front_end = bed.start_other(&mut self.pod)?;
        front_end.wait_ready().map(|()| front_end)
    }

    fn call(&self, method: &str, arguments: &[Argument<'_>]) -> Result<String> {
        call_at(
            SocketAddr::new(COPY_ADDRESS.parse()?, 2633),
            &self.session,
            method,
            arguments,
        )
    }
}

/// One host, on which VM 0 runs.
fn start(bed: &mut TestBed, network: u8) -> Result<(Hosts, Container)> {
    fs::write("/proc/sys/net/ipv4/ip_forward", "1")?;
    bed.database.move_to("0.0.0.0")?;
    bed.pod.set("ONEPOD_DISABLE", "fireedge,guacd,oneflow,onegate");
    let started = Hosts::with_front_end(bed, network)?;
    bed.call(
        "one.vm.allocate",
        &[Text(&format!("{GUEST} DISK=[IMAGE_ID=0]")), Bool(false)],
    )?;
    wait_for(bed, "vm", 0, RUNNING).map(|_| started)
}

fn wait_for_summary(front_end: &Container, words: &[&str]) -> Result<()> {
    wait(&words.join(", "), || expect(&summary(front_end)?, words))
}

fn expect_disk(host: &Host) -> Result<()> {
    host.run("test -e ~oneadmin/datastores/0/0/disk.0").map(drop)
}

#[fault]
fn an_exact_copy_changes_nothing_and_gets_no_disk(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    let (hosts, original) = start(bed, 35)?;
    let host = &hosts.first;
    let before = host.run(FINGERPRINT)?;
    let mut copy = Copy::of(bed)?;
    copy.pod.add_volume("/backup")?;
    copy.pod.set("ONEPOD_BACKUP_REPOSITORY", "/backup");
    copy.pod
        .set("ONEPOD_BACKUP_PASSWORD", "password of the repository");
    let front_end = copy.start(bed)?;
    wait_for_summary(
        &front_end,
        &["manages host 0", &hosts.gateway(), "host take-over"],
    )?;
    wait_for_summary(&original, &["wants host 0, and stands back", COPY_ADDRESS])?;
    wait("an offline host", || {
        expect(&copy.call("one.host.info", &[Int(0)])?, &[OFFLINE])
    })?;

    let pending = copy
        .call("one.vm.allocate", &[Text(GUEST), Bool(false)])?
        .parse()?;
    copy.call(
        "one.vm.schedadd",
        &[Int(0), Text("SCHED_ACTION=[ACTION=terminate-hard, TIME=1]")],
    )?;
    wait("the failure of the scheduled action", || {
        expect(
            &copy.call("one.vm.info", &[Int(0)])?,
            &["another installation manages"],
        )
    })?;
    copy.call("one.host.status", &[Int(0), Int(0)])?;
    front_end.exec(&[], &["onehost", "sync", "--force"])?;
    wait("an offline host again", || {
        expect(&copy.call("one.host.info", &[Int(0)])?, &[OFFLINE])
    })?;
    ensure!(
        text(&copy.call("one.vm.info", &[Int(pending)])?, "STATE") == "1",
        "the VM was deployed"
    );
    let check = ["onepod", "host", "check", &host.address];
    front_end
        .exec(&[], &check)?
        .expect_exit(1, &["another installation manages it"])?;
    ensure!(host.run(FINGERPRINT)? == before, "the copy has changed the host");

    let image = copy
        .call(
            "one.image.allocate",
            &[Text("NAME=data TYPE=DATABLOCK SIZE=1"), Int(1), Bool(true)],
        )?
        .parse()?;
    let wait_for_image = |state| {
        wait("the image's state", || {
            let xml = copy.call("one.image.info", &[Int(image)])?;
            ensure!(text(&xml, "STATE") == state, "{xml}");
            Ok(text(&xml, "SOURCE").to_owned())
        })
    };
    wait_for_image(IMAGE_READY)?;
    copy.call("one.image.delete", &[Int(image)])?;
    front_end.run(&["test", "-e", &wait_for_image(IMAGE_ERROR)?])?;
    front_end
        .exec(&[], &["onepod", "backup", "now"])?
        .expect_exit(1, &["another installation manages hosts of this cloud"])?;

    // An earlier release leads the route to itself.
    host.run(&format!(
        "sed -i 's/HostName .*/HostName {COPY_ADDRESS}/' /etc/ssh/ssh_config.d/opennebula.conf"
    ))?;
    bed.call("one.vm.action", &[Text("undeploy-hard"), Int(0)])?;
    wait("a failed undeployment", || {
        expect(&bed.call("one.vm.info", &[Int(0)])?, &[FAILED_UNDEPLOYMENT])
    })?;
    expect_disk(host)?;
    ensure!(
        !copy.pod.volume().join("datastores/0/0").exists(),
        "the copy has the disk"
    );
    original
        .exec(&[], &check)?
        .expect_exit(1, &["leads to another one"])?;
    wait("the own route", || original.run(&check))?;
    bed.call("one.vm.recover", &[Int(0), Int(RETRY)])?;
    wait("the undeployment", || {
        expect(&bed.call("one.vm.info", &[Int(0)])?, &["<STATE>9<"])
    })?;
    ensure!(
        bed.pod.volume().join("datastores/0/0/disk.0").exists(),
        "the disk has not arrived"
    );

    copy.call("one.vm.recover", &[Int(pending), Int(3)])?;
    copy.call("one.host.update", &[Int(0), Text("SHARED_HOST=yes"), Int(1)])?;
    front_end.run(&["ssh", &host.address, "true"])?;
    wait("a shared host in service", || {
        ensure!(!summary(&front_end)?.contains("stands back"), "it stands back");
        ensure!(
            !copy.call("one.host.info", &[Int(0)])?.contains(OFFLINE),
            "it is offline"
        );
        Ok(())
    })
}

#[fault]
fn a_front_end_that_was_cut_off_has_lost_its_host(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    bed.pod.set("OPENNEBULA_INSTALLATION_NAME", "lost");
    let (hosts, lost) = start(bed, 36)?;
    let host = &hosts.first;
    let mut copy = Copy::of(bed)?;
    copy.pod.set("OPENNEBULA_INSTALLATION_NAME", "successor");
    let gateway = hosts.gateway();
    host.run(&format!(
        "nft 'add table ip cut; add chain ip cut out {{ type filter hook output priority 0; }}
              add rule ip cut out ip daddr {gateway} th dport {{ 2222, 4124 }} drop'"
    ))?;
    let mut successor = bed.start_other(&mut copy.pod)?;
    successor.wait_unready(&["lost (installation", "does not answer"])?;
    wait("the agent's note", || {
        host.run("cd ~oneadmin/.front-end/*/ && ls unanswered && touch --date='-2 minutes' unanswered")
    })?;
    successor.wait_ready()?;
    wait("a healthy host", || expect_healthy(&successor))?;

    // The lost front-end still takes the host for its own, so only the host can refuse.
    bed.call("one.vm.action", &[Text("terminate-hard"), Int(0)])?;
    wait("the refusal", || {
        expect(
            &bed.call("one.vm.info", &[Int(0)])?,
            &["another installation manages"],
        )
    })?;
    host.run("virsh domid one-0")?;
    expect_disk(host)?;
    host.run("nft delete table ip cut")?;
    wait_for_summary(&lost, &["manages host 0: successor (installation"])?;
    wait_for_summary(&successor, &["stands back: lost (installation"])
}

#[fault]
fn a_take_over_overwrites_no_guest_with_the_same_id(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    let (hosts, _original) = start(bed, 40)?;
    let mut copy = Copy::of(bed)?;
    let front_end = copy.start(bed)?;
    wait_for_summary(&front_end, &["manages host 0"])?;
    let template = format!("{GUEST} DISK=[IMAGE_ID=0]");
    bed.call("one.vm.allocate", &[Text(&template), Bool(false)])?;
    wait_for(bed, "vm", 1, RUNNING)?;
    copy.call("one.vm.allocate", &[Text(&template), Bool(false)])?;
    let guest = "stat --format=%i ~oneadmin/datastores/0/1/disk.0; cat /run/libvirt/qemu/one-1.pid";
    let before = hosts.first.run(guest)?;

    let take_over = ["onepod", "host", "take-over"];
    front_end
        .exec(&[], &take_over)?
        .expect_exit(1, &["with the same ids there: 1."])?;
    copy.call("one.vm.action", &[Text("terminate-hard"), Int(1)])?;
    front_end.run(&take_over)?;
    ensure!(hosts.first.run(guest)? == before, "the guest has changed");
    Ok(())
}

/// Otherwise both would command that host.
#[fault]
fn a_full_host_learns_of_its_new_manager(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    bed.pod.set("OPENNEBULA_INSTALLATION_NAME", "original");
    let (hosts, mut original) = start(bed, 71)?;
    let mut copy = Copy::of(bed)?;
    copy.pod.set("OPENNEBULA_INSTALLATION_NAME", "successor");
    original.stop()?;
    hosts.first.run(
        "set -e; cd ~oneadmin; pkill -KILL -f 'monitord-client[.]rb'; touch --date='-2 minutes' $(echo .front-end/*/)unanswered
         cp -a .front-end /tmp/records; mount -t tmpfs -o size=64k tmpfs .front-end; cp -aT /tmp/records .front-end
         ! dd if=/dev/zero of=.front-end/filler",
    )?;
    let _successor = copy.start(bed)?;
    let original = bed.start_services()?;
    wait_for_summary(&original, &["manages host 0: successor (installation"])
}

/// The first front-end writes no record and has monitord on its port, like one from packages or of an earlier release.
#[fault]
fn a_front_end_without_records_keeps_its_host_while_it_runs(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    bed.pod.set("OPENNEBULA_INSTALLATION_NAME", "old");
    let (hosts, mut old) = start(bed, 39)?;
    let host = &hosts.first;
    old.stop()?;
    bed.pod.set_config("monitord: {NETWORK: {ADDRESS: 0.0.0.0}}")?;
    let mut old = bed.start_services()?;
    old.run(&["ssh", &host.address, "true"])?;
    // onepod would write its record again after a minute. monitord goes on without it.
    old.signal(Signal::STOP)?;
    host.run("rm -r ~oneadmin/.front-end")?;
    let mut copy = Copy::of(bed)?;
    copy.pod.set("OPENNEBULA_INSTALLATION_NAME", "early");
    let mut early = copy.start(bed)?;
    wait_for_summary(
        &early,
        &["manages host 0: a front-end of an earlier release or from packages"],
    )?;
    early.stop()?;

    old.kill()?;
    copy.pod.set("OPENNEBULA_INSTALLATION_NAME", "new");
    let new = copy.start(bed)?;
    ensure!(!new.output().contains("does not answer"), "it has waited");
    wait("a healthy host", || expect_healthy(&new))?;
    copy.call("one.vm.action", &[Text("undeploy-hard"), Int(0)])?;
    wait("the undeployment", || {
        expect(&copy.call("one.vm.info", &[Int(0)])?, &["<STATE>9<"])
    })
}

/// The stored files have another address and another host key than this front-end.
#[fault]
fn a_host_of_4469da95_needs_no_step(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    let (hosts, mut front_end) = start(bed, 37)?;
    let host = &hosts.first;
    front_end.stop()?;
    let stored =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../crates/onepod/tests/data/stored/4469da95/host");
    process::run_line("cp -rT", &[&stored, &hosts.folder.path().join("shared/stored")])?;
    host.run(
        "set -e; rm -r ~oneadmin/.front-end; cd /srv/shared/stored; cp -r etc /
         runuser -u oneadmin -- cp -r var /; echo '127.0.0.1 front-end.example.org' >>/etc/hosts",
    )?;
    let front_end = bed.start_services()?;
    wait("a healthy host", || front_end.run(&["onepod", "host", "check"]))?;
    bed.call("one.vm.action", &[Text("undeploy-hard"), Int(0)])?;
    wait_for(bed, "vm", 0, UNDEPLOYED)?;
    let run = front_end.run(&["cat", "/run/onepod/run-id"])?;
    expect(&host.run("cat ~oneadmin/.front-end/*/owner")?, &[run.trim()])?;
    ensure!(
        !front_end.output().contains("recovery"),
        "an upgrade is not a restore"
    );
    Ok(())
}

#[fault]
fn the_hosts_of_another_front_end_are_no_witnesses(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("fencing") {
        return Ok(());
    }
    fencing::enable(bed, 30)?;
    let (site, front_end) = Site::start(bed, 38)?;
    start_guest(bed, SHARED, "")?;
    // Another front-end has taken the hosts, and could not tell this one.
    site.hosts
        .run(r"sed -i -E 's/^(\w+) (.*) -$/f00d \2 \1/' ~oneadmin/.front-end/*/owner")?;
    site.cut_off()?;
    until("the obstacle", Duration::from_mins(2), || {
        expect(
            &view(&front_end)?["fencing"].to_string(),
            &["not-fenced", "reaches 0"],
        )
    })?;
    let fence = ["onepod", "host", "fence", &site.hosts.first.address];
    front_end.exec(&[], &fence)?.expect_exit(1, &[])?;
    ensure!(!site.bmc("off").exists(), "the host has lost its power");
    Ok(())
}
