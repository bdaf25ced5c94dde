//! Disables the zone, so that OpenNebula refuses changes while its drivers finish, and enables it again.
//!
//! A driver that is killed leaves its virtual machine or image in a state that only an administrator can end. An attribute of the zone
//! says that onepod has disabled it, and until when; a zone that an administrator has disabled stays so.

use std::fmt;

use jiff::Timestamp;
use one_xmlrpc::{Client, Credentials, Endpoint, Error, Zone};

use crate::auth;
use crate::paths::Paths;
use crate::status::view::QuiescedView;

/// The attribute of the zone. Its value is an [`Until`].
pub(crate) const MARK: &str = "ONEPOD_QUIESCED_UNTIL";

const NEXT_START: &str = "the next start";
const REACHABLE: &str = "clients can reach the front-end";

/// When changes are accepted again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Until {
    /// After `onepod quiesce`.
    NextStart,
    /// Before an upgrade, which may never replace the pod.
    Time(Timestamp),
    /// After a migration, which can be undone as long as nothing is written.
    Reachable,
}

impl Until {
    /// The mark of a zone.
    pub(crate) fn of(zone: &Zone) -> Option<Self> {
        Some(match zone.attribute(MARK)? {
            REACHABLE => Self::Reachable,
            text => text.parse().map_or(Self::NextStart, Self::Time),
        })
    }

    pub(crate) fn is_for_upgrade(self) -> bool {
        matches!(self, Self::Time(_))
    }

    pub(crate) fn view(self) -> QuiescedView {
        let cause = match self {
            Self::NextStart => "because of `onepod quiesce`",
            Self::Time(_) => "because an upgrade is about to replace this pod",
            Self::Reachable => "so that a rollback can still undo the migration of the database",
        };
        QuiescedView {
            until: self.to_string(),
            message: format!(
                "OpenNebula refuses changes until {self}, {cause}. To accept them now, run `onepod resume` in this pod"
            ),
        }
    }
}

impl fmt::Display for Until {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NextStart => f.write_str(NEXT_START),
            Self::Time(time) => write!(f, "{time:.0}"),
            Self::Reachable => f.write_str(REACHABLE),
        }
    }
}

/// Logs in as oneadmin with the first of the known passwords that is valid.
pub(crate) async fn log_in(
    endpoint: &Endpoint,
    given: Option<Credentials>,
    paths: &Paths,
) -> Result<Client, String> {
    let known = auth::candidates(&paths.one_auth()).map_err(|error| error.to_string())?;
    let known = known.iter().filter_map(|login| login.credentials().ok());
    let mut problem = "oneadmin's password is unknown".to_owned();
    for credentials in given.into_iter().chain(known) {
        let client = Client::new(endpoint.clone(), credentials);
        match client.system_version().await {
            Ok(_) => return Ok(client),
            Err(error @ Error::Authentication { .. }) => problem = error.to_string(),
            Err(error) => return Err(error.to_string()),
        }
    }
    Err(problem)
}

/// Makes oned refuse changes. If it does already, only the time of an upgrade is replaced.
pub(crate) async fn begin(client: &Client, until: Until) -> Result<(), Error> {
    let zone = client.own_zone().await?;
    if !zone.is_enabled {
        if !Until::of(&zone).is_some_and(Until::is_for_upgrade) {
            return Ok(());
        }
        // A disabled zone refuses its own update too.
        client.zone_enable(zone.id, true).await?;
    }
    client
        .zone_update(zone.id, &format!("{MARK} = \"{until}\""))
        .await?;
    client.zone_enable(zone.id, false).await
}

/// Accepts changes again if the zone has a selected mark. Returns whether it had one.
pub(crate) async fn end(client: &Client, is_selected: impl FnOnce(Until) -> bool) -> Result<bool, Error> {
    let zone = client.own_zone().await?;
    if !Until::of(&zone).is_some_and(is_selected) {
        return Ok(false);
    }
    client.zone_enable(zone.id, true).await?;
    client.zone_update(zone.id, &format!("{MARK} = \"\"")).await?;
    Ok(true)
}
