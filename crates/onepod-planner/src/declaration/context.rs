//! What oned changes in a template's `CONTEXT`. When a guest is created, oned joins the values into one text, replaces each `$word`
//! with the guest's attribute of that name or with nothing, and splits the text again (7.4.0, `parse_context_variables`).
//! No escape gives a plain `$`, because the backslash of `\$` stays.

mod variables;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::attributes::{Item, Vector};
use crate::declared::{Declared, Wanted};
use crate::secrets::Secrets;
use variables::{Ending, Scan, Variable};

const CONTEXT: &str = "CONTEXT";
const START_SCRIPT: &str = "START_SCRIPT";
/// The suffix of a key whose value is in Base64.
const ENCODED: &str = "_BASE64";
/// The guest's context packages know these keys with that suffix too.
const DECODED_BY_GUESTS: [&str; 3] = [START_SCRIPT, "PASSWORD", "CRYPTED_PASSWORD"];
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

/// A value that the guest would not get as it is meant.
pub(super) struct Alteration {
    /// Below the template, such as `CONTEXT.PASSWORD`.
    pub(super) path: String,
    /// It shows no part of a Secret.
    pub(super) message: String,
    /// Whether the template must not be applied. A `$word` in plain text may be an attribute that tenants add when they instantiate.
    pub(super) harms_secret: bool,
}

pub(super) fn check(template: &Declared, secrets: &Secrets) -> Vec<Alteration> {
    let mut alterations = Vec::new();
    for context in vectors(template, CONTEXT) {
        let last_key = context.keys().map(String::as_str).chain([TARGET]).max();
        let has_secret = context.values().any(|text| secrets.0.contains(text));
        for (key, text) in context.iter().filter(|(key, _)| *key != FILES_DS) {
            let value = Value {
                template,
                key,
                text,
                scan: variables::scan(text),
                is_secret: secrets.0.contains(text),
                is_last: last_key == Some(key),
            };
            let (problem, harms_secret) = if value.changes_secret() {
                let problem = "comes from a Secret whose value OpenNebula would change for the guest, as it does with each $word";
                (problem.to_owned(), true)
            } else if let Some(refusal) = value.refusal() {
                // oned quotes the whole context in its error and in its log.
                (refusal, has_secret)
            } else if let Some(problem) = value.change().or_else(|| value.missing_encoding()) {
                (problem, false)
            } else {
                continue;
            };
            alterations.push(Alteration {
                path: format!("{CONTEXT}.{key}"),
                message: format!("{problem}. {}", value.way_out()),
                harms_secret,
            });
        }
    }
    alterations
}

struct Value<'a> {
    template: &'a Declared,
    key: &'a str,
    text: &'a str,
    scan: Scan<'a>,
    is_secret: bool,
    /// Whether it ends the joined text.
    is_last: bool,
}

impl Value<'_> {
    /// Why oned would create no guest.
    fn refusal(&self) -> Option<String> {
        self.scan.variables.iter().find_map(|variable| match variable.name {
            "" => Some("has a $ without a name, with which OpenNebula creates no guest".to_owned()),
            name if variable.ending == Ending::Invalid => Some(format!(
                "has ${name} before text that OpenNebula takes for a part of that variable, so it creates no guest"
            )),
            _ => None,
        })
    }

    /// What the guest would lose.
    fn change(&self) -> Option<String> {
        // The first letter of the next separator can complete one.
        if format!("{}@", self.text).contains(SEPARATOR) {
            return Some(format!("has {SEPARATOR}, at which OpenNebula cuts it"));
        }
        if self.scan.has_open_escape && self.is_last {
            return Some("ends with a backslash, which OpenNebula removes".to_owned());
        }
        self.scan.variables.iter().find_map(|variable| {
            let name = variable.name;
            if is_attribute(variable, self.template) {
                (variable.ending == Ending::LineBreak).then(|| {
                    format!("has ${name} at the end of a line, where OpenNebula removes the line break")
                })
            } else {
                Some(format!(
                    "has ${name}, which OpenNebula removes unless the guest has such an attribute"
                ))
            }
        })
    }

    /// Only in a script can a Secret's author have meant an attribute.
    fn may_have_attributes(&self) -> bool {
        !self.is_secret || self.key == START_SCRIPT
    }

    fn changes_secret(&self) -> bool {
        let has_unmeant_variable = !self.may_have_attributes() && !self.scan.variables.is_empty();
        self.is_secret && (has_unmeant_variable || self.refusal().is_some() || self.change().is_some())
    }

    fn missing_encoding(&self) -> Option<String> {
        let must_be_encoded = self.key.ends_with(ENCODED) && self.scan.variables.is_empty();
        let without_line_breaks = self.text.replace('\n', "");
        (must_be_encoded && STANDARD.decode(without_line_breaks).is_err())
            .then(|| "is not valid Base64".to_owned())
    }

    fn way_out(&self) -> String {
        let key = self.key;
        let variables = &self.scan.variables;
        let is_meant =
            |variable: &&Variable<'_>| self.may_have_attributes() && is_attribute(variable, self.template);
        let attributes = variables.iter().filter(is_meant).count();
        if key.ends_with(ENCODED) {
            return "Encode the value with `base64`".to_owned();
        }
        // An earlier apply may have stored the key, and only an empty text removes it.
        let encode = if DECODED_BY_GUESTS.contains(&key) {
            format!("To keep the text as it is, declare it in Base64 as {key}{ENCODED}, and {key} as \"\"")
        } else {
            "To keep the text as it is, declare it in Base64, and decode it in the guest".to_owned()
        };
        if attributes == 0 {
            encode
        } else if attributes == variables.len()
            && variables.iter().any(|variable| variable.ending != Ending::Plain)
        {
            "Put each variable in quotes, as in \"$NAME\" and \"$NIC[IP, NETWORK=\"my-net\"]\"".to_owned()
        } else {
            format!("{encode}. An attribute then needs its own key in CONTEXT, such as VM_NAME: $NAME")
        }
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
