//! The rules, by method and release. Each closes a flaw of oned, and ends with the release that fixes it.

use one_xmlrpc::Call;
use onepod_database::proxy::Announcement;
use tokio::sync::MutexGuard;

use crate::call::{Failure, Outcome, Parameters as _, code};
use crate::caller::{Caller, Delegation};
use crate::filter::Filter;
use crate::oned::Oned;

mod accounts;
mod configuration;
mod datastores;
mod images;
mod machines;
mod networks;
mod sqlite;
mod text;
mod transfers;

pub(crate) use images::Import;

/// The methods, where `*` stands for every change; the first release without the flaw; and what the filter does until then.
#[rustfmt::skip]
const RULES: &[(&[&str], Release, Rule)] = &[
    (&["*"],                                                   UNFIXED,          Rule::TextStaysText),
    (&["*"],                                                   UNFIXED,          Rule::RoomForSqlite),
    (&["one.system.config"],                                   Release(7, 6, 0), Rule::HideSecretSettings),
    (&["one.datastore.info", "one.datastorepool.info"],        UNFIXED,          Rule::HideDatastorePasswords),
    (&["one.datastore.update"],                                UNFIXED,          Rule::KeepDatastorePasswords),
    (&["one.user.allocate"],                                   UNFIXED,          Rule::ServerDriver { position: 3 }),
    (&["one.user.chauth"],                                     Release(7, 6, 0), Rule::ServerDriver { position: 2 }),
    (&["one.user.passwd"],                                     Release(7, 6, 0), Rule::PasswordOfDirectory),
    (&["one.user.allocate"],                                   UNFIXED,          Rule::StrongTokenPassword),
    (&["one.user.login"],                                      UNFIXED,          Rule::StrongLoginToken),
    (&["one.backupjob.allocate", "one.backupjob.update"],      UNFIXED,          Rule::OwnMachinesInBackupJob),
    (&["one.vm.exec", "one.vm.retryexec"],                     Release(7, 4, 0), Rule::OwnMachine),
    (&["one.vm.cancelexec"],                                   Release(7, 4, 0), Rule::OwnMachine),
    (&["one.vmpool.info", "one.vmpool.infoextended"],          Release(7, 6, 0), Rule::CompleteSearch),
    (&["one.vm.action"],                                       UNFIXED,          Rule::KeepDisks),
    (&["one.vn.hold", "one.vn.update_ar"],                     UNFIXED,          Rule::HeldLeases),
    (&["one.image.allocate"],                                  UNFIXED,          Rule::AnnounceImport),
    (&["one.system.sql", "one.system.sqlquery"],               UNFIXED,          Rule::AnnounceStatement),
    (&["one.host.allocate", "one.host.delete"],                UNFIXED,          Rule::AnnouncePlace),
    (&["one.host.status", "one.host.update"],                  UNFIXED,          Rule::AnnouncePlace),
    (&["one.datastore.allocate", "one.datastore.update"],      UNFIXED,          Rule::AnnouncePlace),
];

/// The one rule that concerns the session of every call: [`accounts::check_delegated_group`].
const CHECKS_DELEGATED_GROUP: Release = Release(7, 6, 0);

const UNFIXED: Release = Release(u32::MAX, 0, 0);

/// What oned puts in the place of a value that it hides.
const HIDDEN: &str = "***";

#[derive(Debug, Clone, Copy)]
enum Rule {
    TextStaysText,
    RoomForSqlite,
    HideSecretSettings,
    HideDatastorePasswords,
    KeepDatastorePasswords,
    ServerDriver {
        position: usize,
    },
    PasswordOfDirectory,
    StrongTokenPassword,
    StrongLoginToken,
    OwnMachinesInBackupJob,
    OwnMachine,
    CompleteSearch,
    KeepDisks,
    HeldLeases,
    AnnounceImport,
    /// No flaw: the database's proxy ends oned when a write of its own fails, and must not do so for a mistake in oneadmin's SQL.
    AnnounceStatement,
    /// oned does not ask whether a host or a datastore has another cloud's guests.
    AnnouncePlace,
}

/// A release of OpenNebula.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Release(pub(crate) u32, pub(crate) u32, pub(crate) u32);

impl Release {
    /// An unknown release gets all rules.
    pub(crate) fn parse(text: &str) -> Self {
        let mut numbers = text.trim().split('.').map_while(|part| part.parse().ok());
        let mut next = || numbers.next().unwrap_or(0);
        Self(next(), next(), next())
    }
}

