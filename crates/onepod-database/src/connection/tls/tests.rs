//! Handshakes with servers that have right and wrong certificates.

use std::fs;

use onepod_settings::Database;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair, date_time_ymd};
use rustls::ServerConfig;
use rustls::server::WebPkiClientVerifier;
use tempfile::TempDir;
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::*;

type Authority = CertifiedIssuer<'static, KeyPair>;

fn authority() -> Authority {
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap()
}

/// A certificate and its key.
fn issue(authority: &Authority, host: &str, last_year: i32) -> (String, String) {
    let mut params = CertificateParams::new([host.to_owned()]).unwrap();
    params.not_after = date_time_ymd(last_year, 2, 3);
    let key = KeyPair::generate().unwrap();
    let certificate = params.signed_by(&key, authority).unwrap();
    (certificate.pem(), key.serialize_pem())
}

fn server(certificate: &(String, String), clients: Option<&Authority>) -> Arc<ServerConfig> {
    #[expect(
        deprecated,
        reason = "ring has no post-quantum key exchange, but it is the provider of kube"
    )]
    let provider = Arc::new(ring::default_provider());
    let builder = ServerConfig::builder_with_provider(Arc::clone(&provider))
        .with_safe_default_protocol_versions()
        .unwrap();
    let builder = match clients {
        None => builder.with_no_client_auth(),
        Some(authority) => {
            let mut roots = RootCertStore::empty();
            roots.add(authority.der().clone()).unwrap();
            let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider);
            builder.with_client_cert_verifier(verifier.build().unwrap())
        }
    };
    let chain = certificates(certificate.0.as_bytes(), "").unwrap();
    let key = PrivateKeyDer::from_pem_slice(certificate.1.as_bytes()).unwrap();
    Arc::new(builder.with_single_cert(chain, key).unwrap())
}

pub(crate) fn mysql(host: &str, tls: &[(&str, &str)]) -> MySql {
    let database = [("DB_BACKEND", "mysql"), ("DB_HOST", host), ("DB_PASSWORD", "pw")];
    match scratch::settings(&[&database, tls].concat()).database() {
        Database::MySql(server) => server.clone(),
        Database::Sqlite => panic!("the backend is mysql"),
    }
}

/// Both ends of a handshake; the error is what a user reads.
async fn handshake(
    client: &MySql,
    configurations: &Configurations,
    server: &Arc<ServerConfig>,
) -> Result<(), String> {
    let (near, far) = tokio::io::duplex(1 << 16);
    let accepting = TlsAcceptor::from(Arc::clone(server)).accept(far);
    let name = ServerName::try_from(client.host().to_owned()).unwrap();
    let connector = TlsConnector::from(configurations.current().map_err(|error| error.to_string())?);
    let (connected, accepted) = tokio::join!(connector.connect(name, near), accepting);
    connected.map_err(|error| describe(&error, client))?;
    accepted.map(drop).map_err(|error| error.to_string())
}

async fn connect(host: &str, tls: &[(&str, &str)], server: &Arc<ServerConfig>) -> Result<(), String> {
    let client = mysql(host, tls);
    let configurations = Configurations::new(client.tls().unwrap().clone());
    handshake(&client, &configurations, server).await
}

