//! The operations of OpenNebula's drivers: which virtual machines and images are in one, by their states.

use std::time::Duration;

use jiff::Timestamp;
use one_objects::image::State as ImageState;
use one_objects::vm::{LcmState, State};
use one_xmlrpc::{Client, Error, Object, Pool, fields};
use onepod_database::objects;
use onepod_settings::MySql;
use onepod_status::{ObjectKind, OperationView};

use crate::flows;

pub(crate) mod details;

pub use details::Details;

const DATABASE_TIMEOUT: Duration = Duration::from_secs(2);

/// Only in these can a driver work on a virtual machine.
const DRIVEN_STATES: [State; 2] = [State::Active, State::Cloning];

/// What drivers work on, or worked on when they were killed.
pub async fn all(client: &Client) -> Result<Vec<OperationView>, Error> {
    let mut found = Vec::new();
    for state in DRIVEN_STATES {
        let vms = Pool::vms_in(state, vm::PATHS);
        client.objects(&vms, |vm| found.extend(of_vm(vm))).await?;
    }
    found.extend(of_images(client).await?);
    Ok(found)
}

/// The same, and faster in a large cloud: oned can only list all running virtual machines, but the database has their states in columns.
pub(crate) async fn all_with_database(client: &Client, server: &MySql) -> Result<Vec<OperationView>, Error> {
    let states = tokio::time::timeout(DATABASE_TIMEOUT, objects::states_of_vms(server, DRIVEN_STATES)).await;
    let is_busy = |(state, lcm_state): &(State, LcmState)| vm_operation(*state, *lcm_state).is_some();
    match states {
        Ok(Ok(states)) if !states.iter().any(is_busy) => of_images(client).await,
        _ => all(client).await,
    }
}

/// The virtual machines whose hosts do not report on them.
pub(crate) async fn unknown_vms(client: &Client) -> Result<Vec<OperationView>, Error> {
    let mut found = Vec::new();
    let vms = Pool::vms_in(State::Active, vm::PATHS);
    client.objects(&vms, |vm| found.extend(of_unknown_vm(vm))).await?;
    Ok(found)
}

async fn of_images(client: &Client) -> Result<Vec<OperationView>, Error> {
    let mut found = Vec::new();
    client
        .objects(&IMAGES, |image| found.extend(of_image(image)))
        .await?;
    Ok(found)
}

/// Reads the object again; `None` when the operation has ended.
pub async fn details(client: &Client, operation: &OperationView) -> Result<Option<Details>, Error> {
    let mut found = None;
    let mut compare = |now: Option<OperationView>, details: Details| {
        if now.as_ref() == Some(operation) {
            found = Some(details);
        }
    };
    match operation.object {
        ObjectKind::Vm => {
            let vms = Pool::whole_vms(vm::PATHS);
            let visit = |vm: &Object| compare(of_vm(vm).or_else(|| of_unknown_vm(vm)), details_of_vm(vm));
            client.object(&vms, operation.id, visit).await?;
        }
        ObjectKind::Service => return flows::details(client, operation.id).await,
        ObjectKind::Image => {
            let visit = |image: &Object| compare(of_image(image), details_of_image(image));
            client.object(&IMAGES, operation.id, visit).await?;
        }
    }
    Ok(found)
}

fields! {
    mod vm {
        ID = "ID",
        STATE = "STATE",
        LCM_STATE = "LCM_STATE",
        HOSTNAME = "HISTORY_RECORDS/HISTORY/HOSTNAME",
        // The times are only in the extended form.
        STIME = "HISTORY_RECORDS/HISTORY/STIME",
        PSTIME = "HISTORY_RECORDS/HISTORY/PSTIME",
        RSTIME = "HISTORY_RECORDS/HISTORY/RSTIME",
        ESTIME = "HISTORY_RECORDS/HISTORY/ESTIME",
    }
}

fn of_vm(vm: &Object) -> Option<OperationView> {
    let name = vm_operation(
        vm.parse(vm::STATE)?,
        vm.parse(vm::LCM_STATE).unwrap_or(LcmState::LcmInit),
    )?;
    Some(OperationView::new(
        ObjectKind::Vm,
        vm.parse(vm::ID).unwrap_or(-1),
        name,
    ))
}

fn of_unknown_vm(vm: &Object) -> Option<OperationView> {
    let id = vm.parse(vm::ID).unwrap_or(-1);
    (vm.parse(vm::LCM_STATE) == Some(LcmState::Unknown))
        .then(|| OperationView::new(ObjectKind::Vm, id, OperationView::STRANDED))
}

/// The name of a state of virtual machines in which a driver works.
fn vm_operation(state: State, lcm_state: LcmState) -> Option<&'static str> {
    match state {
        State::Active if lcm_state.is_operation() => Some(lcm_state.name().unwrap_or("an unknown state")),
        State::Cloning => state.name(),
        _ => None,
    }
}

fn details_of_vm(vm: &Object) -> Details {
    let starts = [vm::STIME, vm::PSTIME, vm::RSTIME, vm::ESTIME];
    let times = starts.into_iter().filter_map(|wanted| time(vm, wanted));
    Details {
        host: vm.get(vm::HOSTNAME).map(str::to_owned),
        last_time: times.max(),
        ..Details::default()
    }
}

fields! {
    mod image {
        ID = "ID",
        STATE = "STATE",
        SOURCE = "SOURCE",
        REGTIME = "REGTIME",
    }
}

const IMAGES: Pool = Pool::images(image::PATHS);

fn of_image(image: &Object) -> Option<OperationView> {
    let state: ImageState = image.parse(image::STATE)?;
    let name = state.name().filter(|_| state.is_operation())?;
    Some(OperationView::new(
        ObjectKind::Image,
        image.parse(image::ID).unwrap_or(-1),
        name,
    ))
}

fn details_of_image(image: &Object) -> Details {
    Details {
        last_time: time(image, image::REGTIME),
        // The driver returns the place of the files when it has finished.
        is_complete: image.get(image::SOURCE).is_some(),
        ..Details::default()
    }
}

/// A time in seconds since 1970; 0 means none.
fn time(object: &Object, wanted: usize) -> Option<Timestamp> {
    let seconds: i64 = object.parse(wanted)?;
    Timestamp::from_second(seconds).ok().filter(|_| seconds > 0)
}
