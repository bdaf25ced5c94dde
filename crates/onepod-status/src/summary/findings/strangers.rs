//! The findings about guests' data that belongs to no living VM: one for each place and kind.

use std::collections::{BTreeMap, BTreeSet};

use onepod_os::format::list;

use super::Finding;
use super::Severity::Warning;
use crate::strangers::{StrangerKind, StrangerView};

pub(super) fn problems(strangers: &[StrangerView]) -> Vec<Finding> {
    let mut groups: BTreeMap<_, Vec<&StrangerView>> = BTreeMap::new();
    for stranger in strangers {
        groups
            .entry((&stranger.place, stranger.kind))
            .or_default()
            .push(stranger);
    }
    groups.values().filter_map(|group| finding(group)).collect()
}

fn finding(group: &[&StrangerView]) -> Option<Finding> {
    let StrangerView {
        id,
        kind,
        place,
        removal,
        ..
    } = group.iter().min_by_key(|stranger| stranger.id)?;
    let ids = |is_wanted: fn(&StrangerView) -> bool| {
        let wanted = group.iter().filter(|stranger| is_wanted(stranger));
        let ids: BTreeSet<i32> = wanted.map(|stranger| stranger.id).collect();
        list(&Vec::from_iter(ids.iter().map(i32::to_string)))
    };
    let (all, namesakes) = (ids(|_| true), ids(|stranger| stranger.has_namesake));
    let what = match kind {
        StrangerKind::Foreign if namesakes.is_empty() => {
            format!("{place} has guests of another cloud, which this one leaves alone: ID {all}.")
        }
        StrangerKind::Foreign => format!(
            "{place} has guests of another cloud, which this one leaves alone: ID {all}. VM {namesakes} of this cloud cannot run there."
        ),
        StrangerKind::Terminated => {
            format!(
                "{place} has disks of terminated VMs, which can be newer than their persistent images: ID {all}."
            )
        }
    };
    Some(Warning.finding(format!(
        "{what} If nobody needs guest {id}, run `{removal}` there."
    )))
}

#[test]
fn each_place_names_its_guests_and_how_to_remove_the_first() {
    let stranger = |id, kind, has_namesake| StrangerView {
        id,
        kind,
        place: "kvm-1".to_owned(),
        has_namesake,
        removal: format!("rm -r {id}"),
    };
    let found = problems(&[
        stranger(4, StrangerKind::Foreign, false),
        stranger(3, StrangerKind::Foreign, true),
        stranger(1, StrangerKind::Terminated, false),
    ]);
    assert_eq!(
        Vec::from_iter(found.iter().map(|finding| finding.text.as_str())),
        [
            "kvm-1 has guests of another cloud, which this one leaves alone: ID 3, 4. VM 3 of this cloud cannot run there. If nobody \
             needs guest 3, run `rm -r 3` there.",
            "kvm-1 has disks of terminated VMs, which can be newer than their persistent images: ID 1. If nobody needs guest 1, run \
             `rm -r 1` there.",
        ]
    );
}
