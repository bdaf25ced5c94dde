//! A zone of a test's federation: a pod in a network of its own, and a database of its own on the test's server.

use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value as Json, json};
use support::certificates::{Authority, Issued};
use support::container::{Container, Stdout};
use support::opennebula::Value::{self, Empty, Int, Text};
use support::opennebula::call_at;
use support::pod::Pod;
use support::process::{Output, Running};
use support::random::word;
use support::testbed::TestBed;
use support::wait::until;
use support::{http, mariadb, tls_proxy};

pub(super) const TIMEOUT: Duration = Duration::from_secs(15);

pub(super) const SHARED_TABLES: &str =
    "user_pool, group_pool, acl, zone_pool, vdc_pool, marketplace_pool, marketplaceapp_pool";

/// The probes of dummy hosts run in the front-end, and would keep the processors busy at their usual periods.
const CONFIG: &str = "oned: {'VM_MAD[NAME=dummy]': {EXECUTABLE: one_vmm_dummy, TYPE: xml}}\n\
    monitord: {'IM_MAD[NAME=dummy]': {EXECUTABLE: one_im_sh, ARGUMENTS: -r 3 -t 15 -w 90 dummy, THREADS: 0}, \
    PROBES_PERIOD: {STATE_VM: 600, EXEC_VM: 600, MONITOR_VM: 600}}";

const CLOUD: &str =
    "cloud: {hosts: {kvm: {IM_MAD: dummy}}, datastores: {d: {TYPE: SYSTEM_DS, TM_MAD: dummy}}}";

pub(super) struct Zone {
    pub(super) name: &'static str,
    pub(super) pod: Pod,
    pub(super) api: SocketAddr,
    container: Option<Container>,
    tls_proxy: Option<Running>,
}

/// Makes the test's network a router between the zones, and its database server theirs.
pub(super) fn prepare(bed: &mut TestBed) -> Result<()> {
    fs::write("/proc/sys/net/ipv4/ip_forward", "1")?;
    bed.database.options.push("--max-connections=400".to_owned());
    bed.database.move_to("0.0.0.0")?;
    bed.image.write("etc/zone.yaml", CONFIG, 0o644)?;
    bed.image.write("etc/cloud.yaml", CLOUD, 0o644)?;
    bed.pod.set("ONEPOD_CONFIG", "/etc/zone.yaml");
    bed.pod.set("OPENNEBULA_HYPERVISOR_DRIVERS", "kvm");
    bed.pod.set("ONEPOD_CLOUD", "/etc/cloud.yaml");
    bed.pod
        .set("ONEPOD_DISABLE", "oneflow,onegate,oneform,onehem,guacd,sshd");
    Ok(())
}

impl Zone {
    pub(super) fn new(bed: &TestBed, name: &'static str, number: u8) -> Result<Self> {
        let [own, router] = [2, 1].map(|host| Ipv4Addr::new(10, 9, number, host).to_string());
        let mut pod = bed.pod.sibling(name)?;
        pod.join_network(name, &own, &router)?;
        pod.write_hosts(&own, &router)?;
        pod.set("ONEPOD_LISTEN", &format!("{own}:8080"));
        pod.set("DB_NAME", &format!("of_{name}"));
        pod.add_volume("/backup")?;
        pod.set("ONEPOD_BACKUP_REPOSITORY", "/backup");
        pod.set("ONEPOD_BACKUP_PASSWORD", "of a test's federation");
        let route = ["-n", name, "route", "add", "default", "via", &router];
        support::process::run(std::process::Command::new("ip").args(route))?;
        bed.database.query(&format!(
            "CREATE DATABASE of_{name} CHARACTER SET utf8mb4; GRANT ALL ON of_{name}.* TO '{}'@'%'",
            mariadb::USER
        ))?;
        let api = SocketAddr::new(own.parse()?, 2633);
        Ok(Self {
            name,
            pod,
            api,
            container: None,
            tls_proxy: None,
        })
    }

    /// A new zone that will restore the last backup of this one.
    pub(super) fn with_backups(&self, bed: &TestBed, name: &'static str, number: u8) -> Result<Self> {
        let mut copy = Self::new(bed, name, number)?;
        let folders = [self, &copy].map(|zone| zone.pod.path("-backup"));
        support::process::run(std::process::Command::new("cp").arg("-aT").args(folders))?;
        copy.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
        Ok(copy)
    }

    pub(super) fn address(&self) -> String {
        match self.tls_proxy {
            Some(_) => format!("https://{}/RPC2", self.api.ip()),
            None => format!("http://{}/RPC2", self.api),
        }
    }

