//! When each timer with a cron schedule has last run. The next pod makes up for a run that was due since then, and repeats no other.

use std::collections::BTreeMap;
use std::path::Path;

use jiff::Timestamp;
use onepod_os::files::versioned::Versioned;
use onepod_os::files::{self, FileError, regular};
use onepod_os::paths::Paths;
use serde::{Deserialize, Serialize};

/// In bytes. Services can write to the volume.
const MAX_FILE_LENGTH: u64 = 256;

const RUN: &str = "run";
const NO_RUN: &str = "none";

/// The files of a volume by the names of their timers, for a front-end with another volume.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastRuns {
    timers: BTreeMap<String, LastRun>,
}

impl Versioned for LastRuns {
    const NAME: &'static str = "the record of the timers' last runs";
    const VERSION: u32 = 1;
}

impl LastRuns {
    pub fn read(paths: &Paths, names: &[String]) -> Self {
        let read = |name: &String| Some((name.clone(), LastRun::read(&paths.timers().join(name))?));
        Self {
            timers: names.iter().filter_map(read).collect(),
        }
    }

    /// Replaces the older or missing files of these timers.
    pub fn adopt(&self, paths: &Paths, names: &[String]) -> Result<(), FileError> {
        for (name, run) in self.timers.iter().filter(|(name, _)| names.contains(name)) {
            let path = paths.timers().join(name);
            if LastRun::read(&path).is_none_or(|own| own.time < run.time) {
                run.write(&path)?;
            }
        }
        Ok(())
    }
}

/// The content of the file of a timer: `2026-11-23T00:00:00Z run`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LastRun {
    pub(super) time: Timestamp,
    /// `false` if the timer had not run by then, or had nothing to do.
    pub(super) has_run: bool,
}

impl LastRun {
    pub(super) fn without_run(time: Timestamp) -> Self {
        Self { time, has_run: false }
    }

    pub(super) fn read(path: &Path) -> Option<Self> {
        let text = regular::read_text(path, MAX_FILE_LENGTH).ok()?;
        let mut words = text.split_whitespace();
        Some(Self {
            time: words.next()?.parse().ok()?,
            has_run: words.next() == Some(RUN),
        })
    }

    pub(super) fn write(self, path: &Path) -> Result<(), FileError> {
        let word = if self.has_run { RUN } else { NO_RUN };
        files::directory(path.parent().unwrap_or(path), 0o750)?;
        files::write(path, format!("{} {word}\n", self.time).as_bytes(), 0o640)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_files_of_earlier_releases() {
        let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../onepod/tests/data/stored");
        for (release, day) in [
            ("73ec1da", "2026-12-25"),
            ("53ab896", "2026-12-25"),
            ("99c1c87", "2026-12-29"),
            ("6114b33", "2026-12-30"),
            ("eb2bac68", "2026-12-31"),
            ("2931480f", "2027-01-02"),
            ("4469da95", "2027-01-04"),
            ("ec7167d7", "2027-01-10"),
        ] {
            let last = LastRun::read(&samples.join(release).join("volume/.onepod/timers/showback")).unwrap();
            assert!(last.has_run, "{release}");
            assert!(last.time.to_string().starts_with(day), "{release}");
        }
    }

    #[test]
    fn adopts_only_the_later_runs_of_known_timers() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::new(root.path());
        let runs = |rows: &[(&str, i64)]| {
            let run = |&(name, second): &(&str, i64)| {
                let time = Timestamp::from_second(second).unwrap();
                (name.to_owned(), LastRun { time, has_run: true })
            };
            LastRuns {
                timers: rows.iter().map(run).collect(),
            }
        };
        let names = ["older", "newer", "missing"].map(str::to_owned);
        runs(&[("older", 1), ("newer", 3)]).adopt(&paths, &names).unwrap();
        let other = runs(&[("older", 2), ("newer", 2), ("missing", 2), ("../unknown", 2)]);
        other.adopt(&paths, &names).unwrap();
        assert_eq!(
            LastRuns::read(&paths, &names),
            runs(&[("older", 2), ("newer", 3), ("missing", 2)])
        );
        assert!(!paths.timers().join("../unknown").exists());
    }
}
