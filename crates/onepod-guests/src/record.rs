//! The state of a recovery. It is a row of `system_attributes`, so that a standby continues with it, and so that a backup has it
//! together with the locks and holds that it describes.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use onepod_database::federation::attribute;
use onepod_os::error::BoxError;
use onepod_os::files::{
    self,
    versioned::{self, Versioned},
};
use onepod_os::paths::Paths;
use serde::{Deserialize, Serialize};

use crate::FrontEnd;
use crate::compare::Difference;
use crate::guest::Guest;
use crate::protect::Protections;

const NAME: &str = "ONEPOD_RECOVERY";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Record {
    /// The Unix time of the first examination.
    pub(crate) since: i64,
    /// The restored virtual machines that have not been found as the database has them. Only these are compared, because a later
    /// examination could take the ordinary migration of any other for a difference.
    pub(crate) unconfirmed: BTreeSet<i32>,
    /// The hosts that have answered once.
    pub(crate) examined: BTreeSet<String>,
    /// The other hosts that are not offline, each with its error.
    pub(crate) silent: BTreeMap<String, String>,
    /// The last news of unconfirmed and unknown guests. Only an answer from its place removes an entry.
    pub(crate) sightings: Vec<Guest>,
    pub(crate) dismissed: BTreeSet<i32>,
    /// The guests whose adoption has begun and not ended.
    pub(crate) adopting: BTreeSet<i32>,
    pub(crate) differences: Vec<Difference>,
    /// What could not be read or is not this cloud's, by its place.
    pub(crate) remarks: BTreeMap<String, BTreeSet<String>>,
    pub(crate) protections: Protections,
}

impl Versioned for Record {
    const NAME: &'static str = "the record of the recovery";
    const VERSION: u32 = 1;
}

impl Record {
    /// Keeps the pod and its commands from changing the record at the same time, until the result is dropped.
    pub(crate) async fn lock(paths: &Paths) -> Result<File, BoxError> {
        let file = paths.run_onepod().join("recovery.lock");
        Ok(tokio::task::spawn_blocking(move || files::wait_for_lock(&file)).await??)
    }

    pub(crate) async fn load(front_end: FrontEnd<'_>) -> Result<Option<Self>, BoxError> {
        let condition = format!("name = '{NAME}'");
        let mut rows = front_end
            .rows
            .select(["0", "body"], "system_attributes", &condition)
            .await?;
        let Some((_, body)) = rows.pop_first() else {
            return Ok(None);
        };
        Ok(Some(versioned::parse(
            &BASE64_STANDARD.decode(attribute(&body, "RECOVERY"))?,
        )?))
    }

    /// The statement that stores the record. The vendor's tools expect XML in every body.
    pub(crate) fn statement(&self) -> Result<String, BoxError> {
        let encoded = BASE64_STANDARD.encode(versioned::to_json(self)?);
        Ok(format!(
            "REPLACE INTO system_attributes (name, body) VALUES ('{NAME}', '<RECOVERY>{encoded}</RECOVERY>')"
        ))
    }

    pub(crate) async fn remove(front_end: FrontEnd<'_>) -> Result<(), BoxError> {
        files::remove(&front_end.paths.replaced_vms())?;
        Ok(front_end
            .rows
            .commit(&[format!("DELETE FROM system_attributes WHERE name = '{NAME}'")])
            .await?)
    }

    pub(crate) fn is_settled(&self) -> bool {
        self.unconfirmed.is_empty()
            && self.silent.is_empty()
            && self.differences.is_empty()
            && self.protections == Protections::default()
    }

    pub(crate) fn difference(&self, id: i32) -> Result<&Difference, BoxError> {
        let found = self
            .differences
            .iter()
            .find(|difference| difference.guest.id == id);
        Ok(found.ok_or_else(|| {
            format!("VM {id} does not differ from the database: `onepod recover` lists those that do")
        })?)
    }
}
