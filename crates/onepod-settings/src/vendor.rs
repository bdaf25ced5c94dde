//! OpenNebula's configuration files, and what they do not say themselves.
//!
//! Which keys a file has and what type their values have is read from the files of the installed release
//! (`onepod-render/src/known.rs`). Here are the keys that onepod decides, the keys that only OpenNebula's code names, and the
//! names by which lists and secrets are recognized.

/// One configuration file below `/etc/one`.
#[derive(Debug, PartialEq, Eq)]
pub struct File {
    /// Name of its section in `ONEPOD_CONFIG`.
    pub section: &'static str,
    /// Path below `/etc/one`.
    pub path: &'static str,
    pub grammar: Grammar,
    pub mode: u32,
    /// Whether OpenNebula cannot start without it.
    pub required: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Grammar {
    /// OpenNebula's own: `NAME = value`, `NAME = [ KEY = value ]`.
    Attributes,
    /// YAML whose keys are Ruby symbols: `:name: value`.
    Symbols,
    Yaml,
}

pub const FILES: &[File] = &[
    File {
        // It holds the password of the database.
        mode: 0o600,
        required: true,
        ..file("oned", "oned.conf", Grammar::Attributes)
    },
    File {
        required: true,
        ..file("monitord", "monitord.conf", Grammar::Attributes)
    },
    file("rank", "schedulers/rank.conf", Grammar::Attributes),
    file("oneflow", "oneflow-server.conf", Grammar::Symbols),
    file("onegate", "onegate-server.conf", Grammar::Symbols),
    file("onehem", "onehem-server.conf", Grammar::Symbols),
    file("oneform", "oneform-server.conf", Grammar::Symbols),
    file("oneks", "oneks-server.conf", Grammar::Symbols),
    file("fireedge", "fireedge-server.conf", Grammar::Yaml),
    file(
        "sunstone",
        "fireedge/sunstone/sunstone-server.conf",
        Grammar::Yaml,
    ),
];

/// Files of login drivers, which are written as a whole: `onepod-settings/src/external_auth.rs`. Both may hold passwords or decide who may log in.
pub const LDAP: File = File {
    mode: 0o600,
    ..file("auth", "auth/ldap_auth.conf", Grammar::Symbols)
};
pub const SAML: File = File {
    mode: 0o600,
    ..file("auth", "auth/saml_auth.conf", Grammar::Symbols)
};

const fn file(section: &'static str, path: &'static str, grammar: Grammar) -> File {
    File {
        section,
        path,
        grammar,
        mode: 0o640,
        required: false,
    }
}

const LOG_IS_FOLLOWED: &str = "the pod's log follows the file that it writes";
const LISTENS_ON_ALL: &str = "it listens on all addresses of the pod, where the pod's Services reach it";
const LISTENS_IN_POD: &str = "it listens inside the pod only, where FireEdge and oned reach it";
const PORT_IS_PROBED: &str = "the pod's probes and its Services expect this port";

/// Keys that onepod decides: section, key, and the reason or the setting to use.
pub(crate) const DECIDED: &[(&str, &str, &str)] = &[
    ("oned", "DB/BACKEND", "use DB_BACKEND"),
    ("oned", "DB/SERVER", "use DB_HOST"),
    ("oned", "DB/PORT", "use DB_PORT"),
    ("oned", "DB/USER", "use DB_USER"),
    ("oned", "DB/PASSWD", "use DB_PASSWORD or DB_PASSWORD_FILE"),
    ("oned", "DB/DB_NAME", "use DB_NAME"),
    ("oned", "HOSTNAME", "use OPENNEBULA_HOSTNAME"),
    ("oned", "PORT", PORT_IS_PROBED),
    ("oned", "GRPC_PORT", "the Service of the API expects this port"),
    ("oned", "LOG/SYSTEM", LOG_IS_FOLLOWED),
    (
        "oned",
        "HM_MAD/ARGUMENTS",
        "onehem, OneFlow and FireEdge expect its events on ports 2101 and 2102",
    ),
    (
        "monitord",
        "NETWORK/MONITOR_ADDRESS",
        "use OPENNEBULA_MONITOR_ADDRESS",
    ),
    ("monitord", "LOG/SYSTEM", LOG_IS_FOLLOWED),
    ("rank", "LOG/SYSTEM", LOG_IS_FOLLOWED),
    ("oneflow", "host", LISTENS_ON_ALL),
    ("oneflow", "port", PORT_IS_PROBED),
    ("oneflow", "log/system", LOG_IS_FOLLOWED),
    // OneGate has the first two up to 7.2 and the others since 7.4.
    ("onegate", "host", LISTENS_ON_ALL),
    ("onegate", "port", PORT_IS_PROBED),
    ("onegate", "server/bind", LISTENS_ON_ALL),
    ("onegate", "server/port", PORT_IS_PROBED),
    ("onegate", "log/system", LOG_IS_FOLLOWED),
    ("oneform", "host", LISTENS_IN_POD),
    ("oneform", "port", PORT_IS_PROBED),
    ("oneform", "log/system", LOG_IS_FOLLOWED),
    ("oneks", "server/bind", LISTENS_IN_POD),
    ("oneks", "server/port", PORT_IS_PROBED),
    ("oneks", "log/system", LOG_IS_FOLLOWED),
    ("fireedge", "host", LISTENS_ON_ALL),
    ("fireedge", "port", PORT_IS_PROBED),
];

/// Keys that OpenNebula reads although none of its files names them, with the source of each.
const UNDOCUMENTED: &[(&str, &str)] = &[
    // src/vmm/VirtualMachineManagerDriver.cc
    ("oned", "VM_MAD/IMPORTED_VMS_ACTIONS"),
    // src/flow/lib/models/role.rb
    ("oneflow", "vr_name_template"),
    // FireEdge 7.4 reads it with the default http://localhost:10780/api/v1
    ("fireedge", "oneks_server"),
    // src/authm_mad/remotes/ldap/ldap_auth.rb
    ("auth", "group_base"),
];

/// Maps of YAML files below which users add keys of their own.
const OPEN_MAPS: &[(&str, &str)] = &[
    ("onegate", "permissions"),
    ("sunstone", "langs"),
    ("sunstone", "leases"),
];

impl File {
    pub fn of_section(section: &str) -> Option<&'static Self> {
        FILES.iter().find(|file| file.section == section)
    }

