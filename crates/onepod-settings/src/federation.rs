//! This front-end's place in a zone of several servers, or in a federation of zones, as the rendered oned.conf has it.

use one_xmlrpc::Endpoint;
use oned_conf::Document;
use onepod_os::error::{BoxError, Explain as _};
use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;

use crate::vendor::keys::{self, Key};

pub(crate) mod role;

pub use role::{Link, Role, zone_address, zone_name};

/// The OpenNebula user as which a slave fetches the master's passwords.
pub const LINK_USER: &str = "onepod-zones";

/// The attribute of [`LINK_USER`] in which the master publishes the passwords.
pub const LOGINS_ATTRIBUTE: &str = "ONEPOD_LOGINS";

/// Where onepod takes the gRPC calls that a slave's oned sends to its master.
pub const GRPC_BRIDGE: &str = "127.0.0.1:26340";

/// The value of `FEDERATION/MASTER_ONED`.
pub fn master_address(paths: &Paths) -> Result<Endpoint, BoxError> {
    let address = attribute(&keys::FEDERATION_MASTER, paths)?.unwrap_or_default();
    address
        .parse()
        .explain(|error| format!("MASTER_ONED in oned.conf is not valid: {error}"))
}

/// Whether there is no `FEDERATION/SERVER_ID`, or one below 0.
pub fn is_single(paths: &Paths) -> bool {
    let id = attribute(&keys::SERVER_ID, paths).ok().flatten();
    id.and_then(|id| id.parse::<i64>().ok()).is_none_or(|id| id < 0)
}

/// Whether there can be other zones, by a role or by the user's own keys of oned.conf.
pub fn is_federated(paths: &Paths) -> Result<bool, FileError> {
    let mode = attribute(&keys::FEDERATION_MODE, paths)?;
    Ok(mode.is_some_and(|mode| !mode.eq_ignore_ascii_case("STANDALONE")))
}

/// Whether users and their passwords belong to the master of a federation.
pub fn follows_master(paths: &Paths) -> Result<bool, FileError> {
    let mode = attribute(&keys::FEDERATION_MODE, paths)?;
    Ok(mode.is_some_and(|mode| ["SLAVE", "CACHE"].contains(&mode.to_uppercase().as_str())))
}

/// `None` also for a file that is not valid, which oned reports.
fn attribute(key: &Key, paths: &Paths) -> Result<Option<String>, FileError> {
    let document = files::read(&paths.oned_conf())?.and_then(|text| Document::parse(text).ok());
    Ok(document.and_then(|document| Some(key.read(&document)?.trim().to_owned())))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_federation_is_known_by_its_mode() {
        let folder = tempfile::tempdir().unwrap();
        let paths = Paths::new(folder.path());
        fs::create_dir_all(paths.oned_conf().parent().unwrap()).unwrap();
        for (mode, expected) in [("standalone", false), ("MASTER", true), ("SLAVE", true)] {
            fs::write(paths.oned_conf(), format!("FEDERATION = [ MODE = {mode} ]\n")).unwrap();
            assert_eq!(is_federated(&paths).unwrap(), expected, "{mode}");
        }
    }

    #[test]
    fn server_id_tells_several_front_ends_from_a_single_one() {
        let dir = tempfile::TempDir::new().unwrap();
        let paths = Paths::new(dir.path());
        assert!(is_single(&paths), "without a file");
        fs::create_dir_all(paths.etc_one()).unwrap();
        for (text, expected) in [
            ("PORT = 2633\n", true),
            ("FEDERATION = [ MODE = \"STANDALONE\", SERVER_ID = -1 ]\n", true),
            ("FEDERATION = [ MODE = \"SLAVE\", ZONE_ID = 1 ]\n", true),
            ("FEDERATION = [ SERVER_ID = 0 ]\n", false),
            ("FEDERATION = [ SERVER_ID = \"2\" ]\n", false),
        ] {
            fs::write(paths.oned_conf(), text).unwrap();
            assert_eq!(is_single(&paths), expected, "{text}");
        }
    }
}
