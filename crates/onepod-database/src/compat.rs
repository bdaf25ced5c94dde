//! What only callers of earlier releases need.

use std::collections::BTreeMap;

use one_objects::vm::LcmState;
use onepod_os::paths::Paths;
use onepod_settings::{MySql, Settings};

use crate::connection::mysql::MySqlError;
use crate::connection::query::QueryError;
use crate::lease::{Guard, LeaseHandle};
use crate::queries::{activity, objects};

pub use crate::lease as lock;
pub use crate::lease::handle::LeaseHandle as Proof;

pub mod monitoring {
    pub use crate::queries::indexes::maintain_indexes;
}

impl Guard {
    #[doc(hidden)]
    pub fn proof(&self) -> Option<LeaseHandle> {
        self.lease_handle()
    }
}

/// Drops the cause, so it is only for the released functions that must keep returning their error as text.
impl From<QueryError> for String {
    fn from(error: QueryError) -> Self {
        error.to_string()
    }
}

/// The text after the first such tag anywhere in a text. It can be a tenant's, which `one_objects::xml` would not take for an element.
#[doc(hidden)]
pub fn attribute<'a>(document: &'a str, name: &str) -> &'a str {
    let rest = document.split_once(&format!("<{name}>")).unwrap_or_default().1;
    let text = rest.split_once(&format!("</{name}>")).unwrap_or_default().0;
    text.trim_start_matches("<![CDATA[").trim_end_matches("]]>")
}

pub async fn vm_states(server: &MySql, states: [i32; 2]) -> Result<Vec<(i32, usize)>, MySqlError> {
    let pairs = objects::states_of_vms(server, states.map(Into::into))
        .await?
        .into_iter();
    Ok(pairs
        .map(|(state, lcm_state)| (state.number(), index(lcm_state)))
        .collect())
}

pub async fn unsettled_vms(settings: &Settings, paths: &Paths) -> Result<BTreeMap<i32, usize>, QueryError> {
    let states = activity::states_of_unsettled_vms(settings, paths)
        .await?
        .into_iter();
    Ok(states.map(|(id, state)| (id, index(state))).collect())
}

fn index(state: LcmState) -> usize {
    state.number().try_into().unwrap_or_default()
}

/// An image whose file is on the front-end.
#[derive(Debug)]
pub struct LocalImage {
    pub id: String,
    pub name: String,
    pub source: String,
}

/// [`crate::queries::local_files::list`] also has the disks of guests.
pub async fn local_images(settings: &Settings, paths: &Paths) -> Result<Vec<LocalImage>, String> {
    let images = crate::queries::local_files::images(settings, paths)
        .await?
        .into_iter();
    Ok(images
        .map(|file| LocalImage {
            id: file.id.to_string(),
            name: file.name,
            source: file.path.display().to_string(),
        })
        .collect())
}
