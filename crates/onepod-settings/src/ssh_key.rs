//! oneadmin's SSH key: reads a given or kept key, and generates a new one. `prepare::ssh` has the files.

mod rsa;

use rand::TryRng as _;
use rand::rngs::SysRng;
use sha2::{Digest as _, Sha256};
use ssh_key::private::{Ed25519Keypair, Ed25519PrivateKey};
use ssh_key::{Algorithm, LineEnding, PrivateKey, PublicKey};

use super::pem;
use super::secret::Secret;

/// Comment of generated keys.
const COMMENT: &str = "oneadmin@opennebula";

/// A private key. `Debug` shows only the public half.
#[derive(Debug, Clone)]
pub struct SshKey {
    pem: Secret,
    public: String,
    file_name: &'static str,
}

/// Why a text is not a usable private key. The message never quotes the text.
#[derive(Debug, thiserror::Error)]
pub enum SshKeyError {
    /// Not a private key in OpenSSH's format.
    #[error("not a whole private key in OpenSSH's format")]
    Format(#[source] ssh_key::Error),
    /// Protected by a passphrase.
    #[error("protected by a passphrase, which onepod cannot enter")]
    Passphrase,
    /// `OpenSSH` looks for keys of this algorithm only under a configured name.
    #[error("of the type {0}, which OpenSSH's client does not use without configuration")]
    Kind(String),
    /// The system has no random numbers.
    #[error("not generated: the system has no random numbers ({0})")]
    Random(#[source] rand::rngs::SysError),
}

impl SshKey {
    /// Reads a private key (`-----BEGIN OPENSSH PRIVATE KEY-----`, or RSA in the formats of OpenSSL).
    pub fn parse(text: &str) -> Result<Self, SshKeyError> {
        if text.contains("Proc-Type: 4,ENCRYPTED") || text.contains("BEGIN ENCRYPTED PRIVATE KEY") {
            return Err(SshKeyError::Passphrase);
        }
        let blocks = pem::blocks(text).unwrap_or_default();
        let [block] = blocks.as_slice() else {
            return Err(SshKeyError::Format(ssh_key::Error::FormatEncoding));
        };
        let pem = &block.text();
        match PrivateKey::from_openssh(pem) {
            Ok(key) if key.is_encrypted() => Err(SshKeyError::Passphrase),
            Ok(key) => Self::new(key.public_key(), pem),
            Err(error) => match rsa::public_key(block) {
                Some(public) => Self::new(&public, pem),
                None => Err(SshKeyError::Format(error)),
            },
        }
    }

    /// Generates an ed25519 key.
    pub fn generate() -> Result<Self, SshKeyError> {
        let mut seed = [0; Ed25519PrivateKey::BYTE_SIZE];
        SysRng.try_fill_bytes(&mut seed).map_err(SshKeyError::Random)?;
        Self::from_seed(seed)
    }

    /// Derives the host key, which is then the same on all volumes. It protects nothing from the owner of this key, who may log in anyway.
    pub fn host_key(&self) -> Result<Self, SshKeyError> {
        let text = format!("host key of a front-end\n{}", self.pem.expose());
        Self::from_seed(Sha256::digest(text).into())
    }

    fn from_seed(seed: [u8; Ed25519PrivateKey::BYTE_SIZE]) -> Result<Self, SshKeyError> {
        let mut key = PrivateKey::from(Ed25519Keypair::from_seed(&seed));
        key.set_comment(COMMENT);
        let pem = key.to_openssh(LineEnding::LF).map_err(SshKeyError::Format)?;
        Self::new(key.public_key(), &pem)
    }

    fn new(public: &PublicKey, pem: &str) -> Result<Self, SshKeyError> {
        let file_name = match public.algorithm() {
            Algorithm::Ed25519 => "id_ed25519",
            Algorithm::Rsa { .. } => "id_rsa",
            Algorithm::Ecdsa { .. } => "id_ecdsa",
            other => return Err(SshKeyError::Kind(other.to_string())),
        };
        Ok(Self {
            // OpenSSH refuses a key file without a line feed at its end.
            pem: Secret::new(format!("{}\n", pem.trim_end())),
            public: public.to_openssh().map_err(SshKeyError::Format)?,
            file_name,
        })
    }

    /// The private key as its file holds it, with the line feed at its end.
    #[must_use]
    pub fn pem(&self) -> &Secret {
        &self.pem
    }

    /// The public key: algorithm, key and comment in one line without line feed.
    #[must_use]
    pub fn public(&self) -> &str {
        &self.public
    }

    /// Algorithm and key of the public key, without its comment, to compare two keys.
    pub fn identity(&self) -> &str {
        identity(&self.public)
    }

    /// Name of the file in which OpenSSH's client looks for a key of this type.
    pub fn file_name(&self) -> &'static str {
        self.file_name
    }
}

/// The files in which OpenSSH's client looks for a key by default.
pub const KEY_FILES: [&str; 3] = ["id_ed25519", "id_ecdsa", "id_rsa"];

/// Algorithm and key of one line of a public key file.
pub fn identity(line: &str) -> &str {
    let line = line.trim();
    line.match_indices(' ')
        .nth(1)
        .map_or(line, |(end, _)| line.get(..end).unwrap_or(line))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_generated_key_can_be_read() {
        let key = SshKey::generate().unwrap();
        let again = SshKey::parse(key.pem().expose().trim_end()).unwrap();
        assert_eq!(again.public(), key.public());
        assert_eq!(again.pem(), key.pem());
        assert_eq!(key.file_name(), "id_ed25519");
        assert!(key.public().starts_with("ssh-ed25519 AAAA"), "{}", key.public());
        assert!(key.public().ends_with(COMMENT), "{}", key.public());
        assert_eq!(format!("{} {COMMENT}", key.identity()), key.public());
        assert!(!format!("{key:?}").contains("BEGIN"), "{key:?}");
    }

    #[test]
    fn refuses_other_text_without_quoting_it() {
        for text in [
            "",
            "hunter2hunter2",
            "-----BEGIN OPENSSH PRIVATE KEY-----\nhunter2\n-----END OPENSSH PRIVATE KEY-----\n",
        ] {
            let error = SshKey::parse(text).unwrap_err();
            assert!(matches!(error, SshKeyError::Format(_)), "{error}");
            assert!(!error.to_string().contains("hunter2"), "{error}");
        }
    }

    #[test]
    fn identity_has_no_comment() {
        assert_eq!(identity("ssh-ed25519 AAAA me@here twice\n"), "ssh-ed25519 AAAA");
        assert_eq!(identity("ssh-ed25519 AAAA"), "ssh-ed25519 AAAA");
    }
}
