//! What must be true of every published image: what it contains and what not, how it is configured, and what happens when nothing
//! is set. The reactions to faults are in `tests/faults`.
//!
//! `cargo xtask image contract` prepares the images and runs all. One alone, as root:
//!
//! ```text
//! TEST_IMAGE=$PWD/.state/unpacked/7.2.0 cargo test -p image-contract ports
//! ```
//!
//! Some tests read the files of the unpacked image. The others run it, each in namespaces of its own, under runc with `SQLite`, no
//! setting and no Secret.

mod addons;
mod build_checks;
mod compose;
mod configuration;
mod excluded_files;
mod findings;
mod first_run;
mod healthcheck;
mod migrators;
mod oneform;
mod oneks;
mod packages;
mod ports;
mod privileges;
mod rootfs;
mod sockets;
mod standalone;
mod tools;
mod unpacked;
mod written_paths;
