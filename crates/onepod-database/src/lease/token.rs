//! The random token by which a holder recognizes its own lease. The token's beginning tells the next holder
//! how the former holder was configured.
//!
//! The first letter is `p` if oned connects through onepod's database proxy, and `u` if oned connects
//! directly. Three hexadecimal digits with the lease's duration in seconds follow, and then 28 random digits.
//! Earlier releases of onepod write 32 random digits, and accept any text as a token.

use std::fmt;
use std::time::Duration;

use onepod_os::format;

/// The first letters of lease tokens. Neither is a hexadecimal digit, so neither can begin a token that an
/// earlier release of onepod wrote.
const PROXIED: char = 'p';
const DIRECT: char = 'u';

/// The token of the lease's holder. The token is empty after the holder has released the lease.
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

    /// Whether the holder's oned connected through onepod's database proxy. That proxy forwards no statement
    /// without the lease, and marks its sessions so that the next holder can kill them.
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
