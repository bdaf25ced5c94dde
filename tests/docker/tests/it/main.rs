//! Runs the Docker commands of the pages and of compose.yaml as they stand there, and judges the results through published ports.
//!
//! `cargo xtask docker` starts an engine (`tests/docker/engine`) and runs the tests on it, one at a time, because the commands use fixed
//! names and ports.

mod backup;
mod build;
mod compose;
mod download;
mod engine;
mod pages;
mod run;

use engine::docker;
