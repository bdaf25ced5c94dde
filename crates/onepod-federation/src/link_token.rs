//! The login token of [`LINK_USER`], which each slave has in its link.
//!
//! A master may still have a token that oned has generated. It cannot change the links in the slaves' Secrets, so that token is
//! replaced in three steps:
//!
//! 1. The master adds a token of its own, which oned replicates to the slaves.
//! 2. A slave that finds this token in its database notes that in its entry of the master's list of zones.
//! 3. When all slaves have done so, the master revokes the old token. A slave whose link has it then logs in with the new one.

use one_xmlrpc::{Client, Element, Error};
use onepod_database::federation as local;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_os::token;
use onepod_settings::federation::LINK_USER;
use onepod_settings::{Secret, Settings};

use crate::registry::{HAS_NEW_TOKEN, Zone};

/// The tokens of the link user.
#[derive(Default)]
pub(crate) struct Tokens {
    pub(crate) own: Option<Secret>,
    of_oned: Vec<Secret>,
}

impl Tokens {
    pub(crate) fn of(user: &Element) -> Self {
        let mut tokens = Self::default();
        for entry in user.children.iter().filter(|child| child.name == "LOGIN_TOKEN") {
            match entry.text_at("TOKEN") {
                "" => {}
                text if token::is_generated_by_oned(text) => tokens.of_oned.push(Secret::new(text)),
                text => _ = tokens.own.get_or_insert_with(|| Secret::new(text)),
            }
        }
        tokens
    }

    /// From this zone's own database.
    pub(crate) async fn read(settings: &Settings, paths: &Paths) -> Result<Self, BoxError> {
        let [.., user] = local::system_users(settings, paths).await?;
        Ok(Self::of(&Element::parse(&user).unwrap_or_default()))
    }

    /// On the master: the token for links, which is created if it is missing.
    pub(crate) async fn own_or_new(self, master: &Client) -> Result<Secret, Error> {
        if let Some(own) = self.own {
            return Ok(own);
        }
        let new = Secret::new(token::generate());
        master.add_login_token(LINK_USER, new.expose()).await?;
        Ok(new)
    }

    fn is_being_replaced(&self) -> bool {
        self.own.is_some() && !self.of_oned.is_empty()
    }

    /// On a slave: tells the master that this zone no longer needs the old token.
    pub(crate) async fn confirm(&self, master: &Client, own: &Zone) -> Result<(), Error> {
        if self.is_being_replaced() && !own.has_new_token {
            master
                .zone_update(own.id, &format!("{HAS_NEW_TOKEN} = YES"))
                .await?;
        }
        Ok(())
    }

    /// On the master: revokes the old tokens once no slave needs them. Returns whether it has done so.
    pub(crate) async fn revoke_old(&self, master: &Client, slaves: &[Zone]) -> Result<bool, Error> {
        if !self.is_being_replaced() || slaves.iter().any(|slave| !slave.has_new_token) {
            return Ok(false);
        }
        for old in &self.of_oned {
            master.revoke_login_token(LINK_USER, old.expose()).await?;
        }
        Ok(true)
    }
}
