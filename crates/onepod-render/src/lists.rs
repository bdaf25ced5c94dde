//! Adds entries to the vendor's lists and removes some: `NAME+` and `NAME-` become the whole list that the file gets.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap, HashSet};

use oned_conf::{Content, Document};
use onepod_os::error::{BoxError, fail};
use onepod_settings::overrides::{Operation, Override};
use onepod_settings::vendor::{File, Grammar, is_repeated};
use serde_json::Value;

use super::{attributes, yaml};

/// The values of a section, with a whole list for each that is changed. Only removals of vectors stay what they are.
#[derive(Debug, Default)]
pub(super) struct Resolved {
    pub(super) values: Vec<Override>,
    /// A clause each.
    pub(super) errors: Vec<String>,
    /// A sentence each.
    pub(super) warnings: Vec<String>,
}

/// Applies the changes among the values to the lists in the vendor's text.
pub(super) fn resolve(file: &File, values: &[Override], text: &str) -> Resolved {
    let is_yaml = file.grammar != Grammar::Attributes;
    let document = (!is_yaml).then(|| Document::parse(text).ok()).flatten();
    let content = is_yaml.then(|| yaml::read(text).ok()).flatten();
    let mut resolved = Resolved::default();
    // A result is taken out again when a second change of its place goes on with it.
    let mut results: Vec<Option<Override>> = Vec::new();
    let mut positions: HashMap<_, usize> = HashMap::new();
    for one in values {
        if one.operation == Operation::Set {
            results.push(Some(one.clone()));
            continue;
        }
        let mut change = Change {
            one,
            entries: one.texts(file.grammar),
            absent: Vec::new(),
        };
        // Of an addition and a removal, the second goes on with the result of the first.
        let earlier = positions
            .remove(&one.place)
            .and_then(|position| results[position].take());
        let earlier = earlier.map(|earlier| earlier.value);
        let result = match (&document, &content) {
            (Some(document), _) => change.in_attributes(document, earlier),
            (_, Some(content)) => change.in_yaml(earlier.as_ref().or(yaml::find(content, &one.place.path))),
            _ => continue,
        };
        match result {
            Ok(result) => {
                positions.insert(&one.place, results.len());
                results.push(Some(result));
            }
            Err(problem) => resolved.errors.push(format!("{}: {one} {problem}", file.section)),
        }
        if !change.absent.is_empty() {
            resolved.warnings.push(format!(
                "{} of {} does not have {}, which {one} removes (ONEPOD_CONFIG, {})",
                one.place,
                file.name(),
                change.absent.join(", "),
                file.section
            ));
        }
    }
    resolved.values = results.into_iter().flatten().collect();
    resolved
}

struct Change<'a> {
    one: &'a Override,
    entries: Vec<String>,
    /// Entries to remove that the list does not have.
    absent: Vec<String>,
}

impl Change<'_> {
    fn in_attributes(&mut self, document: &Document, earlier: Option<Value>) -> Result<Override, BoxError> {
        let place = &self.one.place;
        let entries = self.entries.clone();
        let name = place.name();
        if is_repeated(&name) {
            let old = match earlier {
                Some(list) => Override::new(&[], list).texts(Grammar::Attributes),
                None => document.get_all(&name).map(Cow::into_owned).collect(),
            };
            let new = self.apply(old, &entries);
            return Ok(self.set(new));
        }
        let is_vector = |(other, content): (&str, Content<'_>)| {
            other.eq_ignore_ascii_case(&name) && matches!(content, Content::Vector(_))
        };
        if document.attributes().any(is_vector) {
            if self.one.operation == Operation::Add {
                return fail(format!(
                    "cannot add a vector: write {name}[NAME=…]: {{KEY: value}}"
                ));
            }
            let is_absent = |entry: &String| document.get_in_where(&name, "NAME", entry, "NAME").is_none();
            self.absent = entries.into_iter().filter(is_absent).collect();
            return Ok(self.one.clone());
        }
        let old = earlier.and_then(|text| text.as_str().map(str::to_owned));
        let Some(old) = old.or_else(|| attributes::read(document, place).map(Cow::into_owned)) else {
            return fail(format!("has no list in this release: write {place}"));
        };
        let new = if old.split_ascii_whitespace().any(is_option) {
            self.in_arguments(&old, &entries.join(" "))?
        } else {
            self.apply(items(&old), &items(&entries.join(","))).join(",")
        };
        Ok(self.set(new))
    }

    /// Changes the lists behind the options of a driver, as in `-t 15 -d a,b`.
    fn in_arguments(&mut self, old: &str, given: &str) -> Result<String, BoxError> {
        let mut words: Vec<String> = old.split_ascii_whitespace().map(str::to_owned).collect();
        let mut positions = HashMap::new();
        for (position, word) in old.split_ascii_whitespace().enumerate() {
            positions.entry(word).or_insert(position);
        }
        // By the position of their option, so that a list is changed once, however often its option is given.
        let mut changes: BTreeMap<usize, Vec<String>> = BTreeMap::new();
        let given: Vec<&str> = given.split_ascii_whitespace().collect();
        for pair in given.chunks(2) {
            let (option, entries) = match pair {
                [option, list] if is_option(option) && !is_option(list) => (*option, items(list)),
                _ => return fail("must name the option of each list, as in \"-d a,b -s a\""),
            };
            let Some(&position) = positions.get(option) else {
                let new = self.apply(Vec::new(), &entries);
                if !new.is_empty() {
                    words.push(format!("{option} {}", new.join(",")));
                }
                continue;
            };
            let is_list = |word: &String| !is_option(word) && word.parse::<f64>().is_err();
            if !changes.contains_key(&position) && !words.get(position + 1).is_some_and(is_list) {
                return fail(format!(
                    "has {option}, which takes no list: write all arguments in {}",
                    self.one.place
                ));
            }
            changes.entry(position).or_default().extend(entries);
        }
        for (position, entries) in changes {
            words[position + 1] = self.apply(items(&words[position + 1]), &entries).join(",");
            if words[position + 1].is_empty() {
                words[position].clear();
            }
        }
        words.retain(|word| !word.is_empty());
        Ok(words.join(" "))
    }

    fn in_yaml(&mut self, old: Option<&Value>) -> Result<Override, BoxError> {
        let old = match old {
            Some(list @ Value::Array(_)) => Override::new(&[], list.clone()).texts(Grammar::Yaml),
            // All of its items are comments.
            Some(Value::Null) => Vec::new(),
            _ => return fail(format!("has no list in this release: write {}", self.one.place)),
        };
        let new = self.apply(old, &self.entries.clone());
        Ok(self.set(new))
    }

    fn apply(&mut self, mut list: Vec<String>, entries: &[String]) -> Vec<String> {
        let mut present: HashSet<String> = list.iter().cloned().collect();
        if self.one.operation == Operation::Remove {
            self.absent
                .extend(entries.iter().filter(|entry| !present.remove(*entry)).cloned());
            list.retain(|entry| present.contains(entry));
        } else {
            list.extend(
                entries
                    .iter()
                    .filter(|entry| present.insert((*entry).clone()))
                    .cloned(),
            );
        }
        list
    }

    fn set(&self, value: impl Into<Value>) -> Override {
        Override {
            value: value.into(),
            operation: Operation::Set,
            ..self.one.clone()
        }
    }
}

