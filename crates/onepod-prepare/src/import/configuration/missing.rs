//! The changes of the old configuration that the operator's values do not have yet.
//!
//! A setting to which the values give anything counts as settled, because the operator has then decided about it.

use onepod_settings::overrides::Operation;
use onepod_settings::vendor::Grammar;
use onepod_settings::{Overrides, Settings};
use serde_json::{Value, json};

use super::Changes;
use crate::import::{Finding, Topic};

impl Changes {
    /// `given` are the operator's values, from which the chart has made `settings`.
    pub(in crate::import) fn missing(&self, given: &Value, settings: &Settings) -> Option<Finding> {
        let mut values = Value::Null;
        let mut names = Vec::new();
        for (section, entries) in &self.sections {
            for (name, value) in entries {
                if !is_settled(section, name, value, settings.overrides()) {
                    values["config"][section][name] = value.clone();
                    names.push(name.clone());
                }
            }
        }
        for (path, content) in &self.files {
            let path = format!("/etc/one/{path}");
            if given["files"][&path].is_null() {
                values["files"][&path] = json!({"content": content});
                names.push(path);
            }
        }
        for text in &self.chart_values {
            let groups: Value = serde_saphyr::from_str(text).unwrap_or_default();
            for (group, entries) in groups.as_object().into_iter().flatten() {
                for (name, value) in entries.as_object().into_iter().flatten() {
                    if given[group][name].is_null() {
                        values[group][name] = value.clone();
                        names.push(format!("{group}.{name}"));
                    }
                }
            }
        }
        let text = format!(
            "Your values lack what was changed in the old /etc/one: {}.",
            names.join(", ")
        );
        (!names.is_empty()).then(|| Finding::blocking(Topic::Settings, text).with_values(values))
    }
}

fn is_settled(section: &str, name: &str, value: &Value, present: &Overrides) -> bool {
    let Ok(wanted) = Overrides::parse(&json!({section: {name: value}}).to_string()) else {
        return false;
    };
    let [wanted, present] =
        [&wanted, present].map(|all| all.section(section).map_or(&[][..], |one| &one.values));
    wanted.iter().all(|wanted| {
        let mut same_place = present.iter().filter(|given| given.place == wanted.place);
        same_place.any(|given| {
            let entries = given.texts(Grammar::Attributes);
            let has_all = || {
                wanted
                    .texts(Grammar::Attributes)
                    .iter()
                    .all(|entry| entries.contains(entry))
            };
            given.operation == Operation::Set || (given.operation == wanted.operation && has_all())
        })
    })
}

#[test]
fn a_setting_is_settled_in_any_spelling_and_a_list_by_all_its_entries() {
    let present = Overrides::parse("oned: {LOG: {DEBUG_LEVEL: 5}, VM_RESTRICTED_ATTR+: [A, B]}").unwrap();
    let is = |name, value| is_settled("oned", name, &value, &present);
    assert!(is("LOG/DEBUG_LEVEL", json!("2")));
    assert!(is("VM_RESTRICTED_ATTR+", json!(["B"])));
    assert!(!is("VM_RESTRICTED_ATTR+", json!(["B", "C"])));
    assert!(!is("MAC_PREFIX", json!("02:42")));
}
