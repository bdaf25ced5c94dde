//! A client that is not ours: `pyone` from `PyPI` logs in, creates a host and a VM, and sees it running.
#![expect(clippy::disallowed_methods, reason = "the test runs Python")]

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::front_end::{FrontEnd, PASSWORD, outcome};

const VERSION: &str = "7.0.2";

/// A Python with pyone, installed once in `TEST_CACHE` or below the target folder.
fn python() -> PathBuf {
    let cache = std::env::var_os("TEST_CACHE").unwrap_or_else(|| env!("CARGO_TARGET_TMPDIR").into());
    let venv = Path::new(&cache).join(format!("pyone-{VERSION}"));
    let python = venv.join("bin/python");
    let mut import = Command::new(&python);
    if import
        .args(["-c", "import pyone"])
        .output()
        .is_ok_and(|done| done.status.success())
    {
        return python;
    }
    let package = format!("pyone=={VERSION}");
    for (program, arguments) in [
        (Path::new("python3"), &["-m", "venv", venv.to_str().unwrap()][..]),
        (&python, &["-m", "pip", "install", "--quiet", &package]),
    ] {
        let done = Command::new(program).args(arguments).output().unwrap();
        let (code, text) = outcome(&done);
        assert_eq!(
            code, 0,
            "pyone {VERSION} needs python3, python3-venv and PyPI once:\n{text}"
        );
    }
    python
}

#[test]
fn pyone_brings_a_vm_to_running() {
    let python = python();
    let front = FrontEnd::with_dummy_drivers();
    // 2 s, long enough to see the VM pending.
    front.configure("SCHED_MAX_WND_TIME = 100");
    let _oned = front.up();
    let (endpoint, session) = (
        format!("http://127.0.0.1:{}/RPC2", front.port),
        format!("oneadmin:{PASSWORD}"),
    );
    let mut scenario = Command::new(python);
    scenario.args(["-c", include_str!("scenario.py"), &endpoint, &session]);
    let (code, text) = outcome(&scenario.output().unwrap());
    assert_eq!(code, 0, "{text}");
}
