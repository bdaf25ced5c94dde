//! The certificate authorities that all programs of the pod trust: those of the image, and the user's own of `ONEPOD_EXTRA_CAS`.

use std::path::PathBuf;

use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;

use crate::Settings;

/// Variables that name a file with all authorities: for OpenSSL (Ruby, Python, curl) and Go, `FireEdge`, Python's requests, the curl command
/// and the AWS tools.
pub const VARIABLES: [&str; 5] = [
    "SSL_CERT_FILE",
    "NODE_EXTRA_CA_CERTS",
    "REQUESTS_CA_BUNDLE",
    "CURL_CA_BUNDLE",
    "AWS_CA_BUNDLE",
];

/// Stands between the image's authorities and the user's. Readers of PEM ignore such text.
const SEPARATOR: &str = "\n# ONEPOD_EXTRA_CAS\n";

/// Writes both to one file, for these variables, and calls [`write_for_zones`]. Without own authorities there is no file.
pub fn write(settings: &Settings, paths: &Paths) -> Result<Option<PathBuf>, FileError> {
    write_for_zones(settings, paths);
    if settings.extra_cas().is_none() {
        return Ok(None);
    }
    let path = paths.trusted_certificates();
    files::directory(&paths.run_onepod(), 0o755)?;
    files::write(&path, bundle(settings, paths)?.as_bytes(), 0o644)?;
    Ok(Some(path))
}

/// In a federation: makes the user's authorities those of the system. oned calls other zones with libcurl, which
/// knows none of the [`VARIABLES`]. A failure is only logged, because the zones may need no private authority.
pub fn write_for_zones(settings: &Settings, paths: &Paths) {
    if settings.zone_role().is_none() {
        return;
    }
    let written = bundle(settings, paths).and_then(|bundle| {
        if files::read_text(&paths.ca_certificates())?.unwrap_or_default() == bundle {
            return Ok(());
        }
        files::write(&paths.replaceable_certificates(), bundle.as_bytes(), 0o644)
    });
    if let Err(error) = written {
        tracing::warn!(
            "ONEPOD_EXTRA_CAS does not apply to the addresses of other zones: {error}. Mount an empty, writable \
             volume on that directory"
        );
    }
}

fn bundle(settings: &Settings, paths: &Paths) -> Result<String, FileError> {
    let mut bundle = match files::read_text(&paths.ca_certificates())? {
        Some(of_system) => of_system,
        // The link leads into a volume that is still empty.
        None => files::read_text(&paths.packaged_certificates())?.unwrap_or_default(),
    };
    bundle.truncate(bundle.find(SEPARATOR).unwrap_or(bundle.len()));
    if let Some(own) = settings.extra_cas() {
        bundle.extend([SEPARATOR, own]);
    }
    Ok(bundle)
}