    /// Puts the zone behind a proxy with a certificate of this authority, which the zone trusts. The zone can
    /// then reach no plain API of another zone.
    pub(super) fn use_tls(&mut self, authority: &Authority) -> Result<()> {
        tls_proxy::trust(&mut self.pod, &authority.certificate)?;
        let rule = format!(
            "ip -n {} rule add ipproto tcp dport 2633-2634 prohibit",
            self.name
        );
        support::process::run_line(&rule, &[])?;
        self.set_certificate(&authority.issue(&self.api.ip().to_string())?)
    }

    pub(super) fn set_certificate(&mut self, issued: &Issued) -> Result<()> {
        self.tls_proxy = None;
        self.tls_proxy = Some(tls_proxy::start(&self.pod, self.api, issued)?);
        Ok(())
    }

    /// Gives oned more attributes, as entries of a YAML flow mapping that each end with a comma.
    pub(super) fn configure(&mut self, attributes: &str) -> Result<()> {
        self.pod
            .set_config(&CONFIG.replacen('{', &format!("{{{attributes}"), 1))
    }

    pub(super) fn make_master(&mut self) {
        self.remove_role();
        for (name, value) in [
            ("ROLE", "master"),
            ("NAME", self.name),
            ("ADDRESS", &self.address()),
        ] {
            self.pod.set(&format!("ONEPOD_ZONE_{name}"), value);
        }
    }

    pub(super) fn remove_role(&mut self) {
        self.pod
            .environment
            .retain(|name, _| !name.starts_with("ONEPOD_ZONE_"));
    }

    /// Runs `onepod zone link` for a slave on this master, and returns the Secret. Users get the slave's hosts.
    pub(super) fn link(&self, slave: &Self) -> Result<String> {
        let secret = self
            .onepod(&["zone", "link", slave.name, "--address", &slave.address()])?
            .success()?;
        // A repeated link finds the zone in the VDC already.
        self.container()?
            .exec(&[], &["onevdc", "addcluster", "default", slave.name, "ALL"])?;
        Ok(secret)
    }

    pub(super) fn make_slave(&mut self, secret: &str) -> Result<()> {
        self.remove_role();
        crate::zone_roles::mount_link(&mut self.pod, secret)
    }

    /// Replaces the pod, and waits for nothing.
    pub(super) fn launch(&mut self, bed: &TestBed) -> Result<&mut Container> {
        self.stop()?;
        self.pod.replace_empty_dirs()?;
        Ok(self
            .container
            .insert(Container::start(&bed.image, &mut self.pod, Stdout::File)?))
    }

    pub(super) fn start(&mut self, bed: &TestBed) -> Result<()> {
        self.launch(bed)?.wait_started()
    }

    pub(super) fn back_up(&self) -> Result<String> {
        crate::backup_steps::back_up(self.container()?)
    }

    /// Restores a backup over the zone's database, also if the same backup was restored before.
    pub(super) fn restore(&mut self, bed: &TestBed, backup: &str) -> Result<()> {
        self.pod.set("ONEPOD_RESTORE_SNAPSHOT", backup);
        self.pod
            .set("ONEPOD_RESTORE_OVERWRITE", &format!("of_{}", self.name));
        self.pod.set("ONEPOD_RESTORE_TOKEN", &word(8));
        self.start(bed)
    }

    /// Loses the database and the volume. The backups remain.
    pub(super) fn lose_everything(&mut self, bed: &TestBed) -> Result<()> {
        self.stop()?;
        bed.database.query(&format!(
            "CREATE OR REPLACE DATABASE of_{} CHARACTER SET utf8mb4",
            self.name
        ))?;
        self.pod.replace_volume()
    }

    /// Starts a standby with a volume of its own. Both pods share one address, as they would share a Service.
    pub(super) fn start_standby(&self, bed: &TestBed) -> Result<Container> {
        let mut second = self.pod.sibling(&format!("{}-2", self.name))?;
        second.network = self.pod.network;
        second.add_volume("/backup")?;
        fs::copy(self.pod.path("hosts"), second.path("hosts"))?;
        second.set("ONEPOD_LISTEN", &format!("{}:8081", self.api.ip()));
        let mut standby = Container::start(&bed.image, &mut second, Stdout::File)?;
        crate::lease::wait_standby(&mut standby)?;
        Ok(standby)
    }

    pub(super) fn stop(&mut self) -> Result<()> {
        self.container
            .take()
            .map_or(Ok(()), |mut container| container.stop())
    }

