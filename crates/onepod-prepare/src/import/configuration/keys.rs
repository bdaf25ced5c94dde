//! What becomes of each key that the operator has changed.

use onepod_os::error::{BoxError, Explain as _};
use onepod_settings::Overrides;
use onepod_settings::advertised::ONEGATE_PROXY_ADDRESS;
use onepod_settings::vendor::{FILES, File, Grammar, keys};
use serde_json::{Value, json};

use super::lists::{self, Versions};
use super::values::{self, Values};
use super::{Changes, Comparison};
use crate::import::machine::read_text;

/// The scheduler's file up to 6.10. Its keys are those of the section `rank`, unless they have moved.
pub(super) const SCHEDULER: &str = "sched.conf";

/// The old file and key, and the section and key of today. `MAX_HOST` limits both a plan and its execution.
const MOVED: [[&str; 4]; 6] = [
    [SCHEDULER, "COLD_MIGRATE_MODE", "oned", "COLD_MIGRATE_MODE"],
    [SCHEDULER, "LIVE_RESCHEDS", "oned", "LIVE_RESCHEDS"],
    [SCHEDULER, "MAX_DISPATCH", "oned", "MAX_ACTIONS_PER_CLUSTER"],
    [SCHEDULER, "MAX_HOST", "oned", "MAX_ACTIONS_PER_HOST"],
    [SCHEDULER, "MAX_HOST", "rank", "MAX_HOST"],
    [
        "fireedge/sunstone/sunstone-server.conf",
        "keep_me_logged_in",
        "sunstone",
        "keep_me_logged",
    ],
];

/// The chart derives these from its address for hypervisors.
const ADDRESSES: [&str; 6] = [
    keys::HOSTNAME.name,
    keys::MONITOR_ADDRESS.name,
    keys::ONEGATE_ENDPOINT.name,
    keys::API_ADDRESS.name,
    keys::MONITORD_ADDRESS.name,
    "GRPC_LISTEN_ADDRESS",
];

/// With these, the front-end would wait for the other old servers.
const RAFT: [&str; 3] = [keys::SERVER_ID.name, "RAFT_LEADER_HOOK", "RAFT_FOLLOWER_HOOK"];

pub(super) fn compare(comparison: &Comparison<'_>, changes: &mut Changes) -> Result<(), BoxError> {
    // The old scheduler takes 0 for no limit, and oned takes it for 1.
    let unlimited = json!(i32::MAX.to_string());
    let scheduler = File::of_section("rank").map(|rank| (SCHEDULER, rank));
    for (path, file) in FILES.iter().map(|file| (file.path, file)).chain(scheduler) {
        let (Some(own), Some(default)) = (
            read_text(&comparison.old.join(path))?,
            read_text(&comparison.defaults.join(path))?,
        ) else {
            continue;
        };
        let read = |text: &str| {
            values::read(file, text).explain(|problem| format!("the imported {path}: {problem}"))
        };
        let (own, default) = (read(&own)?, read(&default)?);
        for old_name in values::changed(&own, &default) {
            let moved = MOVED.iter().filter(|moved| moved[..2] == [path, &old_name]);
            let mut places: Vec<_> = moved
                .filter_map(|[.., section, name]| Some((File::of_section(section)?, *name)))
                .collect();
            if places.is_empty() {
                places.push((file, &old_name));
            }
            for (file, name) in places {
                let text = read_text(&comparison.release.join(file.path))?.unwrap_or_default();
                let release = values::read(file, &text)?;
                let is_unlimited =
                    path == SCHEDULER && old_name == "MAX_DISPATCH" && values::get(&own, &old_name) == "0";
                let versions = Versions {
                    default: values::get(&default, &old_name),
                    own: if is_unlimited {
                        &unlimited
                    } else {
                        values::get(&own, &old_name)
                    },
                    release: values::get(&release, name),
                };
                let is_read = is_read(name, !versions.default.is_null(), &release, &text);
                Key {
                    subject: format!("{old_name} of {path}"),
                    file,
                    name,
                    versions,
                    is_read,
                }
                .carry_over(comparison, changes);
            }
        }
    }
    Ok(())
}

