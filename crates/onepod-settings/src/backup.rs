//! Settings of backups and of a restore: their types, and the rule of each.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::Path;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;

use super::overrides::mask;
use super::values::{InvalidValue, invalid};
use super::{CronSchedule, Secret, SshKey};

/// Where backups go, when they are made, and how long they are kept.
#[derive(Debug, Clone)]
pub struct Backup {
    pub repository: Repository,
    /// Encrypts the repository.
    pub password: Secret,
    /// Id and secret of the access key, for S3.
    pub access_key: Option<(String, Secret)>,
    /// For SFTP, which requires it.
    pub ssh_key: Option<SshKey>,
    pub schedule: CronSchedule,
    /// Of how many periods the last backup stays.
    pub keep: Vec<(Period, u16)>,
    /// Directories of the volume that are left out by default, such as `datastores`.
    pub include: BTreeSet<String>,
    /// Whether the images and disks that only the front-end's own volumes have are backed up.
    pub has_disks: bool,
    /// See [`super::identity`].
    pub identity: Vec<(&'static str, OsString)>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Period {
    /// Each backup is one.
    Last,
    Hourly,
    Daily,
    Weekly,
    Monthly,
    Yearly,
}

/// The address of a restic repository. It can have a password.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Repository(Secret);

/// Which backup to restore, and into what.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restore {
    pub snapshot: Selection,
    /// The same as it was written.
    pub selected: String,
    /// A restore is made once for each token.
    pub token: String,
    /// The name of a database that may be replaced.
    pub overwrite: Option<String>,
    /// The original still runs.
    pub is_clone: bool,
    /// The database stays.
    pub is_volume_only: bool,
}

