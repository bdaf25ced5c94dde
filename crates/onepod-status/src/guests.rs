//! The field `guests` of `/status`: where a database that was set back differs from the hosts. It has ids and no names, because
//! `/status` has no login.

use serde::{Deserialize, Serialize};

use crate::StatusBoard;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct GuestsView {
    /// Whether a recovery is open. It lasts a week, and beyond that while anything is listed.
    pub recovery_open: bool,
    /// Guests that the database does not know.
    pub unknown: Vec<i32>,
    /// Guests that are not where the database has them.
    pub moved: Vec<i32>,
    /// Guests with other disks or interfaces than in the database.
    pub changed: Vec<i32>,
    /// Virtual machines of the database that were found nowhere.
    pub missing: Vec<i32>,
    /// Virtual machines that are locked until their disks are compared.
    pub unverified: Vec<i32>,
    /// The orders from before the backup that wait for a decision, such as `action-3`.
    pub waiting: Vec<String>,
    /// Hosts that have not been examined since the database was set back.
    pub silent_hosts: usize,
    /// Files that could not be read, and domains of others.
    pub remarks: usize,
    /// The pools whose new ids are too long for the network drivers.
    pub long_ids: Vec<String>,
    /// The objects whose XML in the database is damaged, such as `VM 7`.
    pub unreadable: Vec<String>,
}

impl GuestsView {
    /// Whether the recovery has a step for this virtual machine, which ends its other problems too.
    pub(crate) fn lists(&self, vm: i32) -> bool {
        let lists = [
            &self.unknown,
            &self.moved,
            &self.changed,
            &self.missing,
            &self.unverified,
        ];
        lists.iter().any(|ids| ids.contains(&vm))
    }
}

impl StatusBoard {
    pub fn set_guests(&self, guests: GuestsView) {
        self.lock().guests = guests;
    }
}
