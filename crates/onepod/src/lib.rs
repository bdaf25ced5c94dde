//! PID 1 of the OpenNebula image: prepares the front-end, supervises its services and reports their health.
//!
//! This is a library only for the sake of tests; its one user is the program `onepod`. The parts are the crates `onepod-*`.

pub mod cli;
mod commands;
mod pod;

pub use onepod_backup as backup;
pub use onepod_cloud::leader;
pub use onepod_health as health;
pub use onepod_os::{format, log, paths, process};
pub use onepod_prepare as prepare;
pub use onepod_settings::{self as settings, redaction};
pub use onepod_status as status;
