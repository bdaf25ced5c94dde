//! The Jobs that read the repository of the backups, and requests to restore.

use chart_tests::object::{Object, items};
use serde_json::{Value, json};

use crate::api_server::refusals;
use crate::{find, front_end, named, of_kind, render, settings, try_find};

/// Values with a repository in S3 and a request to restore, and these.
fn values(more: &Value) -> Value {
    let mut values = json!({
        "backup": {"repository": "s3:https://s3.example.org/one", "existingSecret": "keys"},
        "restore": {"snapshot": "latest"},
        "upgrade": {"rehearse": true},
    });
    let more = more.as_object().unwrap().clone();
    values.as_object_mut().unwrap().extend(more);
    values
}

/// The pod templates of the Secrets Job, the drill and the rehearsal.
fn readers(objects: &[Object]) -> [&Value; 3] {
    let secrets = of_kind(objects, "Job").find(|job| job.name().contains("-secrets-"));
    [
        secrets.unwrap().at("/spec/template"),
        find(objects, "CronJob", "opennebula-drill").at("/spec/jobTemplate/spec/template"),
        find(objects, "Job", "opennebula-rehearsal").at("/spec/template"),
    ]
}

#[test]
fn jobs_have_the_identity_and_environment_of_the_front_end() {
    let role = json!({"eks.amazonaws.com/role-arn": "arn:aws:iam::1:role/one"});
    let objects = render(&values(&json!({
        "serviceAccount": {"annotations": role},
        "podLabels": {"azure.workload.identity/use": "true", "team": "cloud"},
        "hostAliases": [{"ip": "192.0.2.1", "hostnames": ["s3.example.org"]}],
        "extraEnv": [{"name": "AWS_REGION", "value": "eu-south-2"}, {"name": "DB_NAME", "value": "other"}],
        "extraEnvFrom": [{"secretRef": {"name": "more"}}],
        "extraVolumes": [{"name": "token", "secret": {"secretName": "token"}}, {"name": "nfs", "nfs": {"server": "a", "path": "/"}}],
        "extraVolumeMounts": [{"name": "token", "mountPath": "/token"}, {"name": "nfs", "mountPath": "/nfs"}],
    })));
    for pod in readers(&objects) {
        let labels = &pod["metadata"]["labels"];
        let spec = &pod["spec"];
        assert!(labels["azure.workload.identity/use"] == "true", "{labels}");
        assert!(labels["team"].is_null(), "{labels}");
        let account = find(
            &objects,
            "ServiceAccount",
            spec["serviceAccountName"].as_str().unwrap(),
        );
        assert_eq!(
            account.at("/metadata/annotations")["eks.amazonaws.com/role-arn"],
            role["eks.amazonaws.com/role-arn"]
        );
        assert_eq!(spec["hostAliases"][0]["ip"], "192.0.2.1");
        let container = &spec["containers"][0];
        assert_eq!(
            named(&container["env"], "FRONT_END_AWS_REGION")["value"],
            "eu-south-2"
        );
        assert!(
            items(&container["env"])
                .iter()
                .all(|variable| variable["name"] != "DB_NAME")
        );
        assert_eq!(
            container["envFrom"],
            json!([{"prefix": "FRONT_END_", "secretRef": {"name": "more", "optional": true}}])
        );
        assert_eq!(
            named(&container["volumeMounts"], "front-end-token")["mountPath"],
            "/token"
        );
        assert_eq!(
            named(&spec["volumes"], "front-end-token")["secret"]["optional"],
            true
        );
        assert!(
            items(&spec["volumes"])
                .iter()
                .all(|volume| volume["nfs"].is_null())
        );
    }
    let objects = render(&values(
        &json!({"serviceAccount": {"create": false, "name": "mine"}}),
    ));
    for pod in readers(&objects) {
        assert_eq!(pod["spec"]["serviceAccountName"], "mine");
    }
    assert_eq!(
        find(&objects, "RoleBinding", "opennebula-secrets").at("/subjects/0/name"),
        "mine"
    );
}

/// Only the rules for the database and for the front-end's own API are missing.
#[test]
fn jobs_reach_an_address_in_a_secret_by_every_rule_of_the_front_end() {
    let objects = render(&values(&json!({
        "backup": {"existingSecret": "keys", "existingSecretKeys": {"repository": "address"}},
        "networkPolicy": {"extraEgress": [{"ports": [{"port": 3900, "protocol": "TCP"}]}]},
    })));
    let rules = |name| items(find(&objects, "NetworkPolicy", name).at("/spec/egress"));
    for name in ["opennebula-secrets", "opennebula-drill", "opennebula-rehearsal"] {
        let missing: Vec<_> = rules("opennebula")
            .iter()
            .filter(|rule| !rules(name).contains(rule))
            .collect();
        assert!(
            missing
                .iter()
                .map(|rule| &rule["ports"][0]["port"])
                .eq([3306, 2633].map(Value::from).iter()),
            "{name}: {missing:?}"
        );
    }
}

