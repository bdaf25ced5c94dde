//! The changed files of `/etc/one` that have no section in the chart.

use onepod_os::error::BoxError;
use onepod_render::read_yaml;
use onepod_settings::vendor::{self, FILES, LDAP, SAML};
use serde_json::{Value, json};

use super::keys::SCHEDULER;
use super::{Changes, Comparison};
use crate::import::machine::{effective_lines, read_text};
use crate::import::source::files_below;
use crate::migrate::labels::VIEWS;

/// What package managers and editors leave beside a file.
const COPIES: [&str; 7] = [".dpkg-", ".rpmnew", ".rpmsave", ".bak", ".orig", ".old", "~"];

const DEFAULT_LABELS: &str = "fireedge/sunstone/default-labels.yaml";

const LOGIN_ADVICE: &str = "and is left out. Put its settings into the value `auth`, as docs/logins.md describes, \
    and bring a mapping_filename that you have written";
const SECRET_ADVICE: &str =
    "and is left out because it may have a secret. If you need it, put it into the value `files`";

pub(super) fn compare(comparison: &Comparison<'_>, changes: &mut Changes) -> Result<(), BoxError> {
    for path in files_below(comparison.old)? {
        let default = read_text(&comparison.defaults.join(&path))?;
        let has_section =
            default.is_some() && (path == SCHEDULER || FILES.iter().any(|file| file.path == path));
        let own = read_text(&comparison.old.join(&path))?.unwrap_or_default();
        let is_default = |text: &str| {
            default
                .as_deref()
                .is_some_and(|default| effective_lines(default).eq(effective_lines(text)))
        };
        if has_section || is_default(&own) || COPIES.iter().any(|mark| path.contains(mark)) {
            continue;
        }
        // Since 7.0, Sunstone's views have a folder of their own.
        let moved = path.replacen("fireedge/sunstone/", "fireedge/sunstone/views/", 1);
        let today = if comparison.release.join(&moved).exists() {
            moved
        } else {
            path.clone()
        };
        let address = effective_lines(&own).find_map(|line| comparison.machine.address_in(line, line));
        let is_login = [LDAP.path, SAML.path].contains(&path.as_str());
        let advice = match read_text(&comparison.release.join(&today))? {
            _ if path == VIEWS => {
                changes
                    .files
                    .extend(default_labels(&own).map(|labels| (DEFAULT_LABELS.to_owned(), labels)));
                "but this release does not read it. Only its labels are carried over".to_owned()
            }
            None if default.is_some() => "but this release does not read it".to_owned(),
            Some(release)
                if is_default(&release)
                    && !is_login
                    && address.is_none()
                    && !effective_lines(&own).any(vendor::is_secret) =>
            {
                changes.files.insert(today, own.clone());
                continue;
            }
            _ if comparison.given.iter().any(|given| *given == *today) => continue,
            _ if is_login => LOGIN_ADVICE.to_owned(),
            Some(release) if !is_default(&release) => format!(
                "and this release has another version. Make your changes in a copy of the pod's \
                 /etc/one/{today}, and put that into the value `files`"
            ),
            _ => SECRET_ADVICE.to_owned(),
        };
        let verb = if default.is_some() { "changed" } else { "added" };
        let address = address.map(|address| format!(" It names the old machine, {address}."));
        let remark = format!(
            "/etc/one/{path} was {verb}, {advice}.{}",
            address.unwrap_or_default()
        );
        if is_login {
            changes.essential.insert(remark.clone());
        }
        changes.unsettled.push(remark);
    }
    Ok(())
}

/// The labels that each group is offered, as the vendor's `onecfg upgrade` gives them to the new Sunstone. A slash makes a sublabel.
fn default_labels(views: &str) -> Option<String> {
    let mut groups = Value::Null;
    for (group, labels) in read_yaml(views).ok()?.get("labels_groups")?.as_object()? {
        for label in labels.as_array().into_iter().flatten().filter_map(Value::as_str) {
            let names = label.split('/').map(|name| {
                name.replace(
                    |letter: char| !letter.is_ascii_alphanumeric() && letter != '-',
                    "_",
                )
            });
            let leaf = names.fold(&mut groups[group], |parent, name| &mut parent[name]);
            if leaf.is_null() {
                *leaf = json!({});
            }
        }
    }
    groups
        .is_object()
        .then(|| format!("group: {groups}\nuser: {{}}\n"))
}
