//! The store beside a server without a cache, and the classifier on random statements. `PROPTEST_CASES` makes a longer run.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::access::{OTHER_TABLES, Rows, TABLES};
use super::store::{MAX_BYTES, lifetime};
use super::*;
use crate::connection::wire::packet::{QUERY, encode};

/// Positions in `TABLES`.
const USER_POOL: usize = 0;
const GROUP_POOL: usize = 1;
const USER_QUOTAS: usize = 2;

fn access(statement: &str) -> Access {
    Access::of(&[&[QUERY], statement.as_bytes()].concat())
}

fn update(name: &str, body: &str, end: &str) -> String {
    format!(
        "UPDATE user_pool SET name = '{name}', body = '{body}', uid = 7, gid = 1, owner_u = 1, group_u = 0, other_u = 0{end}"
    )
}

#[test]
fn the_statements_of_a_call_are_lookups_and_a_write_names_its_rows() {
    let seventh = Rows::with_id(b"7");
    let none = Access::MayChange(Tables::NONE);
    let change = |table, rows| {
        let mut tables = Tables::only(table, rows);
        tables.0[OTHER_TABLES] = Rows::ALL;
        Access::MayChange(tables)
    };
    let other_lookup = Access::Lookup(OTHER_TABLES, Source::Rows(Rows::ALL));
    let lookup = |table| Access::Lookup(table, Source::Rows(seventh));
    for (statement, expected) in [
        (
            "SELECT oid FROM user_pool WHERE BINARY name = 'José'",
            Access::Lookup(USER_POOL, Source::AnsweredId),
        ),
        ("SELECT body FROM group_pool WHERE oid = 7", lookup(GROUP_POOL)),
        // 71 is in the bucket of 7.
        (
            "SELECT body FROM user_quotas WHERE user_oid = 71",
            lookup(USER_QUOTAS),
        ),
        ("SELECT body FROM user_pool WHERE oid = 1 FOR UPDATE", none),
        (
            "SELECT body FROM user_pool WHERE name = 'a' OR RAND() < '1'",
            none,
        ),
        ("SELECT body FROM vm_pool WHERE oid = 7", other_lookup),
        ("SELECT body FROM history WHERE vid = 7 AND seq = 0", other_lookup),
        ("SELECT body FROM history WHERE vid = 7 AND seq = RAND()", none),
        ("SELECT body FROM vm_pool WHERE oid = 7 FOR UPDATE", none),
        ("SELECT body FROM other.vm_pool WHERE oid = 7", none),
        (
            "UPDATE vm_pool SET body = '<VM/>' WHERE oid = 1",
            change(OTHER_TABLES, Rows::ALL),
        ),
        (
            &update("a", "<USER>\\n</USER>", " WHERE oid = 7"),
            change(0, seventh),
        ),
        (&update("a", "\\", " WHERE oid = 7"), change(0, Rows::ALL)),
        (&update("a", "", " WHERE oid = 7 OR 1"), change(0, Rows::ALL)),
        ("REPLACE INTO `USER_QUOTAS` VALUES (1, '')", change(2, Rows::ALL)),
        ("COMMIT", Access::MayChange(Tables::ALL)),
        ("SELECT 1; CALL anything()", Access::MayChange(Tables::ALL)),
    ] {
        assert_eq!(access(statement), expected, "{statement}");
    }
}

#[test]
fn the_id_of_a_name_outlives_only_changes_of_other_rows() {
    for (rows, changed, is_kept) in [
        (1, b"8", true),
        (1, b"7", false),
        (0, b"8", false),
        (2, b"8", false),
    ] {
        let cache = Cache::default();
        let look_up = || cache.look_up(0, Source::AnsweredId, Vec::new());
        let Lookup::Miss(ticket) = look_up() else {
            panic!("an empty cache has an answer")
        };
        // A result of MySQL: the number of columns, the column, an end, rows with the text 7, and an end.
        let columns: [&[u8]; 2] = [b"\x01", b"\x03def"];
        let end: [&[u8]; 1] = [b"\xfe"];
        let payloads = [&columns[..], &end, &vec![&b"\x017"[..]; rows], &end].concat();
        let packets = (1..).zip(payloads).map(|(number, payload)| Packet {
            number,
            payload: payload.to_vec(),
        });
        cache.insert(ticket, &packets.collect::<Vec<_>>());
        cache.clear(Tables::only(0, Rows::with_id(changed)));
        assert_eq!(matches!(look_up(), Lookup::Hit(_)), is_kept, "{rows} rows");
    }
}

/// The rows of the model, as table and id. The ids 1 and 65 share a bucket.
const ROWS: [(Table, &[u8]); 5] = [(0, b"1"), (0, b"2"), (0, b"65"), (1, b"1"), (OTHER_TABLES, b"1")];

/// A session that has begun a statement about one of [`ROWS`].
enum Running {
    /// With the answer, once the server has executed it.
    Read(usize, Ticket, Option<u32>),
    /// With whether the server has executed it.
    Write(usize, Tables, bool),
}

