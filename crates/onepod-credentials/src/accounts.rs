//! The timer `check-accounts`: finds what a cloud has from a time without onepod's guards, or from oned itself.
//!
//! It replaces a `TOKEN_PASSWORD` of oned's generator while no guest depends on it. It revokes no login token and changes no driver,
//! because it cannot know which program needs them. The status names what is left.

use std::collections::BTreeSet;

use one_objects::user::is_server_driver;
use one_objects::{MERGE, vm};
use one_xmlrpc::Argument::{Int, Text};
use one_xmlrpc::{Client, Element, Endpoint, UserRef};
use onepod_database::key_exposure;
use onepod_database::rows::Rows;
use onepod_federation::registry;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_os::{format, token};
use onepod_settings::federation::{self, LINK_USER};
use onepod_settings::{Settings, auth};
use onepod_status::StatusBoard;
use onepod_status::checks::AccountsView;

/// So many users are in memory at a time.
const PAGE_SIZE: usize = 200;

const ADMINISTRATORS: &str = "0";

/// A guest in these states gets a new token for OneGate when it boots.
const STATES_WITHOUT_TOKEN: [vm::State; 3] = [vm::State::Done, vm::State::Poweroff, vm::State::Undeployed];

/// OneGate takes the `TOKEN_PASSWORD` of a guest's creator (7.4.0, `OneGateCloudAuth.rb`). In the XML, this element follows the context,
/// in which a variable may have the same name.
const CREATOR: &str = "<CREATED_BY><![CDATA[";
const AFTER_CONTEXT: &str = "SUBSTR(body, INSTR(body, '</CONTEXT>'))";
const MAX_ID_DIGITS: usize = 10;

/// Whether the database says which guests run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Guests {
    /// The usual case.
    Known,
    /// After a restore, until its differences are settled.
    Uncertain,
}

/// Updates the status. A slave of a federation does nothing, because its users and its key are the master's.
pub async fn check(
    guests: Guests,
    settings: &Settings,
    oned: &Endpoint,
    paths: &Paths,
    board: &StatusBoard,
) -> Result<(), BoxError> {
    if federation::follows_master(paths)? {
        return Ok(());
    }
    let rows = Rows::new(settings, paths);
    let mut view = read_users(rows).await?;
    view.is_key_exposed = key_exposure::is_exposed(rows).await?;
    if guests == Guests::Known
        && !view.weak_token_passwords.is_empty()
        && let Err(error) = replace_unused(&mut view.weak_token_passwords, rows, oned, paths).await
    {
        // The status names these users, and has its own findings for a zone that is away or quiesced.
        tracing::info!("check-accounts: the next run tries again to replace TOKEN_PASSWORD: {error}");
    }
    board.update_checks(|checks| checks.accounts = view);
    Ok(())
}

/// Revokes a user's login tokens of oned's generator, and replaces such a `TOKEN_PASSWORD`, whatever depends on them. Returns what it has
/// done, as a clause.
pub async fn replace_tokens(user: i32, client: &Client) -> Result<String, one_xmlrpc::Error> {
    let document = client.user_document(UserRef::Id(user)).await?;
    let name = document.text_at("NAME");
    let tokens: Vec<_> = weak_login_tokens(&document, jiff::Timestamp::now().as_second()).collect();
    for token in &tokens {
        client.revoke_login_token(name, token).await?;
    }
    let fate = if has_weak_token_password(&document) {
        replace_token_password(user, client).await?;
        "replaced"
    } else {
        "kept"
    };
    let revoked = format::count(tokens.len(), "login token", "login tokens");
    Ok(format!("revoked {revoked}, and {fate} TOKEN_PASSWORD"))
}

async fn read_users(rows: Rows<'_>) -> Result<AccountsView, BoxError> {
    let mut view = AccountsView::default();
    let now = jiff::Timestamp::now().as_second();
    let mut last = -1;
    loop {
        let condition = format!("oid > {last} ORDER BY oid LIMIT {PAGE_SIZE}");
        let page = rows.bodies("user_pool", &condition).await?;
        for (id, body) in &page {
            // The inventory reports damaged XML.
            note_user(*id, &Element::parse(body).unwrap_or_default(), now, &mut view);
            last = *id;
        }
        if page.len() < PAGE_SIZE {
            return Ok(view);
        }
    }
}

fn note_user(id: i32, user: &Element, now: i64, view: &mut AccountsView) {
    let groups = user.children_at("GROUPS");
    let is_administrator = groups.iter().any(|group| group.text == ADMINISTRATORS);
    if is_server_driver(user.text_at("AUTH_DRIVER")) && !is_administrator {
        view.tenants_with_server_driver.push(id);
    }
    if has_weak_token_password(user) {
        view.weak_token_passwords.push(id);
    }
    if weak_login_tokens(user, now).next().is_some() {
        if is_administrator && user.text_at("NAME") == LINK_USER {
            view.is_link_token_weak = true;
        } else {
            view.weak_login_tokens.push(id);
        }
    }
}

