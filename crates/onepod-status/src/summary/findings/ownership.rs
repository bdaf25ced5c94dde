//! The findings about other installations on this cloud's hosts, and about other clouds' agents.

use onepod_os::format::list;

use super::Finding;
use super::Severity::{Critical, Warning};
use crate::ownership::{OtherFrontEnd, OtherRole, OwnershipView};

pub(super) fn problems(view: &OwnershipView) -> Vec<Finding> {
    let mut found: Vec<_> = view.other_front_ends.iter().map(other_front_end).collect();
    if !view.foreign_agents.is_empty() {
        let places = view.foreign_agents.iter().map(|agent| match &agent.name {
            Some(name) => name.clone(),
            None => format!("a machine behind {}", agent.source),
        });
        found.push(Warning.finding(format!(
            "Agents of another cloud report to this address, and are ignored. Run `pkill -f monitord-client` on {}.",
            list(&places.collect::<Vec<_>>())
        )));
    }
    found
}

fn other_front_end(other: &OtherFrontEnd) -> Finding {
    let ids: Vec<_> = other.hosts.iter().map(i32::to_string).collect();
    let (noun, pronoun) = if ids.len() == 1 {
        ("host", "it")
    } else {
        ("hosts", "them")
    };
    let hosts = format!("{noun} {}", list(&ids));
    let name = &other.description;
    match other.role {
        OtherRole::Manager => {
            let silence = if other.is_answering { "" } else { ", which does not answer now" };
            Critical.finding(format!(
                "Another installation manages {hosts}: {name}{silence}. This one stands back. To manage {pronoun} here, run \
                 `onepod host take-over`."
            ))
        }
        OtherRole::Awaited => Critical.finding(format!(
            "Another installation has managed {hosts}, and does not answer: {name}. This one takes {pronoun} when that has lasted \
             two minutes."
        )),
        OtherRole::Newcomer => Warning.finding(format!(
            "Another installation wants {hosts}, and stands back: {name}. Uninstall it, unless it is to take {pronoun} over."
        )),
    }
}
