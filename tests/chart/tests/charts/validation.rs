//! Values that Kubernetes, containerd or oned would refuse later, or that would not work: the chart refuses them, or warns if a release
//! can have run with them.

use chart_tests::helm::Error;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{HELMS, refuses, render, warnings};

#[derive(Deserialize)]
struct Case {
    values: Value,
    /// Parts of the message, which names the value and says what to do. Without this field the chart must accept the values.
    refused: Option<Vec<String>>,
    /// Parts of the warning about accepted values.
    #[serde(default)]
    warned: Vec<String>,
}

fn check(table: &str) {
    cases::check(table, |case: Case| {
        if let Some(words) = case.refused {
            refuses(&case.values, &words);
            return;
        }
        let warnings = warnings(&render(&case.values));
        assert_eq!(warnings.is_empty(), case.warned.is_empty(), "{warnings}");
        for word in case.warned {
            assert!(warnings.contains(&word), "{word:?} is not in: {warnings}");
        }
    });
}

#[test]
fn invalid_names_and_types_are_refused() {
    check(include_str!("validation/schema.yaml"));
}

#[test]
fn invalid_settings_are_refused() {
    check(include_str!("validation/settings.yaml"));
}

#[test]
fn invalid_values_of_pods_are_refused() {
    check(include_str!("validation/pods.yaml"));
}

#[test]
fn invalid_ports_and_addresses_are_refused() {
    check(include_str!("validation/network.yaml"));
}

#[test]
fn invalid_databases_are_refused() {
    check(include_str!("validation/database.yaml"));
}

#[test]
fn invalid_credentials_are_refused() {
    check(include_str!("validation/credentials.yaml"));
}

#[test]
fn invalid_ingresses_and_routes_are_refused() {
    check(include_str!("validation/ingress.yaml"));
}

#[test]
fn a_release_name_that_no_service_can_have_is_refused() {
    for release in ["1st", "my.cloud"] {
        let expected = format!("{release}-opennebula or {release}-mariadb is not a valid Service name");
        for helm in &*HELMS {
            let answer = helm.template(&crate::released_chart(), release, &json!({}));
            assert!(
                matches!(&answer, Err(Error::Refused(message)) if message.contains(&expected)),
                "{}: {answer:?}",
                helm.version()
            );
        }
    }
}
