//! Reads the public half of RSA keys in the formats of OpenSSL. OpenSSH wrote the first one before 7.8, and cloud providers still do.

use ssh_key::public::{KeyData, RsaPublicKey};
use ssh_key::{Mpint, PublicKey};

use crate::pem::{self, Block};

pub(super) fn public_key(block: &Block) -> Option<PublicKey> {
    let key = match block.label.as_str() {
        "RSA PRIVATE KEY" => &block.content,
        // PKCS #8: a version, the algorithm, and the key (RFC 5208, section 5).
        "PRIVATE KEY" => *pem::sequence(&block.content)?.get(2)?,
        _ => return None,
    };
    // PKCS #1 (RFC 8017, appendix A.1.2). Keys of other algorithms have fewer parts.
    let [_version, modulus, exponent, _, _, _, _, _, _] = pem::sequence(key)?[..] else {
        return None;
    };
    let n = Mpint::from_bytes(modulus).ok()?;
    let e = Mpint::from_bytes(exponent).ok()?;
    Some(KeyData::Rsa(RsaPublicKey::new(e, n).ok()?).into())
}