/// The words of statements that a server accepts, and of some that it does not.
fn words() -> impl Strategy<Value = String> {
    let words = vec![
        "SELECT",
        "select",
        "UPDATE",
        "DELETE",
        "INSERT",
        "TRUNCATE",
        "CALL",
        "WITH",
        "body",
        "oid",
        "name",
        "FROM",
        "WHERE",
        "=",
        "1",
        "'",
        "'a'",
        "\\",
        ";",
        ",",
        "/*!",
        "*/",
        "--",
        "\n",
        "`",
        "é",
        "user_pool",
        "USER_Pool",
        "one.group_pool",
        "user_quotas",
        "`group_quotas`",
        "vm_pool",
    ];
    let word = prop::sample::select(words);
    let separated =
        (word, prop::sample::select(&[" ", " ", " ", ""][..])).prop_map(|(word, gap)| [word, gap].concat());
    prop::collection::vec(separated, 0..9).prop_map(|words| words.concat())
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(56), failure_persistence: None, ..ProptestConfig::default() })]

    /// Sessions take their steps in any order. The value of a row counts its changes.
    #[test]
    fn a_hit_has_what_the_server_would_answer(steps in prop::collection::vec((0..4_usize, 0..ROWS.len(), 0..16_u8), 0..600)) {
        let mut store = Store::default();
        let mut now = Instant::now();
        let mut sessions = [const { None }; 4];
        let mut server = [0_u32; ROWS.len()];
        // For each row, the value before each change by an outside writer, and the time of that change.
        let mut missed: [Vec<(u32, Instant)>; ROWS.len()] = Default::default();
        for (session, row, choice) in steps {
            let table = ROWS[row].0;
            let rows = Rows::with_id(ROWS[row].1);
            let source = if choice % 2 == 0 { Source::Rows(rows) } else { Source::AnsweredId };
            // An idle session lets time pass (0), misses a write by somebody else (1), writes (2 to 4), or reads.
            sessions[session] = match (sessions[session].take(), choice) {
                (None, 0) => {
                    now += lifetime(table) * 3 / 10;
                    None
                }
                (None, 1) => {
                    missed[row].push((server[row], now));
                    server[row] += 1;
                    None
                }
                (None, 2..=4) => {
                    let tables = Tables::only(table, if choice == 2 { Rows::ALL } else { rows });
                    store.begin_change(tables);
                    Some(Running::Write(row, tables, false))
                }
                (None, _) => match store.look_up(table, source, ROWS[row].1.to_vec(), now) {
                    Lookup::Miss(ticket) => Some(Running::Read(row, ticket, None)),
                    Lookup::Hit(answer) => {
                        let value = u32::from_le_bytes(answer[..].try_into().unwrap());
                        let is_excused = |old| missed[row].iter().any(|(before, at)| *before == old && now < *at + lifetime(table));
                        prop_assert!((value..server[row]).all(is_excused), "{} instead of {}", value, server[row]);
                        None
                    }
                },
                (Some(Running::Read(row, ticket, None)), _) => Some(Running::Read(row, ticket, Some(server[row]))),
                (Some(Running::Read(row, ticket, Some(value))), _) => {
                    store.insert(ticket, &value.to_le_bytes(), ROWS[row].1);
                    None
                }
                (Some(Running::Write(row, tables, false)), _) => {
                    server[row] += 1;
                    Some(Running::Write(row, tables, true))
                }
                (Some(Running::Write(_, tables, true)), _) => {
                    store.end_change(tables);
                    None
                }
            };
        }
    }

    #[test]
    fn the_last_answer_is_kept_and_the_size_is_bounded(sizes in prop::collection::vec(0..MAX_BYTES - 1, 0..12)) {
        let mut store = Store::default();
        let now = Instant::now();
        for (key, size) in (0..).zip(sizes) {
            let Lookup::Miss(ticket) = store.look_up(0, Source::AnsweredId, vec![key], now) else { panic!("a new key has an answer") };
            store.insert(ticket, &vec![0; size], b"");
            prop_assert!(matches!(store.look_up(0, Source::AnsweredId, vec![key], now), Lookup::Hit(_)));
            prop_assert!(store.answers[0].by_key.values().map(|entry| entry.answer.len()).sum::<usize>() <= MAX_BYTES);
        }
    }

    #[test]
    fn only_a_single_select_may_name_a_table_without_emptying_it(statement in words(), cut in any::<prop::sample::Index>()) {
        let lower = statement.to_lowercase();
        let changes = access(&statement).changes();
        if !lower.starts_with("select") || lower.contains(';') {
            prop_assert!(TABLES.iter().zip(changes.0).all(|(name, rows)| rows == Rows::ALL || !lower.contains(name)));
            prop_assert_eq!(changes.0[OTHER_TABLES], Rows::ALL);
        }
        if !["select", "update", "delete", "insert"].iter().any(|verb| lower.starts_with(verb)) {
            prop_assert_eq!(changes, Tables::ALL);
        }
        let packet = encode(0, &[&[QUERY], statement.as_bytes()].concat());
        prop_assert_eq!(Access::of_bytes(&packet), access(&statement));
        prop_assert_eq!(Access::of_bytes(&packet[..cut.index(packet.len())]).changes(), Tables::ALL);
    }

    #[test]
    fn an_update_spares_other_rows_only_in_its_exact_form(name in words(), body in words(), end in words()) {
        let is_text = |text: &str| !text.contains(['\'', ';']) && !text.ends_with('\\');
        let is_exact = is_text(&name) && is_text(&body) && format!("7{end}").parse::<u32>().is_ok();
        let [rows, .., others] = access(&update(&name, &body, &format!(" WHERE oid = 7{end}"))).changes().0;
        prop_assert_eq!(others, Rows::ALL);
        prop_assert_eq!(rows, if is_exact { Rows::with_id(format!("7{end}").as_bytes()) } else { Rows::ALL });
    }

    #[test]
    fn a_lookup_ends_with_its_only_literal(value in words(), bytes in prop::collection::vec(any::<u8>(), 0..40)) {
        let is_lookup = matches!(access(&format!("SELECT body FROM user_pool WHERE name = {value}")), Access::Lookup(0, _));
        let is_text = value.starts_with('\'') && value.ends_with('\'') && value.matches(['\'', '\\', ';']).count() == 2;
        prop_assert_eq!(is_lookup, is_text || value.parse::<i32>().is_ok());
        prop_assert!(matches!(Access::of(&bytes), Access::MayChange(_)));
    }
}
