//! The metrics of other installations on this cloud's hosts.

use std::fmt;

use onepod_status::ownership::{OtherRole, OwnershipView};

use super::Out;

pub(super) fn encode(view: &OwnershipView, out: &mut Out<'_>) -> fmt::Result {
    let number = |count: usize| u64::try_from(count).unwrap_or(u64::MAX);
    let with_role = |role: &OtherRole| {
        let others = view.other_front_ends.iter().filter(|other| other.role == *role);
        (vec![("role", role.name())], number(others.count()))
    };
    out.gauge(
        "onepod_other_front_ends",
        "Other installations that manage or want hosts of this cloud.",
        OtherRole::ALL.iter().map(with_role),
    )?;
    out.gauge(
        "onepod_foreign_agents",
        "Monitoring agents of another cloud whose reports are ignored.",
        [(vec![], number(view.foreign_agents.len()))],
    )
}
