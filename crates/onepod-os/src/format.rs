//! Numbers as people read them: spans of time, sizes. Used by the table of `onepod status` and by the page.

use std::fmt::Write as _;

use jiff::SignedDuration;

/// A time span with its two largest units.
#[must_use]
pub fn span(duration: SignedDuration) -> String {
    let seconds = duration.as_secs().max(0);
    let days = seconds / 86_400;
    let hours = seconds / 3_600 % 24;
    let minutes = seconds / 60 % 60;
    match (days, hours, minutes) {
        (0, 0, 0) => format!("{seconds}s"),
        (0, 0, _) => format!("{minutes}m{}s", seconds % 60),
        (0, _, _) => format!("{hours}h{minutes}m"),
        _ => format!("{days}d{hours}h"),
    }
}

/// Seconds with as many digits as are of interest.
#[must_use]
pub fn seconds(seconds: f64) -> String {
    match seconds {
        ..0.9995 => format!("{:.0} ms", seconds * 1000.0),
        ..99.95 => format!("{seconds:.1} s"),
        _ => format!("{seconds:.0} s"),
    }
}

/// KiB as MiB, rounded up.
#[must_use]
pub fn mebibytes(kib: u64) -> String {
    format!("{} MiB", kib.div_ceil(1024))
}

/// A number of bytes with the largest unit that it reaches.
#[must_use]
pub fn bytes(bytes: u64) -> String {
    const UNITS: [(u64, &str); 3] = [(1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB")];
    match UNITS.iter().find(|(size, _)| bytes >= *size) {
        Some((size, unit)) => {
            let tenths = u128::from(bytes) * 10 / u128::from(*size);
            format!("{}.{} {unit}", tenths / 10, tenths % 10)
        }
        None => format!("{bytes} B"),
    }
}

/// A number with its noun.
#[must_use]
pub fn count(number: usize, one: &str, many: &str) -> String {
    format!("{number} {}", if number == 1 { one } else { many })
}

/// The first five of several names, and how many more there are.
#[must_use]
pub fn list(names: &[impl AsRef<str>]) -> String {
    const SHOWN: usize = 5;
    let shown: Vec<_> = names.iter().take(SHOWN).map(AsRef::as_ref).collect();
    let shown = shown.join(", ");
    match names.len().saturating_sub(SHOWN) {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}

/// Bytes as hexadecimal digits.
#[must_use]
pub fn hexadecimal(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut digits, byte| {
        // Writing to a String cannot fail.
        let _ = write!(digits, "{byte:02x}");
        digits
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spans() {
        let text = |seconds| span(SignedDuration::from_secs(seconds));
        assert_eq!(
            [text(-5), text(59), text(61), text(3_661), text(90_061)],
            ["0s", "59s", "1m1s", "1h1m", "1d1h"]
        );
    }

    #[test]
    fn sizes() {
        assert_eq!(
            [0, 1023, 1536, 1 << 20, u64::MAX].map(bytes),
            ["0 B", "1023 B", "1.5 KiB", "1.0 MiB", "17179869183.9 GiB"]
        );
    }

    #[test]
    fn lists_are_shortened_after_five_names() {
        assert_eq!(list(&["a", "b"]), "a, b");
        assert_eq!(
            list(&["a", "b", "c", "d", "e", "f", "g", "h"]),
            "a, b, c, d, e and 3 more"
        );
    }

    #[test]
    fn durations() {
        assert_eq!(
            [0.0, 0.0426, 0.9994, 0.9996, 4.96, 99.96, 300.4].map(seconds),
            ["0 ms", "43 ms", "999 ms", "1.0 s", "5.0 s", "100 s", "300 s"]
        );
    }
}
