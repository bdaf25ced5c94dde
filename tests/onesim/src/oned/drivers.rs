//! The daemon's child processes: they talk over pipes and end when the pipe does.
//!
//! Each is this program under the driver's name. A driver that does not say `INIT SUCCESS` ends the start, as it does for
//! the real daemon.
#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "the simulated daemon owns its drivers, as the real one does"
)]

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use crate::template::{self, Pairs};

/// Running drivers; dropping it closes their pipes, which ends them.
#[derive(Default)]
pub(crate) struct Drivers(Vec<Child>);

impl Drivers {
    /// Starts the driver of a vector of the configuration and waits until it says that it is ready.
    pub(crate) fn start(&mut self, mads: &Path, driver: &Pairs) -> Result<(), String> {
        let program = mads.join(template::get(driver, "EXECUTABLE").unwrap_or_default());
        let arguments = template::get(driver, "ARGUMENTS").unwrap_or_default();
        let mut child = Command::new(&program)
            .args(arguments.split_whitespace())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .map_err(|e| format!("{}: {e}", program.display()))?;
        let mut first = String::new();
        if let Some(out) = child.stdout.take() {
            // The driver writes nothing after this line, so this end of the pipe may close.
            let _ = BufReader::new(out).read_line(&mut first);
        }
        self.0.push(child);
        if first.contains("INIT SUCCESS") {
            Ok(())
        } else {
            Err(format!("{} did not start", program.display()))
        }
    }

    /// Closes the pipes and waits for every driver.
    pub(crate) fn stop(&mut self) {
        for child in &mut self.0 {
            drop(child.stdin.take());
        }
        for mut child in self.0.drain(..) {
            let _ = child.wait();
        }
    }
}

impl Drop for Drivers {
    fn drop(&mut self) {
        self.stop();
    }
}
