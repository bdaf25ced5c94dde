//! The findings about secrets that others may know or guess, and about users with more rights than their group.

use super::Finding;
use super::Severity::Warning;
use crate::checks::AccountsView;

pub(super) fn problems(view: &AccountsView) -> impl Iterator<Item = Finding> {
    let found = [
        Warning.listed(
            &view.tenants_with_server_driver,
            "user",
            "outside the group oneadmin with a server driver",
            "See docs/credentials.md#users-with-a-server-driver",
        ),
        Warning.when(
            view.is_key_exposed,
            "Tenants could read one_key before this release. Change the passwords that it encrypts, as docs/credentials.md#the-encryption-key \
             says, and run `onepod rotate one-key --settled`.",
        ),
        Warning.listed(
            &view.weak_login_tokens,
            "user",
            "with a login token that may be guessed",
            "Give their programs new tokens, and run `onepod rotate tokens ID`",
        ),
        Warning.listed(
            &view.weak_token_passwords,
            "user",
            "whose guests' tokens for OneGate may be guessed",
            "See docs/credentials.md#tokens-that-oned-has-generated",
        ),
        Warning.when(
            view.is_link_token_weak,
            "The zones' links have a token that may be guessed. Upgrade all zones, and the master revokes it.",
        ),
    ];
    found.into_iter().flatten()
}
