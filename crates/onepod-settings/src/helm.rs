//! Adds the chart's values to messages that name variables, which a user of the chart has never typed.
//!
//! The values are added where a message is shown, so the code that makes a message needs to know only the variable.

use std::env;

use crate::table::{self, TABLE};

/// The sections of the values that exclude each other.
const DATABASES: [&str; 3] = ["mariadb", "mariadbOperator", "externalDatabase"];

/// The variable of each setting, with the values of the chart that set it.
pub fn values() -> impl Iterator<Item = (&'static str, &'static [&'static str])> {
    TABLE.iter().map(|setting| (setting.name, setting.helm_values))
}

/// On Kubernetes, ends each line with the Helm values of the variables that the line names. Elsewhere, the message stays as it is.
pub fn annotate(message: &str) -> String {
    // The kubelet sets this variable in every container, so it also covers the chart's Jobs and the preflight's trial pods.
    if env::var_os("KUBERNETES_SERVICE_HOST").is_none() {
        return message.to_owned();
    }
    let database = env::var("CHART_DATABASE").ok();
    let lines: Vec<_> = message
        .split('\n')
        .map(|line| annotate_line(line, database.as_deref()))
        .collect();
    lines.join("\n")
}

/// `database` is the one of [`DATABASES`] that the release uses, if the chart says so.
fn annotate_line(line: &str, database: Option<&str>) -> String {
    // A value without a dot, such as `files`, may be in the line as an ordinary word.
    let is_named = |value: &&str| value.contains('.') && line.contains(*value);
    let mut annotated = line.to_owned();
    for word in line.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_') {
        let variable = word.strip_suffix("_FILE").unwrap_or(word);
        let mut values = values_of(variable).to_vec();
        values.retain(|value| database.is_none_or(|database| applies(value, database)));
        if values.iter().all(is_named) {
            continue;
        }
        let note = format!(" (Helm value for {variable}: {})", values.join(" or "));
        if !annotated.contains(&note) {
            annotated.push_str(&note);
        }
    }
    annotated
}

/// Nobody repairs a database by switching to another one.
fn applies(value: &str, database: &str) -> bool {
    let (section, key) = value.split_once('.').unwrap_or_default();
    !DATABASES.contains(&section) || section == database && key != "enabled"
}

fn values_of(variable: &str) -> &'static [&'static str] {
    match table::find(variable) {
        Some(setting) => setting.helm_values,
        None if variable.starts_with("ONEPOD_ENV_") => &["services.environment"],
        None => &[],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_values_of_the_database_in_use_are_named() {
        let line = "check DB_HOST and DB_USER";
        assert_eq!(
            annotate_line(line, Some("mariadb")),
            format!("{line} (Helm value for DB_USER: mariadb.auth.username)")
        );
        assert!(!annotate_line(line, Some("externalDatabase")).contains("mariadb"));
    }

    #[test]
    fn a_line_ends_with_the_value_of_each_variable_once() {
        for (line, note) in [
            (
                "set ONEPOD_RESTORE_CLONE=yes",
                " (Helm value for ONEPOD_RESTORE_CLONE: restore.clone)",
            ),
            (
                "ONE_KEY (ONE_KEY_FILE=/a)",
                " (Helm value for ONE_KEY: opennebula.existingSecret)",
            ),
            (
                "ONEPOD_FILES has no files",
                " (Helm value for ONEPOD_FILES: files)",
            ),
            (
                "ONEPOD_ENV_a__B",
                " (Helm value for ONEPOD_ENV_a__B: services.environment)",
            ),
            (
                "DB_CACHE, ONEPOD_CONFIG.",
                " (Helm value for DB_CACHE: extraEnv) (Helm value for ONEPOD_CONFIG: config or auth)",
            ),
            ("ONEPOD_RESTORE_TOKEN (Helm: restore.token)", ""),
            ("MARIADB_USER and ONEPOD_POD_UID", ""),
        ] {
            let annotated = annotate_line(line, None);
            assert_eq!(annotated, format!("{line}{note}"));
            // The preflight quotes the messages of its trial pods.
            assert_eq!(annotate_line(&annotated, None), annotated);
        }
    }
}
