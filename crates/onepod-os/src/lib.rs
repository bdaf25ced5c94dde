//! What onepod needs from the operating system: paths, files, processes, the log, and a small HTTP client. Nothing here knows the settings.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

mod compat;
pub mod connections;
pub mod elsewhere;
pub mod error;
pub mod files;
pub mod format;
pub mod host;
pub mod http;
pub mod log;
pub mod paths;
pub mod process;
pub mod quotations;
pub mod token;
pub mod wakeups;
