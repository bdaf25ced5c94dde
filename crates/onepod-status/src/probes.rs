//! Histograms of the probes' durations, one for each service.

use std::time::Duration;

/// Upper bounds of the buckets, in seconds. Longer probes timed out.
pub const BOUNDS: [f64; 6] = [0.001, 0.002, 0.005, 0.025, 0.25, 3.0];

/// The probes of one service since the start of the pod.
#[derive(Debug, Clone, Default)]
pub struct ProbeStats {
    pub name: String,
    /// Number of probes in each bucket; a probe is only in one.
    pub buckets: [u64; BOUNDS.len()],
    pub count: u64,
    /// Duration of all probes, in seconds.
    pub sum: f64,
    pub failures: u64,
}

pub(super) fn record(all: &mut Vec<ProbeStats>, service: &str, duration: Duration, ready: bool) {
    let index = all.iter().position(|stats| stats.name == service);
    let index = index.unwrap_or_else(|| {
        all.push(ProbeStats {
            name: service.to_owned(),
            ..ProbeStats::default()
        });
        all.len() - 1
    });
    let Some(stats) = all.get_mut(index) else { return };
    let seconds = duration.as_secs_f64();
    let bucket = BOUNDS.iter().position(|bound| seconds <= *bound);
    if let Some(bucket) = bucket.and_then(|index| stats.buckets.get_mut(index)) {
        *bucket += 1;
    }
    stats.count += 1;
    stats.sum += seconds;
    stats.failures += u64::from(!ready);
}
