//! docs/migrate-from-packages.md, with a plain front-end of older packages, two hosts of that release, and a tenant's guests.

use std::os::unix::fs::symlink;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::guest::show;
use super::{Hosts, address, node};
use crate::cluster::until;
use crate::expect::{expect_failure, expect_words};
use crate::release::{Release, scenario};
use crate::shell::{Shell, blocks};

const PAGE: &str = include_str!("../../../../../docs/migrate-from-packages.md");
const GOING_BACK: &str = "## Going back";

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs ONE_OLD_REPOSITORY: `cargo xtask e2e --repository ADDRESS`"
)]
fn an_old_cloud_moves_in() -> Result<()> {
    scenario(an_old_cloud_moves_in, |release| {
        let site = Site::prepare(release, 11, 10)?;
        site.attempt(release)?;
        site.stay(release)
    })
}

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs ONE_OLD_REPOSITORY: `cargo xtask e2e --repository ADDRESS`"
)]
fn a_move_is_undone_and_repeated() -> Result<()> {
    scenario(a_move_is_undone_and_repeated, |release| {
        release.values["replicas"] = json!(2);
        let site = Site::prepare(release, 12, 0)?;
        site.attempt(release)?;
        release.step("going back", |_| site.go_back())?;
        site.attempt(release)?;
        site.stay(release)
    })
}

struct Site {
    hosts: Hosts,
    shell: Shell,
    replicas: u64,
    /// Only such a release has imported wild guests and the old Sunstone's labels.
    is_before_7: bool,
}

impl Site {
    /// Everything before the outage. The old cloud gets unused images of this size.
    fn prepare(release: &mut Release, network: u8, gibibytes: u8) -> Result<Self> {
        let hosts = Hosts::start_old(node(release)?, network)?;
        let mut shell = Shell::new(release)?;
        symlink(&hosts.first.ssh, shell.directory.path().join("ssh"))?;
        symlink(
            concat!(env!("CARGO_MANIFEST_DIR"), "/scripts"),
            shell.directory.path().join("scripts"),
        )?;
        shell.variables = vec![
            ("OLD", address(network, 13)),
            (
                "HOSTS",
                format!("{} {}", hosts.first.address, hosts.second.address),
            ),
            ("TEMPLATE", "guest".to_owned()),
        ];
        let mut site = Self {
            hosts,
            shell,
            replicas: release.values["replicas"].as_u64().unwrap_or(1),
            is_before_7: false,
        };
        release.step("the old cloud", |_| site.create_old_cloud(gibibytes))?;
        release.step("the dry run, and what it finds", |_| site.settle())?;
        release.step("the hosts join, and the datastores are copied", |_| {
            site.shell.play(PAGE, "## 3.").map(drop)
        })?;
        release.step("a broken connection fails the copy", |_| {
            // This kubectl finds the pod in maintenance mode, and then exits with 0 without a copy.
            let broken = r"mkdir broken; printf '#!/bin/sh\necho sh; echo unused' | install /dev/stdin broken/kubectl
                           PATH=$PWD/broken:$PATH sh copy.sh $OLD $DATASTORES";
            expect_failure(site.shell.run(broken), &["rsync has not finished"])
        })?;
        release.step("a datastore without a folder is copied", |_| {
            let copy = "sh copy.sh $OLD /var/lib/one/datastores/99";
            expect_words(&site.shell.run(copy)?, &["Copied"])
        })?;
        release.step("the old cloud still works", |_| site.old_tenant("work"))?;
        Ok(site)
    }

    fn create_old_cloud(&mut self, gibibytes: u8) -> Result<()> {
        self.shell.run(
            "ssh root@$OLD bash -s front-end <scripts/old-cloud
             for host in $HOSTS; do ssh root@$host bash -s node <scripts/old-cloud; done",
        )?;
        self.old_tenant("populate")?;
        self.shell.run(&format!(
            "ssh root@$OLD bash -s past {gibibytes} <scripts/old-cloud"
        ))?;
        self.is_before_7 = self.on_old("ls /etc/one")?.contains("sched.conf");
        Ok(())
    }

    fn values(&self) -> String {
        // Scenarios share the node's ports.
        let port = 30_030 + 10 * u16::from(self.hosts.network);
        let resources = json!({"requests": {"cpu": "50m"}});
        let aliases = self
            .hosts
            .all()
            .zip(["kvm-1", "kvm-2"])
            .map(|(host, name)| json!({"ip": host.address, "hostnames": [name]}));
        let values = [
            ("service", json!({"hypervisors": {"type": "NodePort"}})),
            (
                "hypervisors",
                json!({"nodePorts": {"ssh": port, "monitord": port + 1, "onegate": port + 2}}),
            ),
            ("hostAliases", aliases.collect()),
            ("replicas", json!(self.replicas)),
            (
                "persistence",
                json!({"size": "20Gi", "accessModes": ["ReadWriteMany"]}),
            ),
            ("mariadb", json!({"resources": resources})),
            ("resources", resources),
            // This probe would keep the processors busy.
            ("config", json!({"monitord": {"PROBES_PERIOD/EXEC_VM": 600}})),
        ];
        values.map(|(name, value)| format!("{name}: {value}\n")).concat()
    }

