//! The variables in a template's `CONTEXT`. When a guest is created, oned replaces each `$word` with the guest's attribute of that
//! name, or with nothing. No escape gives a plain `$`, because the backslash of `\$` stays (7.4.0, `src/parsers/vm_var_parser.l`).

use crate::attributes::{Item, Vector};
use crate::declared::{Declared, Wanted};
use crate::secrets::Secrets;

const CONTEXT: &str = "CONTEXT";
const START_SCRIPT: &str = "START_SCRIPT";

/// What each guest has (`insert_single` in `vm_var_syntax.y`).
const OF_EVERY_GUEST: [&str; 11] = [
    "CPU",
    "GID",
    "GNAME",
    "MEMORY",
    "NAME",
    "TEMPLATE",
    "TEMPLATE_ID",
    "UID",
    "UNAME",
    "VCPU",
    "VMID",
];
/// Vectors, and other objects in which oned looks. Without a key in brackets they give nothing, so a shell's `$USER` is lost.
const NEED_KEY: [&str; 9] = [
    "CONTEXT",
    "DISK",
    "FILE",
    "GRAPHICS",
    "IMAGE",
    "NETWORK",
    "NIC",
    "NIC_ALIAS",
    "USER",
];

/// A value that the guest would not get as it is declared.
pub(super) struct Alteration {
    /// Below the template, such as `CONTEXT.PASSWORD`.
    pub(super) path: String,
    /// It shows no part of a Secret.
    pub(super) message: String,
    /// Whether the template must not be applied. A `$word` in plain text may be an attribute that tenants add when they instantiate.
    pub(super) is_certain: bool,
}

struct Variable<'a> {
    /// Empty in `${a}` and `$(a)`, with which oned refuses the guest.
    name: &'a str,
    has_key: bool,
}

pub(super) fn check(template: &Declared, secrets: &Secrets) -> Vec<Alteration> {
    let mut alterations = Vec::new();
    for (key, text) in vectors(template, CONTEXT).into_iter().flatten() {
        let variables = variables(text);
        let unknown: Vec<_> = variables
            .iter()
            .filter(|variable| !is_attribute(variable, template))
            .collect();
        let is_secret = secrets.0.contains(text);
        // Only in a script can a Secret's author have meant an attribute.
        let message = if is_secret && !variables.is_empty() && (key != START_SCRIPT || !unknown.is_empty()) {
            "comes from a Secret whose value has a $, which OpenNebula would replace for the guest".to_owned()
        } else if unknown.iter().any(|variable| variable.name.is_empty()) {
            "has a $ without a name, with which OpenNebula creates no guest".to_owned()
        } else if let Some(first) = unknown.first() {
            format!(
                "has ${}, which OpenNebula removes unless the guest has such an attribute",
                first.name
            )
        } else {
            continue;
        };
        alterations.push(Alteration {
            path: format!("{CONTEXT}.{key}"),
            message: format!("{message}. {}", way_out(key)),
            is_certain: is_secret,
        });
    }
    alterations
}

/// The guest's context packages decode these keys.
fn way_out(key: &str) -> String {
    match key {
        START_SCRIPT | "PASSWORD" | "CRYPTED_PASSWORD" => {
            format!("To keep the text as it is, declare it in Base64 as {key}_BASE64")
        }
        _ => "To keep the text as it is, declare it in Base64, and decode it in the guest".to_owned(),
    }
}

fn variables(text: &str) -> Vec<Variable<'_>> {
    let mut found = Vec::new();
    let mut letters = text.char_indices();
    while let Some((index, letter)) = letters.next() {
        if letter == '\\' {
            letters.next();
        } else if letter == '$' {
            let rest = &text[index + 1..];
            let end = rest.find(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
            let (name, after) = rest.split_at(end.unwrap_or(rest.len()));
            found.push(Variable {
                name,
                has_key: after.starts_with('['),
            });
        }
    }
    found
}

fn is_attribute(variable: &Variable<'_>, template: &Declared) -> bool {
    let name = variable.name.to_ascii_uppercase();
    if NEED_KEY.contains(&name.as_str()) {
        return variable.has_key;
    }
    OF_EVERY_GUEST.contains(&name.as_str())
        || template.attributes.contains_key(&name)
        || vectors(template, "USER_INPUTS")
            .iter()
            .any(|inputs| inputs.contains_key(&name))
}

fn vectors<'a>(template: &'a Declared, name: &str) -> Vec<&'a Vector> {
    match template.attributes.get(name) {
        None => Vec::new(),
        Some(Wanted::Keys(keys)) => vec![keys],
        Some(Wanted::Exactly(items)) => {
            let vector = |item: &'a Item| match item {
                Item::Vector(keys) => Some(keys),
                Item::Text(_) => None,
            };
            items.iter().filter_map(vector).collect()
        }
    }
}
