//! docs/migrate-from-packages.md, with a plain front-end of older packages, two hosts of that release, and a tenant's guests.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Secret;
use serde_json::{Value, json};
use support::certificates::Authority;

use super::guest::show;
use super::{Hosts, address, node};
use crate::cluster::until;
use crate::expect::expect_words;
use crate::external_database::{self, SERVER};
use crate::release::{Release, merge, scenario};

mod operator;
mod raft;

use operator::{BACK, CHECK, FINISH, MOVE, Operator};

const PRODUCTION: &str = include_str!("../../../../../examples/production.yaml");

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs ONE_OLD_REPOSITORY: `cargo xtask e2e --repository ADDRESS`"
)]
fn an_old_cloud_moves_in() -> Result<()> {
    scenario(an_old_cloud_moves_in, |release| {
        let site = Site::new(release, 11, json!({"persistence": {"size": "20Gi"}}))?;
        release.step("the old cloud", |_| site.create_old_cloud("sqlite", 10))?;
        release.step("the check, and what it finds", |_| site.settle())?;
        release.step("no is an answer", |_| {
            site.operator
                .play(MOVE, "no")?
                .expect_error(1, &["Copying /var/lib/one/datastores/100", "keeps running"])?;
            site.old_tenant("work")
        })?;
        release.step("the move", |release| {
            let mut run = site.operator.start(MOVE)?;
            run.wait_for("Stopping the old front-end")?;
            let stop = Instant::now();
            run.wait_for("OpenNebula is ready")?;
            println!("the API was down for {:.0?}", stop.elapsed());
            expect_words(&run.success()?, &["The trial guest"])?;
            site.expect_moved(release)
        })?;
        release.step("a changed guest closes the way back", |release| {
            site.tenant("wake")?;
            site.operator
                .play(BACK, "")?
                .expect_error(1, &["there is no way back", "VM 2 has changed"])?;
            release.exec(&["onevm", "list"]).map(drop)
        })?;
        release.step("the tenants come in", |release| site.finish(release))?;
        release.step("the tenant uses all guests", |_| site.tenant("use"))?;
        release.step("the old machine stays out", |_| site.expect_no_way_back())
    })
}

/// The command is killed in each of its phases.
#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs ONE_OLD_REPOSITORY: `cargo xtask e2e --repository ADDRESS`"
)]
fn a_move_is_undone_and_repeated() -> Result<()> {
    scenario(a_move_is_undone_and_repeated, |release| {
        let values = production_values(release)?;
        release.values["replicas"] = values["replicas"].clone();
        let site = Site::new(release, 12, values)?;
        release.step("the old cloud", |_| {
            site.create_old_cloud("latin1", 1)?;
            site.hosts.start_ceph()?;
            site.old_tenant("unusual")
        })?;
        let before = site.old_machine()?;
        release.step("a killed installation, and the check", |_| {
            site.operator.kill_in_helm(CHECK, "Installing")?;
            site.settle()
        })?;
        release.step("a move that is killed again and again", |release| {
            for line in [
                "On root@",
                "Copying /var/lib/one/datastores/100",
                "Stopping the old",
                "import: ",
                "Copying what has changed",
            ] {
                site.operator.kill_at(MOVE, line)?;
            }
            site.operator.kill_in_helm(MOVE, "Starting the front-end")?;
            for line in ["Checking the hosts", "Trying a guest"] {
                site.operator.kill_at(MOVE, line)?;
            }
            site.operator.start(MOVE)?.success()?;
            site.expect_moved(release)
        })?;
        release.step("going back, which is killed too", |_| {
            site.operator.kill_in_helm(BACK, "Stopping the front-end")?;
            for line in ["No guest and no image", "Giving the hosts"] {
                site.operator.kill_at(BACK, line)?;
            }
            site.go_back(&before)
        })?;
        release.step("the second move", |release| {
            site.operator.start(MOVE)?.success()?;
            site.expect_moved(release)
        })?;
        release.step("the tenants come in", |release| {
            site.tenant("wake")?;
            site.operator.kill_in_helm(FINISH, "Letting the tenants in")?;
            site.finish(release)
        })?;
        release.step(
            "the standby takes over, and the tenant uses all guests",
            |release| {
                site.operator
                    .shell
                    .run("kubectl --namespace x delete pod opennebula-0")?;
                until("the standby", Duration::from_mins(3), || {
                    ensure!(release.active()? == "opennebula-1");
                    site.operator.shell.run("kubectl opennebula host check")
                })?;
                site.tenant("unusual-kept")?;
                site.tenant("use")?;
                show(release, "image", "declared").map(drop)
            },
        )?;
        release.step("the old machine stays out", |_| site.expect_no_way_back())
    })
}

