//! The log of OpenNebula's Raft, whose records each server applies to a database of its own.

use onepod_os::paths::Paths;
use onepod_settings::Settings;

use crate::connection::query;

/// Records that are not applied although a later one is. oned applies them in their order and never returns to one, so their changes are
/// missing in this database. Neither a server nor sqlite reads more than a few rows of the indexes for it; with `MAX`, sqlite reads all.
const SKIPPED: &str = "SELECT CAST(COUNT(*) AS CHAR), '' FROM logdb WHERE applied = 0 AND log_index < \
    (SELECT log_index FROM logdb WHERE +applied = 1 ORDER BY log_index DESC LIMIT 1)";

pub async fn skipped_records(settings: &Settings, paths: &Paths) -> Result<u64, String> {
    let rows = query::pairs(SKIPPED, settings, paths).await?;
    let count = rows.first().and_then(|(count, _)| count.parse().ok());
    count.ok_or_else(|| "the database did not count the records".to_owned())
}

#[cfg(test)]
mod tests {
    use rusqlite::Connection;

    use super::*;

    /// The state of the records from the first on, and how many are skipped. The last ones of a server that is cut off are not applied yet.
    #[test]
    fn counts_records_before_the_last_applied_one() {
        for (applied, expected) in [
            ("", "0"),
            ("0", "0"),
            ("1111", "0"),
            ("111000", "0"),
            ("110100100", "3"),
        ] {
            let connection = Connection::open_in_memory().unwrap();
            let table = "CREATE TABLE logdb (log_index BIGINT UNSIGNED PRIMARY KEY, applied BOOLEAN)";
            connection.execute(table, []).unwrap();
            for (index, applied) in applied.char_indices() {
                let insert = format!("INSERT INTO logdb VALUES ({index}, {applied})");
                connection.execute(&insert, []).unwrap();
            }
            let found: String = connection.query_row(SKIPPED, [], |row| row.get(0)).unwrap();
            assert_eq!(found, expected, "{applied}");
        }
    }
}
