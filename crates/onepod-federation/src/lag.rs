//! Compares a slave with its master.
//!
//! oned changes a shared table and writes the record of its log in two statements without a transaction (7.0.2 to
//! 7.4.0, `LogDB::_exec_wr`). If the master is killed between them, no slave ever gets the change, although all
//! logs are equal. The comparison therefore looks at the content of the tables too.

use futures_util::future::try_join;
use one_xmlrpc::{Client, Error};
use onepod_database::federation::{NOT_SHARED, SHARED_TABLES};
use onepod_os::elsewhere::SYNC_SLAVE;
use onepod_os::error::{BoxError, fail};
use onepod_os::format;
use onepod_status::zones::{ZoneState, ZoneView};

use crate::sql;

/// Checksums read whole tables, so after equal checksums, the next ones are due only so many comparisons later.
const CHECKSUM_PERIOD: u32 = 4;

/// Each resumption adds a record to the log, so a stalled slave gets one only once in so many comparisons.
const RESUMPTION_PERIOD: u32 = 4;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Comparison {
    /// The index of the last record that the slave has applied.
    pub position: u64,
    /// Whether the master's log has that record. Otherwise the master cannot send the next one.
    pub is_in_log: bool,
    /// The number of records that the slave lacks, and the age of the oldest one.
    pub records: u64,
    pub seconds: u64,
    /// The tables whose content differs. `None` unless both sides had checksums at the same position.
    pub differing: Option<Vec<&'static str>>,
}

/// Expressions for a zone's position, and then for the checksum of each shared table.
fn state_expressions(has_checksums: bool) -> Vec<String> {
    let checksums = SHARED_TABLES.iter().filter(|_| has_checksums).map(|table| {
        let row = if *table == "acl" {
            "oid, userset, resource, rights, zone"
        } else {
            "oid, body"
        };
        format!("(SELECT COALESCE(SUM(CRC32(CONCAT_WS(',', {row}))), 0) FROM {table})")
    });
    [sql::position()].into_iter().chain(checksums).collect()
}

/// Whether both zones have the same position and tables. They are read at the same time, because a busy master changes again
/// while a slave sums large tables. `false` does not prove a divergence: a change may be on its way.
pub(crate) async fn are_equal(master: &Client, slave: &Client) -> Result<bool, Error> {
    let expressions = state_expressions(true);
    let (of_master, of_slave) =
        try_join(sql::words(master, &expressions), sql::words(slave, &expressions)).await?;
    Ok(of_master.len() == expressions.len() && of_master == of_slave)
}

pub async fn compare(master: &Client, slave: &Client, has_checksums: bool) -> Result<Comparison, BoxError> {
    let expressions = state_expressions(has_checksums);
    let of_slave = sql::words(slave, &expressions).await?;
    let position = of_slave.first().ok_or("the slave has no log")?.parse()?;
    let mut comparison = behind(master, position).await?;
    if has_checksums && comparison.records == 0 {
        let of_master = sql::words(master, &expressions).await?;
        let tables = SHARED_TABLES
            .into_iter()
            .zip(of_master.iter().zip(&of_slave).skip(1));
        let differing = tables
            .filter(|(_, (one, other))| one != other)
            .map(|(table, _)| table);
        comparison.differing = (of_master.first() == of_slave.first()).then(|| differing.collect());
    }
    Ok(comparison)
}

/// Whether the master's log has the position of a slave's running oned, which the slave's database may not have.
pub async fn can_continue(master: &Client, slave: &Client) -> Result<bool, BoxError> {
    Ok(match slave.raft_status().await?.federation_index {
        Some(position) if position != NOT_SHARED => behind(master, position).await?.is_in_log,
        _ => false,
    })
}

