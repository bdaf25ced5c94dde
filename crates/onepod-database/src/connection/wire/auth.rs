//! The client side of the authentication plugins that oned's client libraries have: `MySQL`'s 8.0 and `MariaDB`'s 3.3.

use mysql_common::{crypto, scramble};

use super::packet::not_mysql;
use crate::connection::server::MySqlError;

pub(super) const NATIVE: &str = "mysql_native_password";
pub(super) const CACHING_SHA2: &str = "caching_sha2_password";
const SHA256: &str = "sha256_password";
const ED25519: &str = "client_ed25519";
/// Both ask for the password itself, for PAM or LDAP.
const CLEAR: &str = "mysql_clear_password";
const DIALOG: &str = "dialog";

/// The first byte of a further challenge.
const MORE_DATA: u8 = 1;
/// With `caching_sha2_password`, the server has accepted the response, and OK follows.
pub(super) const FAST_SUCCESS: [u8; 2] = [MORE_DATA, 3];

/// One login with one plugin.
pub(super) struct Exchange<'a> {
    pub(super) plugin: String,
    /// The server's first challenge.
    pub(super) nonce: Vec<u8>,
    pub(super) password: &'a [u8],
    pub(super) is_encrypted: bool,
}

impl Exchange<'_> {
    pub(super) fn first_response(&self) -> Result<Vec<u8>, MySqlError> {
        Ok(match self.plugin.as_str() {
            NATIVE => scramble::scramble_native(self.salt(), self.password).map_or_else(Vec::new, Vec::from),
            CACHING_SHA2 => {
                scramble::scramble_sha256(self.salt(), self.password).map_or_else(Vec::new, Vec::from)
            }
            ED25519 => scramble::create_response_for_ed25519(self.password, &self.nonce).to_vec(),
            // Asks for the public key.
            SHA256 if !self.is_encrypted => vec![1],
            SHA256 | CLEAR | DIALOG => self.clear_text(),
            other => return Err(MySqlError::UnsupportedPlugin(other.to_owned())),
        })
    }

    pub(super) fn next_response(&self, challenge: &[u8]) -> Result<Vec<u8>, MySqlError> {
        Ok(match (self.plugin.as_str(), challenge) {
            (CACHING_SHA2, [MORE_DATA, 4]) if !self.is_encrypted => vec![2],
            (CACHING_SHA2, [MORE_DATA, 4]) | (DIALOG, _) => self.clear_text(),
            (CACHING_SHA2 | SHA256, [MORE_DATA, key @ ..]) if key.starts_with(b"-----BEGIN") => {
                let salted = self.clear_text().into_iter().zip(self.salt().iter().cycle());
                crypto::encrypt(&salted.map(|(byte, salt)| byte ^ salt).collect::<Vec<_>>(), key)
            }
            _ => return Err(not_mysql().into()),
        })
    }

    /// Servers append a NUL to its 20 bytes.
    fn salt(&self) -> &[u8] {
        self.nonce.get(..20).unwrap_or(&self.nonce)
    }

    fn clear_text(&self) -> Vec<u8> {
        [self.password, b"\0"].concat()
    }
}
