//! The start's stage `restore`: decides whether the database is kept, restored from a backup, or initialized
//! by oned, and restores the backup if needed. `onepod_backup::restore::decision` has the rules.

use std::time::Duration;

use onepod_backup::installation::requests::RequestState;
use onepod_backup::installation::store::{self, Stored};
use onepod_backup::installation::{self, Installation};
use onepod_backup::repository::list::{self, Entry};
use onepod_backup::repository::select::Requester;
use onepod_backup::repository::used_ids;
use onepod_backup::restore::decision::{self, Content, Decision, Facts, Plan};
use onepod_backup::restore::{Candidate, RestoreReport};
use onepod_backup::{BackupError, Restic, cloud_id, configured, own_key};
use onepod_database::state::DatabaseState;
use onepod_os::files::{self, versioned};
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::{Restore, Settings};
use onepod_status::{Stage, StatusBoard};
use tokio::time;

use super::database::{self, OpenDatabase};

/// How long a start waits for the backup repository if the database already has OpenNebula's data. Without
/// this limit, restic would retry for 15 minutes.
const REPOSITORY_TIMEOUT: Duration = Duration::from_mins(1);

/// How long a start with an empty database waits for one answer of the backup repository, if no restore is requested.
const FIRST_START_TIMEOUT: Duration = Duration::from_secs(20);

/// How often a front-end asks the database or the repository while it waits for them.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(crate) enum Outcome {
    /// The front-end can go on starting. `Ready` has onepod's record of this installation (its id and its
    /// past restores), which may not have been saved in the database yet.
    Ready(Box<Ready>),
    /// The database is empty although it once had data. The text tells the administrator how to continue.
    Lost(String),
}

#[derive(Debug)]
pub(crate) struct Ready {
    pub(crate) installation: Installation,
    /// The problems and warnings of the restore. `None` if this start has restored no backup.
    pub(crate) restored: Option<RestoreReport>,
}

/// Whether this start may still restore a backup over the database and the volume. The answer is provisional,
/// because another front-end may hold the lease and change the database.
pub(crate) async fn is_pending(settings: &Settings, paths: &Paths) -> bool {
    let Some(request) = settings.restore() else {
        return false;
    };
    let (installation, is_unfinished) = match store::load(settings, paths).await {
        Ok(stored) => (stored.installation, stored.unfinished.is_some()),
        Err(_) => (versioned::load(&paths.installation()).ok().flatten(), false),
    };
    let state = installation.map_or(RequestState::New, |own| own.requests.state_of(request));
    let replaces = request.overwrite.is_some() || request.is_volume_only;
    is_unfinished || state == RequestState::New || (state == RequestState::Seen && replaces)
}

/// Copies onepod's record of this installation from the database to a standby's volume. The standby can then
/// tell a database that has lost its data from a new one. Retries until the copy succeeds, and never returns.
pub(crate) async fn remember_installation(settings: &Settings, paths: &Paths) -> std::convert::Infallible {
    loop {
        if let Ok(Some(found)) = store::in_database(settings).await
            && files::directory(&paths.own_data(), 0o700).is_ok()
            && found.loading.is_none()
            && store::keep_on_volume(&found, paths).is_ok()
        {
            std::future::pending::<()>().await;
        }
        time::sleep(POLL_INTERVAL).await;
    }
}

/// Waits until the database is no longer empty, for example because an administrator has restored a dump.
pub(crate) async fn wait_for_content(settings: &Settings, paths: &Paths) {
    while matches!(
        database::current_state(settings, paths).await,
        Ok(DatabaseState::Empty) | Err(_)
    ) {
        time::sleep(POLL_INTERVAL).await;
    }
}