    /// Ends all processes with SIGKILL, and makes a standby's container that of the zone.
    pub(super) fn kill(&mut self, standby: Option<Container>) {
        self.container = standby;
    }

    pub(super) fn expect_refusal(&mut self, bed: &TestBed, words: &str) -> Result<()> {
        ensure!(self.launch(bed)?.wait()? == 1, "{} was not refused", self.name);
        self.container = None;
        self.pod.expect_message(&[words])
    }

    pub(super) fn container(&self) -> Result<&Container> {
        self.container.as_ref().context("the zone does not run")
    }

    pub(super) fn onepod(&self, arguments: &[&str]) -> Result<Output> {
        self.container()?.exec(&[], &[&["onepod"], arguments].concat())
    }

    /// Calls the API once the zone accepts the login, which may still be on its way from the master.
    pub(super) fn call(&self, session: &str, method: &str, arguments: &[Value<'_>]) -> Result<String> {
        until("a login", TIMEOUT, || {
            call_at(self.api, session, "one.user.info", &[Int(-1)])
        })?;
        call_at(self.api, session, method, arguments)
    }

    /// Creates a user whose password is the name; returns the user's id.
    pub(super) fn add_user(&self, admin: &str, name: &str) -> Result<i64> {
        let arguments = [Text(name), Text(name), Text("core"), Empty];
        Ok(self.call(admin, "one.user.allocate", &arguments)?.parse()?)
    }

    pub(super) fn expect_running_vm(&self, session: &str) -> Result<()> {
        let template = [Text("CPU = 0.1\nMEMORY = 64"), Value::Bool(false)];
        let vm = self.call(session, "one.vm.allocate", &template)?.parse()?;
        until("a running VM", TIMEOUT, || {
            let vm = self.call(session, "one.vm.info", &[Int(vm)])?;
            ensure!(vm.contains("<LCM_STATE>3<"), "{vm}");
            Ok(())
        })
    }

    /// A login to FireEdge also needs the secret of serveradmin.
    pub(super) fn expect_web_login(&self, user: &str, password: &str) -> Result<()> {
        let fireedge = SocketAddr::new(self.api.ip(), 2616);
        let body = json!({"user": user, "token": password});
        until("a login to FireEdge", TIMEOUT, || {
            http::post_json(fireedge, "/fireedge/api/auth", &[], &body.to_string())?
                .success()
                .map(drop)
        })
    }

    /// Waits until this zone reports the state for a slave; returns the report.
    pub(super) fn expect_state(&self, slave: &str, states: &[&str]) -> Result<Json> {
        until(&format!("{slave} {states:?} in {}", self.name), TIMEOUT, || {
            let zones = self.container()?.status()?["zones"].take();
            let is_wanted =
                |zone: &&Json| zone["name"] == slave && states.iter().any(|state| zone["state"] == *state);
            let found = zones.as_array().and_then(|all| all.iter().find(is_wanted));
            found.cloned().with_context(|| zones.to_string())
        })
    }

    /// Drops or passes the packets between this zone and the others. Its database stays reachable.
    pub(super) fn set_connected(&self, is_connected: bool) -> Result<()> {
        let setting = format!("/proc/sys/net/ipv4/conf/{}/forwarding", self.name);
        Ok(fs::write(setting, u8::from(is_connected).to_string())?)
    }

    /// A digest of the shared tables, as the database server computes it.
    pub(super) fn shared_tables(&self, bed: &TestBed) -> Result<String> {
        let database = format!("of_{}", self.name);
        Ok(bed
            .database
            .query(&format!("USE {database}; CHECKSUM TABLE {SHARED_TABLES}"))?
            .replace(&database, ""))
    }

    pub(super) fn expect_tables_of(&self, master: &Self, bed: &TestBed) -> Result<()> {
        until(&format!("the master's tables in {}", self.name), TIMEOUT, || {
            let own = self.shared_tables(bed)?;
            let wanted = master.shared_tables(bed)?;
            ensure!(own == wanted, "{own}differs from\n{wanted}");
            Ok(())
        })
    }
}

/// A failed test shows what each zone has logged last.
impl Drop for Zone {
    fn drop(&mut self) {
        let output = self.container.as_ref().map_or_default(Container::output);
        let own = output
            .lines()
            .filter(|line| line.contains(" onepod "))
            .collect::<Vec<_>>();
        println!(
            "--- {}\n{}",
            self.name,
            own[own.len().saturating_sub(15)..].join("\n")
        );
    }
}