/// The words between commas.
pub(super) fn items(text: &str) -> Vec<String> {
    let items = text.split(',').map(|item| item.trim().to_owned());
    items.filter(|item| !item.is_empty()).collect()
}

pub(super) fn is_option(word: &str) -> bool {
    let name = word.strip_prefix('-').and_then(|rest| rest.chars().next());
    name.is_some_and(|first| first.is_ascii_alphabetic() || first == '-')
}

#[cfg(test)]
mod tests {
    use onepod_settings::Overrides;

    use super::*;

    const ONED: &str = "AUTH_MAD = [ AUTHN = \"ssh, x509,server_cipher\" ]\nTM_MAD = [ ARGUMENTS = \"-t 15 -d fs,rbd -s ssh\" ]\n\
        VM_MAD = [ NAME = \"kvm\" ]\nVM_MAD = [ NAME = \"lxc\" ]\nVM_RESTRICTED_ATTR = \"A\"\nVM_RESTRICTED_ATTR = \"B\"\n";

    fn outcome(section: &str, entries: &str) -> String {
        let overrides = Overrides::parse(&format!("{section}: {{{entries}}}")).unwrap();
        let text = if section == "oned" {
            ONED
        } else {
            ":attrs:\n  - A\n:none:\n:port: 1\n"
        };
        let section = overrides.section(section).unwrap();
        let Resolved {
            values,
            errors,
            warnings,
        } = resolve(section.file, &section.values, text);
        let values = values.iter().map(|one| format!("{one}={}", one.value));
        values
            .chain(errors)
            .chain(warnings)
            .collect::<Vec<_>>()
            .join("; ")
    }

    #[test]
    fn changes_keep_the_other_entries() {
        for (section, entries, expected) in [
            (
                "oned",
                "VM_RESTRICTED_ATTR+: [C, A]",
                r#"VM_RESTRICTED_ATTR=["A","B","C"]"#,
            ),
            (
                "oned",
                "VM_RESTRICTED_ATTR+: C, vm_restricted_attr-: [A]",
                r#"VM_RESTRICTED_ATTR=["B","C"]"#,
            ),
            (
                "oned",
                "AUTH_MAD: {AUTHN+: [own], AUTHN-: x509}",
                r#"AUTH_MAD/AUTHN="ssh,server_cipher,own""#,
            ),
            (
                "oned",
                "TM_MAD/ARGUMENTS+: '-d linstor -s linstor -x a', TM_MAD/ARGUMENTS-: -d rbd",
                r#"TM_MAD/ARGUMENTS="-t 15 -d fs,linstor -s ssh,linstor -x a""#,
            ),
            (
                "oned",
                "TM_MAD/ARGUMENTS-: -s ssh",
                r#"TM_MAD/ARGUMENTS="-t 15 -d fs,rbd""#,
            ),
            ("oned", "VM_MAD-: [lxc]", r#"VM_MAD-=["lxc"]"#),
            (
                "onegate",
                "attrs+: [B], none+: C",
                r#"attrs=["A","B"]; none=["C"]"#,
            ),
        ] {
            assert_eq!(outcome(section, entries), expected, "{entries}");
        }
    }

    #[test]
    fn says_what_cannot_be_changed() {
        for (section, entries, part) in [
            (
                "oned",
                "TM_MAD/ARGUMENTS+: linstor",
                "TM_MAD/ARGUMENTS+ must name the option",
            ),
            ("oned", "TM_MAD/ARGUMENTS+: -t 30", "has -t, which takes no list"),
            ("oned", "VM_MAD+: [xen]", "write VM_MAD[NAME=…]"),
            ("oned", "MISSING+: a", "MISSING+ has no list in this release"),
            ("oned", "VM_MAD-: [xen]", "VM_MAD of oned.conf does not have xen"),
            (
                "oned",
                "VM_RESTRICTED_ATTR-: [a]",
                "does not have a, which VM_RESTRICTED_ATTR- removes",
            ),
            ("onegate", "log+: a", "log+ has no list"),
        ] {
            let found = outcome(section, entries);
            assert!(found.contains(part), "{entries}: {found}");
        }
    }
}
