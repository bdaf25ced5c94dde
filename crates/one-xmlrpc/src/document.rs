//! The XML documents inside oned's answers, reduced to the fields that this product uses. Unknown elements are skipped, so
//! a later release may add any.

use std::fmt;

use one_objects::xml::{Element, is_space, shorten};
use one_objects::{host, raft, zone};

use crate::read_error::ReadError;
use crate::shape::Shape as _;

/// A user, as `one.user.info` describes it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct User {
    /// 0 is oneadmin, 1 is serveradmin.
    pub id: i32,
    /// The name that the user logs in with.
    pub name: String,
    /// The user's primary group.
    pub group_id: i32,
    /// `core` for users whose password is in the database, `server_cipher` for serveradmin.
    pub auth_driver: String,
    /// False while the user is not allowed to log in.
    pub enabled: bool,
    /// The password column of the database.
    pub password: StoredPassword,
}

/// The password column of the database: a SHA-256 in hexadecimal digits for the drivers `core` and `server_cipher`. For the
/// latter it is all that a login token needs, so `Debug` hides it.
#[derive(Clone, PartialEq, Eq)]
pub struct StoredPassword(String);

impl StoredPassword {
    /// Whether the column has exactly this text.
    #[must_use]
    pub fn is(&self, text: &str) -> bool {
        self.0 == text
    }
}

impl fmt::Debug for StoredPassword {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("StoredPassword(redacted)")
    }
}

/// A server, as `one.zone.raftstatus` describes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RaftStatus {
    /// Its number in the zone; -1 for the only one.
    pub server_id: i32,
    /// Whether it leads.
    pub state: raft::State,
    /// In a federation, the last record of the master's log that it has.
    pub federation_index: Option<u64>,
}

/// A hypervisor, as `one.hostpool.info` describes it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Host {
    /// oned's number for it.
    pub id: i32,
    /// The name or address at which oned reaches it.
    pub name: String,
    /// What oned knows about it.
    pub state: host::State,
}

/// A zone, as `one.zone.info` describes it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Zone {
    /// oned's number for it.
    pub id: i32,
    /// False while it refuses changes.
    pub is_enabled: bool,
    attributes: Vec<(String, String)>,
}

impl Zone {
    /// The value of an attribute, if it is not empty.
    #[must_use]
    pub fn attribute(&self, name: &str) -> Option<&str> {
        let mut found = self.attributes.iter().filter(|(other, _)| other == name);
        found
            .next()
            .map(|(_, value)| value.as_str())
            .filter(|value| !value.is_empty())
    }
}

/// Reads a `<USER>` document.
pub(crate) fn user(xml: &str) -> Result<User, ReadError> {
    let user = Element::parse(xml)?.named("USER")?;
    Ok(User {
        id: number(&user, "ID")?,
        name: text(&user, "NAME")?.to_owned(),
        group_id: number(&user, "GID")?,
        auth_driver: text(&user, "AUTH_DRIVER")?.to_owned(),
        enabled: number(&user, "ENABLED")? != 0,
        password: StoredPassword(text(&user, "PASSWORD")?.to_owned()),
    })
}

/// Reads a `<RAFT>` document.
pub(crate) fn raft(xml: &str) -> Result<RaftStatus, ReadError> {
    let raft = Element::parse(xml)?.named("RAFT")?;
    Ok(RaftStatus {
        server_id: number(&raft, "SERVER_ID")?,
        state: number(&raft, "STATE")?.into(),
        federation_index: raft.number("FEDLOG_INDEX"),
    })
}

/// Reads a `<HOST_POOL>` document.
pub(crate) fn hosts(xml: &str) -> Result<Vec<Host>, ReadError> {
    let pool = Element::parse(xml)?.named("HOST_POOL")?;
    let host = |host: &Element| {
        Ok(Host {
            id: number(host, "ID")?,
            name: text(host, "NAME")?.to_owned(),
            state: number(host, "STATE")?.into(),
        })
    };
    pool.children
        .iter()
        .filter(|child| child.name == "HOST")
        .map(host)
        .collect()
}

/// Reads the number of oned's own zone from its configuration. It is 0 without a federation.
pub(crate) fn own_zone(xml: &str) -> Result<i32, ReadError> {
    let configuration = Element::parse(xml)?.named("OPENNEBULA_CONFIGURATION")?;
    let federation = configuration
        .children
        .iter()
        .find(|child| child.name == "FEDERATION");
    match federation {
        Some(federation) if federation.children.iter().any(|child| child.name == "ZONE_ID") => {
            number(federation, "ZONE_ID")
        }
        _ => Ok(0),
    }
}

