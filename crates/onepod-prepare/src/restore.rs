//! Stage restore: finds out whether the database is kept, restored or new, and restores it. No other stage has read it before.
//!
//! `onepod_backup::decision` has the rules.

use std::time::Duration;

use onepod_backup::decision::{self, Content, Decision, Facts, Plan};
use onepod_backup::installation::{self, Installation};
use onepod_backup::list::{self, Entry};
use onepod_backup::requests::Standing;
use onepod_backup::restore::{Candidate, Findings};
use onepod_backup::select::Reader;
use onepod_backup::{BackupError, Restic, cloud_id, configured, memory, own_key};
use onepod_database::state::DatabaseState;
use onepod_os::files::{self, versioned};
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::{Restore, Settings};
use onepod_status::{Stage, StatusBoard};
use tokio::time;

use super::database::{self, OpenDatabase};

/// How long a start that can do without the repository waits for it. restic itself tries for 15 minutes.
const REPOSITORY_TIMEOUT: Duration = Duration::from_mins(1);

/// The same at a first start, where nobody has asked for a backup.
const FIRST_LOOK_TIMEOUT: Duration = Duration::from_secs(20);

/// The time between two looks at the database while this front-end waits.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(crate) enum Outcome {
    /// The front-end can go on as this installation, which may not be stored yet.
    Ready(Box<Ready>),
    /// The database is empty although there was a cloud. The text names the ways on.
    Lost(String),
}

#[derive(Debug)]
pub(crate) struct Ready {
    pub(crate) installation: Installation,
    /// `None` unless a backup was restored.
    pub(crate) restored: Option<Findings>,
}

/// Whether a restore may replace the database and the volume, as far as that is known without the lease.
pub(crate) async fn is_pending(settings: &Settings, paths: &Paths) -> bool {
    let Some(request) = settings.restore() else {
        return false;
    };
    let (installation, is_unfinished) = match memory::recall(settings, paths).await {
        Ok(memory) => (memory.installation, memory.unfinished.is_some()),
        Err(_) => (versioned::load(&paths.installation()).ok().flatten(), false),
    };
    let standing = installation.map_or(Standing::New, |own| own.requests.standing(request));
    let replaces = request.overwrite.is_some() || request.is_volume_only;
    is_unfinished || standing == Standing::New || (standing == Standing::Seen && replaces)
}

/// Keeps a copy of the installation on the volume of a standby. Never returns.
pub(crate) async fn remember_installation(settings: &Settings, paths: &Paths) -> std::convert::Infallible {
    loop {
        if let Ok(Some(found)) = memory::in_database(settings).await
            && files::directory(&paths.own_data(), 0o700).is_ok()
            && found.loading.is_none()
            && memory::keep_on_volume(&found, paths).is_ok()
        {
            return std::future::pending().await;
        }
        time::sleep(POLL_INTERVAL).await;
    }
}

/// Waits until somebody else has filled the database.
pub(crate) async fn wait_for_content(settings: &Settings, paths: &Paths) {
    while matches!(
        database::current_state(settings, paths).await,
        Ok(DatabaseState::Empty) | Err(_)
    ) {
        time::sleep(POLL_INTERVAL).await;
    }
}

