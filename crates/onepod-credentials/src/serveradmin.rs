//! serveradmin's secret, with which OneFlow, OneGate, FireEdge and others act for the users who log in to them.
//!
//! Each service has a file `serveradmin:SECRET` of its own, with the same secret. The database has the secret's SHA-256 in
//! hexadecimal digits, as the password of user 1 with the driver `server_cipher` (7.0.2, `UserPool.cc` and
//! `authm_mad/remotes/server_cipher`). oneadmin can read it, so that files can be checked without a login.

use std::collections::BTreeSet;

use one_xmlrpc::User;
use onepod_os::format::hexadecimal;
use onepod_os::{files, token};
use onepod_settings::Secret;
use onepod_settings::auth::{self, Login};
use sha2::{Digest as _, Sha256};

use super::{ReconcileError, Run};

/// The authentication driver of a secret that services share.
const SERVER_CIPHER: &str = "server_cipher";

/// The files of the other services are in services.toml, see `auth_file` there.
const FIREEDGE_FILE: &str = "sunstone_auth";

/// A file with the login of a service.
struct AuthFile {
    name: String,
    /// `None` if the file is missing, or has the login of another user.
    secret: Option<Secret>,
}

impl Run<'_> {
    /// Makes serveradmin's secret the same in the database and in every service's file.
    pub(super) async fn serveradmin(
        &mut self,
        oneadmin: &Login,
        user: Option<User>,
    ) -> Result<(), ReconcileError> {
        let Some(user) = user else {
            self.outcome.notes.push(
                "user 1, serveradmin, does not exist: nobody can log in to FireEdge, OneFlow and OneGate. Restore the \
                 database from a backup"
                    .to_owned(),
            );
            return Ok(());
        };
        if user.auth_driver != SERVER_CIPHER {
            self.outcome.notes.push(format!(
                "{} has the authentication driver {}, not {SERVER_CIPHER}: its secret is not changed",
                user.name, user.auth_driver
            ));
            return Ok(());
        }
        if !user.enabled {
            self.outcome.notes.push(format!(
                "{} is disabled: nobody can log in to FireEdge, OneFlow and OneGate. Run `oneuser enable {}`",
                user.name, user.id
            ));
        }
        let files = self.service_files(&user.name)?;
        let kept: Vec<&Secret> = files.iter().filter_map(|file| file.secret.as_ref()).collect();
        let is_valid = |secret: &&&Secret| user.password.is(&sha256(secret));
        let kept = kept.iter().find(is_valid).or(kept.first()).copied();
        let mut given = self.settings.serveradmin_secret();
        if self.follows_master && !given.is_some_and(|given| is_valid(&&given)) {
            let works = kept.is_some_and(|kept| is_valid(&&kept));
            if given.take().is_some() || !works {
                self.outcome.notes.push(format!(
                    "in a federation, {} belongs to the master, so {}. Set SERVERADMIN_SECRET to the master's",
                    user.name,
                    if works {
                        "SERVERADMIN_SECRET is ignored"
                    } else {
                        "nobody can log in to FireEdge, OneFlow and OneGate of this zone"
                    }
                ));
            }
            if !works {
                return Ok(());
            }
        }
        let request = self.paths.serveradmin_rotation();
        let kept = kept.filter(|_| self.follows_master || !request.exists());
        self.outcome.is_secret_weak = given.is_none()
            && !self.follows_master
            && kept.is_some_and(|kept| token::is_generated_by_oned(kept.expose()));
        let (secret, source) = match (given, kept) {
            (Some(given), _) => (given.clone(), self.settings.origin("SERVERADMIN_SECRET")),
            (None, Some(kept)) => (
                kept.clone(),
                format!("the one in {}", self.paths.auth_dir().display()),
            ),
            (None, None) => (Secret::new(token::generate()), "a new one".to_owned()),
        };
        self.set_secret(&secret, &source, &user, files, oneadmin).await?;
        files::remove(&request)?;
        Ok(())
    }

    /// `source` names the secret in the log.
    async fn set_secret(
        &mut self,
        secret: &Secret,
        source: &str,
        user: &User,
        files: Vec<AuthFile>,
        oneadmin: &Login,
    ) -> Result<(), ReconcileError> {
        let digest = sha256(secret);
        let reset = !user.password.is(&digest);
        if reset {
            self.client(oneadmin)?.user_passwd(user.id, &digest).await?;
            self.outcome.changed.push(format!(
                "the secret of {} is set in OpenNebula to {source}",
                user.name
            ));
        }
        let line = format!("{}:{}\n", user.name, secret.expose());
        let mut written = Vec::new();
        for AuthFile { name, .. } in files
            .into_iter()
            .filter(|file| file.secret.as_ref() != Some(secret))
        {
            files::write(&self.paths.auth_dir().join(&name), line.as_bytes(), 0o600)?;
            written.push(name);
        }
        if !written.is_empty() {
            self.outcome.changed.push(format!(
                "wrote the secret of {} to {} in {}",
                user.name,
                written.join(", "),
                self.paths.auth_dir().display()
            ));
        }
        if reset || !written.is_empty() {
            self.outcome.restart.extend(self.auth_files.keys().cloned());
            // FireEdge reads its file for each login, but gives a user the same token again for hours.
            self.outcome.restart.insert("fireedge".to_owned());
        }
        Ok(())
    }

    /// The files that the services need, and others that belong to serveradmin, with their secrets.
    fn service_files(&self, serveradmin: &str) -> Result<Vec<AuthFile>, ReconcileError> {
        let directory = self.paths.auth_dir();
        let needed: BTreeSet<&str> = self
            .auth_files
            .values()
            .map(String::as_str)
            .chain([FIREEDGE_FILE])
            .collect();
        let mut names = files::names(&directory)?;
        names.retain(|name| name.ends_with("_auth") && name != "one_auth" && !needed.contains(name.as_str()));
        names.extend(needed.iter().map(|name| (*name).to_owned()));
        let mut files = Vec::new();
        for name in names {
            let login = auth::read(&directory.join(&name))?.filter(|login| login.name() == serveradmin);
            // The file of another user stays as it is.
            if login.is_some() || needed.contains(name.as_str()) {
                let secret = login.map(|login| login.password().clone());
                files.push(AuthFile { name, secret });
            }
        }
        Ok(files)
    }
}

/// The SHA-256 of a secret in hexadecimal digits.
fn sha256(secret: &Secret) -> String {
    hexadecimal(&Sha256::digest(secret.expose().as_bytes()))
}