fn has_weak_token_password(user: &Element) -> bool {
    token::is_generated_by_oned(user.text_at("TEMPLATE/TOKEN_PASSWORD"))
}

/// Those that have not expired at the Unix time `now`. A token without an end has the time -1.
fn weak_login_tokens(user: &Element, now: i64) -> impl Iterator<Item = &str> {
    let is_valid = move |entry: &&Element| {
        entry
            .number("EXPIRATION_TIME")
            .is_some_and(|end: i64| end == -1 || end > now)
    };
    let entries = user.children.iter().filter(|child| child.name == "LOGIN_TOKEN");
    let tokens = entries.filter(is_valid).map(|entry| entry.text_at("TOKEN"));
    tokens.filter(|text| token::is_generated_by_oned(text))
}

/// Removes from `users` each one whose `TOKEN_PASSWORD` it has replaced.
async fn replace_unused(
    users: &mut Vec<i32>,
    rows: Rows<'_>,
    oned: &Endpoint,
    paths: &Paths,
) -> Result<(), BoxError> {
    let client = auth::log_in(oned, None, paths).await?;
    // A guest can boot while this runs, so the list of creators must not get old.
    for batch in users.clone().chunks(PAGE_SIZE) {
        let creators = creators_of_guests_with_token(rows, &client, paths).await?;
        for user in batch.iter().filter(|user| !creators.contains(user)) {
            replace_token_password(*user, &client).await?;
            tracing::debug!("check-accounts: user {user} has a new TOKEN_PASSWORD");
            users.retain(|other| other != user);
        }
    }
    Ok(())
}

/// In all zones, because they share their users. Fails if a zone does not answer.
async fn creators_of_guests_with_token(
    rows: Rows<'_>,
    client: &Client,
    paths: &Paths,
) -> Result<BTreeSet<i32>, BoxError> {
    let states = STATES_WITHOUT_TOKEN
        .map(|state| state.number().to_string())
        .join(", ");
    let condition = format!("state NOT IN ({states}) AND INSTR(UPPER(body), '<TOKEN><![CDATA[YES]]>') > 0");
    let start = format!("INSTR({AFTER_CONTEXT}, '{CREATOR}') + {}", CREATOR.len());
    let creator = format!("CAST(CAST(SUBSTR({AFTER_CONTEXT}, {start}, {MAX_ID_DIGITS}) AS SIGNED) AS CHAR)");
    let own = rows.select(["oid", &creator], "vm_pool", &condition).await?;
    let mut ids: Vec<String> = own.into_values().collect();
    if federation::is_federated(paths)? {
        let query = format!("SELECT DISTINCT {creator} AS creator FROM vm_pool WHERE {condition}");
        ids.extend(registry::query_other_zones(client, &query).await?);
    }
    Ok(ids.iter().map(|id| id.parse()).collect::<Result<_, _>>()?)
}

async fn replace_token_password(user: i32, client: &Client) -> Result<(), one_xmlrpc::Error> {
    let attribute = format!("TOKEN_PASSWORD = \"{}\"", token::generate());
    let arguments = [Int(user), Text(&attribute), Int(MERGE)];
    client.execute("one.user.update", &arguments).await
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: i64 = 1_800_000_000;

    #[test]
    fn each_kind_of_account_is_named() {
        let (weak, strong) = ("0f".repeat(32), token::generate());
        let login = |token: &str, end: i64| {
            format!(
                "<LOGIN_TOKEN><TOKEN>{token}</TOKEN><EXPIRATION_TIME>{end}</EXPIRATION_TIME></LOGIN_TOKEN>"
            )
        };
        let password = |text: &str| format!("<TEMPLATE><TOKEN_PASSWORD>{text}</TOKEN_PASSWORD></TEMPLATE>");
        let server = "<AUTH_DRIVER>server_x509</AUTH_DRIVER>";
        let administrator = "<GROUPS><ID>1</ID><ID>0</ID></GROUPS>";
        let users = [
            format!("{}{}{}", login(&strong, -1), login(&weak, NOW), password(&strong)),
            format!("{}{}", login(&strong, -1), login(&weak, NOW + 1)),
            format!("<NAME>{LINK_USER}</NAME>{}{}", login(&weak, -1), password(&weak)),
            format!("{server}<GROUPS><ID>100</ID></GROUPS>"),
            format!("{server}{administrator}"),
            format!("<NAME>{LINK_USER}</NAME>{administrator}{}", login(&weak, -1)),
            "<AUTH_DRIVER>serverless</AUTH_DRIVER>".to_owned(),
        ];
        let mut view = AccountsView::default();
        for (id, user) in (0..).zip(users) {
            note_user(
                id,
                &Element::parse(&format!("<USER>{user}</USER>")).unwrap(),
                NOW,
                &mut view,
            );
        }
        assert_eq!(view.weak_login_tokens, [1, 2]);
        assert_eq!(view.weak_token_passwords, [2]);
        assert_eq!(view.tenants_with_server_driver, [3, 6]);
        assert!(view.is_link_token_weak);
    }
}
