//! The settings `ONEPOD_ZONE_*`: the role of this cloud in a federation.

use std::net::IpAddr;

use one_xmlrpc::{Endpoint, EndpointError};
use onepod_os::elsewhere::LINK_PRINTS;

use crate::values::{InvalidValue, invalid};
use crate::{Secret, Settings};

#[derive(Debug, Clone)]
pub enum Role {
    /// `address` is where the slaves reach the master's API.
    Master {
        name: String,
        address: Endpoint,
    },
    Slave(Link),
}

impl Role {
    /// The id of a new zone with this role.
    pub(crate) fn zone_id(&self) -> i32 {
        match self {
            Self::Master { .. } => 0,
            Self::Slave(link) => link.zone_id,
        }
    }
}

impl Settings {
    /// `None` outside of a federation.
    pub fn zone_role(&self) -> Option<&Role> {
        self.zone_role.as_deref()
    }

    /// `None` unless this cloud is a slave.
    pub fn zone_link(&self) -> Option<&Link> {
        match self.zone_role()? {
            Role::Master { .. } => None,
            Role::Slave(link) => Some(link),
        }
    }

    /// The zone as which oned runs. `None` stands for oned's mode `STANDALONE`.
    pub fn zone_id(&self) -> Option<i32> {
        self.zone_id
    }

    /// The same with the zone that the database is. Without a role, oned runs as a master without slaves.
    #[must_use]
    pub fn with_zone(mut self, zone_id: Option<i32>, has_role: bool) -> Self {
        self.zone_role.take_if(|_| !has_role);
        Self { zone_id, ..self }
    }

    /// The same with other passwords of oneadmin and serveradmin.
    #[must_use]
    pub fn with_logins(self, oneadmin_password: Option<Secret>, serveradmin_secret: Option<Secret>) -> Self {
        Self {
            oneadmin_password,
            serveradmin_secret,
            ..self
        }
    }
}

/// What `onepod zone link` tells a slave about itself and its master.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link {
    pub zone_id: i32,
    pub zone_name: String,
    pub zone_address: Endpoint,
    pub master: Endpoint,
    /// A login token for the master's API.
    pub token: Secret,
}

impl Link {
    /// The value of `ONEPOD_ZONE_LINK`.
    pub fn to_secret(&self) -> Secret {
        let id = self.zone_id;
        let name = &self.zone_name;
        let token = self.token.expose();
        Secret::new(format!(
            "{id} {name} {} {} {token}",
            self.zone_address, self.master
        ))
    }
}

pub(crate) fn link(text: &str) -> Result<Link, InvalidValue> {
    let parse = || {
        let [id, name, address, master, token] = text.split_whitespace().collect::<Vec<_>>()[..] else {
            return None;
        };
        Some(Link {
            zone_id: id.parse().ok().filter(|id| *id > 0)?,
            zone_name: zone_name(name).ok()?,
            zone_address: zone_address(address).ok()?,
            master: zone_address(master).ok()?,
            token: Secret::new(token),
        })
    };
    let advice = format!("Give the value of the key link in the Secret that {LINK_PRINTS}.");
    parse().map_or_else(|| invalid("the value is not a valid link", &advice), Ok)
}

/// A [`Role`] without the settings that belong to it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RoleKind {
    Master,
    Slave,
}

pub(crate) fn kind(text: &str) -> Result<RoleKind, InvalidValue> {
    match text.to_ascii_lowercase().as_str() {
        "master" => Ok(RoleKind::Master),
        "slave" => Ok(RoleKind::Slave),
        _ => invalid(format!("\"{text}\" is not a valid role"), "Give master or slave."),
    }
}

pub fn zone_name(text: &str) -> Result<String, InvalidValue> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    if (1..=63).contains(&text.len()) && text.bytes().all(is_allowed) {
        return Ok(text.to_owned());
    }
    let advice = "Give 1 to 63 letters, digits, dots, hyphens or underscores.";
    invalid(format!("\"{text}\" is not a valid name of a zone"), advice)
}

pub fn zone_address(text: &str) -> Result<Endpoint, InvalidValue> {
    let advice = "Give the URL at which the other zones reach the zone's API, such as https://one.example.org/RPC2 \
                  or http://one.example.org:2633/RPC2.";
    let address: Endpoint = text
        .parse()
        .or_else(|error: EndpointError| invalid(error.to_string(), advice))?;
    let is_own = |ip: IpAddr| ip.is_loopback() || ip.is_unspecified();
    if address.host().eq_ignore_ascii_case("localhost") || address.host().parse().is_ok_and(is_own) {
        return invalid(format!("{} leads every zone to itself", address.host()), advice);
    }
    if text.contains(['"', '\\']) {
        return invalid("the URL must not contain quotes or backslashes", advice);
    }
    Ok(address)
}