/// Decides, and restores a backup if that is the decision. `request` is that of the settings, or one by hand.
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
    let recall = async || recall(request, settings, paths).await;
    let memory = database.retry(stage, BackupError::is_of_server, recall).await?;
    refuse_interrupted(&memory, request, settings, paths)?;
    let is_unfinished = memory.unfinished.is_some_and(|record| record.database == name);
    let content = if is_unfinished {
        Content::Unfinished
    } else {
        database.content(request, paths)
    };
    let known = memory
        .installation
        .or_else(|| (content == Content::Cloud).then(|| memory::first(settings, paths)));
    let cloud = own_key(settings, paths)?.map(|key| cloud_id(key.expose()));
    let facts = Facts {
        content,
        database: settings.database().name(),
        reader: Reader {
            cloud: cloud.as_deref(),
            name: settings.installation_name(),
            installation: known.as_ref(),
        },
        request,
        start_empty: settings.start_empty(),
    };
    let mut listing = Ok(Vec::new());
    if facts.needs_backups() && (request.is_some() || settings.backup().is_some()) {
        let list = look(&facts, settings, paths, tools);
        listing = crate::progress::with_progress("restore: still looking for backups", list, || None).await;
    }
    let listing = listing.map_err(|error| error.to_string());
    let mut decision = decision::decide(&facts, listing.as_deref().map_err(String::as_str));
    if let (Decision::Restore(plan), Some(request)) = (&decision, request) {
        let restoring = Restoring {
            facts: &facts,
            settings,
            paths,
            tools,
            stage,
        };
        match Box::pin(restoring.run(plan, request, database)).await? {
            Ok((installation, findings)) => {
                database
                    .refresh(paths, board, stage)
                    .await
                    .map_err(BackupError::new)?;
                let mut installation = installation.unwrap_or_default();
                decision::settle(&mut installation, &facts, Standing::Done);
                database.store(&installation, paths, stage).await?;
                return Ok(Outcome::Ready(Box::new(Ready {
                    installation,
                    restored: Some(findings),
                })));
            }
            Err(reason) if content == Content::Cloud => decision = decision::failed(&reason.to_string()),
            Err(reason) => return Err(reason),
        }
    }
    let (mut installation, standing, note) = match decision {
        Decision::Keep(standing, note) => (known.clone().unwrap_or_default(), standing, note),
        Decision::Bootstrap(note) => (
            decision::of_empty_cloud(&facts, installation::new_id()),
            Standing::Done,
            note,
        ),
        Decision::Wait(reason) => {
            return Ok(Outcome::Lost(format!("{name} {reason}{}", database.hint().await)));
        }
        Decision::Fail(reason) => return Err(BackupError::new(reason)),
        Decision::Restore(_) => return Err(BackupError::new("no restore was requested")),
    };
    if content == Content::Cloud {
        memory.notes.iter().for_each(|note| stage.note(note));
        if standing == Standing::Done {
            tracing::info!(
                "restore: an earlier start has dealt with this request; another ONEPOD_RESTORE_TOKEN restores again"
            );
        }
    }
    // A value that was left in must not raise an alert at every start.
    let is_repeated = content == Content::Cloud
        && request.is_some_and(|request| installation.requests.has(request, standing));
    match note {
        Some(note) if is_repeated => tracing::warn!("restore: {name} {note}"),
        Some(note) => stage.note(&format!("{name} {note}")),
        None => {}
    }
    decision::settle(&mut installation, &facts, standing);
    Ok(Outcome::Ready(Box::new(Ready {
        installation,
        restored: None,
    })))
}

/// Fails if a restore or import was interrupted, and `request` does not repeat it.
fn refuse_interrupted(
    memory: &memory::Memory,
    request: Option<&Restore>,
    settings: &Settings,
    paths: &Paths,
) -> Result<(), BackupError> {
    let is_left_over = |request| {
        let own = memory.installation.as_ref();
        own.is_some_and(|own| own.requests.standing(request) != Standing::New)
    };
    match &memory.unfinished {
        Some(record)
            if request.is_none_or(|request| {
                request.is_volume_only || record.is_by_hand() && is_left_over(request)
            }) =>
        {
            Err(BackupError::new(record.interruption(settings, paths)))
        }
        _ => Ok(()),
    }
}

/// What the database and the volume remember, unless they are another installation's than the clone's.
async fn recall(
    request: Option<&Restore>,
    settings: &Settings,
    paths: &Paths,
) -> Result<memory::Memory, BackupError> {
    memory::check_clone(request, settings, paths).await?;
    memory::recall(settings, paths).await
}

/// The backups in the repository.
async fn look(
    facts: &Facts<'_>,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
) -> Result<Vec<Entry>, BackupError> {
    let restic = Restic::new(configured(settings)?, paths, tools)?;
    let is_first_start = facts.request.is_none() && facts.reader.installation.is_none();
    let list = async {
        // To list a bucket that does not exist would take until the timeout.
        if is_first_start && restic.create_if_missing().await? {
            return Ok(Vec::new());
        }
        list::all(&restic).await
    };
    let limit = match (facts.content, facts.request) {
        (Content::Cloud, _) => REPOSITORY_TIMEOUT,
        (_, None) => FIRST_LOOK_TIMEOUT,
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

struct Restoring<'a> {
    facts: &'a Facts<'a>,
    settings: &'a Settings,
    paths: &'a Paths,
    tools: &'a Tools,
    stage: &'a Stage,
}

impl Restoring<'_> {
    /// After the inner error, nothing was changed.
    async fn run(
        &self,
        plan: &Plan,
        request: &Restore,
        database: &mut OpenDatabase,
    ) -> Result<Result<(Option<Installation>, Findings), BackupError>, BackupError> {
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
                    Err(reason) => return Ok(Err(reason)),
                };
            tracing::info!("restore: {}", candidate.describe());
            let installation = facts.reader.installation.cloned();
            candidate
                .restore(installation, settings, paths, tools)
                .await
                .map(Ok)
        };
        let result = tokio::select! {
            biased;
            reason = database.guard.lost() => Err(BackupError::new(format!("{reason}; the next start begins the restore again"))),
            result = crate::progress::with_progress("restore: still running", work, || None) => result,
        };
        if let Ok(Ok((_, findings))) = &result {
            findings
                .problems
                .iter()
                .chain(&findings.warnings)
                .for_each(|text| stage.note(text));
            tracing::info!("restore: backup {} is restored", plan.backup.id);
        }
        result
    }
}
