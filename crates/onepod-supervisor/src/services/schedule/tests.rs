//! Schedules against a wall clock that is set, and that changes in spring and autumn.

use proptest::prelude::*;

use super::*;

fn at(text: &str) -> ZonedDateTime {
    text.parse().unwrap()
}

fn timestamp(text: &str) -> Timestamp {
    text.parse().unwrap()
}

/// The next local time of a schedule.
fn next(schedule: &Schedule, now: &str) -> String {
    let now = at(now);
    let next = schedule.next(&now).unwrap();
    next.to_zoned_datetime(now.time_zone().clone())
        .datetime()
        .to_string()
}

fn daily(time: &str) -> Schedule {
    let (hour, minute) = time.split_once(':').unwrap();
    cron(&format!("{minute} {hour} * * *")).unwrap()
}

fn cron(text: &str) -> Result<Schedule, BoxError> {
    RawSchedule::Cron(text.to_owned()).try_into()
}

fn each_minute(seconds: impl IntoIterator<Item = i8>) -> Schedule {
    Schedule::AtSeconds(seconds.into_iter().collect())
}

#[test]
fn daily_follows_the_local_clock() {
    for (time, now, expected) in [
        (
            "00:00",
            "2026-11-23T18:00:00+01:00[Europe/Madrid]",
            "2026-11-24T00:00:00",
        ),
        // The moment itself is over.
        (
            "00:00",
            "2026-11-24T00:00:00+01:00[Europe/Madrid]",
            "2026-11-25T00:00:00",
        ),
        ("18:30", "2026-11-23T18:00:00+00:00[UTC]", "2026-11-23T18:30:00"),
        // In spring 02:00 becomes 03:00.
        (
            "02:30",
            "2026-03-28T12:00:00+01:00[Europe/Madrid]",
            "2026-03-29T03:00:00",
        ),
        (
            "02:30",
            "2026-03-29T03:30:00+02:00[Europe/Madrid]",
            "2026-03-30T02:30:00",
        ),
        // In autumn 03:00 becomes 02:00, and the second 02:30 does not count.
        (
            "02:30",
            "2026-10-24T12:00:00+02:00[Europe/Madrid]",
            "2026-10-25T02:30:00",
        ),
        (
            "02:30",
            "2026-10-25T02:30:00+02:00[Europe/Madrid]",
            "2026-10-26T02:30:00",
        ),
        // Samoa skipped 30 December 2011.
        (
            "02:30",
            "2011-12-29T12:00:00-10:00[Pacific/Apia]",
            "2011-12-31T00:00:00",
        ),
    ] {
        assert_eq!(next(&daily(time), now), expected, "{time} at {now}");
    }
    let first = daily("02:30").next(&at("2026-10-24T12:00:00+02:00[Europe/Madrid]"));
    assert_eq!(first, Some(timestamp("2026-10-25T00:30:00Z")));
}

#[test]
fn at_seconds_of_each_minute() {
    let schedule = each_minute([40, 10]);
    for (now, expected) in [
        ("12:00:00", "12:00:10"),
        ("12:00:09.999", "12:00:10"),
        ("12:00:10", "12:00:40"),
        ("12:00:10.5", "12:00:40"),
        ("12:00:40", "12:01:10"),
        ("23:59:59", "00:00:10"),
    ] {
        let found = next(&schedule, &format!("2026-11-23T{now}+00:00[UTC]"));
        assert!(found.ends_with(expected), "{now}: {found}");
    }
}

#[test]
fn rejects_impossible_schedules() {
    for text in [
        "0 24 * * *",
        "61 * * * *",
        "0 0 30 2 *",
        "0 0 * *",
        "0 0 0 * * *",
        "@reboot",
        "",
    ] {
        assert!(cron(text).is_err(), "{text}");
    }
    for seconds in [vec![], vec![60], vec![-1], vec![10, 60]] {
        let raw = RawSchedule::AtSeconds(seconds.iter().copied().collect());
        assert!(Schedule::try_from(raw).is_err(), "{seconds:?}");
    }
    assert!(Schedule::try_from(RawSchedule::EverySeconds(0)).is_err());
}

#[test]
fn is_due_once_for_each_moment() {
    let mut table = Timetable::new(daily("00:00"), None, &at("2026-11-23T23:58:30+00:00[UTC]"));
    assert_eq!(table.wait(timestamp("2026-11-23T23:58:30Z")), MAX_WAIT);
    assert!(!table.is_due(&at("2026-11-23T23:59:30+00:00[UTC]")));
    assert_eq!(
        table.wait(timestamp("2026-11-23T23:59:30Z")),
        Duration::from_secs(30)
    );
    assert!(table.is_due(&at("2026-11-24T00:00:00+00:00[UTC]")));
    assert!(!table.is_due(&at("2026-11-24T00:00:00+00:00[UTC]")));
    assert_eq!(table.next, Some(timestamp("2026-11-25T00:00:00Z")));
}

