//! Finds the guests of a host whose ids this database has given to other VMs. The drivers name a guest's folder by its id alone, so the
//! deployment of such a VM would overwrite the guest's disks.

use std::collections::BTreeMap;

use one_objects::xml::Document;
use onepod_database::local_files::{DEFAULT_LOCATION, LOCATION_KEY};
use onepod_database::rows::{LIVE_VMS, Rows};
use onepod_os::error::{BoxError, fail};
use onepod_os::format;
use onepod_settings::Settings;

use super::{Shared, survey};
use crate::shell::quoted;

pub(super) async fn expect_none(host: &str, shared: &Shared, settings: &Settings) -> Result<(), BoxError> {
    let created_there = creation_times(host, shared).await?;
    if created_there.is_empty() {
        return Ok(());
    }
    let ids: Vec<_> = created_there.iter().map(|(id, _)| id.to_string()).collect();
    let condition = format!("{LIVE_VMS} AND oid IN ({})", ids.join(","));
    let own: BTreeMap<i32, String> = Rows::new(settings, &shared.paths)
        .select(["oid", "body"], "vm_pool", &condition)
        .await?;
    let collides = |id: i32, body: &str| {
        let vm = Document::parse(body).ok();
        let created = vm.as_ref().map(|vm| vm.root().string("STIME"));
        let mut folders = created_there.iter().filter(|(other, _)| *other == id);
        folders.any(|(_, time)| created != Some(time))
    };
    let colliding = own.iter().filter(|(id, body)| collides(**id, body));
    let colliding: Vec<_> = colliding.map(|(id, _)| id.to_string()).collect();
    if colliding.is_empty() {
        return Ok(());
    }
    fail(format!(
        "VMs of this cloud would overwrite the disks of other guests with the same ids there: {}. Terminate these VMs here, or move \
         those guests off the host in the other installation. If no cloud has such a guest, delete its folder on the host",
        format::list(&colliding)
    ))
}

/// The id and the `STIME` of each guest that has a folder on the host.
async fn creation_times(host: &str, shared: &Shared) -> Result<Vec<(i32, String)>, BoxError> {
    let configuration = crate::configuration(&shared.paths.oned_conf())?;
    let location = configuration.get(LOCATION_KEY).unwrap_or(DEFAULT_LOCATION.into());
    let facts = survey::run(host, &format!("guests {}", quoted(&location)), shared).await?;
    let parse = |word: &str| {
        let (id, time) = word.split_once(':')?;
        Some((id.parse().ok()?, time.to_owned()))
    };
    Ok(facts.get("guests")?.split(' ').filter_map(parse).collect())
}