/// The example with its two replicas, own volumes, proxy and database server, but without its backups and its hosts.
fn production_values(release: &mut Release) -> Result<Value> {
    let authority = Authority::new()?;
    for (name, host) in [("database-tls", SERVER), ("cloud-tls", "cloud.example.org")] {
        let issued = authority.issue(host)?;
        let keys =
            json!({"ca.crt": authority.certificate, "tls.crt": issued.certificate, "tls.key": issued.key});
        release
            .cluster
            .create::<Secret>(json!({"metadata": {"name": name}, "stringData": keys}))?;
    }
    external_database::start_server(release, "--set tls.existingSecret=database-tls")?;
    let mut values: Value = serde_saphyr::from_str(PRODUCTION)?;
    values["backup"] = json!({});
    values["cloud"] = json!({"images": {"declared": {"TYPE": "DATABLOCK", "SIZE": 1}}});
    let changes = json!({
        "externalDatabase": {"host": SERVER, "existingSecret": SERVER, "tls": {"caSecret": "database-tls"}},
        "persistence": {"shared": {"storageClass": ""}},
        "hypervisors": {"sshPort": 22},
    });
    merge(&mut values, &changes);
    Ok(values)
}

struct Site {
    hosts: Hosts,
    operator: Operator,
}

impl Site {
    fn new(release: &Release, network: u8, values: Value) -> Result<Self> {
        let hosts = Hosts::start_old(node(release)?, network)?;
        let operator = Operator::new(release, &hosts, values)?;
        Ok(Self { hosts, operator })
    }

    /// It gets unused images of this size.
    fn create_old_cloud(&self, database: &str, gibibytes: u8) -> Result<()> {
        let shell = &self.operator.shell;
        shell.run(&format!(
            "ssh root@$OLD bash -s front-end {database} <scripts/old-cloud"
        ))?;
        for host in [&self.hosts.first, &self.hosts.second] {
            shell.run(&format!(
                "ssh root@{} bash -s node <scripts/old-cloud",
                host.address
            ))?;
        }
        self.old_tenant("populate")?;
        shell
            .run(&format!(
                "ssh root@$OLD bash -s past {gibibytes} <scripts/old-cloud"
            ))
            .map(drop)
    }

    /// Only such a release has imported wild guests and the old Sunstone's labels.
    fn is_before_7(&self) -> Result<bool> {
        Ok(self.on_old("ls /etc/one")?.contains("sched.conf"))
    }

    fn settle(&self) -> Result<()> {
        let first = self.operator.play(CHECK, "")?;
        first.expect_error(
            1,
            &[
                "[hooks] Hook 0",
                "[files] The pod lacks /srv/context/motd",
                "[hosts] The pod cannot resolve kvm-1, kvm-2",
                "[settings] Your values lack",
                "The node package of kvm-1, kvm-2 is",
                "ONEGATE_ENDPOINT of VM 0, 1, 2, 3",
                "BRIDGE_LIST of datastore 1",
                "neither checked nor joined: spare",
            ],
        )?;
        ensure!(first.stderr.contains("without management: VM 4") == self.is_before_7()?);
        self.on_old("onehook delete 0")?;
        self.operator.paste(&first.stdout)?;
        self.operator
            .play(CHECK, "")?
            .expect_error(0, &["Nothing blocks the move."])
    }

