//! Settings, log and processes for commands that run the vendor's programs themselves.

use std::collections::BTreeMap;
use std::env;
use std::ffi::OsString;
use std::fs::File;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::path::Path;
use std::time::Duration;

use onepod_os::log::{Format, Log, own};
use onepod_os::paths::Paths;
use onepod_os::process::identity::Identity;
use onepod_os::process::reaper::Reaper;
use onepod_os::process::tool::Tools;
use onepod_settings::redaction;
use onepod_settings::trust;
use onepod_settings::{self as settings, Secret, Settings, helm};
use onepod_supervisor::services::environment::{self, Inherited};

use super::{Failure, advice, usage};

/// How long the last log lines may take to be written.
const LOG_FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

/// The password in `ONEADMIN_PASSWORD` or its file, and where it came from. For commands that run outside of a front-end.
pub(super) fn oneadmin_password(
    environment: impl IntoIterator<Item = (OsString, OsString)>,
) -> Result<Option<(Secret, String)>, Failure> {
    const SETTING: &str = "ONEADMIN_PASSWORD";
    let environment = environment.into_iter();
    let given = environment.filter(|(name, _)| name.to_string_lossy().starts_with(SETTING));
    let settings = settings::load(given.chain([("OPENNEBULA_HOSTNAME".into(), "localhost".into())]));
    let settings = settings.map_err(usage)?;
    let password = settings.oneadmin_password().cloned();
    Ok(password.map(|password| (password, settings.origin(SETTING))))
}

/// The log is complete when this is dropped.
pub(super) struct CommandTools {
    pub(super) settings: Settings,
    pub(super) tools: Tools,
}

impl CommandTools {
    /// With the settings of the container.
    pub(super) fn new(paths: &Paths) -> Result<Self, Failure> {
        Self::with_log(env::vars_os(), paths, io::stdout())
    }

    /// With the log on another output.
    pub(super) fn with_log(
        environment: impl IntoIterator<Item = (OsString, OsString)>,
        paths: &Paths,
        output: impl AsFd,
    ) -> Result<Self, Failure> {
        let environment = with_front_ends(environment);
        let settings = settings::load(environment.clone()).map_err(usage)?;
        let log = start_log(&settings, paths, output.as_fd().try_clone_to_owned()?)?;
        let annotate: fn(&str) -> String = if settings.log_format() == Format::Text {
            |message| advice::for_reader(&helm::annotate(message))
        } else {
            helm::annotate
        };
        own::install_with(&log, settings.log_level(), annotate);
        let mut inherited = Inherited::of(environment);
        if let Some(file) = trust::write(&settings, paths)? {
            inherited.trust(&file);
        }
        Ok(Self {
            settings,
            tools: Tools {
                reaper: Reaper::start()?,
                log,
                identity: Identity::find(paths)?,
                inherited: inherited.passed,
            },
        })
    }

    /// A copy that appends the output of programs to a file. onepod's own messages stay where they are.
    pub(super) fn with_output_in(&self, file: &Path, paths: &Paths) -> io::Result<Self> {
        let file = File::options().create(true).append(true).open(file)?;
        Ok(Self {
            settings: self.settings.clone(),
            tools: Tools {
                log: start_log(&self.settings, paths, file.into())?,
                ..self.tools.clone()
            },
        })
    }
}

fn start_log(settings: &Settings, paths: &Paths, output: OwnedFd) -> io::Result<Log> {
    let log = Log::start(settings.log_format(), output)?;
    log.hide(
        redaction::of_settings(settings)
            .into_iter()
            .chain(redaction::of_volume(paths)),
    );
    Ok(log)
}

/// The chart gives its Jobs the front-end's variables with a prefix. Those for the repository count; one such as `DB_HOST` would make a
/// drill use the real database.
fn with_front_ends(
    environment: impl IntoIterator<Item = (OsString, OsString)>,
) -> BTreeMap<OsString, OsString> {
    let mut all: BTreeMap<OsString, OsString> = environment.into_iter().collect();
    for (name, value) in all.clone() {
        if let Some(name) = name.to_str().and_then(|name| name.strip_prefix("FRONT_END_"))
            && (name.starts_with("ONEPOD_BACKUP_")
                || name == "OPENNEBULA_INSTALLATION_NAME"
                || environment::is_passed(name)
                || settings::identity::find(name.as_ref()).is_some())
        {
            all.insert(name.into(), value);
        }
    }
    all
}

impl Drop for CommandTools {
    fn drop(&mut self) {
        self.tools.log.finish(LOG_FLUSH_TIMEOUT);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_takes_only_the_front_ends_variables_for_the_repository() {
        let names = [
            "AWS_ROLE_ARN",
            "HTTPS_PROXY",
            "ONEPOD_BACKUP_ACCESS_KEY_ID",
            "DB_HOST",
            "SSH_PRIVATE_KEY",
        ];
        let all = with_front_ends(names.map(|name| (format!("FRONT_END_{name}").into(), "x".into())));
        assert_eq!(
            names.map(|name| all.contains_key(&OsString::from(name))),
            [true, true, true, false, false]
        );
    }

    #[test]
    fn oneadmins_password_may_be_missing_but_not_empty() {
        let given = |text: &str| oneadmin_password([("ONEADMIN_PASSWORD".into(), text.into())]);
        let (secret, origin) = given("x").unwrap().unwrap();
        assert_eq!(
            (secret.expose(), &*origin),
            ("x", "ONEADMIN_PASSWORD (environment)")
        );
        assert!(given("").unwrap_err().error.to_string().contains("is empty"));
        assert!(oneadmin_password([]).unwrap().is_none());
    }
}