impl Restore {
    /// A restore into an empty database. Without a token, the selection is one.
    pub fn new(selected: &str, token: Option<&str>) -> Result<Self, String> {
        Ok(Self {
            snapshot: selected.parse()?,
            selected: selected.to_owned(),
            token: token.unwrap_or(selected).to_owned(),
            overwrite: None,
            is_clone: false,
            is_volume_only: false,
        })
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Selection {
    Latest,
    /// The beginning of the backup's id.
    Id(String),
    /// The last one that was complete at this time.
    At(Timestamp),
}

/// Directories of the volume that are only backed up on request. Images are large and often on shared storage, and the logs of
/// virtual machines are many small files.
pub const OPTIONAL_DIRECTORIES: [&str; 2] = ["datastores", "vms"];

impl Repository {
    pub fn expose(&self) -> &str {
        self.0.expose()
    }

    /// The directory, if it is one.
    pub fn directory(&self) -> Option<&Path> {
        let path = Path::new(self.expose());
        path.is_absolute().then_some(path)
    }

    pub(super) fn is_sftp(&self) -> bool {
        self.expose().starts_with("sftp:")
    }

    /// The address without user and password.
    pub fn location(&self) -> String {
        mask::without_secrets(self.expose())
    }

    /// The password in the address.
    pub(crate) fn password(&self) -> Option<String> {
        mask::password(self.expose())
    }
}

pub(super) fn repository(text: &str) -> Result<Repository, InvalidValue> {
    let advice = "Give a path such as /backup, s3:https://HOST/BUCKET, gs:BUCKET:/, azure:CONTAINER:/, sftp:USER@HOST:/PATH or rest:https://HOST/.";
    let is_remote = |scheme: &str| text.strip_prefix(scheme).is_some_and(|rest| !rest.is_empty());
    if text.chars().any(|c| c.is_control() || c == ' ') {
        return invalid("the address has a space or a control character", advice);
    }
    if Path::new(text).starts_with("/var/lib/one") {
        return invalid(
            "the directory is on the volume that the backups are for",
            "Mount another volume, for example at /backup.",
        );
    }
    let is_directory = text.starts_with('/') && text.len() > 1;
    if !is_directory
        && !["s3:", "gs:", "azure:", "sftp:", "rest:"]
            .into_iter()
            .any(is_remote)
    {
        return invalid(
            "the address is not a path, and does not begin with s3:, gs:, azure:, sftp: or rest:",
            advice,
        );
    }
    Ok(Repository(Secret::new(text)))
}

/// restic reads the password from the first line of a file.
pub(super) fn password(text: &str) -> Result<String, InvalidValue> {
    if text.contains(['\n', '\r', '\0']) || text.trim() != text {
        return invalid(
            "the password begins or ends with a space, or has more than one line",
            "Use a single line without spaces around it.",
        );
    }
    Ok(text.to_owned())
}

/// A word of a configuration file.
pub(super) fn access_key(text: &str) -> Result<String, InvalidValue> {
    if !text.bytes().all(|byte| byte.is_ascii_graphic()) {
        return invalid(
            "the key has a space or a character outside of ASCII",
            "Give only the key.",
        );
    }
    Ok(text.to_owned())
}

pub(super) fn schedule(text: &str) -> Result<CronSchedule, InvalidValue> {
    CronSchedule::parse(text).or_else(|problem| {
        invalid(
            format!("\"{text}\" is not a valid schedule: {problem}"),
            "Give MINUTE HOUR DAY MONTH WEEKDAY, for example \"0 2 * * *\"; CRON_TZ=Europe/Madrid in front selects a time zone.",
        )
    })
}

pub(super) fn keep(text: &str) -> Result<Vec<(Period, u16)>, InvalidValue> {
    let option = |part: &str| {
        let (period, number) = part.trim().split_once('=')?;
        let period = match period.trim() {
            "last" => Period::Last,
            "hourly" => Period::Hourly,
            "daily" => Period::Daily,
            "weekly" => Period::Weekly,
            "monthly" => Period::Monthly,
            "yearly" => Period::Yearly,
            _ => return None,
        };
        Some((period, number.trim().parse().ok().filter(|number| *number > 0)?))
    };
    text.split(',').map(option).collect::<Option<_>>().map_or_else(
        || {
            invalid(
                format!("\"{text}\" does not say how many backups to keep"),
                "Give numbers for last, hourly, daily, weekly, monthly or yearly, for example daily=7,weekly=5.",
            )
        },
        Ok,
    )
}

/// It becomes a tag of restic.
pub(super) fn installation_name(text: &str) -> Result<String, InvalidValue> {
    if text.len() > 200 || !text.bytes().all(|byte| byte.is_ascii_graphic() && byte != b',') {
        return invalid(
            "the name has a space, a comma or a character outside of ASCII, or is longer than 200 characters",
            "Give a name such as madrid/production.",
        );
    }
    Ok(text.to_owned())
}

pub(super) fn include(text: &str) -> Result<BTreeSet<String>, InvalidValue> {
    let names = super::values::names(text);
    match names
        .iter()
        .find(|name| !OPTIONAL_DIRECTORIES.contains(&name.as_str()))
    {
        Some(name) => invalid(
            format!("\"{name}\" cannot be included"),
            format!("Give one or both of {}.", OPTIONAL_DIRECTORIES.join(", ")),
        ),
        None => Ok(names),
    }
}

pub(super) fn selection(text: &str) -> Result<Selection, InvalidValue> {
    let is_id = (4..=64).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    let local = |time: DateTime| {
        time.to_zoned_datetime(TimeZone::system())
            .ok()
            .map(|time| time.timestamp())
    };
    if text == "latest" {
        Ok(Selection::Latest)
    } else if is_id {
        Ok(Selection::Id(text.to_ascii_lowercase()))
    } else if let Some(time) = text.parse().ok().or_else(|| local(text.parse().ok()?)) {
        Ok(Selection::At(time))
    } else {
        invalid(
            format!("\"{text}\" is not a backup"),
            "Give latest, an id of `onepod backup list`, or a time such as \"2026-12-24 18:00\".",
        )
    }
}

impl std::str::FromStr for Selection {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        selection(text).map_err(|InvalidValue { problem, advice }| format!("{problem}. {advice}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejects_repositories_that_cannot_work() {
        for text in [
            "backup",
            "/",
            "s3:",
            "rclone:x:/",
            "/var/lib/one/backups/restic",
            "/a\nb",
        ] {
            assert!(repository(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_directory_beside_the_volume_is_not_on_it() {
        assert!(repository("/var/lib/one-backups").is_ok());
        assert!(repository("/var/lib/one").is_err());
    }

    #[test]
    fn parses_retention_and_selection() {
        assert_eq!(
            keep("daily=7, weekly=5").unwrap(),
            [(Period::Daily, 7), (Period::Weekly, 5)]
        );
        for text in ["daily", "daily=0", "daily=7 weekly=5", "sometimes=1", ""] {
            assert!(keep(text).is_err(), "{text}");
        }
        assert_eq!(selection("latest"), Ok(Selection::Latest));
        assert_eq!(selection("3192BE2D"), Ok(Selection::Id("3192be2d".to_owned())));
        let time = "2026-12-24T18:00:00Z".parse().unwrap();
        assert_eq!(selection("2026-12-24T19:00:00+01:00"), Ok(Selection::At(time)));
        assert!(matches!(selection("2026-12-24 18:00"), Ok(Selection::At(_))));
        assert!(selection("yesterday").is_err());
        assert!(selection("abc").is_err());
        assert!(include("datastores,vms").is_ok());
        assert!(include("one.db").is_err());
    }
}
