//! A client that is not ours: `pyone` from `PyPI` logs in, creates a host and a VM, and sees it running.

use std::path::Path;
use std::process::Command;

use support::{process, python};

use crate::front_end::{FrontEnd, PASSWORD};

const REQUIREMENTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../e2e/scripts/requirements.txt");

#[test]
fn pyone_brings_a_vm_to_running() {
    let folder = python::cache(env!("CARGO_TARGET_TMPDIR")).join("pyone");
    let programs = python::environment(&folder, Path::new(REQUIREMENTS)).unwrap();
    let front = FrontEnd::with_dummy_drivers();
    // 2 s, long enough to see the VM pending.
    front.configure("SCHED_MAX_WND_TIME = 100");
    let _oned = front.up();
    let endpoint = format!("http://127.0.0.1:{}/RPC2", front.port);
    let session = format!("oneadmin:{PASSWORD}");
    let mut scenario = Command::new(programs.join("python"));
    scenario.args(["-c", include_str!("scenario.py"), &endpoint, &session]);
    process::run(&mut scenario).unwrap();
}