/// How far a position is behind the end of the master's log.
pub(crate) async fn behind(master: &Client, position: u64) -> Result<Comparison, BoxError> {
    let later = format!("FROM logdb WHERE fed_index > {position} AND fed_index < {NOT_SHARED}");
    let expressions = [
        format!("(SELECT COUNT(*) FROM logdb WHERE fed_index = {position})"),
        format!("(SELECT COUNT(*) {later})"),
        format!("(SELECT COALESCE(GREATEST(UNIX_TIMESTAMP() - MIN(timestamp), 0), 0) {later})"),
    ];
    let [found, records, seconds] = &sql::words(master, &expressions).await?[..] else {
        return fail("the master has not described its log");
    };
    Ok(Comparison {
        position,
        is_in_log: found != "0",
        records: records.parse()?,
        seconds: seconds.parse()?,
        differing: None,
    })
}

/// Makes a shared change without any effect. After its own start, or after a slave has refused a record, the
/// master sends nothing more until the next shared change (7.4.0, `src/raft/FedReplicaManager.cc`).
pub async fn resume_replication(master: &Client) -> Result<(), Error> {
    sql::replicate(master, "UPDATE zone_pool SET oid = oid WHERE oid < 0").await
}

/// Whether the master's oned has purged the next record for a slave since its last start. Until its next start, oned
/// then never calls that slave again, even after a synchronization (7.0.2 to 7.4.0, `get_next_record`).
pub fn has_given_up(oned_log: &str) -> bool {
    let since_start = oned_log.rsplit("[ONE][I]: Starting OpenNebula").next();
    since_start.is_some_and(|lines| lines.contains("[FRM][E]: Missing federation record previous to"))
}

/// Judges the successive comparisons of one slave.
#[derive(Debug, Default)]
pub struct Tracker {
    /// How many more comparisons may go without checksums. Only equal checksums raise the number.
    unchecked: u32,
    position: u64,
    /// How many successive comparisons have found the slave behind, at the same position.
    stalls: u32,
    /// How many successive checksums have differed, and in which tables the last ones have.
    mismatches: u32,
    differing: Vec<&'static str>,
}

impl Tracker {
    pub fn wants_checksums(&self) -> bool {
        self.unchecked == 0
    }

    /// Whether [`resume_replication`] is due.
    pub fn wants_resumption(&self) -> bool {
        self.stalls % RESUMPTION_PERIOD == 1
    }

