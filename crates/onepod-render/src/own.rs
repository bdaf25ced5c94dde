//! The values that onepod's own settings give to OpenNebula's files: the database, the names and addresses of the front-end,
//! and logs that the supervisor can follow.

use oned_conf::Document;
use onepod_settings::advertised::MONITORD_BEHIND_RELAY;
use onepod_settings::federation::GRPC_BRIDGE;
use onepod_settings::overrides::Override;
use onepod_settings::vendor::File;
use onepod_settings::vendor::keys::{self, Key};
use onepod_settings::{Database, Settings, api};

use super::{Edit, Problem, YamlError, line, yaml};

/// Where `OneForm` keeps Terraform's files; [`onepod_os::paths::Paths::oneform`] as its file writes it.
const ONEFORM_WORK_DIR: &str = "/var/lib/one/oneform/";

/// Whether a start edits the file even without values in `ONEPOD_CONFIG`.
pub(super) fn has_values(file: &File) -> bool {
    matches!(
        file.section,
        "oned" | "monitord" | "oneflow" | "onegate" | "oneform" | "fireedge"
    )
}

/// The name of these values in errors. By default some servers listen on 0.0.0.0, where a Service with an IPv6 address does not reach
/// them.
const LISTENING: &str = "the address to listen on";

/// The filter sends up to `MAX_CONN` calls at once. With oned's default backlog of 15, the kernel would drop some of their connections.
const API_BACKLOG: &str = "1024";

const FILTER: &str = "the filter in front of oned";

const ROLE: &str = "ONEPOD_ZONE_ROLE";

/// onepod's own edits of `file`, whose content is `text`. A mounted file keeps its own address to listen on if the server can be
/// reached there.
pub(super) fn edits(
    file: &File,
    settings: &Settings,
    release: &str,
    text: &str,
    is_mounted: bool,
) -> Result<Vec<Edit>, Problem> {
    let any_address = settings.any_address().to_string();
    let listening = |key: &Key| (!is_mounted).then(|| edit(LISTENING, key, &any_address));
    match file.section {
        "oned" => Ok(oned(settings, release)
            .into_iter()
            .chain(federation(settings))
            .chain(grpc_bridge(settings, text).filter(|_| !is_mounted))
            .chain(behind_filter(release))
            .chain((!is_mounted).then(|| edit("the API's backlog", &keys::API_BACKLOG, API_BACKLOG)))
            .chain(onegate_endpoint(settings).filter(|_| !is_mounted))
            .collect()),
        // monitord logs to a file, as it does by default: on stderr its lines are lost, because oned gives its drivers none
        // (seen with 7.0.2).
        "monitord" => {
            let address = edit(
                "OPENNEBULA_MONITOR_ADDRESS",
                &keys::MONITOR_ADDRESS,
                settings.monitor_address(),
            );
            let mut edits = vec![address];
            if !is_mounted {
                edits.push(edit(
                    LISTENING,
                    &keys::MONITORD_ADDRESS,
                    &MONITORD_BEHIND_RELAY.to_string(),
                ));
            }
            Ok(edits)
        }
        // `default_zone` stays 0 in a slave. Sunstone always takes zone 0 for the default, so with another value it would show this
        // zone's objects under the master's name (7.0.2 and 7.4.0, `PRELOAD_STATE` in `routes/entrypoints/App.js`).
        "fireedge" => Ok(listening(&keys::FIREEDGE_ADDRESS).into_iter().collect()),
        "oneflow" => listen(text, &keys::ONEFLOW_ADDRESS, &any_address, is_mounted),
        "onegate" => listen(text, &keys::ONEGATE_ADDRESS, &any_address, is_mounted),
        // The packages have a folder in /tmp, which is lost with the pod.
        "oneform" => Ok(vec![edit(
            "the folder of OneForm's provisions",
            &keys::ONEFORM_WORK_DIR,
            ONEFORM_WORK_DIR,
        )]),
        _ => Ok(Vec::new()),
    }
}

fn edit(setting: &str, key: &Key, value: &str) -> Edit {
    Edit {
        setting: setting.to_owned(),
        value: Override::new(&key.path(), value),
    }
}

fn oned(settings: &Settings, release: &str) -> Vec<Edit> {
    let mut edits = vec![
        // Into files, which the supervisor follows: with logs on stderr, the web interface does not show those of virtual
        // machines (OpenNebula 7.0.2 has file, syslog and std).
        edit("the pod's log", &keys::ONED_LOG, "file"),
        edit("OPENNEBULA_HOSTNAME", &keys::HOSTNAME, settings.hostname()),
    ];
    if line(release) >= Some((7, 4)) {
        // The logs of virtual machines on the volume, where they survive the pod. FireEdge looks there since 7.4, if the value is
        // exactly this one (`routes/api/vm/functions.js`); FireEdge 7.2, and `onelog` of every release, only look in /var/log/one.
        edits.push(edit("the pod's log", &keys::VM_LOGS_ON_VOLUME, "YES"));
    }
    if let Some(driver) = settings.external_auth().default {
        edits.push(edit("auth.default", &keys::DEFAULT_AUTH, driver.name()));
    }
    let server = match settings.database() {
        Database::Sqlite => {
            edits.push(edit("DB_BACKEND", &keys::DB_BACKEND, "sqlite"));
            return edits;
        }
        Database::MySql(server) => server,
    };
    let values = [
        ("DB_BACKEND", keys::DB_BACKEND, "mysql"),
        ("DB_HOST", keys::DB_SERVER, server.host_for_services()),
        ("DB_PORT", keys::DB_PORT, &server.port().to_string()),
        ("DB_USER", keys::DB_USER, server.user()),
        ("DB_PASSWORD", keys::DB_PASSWORD, server.password().expose()),
        ("DB_NAME", keys::DB_NAME, server.name()),
    ];
    edits.extend(values.map(|(setting, key, value)| edit(setting, &key, value)));
    edits
}

