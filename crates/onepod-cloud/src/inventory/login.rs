//! Logs in as Sunstone, OneFlow and OneGate do for their users (7.0.2 to 7.4.0, `server_cipher_auth.rb`).

use std::time::Duration;

use aes::Aes256;
use aes::cipher::block_padding::Pkcs7;
use aes::cipher::{BlockEncryptMut as _, KeyIvInit as _};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use jiff::Timestamp;
use one_xmlrpc::{Client, Credentials, Error, UserRef};
use onepod_os::error::BoxError;
use onepod_os::format::hexadecimal;
use onepod_os::paths::Paths;
use onepod_settings::auth::{self, Login};
use onepod_status::inventory::ServiceLogin;
use sha2::{Digest as _, Sha256};

const SERVERADMIN: i32 = 1;
const TIMEOUT: Duration = Duration::from_secs(20);

/// oned remembers a token that it has accepted, so its driver starts a program only once in this many seconds.
const TOKEN_SECONDS: i64 = 60;

/// `None` if serveradmin logs in by other means than a secret.
pub(super) async fn check(oneadmin: &Client, paths: &Paths) -> Result<Option<ServiceLogin>, BoxError> {
    let user = oneadmin.user_info(UserRef::Id(SERVERADMIN)).await?;
    if !user.enabled {
        return Ok(Some(ServiceLogin::Disabled));
    }
    if user.auth_driver == "server_x509" {
        return Ok(None);
    }
    let Some(login) = auth::read(&paths.auth_dir().join("sunstone_auth"))? else {
        return Ok(Some(ServiceLogin::Rejected));
    };
    let expiry = (Timestamp::now().as_second() / TOKEN_SECONDS + 2) * TOKEN_SECONDS;
    let credentials = Credentials::new(login.name(), token(&login, expiry)?)?;
    let service = Client::new(oneadmin.endpoint().clone(), credentials).with_timeout(TIMEOUT);
    Ok(Some(match service.system_version().await {
        Ok(_) => ServiceLogin::Works,
        Err(Error::Authentication { .. }) => ServiceLogin::Rejected,
        Err(_) => oneadmin
            .system_version()
            .await
            .map(|_| ServiceLogin::Unanswered)?,
    }))
}

/// The part of the session after the name. serveradmin acts for itself.
fn token(login: &Login, expiry: i64) -> Result<String, BoxError> {
    let name = login.name();
    let digest = hexadecimal(&Sha256::digest(login.password().expose()));
    let first = |length| digest.as_bytes().get(..length).unwrap_or_default();
    let cipher =
        cbc::Encryptor::<Aes256>::new_from_slices(first(32), first(16)).map_err(|error| error.to_string())?;
    let encrypted = cipher.encrypt_padded_vec_mut::<Pkcs7>(format!("{name}:{name}:{expiry}").as_bytes());
    Ok(format!("{name}:{}", STANDARD.encode(encrypted)))
}
