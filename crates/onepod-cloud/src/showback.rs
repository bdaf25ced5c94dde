//! The timer `showback`: calculates the costs of virtual machines, one month at a time.
//!
//! One call holds up to 10,000 records in oned's memory, and ignores all further ones (7.4.0, `calculate_showback`).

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
    let start_of = |month: Date| TimeZone::system().to_timestamp(month.into());
    let current = month_of(Timestamp::now());
    let client = auth::log_in(oned, None, paths).await?.with_timeout(CALL_TIMEOUT);
    let mut failure = None;
    // The newest month comes first, in case the timer's limit ends the run.
    for date in current
        .series(-1.month())
        .take_while(|month| *month >= month_of(first))
    {
        tracing::info!("showback: calculating {}", date.strftime("%Y-%m"));
        let (month, year) = (i32::from(date.month()), i32::from(date.year()));
        let time = start_of(date)?..start_of(date.checked_add(1.month())?)?.min(Timestamp::now());
        client
            .execute(
                "one.vmpool.calculateshowback",
                &[month, year, month, year].map(Argument::Int),
            )
            .await?;
        let unbilled = showback::unbilled(time, settings, paths).await?;
        if unbilled > 0 {
            let text = format!(
                "{unbilled} VMs have incomplete costs for {year}-{month:02}, because oned reads only 10,000 records of a month. Bill them from `oneacct`"
            );
            tracing::warn!("showback: {text}");
            // An older month has been billed, and must not fail the timer for ever.
            if date >= current.checked_sub(1.month())? {
                failure = Some(text);
            }
        }
    }
    failure.map_or(Ok(()), |text| Err(text.into()))
}