    /// The file's name without its directory.
    pub fn name(&self) -> &'static str {
        self.path.rsplit('/').next().unwrap_or(self.path)
    }

    /// Why a key cannot be set in `ONEPOD_CONFIG`, if onepod decides it.
    pub fn decided(&self, key: &str) -> Option<&'static str> {
        let mut decided = DECIDED.iter();
        let found = decided.find(|(section, name, _)| *section == self.section && *name == key);
        found.map(|(_, _, reason)| *reason)
    }

    pub fn is_undocumented(&self, key: &str) -> bool {
        UNDOCUMENTED.contains(&(self.section, key))
    }

    /// The map of the user's own keys that a key is in.
    pub fn open_map(&self, key: &str) -> Option<&'static str> {
        let mut maps = OPEN_MAPS.iter().filter(|(section, _)| *section == self.section);
        let found = maps.find(|(_, map)| key.strip_prefix(map).is_some_and(|rest| rest.starts_with('/')));
        found.map(|(_, map)| *map)
    }
}

/// Whether an attribute of oned.conf is written once for each of its values.
pub fn is_repeated(attribute: &str) -> bool {
    attribute.ends_with("_ATTR") || attribute == "QUOTA_VM_ATTRIBUTE"
}

/// The attribute of oned.conf whose digits are octal (`src/nebula/Nebula.cc`, 7.4.0).
pub(crate) const UMASK: &str = "DEFAULT_UMASK";

pub(crate) fn is_umask(text: &str) -> bool {
    u32::from_str_radix(text, 8).is_ok_and(|mask| mask <= 0o777)
}

/// Whether the value of a key of that name is never shown.
pub fn is_secret(name: &str) -> bool {
    const MARKS: [&str; 10] = [
        "PASSW",
        "PASSPHRASE",
        "PWD",
        "SECRET",
        "TOKEN",
        "CREDENTIAL",
        "PRIVATE",
        "APIKEY",
        "BEARER",
        "COOKIE",
    ];
    // Keys of AUTH_MAD_CONF that are switches and a time.
    const HARMLESS: [&str; 3] = ["PASSWORD_CHANGE", "PASSWORD_REQUIRED", "MAX_TOKEN_TIME"];
    let name = name.to_ascii_uppercase();
    let is_marked = MARKS.iter().any(|mark| name.contains(mark));
    (is_marked || name.ends_with("_KEY") || name.ends_with("-KEY"))
        && !HARMLESS.iter().any(|harmless| name.ends_with(harmless))
}