/// Decides whether the database is kept, restored from a backup, or initialized by oned, and restores the
/// backup if needed. `request` comes from the settings or from the command `onepod restore`.
pub(crate) async fn run(
    request: Option<&Restore>,
    database: &mut OpenDatabase,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
    stage: &Stage,
) -> Result<Outcome, BackupError> {
    let settings = &database.settings.clone();
    let name = database::describe(settings, paths);
    let load = async || {
        store::check_clone(request, settings, paths).await?;
        store::load(settings, paths).await
    };
    let stored = database
        .retry(stage, BackupError::is_database_error, load)
        .await?;
    refuse_interrupted(&stored, request, settings, paths)?;
    let is_unfinished = stored.unfinished.is_some_and(|marker| marker.database == name);
    let content = if is_unfinished {
        Content::Unfinished
    } else {
        database.content(request, paths)
    };
    let known = stored
        .installation
        .or_else(|| (content == Content::Cloud).then(|| store::first(settings, paths)));
    let cloud = own_key(settings, paths)?.map(|key| cloud_id(key.expose()));
    let facts = Facts {
        content,
        database: settings.database().name(),
        reader: Requester {
            cloud: cloud.as_deref(),
            name: settings.installation_name(),
            installation: known.as_ref(),
        },
        request,
        start_empty: settings.start_empty(),
    };
    let mut decision = decide(&facts, &name, settings, paths, tools, stage).await;
    if let (Decision::Restore(plan), Some(request)) = (&decision, request) {
        let restoring = Restoring {
            facts: &facts,
            settings,
            paths,
            tools,
            stage,
        };
        match Box::pin(restoring.run(plan, request, database)).await? {
            Attempt::Restored { installation, report } => {
                database.refresh(paths, board, stage).await?;
                let mut installation = *installation.unwrap_or_default();
                decision::settle(&mut installation, &facts, RequestState::Done);
                database.store(&installation, paths, stage).await?;
                return Ok(Outcome::Ready(Box::new(Ready {
                    installation,
                    restored: Some(report),
                })));
            }
            Attempt::Refused(reason) if content == Content::Cloud => {
                decision = decision::failed(&reason.to_string());
            }
            Attempt::Refused(reason) => return Err(reason),
        }
    }
    let empty_cloud = || decision::of_empty_cloud(&facts, installation::new_id());
    let (mut installation, state, note) = match decision {
        Decision::Keep(state, note) => (known.clone().unwrap_or_default(), state, note),
        Decision::Bootstrap => (empty_cloud(), RequestState::Done, None),
        Decision::StartEmpty(note) => {
            let mut installation = empty_cloud();
            used_ids::prepare_empty_start(&mut installation, settings, paths, tools).await;
            (installation, RequestState::Done, Some(note))
        }
        Decision::Wait(reason) | Decision::AskAgain(reason) => {
            return Ok(Outcome::Lost(format!("{name} {reason}{}", database.hint().await)));
        }
        Decision::Fail(reason) => return Err(BackupError::new(reason)),
        Decision::Restore(_) => return Err(BackupError::new("no restore was requested")),
    };
    if content == Content::Cloud {
        stored.notes.iter().for_each(|note| stage.note_event(note));
        if state == RequestState::Done {
            tracing::info!(
                "restore: an earlier start has dealt with this request; another ONEPOD_RESTORE_TOKEN restores again"
            );
        }
    }
    // If an earlier start has warned about the same restore request, log the warning but keep it out of the
    // status. Otherwise a request that was left in the settings would alert at each start.
    let is_repeated =
        content == Content::Cloud && request.is_some_and(|request| installation.requests.has(request, state));
    match note {
        Some(note) if is_repeated => tracing::warn!("restore: {name} {note}"),
        Some(note) => stage.note_event(&format!("{name} {note}")),
        None => {}
    }
    decision::settle(&mut installation, &facts, state);
    Ok(Outcome::Ready(Box::new(Ready {
        installation,
        restored: None,
    })))
}

/// Waits for a repository without which nothing can be decided. `name` describes the database.
async fn decide(
    facts: &Facts<'_>,
    name: &str,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
    stage: &Stage,
) -> Decision {
    loop {
        let mut listing = Ok(Vec::new());
        if facts.needs_backups() && (facts.request.is_some() || settings.backup().is_some()) {
            let list = list_backups(facts, settings, paths, tools);
            listing =
                crate::progress::with_progress("restore: still looking for backups", list, || None).await;
        }
        let listing = listing.map_err(|error| error.to_string());
        match decision::decide(facts, listing.as_deref().map_err(String::as_str)) {
            // No wait repairs a mount.
            Decision::AskAgain(reason) => match crate::backup_directory::check(settings).await {
                Ok(()) => stage.waiting(&format!("{name} {reason}")),
                Err(error) => return Decision::Fail(format!("no backup can be made: {error}")),
            },
            decision => return decision,
        }
        time::sleep(POLL_INTERVAL).await;
    }
}

