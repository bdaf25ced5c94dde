//! Rules about users, their drivers and their tokens.

use one_objects::MERGE;
use one_objects::user::is_server_driver;
use one_xmlrpc::{Call, Value};
use onepod_os::token;

use super::unless_administrator;
use crate::call::{Failure, Parameters as _};
use crate::caller::{Caller, Delegation};
use crate::oned::Oned;

/// For their users, the password holds the name in the directory.
const DIRECTORY_DRIVERS: [&str; 2] = ["ldap", "saml"];

/// A session has a group of which its user is no member only if a server vouches for it.
pub(super) async fn check_delegated_group(
    oned: &Oned,
    caller: &Caller,
    session: &str,
) -> Result<(), Failure> {
    let is_foreign = caller.scope.is_some_and(|group| !caller.is_member_of(group));
    let Some(Delegation { server, token, .. }) = Delegation::of(session).filter(|_| is_foreign) else {
        return Ok(());
    };
    let vouches = oned
        .ask("one.system.version", &format!("{server}:{server}:{token}"), &[])
        .await;
    vouches.map(drop).map_err(|failure| match failure {
        Failure::Refused { .. } => Failure::unauthenticated(),
        other => other,
    })
}

/// Only an administrator of the cloud gives a user a driver that acts for other users.
pub(super) async fn check_driver(oned: &Oned, call: &Call, position: usize) -> Result<(), Failure> {
    if !is_server_driver(call.text(position).trim_start()) {
        return Ok(());
    }
    let refusal = "Only members of the group oneadmin can give a user a server driver. Choose another driver, such as core.";
    unless_administrator(oned, call, Failure::forbidden(refusal)).await
}

/// The users of a directory change their password there.
pub(super) async fn check_password_change(oned: &Oned, call: &Call) -> Result<(), Failure> {
    // First, so that oneadmin can change its own password while onepod does not know the current one.
    if Caller::ask(oned, call.session()).await?.is_administrator() {
        return Ok(());
    }
    let user = oned.info_for_oneadmin("user", call.int(1)).await?;
    let driver = user.text_at("AUTH_DRIVER");
    if DIRECTORY_DRIVERS.contains(&driver) {
        return Err(Failure::forbidden(format!(
            "Password for driver {driver} cannot be changed. Change it in the directory."
        )));
    }
    Ok(())
}

/// Gives `one.user.login` a token, unless the caller has chosen one or revokes all of them.
pub(super) async fn choose_login_token(oned: &Oned, call: &mut Call) -> Result<(), Failure> {
    const TOKEN: usize = 2;
    const VALIDITY: usize = 3;
    if call.int(VALIDITY) == 0 {
        return Ok(());
    }
    if call.text(TOKEN).is_empty() {
        call.set_text(TOKEN, token::generate());
    } else if call.text(TOKEN).contains(['<', '>', '&']) {
        let refusal =
            Failure::invalid("A token must not contain <, > or &. Leave it empty to get a generated one.");
        return unless_administrator(oned, call, refusal).await;
    }
    Ok(())
}

/// Replaces the key of a new user's tokens for OneGate, before any guest can have one. The caller need not have the right to do that.
pub(super) async fn replace_token_password(oned: &Oned, user: i64) {
    let attribute = Value::Text(format!("TOKEN_PASSWORD=\"{}\"", token::generate()));
    let replaced = async {
        let parameters = [Value::Int(user), attribute, Value::Int(MERGE.into())];
        oned.ask("one.user.update", &oned.session_of_oneadmin().await?, &parameters)
            .await
    };
    if let Err(failure) = replaced.await {
        tracing::warn!(
            "api: cannot replace TOKEN_PASSWORD of the new user {user}, which is tried again later: {failure}"
        );
    }
}
