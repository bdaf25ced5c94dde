//! A value with which a release has run never blocks its upgrade. The tables of `validation` have the single values.

use std::fs;
use std::path::Path;
use std::process::Command;

use chart_tests::helm;
use serde_json::json;

use crate::api_server::{GATEWAY_API, K3S, refusals};
use crate::{HELMS, RELEASE, find, named, render, settings, warnings, yaml};

/// `released` has the files of `examples` and of the chart's `ci`, each under the first release that had its values.
#[test]
fn the_values_of_all_releases_render_as_in_argo_cd_on_k3s() {
    let chart = crate::released_chart();
    let template = [
        "template",
        RELEASE,
        chart.to_str().unwrap(),
        "--kube-version",
        K3S,
    ];
    // Helm 3.19 drops the suffix of the version.
    let helm = HELMS.iter().max_by_key(|helm| helm.version()).unwrap();
    for release in fs::read_dir(helm::repository().join("tests/chart/released")).unwrap() {
        for file in fs::read_dir(release.unwrap().path()).unwrap() {
            let path = file.unwrap().path();
            if let Err(error) = helm.with_values(&template, &yaml(&path)) {
                panic!("{}: {error}", path.display());
            }
        }
    }
}

#[test]
fn a_doubtful_value_is_refused_only_where_it_is_certain_to_be_new() {
    let front_end = |annotations| {
        vec![json!({
            "apiVersion": "apps/v1", "kind": "StatefulSet",
            "metadata": {"name": RELEASE, "annotations": annotations},
            "spec": {"template": {"spec": {}}},
        })]
    };
    let values = json!({"resources": {"requests": {"memory": "512m"}}});
    for (installed, is_refused) in [
        (Vec::new(), true),
        (front_end(json!({"checksum/release": "a"})), true),
        (
            front_end(json!({"checksum/release": "a", "opennebula-warnings": "b"})),
            false,
        ),
        (front_end(json!({})), false),
    ] {
        for refusal in refusals(&installed, &values) {
            let has_advice = refusal.as_ref().map(|text| text.contains("512Mi"));
            assert_eq!(
                has_advice,
                is_refused.then_some(true),
                "{installed:?}: {refusal:?}"
            );
        }
    }
}

#[test]
fn a_cloud_is_installed_again_with_its_doubtful_values() {
    let claim = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "kept"}});
    let restore = json!({"backup": {"repository": "s3:x", "existingSecret": "restic"}, "restore": {"snapshot": "latest"}});
    for (installed, mut values) in [
        (vec![claim], json!({"persistence": {"existingClaim": "kept"}})),
        (Vec::new(), restore),
    ] {
        values["resources"] = json!({"requests": {"memory": "512m"}});
        for refusal in refusals(&installed, &values) {
            assert_eq!(refusal, None, "{values}");
        }
    }
}

#[test]
fn only_a_password_with_which_no_release_could_log_in_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("password");
    // The test has no onepod, so a password that passes lets the script fail at its call.
    for (password, words) in [
        ("\u{feff}secret", "/usr/local/bin/onepod"),
        ("secret\r\n", "carriage return"),
    ] {
        fs::write(&file, password).unwrap();
        let mut script = preflight(folder.path());
        script
            .env("PREFLIGHT_MARIADB_SOURCE", "db")
            .env("DB_PASSWORD_FILE", &file);
        let error = format!("{:#}", support::process::run(&mut script).unwrap_err());
        assert!(error.contains(words), "{error}");
    }
}

fn preflight(folder: &Path) -> Command {
    let mut script = Command::new("sh");
    script
        .arg(helm::opennebula().join("files/preflight.sh"))
        .env("PREFLIGHT", folder);
    script
}

#[test]
fn the_preflight_gets_the_warnings() {
    let objects = render(&json!({"resources": {"requests": {"cpu": "0"}}}));
    let job = find(&objects, "Job", "opennebula-preflight").pod().unwrap();
    assert_eq!(
        named(&job["containers"][0]["env"], "PREFLIGHT_WARNINGS")["value"],
        warnings(&objects)
    );
}

#[test]
fn an_operator_without_tls_stays_reachable() {
    let values = |mode| json!({"mariadb": {"enabled": false}, "mariadbOperator": {"enabled": true, "tls": {"mode": mode}, "spec": {"tls": {"enabled": false}}}});
    assert_eq!(
        settings(&render(&values("verify"))),
        settings(&render(&values("disabled")))
    );
}

#[test]
fn the_preflight_refuses_port_22_of_k3s_before_a_first_installation() {
    let folder = tempfile::tempdir().unwrap();
    let mut script = preflight(folder.path());
    script.env("PREFLIGHT_TAKES_PORT_22", "yes");
    let error = support::process::run(&mut script).unwrap_err();
    assert!(format!("{error:#}").contains("sshPort=2222"), "{error:#}");
}

#[test]
fn only_a_new_ingress_or_route_must_choose_tls() {
    let ingress = |spec| json!({"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": RELEASE}, "spec": spec});
    let route =
        json!({"apiVersion": GATEWAY_API, "kind": "HTTPRoute", "metadata": {"name": "opennebula-api"}});
    let claim = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "kept"}});
    let with_parent = |parent| json!({"route": {"api": {"enabled": true, "parentRefs": [parent]}}});
    let unchosen = json!({"ingress": {"enabled": true}});
    let kept = json!({"ingress": {"enabled": true}, "persistence": {"existingClaim": "kept"}});
    for (installed, values, advice) in [
        (None, unchosen.clone(), Some("ingress.tls.enabled is not set")),
        (
            None,
            json!({"ingress": {"enabled": true, "tls": {"enabled": false}}}),
            None,
        ),
        (Some(ingress(json!({}))), unchosen.clone(), None),
        (
            Some(ingress(json!({"tls": [{}]}))),
            unchosen,
            Some("ingress.tls.enabled is not set"),
        ),
        (Some(claim), kept, None),
        (None, with_parent(json!({"name": "g"})), Some("sectionName")),
        (
            None,
            with_parent(json!({"name": "g", "sectionName": "https"})),
            None,
        ),
        (Some(route), with_parent(json!({"name": "g"})), None),
    ] {
        for refusal in refusals(installed.as_slice(), &values) {
            let has_advice = refusal
                .as_ref()
                .map(|text| advice.is_some_and(|words| text.contains(words)));
            assert_eq!(
                has_advice,
                advice.map(|_| true),
                "{installed:?}, {values}: {refusal:?}"
            );
        }
    }
}

/// Argo CD renders without the cluster.
#[test]
fn the_preflight_refuses_an_ingress_without_a_choice_before_a_first_installation() {
    const VARIABLE: &str = "PREFLIGHT_UNCHOSEN_TLS";
    let objects = render(&json!({"ingress": {"enabled": true}}));
    let job = find(&objects, "Job", "opennebula-preflight").pod().unwrap();
    let message = named(&job["containers"][0]["env"], VARIABLE)["value"]
        .as_str()
        .unwrap();
    let folder = tempfile::tempdir().unwrap();
    // The test has no onepod, so the script fails at its call if it refuses nothing before.
    let failure = || {
        let result = support::process::run(preflight(folder.path()).env(VARIABLE, message));
        format!("{:#}", result.unwrap_err())
    };
    assert!(failure().contains("confirm plain HTTP"), "{}", failure());
    fs::write(folder.path().join("installed"), "").unwrap();
    assert!(failure().contains("/usr/local/bin/onepod"), "{}", failure());
}
