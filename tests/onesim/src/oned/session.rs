//! Who calls: `user:password` for the core driver, `serveradmin:user:token` for the services.
//!
//! The password column of the core driver is the SHA-256 of the password. For `server_cipher` it is the SHA-256 of the
//! services' secret, and its first 32 characters are the AES-256-CBC key of the token: a service with another secret
//! cannot log in, and FireEdge answers 500.

use sha2::Digest as _;

use super::encryption::decrypt;
use crate::clock;
use crate::db::DbError;
use crate::objects::{Owner, USER};
use crate::store::Store;
use crate::xml::Element;

pub(crate) fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

pub(crate) fn sha256(text: &str) -> String {
    hex(&sha2::Sha256::digest(text.as_bytes()))
}

/// The user of a session; `None` when the session is not valid.
pub(crate) fn authenticate(store: &Store, session: &str) -> Result<Option<Owner>, DbError> {
    let Some((name, secret)) = session.split_once(':') else {
        return Ok(None);
    };
    let Some(user) = by_name(store, name)?.filter(|user| user.text_at("ENABLED") == "1") else {
        return Ok(None);
    };
    let password = user.text_at("PASSWORD");
    match user.text_at("AUTH_DRIVER") {
        "core" if sha256(secret) == password => Ok(Some(owner(&user))),
        driver if driver.starts_with("server") => match secret.split_once(':') {
            Some((target, token)) if token_is_valid(name, target, token, password) => {
                Ok(by_name(store, target)?.as_ref().map(owner))
            }
            _ => Ok(None),
        },
        _ => Ok(None),
    }
}

fn by_name(store: &Store, name: &str) -> Result<Option<Element>, DbError> {
    match store.id_of(USER, name)? {
        Some(oid) => store.get(USER, oid),
        None => Ok(None),
    }
}

fn owner(user: &Element) -> Owner {
    Owner {
        uid: user.number_at("ID").unwrap_or(-1),
        gid: user.number_at("GID").unwrap_or(-1),
        uname: user.text_at("NAME").to_owned(),
        gname: user.text_at("GNAME").to_owned(),
    }
}

/// Whether the token contains `server:target:expiry` under the key of `password`, and has not expired.
fn token_is_valid(server: &str, target: &str, token: &str, password: &str) -> bool {
    let vector = password.as_bytes().get(..16).unwrap_or_default();
    let Some(plain) = decrypt(token, password, vector) else {
        return false;
    };
    let parts: Vec<&str> = plain.split(':').collect();
    matches!(parts.as_slice(), [s, t, expires]
        if *s == server && *t == target && expires.parse::<i64>().is_ok_and(|e| e > clock::now()))
}

#[cfg(test)]
mod tests {
    use super::super::encryption::encrypt;
    use super::*;

    #[test]
    fn a_token_is_bound_to_server_target_and_secret() {
        let password = sha256("secret");
        let plain = format!("serveradmin:oneadmin:{}", clock::now() + 60);
        let token = encrypt(&plain, &password, &password.as_bytes()[..16]).unwrap();
        assert!(token_is_valid("serveradmin", "oneadmin", &token, &password));
        assert!(!token_is_valid("serveradmin", "other", &token, &password));
        assert!(!token_is_valid(
            "serveradmin",
            "oneadmin",
            &token,
            &sha256("other")
        ));
    }
}
