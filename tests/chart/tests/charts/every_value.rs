//! Changes every value of both charts in turn. The preflight must refuse exactly those changes that lose data of the installed cloud.
//!
//! The changes come from the schemas (`changes`), so a new value is covered at once. What a change loses is read from the manifests
//! (`places`), without the preflight's code.

mod batch;
mod changes;
mod places;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use chart_tests::helm::Error;
use chart_tests::object::Object;
use onepod_kubernetes::preflight::endangered_data;
use serde_json::{Value, json};

use self::batch::Rendered;
use self::changes::merged;
use crate::{HELMS, RELEASE, cache, database, manifests_of_one_helm, objects, of_kind, try_find};

#[test]
fn with_backups_and_claims_that_helm_deletes() {
    let values = json!({
        "persistence": {"retain": false},
        "mariadb": {"persistence": {"retain": false}},
        "backup": {"repository": "rest:https://backups.example.org/"},
    });
    check(
        &values,
        &[
            r#"mariadb.persistence.existingClaim="opennebula-mariadb-data""#,
            r#"mariadb.persistence.existingClaim="other""#,
            r#"fullnameOverride="other""#,
            "persistence.enabled=false",
        ],
    );
}

#[test]
fn with_an_external_database_and_the_secrets_of_the_user() {
    let secrets = json!({"opennebula": {"existingSecret": "keys"}, "ssh": {"existingSecret": "ssh"}});
    check(
        &merged(&database::external(), &secrets),
        &["externalDatabase.port=3308", r#"opennebula.existingSecret="""#],
    );
}

#[test]
fn with_shared_volumes() {
    let values = json!({
        "replicas": 2,
        "persistence": {"retain": false, "shared": {"enabled": true}},
        "opennebula": {"adminPassword": "from-the-values"},
    });
    check(
        &values,
        &[
            r#"persistence.shared.existingClaim="other""#,
            r#"opennebula.adminPassword="""#,
        ],
    );
}

#[test]
fn with_the_operator() {
    let values = json!({"mariadb": {"enabled": false}, "mariadbOperator": {"enabled": true}});
    check(&values, &[r#"mariadbOperator.database="other""#]);
}

/// `known` are changes that must be among the refused ones. They show that the test itself sees a loss.
fn check(values: &Value, known: &[&str]) {
    let manifests = objects(&manifests_of_one_helm(values));
    let changes = changes::all(values, &manifests);
    let (installed, upgrades) = batch::render(values, &changes);
    for object in of_kind(&manifests, "StatefulSet").chain(of_kind(&manifests, "PersistentVolumeClaim")) {
        let found = try_find(&installed.workload, object.kind(), object.name());
        assert_eq!(
            found.map(|found| found.at("/spec")),
            Some(object.at("/spec")),
            "_workload.tpl must have {}",
            object.name()
        );
    }
    assert_eq!(refusals(&manifests, &installed, &installed), [""; 0]);

    let mut refused = Vec::new();
    let mut failures = Vec::new();
    for (change, new) in changes.iter().zip(&upgrades) {
        let Some(new) = new else { continue };
        let losses = places::losses(&installed, new);
        let refusals = refusals(&manifests, &installed, new);
        if !refusals.is_empty() {
            refused.push(change.name.as_str());
        }
        if losses.is_empty() != refusals.is_empty() && is_valid(&merged(values, &change.values)) {
            failures.push(format!(
                "{} loses {losses:?}, and the preflight says {refusals:?}",
                change.name
            ));
        }
    }
    let missed = known.iter().filter(|name| !refused.contains(name));
    failures.extend(missed.map(|name| format!("{name} was not refused")));
    assert!(failures.is_empty(), "with {values}:\n{}", failures.join("\n"));
}

/// Whether the chart's checks let these values reach the preflight.
fn is_valid(values: &Value) -> bool {
    !matches!(
        cache::template(HELMS.last().unwrap(), RELEASE, values),
        Err(Error::Refused(_))
    )
}

fn refusals(manifests: &[Object], installed: &Rendered, new: &Rendered) -> Vec<String> {
    let mut files = new
        .preflight
        .iter()
        .map(|object| object.text("/data/release.json"));
    let Some(release) = files.find(|file| !file.is_empty()) else {
        return Vec::new();
    };
    endangered_data(release, &namespace(manifests, installed, new))
        .unwrap_or_else(|error| panic!("{error}: {release}"))
}

/// What the preflight's Job finds beside a running cloud.
fn namespace(manifests: &[Object], installed: &Rendered, new: &Rendered) -> Vec<Value> {
    let lasting = manifests
        .iter()
        .filter(|object| object.at("/metadata/annotations/helm.sh~1hook").is_null());
    let mut found: Vec<Value> = lasting.map(applied).collect();
    found.extend(new.preflight.iter().map(|object| object.value().clone()));
    // The user has created the keys that the new values name, each with a value of its own.
    let of_user = places::keys(new)
        .into_values()
        .filter(|key| !new.generates(key) && !new.has("Secret", &key.secret));
    let mut secrets = json!({});
    for key in places::keys(installed).into_values().chain(of_user) {
        if !installed.has("Secret", &key.secret) {
            secrets[&key.secret][&key.name] = json!(STANDARD.encode(format!("{}/{}", key.secret, key.name)));
        }
    }
    let secret = |(name, data)| json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "data": data});
    found.extend(secrets.as_object().unwrap().iter().map(secret));
    found
}

fn applied(manifest: &Object) -> Value {
    let mut object = manifest.value().clone();
    object["metadata"]["annotations"]["meta.helm.sh/release-name"] = json!(RELEASE);
    let replicas = manifest.at("/spec/replicas");
    match manifest.kind() {
        "PersistentVolumeClaim" => object["status"] = json!({"phase": "Bound"}),
        "StatefulSet" => object["status"] = json!({"replicas": replicas, "readyReplicas": replicas}),
        _ => {}
    }
    object
}