/// What the rules have decided about a call that they do not refuse. It lives until oned has answered.
#[derive(Default)]
pub(crate) struct Decision<'a> {
    /// The client gets this text, which a rule has fetched from oned and edited. The call is not passed on again.
    pub(crate) answer: Option<String>,
    creates_user: bool,
    changes_place: bool,
    leases: Option<MutexGuard<'a, ()>>,
    statement: Option<Announcement>,
    import: Option<Import>,
}

impl Decision<'_> {
    /// Runs before the client gets oned's answer.
    pub(crate) async fn conclude(self, filter: &Filter, outcome: Outcome) {
        drop((self.leases, self.statement, self.import));
        if self.changes_place && matches!(outcome, Outcome::Done(_)) {
            filter.observers.places_changed.notify_one();
        }
        if let (true, Outcome::Done(Some(user))) = (self.creates_user, outcome) {
            accounts::replace_token_password(&filter.oned, user).await;
        }
    }
}

/// Refuses the call, or lets it pass with the changes that the rules have made to it.
pub(crate) async fn apply<'a>(filter: &'a Filter, call: &mut Call) -> Result<Decision<'a>, Failure> {
    if filter.config.release < CHECKS_DELEGATED_GROUP && Delegation::of(call.session()).is_some() {
        filter.caller(call.session()).await?;
    }
    let mut decision = Decision::default();
    for (methods, fixed_in, rule) in RULES {
        let concerns = |method: &&str| *method == call.method || (*method == "*" && call.is_change());
        if filter.config.release >= *fixed_in || !methods.iter().any(concerns) {
            continue;
        }
        // On the heap, so that the many calls without a rule stay small.
        let result = Box::pin(apply_one(*rule, filter, call, &mut decision)).await;
        // Only a user who has logged in learns of a refusal, and is named in the log.
        if let Err(Failure::Refused {
            code: code::INVALID, ..
        }) = result
        {
            Caller::ask(&filter.oned, call.session()).await?;
        }
        result?;
    }
    Ok(decision)
}

async fn apply_one<'a>(
    rule: Rule,
    filter: &'a Filter,
    call: &mut Call,
    decision: &mut Decision<'a>,
) -> Result<(), Failure> {
    let oned = &filter.oned;
    match rule {
        Rule::TextStaysText => text::check(oned, call).await?,
        Rule::RoomForSqlite => sqlite::expect_room(filter, call).await?,
        Rule::HideSecretSettings => decision.answer = Some(configuration::read(filter, call).await?),
        Rule::HideDatastorePasswords => decision.answer = Some(datastores::read(filter, call).await?),
        Rule::KeepDatastorePasswords => datastores::check_update(filter, call)?,
        Rule::ServerDriver { position } => accounts::check_driver(oned, call, position).await?,
        Rule::PasswordOfDirectory => accounts::check_password_change(oned, call).await?,
        Rule::StrongTokenPassword => decision.creates_user = true,
        Rule::StrongLoginToken => accounts::choose_login_token(oned, call).await?,
        Rule::OwnMachinesInBackupJob => machines::check_backup_job(oned, call).await?,
        Rule::OwnMachine => machines::expect_manageable(oned, call.session(), call.int(1)).await?,
        Rule::CompleteSearch => machines::check_search(call)?,
        Rule::KeepDisks => transfers::check_action(filter, call).await?,
        Rule::HeldLeases => {
            // Only a user who has logged in can make others wait for the lock.
            filter.caller(call.session()).await?;
            decision.leases = Some(filter.leases.lock().await);
            if call.verb() == "update_ar" {
                networks::check_range(filter, call).await?;
            }
        }
        Rule::AnnounceImport => decision.import = Import::announce(filter, call).await?,
        Rule::AnnouncePlace => decision.changes_place = true,
        Rule::AnnounceStatement => {
            if let Some(traffic) = &filter.observers.traffic
                && filter.caller(call.session()).await?.is_oneadmin()
            {
                decision.statement = Some(traffic.announce(call.text(1)));
            }
        }
    }
    Ok(())
}

/// Asks oned for the user of a session, and applies the rule about sessions.
pub(crate) async fn identify(filter: &Filter, session: &str) -> Result<Caller, Failure> {
    let caller = Caller::ask(&filter.oned, session).await?;
    if filter.config.release < CHECKS_DELEGATED_GROUP {
        accounts::check_delegated_group(&filter.oned, &caller, session).await?;
    }
    Ok(caller)
}

/// Passes if the caller is an administrator of the cloud, and otherwise fails with `refusal`.
async fn unless_administrator(oned: &Oned, call: &Call, refusal: Failure) -> Result<(), Failure> {
    if Caller::ask(oned, call.session()).await?.is_administrator() {
        Ok(())
    } else {
        Err(refusal)
    }
}
