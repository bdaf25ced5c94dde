//! The runs of services and tasks during the start, as bars of the timeline.
//!
//! Runs after the start are left out, because their number has no limit.

use super::{Bar, BarKind, ServiceState, ServiceView};

/// How many runs of one service are kept.
const MAX_RUNS: usize = 8;

#[derive(Debug, Default)]
pub(super) struct Timeline {
    tracks: Vec<Track>,
}

/// The runs of one service.
#[derive(Debug, Default)]
struct Track {
    name: String,
    pid: Option<u32>,
    runs: bool,
    /// Start of the latest run.
    began: f64,
    /// Time from there until it was ready.
    start_seconds: Option<f64>,
    ready: bool,
    bars: Vec<Bar>,
}

impl Timeline {
    /// Compares the services with what is known of them. `now` is in seconds since onepod started.
    pub(super) fn record(&mut self, services: &[ServiceView], now: f64, is_start: bool) {
        for service in services {
            if !self.tracks.iter().any(|track| track.name == service.name) {
                self.tracks.push(Track {
                    name: service.name.clone(),
                    ..Track::default()
                });
            }
            let mut tracks = self.tracks.iter_mut();
            if let Some(track) = tracks.find(|track| track.name == service.name) {
                track.record(service, now, is_start);
            }
        }
    }

    pub(super) fn bars(&self) -> impl Iterator<Item = Bar> + '_ {
        self.tracks.iter().flat_map(|track| track.bars.iter().cloned())
    }

    /// Seconds that the latest start of each service took until it was ready.
    pub(super) fn start_seconds(&self) -> Vec<(String, f64)> {
        self.tracks
            .iter()
            .filter_map(|track| Some((track.name.clone(), track.start_seconds?)))
            .collect()
    }
}

impl Track {
    fn record(&mut self, service: &ServiceView, now: f64, is_start: bool) {
        let runs = matches!(
            service.state,
            ServiceState::Starting | ServiceState::Running | ServiceState::Ready | ServiceState::Unready
        );
        let ready = matches!(service.state, ServiceState::Ready | ServiceState::Done);
        // Built-in tasks run without a process.
        if self.runs && (!runs || self.pid != service.pid) && !ready {
            if !self.ready
                && let Some(bar) = self.open_bar()
            {
                bar.failed = Some(now);
            }
            self.runs = false;
        }
        if runs && !self.runs {
            self.began = now;
            self.ready = false;
            if is_start && self.bars.len() < MAX_RUNS {
                self.bars.push(Bar {
                    name: self.name.clone(),
                    kind: BarKind::Service,
                    begins: now,
                    ready: None,
                    failed: None,
                });
            }
        }
        self.runs = runs;
        self.pid = service.pid;
        if ready && !self.ready {
            self.ready = true;
            self.start_seconds = Some(now - self.began);
            if let Some(bar) = self.open_bar() {
                bar.ready = Some(now);
            }
        }
    }

    fn open_bar(&mut self) -> Option<&mut Bar> {
        self.bars
            .last_mut()
            .filter(|bar| bar.ready.is_none() && bar.failed.is_none())
    }
}
