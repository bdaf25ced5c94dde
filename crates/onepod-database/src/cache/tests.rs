//! The store beside a server without a cache, and the classifier on random statements. `PROPTEST_CASES` makes a longer run.

use std::time::Duration;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::access::TABLES;
use super::store::{LIFETIME, MAX_BYTES};
use super::*;
use crate::wire::packet::{QUERY, encode};

fn access(statement: &str) -> Access {
    Access::of(&[&[QUERY], statement.as_bytes()].concat())
}

#[test]
fn the_statements_of_a_call_are_lookups_and_a_write_names_its_table() {
    let only = |table| Access::MayChange(Tables(TABLES.map(|name| name == table)));
    for (statement, expected) in [
        (
            "SELECT oid FROM user_pool WHERE BINARY name = 'José'",
            Access::Lookup(0),
        ),
        ("SELECT body FROM group_pool WHERE oid = 1", Access::Lookup(1)),
        (
            "SELECT body FROM user_quotas WHERE user_oid = 0",
            Access::Lookup(2),
        ),
        ("SELECT body FROM user_pool WHERE oid = 1 FOR UPDATE", only("")),
        (
            "SELECT body FROM user_pool WHERE name = 'a' OR RAND() < '1'",
            only(""),
        ),
        ("UPDATE vm_pool SET body = '<VM/>' WHERE oid = 1", only("")),
        ("REPLACE INTO `USER_QUOTAS` VALUES (1, '')", only("user_quotas")),
        ("COMMIT", Access::MayChange(Tables::ALL)),
        ("SELECT 1; CALL anything()", Access::MayChange(Tables::ALL)),
    ] {
        assert_eq!(access(statement), expected, "{statement}");
    }
}

/// A session that has begun a statement.
enum Running {
    /// With the answer, once the server has executed it.
    Read(Table, Ticket, Option<u32>),
    /// With whether the server has executed it.
    Write(Table, bool),
}

/// The words of statements that a server accepts, and of some that it does not.
fn words() -> impl Strategy<Value = String> {
    let words = "SELECT|select|UPDATE|DELETE|INSERT|TRUNCATE|CALL|WITH|body|oid|name|FROM|WHERE|=|1|'|'a'|\\|;|,|/*!|*/|--|\n|`|é|\
                 user_pool|USER_Pool|one.group_pool|user_quotas|`group_quotas`|vm_pool";
    let word = prop::sample::select(words.split('|').collect::<Vec<_>>());
    let separated =
        (word, prop::sample::select(&[" ", " ", " ", ""][..])).prop_map(|(word, gap)| [word, gap].concat());
    prop::collection::vec(separated, 0..9).prop_map(|words| words.concat())
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(56), failure_persistence: None, ..ProptestConfig::default() })]

    /// Sessions take their steps in any order. Each table has one row, whose value counts its changes.
    #[test]
    fn a_hit_has_what_the_server_would_answer(steps in prop::collection::vec((0..4_usize, 0..2_usize, 0..12_u8), 0..400)) {
        let (mut store, mut now) = (Store::default(), Instant::now());
        let (mut sessions, mut server) = ([const { None }; 4], [0_u32; 2]);
        // For each table, the value before each change by an outside writer, and the time of that change.
        let mut missed: [Vec<(u32, Instant)>; 2] = Default::default();
        for (session, table, choice) in steps {
            let only = |table: Table| Tables(std::array::from_fn(|index| index == table));
            sessions[session] = match (sessions[session].take(), choice) {
                (None, 0) => {
                    now += Duration::from_millis(300);
                    None
                }
                (None, 1) => {
                    missed[table].push((server[table], now));
                    server[table] += 1;
                    None
                }
                (None, 2 | 3) => {
                    store.begin_change(only(table));
                    Some(Running::Write(table, false))
                }
                (None, _) => match store.look_up(table, vec![0], now) {
                    Lookup::Miss(ticket) => Some(Running::Read(table, ticket, None)),
                    Lookup::Hit(answer) => {
                        let value = u32::from_le_bytes(answer[..].try_into().unwrap());
                        let is_excused = |old| missed[table].iter().any(|(before, at)| *before == old && now < *at + LIFETIME);
                        prop_assert!((value..server[table]).all(is_excused), "{} instead of {}", value, server[table]);
                        None
                    }
                },
                (Some(Running::Read(table, ticket, None)), _) => Some(Running::Read(table, ticket, Some(server[table]))),
                (Some(Running::Read(_, ticket, Some(value))), _) => {
                    store.insert(ticket, &value.to_le_bytes());
                    None
                }
                (Some(Running::Write(table, false)), _) => {
                    server[table] += 1;
                    Some(Running::Write(table, true))
                }
                (Some(Running::Write(table, true)), _) => {
                    store.end_change(only(table));
                    None
                }
            };
        }
    }

    #[test]
    fn the_last_answer_is_kept_and_the_size_is_bounded(sizes in prop::collection::vec(0..MAX_BYTES - 1, 0..12)) {
        let (mut store, now) = (Store::default(), Instant::now());
        for (key, size) in (0..).zip(sizes) {
            let Lookup::Miss(ticket) = store.look_up(0, vec![key], now) else { panic!("a new key has an answer") };
            store.insert(ticket, &vec![0; size]);
            prop_assert!(matches!(store.look_up(0, vec![key], now), Lookup::Hit(_)));
            prop_assert!(store.0[0].by_key.values().map(|(_, answer)| answer.len()).sum::<usize>() <= MAX_BYTES);
        }
    }

    #[test]
    fn only_a_single_select_may_name_a_table_without_emptying_it(statement in words(), cut in any::<prop::sample::Index>()) {
        let lower = statement.to_lowercase();
        let changes = access(&statement).changes();
        if !lower.starts_with("select") || lower.contains(';') {
            prop_assert!(TABLES.iter().zip(changes.0).all(|(name, is_emptied)| is_emptied || !lower.contains(name)));
        }
        if !["select", "update", "delete", "insert"].iter().any(|verb| lower.starts_with(verb)) {
            prop_assert_eq!(changes, Tables::ALL);
        }
        let packet = encode(0, &[&[QUERY], statement.as_bytes()].concat());
        prop_assert_eq!(Access::of_bytes(&packet), access(&statement));
        prop_assert_eq!(Access::of_bytes(&packet[..cut.index(packet.len())]).changes(), Tables::ALL);
    }

    #[test]
    fn a_lookup_ends_with_its_only_literal(value in words(), bytes in prop::collection::vec(any::<u8>(), 0..40)) {
        let is_lookup = access(&format!("SELECT body FROM user_pool WHERE name = {value}")) == Access::Lookup(0);
        let is_text = value.starts_with('\'') && value.ends_with('\'') && value.matches(['\'', '\\', ';']).count() == 2;
        prop_assert_eq!(is_lookup, is_text || value.parse::<i32>().is_ok());
        prop_assert!(matches!(Access::of(&bytes), Access::MayChange(_)));
    }
}
