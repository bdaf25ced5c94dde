//! The plan that `onepod check` prints: settings, services and the files that a start would write.

use std::fmt::Write as _;
use std::path::PathBuf;

use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_planner::Declaration;
use onepod_render as render;
use onepod_settings::ssh_key::KEY_FILES;
use onepod_settings::{self as settings, helm, redaction, time_zone};
use onepod_settings::{Database, Encryption, Origin, Settings};
use onepod_supervisor::services::Config;

pub(super) fn plan(
    settings: &Settings,
    config: &Config,
    cloud: &Declaration,
    paths: &Paths,
) -> Result<String, BoxError> {
    let rendered = render::preview(settings, paths)?;
    let mut rows = vec![["SETTING".to_owned(), "VALUE".to_owned(), "FROM".to_owned()]];
    rows.extend(
        settings
            .rows()
            .iter()
            .map(|settings::Row { name, value, origin }| {
                let from = match origin {
                    Origin::Unset => "default".to_owned(),
                    given => given.to_string(),
                };
                [(*name).to_owned(), value.clone(), from]
            }),
    );
    let logins = settings.external_auth().rows();
    let overrides = settings.overrides().rows().into_iter().chain(logins);
    rows.extend(overrides.map(|(key, value)| [key, value, "ONEPOD_CONFIG".to_owned()]));
    let mut text = format!(
        "A start of OpenNebula {} would use these settings:\n\n{}\nServices:\n\n{}\nA start would write:\n\n{}",
        render::release(paths),
        aligned(&rows),
        units(config),
        aligned(&writes(settings, paths, rendered.as_ref())),
    );
    let mut warnings = redaction::warnings(settings);
    warnings.extend(settings.warnings().map(str::to_owned));
    warnings.extend(crate::pod::tasks::ignored_variables(config, settings));
    warnings.extend(rendered.into_iter().flat_map(|plan| plan.warnings));
    warnings.extend(time_zone::warning());
    warnings.extend(cloud.warnings());
    if !warnings.is_empty() {
        text.push_str("\nWarnings:\n\n");
    }
    for warning in warnings {
        let _ = writeln!(text, "  {}", helm::annotate(&warning));
    }
    text.push_str("\nNothing was written.\n");
    Ok(text)
}

/// Every service, task and timer, and whether it would run.
pub(super) fn units(config: &Config) -> String {
    let rows: Vec<_> = config
        .units
        .iter()
        .map(|unit| {
            let state = unit.inactive_reason().unwrap_or_else(|| "on".to_owned());
            [unit.name.to_string(), unit.kind.to_string(), state]
        })
        .collect();
    aligned(&rows)
}

/// What a start would write.
fn writes(settings: &Settings, paths: &Paths, rendered: Option<&render::Plan>) -> Vec<[String; 3]> {
    let row = |path: PathBuf, what: String| [path.display().to_string(), what, String::new()];
    let kept = |path: PathBuf, setting: &str, given: bool, otherwise: &str| {
        let what = match (path.exists(), given) {
            (true, _) => "kept".to_owned(),
            (false, true) => format!("from {setting}"),
            (false, false) => otherwise.to_owned(),
        };
        row(path, what)
    };
    let ssh_directory = paths.ssh_dir();
    let has_key = KEY_FILES.iter().any(|name| ssh_directory.join(name).exists());
    let ssh = match (settings.ssh_key(), has_key) {
        (Some(key), _) => format!(
            "{} from SSH_PRIVATE_KEY; another key of that name is moved aside",
            key.file_name()
        ),
        (None, true) => "the key is kept".to_owned(),
        (None, false) => "a new ed25519 key".to_owned(),
    };
    let database = match settings.database() {
        Database::Sqlite => format!("sqlite, {}", paths.sqlite().display()),
        Database::MySql(server) => {
            format!(
                "mysql, {} at {}:{} as {}, {}",
                server.name(),
                server.host(),
                server.port(),
                server.user(),
                match server.encryption() {
                    Encryption::Required(_) => "encrypted",
                    Encryption::Preferred => "encrypted if the server can",
                    Encryption::Disabled => "not encrypted",
                }
            )
        }
    };
    let mut rows = vec![
        row(
            paths.etc_one(),
            format!("emptied and filled from {}", paths.pristine_etc().display()),
        ),
        row(
            paths.oned_conf(),
            format!("DB ({database}), HOSTNAME {}", settings.hostname()),
        ),
        row(
            paths.monitord_conf(),
            format!("MONITOR_ADDRESS {}", settings.monitor_address()),
        ),
    ];
    let others = rendered.into_iter().flat_map(|plan| &plan.changes);
    let others = others.filter(|change| !matches!(change.file.section, "oned" | "monitord"));
    rows.extend(others.map(|change| {
        row(
            paths.etc_one().join(change.file.path),
            "edited; `onepod check --diff` shows how".to_owned(),
        )
    }));
    rows.extend([
        row(
            paths.remotes(),
            "this release's files where they differ; remotes/etc is kept".to_owned(),
        ),
        kept(
            paths.one_auth(),
            "ONEADMIN_PASSWORD",
            settings.oneadmin_password().is_some(),
            "generated, unless the database has users already",
        ),
        kept(
            paths.one_key(),
            "ONE_KEY",
            settings.one_key().is_some(),
            "generated, unless the database has users already",
        ),
        match settings.fireedge_key() {
            Some(_) => row(paths.fireedge_key(), "from FIREEDGE_KEY".to_owned()),
            None => kept(paths.fireedge_key(), "FIREEDGE_KEY", false, "made by FireEdge"),
        },
        row(ssh_directory, ssh),
    ]);
    rows
}

/// Rows of three columns, each as wide as its widest cell that a line can hold.
fn aligned(rows: &[[String; 3]]) -> String {
    const MAX_WIDTH: usize = 500;
    let width = |column: usize| {
        rows.iter()
            .filter_map(|row| row.get(column))
            .map(|cell| cell.chars().count())
            .filter(|width| *width <= MAX_WIDTH)
            .max()
    };
    let first = width(0).unwrap_or_default();
    let second = width(1).unwrap_or_default();
    let mut text = String::new();
    for [name, value, from] in rows {
        let line = format!("  {name:first$}  {value:second$}  {from}");
        let _ = writeln!(text, "{}", line.trim_end());
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_huge_value_widens_no_other_row() {
        let rows = [["a", &"x".repeat(70_000), "c"], ["a", "b", "c"]].map(|row| row.map(str::to_owned));
        assert!(aligned(&rows).ends_with("xx  c\n  a  b  c\n"));
    }
}
