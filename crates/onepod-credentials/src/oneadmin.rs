//! oneadmin's password: finds out which one the database knows, and changes it to the one that is set.
//!
//! The order makes a crash harmless: the passwords to try are written to `one_auth.pending`, then the database is changed, then
//! `one_auth` is written. Whichever step was the last, the next run finds the valid password in one of the two files.

use one_objects::user::{ONEADMIN, SERVERADMIN};
use one_xmlrpc::{Error, User, UserRef};
use onepod_settings::auth::{self, Login};

use super::{ReconcileError, Run};

/// The authentication driver whose passwords are in the database.
const CORE: &str = "core";

impl Run<'_> {
    /// Makes the password that is set oneadmin's, and writes it to `one_auth`. Returns the valid login, and serveradmin if that
    /// user exists.
    pub(super) async fn oneadmin(&mut self) -> Result<(Login, Option<User>), ReconcileError> {
        let one_auth = self.paths.one_auth();
        let known = auth::candidates(&one_auth)?;
        let name = known.first().map_or(auth::ONEADMIN, Login::name);
        let wanted = self
            .settings
            .oneadmin_password()
            .and_then(|password| Login::new(name, password.expose()));
        // The wanted one comes first: if nothing has changed, one call is enough.
        let mut candidates: Vec<Login> = wanted.iter().cloned().collect();
        candidates.extend(known.into_iter().filter(|login| Some(login) != wanted.as_ref()));

        let mut found = None;
        for candidate in &candidates {
            // The answer about serveradmin is needed in any case.
            match self.client(candidate)?.user_info(UserRef::Id(SERVERADMIN)).await {
                Ok(serveradmin) => found = Some((candidate.clone(), Some(serveradmin))),
                Err(Error::NoExists { .. }) => found = Some((candidate.clone(), None)),
                Err(Error::Authentication { .. }) => continue,
                Err(error) => return Err(error.into()),
            }
            break;
        }
        let Some((valid, serveradmin)) = found else {
            return Err(self.refused(&candidates).await);
        };
        let login = match wanted {
            Some(wanted) if wanted != valid && self.follows_master => {
                self.outcome.notes.push(
                    "ONEADMIN_PASSWORD is ignored: in a federation, oneadmin belongs to the master. Set it to the master's password"
                        .to_owned(),
                );
                valid
            }
            Some(wanted) if wanted != valid => self.change(&valid, wanted).await?,
            _ => valid,
        };
        if auth::settle(&one_auth, &login)? {
            self.outcome
                .changed
                .push(format!("{} has oneadmin's password", one_auth.display()));
            // onehem reads the file only at its start; oned's drivers read it for each action.
            self.outcome.restart.insert("onehem".to_owned());
        }
        Ok((login, serveradmin))
    }

    /// Changes the password, and returns the login that is valid afterwards.
    async fn change(&mut self, valid: &Login, wanted: Login) -> Result<Login, ReconcileError> {
        let user = self.client(valid)?.user_info(UserRef::Caller).await?;
        let one_auth = self.paths.one_auth();
        if user.id != ONEADMIN || user.auth_driver != CORE {
            self.outcome.notes.push(format!(
                "ONEADMIN_PASSWORD is ignored: {} contains the login of user {} ({}) with the authentication driver {}, and \
                 onepod changes only the password of user 0 with the driver core. Remove ONEADMIN_PASSWORD, or set it to the \
                 password in that file",
                one_auth.display(),
                user.id,
                user.name,
                user.auth_driver
            ));
            return Ok(valid.clone());
        }
        auth::remember(&one_auth, &[wanted.clone(), valid.clone()])?;
        let password = wanted.password().expose();
        let setting = self.settings.origin("ONEADMIN_PASSWORD");
        match self.client(valid)?.user_passwd(ONEADMIN, password).await {
            Err(source @ (Error::Action { .. } | Error::Api { .. })) => {
                return Err(ReconcileError::NotTaken { setting, source });
            }
            changed => changed?,
        }
        self.outcome
            .changed
            .push(format!("oneadmin's password is changed to that of {setting}"));
        Ok(wanted)
    }
}
