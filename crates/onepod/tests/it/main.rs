//! Integration tests with the real program as PID 1 of a PID namespace. Without `CAP_SYS_ADMIN` they need user namespaces, and some cannot run.

#![expect(
    clippy::unwrap_used,
    clippy::print_stdout,
    reason = "helpers of tests, where clippy sees no test"
)]

mod adding_a_service;
mod browser;
mod discover;
mod endings;
mod endpoint;
mod environment;
mod files;
mod former_names;
mod logs;
mod messages;
mod order;
mod orphans;
mod pod;
mod preflight;
mod prepare;
mod restart;
mod saml;
mod ssh;
mod switches;
mod tasks;