#[test]
fn two_front_ends_restore_and_the_drill_has_their_mounts() {
    let objects = render(&values(&json!({
        "replicas": 2,
        "persistence": {"shared": {"enabled": true}},
        "restore": {"snapshot": "latest", "clone": true, "startEmpty": true},
    })));
    let container = front_end(&objects);
    assert_eq!(named(&container["env"], "ONEPOD_RESTORE_CLONE")["value"], "yes");
    assert_eq!(settings(&objects)["ONEPOD_START_EMPTY"], "true");
    let shared = |container: &Value| -> Vec<Value> {
        let mounts = items(&container["volumeMounts"])
            .iter()
            .filter(|mount| mount["name"] == "shared-data");
        mounts.cloned().collect()
    };
    assert_eq!(shared(container).len(), 5);
    assert_eq!(
        shared(&readers(&objects)[1]["spec"]["containers"][0]),
        shared(container)
    );
}

/// The Job replaces the keys of a cloud that is overwritten, and the front-end overwrites only the database with that name.
#[test]
fn the_job_may_overwrite_only_what_the_front_end_may() {
    for (name, is_permitted) in [("opennebula", true), ("opennebual", false)] {
        let objects = render(&values(
            &json!({"restore": {"snapshot": "latest", "overwrite": name}}),
        ));
        let has = |container: &Value| {
            items(&container["env"])
                .iter()
                .any(|variable| variable["name"] == "ONEPOD_RESTORE_OVERWRITE")
        };
        assert!(has(front_end(&objects)), "{name}");
        assert_eq!(
            has(&readers(&objects)[0]["spec"]["containers"][0]),
            is_permitted,
            "{name}"
        );
    }
}

#[test]
fn a_request_is_checked_although_all_secrets_are_the_users() {
    let objects = render(&values(&json!({
        "opennebula": {"existingSecret": "mine"},
        "mariadb": {"auth": {"existingSecret": "database"}, "tls": {"existingSecret": "database"}},
    })));
    let job = &readers(&objects)[0]["spec"]["containers"][0];
    assert_eq!(named(&job["env"], "ONEPOD_RESTORE_SNAPSHOT")["value"], "latest");
    assert!(of_kind(&objects, "Role").all(|role| role.name() != "opennebula-secrets"));
}

#[test]
fn a_restore_uses_the_generated_password_if_the_release_has_one() {
    let values = values(&json!({"backup": {"repository": "s3:https://s3.example.org/one"}}));
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "opennebula-backup"}});
    for refusal in refusals(&[secret], &values) {
        assert_eq!(refusal, None);
    }
    for refusal in refusals(&[], &values) {
        assert!(refusal.unwrap().contains("there is no Secret opennebula-backup"));
    }
    // Argo CD does not show the Secret to the chart.
    assert!(
        readers(&render(&values))[0]
            .to_string()
            .contains("opennebula-backup")
    );
}

#[test]
fn a_release_has_a_claim_for_backups_unless_its_pod_would_wait_for_it() {
    let own_secrets = json!({
        "jobs": {"rbac": false},
        "opennebula": {"existingSecret": "mine"},
        "mariadb": {"auth": {"existingSecret": "mine"}, "tls": {"enabled": false}},
    });
    let own_claim = json!({"existingClaim": "mine"});
    for (values, expected) in [
        (json!({}), true),
        (json!({"jobs": {"rbac": false}}), true),
        (own_secrets, false),
        (json!({"backup": {"inCluster": {"enabled": false}}}), false),
        (
            json!({"backup": {"repository": "s3:x", "existingSecret": "mine"}}),
            false,
        ),
        (json!({"persistence": {"enabled": false}}), false),
        (json!({"persistence": {"storageClass": "-"}}), false),
        (json!({"persistence": own_claim}), false),
        (
            json!({"persistence": own_claim, "backup": {"inCluster": {"storageClass": "slow"}}}),
            true,
        ),
    ] {
        let objects = render(&values);
        let claim = try_find(&objects, "PersistentVolumeClaim", "opennebula-local-backup");
        assert_eq!(claim.is_some(), expected, "{values}");
    }
}

#[test]
fn a_rehearsal_does_not_wait_for_the_claim_that_its_upgrade_creates() {
    let objects = render(&json!({"upgrade": {"rehearse": true}}));
    let pod = find(&objects, "Job", "opennebula-rehearsal").at("/spec/template");
    assert!(!pod.to_string().contains("opennebula-local-backup"), "{pod}");
}

#[test]
fn a_remote_repository_gets_no_password_that_is_lost_with_the_cluster() {
    let secret = |name: &str| json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}});
    let values = json!({"backup": {"repository": "s3:https://s3.example.org/one"}});
    for (installed, is_refused) in [("other", true), ("opennebula-backup", false)] {
        for refusal in refusals(&[secret(installed)], &values) {
            let has_advice = refusal
                .as_ref()
                .map(|text| text.contains("backup.existingSecret is empty"));
            assert_eq!(has_advice, is_refused.then_some(true), "{installed}: {refusal:?}");
        }
    }
}