    fn settle(&mut self) -> Result<()> {
        self.shell.write("values.yaml", &self.values())?;
        self.shell.play(PAGE, "## 1.")?;
        let [(_, dry_run), _, (_, mounts), (_, apply)] = &blocks(PAGE, "## 2.")?[..] else {
            anyhow::bail!("step 2 has other blocks");
        };
        let dry_run = format!("exec 2>&1\n{dry_run}");
        let first = self.shell.run(&dry_run)?;
        println!("{first}\n{}", self.shell.run("cat config.yaml")?);
        let settled = ["onehook delete 0", "The pod lacks /srv/context/motd"];
        expect_words(&first, &settled)?;
        expect_words(
            &first,
            &[
                "The node package of kvm-1, kvm-2 is",
                "ONEGATE_ENDPOINT of VM 0, 1, 2, 3",
            ],
        )?;
        ensure!(
            first.contains("without management: VM 4") == self.is_before_7,
            "{first}"
        );

        self.on_old("onehook delete 0")?;
        self.shell.run(
            "ssh root@$OLD cat /srv/context/motd >motd; kubectl --namespace opennebula create configmap \
             site --from-file=motd",
        )?;
        self.shell.write("values.yaml", &(self.values() + mounts))?;
        self.shell.run(apply)?;
        let second = self.shell.run(&dry_run)?;
        ensure!(
            !settled.iter().any(|finding| second.contains(finding)),
            "{second}"
        );
        let folders = second
            .split("DATASTORES=\"")
            .nth(1)
            .and_then(|rest| rest.split('"').next());
        self.shell
            .variables
            .push(("DATASTORES", folders.context("no datastores to copy")?.to_owned()));
        Ok(())
    }

    fn attempt(&self, release: &mut Release) -> Result<()> {
        release.step("the outage", |release| {
            let start = Instant::now();
            self.shell.play(PAGE, "## 4.")?;
            self.shell.play(PAGE, "## 5.")?;
            release.exec(&["onevm", "list"])?;
            println!("the API was down for {:.0?}", start.elapsed());
            let units = self
                .on_old("systemctl list-unit-files --state=enabled; systemctl list-units --state=running")?;
            ensure!(!units.contains("opennebula"), "{units}");
            Ok(())
        })?;
        release.step("the check with a guest", |release| {
            let output = self.shell.play(PAGE, "## 6.")?;
            println!("{output}");
            expect_words(&output, &[": RUNNING"])?;
            ensure!(
                !output.contains("REMOTES"),
                "the old release's drivers count as the operator's"
            );
            self.expect_settings(release)
        })
    }

    fn expect_settings(&self, release: &Release) -> Result<()> {
        let settings = release.exec(&["cat", "/var/lib/one/config"])?;
        expect_words(
            &settings,
            &[
                "MAC_PREFIX=02:42",
                "ATTR=BILLING_CLASS",
                "ATTR=NIC/VLAN_TAGGED_ID",
            ],
        )?;
        ensure!(!settings.contains(&address(self.hosts.network, 13)), "{settings}");
        if self.is_before_7 {
            expect_words(&settings, &["MAX_ACTIONS_PER_HOST=4"])?;
            expect_words(
                &show(release, "group", "users")?["TEMPLATE"]["FIREEDGE"].to_string(),
                &["production"],
            )?;
        }
        let mut booked = 0;
        for host in ["kvm-1", "kvm-2"] {
            booked += show(release, "host", host)?["HOST_SHARE"]["CPU_USAGE"]
                .as_str()
                .unwrap_or_default()
                .parse::<u32>()?;
        }
        ensure!(booked == 20, "two guests use {booked} % of a processor");
        Ok(())
    }

    fn go_back(&self) -> Result<()> {
        let reports = || self.on_old("onehost show -x kvm-1 | grep -o '<TIMESTAMP>[^/]*' | tr -dc 0-9");
        let start = self.on_old("date +%s")?;
        expect_words(
            &self.shell.play(PAGE, GOING_BACK)?,
            &["No guest and no image has changed"],
        )?;
        // The second attempt must not need it.
        self.shell.run("rm imported.tar.gz")?;
        until(
            "monitoring data at the old front-end",
            Duration::from_mins(3),
            || {
                ensure!(reports()? > start);
                Ok(())
            },
        )?;
        self.old_tenant("work")
    }

    fn stay(&self, release: &mut Release) -> Result<()> {
        let tenant = |action: &str| {
            self.shell
                .run(&format!(
                    "kubectl opennebula exec -- bash -s {action} <scripts/tenant"
                ))
                .map(drop)
        };
        release.step("no guest has rebooted", |_| tenant("wake"))?;
        release.step("the tenants come in", |_| {
            expect_words(
                &self.shell.play(PAGE, "## 7.")?,
                &["serveradmin has a new secret"],
            )
        })?;
        release.step("the tenant uses all guests", |_| tenant("use"))?;
        release.step("the way back is closed", |_| {
            let list = || {
                self.shell
                    .run("kubectl opennebula exec -- ls -lR --full-time datastores/1")
            };
            let images = list()?;
            let repeat = || self.shell.play(PAGE, "## 5.");
            expect_failure(repeat(), &["Refused: the new front-end runs"])?;
            expect_failure(self.shell.play(PAGE, GOING_BACK), &["do not start it"])?;
            expect_failure(repeat(), &["Refused: the cluster may have newer disks"])?;
            self.shell.run("rm imported.tar.gz")?;
            expect_failure(repeat(), &["Refused: the cluster may have newer disks"])?;
            ensure!(list()? == images, "the old disks have replaced the newer ones");
            self.on_old("! pgrep -x oned").map(drop)
        })
    }

    fn on_old(&self, commands: &str) -> Result<String> {
        self.shell.run(&format!(
            "ssh root@$OLD runuser --login oneadmin <<'END'\n{commands}\nEND"
        ))
    }

    fn old_tenant(&self, action: &str) -> Result<()> {
        self.shell
            .run(&format!(
                "ssh root@$OLD runuser --login oneadmin -- -s {action} <scripts/tenant"
            ))
            .map(drop)
    }
}
