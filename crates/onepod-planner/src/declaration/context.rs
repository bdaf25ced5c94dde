//! What oned changes in a template's `CONTEXT`. When a guest is created, oned joins the values into one text, replaces each `$word`
//! with the guest's attribute of that name or with nothing, and splits the text again (7.4.0, `parse_context_variables`).
//! No escape gives a plain `$`, because the backslash of `\$` stays.

mod variables;

use crate::attributes::{Item, Vector};
use crate::declared::{Declared, Wanted};
use crate::secrets::Secrets;
use variables::{Ending, Variable};

const CONTEXT: &str = "CONTEXT";
const START_SCRIPT: &str = "START_SCRIPT";
/// oned takes it out first, and reads its `$FILE[…]` by other rules.
const FILES_DS: &str = "FILES_DS";
/// oned adds it to each context before it joins the values in the order of their keys.
const TARGET: &str = "TARGET";
/// What oned joins the values with.
const SEPARATOR: &str = "@^_^@";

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
const NEED_KEY: [&str; 8] = [
    "CONTEXT",
    "DISK",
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

pub(super) fn check(template: &Declared, secrets: &Secrets) -> Vec<Alteration> {
    let mut alterations = Vec::new();
    for context in vectors(template, CONTEXT) {
        let last_key = context.keys().map(String::as_str).chain([TARGET]).max();
        for (key, text) in context.iter().filter(|(key, _)| *key != FILES_DS) {
            let is_secret = secrets.0.contains(text);
            let value = Value {
                key,
                text,
                is_secret,
                is_last: last_key == Some(key),
            };
            alterations.extend(value.problem(template).map(|message| Alteration {
                path: format!("{CONTEXT}.{key}"),
                message,
                is_certain: is_secret,
            }));
        }
    }
    alterations
}

struct Value<'a> {
    key: &'a str,
    text: &'a str,
    is_secret: bool,
    /// Whether it ends the joined text.
    is_last: bool,
}

impl Value<'_> {
    fn problem(&self, template: &Declared) -> Option<String> {
        let way_out = way_out(self.key);
        let scan = variables::scan(self.text);
        let of_variables =
            (scan.variables.iter()).find_map(|variable| problem_of_variable(variable, template, &way_out));
        // The first letter of the next separator can complete one.
        let problem = if format!("{}@", self.text).contains(SEPARATOR) {
            Some(format!("has {SEPARATOR}, at which OpenNebula cuts it. {way_out}"))
        } else if scan.has_open_escape && self.is_last {
            Some(format!(
                "ends with a backslash, which OpenNebula removes. {way_out}"
            ))
        } else {
            of_variables
        };
        if !self.is_secret {
            return problem;
        }
        // Only in a script can a Secret's author have meant an attribute.
        let has_unmeant_variable = self.key != START_SCRIPT && !scan.variables.is_empty();
        (problem.is_some() || has_unmeant_variable).then(|| {
            format!(
                "comes from a Secret whose value OpenNebula would change for the guest, as it does with each $word. {way_out}"
            )
        })
    }
}

fn problem_of_variable(variable: &Variable<'_>, template: &Declared, way_out: &str) -> Option<String> {
    let name = variable.name;
    let problem = if name.is_empty() {
        format!("has a $ without a name, with which OpenNebula creates no guest. {way_out}")
    } else if variable.ending == Ending::Invalid {
        format!(
            "has ${name} in a form with which OpenNebula creates no guest. \
             If you mean an attribute, write it in quotes, as \"$NAME\" or \"$NIC[IP, NETWORK=\"my-net\"]\". {way_out}"
        )
    } else if !is_attribute(variable, template) {
        format!("has ${name}, which OpenNebula removes unless the guest has such an attribute. {way_out}")
    } else if variable.ending == Ending::LineBreak {
        format!(
            "has ${name} at the end of a line, where OpenNebula removes the line break or creates no guest. \
             Put the variable in quotes"
        )
    } else {
        return None;
    };
    Some(problem)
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

fn is_attribute(variable: &Variable<'_>, template: &Declared) -> bool {
    let name = variable.name.to_ascii_uppercase();
    let needs_key = NEED_KEY.contains(&name.as_str()) || !vectors(template, &name).is_empty();
    if needs_key || variable.has_key {
        return needs_key && variable.has_key;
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
