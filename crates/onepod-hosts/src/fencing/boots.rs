//! The guests that have left a dead host, and have failed to boot on their new one. A file server keeps the locks of a client
//! without power, QEMU refuses a locked disk, and oned repeats no boot.

use std::collections::BTreeSet;
use std::time::Duration;

use one_objects::vm::{Action, LcmState, Recovery};
use one_xmlrpc::Client;
use onepod_database::local_files::{DEFAULT_LOCATION, LOCATION_KEY};
use onepod_os::error::{BoxError, Explain as _, fail};

use super::Fencer;
use super::bmc::{Bmc, Power};
use super::evacuate::has_domain;
use super::guests::Guest;
use crate::pool::{Member, Members};
use crate::shell::Shell;

/// A file server can also make a client wait for a dead one, and that wait must not outlast the login.
const FIND_LOCKS: [&str; 7] = [
    "timeout",
    "--signal=KILL",
    "4",
    "ruby",
    "--disable-gems",
    "-e",
    include_str!("locks.rb"),
];
const TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(crate) struct Evacuee {
    pub(crate) id: i32,
    /// The id of the host that it has left.
    pub(crate) source: i32,
    pub(crate) destination: String,
    /// Whether a user or a recovery has locked it in OpenNebula.
    pub(crate) is_locked: bool,
    /// Below the directory of the datastores, the files that it alone may write.
    disks: Vec<String>,
}

impl Evacuee {
    /// `None` for any other guest. oned boots a migrated guest only if its former host had failed: otherwise it restores the
    /// guest's memory, which fails in another state.
    pub(crate) async fn read(id: i32, client: &Client) -> Result<Option<Self>, BoxError> {
        let Some(guest) = Guest::read(id, client).await? else {
            return Ok(None);
        };
        let has_moved = guest.history(1, "ACTION").parse() == Ok(Action::Migrate.number())
            && guest.history(1, "HID") != guest.history(0, "HID");
        if guest.state() != LcmState::BootFailure || !has_moved {
            return Ok(None);
        }
        let datastore: i32 = guest.history(0, "DS_ID").parse()?;
        let disks = guest.exclusive_disks();
        Ok(Some(Self {
            id,
            source: guest.history(1, "HID").parse()?,
            destination: guest.history(0, "HOSTNAME").to_owned(),
            is_locked: guest.is_locked(),
            disks: disks
                .map(|disk| format!("{datastore}/{id}/disk.{disk}"))
                .collect(),
        }))
    }
}

impl Fencer<'_> {
    /// The ids of those whose disks are locked, as their new host sees it.
    pub(crate) async fn find_locks(
        &self,
        destination: &str,
        evacuees: &[&Evacuee],
    ) -> Result<BTreeSet<i32>, BoxError> {
        let configuration = crate::configuration(&self.paths.oned_conf())?;
        let location = configuration.get(LOCATION_KEY).unwrap_or(DEFAULT_LOCATION.into());
        let mut lines = Vec::new();
        for Evacuee { id, disks, .. } in evacuees {
            lines.extend(disks.iter().map(|disk| format!("{id} {location}/{disk}\n")));
        }
        let output = Shell::new(self.tools, TIMEOUT)
            .guarded()
            .output(Some(destination), &FIND_LOCKS, &lines.concat())
            .await?;
        let ids = output
            .lines()
            .filter_map(|line| line.strip_prefix("onepod:")?.parse().ok());
        Ok(ids.collect())
    }

    pub(crate) async fn power(&self, member: &Member, members: &Members) -> Result<Power, BoxError> {
        Bmc::of(member, members, self.paths, self.tools)?
            .power_soon()
            .await
    }

    /// A lock of NFS 4 also ends if its holder is only cut off, so a former host with power must show that the guest is gone.
    pub(crate) async fn repeat_boot(
        &self,
        evacuee: &Evacuee,
        source: &Member,
        power: Power,
        client: &Client,
    ) -> Result<(), BoxError> {
        self.expect_examined(source)?;
        super::expect_enabled_zone(client).await?;
        if power == Power::On {
            let runs = has_domain(&source.host.name, evacuee.id, self.tools).await;
            if runs.explain(|error| format!("its former host has power, and may still run it: {error}"))? {
                return fail("its former host still runs it");
            }
        }
        tracing::info!(
            "fencing: repeating the boot of VM {} on {}",
            evacuee.id,
            evacuee.destination
        );
        Ok(client.vm_recover(evacuee.id, Recovery::Retry).await?)
    }
}
