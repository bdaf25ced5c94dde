//! The front-end has exactly one database: the dependency's, an external one, or one of mariadb-operator.

use chart_tests::object::{Object, items};
use serde_json::{Value, json};

use crate::{environment, find, front_end, named, names, pod, render, secrets, settings};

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

fn server(objects: &[Object]) -> &Value {
    &pod(objects, "opennebula-mariadb")["containers"][0]
}

#[test]
fn the_front_end_connects_to_an_external_server() {
    let objects = render(&external());
    assert!(
        !names(&objects).iter().any(|name| name.contains("mariadb")),
        "{:?}",
        names(&objects)
    );
    let settings = settings(&objects);
    for (name, value) in [
        ("DB_HOST", "db.example.org"),
        ("DB_PORT", "3307"),
        ("DB_NAME", "one"),
        ("DB_USER", "nebula"),
    ] {
        assert_eq!(settings[name], value, "{name}");
    }
    let files = secrets::files(pod(&objects, "opennebula"), "database-secret");
    assert_eq!(files, ["db/pw=password"]);
    assert!(settings["DB_TLS"].is_null());
}

#[test]
fn the_connection_to_an_external_server_is_encrypted_with_certificates_of_the_user() {
    let mut values = external();
    values["externalDatabase"]["tls"] = json!({
        "mode": "verify", "caSecret": "company", "caSecretKeys": {"certificate": "root.pem"}, "clientSecret": "nebula-tls",
    });
    // The pod that takes a dump before an upgrade needs the same files.
    values["upgrade"] = json!({"rehearse": true});
    let objects = render(&values);
    assert_eq!(settings(&objects)["DB_TLS"], "verify");
    let files = [
        ("DB_TLS_CA_FILE", "/run/secrets/database/ca.crt"),
        ("DB_TLS_CERT_FILE", "/run/secrets/database/tls.crt"),
        ("DB_TLS_KEY_FILE", "/run/secrets/database/tls.key"),
    ];
    let rehearsal = find(&objects, "Job", "opennebula-rehearsal")
        .at("/spec/template/spec")
        .clone();
    for pod in [pod(&objects, "opennebula"), &rehearsal] {
        let files = secrets::files(pod, "database-secret");
        assert_eq!(
            files,
            [
                "company/root.pem=ca.crt",
                "db/pw=password",
                "nebula-tls/tls.crt=tls.crt",
                "nebula-tls/tls.key=tls.key"
            ]
        );
    }
    for container in [front_end(&objects), named(&rehearsal["initContainers"], "dump")] {
        let environment = environment(container);
        for file in &files {
            assert!(environment.contains(file), "{file:?} is not in {environment:?}");
        }
    }
}

#[test]
fn the_server_has_the_options_that_opennebula_needs_and_those_of_the_user() {
    let objects = render(&json!({"mariadb": {"options": {
        "innodb-buffer-pool-size": 1_073_741_824, "max-connections": 400, "skip-name-resolve": null,
    }}}));
    let arguments = items(&server(&objects)["args"]);
    for expected in [
        "--transaction-isolation=READ-COMMITTED",
        "--character-set-server=utf8mb4",
        "--max-connections=400",
        "--innodb-buffer-pool-size=1073741824",
    ] {
        assert!(
            arguments.contains(&json!(expected)),
            "{expected} is not in {arguments:?}"
        );
    }
    assert!(
        !server(&objects)["args"].to_string().contains("skip-name-resolve"),
        "{arguments:?}"
    );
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
        // The Job may not change this Secret.
        (json!({"auth": {"existingSecret": "passwords"}}), &[], None),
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
            server(&objects)["args"].to_string().contains("--ssl-cert="),
            has_certificate
        );
        if has_certificate {
            assert_eq!(secrets::files(database, "tls"), certificate);
        }
        let files = secrets::files(pod(&objects, "opennebula"), "database-secret");
        let found = files.iter().find(|file| file.ends_with("=ca.crt"));
        assert_eq!(found.map(String::as_str), authority, "{mariadb}");
        assert_eq!(settings(&objects)["DB_TLS"] == "verify", authority.is_some());
        // A renewed certificate is loaded.
        let containers = items(&database["containers"]).len();
        assert_eq!(
            containers,
            1 + usize::from(certificate.first() == Some(&"mine/tls.crt=tls.crt"))
        );
    }
}

#[test]
fn mariadb_operator_runs_a_galera_cluster_with_secrets_of_the_job() {
    let objects = render(&json!({"mariadb": {"enabled": false}, "mariadbOperator": {
        "enabled": true, "backup": {"enabled": true}, "storage": {"size": "20Gi", "storageClass": "fast"},
    }}));
    let server = find(&objects, "MariaDB", "opennebula-db");
    assert_eq!(server.text("/apiVersion"), "k8s.mariadb.com/v1alpha1");
    assert_eq!(server.at("/spec/replicas"), 3);
    assert_eq!(server.at("/spec/galera/enabled"), true);
    let storage = json!({"size": "20Gi", "storageClassName": "fast"});
    assert_eq!(server.at("/spec/storage"), &storage);
    let options = server.text("/spec/myCnf");
    assert!(
        options.contains("transaction-isolation=READ-COMMITTED\n"),
        "{options}"
    );
    // Galera supports writes to several servers, OpenNebula does not.
    assert_eq!(settings(&objects)["DB_HOST"], "opennebula-db-primary");
    let key = |key| json!({"name": "opennebula-db", "key": key});
    assert_eq!(server.at("/spec/rootPasswordSecretKeyRef"), &key("root-password"));
    assert!(server.at("/spec/username").is_null() && server.at("/spec/database").is_null());
    let [database, user, grant] =
        ["Database", "User", "Grant"].map(|kind| find(&objects, kind, "opennebula-db"));
    assert_eq!(user.at("/spec/passwordSecretKeyRef"), &key("password"));
    assert!(user.at("/spec/maxUserConnections").as_u64() >= Some(200));
    assert_eq!(database.text("/spec/characterSet"), "utf8mb4");
    assert_eq!(grant.at("/spec/username"), user.at("/spec/name"));
    assert_eq!(grant.at("/spec/database"), database.at("/spec/name"));
    for object in [database, user, grant] {
        assert_eq!(object.text("/spec/cleanupPolicy"), "Skip");
    }
    let role = find(&objects, "Role", "opennebula-secrets").at("/rules/1/resourceNames");
    assert!(items(role).contains(&json!("opennebula-db")), "{role}");
    let files = secrets::files(pod(&objects, "opennebula"), "database-secret");
    assert_eq!(
        files,
        [
            "opennebula-db/password=password",
            "opennebula-db-ca-bundle/ca.crt=ca.crt"
        ]
    );
    assert_eq!(settings(&objects)["DB_TLS"], "verify");
    let backup = find(&objects, "Backup", "opennebula-db");
    assert_eq!(backup.text("/spec/mariaDbRef/name"), "opennebula-db");
    assert_eq!(
        backup.text("/spec/storage/persistentVolumeClaim/storageClassName"),
        "fast"
    );
    let names = names(&objects);
    assert!(
        !names.iter().any(|name| name.contains("opennebula-mariadb")),
        "{names:?}"
    );
}