#[tokio::test]
async fn each_mode_accepts_what_it_promises() {
    struct Case<'a> {
        certificate: (String, String),
        host: &'a str,
        verify_ca: &'a str,
        verify: &'a str,
    }
    let known = authority();
    let other = authority();
    let pem = known.pem();
    let misnamed = "not valid for \"db\" (its names are one); set DB_HOST to a name in the certificate, or DB_TLS=verify-ca";
    let expired = "has expired on 2001-02-03T00:00:00Z; renew it on the server";
    let unsigned = "not signed by an authority in DB_TLS_CA;";
    // The problem with each of the two modes that check the certificate.
    let cases = [
        Case {
            certificate: issue(&known, "db", 2999),
            host: "db",
            verify_ca: "",
            verify: "",
        },
        Case {
            certificate: issue(&known, "192.0.2.7", 2999),
            host: "192.0.2.7",
            verify_ca: "",
            verify: "",
        },
        Case {
            certificate: issue(&known, "one", 2999),
            host: "db",
            verify_ca: "",
            verify: misnamed,
        },
        Case {
            certificate: issue(&known, "db", 2001),
            host: "db",
            verify_ca: expired,
            verify: expired,
        },
        Case {
            certificate: issue(&other, "db", 2999),
            host: "db",
            verify_ca: unsigned,
            verify: unsigned,
        },
    ];
    for Case {
        certificate,
        host,
        verify_ca,
        verify,
    } in cases
    {
        let server = server(&certificate, None);
        let authorities = ("DB_TLS_CA", &*pem);
        for (settings, expected) in [
            (&[("DB_TLS", "require")][..], ""),
            (&[("DB_TLS", "verify-ca"), authorities], verify_ca),
            (&[("DB_TLS", "verify"), authorities], verify),
        ] {
            let problem = connect(host, settings, &server).await.err().unwrap_or_default();
            assert!(
                problem.contains(expected),
                "{host}, {settings:?}, expecting {expected:?}: {problem}"
            );
            assert_eq!(
                problem.is_empty(),
                expected.is_empty(),
                "{host}, {settings:?}, expecting {expected:?}: {problem}"
            );
        }
    }
    let server = server(&issue(&known, "db", 2999), None);
    let problem = connect("db", &[("DB_TLS", "verify")], &server).await.unwrap_err();
    assert!(problem.contains("set DB_TLS_CA_FILE"), "{problem}");
}

/// As `openssl req -x509` makes it.
#[tokio::test]
async fn accepts_a_certificate_that_has_signed_itself_if_it_was_given() {
    let key = KeyPair::generate().unwrap();
    let mut params = CertificateParams::new(["db".to_owned()]).unwrap();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let pem = params.self_signed(&key).unwrap().pem();
    let server = server(&(pem.clone(), key.serialize_pem()), None);
    let given = [("DB_TLS", "verify"), ("DB_TLS_CA", &*pem)];
    connect("db", &given, &server).await.unwrap();
    let problem = connect("elsewhere", &given, &server).await.unwrap_err();
    assert!(problem.contains("its names are db"), "{problem}");
    let problem = connect("db", &given[..1], &server).await.unwrap_err();
    assert!(problem.contains("set DB_TLS_CA_FILE"), "{problem}");
}

#[tokio::test]
async fn identifies_itself_with_its_certificate() {
    let authority = authority();
    let (certificate, key) = issue(&authority, "front-end", 2999);
    let server = server(&issue(&authority, "db", 2999), Some(&authority));
    let client = [
        ("DB_TLS", "require"),
        ("DB_TLS_CERT", &*certificate),
        ("DB_TLS_KEY", &*key),
    ];
    connect("db", &client, &server).await.unwrap();
    connect("db", &client[..1], &server).await.unwrap_err();
    let (_, other) = issue(&authority, "front-end", 2999);
    let wrong = [client[0], client[1], ("DB_TLS_KEY", &*other)];
    let problem = connect("db", &wrong, &server).await.unwrap_err();
    assert_eq!(problem, "DB_TLS_KEY is not the key of DB_TLS_CERT");
}

#[tokio::test]
async fn new_connections_use_changed_files_unless_they_are_invalid() {
    let old = authority();
    let new = authority();
    let [old_server, new_server] = [&old, &new].map(|one| server(&issue(one, "db", 2999), None));
    let dir = TempDir::new().unwrap();
    let file = dir.path().join("ca.crt");
    fs::write(&file, old.pem()).unwrap();
    let path = file.display().to_string();
    let client = mysql("db", &[("DB_TLS", "verify"), ("DB_TLS_CA_FILE", &path)]);
    let configurations = Configurations::new(client.tls().unwrap().clone());
    handshake(&client, &configurations, &old_server).await.unwrap();
    for broken in ["", "-----BEGIN CERTIFICATE-----\n"] {
        fs::write(&file, broken).unwrap();
        handshake(&client, &configurations, &old_server).await.unwrap();
    }
    fs::write(&file, new.pem()).unwrap();
    handshake(&client, &configurations, &old_server)
        .await
        .unwrap_err();
    handshake(&client, &configurations, &new_server).await.unwrap();
}
