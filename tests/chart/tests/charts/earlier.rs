//! The values of the chart 0.2.6: renamed ones are refused with the new name. `fields/settings.yaml` has those of its README,
//! which work unchanged.

use chart_tests::object::items;
use serde_json::json;

use crate::{refuses, yaml};

#[test]
fn a_renamed_value_is_refused_with_its_new_name() {
    let renamed = yaml("charts/opennebula/renamed.yaml");
    assert!(items(&renamed).len() >= 7, "{renamed}");
    for entry in items(&renamed) {
        let old = entry["old"].as_str().unwrap();
        let values = old
            .rsplit('.')
            .fold(json!("of-before"), |inner, name| json!({name: inner}));
        refuses(
            &values,
            &[old, entry["new"].as_str().or(entry["why"].as_str()).unwrap()],
        );
    }
}
