//! Gives the slaves the passwords of oneadmin and serveradmin.
//!
//! All zones share these two users, but the shared tables have only the digests of their passwords. The master
//! therefore publishes the passwords, encrypted with OpenNebula's `one_key`, in an attribute of the user
//! [`LINK_USER`]. It publishes a new password before it sets the password. A slave reads the attribute from its
//! own database, which works while the master is away. With the login token in its link, a slave can also read
//! the attribute from the master, whatever oneadmin's password has become.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use one_xmlrpc::Argument::{Int, Ints, Text};
use one_xmlrpc::{Client, Credentials, Element, Error, UserRef};
use onepod_database::federation as local;
use onepod_os::elsewhere::{LINK, LINK_ON_OWN_MASTER, STATUS_OF_MASTER};
use onepod_os::error::{BoxError, explained, fail};
use onepod_os::format::hexadecimal;
use onepod_os::paths::Paths;
use onepod_os::token;
use onepod_settings::auth::{self, Login};
use onepod_settings::federation::{LINK_USER, LOGINS_ATTRIBUTE, Link};
use onepod_settings::{Secret, Settings};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::link_token::Tokens;
use crate::sql;

/// The passwords that are valid now, and those that the master is about to set.
#[derive(Default, PartialEq, Eq, Serialize, Deserialize)]
struct Published {
    /// The name of user 0.
    administrator: String,
    passwords: Vec<String>,
    serveradmin_secrets: Vec<String>,
}

impl Published {
    fn seal(&self, one_key: &Secret) -> Result<String, BoxError> {
        let nonce = rand::random::<[u8; NONCE_LEN]>();
        let mut bytes = serde_json::to_vec(self)?;
        let unique = Nonce::assume_unique_for_key(nonce);
        let sealed = cipher(one_key)?.seal_in_place_append_tag(unique, Aad::empty(), &mut bytes);
        sealed.map_err(|_| "cannot encrypt the passwords")?;
        Ok(STANDARD.encode([&nonce[..], &bytes].concat()))
    }

    /// `None` if `sealed` was made with another key.
    fn open(sealed: &str, one_key: &Secret) -> Option<Self> {
        let mut bytes = STANDARD.decode(sealed).ok()?;
        let (nonce, rest) = bytes.split_first_chunk_mut()?;
        let nonce = Nonce::assume_unique_for_key(*nonce);
        let plain = cipher(one_key)
            .ok()?
            .open_in_place(nonce, Aad::empty(), rest)
            .ok()?;
        serde_json::from_slice(plain).ok()
    }

    fn login(&self, password: &str) -> Option<Login> {
        Login::new(&self.administrator, password)
    }
}

/// oned uses `one_key` directly with AES, so this cipher gets a key of its own that is derived from it.
fn cipher(one_key: &Secret) -> Result<LessSafeKey, BoxError> {
    let key = Sha256::digest(format!("{LOGINS_ATTRIBUTE}:{}", one_key.expose()));
    let key = UnboundKey::new(&CHACHA20_POLY1305, &key).map_err(|_| "the key has a wrong length")?;
    Ok(LessSafeKey::new(key))
}

/// The key that oned uses: the one on the volume, or else the one that a start would write there.
pub fn one_key(settings: &Settings, paths: &Paths) -> Result<Secret, BoxError> {
    let key = auth::one_key(&paths.one_key())?.or_else(|| settings.one_key().cloned());
    Ok(key.ok_or("ONE_KEY is not set")?)
}

/// On the master: publishes the passwords of the settings and of the volume. Creates the link user and its
/// login token if they are missing, and returns the token.
pub async fn publish(master: &Client, settings: &Settings, paths: &Paths) -> Result<Secret, BoxError> {
    let known = auth::candidates(&paths.one_auth())?;
    let serveradmin = auth::read(&paths.auth_dir().join("sunstone_auth"))?;
    let list = |given: Option<&Secret>, kept: &[Login]| {
        let all = given.into_iter().chain(kept.iter().map(Login::password));
        let mut all: Vec<String> = all.map(|secret| secret.expose().to_owned()).collect();
        all.dedup();
        all
    };
    let wanted = Published {
        administrator: known.first().map_or(auth::ONEADMIN, Login::name).to_owned(),
        passwords: list(settings.oneadmin_password(), &known),
        serveradmin_secrets: list(settings.serveradmin_secret(), serveradmin.as_slice()),
    };
    let id = link_user(master).await?;
    let key = one_key(settings, paths)?;
    let user = master.user_document(UserRef::Id(id)).await?;
    if Published::open(user.text_at(&format!("TEMPLATE/{LOGINS_ATTRIBUTE}")), &key).as_ref() != Some(&wanted)
    {
        let attribute = format!("{LOGINS_ATTRIBUTE} = \"{}\"", wanted.seal(&key)?);
        let merge = [Int(id), Text(&attribute), Int(1)];
        master.execute("one.user.update", &merge).await?;
    }
    Ok(Tokens::of(&user).own_or_new(master).await?)
}

/// The id of the link user. The user is in the group oneadmin, where no administrator of a tenant can change it.
async fn link_user(master: &Client) -> Result<i32, BoxError> {
    let query = format!("SELECT oid FROM user_pool WHERE {}", local::is_link_user());
    if sql::column(master, &query).await?.is_empty() {
        let unused_password = hexadecimal(&rand::random::<[u8; 32]>());
        let arguments = [Text(LINK_USER), Text(&unused_password), Text("core"), Ints(&[0])];
        master.execute("one.user.allocate", &arguments).await?;
    }
    Ok(sql::column(master, &query).await?.concat().parse()?)
}

