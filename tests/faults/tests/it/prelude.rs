//! The names that most tests of this crate use.

pub(crate) use std::path::{Path, PathBuf};
pub(crate) use std::process::Command;
pub(crate) use std::time::Duration;
pub(crate) use std::{fs, thread};

pub(crate) use anyhow::{Context as _, Result, anyhow, ensure};
pub(crate) use rustix::process::Signal;
pub(crate) use support::container::Container;
pub(crate) use support::opennebula::Value::{Bool, Int, Text};
pub(crate) use support::opennebula::allocate_vm;
pub(crate) use support::process;
pub(crate) use support::random::word;
pub(crate) use support::testbed::TestBed;
pub(crate) use support::text::expect;
pub(crate) use support::wait::{pause, until};

pub(crate) use crate::fault;
