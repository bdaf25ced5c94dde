//! The part of `/status` about the database and its lease.

use jiff::Timestamp;
use onepod_os::format::span;
use serde::{Deserialize, Serialize};

use crate::words::words;

words! {
    /// Why a front-end took the lease.
    TakeoverReason {
        /// The database had no lease.
        New "new"
        /// The last holder runs in the same pod or on the same volume: its container has ended.
        Restart "restart"
        /// The last holder has released it after its services had stopped.
        Released "released"
        /// The last holder has not renewed it.
        Expired "expired"
    }
}

words! {
    /// The lock that keeps a second front-end away from the database.
    #[derive(Default)]
    DatabaseLock {
        #[default]
        Unknown "unknown"
        Held "held"
        /// This front-end had it and cannot renew it.
        Lost "lost"
    }
}

/// The database of this front-end, without its password.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatabaseView {
    /// `mysql` or `sqlite`, as in oned.conf.
    pub backend: String,
    /// Host, port and name of the database, or the path of the file.
    pub server: String,
    /// Such as `MariaDB 11.4.5`.
    #[serde(default)]
    pub version: Option<String>,
    /// Version of the schema, such as `7.0.0`; `None` while the database is empty.
    pub schema: Option<String>,
    /// What was found at the start: `empty`, `incomplete`, `current`, `older`, `newer` or `foreign`.
    pub class: String,
    /// The lock of this front-end.
    pub lock: DatabaseLock,
    /// Why the lock is lost.
    #[serde(default)]
    pub cause: Option<String>,
    /// Dumps that are kept on the volume.
    #[serde(default)]
    pub dumps: u32,
}

/// Who is active, by the lease on the database.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseView {
    /// The active front-end.
    pub pod: String,
    /// By the clock of its pod.
    pub since: Option<Timestamp>,
    /// How often a front-end took this lease.
    pub generation: u64,
    /// Absent if another front-end has the lease.
    #[serde(default)]
    pub takeover: Option<TakeoverView>,
    /// On a standby: the names of its settings that differ from those of the active front-end.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub different_settings: Vec<String>,
}

/// How this front-end got the lease.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TakeoverView {
    /// Why.
    pub reason: TakeoverReason,
    /// The pod that had it before; empty if there was none.
    pub former: String,
    /// How long no front-end was ready, rounded up. Absent until this one is, and if the lease does not tell it.
    pub downtime_seconds: Option<u64>,
}

impl LeaseView {
    /// Who took it, when and why, for people.
    pub fn describe(&self, now: Timestamp) -> String {
        let time = self.since.map_or_else(String::new, |since| {
            format!(" {} ago", span(now.duration_since(since)))
        });
        let start = format!("{} took it{time} (change {})", self.pod, self.generation);
        if !self.different_settings.is_empty() {
            return format!(
                "{start}; this front-end differs from it in {}",
                self.different_settings.join(", ")
            );
        }
        let Some(takeover) = &self.takeover else {
            return start;
        };
        let former = if takeover.former == self.pod {
            "an earlier pod of that name"
        } else {
            &takeover.former
        };
        let reason = match takeover.reason {
            TakeoverReason::New => "the database had none".to_owned(),
            TakeoverReason::Restart => "its pod or container was restarted".to_owned(),
            TakeoverReason::Released => format!("{former} had stopped"),
            TakeoverReason::Expired => format!("{former} had not renewed it"),
        };
        let downtime = takeover.downtime_seconds.map_or_else(String::new, |seconds| {
            format!("; no front-end was ready for {seconds} s")
        });
        format!("{start}: {reason}{downtime}")
    }
}