/// Reads a `<ZONE>` document.
pub(crate) fn zone(xml: &str) -> Result<Zone, ReadError> {
    let zone = Element::parse(xml)?.named("ZONE")?;
    let template = zone.children.iter().find(|child| child.name == "TEMPLATE");
    let attributes = template.iter().flat_map(|template| &template.children);
    Ok(Zone {
        id: number(&zone, "ID")?,
        is_enabled: zone::State::from(number(&zone, "STATE")?) == zone::State::Enabled,
        attributes: attributes
            .map(|attribute| (attribute.name.clone(), attribute.text.clone()))
            .collect(),
    })
}

/// The text of the first child of this name.
fn text<'a>(element: &'a Element, name: &str) -> Result<&'a str, ReadError> {
    match element.children.iter().find(|child| child.name == name) {
        Some(child) if child.children.is_empty() => Ok(&child.text),
        Some(_) => Err(ReadError::NotText(name.to_owned())),
        None => Err(ReadError::Missing(name.to_owned())),
    }
}

fn number(element: &Element, name: &str) -> Result<i32, ReadError> {
    let text = text(element, name)?;
    let invalid = |_| ReadError::InvalidField(format!("{}/{name}", element.name), shorten(text));
    text.trim_matches(is_space).parse().map_err(invalid)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{HostState, RaftState};

    #[test]
    fn finds_fields_in_any_order_between_others() {
        let xml =
            "<USER><TEMPLATE><ID>9</ID><NAME>x</NAME></TEMPLATE><AUTH_DRIVER><![CDATA[core]]></AUTH_DRIVER>
            <NEW a='1'/><ENABLED>0</ENABLED><NAME>caf&#233; &amp; co</NAME><PASSWORD>f4&#100;</PASSWORD>
            <GID>1</GID><ID> 7 </ID><ID>8</ID></USER>";
        let user = user(xml).unwrap();
        assert_eq!(
            (user.id, &*user.name, &*user.auth_driver, user.enabled),
            (7, "café & co", "core", false)
        );
        assert!(user.password.is("f4d"));
        assert!(!user.password.is("f4"));
        assert_eq!(format!("{:?}", user.password), "StoredPassword(redacted)");
    }

    #[test]
    fn only_a_server_that_is_alone_or_leads_is_the_leader() {
        let state = |number| {
            raft(&format!(
                "<RAFT><SERVER_ID>1</SERVER_ID><STATE>{number}</STATE></RAFT>"
            ))
        };
        let states: Vec<_> = (0..4)
            .map(|number| state(number).unwrap().state.leads())
            .collect();
        assert_eq!(states, [true, false, false, true]);
        let unknown = state(4).unwrap();
        assert_eq!((unknown.server_id, unknown.state), (1, RaftState::Unknown(4)));
    }

    #[test]
    fn reads_hosts() {
        let found =
            hosts("<HOST_POOL><HOST><ID>3</ID><NAME>a</NAME><STATE>8</STATE></HOST></HOST_POOL>").unwrap();
        assert_eq!(
            found,
            [Host {
                id: 3,
                name: "a".to_owned(),
                state: HostState::Offline
            }]
        );
    }

    #[test]
    fn reads_zones() {
        let zone = zone(
            "<ZONE><ID>7</ID><NAME>x</NAME><STATE>1</STATE><TEMPLATE><A><![CDATA[b]]></A><C></C></TEMPLATE></ZONE>",
        )
        .unwrap();
        assert_eq!((zone.id, zone.is_enabled), (7, false));
        assert_eq!((zone.attribute("A"), zone.attribute("C")), (Some("b"), None));
        let configuration =
            |federation| format!("<OPENNEBULA_CONFIGURATION>{federation}</OPENNEBULA_CONFIGURATION>");
        assert_eq!(own_zone(&configuration("")).unwrap(), 0);
        let federation = "<FEDERATION><ZONE_ID><![CDATA[7]]></ZONE_ID></FEDERATION>";
        assert_eq!(own_zone(&configuration(federation)).unwrap(), 7);
    }

    #[test]
    fn names_a_missing_or_invalid_field() {
        for (xml, reason) in [
            ("<ZONE><ID>1</ID></ZONE>", "no <STATE>"),
            ("<ZONE><ID>x</ID></ZONE>", "ZONE/ID is not a whole number: x"),
            ("<USER/>", "<USER> instead of <ZONE>"),
            ("7.0.2", "text outside the root element"),
        ] {
            assert_eq!(zone(xml).unwrap_err().to_string(), reason, "{xml:?}");
        }
    }
}