/// A slave's connection to its master, as oneadmin.
#[derive(Debug, Clone)]
pub struct Master {
    pub client: Client,
    pub login: Login,
}

pub async fn connect(
    link: &Link,
    one_key: &Secret,
    settings: &Settings,
    paths: &Paths,
) -> Result<Master, BoxError> {
    let address = &link.master;
    let log_in = |token: &Secret| {
        Credentials::new(LINK_USER, token.expose()).map(|login| Client::new(address.clone(), login))
    };
    let mut user = log_in(&link.token)?.user_document(UserRef::Caller).await;
    // The master may have replaced the link's token. A zone that has not joined yet has no users to look at.
    if matches!(user, Err(Error::Authentication { .. }))
        && token::is_generated_by_oned(link.token.expose())
        && let Some(new) = Tokens::read(settings, paths).await.unwrap_or_default().own
    {
        user = log_in(&new)?.user_document(UserRef::Caller).await;
    }
    let advice = format!("Run {LINK} again, and apply the Secret that it prints");
    let user = match user {
        Err(error @ Error::Authentication { .. }) => {
            let message = format!(
                "the master at {address} rejects the link: the link is outdated or belongs to another \
                 federation, or the master has lost its database. {advice}"
            );
            return Err(explained(message, error));
        }
        user => user?,
    };
    let Some(published) = Published::open(user.text_at(&format!("TEMPLATE/{LOGINS_ATTRIBUTE}")), one_key)
    else {
        return fail(format!(
            "this zone's one_key is not the key of the master at {address}. {advice}"
        ));
    };
    for login in published
        .passwords
        .iter()
        .filter_map(|password| published.login(password))
    {
        let client = Client::new(address.clone(), login.credentials()?);
        match client.raft_status().await {
            Ok(_) => return Ok(Master { client, login }),
            Err(Error::Authentication { .. }) => {}
            Err(error) => return Err(error.into()),
        }
    }
    fail(format!(
        "the master at {address} accepts none of the passwords that it has published: see {STATUS_OF_MASTER}"
    ))
}

/// The published passwords that a slave's own database accepts now.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Current {
    pub oneadmin: Option<Login>,
    pub serveradmin_secret: Option<Secret>,
}

impl Current {
    pub async fn read(settings: &Settings, paths: &Paths) -> Result<Self, BoxError> {
        let [oneadmin, serveradmin, link_user] = local::system_users(settings, paths).await?;
        let sealed = &published_in(&link_user);
        let published = Published::open(sealed, &one_key(settings, paths)?).unwrap_or_default();
        let password = published
            .passwords
            .iter()
            .find(|one| has_password(&oneadmin, one));
        let secret = published
            .serveradmin_secrets
            .iter()
            .find(|one| has_password(&serveradmin, one));
        Ok(Self {
            oneadmin: password.and_then(|password| published.login(password)),
            serveradmin_secret: secret.map(Secret::new),
        })
    }

    /// Replaces the passwords of a slave's settings, which are outdated after a change on the master.
    pub fn applied_to(&self, settings: Settings) -> Settings {
        let password = self.oneadmin.as_ref().map(|login| login.password().clone());
        settings.with_logins(password, self.serveradmin_secret.clone())
    }
}

/// Fails if the key in a slave's settings is not that of the federation whose users are in the slave's database.
pub async fn check_key(settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
    let [.., link_user] = local::system_users(settings, paths).await?;
    let sealed = &published_in(&link_user);
    if sealed.is_empty()
        || settings
            .one_key()
            .is_some_and(|key| Published::open(sealed, key).is_some())
    {
        return Ok(());
    }
    fail(format!(
        "ONE_KEY and the link belong to another federation than this zone's database. Nothing was changed. Run \
         {LINK_ON_OWN_MASTER} again, and apply the Secret that it prints"
    ))
}

fn has_password(user_document: &str, password: &str) -> bool {
    let digest = hexadecimal(&Sha256::digest(password));
    Element::parse(user_document).is_ok_and(|user| user.text_at("PASSWORD") == digest)
}

/// Empty without such a user.
fn published_in(link_user: &str) -> String {
    let user = Element::parse(link_user).unwrap_or_default();
    user.text_at(&format!("TEMPLATE/{LOGINS_ATTRIBUTE}")).to_owned()
}

/// Copies oneadmin's row from the master if the slave has another password, and returns whether it has done so.
/// The master's oned logs in to a slave with the new password, also to deliver the change of that password.
/// Without this copy, the slave would reject every later change.
pub async fn admit_master(master: &Master, settings: &Settings, paths: &Paths) -> Result<bool, BoxError> {
    let password = master.login.password().expose();
    let [own, ..] = local::system_users(settings, paths).await?;
    if has_password(&own, password) {
        return Ok(false);
    }
    let query = "SELECT TO_BASE64(body) FROM user_pool WHERE oid = 0";
    let encoded = sql::column(&master.client, query)
        .await?
        .concat()
        .replace('\n', "");
    let document = String::from_utf8(STANDARD.decode(encoded)?)?;
    if !has_password(&document, password) {
        return Ok(false);
    }
    auth::remember(&paths.one_auth(), std::slice::from_ref(&master.login))?;
    local::replace_oneadmin(&own, &document, settings, paths).await?;
    Ok(true)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn only_the_same_key_opens_the_passwords(passwords: Vec<String>, garbage: String) {
            let key = Secret::new("key");
            let other = Secret::new("other");
            let published = Published { passwords, ..Published::default() };
            let sealed = published.seal(&key).unwrap();
            prop_assert!(Published::open(&sealed, &key) == Some(published));
            prop_assert!(Published::open(&sealed, &other).is_none());
            prop_assert!(Published::open(&garbage, &key).is_none());
        }
    }
}
