//! The hosts on which this front-end stands back. They are offline in its database, so that oned neither monitors them, nor schedules
//! guests on them, nor runs the hooks of a failed host. A row of the same database has their earlier states.

use std::collections::{BTreeMap, BTreeSet};

use one_objects::host;
use onepod_database::clone;
use onepod_database::json_row::JsonRow;
use onepod_database::rows::Rows;
use onepod_os::error::BoxError;
use onepod_os::files::versioned::Versioned;
use serde::{Deserialize, Serialize};

use super::record::FrontEndId;
use crate::HostState;

const ROW: JsonRow = JsonRow::new("ONEPOD_YIELDED_HOSTS", "HOSTS");

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Yielded {
    pub(super) hosts: BTreeMap<i32, Entry>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Entry {
    pub(super) manager: FrontEndId,
    pub(super) before: Service,
}

/// What the operator had chosen for a host.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Service {
    Enabled,
    Disabled,
    Offline,
}

impl Versioned for Yielded {
    const NAME: &'static str = "the list of hosts that another installation manages";
    const VERSION: u32 = 1;
}

impl Service {
    pub(super) fn of(state: HostState) -> Self {
        match state {
            HostState::Disabled => Self::Disabled,
            HostState::Offline => Self::Offline,
            HostState::Init | HostState::Monitored | HostState::Error => Self::Enabled,
        }
    }

    pub(super) fn status(self) -> host::Status {
        match self {
            Self::Enabled => host::Status::Enabled,
            Self::Disabled => host::Status::Disabled,
            Self::Offline => host::Status::Offline,
        }
    }
}

/// The ids of the hosts that are offline although no operator has switched them off.
pub async fn offline_to_stand_back(rows: Rows<'_>) -> Result<BTreeSet<i32>, BoxError> {
    let mut hosts = load(rows).await?.hosts;
    hosts.retain(|_, entry| entry.before != Service::Offline);
    Ok(hosts.into_keys().collect())
}

pub(super) async fn load(rows: Rows<'_>) -> Result<Yielded, BoxError> {
    Ok(ROW.load(rows).await?.unwrap_or_default())
}

impl Yielded {
    pub(super) async fn store(&self, rows: Rows<'_>) -> Result<(), BoxError> {
        Ok(rows.commit(&[self.statement()?]).await?)
    }

    /// Also sets the hosts offline, which a running oned would not notice.
    pub(super) async fn store_before_oned(&self, rows: Rows<'_>) -> Result<(), BoxError> {
        let mut statements = vec![self.statement()?];
        for id in self.hosts.keys() {
            statements.push(format!("{} WHERE oid = {id}", clone::hosts_offline()));
        }
        Ok(rows.commit(&statements).await?)
    }

    fn statement(&self) -> Result<String, BoxError> {
        if self.hosts.is_empty() {
            Ok(ROW.deletion())
        } else {
            ROW.replacement(self)
        }
    }
}

#[test]
fn reads_the_row_of_ec7167d7() {
    let stored = include_str!("../../../onepod/tests/data/stored/ec7167d7/ownership/yielded.xml");
    let entry = Entry {
        manager: FrontEndId::new("10.215.63.1", 4124, "eead2155", Some("production/opennebula")),
        before: Service::Enabled,
    };
    assert_eq!(
        JsonRow::parse::<Yielded>(stored).unwrap().hosts,
        [(0, entry)].into()
    );
}
