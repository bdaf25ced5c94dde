use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;
use crate::guest::Nic;
use crate::step::Step;
use crate::storage::domain::{Domain, Interface};

/// A capital letter runs on that host, a small one is off there, `f` is undeployed, and `-` was never deployed.
fn guest(code: char) -> Guest {
    let place = match code {
        '-' => Whereabouts::Nowhere,
        'f' => Whereabouts::FrontEnd,
        host => Whereabouts::Host(host.to_ascii_lowercase().into()),
    };
    Guest {
        place,
        is_running: code.is_uppercase(),
        datastore: (code != '-').then_some(0),
        folder: (code != '-').then(Folder::default),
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

fn kind(record: &Record) -> Option<DifferenceKind> {
    record.differences.first().map(|difference| difference.kind)
}

#[test]
fn each_way_to_differ_has_its_kind() {
    use DifferenceKind::{Missing, Moved, Unknown};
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
fn the_domain_decides_about_interfaces_and_not_an_old_vm_xml() {
    for (own, live, expected) in [
        (None, Some(1), Some(DifferenceKind::Changed)),
        (Some(1), None, Some(DifferenceKind::Changed)),
        (None, None, None),
    ] {
        let interface = |mac| Interface {
            mac,
            bridge: String::new(),
            target: String::new(),
            model: String::new(),
        };
        let seen = Guest {
            nics: vec![Nic {
                network: Some(1),
                ..Nic::default()
            }],
            domain: Some(Domain {
                interfaces: Vec::from_iter(live.map(interface)),
                ..Domain::default()
            }),
            ..guest('A')
        };
        let own = Vm {
            macs: Vec::from_iter(own),
            ..vm('A', true)
        };
        assert_eq!(kind(&compare(Some(own), vec![seen], "")), expected);
    }
}

fn active(lcm_state: u8, disk: &str) -> Option<Vm> {
    let history = "<HISTORY_RECORDS><HISTORY><HOSTNAME>a</HOSTNAME><DS_ID>0</DS_ID><TM_MAD>local</TM_MAD></HISTORY></HISTORY_RECORDS>";
    Vm::parse(&format!("<VM><ID>0</ID><STATE>3</STATE><LCM_STATE>{lcm_state}</LCM_STATE><TEMPLATE>{disk}</TEMPLATE>{history}</VM>")).ok()
}

#[test]
fn a_guest_that_has_booted_is_adopted_out_of_every_operation() {
    const RUNNING_UNKNOWN_AND_FAILED_BOOTS: [u8; 6] = [3, 16, 36, 37, 47, 48];
    for lcm_state in (1..=71).filter(|state| !RUNNING_UNKNOWN_AND_FAILED_BOOTS.contains(state)) {
        for code in "AaBbf".chars() {
            let record = compare(
                active(lcm_state, ""),
                vec![Guest {
                    deployed: Some(1),
                    ..guest(code)
                }],
                "",
            );
            assert_eq!(
                Step::of(&record.differences[0], &record),
                Step::Adopt,
                "{lcm_state} {code}"
            );
        }
    }
    assert!(compare(active(1, ""), vec![guest('a')], "").is_settled());
}

#[test]
fn the_replaced_database_shows_a_disk_that_was_exchanged_for_a_like_one() {
    let with = |source: &str, deployed| {
        let mut vm = active(
            3,
            &format!("<DISK><DISK_ID>2</DISK_ID><SOURCE>{source}</SOURCE></DISK>"),
        )
        .unwrap();
        vm.guest.deployed = Some(deployed);
        vm
    };
    let own = with("a", 2);
    assert_eq!(
        [with("b", 3), with("a", 3), with("b", 1)].map(|replaced| replaced.supersedes(&own)),
        [true, false, false]
    );
    let record = Record {
        superseded: [0].into(),
        ..Record::default()
    };
    assert!(matches!(
        judge(&own, Some(&guest('A')), &record),
        Verdict::Differs(DifferenceKind::Changed, _)
    ));
}

#[test]
fn a_change_that_build_6_has_found_stays_until_its_host_answers_again() {
    let mut record = compare(Some(vm('A', true)), vec![guest('A').unobserved()], "");
    assert_eq!((kind(&record), &record.unverified), (None, &[0].into()));
    record.differences.push(Difference {
        kind: DifferenceKind::Changed,
        guest: guest('A'),
        expected: guest('A').place,
        reasons: Vec::new(),
        objections: Vec::new(),
    });
    update(
        &mut record,
        &Known {
            unconfirmed: [(0, vm('A', true))].into(),
            ..Known::default()
        },
    );
    assert_eq!(kind(&record), Some(DifferenceKind::Changed));
}

#[test]
fn a_move_that_was_cut_off_is_adopted_at_its_source() {
    let copy = |code, bytes: u64| Guest {
        folder: serde_json::from_value(serde_json::json!({"files": [{"layer": {"bytes": bytes}}]})).unwrap(),
        ..guest(code)
    };
    let record = compare(active(8, ""), vec![copy('a', 1), copy('b', 2)], "");
    assert_eq!(record.differences[0].guest.place.host(), Some("b"));
}

#[test]
fn a_guest_is_locked_until_its_disks_are_compared() {
    let in_ceph = "<DISK><DISK_ID>0</DISK_ID><DISK_TYPE>RBD</DISK_TYPE></DISK>";
    for (disk, seen, silent) in [
        ("", vec![], "a"),
        ("", vec![guest('A').unobserved()], "a"),
        (in_ceph, vec![guest('A')], ""),
    ] {
        let record = compare(active(3, disk), seen, silent);
        assert_eq!((kind(&record), record.unverified), (None, [0].into()));
    }
}

#[test]
fn a_guest_whose_storage_cannot_be_listed_is_not_removed_unseen() {
    for (driver, expected) in [("local", Step::Remove), ("lvm", Step::RemoveIfGone)] {
        let disk = format!("<DISK><DISK_ID>0</DISK_ID><TM_MAD>{driver}</TM_MAD></DISK>");
        let record = compare(active(3, &disk), Vec::new(), "");
        assert_eq!(Step::of(&record.differences[0], &record), expected, "{driver}");
    }
}

#[test]
fn a_guest_is_not_removed_unasked_while_a_host_that_was_offline_may_have_it() {
    let mut record = compare(active(3, ""), Vec::new(), "");
    assert!(Step::of(&record.differences[0], &record).is_safe());
    record.offline_in_backup.insert("d".to_owned());
    assert!(!Step::of(&record.differences[0], &record).is_safe());
}

#[test]
fn the_folder_of_a_removed_guest_is_no_leftover() {
    for (removed, expected) in [(vec![], None), (vec![0], Some(DifferenceKind::Unknown))] {
        let mut record = Record {
            sightings: vec![guest('b')],
            removed: removed.into_iter().collect(),
            ..Record::default()
        };
        let known = Known {
            terminated: [0].into(),
            ..Known::default()
        };
        update(&mut record, &known);
        assert_eq!(kind(&record), expected);
    }
}

#[test]
fn the_record_does_not_grow_with_the_hosts_that_see_a_folder() {
    let copies = (0..125).map(|host| Guest {
        place: Whereabouts::Host(host.to_string()),
        ..guest('b')
    });
    assert_eq!(
        compare(Some(vm('a', false)), copies.collect(), "a")
            .sightings
            .len(),
        MAX_SIGHTINGS_OF_GUEST
    );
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
        let is_locked = matches!(kind(&record), Some(DifferenceKind::Moved | DifferenceKind::Missing));
        prop_assert!(is_locked || record.unverified.contains(&0));
    }
}
