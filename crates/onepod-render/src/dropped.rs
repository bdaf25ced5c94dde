//! Warnings about lists of the vendor's that a value replaces: which of their entries are removed.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashSet};

use oned_conf::Document;
use onepod_settings::overrides::{Operation, Override};
use onepod_settings::vendor::{File, Grammar, is_repeated};
use serde_json::Value;

use super::lists::{is_option, items};
use super::{attributes, yaml};

/// A sentence for each value that removes entries of a list in the vendor's text.
pub(super) fn warnings(file: &File, values: &[Override], text: &str) -> Vec<String> {
    let values = values.iter().filter(|one| one.operation == Operation::Set);
    let lists: Vec<(String, [Vec<String>; 2])> = if file.grammar == Grammar::Attributes {
        let Ok(document) = Document::parse(text) else {
            return Vec::new();
        };
        values.flat_map(|one| in_attributes(&document, one)).collect()
    } else {
        let Ok(content) = yaml::read(text) else {
            return Vec::new();
        };
        values.filter_map(|one| in_yaml(&content, one)).collect()
    };
    let sentence = |(place, [old, new]): (String, [Vec<String>; 2])| {
        let new: HashSet<String> = new.into_iter().collect();
        let removed: Vec<&str> = old
            .iter()
            .filter(|entry| !new.contains(*entry))
            .map(String::as_str)
            .collect();
        let verb = if removed.len() == 1 { "is" } else { "are" };
        (!removed.is_empty()).then(|| {
            format!(
                "{place} of {} is replaced (ONEPOD_CONFIG, {}): {} of its {} entries {verb} removed: {}; a name that ends with + \
                 adds entries and keeps these",
                file.name(),
                file.section,
                removed.len(),
                old.len(),
                removed.join(", ")
            )
        })
    };
    lists.into_iter().filter_map(sentence).collect()
}

/// The old and the new entries of each list in a value.
fn in_attributes(document: &Document, one: &Override) -> Vec<(String, [Vec<String>; 2])> {
    let new = one.texts(Grammar::Attributes);
    let place = one.place.to_string();
    if is_repeated(&place) {
        let old: Vec<String> = document.get_all(&place).map(Cow::into_owned).collect();
        return vec![(place, [old, new])];
    }
    let Some(old) = attributes::read(document, &one.place) else {
        return Vec::new();
    };
    let mut new = lists(&new.join(","));
    // A single word is a choice, not a list.
    let old = lists(&old).into_iter().filter(|(_, entries)| entries.len() > 1);
    old.map(|(option, old)| {
        let new = new.remove(&option).unwrap_or_default();
        let place = if option.is_empty() {
            place.clone()
        } else {
            format!("{place} ({option})")
        };
        (place, [old, new])
    })
    .collect()
}

/// The words between commas: of the whole value, `a,b, c`, or of each option in a driver's arguments, `-t 15 -d a,b -s c`.
fn lists(value: &str) -> BTreeMap<String, Vec<String>> {
    let words: Vec<&str> = value.split_ascii_whitespace().collect();
    if !words.iter().any(|word| is_option(word)) {
        return BTreeMap::from([(String::new(), items(value))]);
    }
    let pairs = words.windows(2).filter_map(|pair| match pair {
        [option, list] if is_option(option) && !is_option(list) => Some(((*option).to_owned(), items(list))),
        _ => None,
    });
    pairs.collect()
}

fn in_yaml(content: &Value, one: &Override) -> Option<(String, [Vec<String>; 2])> {
    let old = yaml::find(content, &one.place.path).filter(|old| old.is_array())?;
    let old = Override::new(&[], old.clone()).texts(Grammar::Yaml);
    Some((one.place.to_string(), [old, one.texts(Grammar::Yaml)]))
}

#[cfg(test)]
mod tests {
    use onepod_settings::Overrides;

    use super::*;

    const ONED: &str = "AUTH_MAD = [ EXECUTABLE = \"one_auth_mad\", AUTHN = \"ssh,x509,ldap,server_cipher,saml\" ]\n\
        DATASTORE_MAD = [ EXECUTABLE = \"one_datastore\", ARGUMENTS = \"-t 15 -d dummy,fs,rbd -s shared,ssh\" ]\n\
        SCHED_MAD = [ EXECUTABLE = \"one_sched\", ARGUMENTS = \"-t 15 -p rank -o one_drs\" ]\n\
        VM_RESTRICTED_ATTR = \"CONTEXT/FILES\"\nVM_RESTRICTED_ATTR = \"NIC/MAC\"\nVM_RESTRICTED_ATTR = \"RANK\"\n";

    fn of(overrides: &str, text: &str) -> Vec<String> {
        let overrides = Overrides::parse(overrides).unwrap();
        let section = ["oned", "onegate"]
            .iter()
            .find_map(|name| overrides.section(name));
        let section = section.unwrap();
        warnings(section.file, &section.values, text)
    }

    #[test]
    fn warns_of_entries_that_a_new_list_removes() {
        let overrides = "oned:\n  AUTH_MAD: {AUTHN: \"ssh,ldap,server_cipher\"}\n  VM_RESTRICTED_ATTR: [NIC/MAC, MINE]\n  \
                         DATASTORE_MAD/ARGUMENTS: \"-t 30 -d dummy,fs,linstor\"\n";
        assert_eq!(
            of(overrides, ONED),
            [
                "AUTH_MAD/AUTHN of oned.conf is replaced (ONEPOD_CONFIG, oned): 2 of its 5 entries are removed: x509, saml; \
                 a name that ends with + adds entries and keeps these",
                "DATASTORE_MAD/ARGUMENTS (-d) of oned.conf is replaced (ONEPOD_CONFIG, oned): 1 of its 3 entries is removed: \
                 rbd; a name that ends with + adds entries and keeps these",
                "DATASTORE_MAD/ARGUMENTS (-s) of oned.conf is replaced (ONEPOD_CONFIG, oned): 2 of its 2 entries are \
                 removed: shared, ssh; a name that ends with + adds entries and keeps these",
                "VM_RESTRICTED_ATTR of oned.conf is replaced (ONEPOD_CONFIG, oned): 2 of its 3 entries are removed: \
                 CONTEXT/FILES, RANK; a name that ends with + adds entries and keeps these",
            ]
        );
    }

    #[test]
    fn does_not_warn_of_longer_lists_and_single_words() {
        let overrides = "oned:\n  AUTH_MAD/AUTHN: \"ssh, x509, ldap, server_cipher, saml, own\"\n  \
                         SCHED_MAD/ARGUMENTS: \"-t 15 -p own -o one_drs\"\n  VM_RESTRICTED_ATTR: [NIC/MAC, RANK, CONTEXT/FILES]\n";
        assert_eq!(of(overrides, ONED), Vec::<String>::new());
    }

    #[test]
    fn warns_of_entries_in_yaml_files() {
        assert_eq!(
            of(
                "onegate:\n  restricted_attrs: [SCHED_REQUIREMENTS]\n",
                ":restricted_attrs:\n  - A\n  - SCHED_REQUIREMENTS\n"
            ),
            [
                "restricted_attrs of onegate-server.conf is replaced (ONEPOD_CONFIG, onegate): 1 of its 2 entries is removed: \
                 A; a name that ends with + adds entries and keeps these"
            ]
        );
    }
}
