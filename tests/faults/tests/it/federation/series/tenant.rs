//! What a tenant's user can do and see in a zone, with that user's own login.

use std::ops::RangeInclusive;

use anyhow::{Context as _, Error, Result, bail, ensure};
use one_xmlrpc::Element;
use support::opennebula::Value::{self, Bool, Int, Text};
use support::opennebula::call_at;
use support::wait::until;

use crate::federation::zone::{TIMEOUT, Zone};

/// The numbers of VMs that the series gives to groups.
pub(super) const QUOTAS: RangeInclusive<usize> = 7..=9;

/// The rest of a group's quota is for the VMs of the checks.
const MAX_KEPT_VMS: usize = 3;

pub(super) const RUNNING: &str = "<LCM_STATE>3<";
pub(super) const DONE: &str = "<STATE>6<";

/// Filters of `one.vmpool.info`. The other pools ignore them.
const NOT_DONE: i64 = -1;
const ANY_STATE: i64 = -2;

/// Each VM has the name of the user who has created it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct User {
    pub(super) name: String,
    pub(super) group: String,
    network: String,
}

impl User {
    pub(super) fn new(name: &str, group: &str, network: &str) -> Self {
        Self {
            name: name.to_owned(),
            group: group.to_owned(),
            network: network.to_owned(),
        }
    }

    pub(super) fn analyst(name: &str) -> Self {
        Self::new(name, "analysts", "reports")
    }

    pub(super) fn of_tenant(name: &str) -> Self {
        Self::new(name, name, name)
    }

    pub(super) fn password(&self) -> String {
        format!("password-of-{}", self.name)
    }

    fn session(&self) -> String {
        format!("{}:{}", self.name, self.password())
    }

    pub(super) fn call(&self, zone: &Zone, method: &str, arguments: &[Value<'_>]) -> Result<String> {
        call_at(zone.api, &self.session(), method, arguments)
            .with_context(|| format!("{} in {}", self.name, zone.name))
    }

    fn create_vm(&self, zone: &Zone) -> Result<i64> {
        let Self { name, network, .. } = self;
        let template = format!(
            "NAME = {name}\nCPU = 0.1\nMEMORY = 64\nNIC = [NETWORK = {network}, NETWORK_UNAME = oneadmin]"
        );
        Ok(self
            .call(zone, "one.vm.allocate", &[Text(&template), Bool(true)])?
            .parse()?)
    }

    pub(super) fn start_vm(&self, zone: &Zone) -> Result<i64> {
        let vm = self.create_vm(zone)?;
        self.call(zone, "one.vm.action", &[Text("release"), Int(vm)])?;
        Ok(vm)
    }

    pub(super) fn wait_for_vm(&self, zone: &Zone, vm: i64, state: &str) -> Result<()> {
        until(&format!("{state} in {}", zone.name), TIMEOUT, || {
            support::text::expect(&self.call(zone, "one.vm.info", &[Int(vm)])?, &[state])
        })
    }

    /// Starts a VM that outlives the step. It may take the place of the group's oldest one.
    pub(super) fn keep_vm(&self, zone: &Zone, admin: &str) -> Result<()> {
        const DELETE_FROM_DATABASE: i64 = 5;
        let kept = self.vms_of_group(zone, admin)?;
        if let Some(oldest) = kept.iter().min().filter(|_| kept.len() == MAX_KEPT_VMS) {
            zone.call(
                admin,
                "one.vm.recover",
                &[Int(*oldest), Int(DELETE_FROM_DATABASE)],
            )?;
        }
        self.wait_for_vm(zone, self.start_vm(zone)?, RUNNING)
    }

    fn vms_of_group(&self, zone: &Zone, admin: &str) -> Result<Vec<i64>> {
        let own: Element = self
            .call(zone, "one.user.info", &[Int(-1)])?
            .parse()
            .map_err(Error::msg)?;
        let mut vms = list(zone, admin, "vm", NOT_DONE)?;
        vms.retain(|vm| vm.text_at("GID") == own.text_at("GID"));
        vms.iter().map(|vm| Ok(vm.text_at("ID").parse()?)).collect()
    }

    /// Creates VMs until the quota refuses one, and terminates them. Returns how many the group has had then.
    pub(super) fn fill_quota(&self, zone: &Zone, admin: &str) -> Result<usize> {
        let mut created = Vec::new();
        loop {
            match self.create_vm(zone) {
                Ok(_) if created.len() > *QUOTAS.end() => bail!("{self:?} is unlimited in {}", zone.name),
                Ok(vm) => created.push(vm),
                Err(error) if format!("{error:#}").contains("VMS quota") => break,
                Err(error) => return Err(error),
            }
        }
        let quota = self.vms_of_group(zone, admin)?.len();
        for vm in created {
            self.call(zone, "one.vm.action", &[Text("terminate-hard"), Int(vm)])?;
        }
        Ok(quota)
    }

    /// A user whom the zone does not know sees nothing either.
    pub(super) fn expect_nothing_of_others(&self, zone: &Zone, admin: &str) -> Result<()> {
        if let Err(error) = self.call(zone, "one.user.info", &[Int(-1)]) {
            return support::text::expect(&format!("{error:#}"), &["couldn't be authenticated"]);
        }
        for kind in ["vm", "vn", "image", "template", "secgroup"] {
            let is_own = |object: &Element| match kind {
                "vm" => object.text_at("NAME") == self.name,
                _ => object.text_at("GNAME") == self.group || object.text_at("PERMISSIONS/OTHER_U") == "1",
            };
            let describe =
                |object: &Element| format!("the {kind} {} in {}", object.text_at("NAME"), zone.name);
            for object in list(zone, &self.session(), kind, ANY_STATE)? {
                ensure!(is_own(&object), "{self:?} lists {}", describe(&object));
            }
            for object in list(zone, admin, kind, NOT_DONE)?
                .iter()
                .filter(|object| !is_own(object))
            {
                let shown = self.call(
                    zone,
                    &format!("one.{kind}.info"),
                    &[Int(object.text_at("ID").parse()?)],
                );
                ensure!(shown.is_err(), "{self:?} reads {}", describe(object));
            }
        }
        Ok(())
    }
}

fn list(zone: &Zone, session: &str, kind: &str, state: i64) -> Result<Vec<Element>> {
    let pool = call_at(
        zone.api,
        session,
        &format!("one.{kind}pool.info"),
        &[-2, -1, -1, state].map(Int),
    )?;
    Ok(pool.parse::<Element>().map_err(Error::msg)?.children)
}
