//! TLS to a proxy in front of oned, such as an Ingress.
//!
//! The client trusts the same file of authorities as the libcurl with which one oned calls another. A certificate
//! that passes here therefore passes in oned too. Like libcurl, the client reads the file for each connection.

use std::io;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{self, WebPkiSupportedAlgorithms, ring};
use rustls::pki_types::pem::{self, PemObject as _};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

const AUTHORITIES: &str = "/etc/ssl/certs/ca-certificates.crt";

/// Why there is no encrypted connection.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TlsError {
    /// The file with the trusted authorities is missing.
    #[error("cannot read {AUTHORITIES}: {0}")]
    Authorities(#[source] pem::Error),
    /// An Ingress controller answers like this for a host that it does not know yet.
    #[error(
        "the server's certificate is for another host name. Check the address, and the certificate of the Ingress"
    )]
    OtherName,
    /// The certificate has the host's name, but is not valid now.
    #[error("the server's certificate has expired or is not valid yet. Renew it, or check the clocks")]
    Expired,
    /// The certificate has the host's name, but no trusted authority has issued it for a server.
    #[error(
        "the server's certificate is not trusted ({0}). Add the certificate of its authority to ONEPOD_EXTRA_CAS \
         (extraCAs of the chart)"
    )]
    Untrusted(CertificateError),
    /// The connection broke, or the server does not speak TLS.
    #[error(
        "the TLS handshake failed ({0}). An https address must lead to a proxy, because oned itself has no TLS"
    )]
    Handshake(#[source] io::Error),
}

impl From<io::Error> for TlsError {
    fn from(error: io::Error) -> Self {
        let Some(Error::InvalidCertificate(problem)) = error.get_ref().and_then(|cause| cause.downcast_ref())
        else {
            return Self::Handshake(error);
        };
        match problem {
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
                Self::OtherName
            }
            CertificateError::Expired
            | CertificateError::ExpiredContext { .. }
            | CertificateError::NotValidYet
            | CertificateError::NotValidYetContext { .. } => Self::Expired,
            other => Self::Untrusted(other.clone()),
        }
    }
}

#[expect(
    deprecated,
    reason = "ring has no post-quantum key exchange, but it is the provider of kube"
)]
fn provider() -> crypto::CryptoProvider {
    ring::default_provider()
}

pub(crate) async fn connect(stream: TcpStream, host: &str) -> Result<TlsStream<TcpStream>, TlsError> {
    let file = CertificateDer::pem_file_iter(AUTHORITIES).map_err(TlsError::Authorities)?;
    let verifier = Verifier::new(file.collect::<Result<_, _>>().map_err(TlsError::Authorities)?);
    let config = ClientConfig::builder_with_provider(Arc::new(provider()))
        .with_safe_default_protocol_versions()
        .map_err(io::Error::other)?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier))
        .with_no_client_auth();
    let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
    // The request would otherwise wait until the server acknowledges the end of the handshake.
    stream.set_nodelay(true)?;
    Ok(TlsConnector::from(Arc::new(config)).connect(name, stream).await?)
}

/// The checks of rustls, with the name first: the placeholder of an Ingress controller then counts as the
/// certificate of another host, and not as an untrusted certificate of this host.
#[derive(Debug)]
struct Verifier {
    trusted: Vec<CertificateDer<'static>>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl Verifier {
    fn new(trusted: Vec<CertificateDer<'static>>) -> Self {
        let algorithms = provider().signature_verification_algorithms;
        Self { trusted, algorithms }
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let certificate = ParsedCertificate::try_from(end_entity)?;
        verify_server_name(&certificate, server_name)?;
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(self.trusted.iter().cloned());
        match verify_server_cert_signed_by_trust_anchor(
            &certificate,
            &roots,
            intermediates,
            now,
            self.algorithms.all,
        ) {
            // `openssl req -x509` makes a certificate that is its own authority. libcurl accepts that from a server,
            // and rustls refuses it after the check of its dates.
            Err(Error::InvalidCertificate(CertificateError::Other(_)))
                if self.trusted.contains(end_entity) => {}
            result => result?,
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair, date_time_ymd};

    use super::*;

    #[test]
    fn a_self_signed_certificate_needs_the_name_valid_dates_and_trust() {
        struct Case<'a> {
            host: &'a str,
            last_year: i32,
            is_trusted: bool,
            expected: &'a str,
        }
        for is_ca in [IsCa::NoCa, IsCa::Ca(BasicConstraints::Unconstrained)] {
            let cases = [
                Case {
                    host: "zone",
                    last_year: 4000,
                    is_trusted: true,
                    expected: "accepted",
                },
                Case {
                    host: "zone",
                    last_year: 4000,
                    is_trusted: false,
                    expected: "is not trusted",
                },
                Case {
                    host: "zone",
                    last_year: 2001,
                    is_trusted: true,
                    expected: "has expired",
                },
                Case {
                    host: "other",
                    last_year: 4000,
                    is_trusted: true,
                    expected: "another host name",
                },
                Case {
                    host: "other",
                    last_year: 2001,
                    is_trusted: false,
                    expected: "another host name",
                },
            ];
            for Case {
                host,
                last_year,
                is_trusted,
                expected,
            } in cases
            {
                let mut params = CertificateParams::new([host.to_owned()]).unwrap();
                params.is_ca = is_ca;
                params.not_after = date_time_ymd(last_year, 1, 1);
                let certificate = params.self_signed(&KeyPair::generate().unwrap()).unwrap();
                let verifier = Verifier::new(Vec::from_iter(is_trusted.then(|| certificate.der().clone())));
                let name = "zone".try_into().unwrap();
                let found =
                    match verifier.verify_server_cert(certificate.der(), &[], &name, &[], UnixTime::now()) {
                        Ok(_) => "accepted".to_owned(),
                        Err(error) => TlsError::from(io::Error::other(error)).to_string(),
                    };
                assert!(
                    found.contains(expected),
                    "{is_ca:?} {host} {last_year} {is_trusted}: {found}"
                );
            }
        }
    }
}
