//! Settings of the encrypted connection to the database: their types, and the rule of each.
//!
//! Certificates and keys are read again for new connections, because a Secret's files change while the pod runs.

use std::io;
use std::path::PathBuf;

use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject as _;

use super::raw::{Given, read_limited};
use super::values::{InvalidValue, invalid};
use super::{Origin, Secret, pem};

/// When the connection to the database server is encrypted.
#[derive(Debug, Clone)]
pub enum Encryption {
    Disabled,
    /// Whenever the server can, and without a check of its certificate.
    Preferred,
    Required(Box<Tls>),
}

/// The value of `DB_TLS`.
#[derive(Debug, Clone, Copy)]
pub(super) enum Mode {
    Disabled,
    Prefer,
    Require(Verification),
}

/// How the connection to the database server is encrypted.
#[derive(Debug, Clone)]
pub struct Tls {
    pub verification: Verification,
    /// Certificate authorities; `None`: those of the system.
    pub authorities: Option<Pem>,
    /// The certificate with which the front-end identifies itself, and its key.
    pub client: Option<(Pem, Pem)>,
}

/// What the server's certificate must prove.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verification {
    /// Nothing: who can redirect the connection can read it.
    None,
    /// That a known authority has signed it.
    Authority,
    /// The same, and that it is valid for the host in `DB_HOST`.
    Host,
}

/// Certificates or a key.
#[derive(Debug, Clone)]
pub struct Pem {
    text: Secret,
    file: Option<PathBuf>,
}

impl Pem {
    pub(super) fn new(text: String, given: &Given) -> Self {
        Self {
            text: Secret::new(text),
            file: match &given.origin {
                Origin::File { path, .. } => Some(path.clone()),
                _ => None,
            },
        }
    }

    /// What it was when the settings were loaded.
    pub(crate) fn text(&self) -> &Secret {
        &self.text
    }

    /// The present content of its file.
    pub fn read(&self) -> io::Result<Vec<u8>> {
        match &self.file {
            Some(path) => read_limited(path)
                .map(|bytes| {
                    pem::decode(&bytes)
                        .and_then(|text| rewritten(&text))
                        .map_or(bytes, String::into_bytes)
                })
                .map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", path.display()))),
            None => Ok(self.text.expose().as_bytes().to_vec()),
        }
    }
}

pub(super) fn mode(text: &str) -> Result<Mode, InvalidValue> {
    match text {
        "disabled" => Ok(Mode::Disabled),
        "prefer" => Ok(Mode::Prefer),
        "require" => Ok(Mode::Require(Verification::None)),
        "verify-ca" => Ok(Mode::Require(Verification::Authority)),
        "verify" => Ok(Mode::Require(Verification::Host)),
        _ => invalid(
            format!("\"{text}\" is not a valid mode"),
            "Write disabled, prefer, require, verify-ca or verify.",
        ),
    }
}

fn rewritten(text: &str) -> Option<String> {
    Some(pem::blocks(text).ok()?.iter().map(pem::Block::text).collect())
}

pub(super) fn certificates(text: &str) -> Result<String, InvalidValue> {
    let problem = match pem::blocks(text) {
        Ok(blocks) if blocks.iter().any(pem::Block::is_certificate) => {
            return Ok(blocks.iter().map(pem::Block::text).collect());
        }
        Ok(_) => "it must be one or more certificates in PEM format".to_owned(),
        Err(problem) => problem.to_string(),
    };
    invalid(
        problem,
        "Give the whole file, beginning with -----BEGIN CERTIFICATE-----.",
    )
}

pub(super) fn key(text: &str) -> Result<String, InvalidValue> {
    if let Some(key) = rewritten(text).filter(|key| PrivateKeyDer::from_pem_slice(key.as_bytes()).is_ok()) {
        return Ok(key);
    }
    invalid(
        "it must be a private key in PEM format, without a passphrase",
        "Give the whole file, beginning with -----BEGIN PRIVATE KEY-----; `openssl pkey -in FILE` removes a passphrase.",
    )
}
