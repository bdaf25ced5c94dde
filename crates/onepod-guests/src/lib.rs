//! Protects the guests that have kept running while the database was set back.
//!
//! An examination asks the hosts what they have (`scan`), compares that with the database (`compare`), and takes out of use whatever
//! differs (`protect`). The first one runs before oned starts, and [`watch`] repeats it until nothing differs. [`adopt`] writes a guest
//! back into the database, and [`orders`] from before the backup wait for a decision. At any time, [`strangers`] asks a new host or
//! datastore for the guests of other clouds. Nothing here changes a host.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

pub mod adopt;
mod backups;
mod compare;
mod difference;
mod disks;
mod examine;
mod front_end;
mod guest;
mod history;
mod host;
mod images;
pub mod orders;
mod protect;
mod record;
pub mod report;
mod resolve;
mod scan;
mod step;
mod storage;
pub mod strangers;
mod text;
mod traces;
mod unfinished;
mod unreadable;
mod vm;
mod watch;

pub use examine::begin;
pub use front_end::FrontEnd;
pub use record::is_recovery_open;
pub use resolve::{dismiss, remove, remove_all_gone};
pub use watch::watch;