    fn expect_moved(&self, release: &Release) -> Result<()> {
        let start = "ssh root@$OLD 'systemctl start opennebula opennebula-gate; systemctl list-units --state=running'";
        let units = self.operator.shell.run(start)?;
        ensure!(!units.contains("opennebula"), "{units}");
        let policy = "kubectl --namespace x get networkpolicy opennebula --output 'jsonpath={.spec.ingress[0].from[0]}'";
        ensure!(
            self.operator.shell.run(policy)? == r#"{"podSelector":{}}"#,
            "tenants are not kept out"
        );
        let status = self.operator.shell.run("kubectl opennebula status")?;
        println!("{status}");
        ensure!(
            !status.contains("REMOTES"),
            "the old release's drivers count as the operator's"
        );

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
        if self.is_before_7()? {
            expect_words(&settings, &["MAX_ACTIONS_PER_HOST=4"])?;
            expect_words(
                &show(release, "group", "users")?["TEMPLATE"]["FIREEDGE"].to_string(),
                &["production"],
            )?;
        }
        let mut booked = 0;
        for host in ["kvm-1", "kvm-2"] {
            let usage = &show(release, "host", host)?["HOST_SHARE"]["CPU_USAGE"];
            booked += usage.as_str().context("no CPU_USAGE")?.parse::<u32>()?;
        }
        ensure!(booked == 20, "two guests use {booked} % of a processor");
        Ok(())
    }

    /// Its units, and the states of its hosts.
    fn old_machine(&self) -> Result<String> {
        let units = "systemctl list-unit-files --no-legend 'opennebula*'; find /etc/systemd/system -path '*opennebula*' | sort
                     systemctl list-units --no-legend --plain --state=active 'opennebula*' | cut -d ' ' -f 1";
        self.on_old(&format!("{units}; onehost list --list NAME,STAT"))
    }

    fn go_back(&self, before: &str) -> Result<()> {
        self.operator
            .play(BACK, "")?
            .expect_error(0, &["The cloud is at the old machine"])?;
        let returned = self.on_old("date +%s")?;
        until(
            "the old machine as it was, with reports of both hosts",
            Duration::from_mins(4),
            || {
                for host in ["kvm-1", "kvm-2"] {
                    let report = self.on_old(&format!(
                        "onehost show -x {host} | grep -o '<TIMESTAMP>[^/]*' | tr -dc 0-9"
                    ))?;
                    ensure!(report > returned, "{host} has not reported");
                }
                let now = self.old_machine()?;
                ensure!(now == before, "{now}\nin place of\n{before}");
                Ok(())
            },
        )?;
        self.old_tenant("work")
    }

    /// A later upgrade with the operator's own file replaces no pod.
    fn finish(&self, release: &mut Release) -> Result<()> {
        let secret = "sha256sum </var/lib/one/.one/sunstone_auth";
        let pod = release.front_end()?;
        self.operator
            .play(FINISH, "")?
            .expect_error(0, &["The move is finished", "VM 0 has OneGate's new address"])?;
        ensure!(
            release.exec(&["sh", "-c", secret])?.trim() != self.on_old(secret)?.trim(),
            "serveradmin has its old secret"
        );
        let password = "cut -d : -f 2- /var/lib/one/.one/one_auth";
        ensure!(
            release.exec(&["sh", "-c", password])?.trim() == self.on_old(password)?.trim(),
            "oneadmin has a new password"
        );
        self.operator.shell.run(
            "helm upgrade opennebula $CHART --namespace opennebula -f values.yaml --wait --timeout 10m",
        )?;
        release.expect_same_container(&pod)
    }

    fn expect_no_way_back(&self) -> Result<()> {
        let list = || {
            self.operator
                .shell
                .run("kubectl opennebula exec -- ls -lR --full-time datastores/1")
        };
        let images = list()?;
        self.operator
            .play(MOVE, "yes")?
            .expect_error(0, &["The move is finished."])?;
        self.operator
            .play(BACK, "")?
            .expect_error(1, &["do not start it"])?;
        ensure!(list()? == images, "the old disks have replaced the newer ones");
        self.on_old("! pgrep -x oned").map(drop)
    }

    fn on_old(&self, commands: &str) -> Result<String> {
        self.operator.shell.run(&format!(
            "ssh root@$OLD runuser --login oneadmin <<'END'\n{commands}\nEND"
        ))
    }

    fn old_tenant(&self, action: &str) -> Result<()> {
        let command = format!("ssh root@$OLD runuser --login oneadmin -- -s {action} <scripts/tenant");
        self.operator.shell.run(&command).map(drop)
    }

    fn tenant(&self, action: &str) -> Result<()> {
        let command = format!("kubectl opennebula exec -- bash -s {action} <scripts/tenant");
        self.operator.shell.run(&command).map(drop)
    }
}
