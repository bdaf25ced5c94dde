//! The certificate authorities that all programs of the pod trust: those of the image, and the user's own of `ONEPOD_EXTRA_CAS`.

use std::path::PathBuf;

use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;

use crate::Settings;

/// Variables that name a file with all authorities: for OpenSSL (Ruby, Python, curl) and Go, `FireEdge`, Python's requests, libcurl
/// and the AWS tools.
pub const VARIABLES: [&str; 5] = [
    "SSL_CERT_FILE",
    "NODE_EXTRA_CA_CERTS",
    "REQUESTS_CA_BUNDLE",
    "CURL_CA_BUNDLE",
    "AWS_CA_BUNDLE",
];

/// Writes both to one file, for these variables. Without own authorities there is no file.
pub fn write(settings: &Settings, paths: &Paths) -> Result<Option<PathBuf>, FileError> {
    let Some(own) = settings.extra_cas() else {
        return Ok(None);
    };
    let image = files::read_text(&paths.ca_certificates())?.unwrap_or_default();
    let path = paths.trusted_certificates();
    files::directory(&paths.run_onepod(), 0o755)?;
    files::write(&path, format!("{}\n{own}", image.trim_end()).as_bytes(), 0o644)?;
    Ok(Some(path))
}
