//! The timer `showback`: calculates the costs of virtual machines, one month at a time.
//!
//! Without a period, oned parses the cloud's whole history every night, in pieces of 10,000 records (7.4.0, `calculate_showback`).

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::civil::Date;
use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan as _};
use one_xmlrpc::{Argument, Endpoint};
use onepod_database::showback;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_settings::{Settings, auth};

const CALL_TIMEOUT: Duration = Duration::from_hours(1);

pub async fn calculate(settings: &Settings, oned: &Endpoint, paths: &Paths) -> Result<(), BoxError> {
    let Some(first) = showback::first_record(settings, paths).await? else {
        return Ok(());
    };
    // oned's months are those of the pod's time zone.
    let month_of = |time| TimeZone::system().to_datetime(time).date().first_of_month();
    let calculated = showback::calculated_months(settings, paths).await?;
    let client = auth::log_in(oned, None, paths).await?.with_timeout(CALL_TIMEOUT);
    for date in open_months(month_of(first), month_of(Timestamp::now()), &calculated) {
        tracing::info!("showback: calculating {}", date.strftime("%Y-%m"));
        let (month, year) = (i32::from(date.month()), i32::from(date.year()));
        client
            .execute(
                "one.vmpool.calculateshowback",
                &[month, year, month, year].map(Argument::Int),
            )
            .await?;
    }
    Ok(())
}

/// Months are calculated in order, so one is complete if the next has costs too. The month before the current one stays open, because
/// somebody may have calculated only the current one by hand.
fn open_months(first: Date, current: Date, calculated: &BTreeSet<Date>) -> Vec<Date> {
    let is_open = |month: &Date| {
        let next = month.saturating_add(1.month());
        next >= current || !calculated.contains(month) || !calculated.contains(&next)
    };
    first
        .series(1.month())
        .take_while(|month| *month <= current)
        .filter(is_open)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_month_is_lost_after_an_outage_or_an_interruption() {
        let month = |number: &i8| Date::constant(2026, *number, 1);
        for (calculated, open) in [
            (&[][..], &[1, 2, 3, 4, 5, 6][..]),
            (&[1, 2, 3, 4, 5, 6], &[5, 6]),
            (&[1, 2], &[2, 3, 4, 5, 6]),
            (&[1, 2, 4, 5, 6], &[2, 3, 5, 6]),
        ] {
            let found = open_months(month(&1), month(&6), &calculated.iter().map(month).collect());
            assert_eq!(found, open.iter().map(month).collect::<Vec<_>>());
        }
    }
}
