//! Scheduled actions of virtual machines.
//!
//! oned runs an action whose column `time` has passed and is above its column `done` (7.4.0, `ScheduledActionPool.cc`). An action waits
//! by a `done` that no time reaches. Its XML keeps the real value, so an update by its owner, which is a new order, ends the wait.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use jiff::tz::TimeZone;
use one_objects::scheduled_action::{End, Repeat};
use one_objects::xml::Node;
use onepod_database::ids::VMS;
use onepod_database::rows::LIVE_VMS;
use onepod_os::error::BoxError;

use super::order::{Decision, Order, Subject};
use crate::FrontEnd;
use crate::front_end::among;

pub(super) const POOL: &str = "schedaction_pool";
const NEVER: i32 = i32::MAX;

/// Sunstone and `onevm show` show it to the owner.
const MESSAGE: &str = "On hold after a restore, until updated or released";

/// An action that is in neither list counts as one that deletes or reverts data.
const HARMLESS: [&str; 6] = [
    "backup",
    "disk-snapshot-create",
    "hold",
    "release",
    "resume",
    "snapshot-create",
];
const STOPPING: [&str; 5] = ["poweroff", "reboot", "stop", "suspend", "undeploy"];

/// The last day of a leap year comes once in this many days.
const MAX_DAYS_BETWEEN_RUNS: i64 = 4 * 366;

#[derive(Debug, Default)]
struct Action {
    vm: i32,
    name: String,
    arguments: String,
    time: i64,
    done: i64,
    repeat: Option<Repeat>,
    /// For an hourly action, the hours between two runs.
    days: Vec<i16>,
    end: Option<i64>,
}

impl Action {
    fn read(action: Node<'_>) -> Option<Self> {
        Some(Self {
            vm: action.number("PARENT_ID")?,
            name: action.string("ACTION").to_owned(),
            arguments: action.string("ARGS").to_owned(),
            time: action.number("TIME")?,
            done: action.number("DONE").unwrap_or(-1),
            repeat: action.number("REPEAT").filter(|repeat| *repeat != Repeat::None),
            days: action
                .string("DAYS")
                .split(',')
                .filter_map(|day| day.trim().parse().ok())
                .collect(),
            end: action
                .number("END_VALUE")
                .filter(|_| action.number("END_TYPE") == Some(End::Date)),
        })
    }

    fn stops(&self) -> bool {
        STOPPING.contains(&self.name.trim_end_matches("-hard"))
    }

    fn must_wait(&self, now: i64) -> bool {
        if self.stops() {
            self.time <= now
        } else {
            !HARMLESS.contains(&self.name.as_str())
        }
    }

    /// When it runs after a release, if at all. A repeated action does not make up for the runs that it has missed.
    fn next_run(&self, now: i64, zone: &TimeZone) -> Option<i64> {
        let Some(repeat) = self.repeat.filter(|_| self.time <= now) else {
            return Some(self.time);
        };
        let hours = if repeat == Repeat::Hourly {
            *self.days.first()?
        } else {
            24
        };
        let step = 3600 * i64::from(hours.max(1));
        let is_its_day = |time: &i64| {
            Timestamp::from_second(*time).is_ok_and(|time| {
                let date = zone.to_datetime(time);
                self.days.contains(&match repeat {
                    Repeat::Hourly => hours,
                    Repeat::Weekly => date.weekday().to_sunday_zero_offset().into(),
                    Repeat::Monthly => date.day().into(),
                    _ => date.day_of_year() - 1,
                })
            })
        };
        let last_missed = now - (now - self.time) % step;
        let next = (1..=MAX_DAYS_BETWEEN_RUNS)
            .map(|steps| last_missed + steps * step)
            .find(is_its_day);
        next.filter(|time| self.end.is_none_or(|end| *time <= end))
    }

    fn describe(&self, vm: &str, now: i64) -> String {
        let date = |time| {
            Timestamp::from_second(time)
                .unwrap_or_default()
                .strftime("%Y-%m-%d %H:%M UTC")
        };
        let when = match self.next_run(now, &TimeZone::system()) {
            None => "repeated until a date that has passed".to_owned(),
            Some(time) if self.repeat.is_some() => format!("repeated, next at {}", date(time)),
            Some(time) if time <= now => {
                format!("overdue since {}: it runs as soon as it is released", date(time))
            }
            Some(time) => format!("at {}", date(time)),
        };
        let arguments = self.arguments.trim();
        let object = match (self.name.as_str(), arguments.split_once(',')) {
            _ if arguments.is_empty() => String::new(),
            ("disk-snapshot-revert" | "disk-snapshot-delete", Some((disk, snapshot))) => {
                format!(" (disk {}, snapshot {})", disk.trim(), snapshot.trim())
            }
            ("snapshot-revert" | "snapshot-delete", None) => format!(" (snapshot {arguments})"),
            _ => format!(" {arguments}"),
        };
        format!("{}{object} of VM {}{vm}, {when}", self.name, self.vm)
    }
}