#[test]
fn follows_a_clock_that_is_set() {
    let mut table = Timetable::new(
        Schedule::EverySeconds(600),
        None,
        &at("2026-11-23T12:00:00+00:00[UTC]"),
    );
    assert!(
        table.is_due(&at("2026-11-25T12:00:00+00:00[UTC]")),
        "two days later: one run is made up for"
    );
    assert!(!table.is_due(&at("2026-11-25T12:00:01+00:00[UTC]")));
    assert_eq!(table.next, Some(timestamp("2026-11-25T12:10:00Z")));
    assert!(
        !table.is_due(&at("2025-11-25T12:00:00+00:00[UTC]")),
        "a year earlier"
    );
    assert_eq!(table.next, Some(timestamp("2025-11-25T12:10:00Z")));
}

#[test]
fn only_missed_runs_of_cron_schedules_are_due_at_once() {
    let now = at("2026-11-23T08:00:00+00:00[UTC]");
    for (last, due) in [
        (Some("2026-11-20T00:00:00Z"), true),
        (Some("2026-11-22T23:59:59Z"), true),
        (Some("2026-11-23T00:00:00Z"), false),
        (Some("2027-01-01T00:00:00Z"), false),
        (None, false),
    ] {
        let last = last.map(timestamp);
        assert_eq!(
            Timetable::new(daily("00:00"), last, &now).is_due(&now),
            due,
            "{last:?}"
        );
        assert!(
            !Timetable::new(each_minute([10]), last, &now).is_due(&now),
            "{last:?}"
        );
    }
}

fn schedule() -> impl Strategy<Value = Schedule> {
    prop_oneof![
        (0..24, 0..60).prop_map(|(hour, minute)| daily(&format!("{hour:02}:{minute:02}"))),
        prop::collection::btree_set(0..60_i8, 1..5).prop_map(each_minute),
        (1..100_000_u32).prop_map(Schedule::EverySeconds),
    ]
}

proptest! {
    #[test]
    fn next_moment_is_in_the_near_future(
        schedule in schedule(),
        second in 0..4_000_000_000_i64,
        nanosecond in 0..1_000_000_000_i32,
        zone in prop::sample::select(vec!["UTC", "Europe/Madrid", "America/New_York", "Asia/Kolkata", "Pacific/Apia", "Australia/Lord_Howe"]),
    ) {
        let now = Timestamp::new(second, nanosecond).unwrap().in_tz(zone).unwrap();
        let next = schedule.next(&now).unwrap();
        prop_assert!(next > now.timestamp());
        let ahead = next.duration_since(now.timestamp()).as_secs();
        match &schedule {
            // A day, the hour of autumn, and a skipped day.
            Schedule::Cron(_) => prop_assert!(ahead <= 49 * 3_600, "{ahead}"),
            Schedule::AtSeconds(seconds) => {
                prop_assert!(ahead <= 60);
                let moment = next.to_zoned_datetime(now.time_zone().clone());
                prop_assert!(seconds.contains(&moment.second()));
                prop_assert_eq!(moment.subsec_nanosecond(), 0);
            }
            Schedule::EverySeconds(seconds) => prop_assert_eq!(ahead, i64::from(*seconds)),
        }
    }

    #[test]
    fn is_due_once_however_the_clock_is_set(
        schedule in schedule(),
        checks in prop::collection::vec(1_700_000_000..1_800_000_000_i64, 1..40),
    ) {
        let moment = |second: i64| Timestamp::from_second(second).unwrap().in_tz("Europe/Madrid").unwrap();
        let mut table = Timetable::new(schedule, None, &moment(1_750_000_000));
        for second in checks {
            let now = moment(second);
            table.is_due(&now);
            prop_assert!(!table.is_due(&now));
            prop_assert!(table.next.unwrap() > now.timestamp());
            prop_assert!(table.wait(now.timestamp()) <= MAX_WAIT);
        }
    }
}

#[test]
fn daily_is_a_cron_schedule() {
    let daily = |time: &str| {
        Schedule::try_from(RawSchedule::Daily(time.to_owned())).map(|schedule| schedule.describe())
    };
    assert_eq!(daily("03:30").unwrap(), "30 03 * * *");
    assert!(daily("24:00").is_err());
    assert!(daily("3").is_err());
}
