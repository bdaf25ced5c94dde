//! `onedb purge-done` and `purge-history`. The real ones send their statements through oned's API, so these connect as oned does.

use std::fmt::Write as _;
use std::ops::Range;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;

use crate::cli::Arguments;
use crate::config::Config;
use crate::db::Db;
use crate::oned::mysql_address;
use crate::place::Place;

pub(super) fn done(arguments: &Arguments<'_>) -> Result<(String, u8), String> {
    let (db, period) = (connect()?, period(arguments)?);
    let mut output = String::new();
    for row in db
        .query("SELECT oid, short_body FROM vm_pool WHERE state = 6", &[])
        .map_err(|error| error.0)?
    {
        let [id, body] = &row[..] else {
            continue;
        };
        let ended = body
            .split_once("<ETIME>")
            .and_then(|(_, rest)| rest.split('<').next()?.parse().ok());
        if period.contains(&ended.unwrap_or(0)) {
            let _ = write!(output, "VM with ID: {id} purged \r");
            for statement in [
                "DELETE FROM vm_pool WHERE oid = ?",
                "DELETE FROM history WHERE vid = ?",
            ] {
                db.run(statement, &[id]).map_err(|error| error.0)?;
            }
        }
    }
    Ok((output, 0))
}

/// The last two records of a virtual machine stay. The real one also numbers them again.
pub(super) fn history(arguments: &Arguments<'_>) -> Result<(String, u8), String> {
    let (db, period) = (connect()?, period(arguments)?);
    let old = format!(
        "SELECT vid, seq FROM history h JOIN vm_pool ON oid = vid WHERE state <> 6 AND h.stime >= {} AND h.etime BETWEEN 1 AND {}
         AND seq + 2 <= (SELECT MAX(seq) FROM history WHERE vid = h.vid)",
        period.start, period.end
    );
    for row in db.query(&old, &[]).map_err(|error| error.0)? {
        if let [id, number] = &row[..] {
            db.run("DELETE FROM history WHERE vid = ? AND seq = ?", &[id, number])
                .map_err(|error| error.0)?;
        }
    }
    Ok((String::new(), 0))
}

fn connect() -> Result<Db, String> {
    let place = Place::from_environment();
    let config = Config::load(&place)?;
    let db = match config.get_in("DB", "BACKEND", "") {
        "sqlite" => Db::sqlite(&place.var().join("one.db"), 2500),
        _ => Db::existing_mysql(mysql_address(&config)),
    };
    db.map_err(|error| error.0)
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
