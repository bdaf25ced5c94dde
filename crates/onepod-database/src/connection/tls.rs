//! The client side of TLS: its configuration from the present files, and what is wrong with a server's certificate.

use std::io;
use std::sync::{Arc, Mutex, PoisonError};

use jiff::Timestamp;
use onepod_os::error::{BoxError, Explain as _};
use onepod_settings::tls::{Pem, Verification};
use onepod_settings::{MySql, Tls};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{Resumption, WebPkiServerVerifier, verify_server_name};
use rustls::crypto::{CryptoProvider, ring};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

/// Makes configurations for connections, and keeps the last one until a file changes.
#[derive(Debug)]
pub(crate) struct Configurations {
    tls: Tls,
    last: Mutex<Option<(Files, Arc<ClientConfig>)>>,
}

/// The content of the files: authorities, certificate, key. Empty where none is given.
type Files = [Vec<u8>; 3];

impl Configurations {
    pub(crate) fn new(tls: Tls) -> Self {
        Self {
            tls,
            last: Mutex::default(),
        }
    }

    /// The configuration for a new connection. While a file is invalid, the last valid ones stay in force.
    pub(crate) fn current(&self) -> Result<Arc<ClientConfig>, BoxError> {
        let files = read(&self.tls);
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        if let (Ok(files), Some((known, config))) = (&files, &*last)
            && files == known
        {
            return Ok(Arc::clone(config));
        }
        let made = files.and_then(|files| Ok((configuration(&self.tls, &files)?, files)));
        match (made, &*last) {
            (Ok((config, files)), _) => {
                let config = Arc::new(config);
                *last = Some((files, Arc::clone(&config)));
                Ok(config)
            }
            (Err(_), Some((_, config))) => Ok(Arc::clone(config)),
            (Err(error), None) => Err(error),
        }
    }

    /// Without a look at the files.
    pub(crate) fn last(&self) -> Result<Arc<ClientConfig>, BoxError> {
        let last = self.last.try_lock().ok();
        let config = last.and_then(|last| last.as_ref().map(|(_, config)| Arc::clone(config)));
        config.ok_or_else(|| "the certificates cannot be read in time".into())
    }
}

fn read(tls: &Tls) -> Result<Files, BoxError> {
    let read = |name: &str, pem: Option<&Pem>| {
        pem.map_or(Ok(Vec::new()), Pem::read)
            .explain(|error| format!("cannot read {name}: {error}"))
    };
    let client = tls.client.as_ref();
    let (certificate, key) = client.map(|(certificate, key)| (certificate, key)).unzip();
    Ok([
        read("DB_TLS_CA", tls.authorities.as_ref())?,
        read("DB_TLS_CERT", certificate)?,
        read("DB_TLS_KEY", key)?,
    ])
}

fn configuration(tls: &Tls, [authorities, certificate, key]: &Files) -> Result<ClientConfig, BoxError> {
    #[expect(
        deprecated,
        reason = "ring has no post-quantum key exchange, but it is the provider of kube"
    )]
    let provider = Arc::new(ring::default_provider());
    let builder = ClientConfig::builder_with_provider(Arc::clone(&provider))
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(Verifier::new(tls, authorities, provider)?));
    let mut config = if tls.client.is_some() {
        let key = PrivateKeyDer::from_pem_slice(key).explain(|error| format!("DB_TLS_KEY: {error}"))?;
        builder
            .with_client_auth_cert(certificates(certificate, "DB_TLS_CERT")?, key)
            .explain(|error| match error {
                Error::InconsistentKeys(_) => "DB_TLS_KEY is not the key of DB_TLS_CERT".to_owned(),
                error => format!("DB_TLS_CERT and DB_TLS_KEY cannot be used: {error}"),
            })?
    } else {
        builder.with_no_client_auth()
    };
    // A resumed session would not notice a new certificate of the server.
    config.resumption = Resumption::disabled();
    Ok(config)
}

fn certificates(pem: &[u8], setting: &str) -> Result<Vec<CertificateDer<'static>>, BoxError> {
    CertificateDer::pem_slice_iter(pem)
        .collect::<Result<Vec<_>, _>>()
        .explain(|error| format!("{setting}: {error}"))
}

/// Checks as much of the server's certificate as the settings ask for.
#[derive(Debug)]
struct Verifier {
    /// `None`: accepts every certificate.
    authorities: Option<Arc<WebPkiServerVerifier>>,
    /// A server may have one of these itself. `openssl req -x509` makes such certificates, which rustls accepts only from authorities.
    given: Vec<CertificateDer<'static>>,
    checks_name: bool,
    provider: Arc<CryptoProvider>,
}

