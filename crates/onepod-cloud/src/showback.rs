//! The timer `showback`: calculates the costs of virtual machines, one month at a time.
//!
//! One call holds up to 10,000 records in oned's memory, and ignores all further ones (7.4.0, `calculate_showback`). The timer bills
//! those itself.

use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use jiff::civil::Date;
use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan as _};
use one_objects::xml::Document;
use one_xmlrpc::{Argument, Client, Endpoint};
use onepod_database::rows::Rows;
use onepod_database::showback;
use onepod_os::error::{BoxError, Explain as _};
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::{Settings, auth};

mod costs;

use costs::Tariff;

/// The name of the timer in services.toml.
pub const UNIT: &str = "showback";

/// The timer's variables that count, as they do for the vendor's `oneshowback`: the file with the login, and the URL of the API.
/// That program ignores `ONE_XMLRPC_TIMEOUT` too (7.4.0).
pub const VARIABLES: [&str; 2] = [LOGIN_FILE, API_URL];

const LOGIN_FILE: &str = "ONE_AUTH";
const API_URL: &str = "ONE_XMLRPC";

const CALL_TIMEOUT: Duration = Duration::from_hours(1);

/// Their records are in memory together.
const MACHINES_PER_STATEMENT: usize = 100;

pub async fn calculate(settings: &Settings, oned: &Endpoint, paths: &Paths) -> Result<(), BoxError> {
    let Some(first) = showback::first_record(settings, paths).await? else {
        return Ok(());
    };
    let zone = time_zone_of_oned(settings);
    let month_of = |time| zone.to_datetime(time).date().first_of_month();
    let start_of = |month: Date| zone.to_timestamp(month.into());
    let current = month_of(Timestamp::now());
    let client = log_in(settings, oned, paths).await?.with_timeout(CALL_TIMEOUT);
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
        Box::pin(bill_the_rest(date, &time, oned, settings, paths)).await?;
    }
    Ok(())
}

/// `time` is the past of the month. The rows pass oned, so that the servers of OpenNebula's Raft all get them.
async fn bill_the_rest(
    month: Date,
    time: &Range<Timestamp>,
    oned: &Endpoint,
    settings: &Settings,
    paths: &Paths,
) -> Result<(), BoxError> {
    let tariff = Tariff::read(&oned_conf::Document::parse(
        files::read(&paths.oned_conf())?.unwrap_or_default(),
    )?);
    let seconds = time.start.as_second()..time.end.as_second();
    for machines in showback::unbilled(time, settings, paths)
        .await?
        .chunks(MACHINES_PER_STATEMENT)
    {
        let range = machines[0]..=machines[machines.len() - 1];
        let records = showback::records(range, time, settings, paths).await?;
        let mut rows = Vec::new();
        for of_machine in records.chunk_by(|(_, one), (_, other)| one == other) {
            let id = of_machine[0].1;
            let documents: Vec<_> = of_machine
                .iter()
                .filter_map(|(xml, _)| Document::parse(xml).ok())
                .collect();
            let bill = tariff.bill(
                id,
                &Vec::from_iter(documents.iter().map(Document::root)),
                month,
                &seconds,
            );
            let body = bill.map(|bill| Rows::new(settings, paths).literal(&bill));
            rows.extend(body.map(|body| format!("({id}, {}, {}, {body})", month.year(), month.month())));
        }
        if !rows.is_empty() {
            let statement = format!(
                "REPLACE INTO vm_showback (vmid, year, month, body) VALUES {}",
                rows.join(", ")
            );
            // The timer's own login may not send statements.
            let client = auth::log_in(oned, None, paths).await?;
            client
                .execute(
                    "one.system.sql",
                    &[Argument::Text(&statement), Argument::Bool(false)],
                )
                .await?;
        }
    }
    Ok(())
}

async fn log_in(settings: &Settings, oned: &Endpoint, paths: &Paths) -> Result<Client, BoxError> {
    let variables = settings.service_environment().of(UNIT);
    let endpoint = match variables.get(API_URL) {
        Some(url) => url
            .trim()
            .parse::<Endpoint>()
            .explain(|reason| format!("the timer's variable {API_URL} is not valid: {reason}"))?,
        None => oned.clone(),
    };
    // Without such a file, the vendor's client logs in as oneadmin too.
    let file = variables
        .get(LOGIN_FILE)
        .map(Path::new)
        .filter(|file| file.is_file());
    let Some(file) = file.filter(|file| *file != paths.one_auth()) else {
        return Ok(auth::log_in(&endpoint, None, paths).await?);
    };
    let login = auth::read(file)?.ok_or_else(|| {
        format!(
            "{} (the timer's variable {LOGIN_FILE}) must have a line NAME:PASSWORD",
            file.display()
        )
    })?;
    Ok(Client::new(endpoint, login.credentials()?))
}

/// The time zone in which oned's months begin.
fn time_zone_of_oned(settings: &Settings) -> TimeZone {
    let own = settings
        .service_environment()
        .of("oned")
        .remove("TZ")
        .and_then(|name| {
            let name = name.trim_start_matches(':');
            TimeZone::get(name).or_else(|_| TimeZone::posix(name)).ok()
        });
    own.unwrap_or_else(TimeZone::system)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn months_begin_in_the_time_zone_that_oned_is_given() {
        for name in ["ONEPOD_ENV_all__TZ", "ONEPOD_ENV_oned__TZ"] {
            let environment = [("OPENNEBULA_HOSTNAME", "a"), (name, "ABC-13")];
            let settings =
                onepod_settings::load(environment.map(|(name, value)| (name.into(), value.into()))).unwrap();
            let offset = time_zone_of_oned(&settings).to_offset(Timestamp::UNIX_EPOCH);
            assert_eq!(offset, jiff::tz::offset(13), "{name}");
        }
    }
}
