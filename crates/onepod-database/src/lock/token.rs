//! The random word by which a holder knows its row. Its beginning tells a successor what it must know about the holder.
//!
//! `p` or `u` (oned connects through the proxy, or directly), three hexadecimal digits for the seconds of the lease, and 28 random ones.
//! Earlier releases write 32 random digits, and accept any text.

use std::fmt;
use std::time::Duration;

use onepod_os::format;

/// Neither is a hexadecimal digit.
const PROXIED: char = 'p';
const DIRECT: char = 'u';

/// Empty after a release.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Token(pub(super) String);

impl Token {
    pub(super) fn new(is_proxied: bool, duration: Duration) -> Self {
        let kind = if is_proxied { PROXIED } else { DIRECT };
        let random = format::hexadecimal(&rand::random::<[u8; 14]>());
        Self(format!("{kind}{:03x}{random}", duration.as_secs()))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether all sessions of its holder are marked, and pass nothing without the lease.
    pub(super) fn is_proxied(&self) -> bool {
        self.0.starts_with(PROXIED) && self.duration().is_some()
    }

    pub(super) fn duration(&self) -> Option<Duration> {
        let digits = self
            .0
            .strip_prefix([PROXIED, DIRECT])
            .filter(|rest| rest.len() == 31)?;
        let seconds = u64::from_str_radix(digits.get(..3)?, 16).ok()?;
        Some(Duration::from_secs(seconds))
    }
}

impl fmt::Display for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