/// A release can have a key only as a comment. A key that the old release did not ship either may be an addon's.
fn is_read(name: &str, was_shipped: bool, release: &Values, text: &str) -> bool {
    let (group, key) = name.rsplit_once('/').unwrap_or(("", name));
    if values::vector(group).is_some() && !release.contains_key(group) {
        return false;
    }
    !was_shipped
        || release.contains_key(name)
        || text
            .split(|letter: char| !letter.is_alphanumeric() && letter != '_')
            .any(|word| word == key)
}

struct Key<'a> {
    /// Its old name and file.
    subject: String,
    file: &'static File,
    name: &'a str,
    versions: Versions<'a>,
    /// Whether this release has it.
    is_read: bool,
}

impl Key<'_> {
    fn carry_over(&self, comparison: &Comparison<'_>, changes: &mut Changes) {
        let Self {
            subject, file, name, ..
        } = self;
        let own = self.versions.own;
        let text = own.as_str().map_or_else(|| own.to_string(), str::to_owned);
        let lacks_program = own["EXECUTABLE"]
            .as_str()
            .is_some_and(|program| !program.starts_with('/') && !comparison.drivers.join(program).exists());
        if ADDRESSES.contains(name) && !text.contains(ONEGATE_PROXY_ADDRESS) {
            changes.remarks.push(format!(
                "{subject} was {own}, an address of the old machine. For the new one, see \
                 docs/hypervisors.md."
            ));
        } else if RAFT.iter().any(|start| name.starts_with(start)) {
            changes.remarks.push(format!(
                "{subject} was {own}, for the old Raft cluster. For standbys, set replicas."
            ));
        } else if let Some(reason) = file.decided(name) {
            // The chart has a database of its own.
            changes
                .remarks
                .extend((!name.starts_with("DB/")).then(|| format!("{subject} is left out: {reason}.")));
        } else if !self.is_read || lacks_program {
            if !own.is_null() {
                changes.unsettled.push(format!(
                    "{subject} was changed, but this release does not read it."
                ));
            }
        } else if let Some(address) = comparison.machine.address_in(name, &text) {
            changes.unsettled.push(format!(
                "{subject} names the old machine, {address}, and is left out. If the default does not \
                 serve, set it in config.{}.",
                file.section
            ));
        } else if let Some(value) = self.as_chart_value() {
            changes.chart_values.push(value);
        } else {
            self.add_to_section(changes);
        }
    }

    /// For the keys that the chart has values of its own for.
    fn as_chart_value(&self) -> Option<String> {
        let own = self.versions.own;
        let number = own.as_u64().or_else(|| own.as_str()?.parse().ok())?;
        let is = |key: keys::Key| key.file == self.file && key.name == self.name;
        let size = is(keys::MAX_UPLOAD_SIZE).then(|| format!("uploads:\n  maxSize: \"{number}\""));
        size.or_else(|| is(keys::MONITORD_PORT).then(|| format!("monitord:\n  port: {number}")))
    }

    fn add_to_section(&self, changes: &mut Changes) {
        let Self {
            subject,
            file,
            name,
            versions,
            ..
        } = self;
        let section = file.section;
        let edits = match (
            lists::edits(*versions, file.grammar == Grammar::Attributes),
            versions.own,
            values::vector(name),
        ) {
            (Some(edits), ..) => edits
                .into_iter()
                .map(|(suffix, value)| (format!("{name}{suffix}"), value))
                .collect(),
            (None, Value::Null, Some((attribute, vector))) => {
                vec![(format!("{attribute}-"), json!([vector]))]
            }
            (None, Value::Null, None) => {
                return changes.remarks.push(format!(
                    "{subject} was removed, and gets the default of this release."
                ));
            }
            (None, own, _) => vec![((*name).to_owned(), own.clone())],
        };
        for (name, value) in edits {
            // The values of the section so far can contradict this one.
            let mut values = changes.sections.get(section).cloned().unwrap_or_default();
            match (values.get_mut(&name), value) {
                (Some(Value::Array(entries)), Value::Array(more)) => entries.extend(more),
                (_, value) => drop(values.insert(name, value)),
            }
            match Overrides::parse(&json!({ section: values }).to_string()) {
                Ok(overrides) if overrides.secrets().is_empty() => {
                    changes.sections.insert(section, values);
                }
                Ok(_) => changes
                    .unsettled
                    .push(format!("{subject} has a secret. Copy it into config.{section}.")),
                Err(problems) => changes.unsettled.push(format!(
                    "{subject} is left out. In config.{}.",
                    problems.join("; ")
                )),
            }
        }
    }
}
