//! A database that survives the loss of a server: two servers of a Galera cluster, behind one address as of a Service.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::Result;
use support::mariadb::Database;
use support::process;
use support::text::expect;
use support::wait::until;

/// For a transfer of the whole state.
const TIMEOUT: Duration = Duration::from_mins(1);

const ADDRESSES: [&str; 2] = ["10.9.0.11", "10.9.0.12"];

/// Clients reach the server that is in use; this is the other one.
#[derive(Debug)]
pub(crate) struct Galera {
    other: Database,
    folder: PathBuf,
    template: PathBuf,
    /// How many servers there have been.
    servers: u32,
    /// Options of both: the certificate.
    common: Vec<String>,
}

impl Galera {
    /// Turns a server into a cluster with a second one.
    pub(crate) fn start(first: &mut Database, folder: &Path, template: &Path) -> Result<Self> {
        for address in ADDRESSES {
            process::run_line(&format!("ip address add {address}/32 dev lo"), &[])?;
        }
        let [own, other] = ADDRESSES;
        let common = first.options.clone();
        first.options.extend(options(own));
        first.options.push("--wsrep-new-cluster".to_owned());
        first.move_to(own)?;
        first.options.pop();
        let mut galera = Self {
            other: Database::start_new(&folder.join("galera-0"), template)?,
            folder: folder.to_owned(),
            template: template.to_owned(),
            servers: 1,
            common,
        };
        galera.join(other)?;
        galera.settle(first)?;
        Ok(galera)
    }

    /// Lets the new server join the cluster, which replaces its data.
    fn join(&mut self, address: &str) -> Result<()> {
        self.other.options = [self.common.clone(), options(address)].concat();
        self.other.move_to(address)
    }

    /// Kills the server in use, and leads clients to the other one.
    pub(crate) fn fail_over(&mut self, in_use: &mut Database) -> Result<()> {
        in_use.kill();
        std::mem::swap(in_use, &mut self.other);
        redirect(in_use.address())
    }

    /// Puts a new server in the place of the one that was killed.
    pub(crate) fn repair(&mut self, in_use: &Database) -> Result<()> {
        let address = self.other.address().to_owned();
        let folder = self.folder.join(format!("galera-{}", self.servers));
        self.servers += 1;
        self.other = Database::start_new(&folder, &self.template)?;
        self.join(&address)?;
        self.settle(in_use)
    }

    /// Waits until both have the same data. The one that is not in use gets the majority: with two servers, the other one would stop
    /// as well.
    fn settle(&self, in_use: &Database) -> Result<()> {
        until("both servers of the cluster", TIMEOUT, || {
            let state = self.other.query("SHOW STATUS LIKE 'wsrep_local_state_comment'")?;
            expect(&state, &["Synced"])
        })?;
        self.other
            .query("SET GLOBAL wsrep_provider_options = 'pc.weight=2'")?;
        in_use.query("SET GLOBAL wsrep_provider_options = 'pc.weight=1'")?;
        redirect(in_use.address())
    }
}

fn options(address: &str) -> Vec<String> {
    let provider = format!("gcache.size=16M;gmcast.listen_addr=tcp://{address}:4567");
    [
        "--binlog-format=ROW",
        "--innodb-autoinc-lock-mode=2",
        "--wsrep-on=ON",
        "--wsrep-provider=/usr/lib/galera/libgalera_smm.so",
        "--wsrep-sst-method=rsync",
        &format!("--wsrep-cluster-address=gcomm://{}", ADDRESSES.join(",")),
        &format!("--wsrep-node-address={address}"),
        &format!("--wsrep-provider-options={provider}"),
    ]
    .map(str::to_owned)
    .into()
}

/// Leads new connections of the front-ends to this address, as kube-proxy does.
fn redirect(address: &str) -> Result<()> {
    let rules = format!(
        "table ip service\ndelete table ip service\ntable ip service {{\n chain prerouting {{\n  type nat hook prerouting priority -100;\n  \
         tcp dport 3306 dnat to {address}\n }}\n}}\n"
    );
    process::feed(Command::new("nft").args(["-f", "-"]), &rules).map(drop)
}