/// Also in a mounted file, because any client could otherwise pass the filter by.
fn behind_filter(release: &str) -> Vec<Edit> {
    let mut edits = Vec::new();
    for port in [api::XMLRPC, api::GRPC] {
        if port.port_key.since <= line(release) {
            let address = port.of_oned();
            edits.push(edit(FILTER, &port.port_key, &address.port().to_string()));
            edits.push(edit(FILTER, &port.address_key, &address.ip().to_string()));
        }
    }
    edits
}

/// For a message about a mounted file: the values of those of `keys` that no setting chooses.
pub(super) fn fixed_values(section: &str, keys: &[String]) -> String {
    let mut values = Vec::new();
    for port in [api::XMLRPC, api::GRPC] {
        values.push((port.port_key, port.of_oned().port().to_string()));
        values.push((port.address_key, port.of_oned().ip().to_string()));
    }
    values.push((keys::DATASTORE_ENCRYPTED, keys::S3_SECRET_ATTRIBUTE.to_owned()));
    let missing = values
        .iter()
        .filter(|(key, _)| key.file.section == section && keys.iter().any(|name| name == key.name));
    let lines: Vec<_> = missing
        .map(|(key, value)| format!("{} = \"{value}\"", key.name))
        .collect();
    if lines.is_empty() {
        return String::new();
    }
    format!(", among them {}", lines.join(", "))
}

/// Whether a value of the user's says where the filter listens, and so does not go into the file.
pub(super) fn is_for_filter(file: &File, value: &Override) -> bool {
    file.section == "oned"
        && [api::XMLRPC, api::GRPC]
            .iter()
            .any(|port| port.address_key.name == value.place.name())
}

fn federation(settings: &Settings) -> Vec<Edit> {
    let Some(id) = settings.zone_id() else {
        // oned creates the tables of a new zone in this mode.
        return Vec::from_iter(
            settings
                .zone_role()
                .map(|_| edit(ROLE, &keys::FEDERATION_MODE, "STANDALONE")),
        );
    };
    let master = settings.zone_link().map(|link| link.master.to_string());
    let mode = if master.is_some() { "SLAVE" } else { "MASTER" };
    let mut edits = vec![
        edit(ROLE, &keys::FEDERATION_MODE, mode),
        edit(ROLE, &keys::FEDERATION_ZONE, &id.to_string()),
    ];
    edits.extend(master.map(|master| edit(ROLE, &keys::FEDERATION_MASTER, &master)));
    edits
}

/// Without an address, a slave refuses every change of a shared object by gRPC. A release without gRPC lacks the key.
fn grpc_bridge(settings: &Settings, text: &str) -> Option<Edit> {
    if settings.zone_link().is_none() || settings.zone_id().is_none() {
        return None;
    }
    let file = Document::parse(text).ok()?;
    let is_unset = keys::FEDERATION_MASTER_GRPC.read(&file)?.is_empty();
    is_unset.then(|| edit(ROLE, &keys::FEDERATION_MASTER_GRPC, GRPC_BRIDGE))
}

/// Without it, oned refuses virtual machines that ask for a token.
fn onegate_endpoint(settings: &Settings) -> Option<Edit> {
    let endpoint = settings.advertised().onegate_endpoint()?;
    let is_enabled = !settings.disabled().contains("onegate");
    is_enabled.then(|| {
        edit(
            "OPENNEBULA_ADVERTISED_ADDRESS",
            &keys::ONEGATE_ENDPOINT,
            &endpoint,
        )
    })
}

/// Makes a server of the cloud listen on all addresses; by default it listens inside the pod only. The first of the key's names that the
/// file has counts.
fn listen(text: &str, key: &Key, any_address: &str, is_mounted: bool) -> Result<Vec<Edit>, Problem> {
    let failed = |reason| Problem::Yaml {
        setting: LISTENING.to_owned(),
        reason,
    };
    let content = yaml::read(text).map_err(failed)?;
    let mut edits = key.names().map(|name| Edit {
        setting: LISTENING.to_owned(),
        value: Override::new(&name.split('/').collect::<Vec<_>>(), any_address),
    });
    let found = edits.find_map(|edit| Some((yaml::find(&content, &edit.value.place.path)?, edit)));
    match found {
        Some((address, _)) if is_mounted && (address == "0.0.0.0" || address == "::") => Ok(Vec::new()),
        Some((_, edit)) => Ok(vec![edit]),
        None => Err(failed(YamlError::NoAddress(
            key.names().collect::<Vec<_>>().join(", "),
        ))),
    }
}
