//! Log lines in the format of oned: `Mon Nov 23 10:14:29 2026 [Z0][ONE][I]: text`.

use std::fs::OpenOptions;
use std::io::{self, Write};
use std::path::Path;
use std::sync::Mutex;

pub(crate) struct Log(Mutex<Box<dyn Write + Send>>);

impl Log {
    pub(crate) fn stderr() -> Self {
        Self(Mutex::new(Box::new(io::stderr())))
    }

    pub(crate) fn file(path: &Path) -> io::Result<Self> {
        let file = OpenOptions::new().create(true).append(true).open(path)?;
        Ok(Self(Mutex::new(Box::new(file))))
    }

    /// Writes a text at a level: `E`, `W`, `I` or `D`.
    pub(crate) fn line(&self, module: &str, level: char, text: &str) {
        let line = format!("{} [Z0][{module}][{level}]: {text}\n", stamp());
        if let Ok(mut out) = self.0.lock() {
            // A full disk or a closed pipe must not stop the daemon.
            let _ = out.write_all(line.as_bytes());
        }
    }

    pub(crate) fn info(&self, module: &str, text: &str) {
        self.line(module, 'I', text);
    }

    pub(crate) fn error(&self, module: &str, text: &str) {
        self.line(module, 'E', text);
    }
}

/// The local time in the format of `ctime`.
pub(crate) fn stamp() -> String {
    jiff::ZonedDateTime::now()
        .strftime("%a %b %e %H:%M:%S %Y")
        .to_string()
}
