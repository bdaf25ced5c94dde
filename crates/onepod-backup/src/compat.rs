//! What only callers of earlier releases need.

use onepod_settings::Restore;

use crate::create::{Backups, Origin};
use crate::error::{BackupError, convert_to_other};
pub use crate::installation::requests::RequestState as Standing;
use crate::installation::requests::{RequestState, Requests};
pub use crate::installation::restore_marker::RestoreMarker as Record;
pub use crate::installation::store::{Stored as Memory, load as recall, save as store};
pub use crate::repository::select::Requester as Reader;
pub use crate::restore::RestoreReport as Findings;
pub use crate::{
    create::status as report,
    installation::{replacement, requests, restore_marker as record, store as memory},
    repository::{drill_results as results, list, select},
    restore::{decision, install_files as place, secrets},
};

impl Backups {
    #[doc(hidden)]
    pub async fn create(&self, origin: Origin) -> Result<(), String> {
        self.back_up(origin).await.map_err(|error| error.to_string())
    }

    #[doc(hidden)]
    pub async fn check(&self) -> Result<(), String> {
        self.prune_and_check().await.map_err(|error| error.to_string())
    }
}

impl Requests {
    #[doc(hidden)]
    pub fn standing(&self, request: &Restore) -> RequestState {
        self.state_of(request)
    }
}

impl BackupError {
    #[doc(hidden)]
    pub fn is_of_server(&self) -> bool {
        self.is_database_error()
    }
}

// Development build 3 converts every error, which Rust forbids for a type that is an error itself. These are the
// common errors of the standard library and of the crates that a caller needs for a backup.
convert_to_other! {
    jiff::Error,
    std::array::TryFromSliceError,
    std::env::VarError,
    std::fmt::Error,
    std::net::AddrParseError,
    std::num::ParseFloatError,
    std::num::ParseIntError,
    std::num::TryFromIntError,
    std::path::StripPrefixError,
    std::str::ParseBoolError,
    std::str::Utf8Error,
    std::string::FromUtf8Error,
    std::time::SystemTimeError,
    tokio::time::error::Elapsed
}

#[cfg(test)]
mod tests {
    use std::error::Error as _;
    use std::num::ParseIntError;
    use std::str::Utf8Error;

    use super::*;

    #[test]
    fn a_caller_converts_standard_errors_and_keeps_their_causes() {
        fn parse(bytes: &[u8]) -> Result<u8, BackupError> {
            Ok(str::from_utf8(bytes)?.parse::<u8>()?)
        }
        assert!(parse(b"x").unwrap_err().source().unwrap().is::<ParseIntError>());
        assert!(parse(b"\xff").unwrap_err().source().unwrap().is::<Utf8Error>());
    }
}
