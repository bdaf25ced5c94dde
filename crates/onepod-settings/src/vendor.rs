//! OpenNebula's configuration files, and what they do not say themselves.
//!
//! Which keys a file has and what type their values have is read from the files of the installed release
//! (`onepod-render/src/known.rs`). [`keys`] lists those that onepod depends on. Here are the keys that only OpenNebula's code
//! names, and the names by which lists and secrets are recognized.

pub mod keys;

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

const ONED: File = File {
    // It holds the password of the database.
    mode: 0o600,
    required: true,
    ..file("oned", "oned.conf", Grammar::Attributes)
};
const MONITORD: File = File {
    required: true,
    ..file("monitord", "monitord.conf", Grammar::Attributes)
};
const RANK: File = file("rank", "schedulers/rank.conf", Grammar::Attributes);
const ONEFLOW: File = file("oneflow", "oneflow-server.conf", Grammar::Symbols);
const ONEGATE: File = file("onegate", "onegate-server.conf", Grammar::Symbols);
const ONEHEM: File = file("onehem", "onehem-server.conf", Grammar::Symbols);
const ONEFORM: File = file("oneform", "oneform-server.conf", Grammar::Symbols);
const ONEKS: File = file("oneks", "oneks-server.conf", Grammar::Symbols);
const FIREEDGE: File = file("fireedge", "fireedge-server.conf", Grammar::Yaml);
const SUNSTONE: File = file(
    "sunstone",
    "fireedge/sunstone/sunstone-server.conf",
    Grammar::Yaml,
);

pub const FILES: &[File] = &[
    ONED, MONITORD, RANK, ONEFLOW, ONEGATE, ONEHEM, ONEFORM, ONEKS, FIREEDGE, SUNSTONE,
];

/// The configuration of the hosts' networks. It has no section, and is one of the remotes, which the image keeps beside `/etc/one`.
const NETWORK: File = file(
    "",
    "../data/remotes/etc/vnm/OpenNebulaNetwork.conf",
    Grammar::Symbols,
);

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

/// Keys that onepod decides, by their names in all releases: section, name, and the reason or the setting to use.
pub(crate) fn decided() -> impl Iterator<Item = (&'static str, &'static str, &'static str)> {
    keys::ALL.iter().flat_map(|key| {
        key.names()
            .filter_map(|name| Some((key.file.section, name, key.decided?)))
    })
}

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
        let found = decided().find(|(section, name, _)| *section == self.section && *name == key);
        found.map(|(_, _, reason)| reason)
    }

    /// The warning about a decided key that a release has accepted. A refusal would block its upgrade, so the value is ignored.
    pub(crate) fn ignored(&self, key: &str) -> Option<&'static str> {
        match (self.section, key) {
            ("oned", "GRPC_PORT") => Some(
                "GRPC_PORT (ONEPOD_CONFIG, oned) is ignored, because the API's Service expects port 2634",
            ),
            ("oneform", "server/bind" | "server/port") => {
                Some("server/bind and server/port (ONEPOD_CONFIG, oneform) are ignored: remove them")
            }
            _ => None,
        }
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
pub(crate) const UMASK: &str = keys::DEFAULT_UMASK.name;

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
