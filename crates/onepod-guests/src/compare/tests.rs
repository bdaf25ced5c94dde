use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;
use crate::guest::Nic;

/// A capital letter runs on that host, a small one is off there, `f` is undeployed, and `-` was never deployed.
fn guest(code: char) -> Guest {
    let place = match code {
        '-' => Place::Nowhere,
        'f' => Place::FrontEnd,
        host => Place::Host(host.to_ascii_lowercase().into()),
    };
    Guest {
        place,
        is_running: code.is_uppercase(),
        datastore: (code != '-').then_some(0),
        ..Guest::default()
    }
}

fn compare(own: Option<Vm>, sightings: Vec<Guest>, silent: &str) -> Record {
    let mut record = Record {
        sightings,
        examined: "abc"
            .chars()
            .filter(|host| !silent.contains(*host))
            .map(String::from)
            .collect(),
        silent: silent.chars().map(|host| (host.into(), String::new())).collect(),
        ..Record::default()
    };
    update(
        &mut record,
        &Known {
            unconfirmed: own.map(|vm| (0, vm)).into_iter().collect(),
            ..Known::default()
        },
    );
    record
}

fn vm(code: char, has_moving_folder: bool) -> Vm {
    Vm {
        guest: guest(code),
        has_moving_folder,
        ..Vm::default()
    }
}

fn kind(record: &Record) -> Option<Kind> {
    record.differences.first().map(|difference| difference.kind)
}

#[test]
fn each_way_to_differ_has_its_kind() {
    use Kind::{Missing, Moved, Unknown};
    for (own, seen, silent, expected) in [
        ("A", "A", "b", None),
        ("A", "a", "b", None),
        ("A", "Ab", "", None),
        ("A", "", "a", None),
        ("-", "", "", None),
        ("f", "f", "", None),
        ("A", "aB", "", Some(Moved)),
        ("A", "AB", "", Some(Moved)),
        ("A", "f", "", Some(Moved)),
        ("a", "A", "", Some(Moved)),
        ("-", "b", "", Some(Moved)),
        ("A", "", "", Some(Missing)),
        ("-", "", "b", Some(Missing)),
        ("", "f", "", Some(Unknown)),
        ("", "-", "b", Some(Unknown)),
    ] {
        let record = compare(
            own.chars().next().map(|own| vm(own, true)),
            seen.chars().map(guest).collect(),
            silent,
        );
        assert_eq!(kind(&record), expected, "{own} seen as {seen} without {silent}");
    }
}

#[test]
fn an_attached_interface_differs_and_a_detached_one_does_not() {
    for (network, expected) in [(None, Some(Kind::Changed)), (Some(1), None)] {
        let seen = Guest {
            nics: vec![Nic {
                network,
                ..Nic::default()
            }],
            ..guest('A')
        };
        assert_eq!(kind(&compare(Some(vm('A', true)), vec![seen], "")), expected);
    }
}

#[test]
fn a_guest_that_has_booted_since_its_prolog_or_has_another_disk_differs() {
    for (lcm_state, code, last_disk, expected) in [
        (1, 'A', None, Some(Kind::Moved)),
        (1, 'a', None, Some(Kind::Moved)),
        (3, 'a', Some(1), Some(Kind::Changed)),
        (3, 'a', Some(0), None),
    ] {
        let own = format!(
            "<VM><ID>0</ID><STATE>3</STATE><LCM_STATE>{lcm_state}</LCM_STATE><TEMPLATE><DISK><DISK_ID>0</DISK_ID></DISK></TEMPLATE>\
             <HISTORY_RECORDS><HISTORY><HOSTNAME>a</HOSTNAME><DS_ID>0</DS_ID></HISTORY></HISTORY_RECORDS></VM>"
        );
        let seen = Guest {
            deployed: Some(1),
            last_disk,
            ..guest(code)
        };
        assert_eq!(
            kind(&compare(Vm::parse(&own).ok(), vec![seen], "")),
            expected,
            "{lcm_state} {code}"
        );
    }
}

#[test]
fn a_guest_of_another_cloud_is_only_named() {
    let mut own = vm('A', true);
    own.guest.created = Some(1);
    let record = compare(
        Some(own),
        vec![
            guest('A'),
            Guest {
                created: Some(2),
                ..guest('B')
            },
        ],
        "",
    );
    assert!(record.is_settled());
    assert!(record.remarks["b"].first().unwrap().contains("another cloud"));
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(78), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_guest_that_runs_elsewhere_is_never_confirmed(
        own in prop::sample::select(&['A', 'a', 'f', '-'][..]),
        silent in "a?b?c?",
        is_shared: bool,
    ) {
        let all = if is_shared { "aBcf" } else { "B" };
        let seen = all.chars().filter(|code| !silent.contains(code.to_ascii_lowercase()));
        let record = compare(Some(vm(own, !is_shared)), seen.map(guest).collect(), &silent);
        prop_assert!(record.unconfirmed.contains(&0));
        let is_locked = matches!(kind(&record), Some(Kind::Moved | Kind::Missing));
        prop_assert!(is_locked || silent.contains(own.to_ascii_lowercase()));
    }
}
