//! The pod's login to the old machine, as oneadmin. A move fetches the datastores with it.

use std::time::Duration;

use onepod_hosts::check::visit::{IDENTITY, Visitor};
use onepod_os::error::BoxError;
use onepod_os::files::secrets::SecretFiles;

use super::{Survey, hosts};

const TIMEOUT: Duration = Duration::from_secs(30);

/// How the operator has reached the old machine.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Sighting {
    /// Names and addresses at which the pod may reach it too, the most likely first.
    pub addresses: Vec<String>,
    /// What [`IDENTITY`] has printed there.
    pub identity: String,
}

/// The first address at which this very machine lets oneadmin in, or what has happened at each.
pub(in crate::import) async fn address(
    sighting: &Sighting,
    survey: &Survey<'_>,
) -> Result<Result<String, String>, BoxError> {
    let mut failures = Vec::new();
    for address in &sighting.addresses {
        match run(address, IDENTITY, survey).await? {
            Ok(output) if output.lines().any(|line| line == sighting.identity) => {
                return Ok(Ok(address.clone()));
            }
            Ok(_) => failures.push(format!("{address} is another machine")),
            Err(error) => failures.push(format!("{address}: {error}")),
        }
    }
    Ok(Err(failures.join("; ")))
}

pub(super) async fn run(
    address: &str,
    script: &str,
    survey: &Survey<'_>,
) -> Result<Result<String, BoxError>, BoxError> {
    let secrets = SecretFiles::new(survey.paths)?;
    let options = hosts::ssh_options(survey, &secrets)?;
    let visitor = Visitor::new(&options, TIMEOUT, survey.tools);
    Ok(visitor.run(&format!("oneadmin@{address}"), script).await)
}
