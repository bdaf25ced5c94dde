//! The front-end has exactly one database: the dependency's, an external one, or one of mariadb-operator.
//! `fields/storage.yaml` has the fields of each.

use chart_tests::object::items;
use serde_json::{Value, json};

use crate::{pod, render, secret_files, settings};

/// Values for an external server.
pub(crate) fn external() -> Value {
    json!({
        "mariadb": {"enabled": false},
        "externalDatabase": {
            "host": "db.example.org", "port": 3307, "database": "one", "username": "nebula",
            "existingSecret": "db", "existingSecretKeys": {"password": "pw"},
        },
    })
}

#[test]
fn the_connection_to_the_server_of_the_release_is_encrypted_where_it_has_a_certificate() {
    let own = json!({"tls": {"existingSecret": "mine"}, "auth": {"existingSecret": "passwords"}});
    for (mariadb, certificate, authority) in [
        (
            json!({}),
            &[
                "opennebula-mariadb/tls.crt=tls.crt",
                "opennebula-mariadb/tls.key=tls.key",
            ][..],
            Some("opennebula-mariadb/tls.crt=ca.crt"),
        ),
        (
            own,
            &["mine/tls.crt=tls.crt", "mine/tls.key=tls.key"],
            Some("mine/ca.crt=ca.crt"),
        ),
        (
            json!({"auth": {"existingSecret": "passwords"}}),
            &[
                "opennebula-mariadb/tls.crt=tls.crt",
                "opennebula-mariadb/tls.key=tls.key",
            ],
            Some("opennebula-mariadb/tls.crt=ca.crt"),
        ),
        // The Job may not change a Secret of the user.
        (
            json!({"auth": {"existingSecret": "opennebula-mariadb"}}),
            &[
                "opennebula-mariadb-tls/tls.crt=tls.crt",
                "opennebula-mariadb-tls/tls.key=tls.key",
            ],
            Some("opennebula-mariadb-tls/tls.crt=ca.crt"),
        ),
        (
            json!({"tls": {"enabled": false, "existingSecret": "mine"}}),
            &[],
            None,
        ),
    ] {
        let objects = render(&json!({"mariadb": mariadb}));
        let database = pod(&objects, "opennebula-mariadb");
        let has_certificate = items(&database["volumes"])
            .iter()
            .any(|volume| volume["name"] == "tls");
        assert_eq!(has_certificate, authority.is_some(), "{mariadb}");
        assert_eq!(
            database["containers"][0]["args"]
                .to_string()
                .contains("--ssl-cert="),
            has_certificate
        );
        if has_certificate {
            assert_eq!(secret_files(database, "tls"), certificate);
        }
        let files = secret_files(pod(&objects, "opennebula"), "database-secret");
        let found = files.iter().find(|file| file.ends_with("=ca.crt"));
        assert_eq!(found.map(String::as_str), authority, "{mariadb}");
        let mode = match authority {
            None => "disabled",
            // That certificate has the name of its Secret.
            Some(file) if file.starts_with("opennebula-mariadb-tls/") => "verify-ca",
            Some(_) => "verify",
        };
        assert_eq!(settings(&objects)["DB_TLS"], mode);
        // A renewed certificate is loaded.
        let containers = items(&database["containers"]).len();
        assert_eq!(
            containers,
            1 + usize::from(certificate.first() == Some(&"mine/tls.crt=tls.crt"))
        );
    }
}

/// An existing database has a volume and no such Secret yet, which must not count as the loss of that Secret.
#[test]
fn the_job_adds_a_certificate_to_the_passwords_of_the_user() {
    let objects = render(&json!({"mariadb": {"auth": {"existingSecret": "passwords"}}}));
    let job = crate::of_kind(&objects, "Job").find(|job| job.name().starts_with("opennebula-secrets"));
    let container = job.unwrap().pod().unwrap()["containers"][0].to_string();
    assert!(
        container.contains("--key=opennebula-mariadb/tls.crt=tls-certificate"),
        "{container}"
    );
    for absent in [
        "--key=opennebula-mariadb/password",
        "opennebula-mariadb=persistentvolumeclaims/",
    ] {
        assert!(!container.contains(absent), "{container}");
    }
}
