//! Whether this image can replace the front-end. The running OpenNebula is asked, or else its database: the API does not answer
//! during a migration, and a rollback is most likely then.

use std::env;
use std::time::Duration;

use one_xmlrpc::Client;
use onepod_cloud::quiesce::{self, Until};
use onepod_database::schema::{Schema, Version};
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_prepare::provisional::{self, Prospect};
use onepod_settings::{self as settings, Settings};
use tokio::time::{self, Instant};

use super::Api;
use crate::commands::{Failure, print};

/// Network policies can refuse all connections of a new pod at first.
const NETWORK_TIMEOUT: Duration = Duration::from_secs(5);

/// After the login, a failed call fails the upgrade. The cluster's DNS or the Service may be unavailable for this long.
const CONNECT_RETRY_PERIOD: Duration = Duration::from_secs(20);

const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// Fails if this image is too old. Returns a client if the running OpenNebula is about to be migrated.
pub(super) async fn check(api: &Api, paths: &Paths) -> Result<Option<Client>, Failure> {
    let needed = Schema::installed(paths)?;
    let deadline = Instant::now() + NETWORK_TIMEOUT;
    loop {
        if let Ok(client) = api.log_in(paths).await {
            return with_api(client, &needed, paths).await;
        }
        let prospect =
            async { Ok::<_, BoxError>(provisional::prospect(&needed, &database_settings()?, paths).await?) };
        let finding = match prospect.await {
            Ok(Prospect::Newer(found)) => return Err(downgrade(&found, &needed, paths).into()),
            Ok(Prospect::Undo(found)) => {
                print(&format!(
                    "The migration to schema {found} is not confirmed, and no change was accepted since it began. The front-end of this \
                     image restores the dump from before it, and continues with schema {needed}\n"
                ));
                return Ok(None);
            }
            Ok(Prospect::Usable) => "Its database is not newer than this image".to_owned(),
            Err(problem) if Instant::now() >= deadline => {
                format!("Its database cannot be read either: {problem}")
            }
            Err(_) => {
                time::sleep(RETRY_INTERVAL).await;
                continue;
            }
        };
        return match api.log_in(paths).await {
            // The network has only just begun to work.
            Ok(client) => with_api(client, &needed, paths).await,
            // It must be possible to repair a broken front-end by an upgrade.
            Err(problem) => {
                print(&format!(
                    "OpenNebula cannot be asked what it is doing, and the upgrade continues: {problem}. {finding}\n"
                ));
                Ok(None)
            }
        };
    }
}

async fn with_api(client: Client, needed: &Schema, paths: &Paths) -> Result<Option<Client>, Failure> {
    let client = client.with_connect_retry(CONNECT_RETRY_PERIOD);
    let running = Version::parse(&client.system_version().await?);
    if running.line() < needed.local.line() {
        return Ok(Some(client));
    }
    // This may be the rollback of an upgrade that has not replaced the pod.
    if quiesce::end(&client, Until::is_for_upgrade).await? {
        print("OpenNebula was quiesced for an earlier upgrade, and accepts changes again\n");
    }
    if running.line() > needed.local.line() {
        return Err(downgrade(&running.to_string(), needed, paths).into());
    }
    print(&format!(
        "OpenNebula {running} has the schema of this image: no migration is needed\n"
    ));
    Ok(None)
}

fn database_settings() -> Result<Settings, BoxError> {
    let given = env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("DB_"));
    let mut given = given.peekable();
    given.peek().ok_or("DB_HOST is not set")?;
    let hostname = ("OPENNEBULA_HOSTNAME".into(), "localhost".into());
    Ok(settings::load(given.chain([hostname]))?)
}

/// Why this image cannot replace OpenNebula of a newer line, and the ways on.
fn downgrade(found: &str, needed: &Schema, paths: &Paths) -> String {
    format!(
        "The cloud stays on OpenNebula {found}: this image needs a database with schema {needed}, and a schema cannot be downgraded. \
         Nothing was changed. The dump from before the upgrade, {}-to-….sql in {}, leads back, but lacks all later changes. After a \
         rollback, Helm refuses further upgrades until its revision in pending-rollback is removed. The commands for both: \"After a \
         refused rollback\" and \"Back to an older release\" in docs/rollback.md",
        needed.local,
        paths.dumps().display()
    )
}
