//! Mistakes with which a release has run. They get a warning, because a refusal would block the upgrade of that release.

use onepod_settings::table::nearest_of;

use super::Declaration;
use super::validate::{self, Finding};
use crate::attributes::Item;
use crate::declared::{Declared, Wanted};
use crate::overlaps::{self, Overlap};
use crate::{Kind, State, quotas};

/// Adds the warnings, and takes the invalid quotas out of the declaration.
pub(super) fn check(declaration: &mut Declaration) {
    let mut warnings = Vec::new();
    for ((kind, name), declared) in &mut declaration.objects {
        for (key, message) in of_quotas(*kind, declared) {
            // oned resets each limit that a quota does not name, so the valid rest would lift a limit.
            if quotas::is_quota(*kind, attribute_of(&key)) {
                declared.attributes.remove(attribute_of(&key));
            }
            warnings.push(format!(
                "{}.{key}: {message} (the quota is not applied)",
                kind.path(name)
            ));
            declared.invalid_quota = Some(format!("{key} {message}"));
        }
    }
    for ((kind, name), declared) in &declaration.objects {
        for reference in declared.references_in_place_of_ids() {
            if let Some((key, message)) = validate::unknown(reference, declared, declaration) {
                warnings.push(format!("{}.{key}: {message}", kind.path(name)));
            }
        }
    }
    declaration.warnings.append(&mut warnings);
    declaration.overlaps = overlaps::find(declaration, &State::default())
        .into_iter()
        .filter(|(_, overlap)| *overlap == Overlap::New)
        .map(|(problem, _)| {
            format!(
                "{}: {}. Nothing is applied if the overlap is new",
                problem.path, problem.message
            )
        })
        .collect();
}

fn attribute_of(path: &str) -> &str {
    path.split(['[', '.']).next().unwrap_or_default()
}

fn of_quotas(kind: Kind, declared: &Declared) -> Vec<Finding> {
    let mut findings = Vec::new();
    let mut add = |key: &str, message: &str| findings.push((key.to_owned(), message.to_owned()));
    for (path, text) in declared.texts() {
        let name = attribute_of(&path);
        let key = path.rsplit('.').next();
        if text.is_empty() {
            continue;
        }
        // oned would store it as an attribute like any other, and limit nothing.
        if let Some(meant) = nearest_of(name, quotas::ATTRIBUTES)
            && meant != name
            && name != path
            && quotas::is_quota(kind, meant)
        {
            add(&path, &format!("is no quota: did you mean {meant}?"));
        }
        if quotas::is_quota(kind, name) && key != Some("ID") {
            let limit = text.parse().unwrap_or(f64::NAN);
            let is_limit = limit >= 0.0 && limit.is_finite() || text == "-1" || text == "-2";
            if !is_limit || name == path {
                let message = "must be a limit such as {VMS: 4}: a number, with sizes in MiB, or -2 for none";
                add(&path, message);
            }
            if is_limit && limit.fract() > 0.0 && key.is_some_and(quotas::is_count) {
                add(&path, "must be a whole number");
            }
            if let Some(keys) = quotas::keys(name).filter(|_| name != path)
                && !keys.iter().any(|known| key == Some(known))
            {
                add(&path, &format!("must be one of ID, {}", keys.join(", ")));
            }
            if key == Some("CLUSTER_IDS") {
                add(
                    &path,
                    "cannot be declared: use `oneuser quota` or `onegroup quota`",
                );
            }
        }
    }
    for (name, wanted) in &declared.attributes {
        let Wanted::Exactly(items) = wanted else { continue };
        let needs_id = quotas::is_quota(kind, name) && name != "VM_QUOTA";
        for (index, item) in items.iter().enumerate() {
            if needs_id && matches!(item, Item::Vector(keys) if !keys.contains_key("ID")) {
                add(&format!("{name}[{index}].ID"), "must name an object");
            }
        }
    }
    findings
}
