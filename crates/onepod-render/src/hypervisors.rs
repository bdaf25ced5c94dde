//! Removes the drivers that `OPENNEBULA_HYPERVISOR_DRIVERS` does not select. Each is a Ruby process of oned, and one of monitord.

use oned_conf::{Content, Document};
use onepod_settings::Settings;
use onepod_settings::overrides::{Operation, Override};
use onepod_settings::vendor::{File, keys};

use super::{Edit, Problem};

const SETTING: &str = "OPENNEBULA_HYPERVISOR_DRIVERS";

/// The removal for a file, of which this is the text.
pub(super) fn edit(file: &File, settings: &Settings, text: &str) -> Result<Option<Edit>, Problem> {
    let selected = settings.hypervisor_drivers();
    let Some(vector) = vector(file.section).filter(|_| !selected.is_empty()) else {
        return Ok(None);
    };
    let configured = configured(settings);
    let mut names = names(&Document::parse(text)?, vector);
    let is_unknown = |name: &&String| !names.contains(name) && !configured.contains(&name.as_str());
    // A driver need not have one for monitoring of the same name.
    if let Some(unknown) = selected
        .iter()
        .find(is_unknown)
        .filter(|_| file.section == "oned")
    {
        return Err(Problem::NoSuchDriver {
            setting: SETTING,
            name: unknown.clone(),
            names: names.join(", "),
        });
    }
    names.retain(|name| !selected.contains(name) && !configured.contains(&name.as_str()));
    Ok((!names.is_empty()).then(|| Edit {
        setting: SETTING.to_owned(),
        value: Override {
            operation: Operation::Remove,
            ..Override::new(&[vector], names)
        },
    }))
}

/// The name of the vectors that define drivers in a section's file.
fn vector(section: &str) -> Option<&'static str> {
    let mut keys = [keys::VM_DRIVER_NAME, keys::MONITOR_DRIVER_NAME].into_iter();
    keys.find(|key| key.file.section == section)?
        .path()
        .first()
        .copied()
}

/// The drivers that the user has values for.
fn configured(settings: &Settings) -> Vec<&str> {
    let sections = ["oned", "monitord"].map(|name| settings.overrides().section(name));
    let values = sections.into_iter().flatten().flat_map(|section| &section.values);
    values
        .filter(|one| {
            one.place
                .path
                .first()
                .is_some_and(|name| ["oned", "monitord"].map(vector).contains(&Some(name)))
        })
        .filter_map(|one| Some(one.place.selection.as_ref()?.value.as_str()))
        .collect()
}

fn names(document: &Document, vector: &str) -> Vec<String> {
    let name = |(attribute, content): (&str, Content<'_>)| match content {
        Content::Vector(keys) if attribute.eq_ignore_ascii_case(vector) => {
            let (_, name) = keys
                .into_iter()
                .find(|(key, _)| key.eq_ignore_ascii_case("NAME"))?;
            Some(name.into_owned())
        }
        _ => None,
    };
    document.attributes().filter_map(name).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::{edited, load_with};

    const ONED: &str = "LOG = [SYSTEM = file]\nDB = [BACKEND = sqlite]\nIM_MAD = [NAME = monitord]\n\
                        VM_MAD = [NAME = kvm]\nVM_MAD = [NAME = qemu]\nVM_MAD = [NAME = lxc, ARGUMENTS = x]\n";

    fn drivers(selected: &str, overrides: &str) -> Result<String, String> {
        let settings = load_with(&[("OPENNEBULA_HOSTNAME", "x"), (SETTING, selected)], overrides);
        let document = Document::parse(edited("oned", ONED, &settings)?).unwrap();
        assert_eq!(names(&document, "IM_MAD"), ["monitord"]);
        Ok(names(&document, "VM_MAD").join(" "))
    }

    #[test]
    fn selected_and_configured_drivers_stay() {
        for (selected, overrides, expected) in [
            ("", "", "kvm qemu lxc"),
            ("kvm", "", "kvm"),
            (" lxc, kvm ", "", "kvm lxc"),
            ("kvm", r#"oned: {"VM_MAD[NAME=lxc]/ARGUMENTS": z}"#, "kvm lxc"),
            ("kvm,qemu", "oned: {VM_MAD-: [qemu]}", "kvm"),
            (
                "own",
                r#"oned: {"VM_MAD[NAME=own]": {EXECUTABLE: a, TYPE: xml}}"#,
                "own",
            ),
        ] {
            assert_eq!(
                drivers(selected, overrides).as_deref(),
                Ok(expected),
                "{selected:?} with {overrides:?}"
            );
        }
    }

    #[test]
    fn an_unknown_driver_is_refused() {
        let error = drivers("kvm,KVM", "").unwrap_err();
        assert!(error.contains("\"KVM\""), "{error}");
        assert!(error.contains("kvm, qemu, lxc"), "{error}");
    }
}
