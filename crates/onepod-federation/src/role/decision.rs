//! Compares the role in the settings with the zone that the database is. This module has no side effects.

use onepod_database::federation::Membership;
use onepod_os::elsewhere::DELETE_ZONE_AND_LINK_AS;
use onepod_os::error::{BoxError, fail};
use onepod_os::format;

/// The role in the settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Wanted {
    NoRole,
    Master,
    /// With the zone id in the slave's link.
    Slave(i32),
}

/// What a start does about the federation.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Decision {
    /// oned runs as a cloud of its own: as this zone, or in its mode `STANDALONE`.
    Alone(Option<i32>),
    /// oned runs as the master, with this zone id.
    Lead(i32),
    Join,
    Follow,
}

/// `others` are the names of the other zones in the database.
pub(super) fn decide(
    wanted: Wanted,
    stored: Option<Membership>,
    others: &[String],
) -> Result<Decision, BoxError> {
    let Some(Membership { zone_id, is_slave }) = stored else {
        return Ok(match wanted {
            Wanted::Slave(_) => Decision::Join,
            Wanted::Master => Decision::Lead(0),
            Wanted::NoRole => Decision::Alone(None),
        });
    };
    match wanted {
        Wanted::Slave(id) if id == zone_id && is_slave => Ok(Decision::Follow),
        // The zone has left its federation, and its settings have not been changed yet.
        Wanted::Slave(_) if zone_id != 0 && !is_slave && others.is_empty() => {
            Ok(Decision::Alone(Some(zone_id)))
        }
        Wanted::Slave(_) if zone_id == 0 && others.is_empty() => Ok(Decision::Join),
        Wanted::Slave(id) if id != zone_id => fail(format!(
            "the link is that of zone {id}, but this database is zone {zone_id} of a federation. Nothing was \
             changed. Use the role and the Secret of zone {zone_id}. If a restored master has forgotten this zone, \
             and has linked it as zone {id}, run {}",
            DELETE_ZONE_AND_LINK_AS.fill(&[&id, &zone_id])
        )),
        Wanted::NoRole | Wanted::Master if is_slave => fail(format!(
            "this database is the slave {zone_id} of a federation, which cannot have a second master. Nothing was \
             changed. Set ONEPOD_ZONE_ROLE (federation.role of the chart) to slave. To make the zone a cloud of \
             its own, run `onepod zone leave` in it first"
        )),
        Wanted::Master => Ok(Decision::Lead(zone_id)),
        Wanted::NoRole if others.is_empty() => Ok(Decision::Alone(Some(zone_id).filter(|id| *id != 0))),
        _ => fail(format!(
            "this database is the master of {}, which would miss all changes. Nothing was changed. Set \
             ONEPOD_ZONE_ROLE (federation.role of the chart) to master, and remove those zones first",
            format::list(others)
        )),
    }
}

#[cfg(test)]
mod tests {
    use Decision::{Alone, Follow, Join, Lead};

    use super::*;

    #[test]
    fn a_database_changes_its_role_only_where_no_zone_is_left_behind() {
        let roles = [
            Wanted::NoRole,
            Wanted::Master,
            Wanted::Slave(100),
            Wanted::Slave(101),
        ];
        for (stored, others, expected) in [
            (
                None,
                0,
                [Some(Alone(None)), Some(Lead(0)), Some(Join), Some(Join)],
            ),
            (
                Some((0, false)),
                0,
                [Some(Alone(None)), Some(Lead(0)), Some(Join), Some(Join)],
            ),
            (Some((0, false)), 1, [None, Some(Lead(0)), None, None]),
            (Some((100, true)), 1, [None, None, Some(Follow), None]),
            (
                Some((100, false)),
                0,
                [
                    Some(Alone(Some(100))),
                    Some(Lead(100)),
                    Some(Alone(Some(100))),
                    Some(Alone(Some(100))),
                ],
            ),
        ] {
            let stored = stored.map(|(zone_id, is_slave)| Membership { zone_id, is_slave });
            let others = vec!["other".to_owned(); others];
            let found = roles.map(|wanted| decide(wanted, stored, &others).ok());
            assert_eq!(found, expected, "{stored:?} with {others:?}");
        }
    }
}
