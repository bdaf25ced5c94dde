//! A user's text stays text in the XML that oned stores, and has only names that oned's drivers can read.

use one_xmlrpc::Call;

use super::unless_administrator;
use crate::call::{Failure, Parameters as _};
use crate::oned::Oned;
use crate::template;

/// The last words of the methods that take a template.
const WITH_TEMPLATE: [&str; 22] = [
    "allocate",
    "update",
    "instantiate",
    "updateconf",
    "attach",
    "attachnic",
    "updatenic",
    "attachpci",
    "resize",
    "restore",
    "schedadd",
    "schedupdate",
    "add_ar",
    "update_ar",
    "reserve",
    "hold",
    "release",
    "deploy",
    "vlan",
    "roleadd",
    "roleupdate",
    "quota",
];

/// These take names and passwords instead.
const WITHOUT_TEMPLATE: [&str; 4] = [
    "one.user.allocate",
    "one.group.allocate",
    "one.host.allocate",
    "one.cluster.allocate",
];

const CDATA_END: &str = "]]>";

/// How a value that has the end of a CDATA section is written inside one.
const ESCAPED_CDATA_END: &str = "]]]]><![CDATA[>";

pub(super) async fn check(oned: &Oned, call: &Call) -> Result<(), Failure> {
    match find_problem(call) {
        Ok(()) => Ok(()),
        Err(Problem::Name(name)) => Err(Failure::invalid(format!(
            "The attribute {name} must be renamed: OpenNebula's drivers cannot read a name with a colon."
        ))),
        // Administrators send whole documents and SQL, and can change every object anyway.
        Err(Problem::Markup(refusal)) => unless_administrator(oned, call, refusal).await,
    }
}

enum Problem {
    Name(String),
    Markup(Failure),
}

fn find_problem(call: &Call) -> Result<(), Problem> {
    let has_template = WITH_TEMPLATE.contains(&call.verb()) && !WITHOUT_TEMPLATE.contains(&&*call.method);
    for text in call.texts() {
        let document = has_template.then(|| template::as_xml(text)).flatten();
        let Some(document) = document.transpose().map_err(Problem::Markup)? else {
            check_value(text)?;
            continue;
        };
        // oned ignores the name of the root.
        for element in document
            .root()
            .children()
            .flat_map(|child| child.children().chain([child]))
        {
            if element.name().contains(':') {
                return Err(Problem::Name(one_objects::xml::shorten(element.name())));
            }
            check_value(element.text())?;
        }
    }
    Ok(())
}

fn check_value(value: &str) -> Result<(), Problem> {
    if value.contains(CDATA_END)
        && value
            .split(ESCAPED_CDATA_END)
            .any(|part| part.contains(CDATA_END))
    {
        return Err(Problem::Markup(Failure::invalid(format!(
            "OpenNebula cannot store a text that contains {CDATA_END}. Encode the text, for example in Base64."
        ))));
    }
    Ok(())
}
