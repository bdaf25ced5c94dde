//! `onedb purge-done` and `purge-history`. The real ones send their statements through oned's API, so these connect as oned does.

use std::fmt::Write as _;
use std::ops::Range;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;

use crate::cli::Arguments;
use crate::config::Config;
use crate::db::Db;
use crate::oned::existing_database;
use crate::place::Directories;

pub(super) fn done(arguments: &Arguments<'_>) -> Result<(String, u8), String> {
    let db = connect()?;
    let period = period(arguments)?;
    let mut output = String::new();
    for row in db.query("SELECT oid, short_body FROM vm_pool WHERE state = 6", &[])? {
        let [id, body] = &row[..] else {
            continue;
        };
        let ended = body
            .split_once("<ETIME>")
            .and_then(|(_, rest)| rest.split('<').next()?.parse().ok());
        if period.contains(&ended.unwrap_or(0)) {
            let _ = write!(output, "VM with ID: {id} purged \r");
            db.run("DELETE FROM vm_pool WHERE oid = ?", &[id])?;
            db.run("DELETE FROM history WHERE vid = ?", &[id])?;
        }
    }
    Ok((output, 0))
}

/// The last two records of a virtual machine stay. The real one also numbers them again.
pub(super) fn history(arguments: &Arguments<'_>) -> Result<(String, u8), String> {
    let db = connect()?;
    let period = period(arguments)?;
    let old = format!(
        "SELECT vid, seq FROM history h JOIN vm_pool ON oid = vid WHERE state <> 6 AND h.stime >= {} AND h.etime BETWEEN 1 AND {}
         AND seq + 2 <= (SELECT MAX(seq) FROM history WHERE vid = h.vid)",
        period.start, period.end
    );
    for row in db.query(&old, &[])? {
        if let [id, number] = &row[..] {
            db.run("DELETE FROM history WHERE vid = ? AND seq = ?", &[id, number])?;
        }
    }
    Ok((String::new(), 0))
}

fn connect() -> Result<Db, String> {
    let place = Directories::from_environment();
    Ok(existing_database(&place, &Config::load(&place)?, 2500)?)
}

fn period(arguments: &Arguments<'_>) -> Result<Range<i64>, String> {
    let start = second(arguments, "--start")?.unwrap_or(0);
    Ok(start..second(arguments, "--end")?.unwrap_or(Timestamp::now().as_second()))
}

fn second(arguments: &Arguments<'_>, option: &str) -> Result<Option<i64>, String> {
    let parse = |text| TimeZone::UTC.to_timestamp(DateTime::strptime("%Y-%m-%d %H:%M:%S UTC", text)?);
    let time = arguments.option(&[option]).map(parse).transpose();
    Ok(time
        .map_err(|error| format!("invalid argument: {option}: {error}"))?
        .map(Timestamp::as_second))
}
