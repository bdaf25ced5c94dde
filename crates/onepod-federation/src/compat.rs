//! Items that only callers of earlier releases use.

use one_xmlrpc::{Client, Error};
use onepod_os::error::BoxError;

use crate::copy::{Copy, LogPosition};
use crate::running::RunningRole;

impl Copy<'_> {
    /// Replaces the shared tables and commits. Returns a warning for each owner that the master does not have.
    pub async fn repair(
        mut self,
        keeps_position: bool,
        progress: &dyn Fn(&str),
    ) -> Result<Vec<String>, BoxError> {
        let position = if keeps_position {
            LogPosition::Keep
        } else {
            LogPosition::Reset
        };
        let lost = self.replace(position, progress).await?;
        self.commit().await?;
        Ok(lost.iter().map(ToString::to_string).collect())
    }
}

/// The `FEDERATION/MODE` with which oned runs, in capitals, and its `FEDERATION/MASTER_ONED`.
pub async fn running_role(client: &Client) -> Result<(String, String), Error> {
    let role = RunningRole::read(client).await?;
    Ok((role.mode, role.master))
}