impl Verifier {
    fn new(tls: &Tls, authorities: &[u8], provider: Arc<CryptoProvider>) -> Result<Self, BoxError> {
        let mut given = Vec::new();
        let authorities = match tls.verification {
            Verification::None => None,
            Verification::Authority | Verification::Host => {
                let mut roots = RootCertStore::empty();
                if tls.authorities.is_some() {
                    given = certificates(authorities, "DB_TLS_CA")?;
                    for certificate in &given {
                        roots.add(certificate.clone()).explain(|error| {
                            format!("DB_TLS_CA has a certificate that cannot be used: {error}")
                        })?;
                    }
                } else {
                    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
                }
                let verifier =
                    WebPkiServerVerifier::builder_with_provider(Arc::new(roots), Arc::clone(&provider));
                let verifier = verifier.build().explain(|error| {
                    format!("there are no certificate authorities ({error}): set DB_TLS_CA_FILE")
                })?;
                Some(verifier)
            }
        };
        Ok(Self {
            authorities,
            given,
            checks_name: tls.verification == Verification::Host,
            provider,
        })
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let Some(verifier) = &self.authorities else {
            return Ok(ServerCertVerified::assertion());
        };
        if self.given.contains(end_entity) {
            if self.checks_name {
                verify_server_name(&ParsedCertificate::try_from(end_entity)?, server_name)?;
            }
            return Ok(ServerCertVerified::assertion());
        }
        match verifier.verify_server_cert(end_entity, intermediates, server_name, ocsp_response, now) {
            // The name is checked last.
            Err(Error::InvalidCertificate(
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
            )) if !self.checks_name => Ok(ServerCertVerified::assertion()),
            result => result,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        rustls::crypto::verify_tls12_signature(message, certificate, signature, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        rustls::crypto::verify_tls13_signature(message, certificate, signature, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider
            .signature_verification_algorithms
            .supported_schemes()
    }
}

/// Why a handshake failed, with the settings to check.
pub(crate) fn describe(error: &io::Error, server: &MySql) -> String {
    let reason = error.get_ref().and_then(|error| error.downcast_ref::<Error>());
    match reason {
        Some(Error::InvalidCertificate(problem)) => certificate_problem(problem, server),
        Some(Error::AlertReceived(alert)) => format!(
            "the server ended the TLS handshake ({alert:?}); if it requires a client certificate, check DB_TLS_CERT_FILE and \
             DB_TLS_KEY_FILE"
        ),
        Some(error) => format!("the TLS handshake failed: {error}"),
        None => format!("the server closed the connection during the TLS handshake ({error})"),
    }
}

/// rustls has them as `DnsName("db")` and `IpAddress(192.0.2.7)`.
fn names(presented: &[String]) -> String {
    let plain = |name: &String| {
        let (_, name) = name.split_once('(').unwrap_or(("", name));
        name.trim_matches([')', '"']).to_owned()
    };
    match presented {
        [] => "it has no names".to_owned(),
        names => {
            let names: Vec<_> = names.iter().map(plain).collect();
            format!("its names are {}", names.join(", "))
        }
    }
}

fn certificate_problem(problem: &CertificateError, server: &MySql) -> String {
    let date = |time: &UnixTime| {
        let seconds = i64::try_from(time.as_secs()).unwrap_or(i64::MAX);
        Timestamp::from_second(seconds).map_or_else(|_| "an unknown date".to_owned(), |time| time.to_string())
    };
    match problem {
        CertificateError::ExpiredContext { not_after, .. } => format!(
            "the server's certificate has expired on {}; renew it on the server",
            date(not_after)
        ),
        CertificateError::NotValidYetContext { not_before, .. } => format!(
            "the server's certificate is not valid before {}; check the clocks of both machines",
            date(not_before)
        ),
        CertificateError::UnknownIssuer | CertificateError::BadSignature => {
            let authorities = server.tls().and_then(|tls| tls.authorities.as_ref());
            match authorities {
                Some(_) => "the server's certificate is not signed by an authority in DB_TLS_CA; give the certificate of the \
                            authority that has signed it"
                    .to_owned(),
                None => "the server's certificate is not signed by an authority that the system knows; set DB_TLS_CA_FILE to \
                         the certificate of its authority"
                    .to_owned(),
            }
        }
        CertificateError::NotValidForNameContext { presented, .. } => format!(
            "the server's certificate is not valid for \"{}\" ({}); set DB_HOST to a name in the certificate, or \
             DB_TLS=verify-ca to accept any name",
            server.host(),
            names(presented)
        ),
        CertificateError::Other(other) => format!(
            "the server's certificate cannot be verified ({other}); if it has signed itself, set DB_TLS_CA_FILE to this certificate"
        ),
        other => format!("the server's certificate is not valid: {other}"),
    }
}

#[cfg(test)]
pub(crate) mod tests;