/// Fails if the loading of a backup or of an imported dump was interrupted, and `request` does not repeat it.
fn refuse_interrupted(
    stored: &Stored,
    request: Option<&Restore>,
    settings: &Settings,
    paths: &Paths,
) -> Result<(), BackupError> {
    let is_left_over = |request| {
        let own = stored.installation.as_ref();
        own.is_some_and(|own| own.requests.state_of(request) != RequestState::New)
    };
    match &stored.unfinished {
        Some(marker)
            if request.is_none_or(|request| {
                request.is_volume_only || marker.is_by_hand() && is_left_over(request)
            }) =>
        {
            Err(BackupError::new(marker.interruption(settings, paths)))
        }
        _ => Ok(()),
    }
}

/// Lists the backups in the repository. A start that can continue without the list waits only briefly.
async fn list_backups(
    facts: &Facts<'_>,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
) -> Result<Vec<Entry>, BackupError> {
    // The operator may have corrected the repository's Secret meanwhile.
    let settings = settings.reload()?;
    let restic = Restic::new(configured(&settings)?, paths, tools)?;
    let is_first_start = facts.request.is_none() && facts.reader.installation.is_none();
    let list = async {
        // Create the repository first, because listing a missing bucket would hang until the timeout.
        if is_first_start && restic.create_if_missing().await? {
            return Ok(Vec::new());
        }
        list::all(&restic).await
    };
    let limit = match (facts.content, facts.request) {
        (Content::Cloud, _) => REPOSITORY_TIMEOUT,
        (_, None) => FIRST_START_TIMEOUT,
        (_, Some(_)) => return list.await,
    };
    let late = |_| {
        BackupError::new(format!(
            "the repository has not answered within {} s",
            limit.as_secs()
        ))
    };
    time::timeout(limit, list).await.map_err(late)?
}

enum Attempt {
    Restored {
        installation: Option<Box<Installation>>,
        report: RestoreReport,
    },
    /// The backup cannot be used, and nothing was changed.
    Refused(BackupError),
}

struct Restoring<'a> {
    facts: &'a Facts<'a>,
    settings: &'a Settings,
    paths: &'a Paths,
    tools: &'a Tools,
    stage: &'a Stage,
}

impl Restoring<'_> {
    /// Restores the planned backup. After an error, the volume or the database may be partly restored.
    async fn run(
        &self,
        plan: &Plan,
        request: &Restore,
        database: &mut OpenDatabase,
    ) -> Result<Attempt, BackupError> {
        let Self {
            facts,
            settings,
            paths,
            tools,
            stage,
        } = *self;
        let restic = Restic::new(configured(settings)?, paths, tools)?;
        let work = async {
            let candidate =
                match Candidate::fetch((&restic, plan, request), facts, settings, paths, tools).await {
                    Ok(candidate) => candidate,
                    Err(reason) => return Ok(Attempt::Refused(reason)),
                };
            tracing::info!("restore: {}", candidate.describe());
            let installation = facts.reader.installation.cloned();
            let (installation, report) = candidate.restore(installation, settings, paths, tools).await?;
            Ok(Attempt::Restored {
                installation: installation.map(Box::new),
                report,
            })
        };
        let result = tokio::select! {
            biased;
            reason = database.guard.lost() => Err(BackupError::new(format!("{reason}; the next start begins the restore again"))),
            result = crate::progress::with_progress("restore: still running", work, || None) => result,
        };
        if let Ok(Attempt::Restored { report, .. }) = &result {
            report.problems.iter().for_each(|text| stage.note_event(text));
            // Beside another front-end, a warning can be about its hosts or its files.
            let is_own = matches!(store::is_clone(paths), Ok(false))
                && plan.backup.name.as_deref() == settings.installation_name();
            for text in &report.warnings {
                if is_own {
                    stage.remark_on_restore(text);
                } else {
                    stage.note_event(text);
                }
            }
            tracing::info!("restore: backup {} is restored", plan.backup.id);
        }
        result
    }
}