async fn read(condition: &str, front_end: FrontEnd<'_>) -> Result<BTreeMap<i32, Action>, BoxError> {
    let condition =
        format!("type = 'VM' AND {condition} AND parent_id IN (SELECT oid FROM {VMS} WHERE {LIVE_VMS})");
    front_end.read(POOL, &condition, Action::read).await
}

pub(super) async fn hold(condition: &str, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    hold_among(condition, |_| true, front_end).await
}

/// A stop that came due while its virtual machine was locked would run as soon as the lock goes.
pub(crate) async fn hold_overdue(vms: &BTreeSet<i32>, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    hold_among(
        "TRUE",
        |action| action.stops() && vms.contains(&action.vm),
        front_end,
    )
    .await
}

async fn hold_among(
    condition: &str,
    is_chosen: impl Fn(&Action) -> bool,
    front_end: FrontEnd<'_>,
) -> Result<(), BoxError> {
    let now = Timestamp::now().as_second();
    let mut actions = read(&format!("time > done AND {condition}"), front_end).await?;
    actions.retain(|_, action| is_chosen(action) && action.must_wait(now));
    let chosen = among(actions.keys());
    front_end
        .rewrite(POOL, &chosen, |action, edits| {
            edits.set(action, "MESSAGE", MESSAGE);
        })
        .await?;
    Ok(front_end
        .rows
        .commit(&[format!("UPDATE {POOL} SET done = {NEVER} WHERE {chosen}")])
        .await?)
}

pub(super) async fn waiting(front_end: FrontEnd<'_>) -> Result<Vec<Order>, BoxError> {
    let actions = read(&format!("done = {NEVER}"), front_end).await?;
    let vms = among(actions.values().map(|action| &action.vm));
    let names = front_end
        .read(VMS, &vms, |vm| {
            Some(format!(" {:?} of {:?}", vm.string("NAME"), vm.string("UNAME")))
        })
        .await?;
    let now = Timestamp::now().as_second();
    let order = |(id, action): (i32, Action)| {
        let vm = action.vm;
        Subject::Action(id).order(action.describe(names.get(&vm).map_or("", String::as_str), now))
    };
    Ok(actions.into_iter().map(order).collect())
}

pub(super) async fn decide(id: i32, decision: Decision, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    let chosen = format!("oid = {id} AND done = {NEVER}");
    let Some(action) = read(&chosen, front_end).await?.remove(&id) else {
        return Ok(());
    };
    let next = action.next_run(Timestamp::now().as_second(), &TimeZone::system());
    let (time, done, message) = match (decision, next) {
        (Decision::Release, Some(time)) => (time, action.done, ""),
        _ => (action.time, action.time, "Discarded after a restore of the cloud"),
    };
    front_end
        .rewrite(POOL, &chosen, |action, edits| {
            edits.set(action, "TIME", &time);
            edits.set(action, "DONE", &done);
            edits.set(action, "MESSAGE", message);
        })
        .await?;
    Ok(front_end
        .rows
        .commit(&[format!(
            "UPDATE {POOL} SET time = {time}, done = {done} WHERE {chosen}"
        )])
        .await?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_destroys_always_waits_and_what_stops_only_if_it_is_overdue() {
        for (names, expected) in [
            (
                "terminate terminate-hard snapshot-revert snapshot-delete disk-snapshot-revert disk-snapshot-delete of-a-later-release",
                [true, true],
            ),
            (
                "poweroff poweroff-hard reboot reboot-hard undeploy undeploy-hard stop suspend",
                [true, false],
            ),
            (
                "backup snapshot-create disk-snapshot-create hold release resume",
                [false, false],
            ),
        ] {
            for name in names.split(' ') {
                let waits = [99, 101].map(|time| {
                    Action {
                        name: name.to_owned(),
                        time,
                        ..Action::default()
                    }
                    .must_wait(100)
                });
                assert_eq!(waits, expected, "{name}");
            }
        }
    }

    #[test]
    fn a_released_action_that_repeats_runs_at_its_next_time() {
        let at = |time: &str| {
            format!("2027-{time}:00Z")
                .parse::<Timestamp>()
                .unwrap()
                .as_second()
        };
        // A Friday evening, and the next Tuesday morning.
        let (time, now) = (at("01-01T20"), at("01-05T10"));
        for (repeat, days, end, expected) in [
            (None, vec![], None, Some("01-01T20")),
            (Some(Repeat::Hourly), vec![6], None, Some("01-05T14")),
            (Some(Repeat::Weekly), vec![2, 5], None, Some("01-05T20")),
            (Some(Repeat::Weekly), vec![0], None, Some("01-10T20")),
            (Some(Repeat::Monthly), vec![1], None, Some("02-01T20")),
            (Some(Repeat::Yearly), vec![0, 9], None, Some("01-10T20")),
            (Some(Repeat::Hourly), vec![6], Some(now), None),
        ] {
            let action = Action {
                time,
                repeat,
                days,
                end,
                ..Action::default()
            };
            assert_eq!(
                action.next_run(now, &TimeZone::UTC),
                expected.map(at),
                "{action:?}"
            );
        }
    }
}