    pub fn update(&mut self, name: &str, comparison: &Result<Comparison, BoxError>) -> ZoneView {
        let view = |state, reason: String| ZoneView {
            name: name.to_owned(),
            state,
            lag_records: comparison.as_ref().ok().map(|found| found.records),
            lag_seconds: comparison.as_ref().ok().map(|found| found.seconds),
            reason,
        };
        let found = match comparison {
            Ok(found) => found,
            Err(error) => {
                self.stalls = 0;
                return ZoneView::unknown(name, error.to_string());
            }
        };
        let is_content_equal = found.differing.as_ref().map_or(self.unchecked > 0, Vec::is_empty);
        self.unchecked = match &found.differing {
            Some(_) if is_content_equal => CHECKSUM_PERIOD - 1,
            Some(_) => 0,
            None => self.unchecked.saturating_sub(1),
        };
        let is_stalled = found.is_in_log && found.records > 0 && found.position == self.position;
        self.stalls = if is_stalled {
            self.stalls.saturating_add(1)
        } else {
            0
        };
        self.position = found.position;
        if let Some(differing) = &found.differing {
            self.mismatches = if differing.is_empty() {
                0
            } else {
                self.mismatches.saturating_add(1)
            };
            self.differing.clone_from(differing);
        }
        if !found.is_in_log {
            let reason = format!(
                "the master's log lacks the last change that the zone has applied: the master was restored from \
                 an older backup, or the zone was away for too long. Run {SYNC_SLAVE}"
            );
            view(ZoneState::Diverged, reason)
        } else if self.mismatches > 1 {
            // A single mismatch can be a change that the master has made and is about to log.
            let tables = format::list(&self.differing);
            view(
                ZoneState::Diverged,
                format!("other content than on the master in {tables}. Run {SYNC_SLAVE}"),
            )
        } else if self.stalls >= RESUMPTION_PERIOD {
            let reason = format!(
                "the zone applies no changes. Check that the master can reach the zone's address; if it \
                          can, run {SYNC_SLAVE}"
            );
            view(ZoneState::Behind, reason)
        } else if found.records > 0 || !is_content_equal {
            view(ZoneState::Behind, String::new())
        } else {
            view(ZoneState::InSync, String::new())
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use ZoneState::{Behind, Diverged, InSync, Unknown};
    use axum::Router;
    use one_xmlrpc::Credentials;
    use tokio::net::TcpListener;
    use tokio::sync::Barrier;

    use super::*;

    /// A zone that answers only when the other zone has got its query too.
    async fn zone((position, checksum): (u64, u32), both_asked: Arc<Barrier>) -> Client {
        let checksums = format!(" {checksum}").repeat(SHARED_TABLES.len());
        let result = format!(
            "<SQL_COMMAND><RESULT><ROW><words>{position}{checksums}</words></ROW></RESULT></SQL_COMMAND>"
        );
        let answer = format!(
            "<methodResponse><params><param><value><array><data><value><boolean>1</boolean></value>\
             <value><string>{}</string></value></data></array></value></param></params></methodResponse>",
            result.replace('<', "&lt;")
        );
        let oned = Router::new().fallback(move || async move {
            both_asked.wait().await;
            answer
        });
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint = format!("http://{}/RPC2", listener.local_addr().unwrap());
        tokio::spawn(async { axum::serve(listener, oned).await });
        Client::new(
            endpoint.parse().unwrap(),
            Credentials::new("oneadmin", "secret").unwrap(),
        )
    }

    #[tokio::test]
    async fn equality_is_read_from_both_zones_at_the_same_time() {
        for (of_slave, expected) in [((5, 1), true), ((4, 1), false), ((5, 2), false)] {
            let both_asked = Arc::new(Barrier::new(2));
            let master = zone((5, 1), Arc::clone(&both_asked)).await;
            let slave = zone(of_slave, both_asked).await;
            assert_eq!(
                are_equal(&master, &slave).await.unwrap(),
                expected,
                "{of_slave:?}"
            );
        }
    }

    #[test]
    fn a_slave_is_diverged_from_the_second_mismatch_until_a_match() {
        let mut tracker = Tracker::default();
        let same = Some(vec![]);
        let other = Some(vec!["acl"]);
        for (position, records, differing, state, resumes) in [
            (5, 0, &other, Behind, false),
            (5, 0, &same, InSync, false),
            (5, 2, &None, Behind, true),
            (5, 3, &None, Behind, false),
            (8, 0, &other, Behind, false),
            (9, 0, &other, Diverged, false),
            (10, 1, &None, Diverged, false),
            (11, 0, &same, InSync, false),
            (0, 0, &None, Diverged, false),
        ] {
            let comparison = Comparison {
                position,
                is_in_log: position > 0,
                records,
                seconds: 0,
                differing: differing.clone(),
            };
            let found = tracker.update("edge", &Ok(comparison)).state;
            assert_eq!(
                (found, tracker.wants_resumption()),
                (state, resumes),
                "at {position}"
            );
        }
        assert_eq!(tracker.update("edge", &fail("no answer")).state, Unknown);
    }

    #[test]
    fn checksums_stay_due_and_the_slave_is_not_in_sync_until_they_are_equal() {
        let mut tracker = Tracker::default();
        for (round, (differing, state, are_due)) in [
            (None, Behind, true),
            (Some(vec![]), InSync, false),
            (None, InSync, false),
            (None, InSync, false),
            (None, InSync, true),
            (None, Behind, true),
            (Some(vec!["acl"]), Behind, true),
        ]
        .into_iter()
        .enumerate()
        {
            let comparison = Comparison {
                is_in_log: true,
                differing,
                ..Comparison::default()
            };
            let found = tracker.update("edge", &Ok(comparison)).state;
            assert_eq!((found, tracker.wants_checksums()), (state, are_due), "{round}");
        }
    }
}
