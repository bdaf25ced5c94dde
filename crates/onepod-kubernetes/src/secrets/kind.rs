//! Generates values for Secret keys. Each kind has the format that its consumer needs; length and alphabet are not configurable.

use onepod_backup::restore::secrets::KeptSecret;
use onepod_os::error::{BoxError, fail};
use onepod_os::format;
use onepod_settings::{Secret, SshKey};
use rand::distr::{Alphanumeric, SampleString as _};
use rcgen::{CertificateParams, DnType, ExtendedKeyUsagePurpose, KeyPair};

/// Where the value of a missing key comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Source {
    /// Generates it.
    pub(super) kind: SecretKind,
    /// If a backup is to be restored, it has the value.
    pub(super) kept: Option<KeptSecret>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum SecretKind {
    /// 32 letters and digits: no character that oned.conf, onedb or a shell interprets.
    Password,
    /// 64 hexadecimal digits, as oned's `one_key`.
    Hex64,
    /// 32 letters and digits, as FireEdge's `fireedge_key`.
    Alphanumeric32,
    /// A private key in OpenSSH format.
    Ed25519,
    /// The private key of a server, in PEM format.
    TlsKey,
    /// Its certificate, for the host that has the name of the Secret. It is made for the key of the kind `tls-key` in the same Secret.
    TlsCertificate,
}

impl SecretKind {
    /// A new value, except for a certificate, which [`certificate`] makes.
    pub(super) fn generate(self) -> Result<Secret, BoxError> {
        match self {
            Self::TlsKey => Ok(Secret::new(KeyPair::generate()?.serialize_pem())),
            Self::TlsCertificate => fail("a certificate needs a key of the kind tls-key"),
            Self::Password | Self::Alphanumeric32 => {
                Ok(Secret::new(Alphanumeric.sample_string(&mut rand::rng(), 32)))
            }
            Self::Hex64 => Ok(Secret::new(format::hexadecimal(&rand::random::<[u8; 32]>()))),
            Self::Ed25519 => Ok(SshKey::generate()?.pem().clone()),
        }
    }
}

/// A certificate that the key has signed itself. Clients trust exactly this one, so an end would only cause an outage: it is valid
/// until 4096, `rcgen`'s default.
pub(super) fn certificate(host: &str, key: &str) -> Result<Secret, BoxError> {
    let mut params = CertificateParams::new([host.to_owned()])?;
    params.distinguished_name.push(DnType::CommonName, host);
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    Ok(Secret::new(params.self_signed(&KeyPair::from_pem(key)?)?.pem()))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use rustls::RootCertStore;
    use rustls::client::WebPkiServerVerifier;
    use rustls::client::danger::ServerCertVerifier as _;
    use rustls::crypto::ring;
    use rustls::pki_types::pem::PemObject as _;
    use rustls::pki_types::{CertificateDer, UnixTime};

    use super::*;

    #[test]
    fn a_client_that_trusts_the_certificate_accepts_it_for_its_host_alone() {
        let key = SecretKind::TlsKey.generate().unwrap();
        let pem = certificate("opennebula-mariadb", key.expose()).unwrap();
        let certificate = CertificateDer::from_pem_slice(pem.expose().as_bytes()).unwrap();
        let mut roots = RootCertStore::empty();
        roots.add(certificate.clone()).unwrap();
        #[expect(
            deprecated,
            reason = "ring has no post-quantum key exchange, but it is the provider of kube"
        )]
        let provider = Arc::new(ring::default_provider());
        let verifier = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider);
        let verifier = verifier.build().unwrap();
        let is_accepted = |host: &str| {
            let host = host.to_owned().try_into().unwrap();
            let result = verifier.verify_server_cert(&certificate, &[], &host, &[], UnixTime::now());
            result.is_ok()
        };
        assert!(is_accepted("opennebula-mariadb"));
        assert!(!is_accepted("elsewhere"));
        assert!(super::certificate("db", "no key").is_err());
    }

    #[test]
    fn generates_a_new_value_in_the_format_of_each_kind() {
        let is_alphanumeric =
            |text: &str| text.len() == 32 && text.bytes().all(|b| b.is_ascii_alphanumeric());
        let is_hex =
            |text: &str| text.len() == 64 && text.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f'));
        for (kind, is_valid) in [
            (SecretKind::Password, &is_alphanumeric as &dyn Fn(&str) -> bool),
            (SecretKind::Alphanumeric32, &is_alphanumeric),
            (SecretKind::Hex64, &is_hex),
            (SecretKind::Ed25519, &|text| SshKey::parse(text).is_ok()),
        ] {
            let [first, second] = [(); 2].map(|()| kind.generate().unwrap());
            assert!(is_valid(first.expose()), "{kind:?}");
            assert_ne!(first, second, "{kind:?}");
        }
    }
}
