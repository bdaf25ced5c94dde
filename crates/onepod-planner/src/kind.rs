//! The kinds of objects that can be declared, and their names in the values and in the API.

/// In dependency order: an object refers only to kinds before its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    Group,
    User,
    Cluster,
    Host,
    Datastore,
    Network,
    Image,
    Template,
}

/// The methods of the API for a kind. Only kinds with owners have `chown` and `chmod`.
#[derive(Debug)]
pub struct Methods {
    pub pool: &'static str,
    pub info: &'static str,
    pub(crate) allocate: &'static str,
    pub(crate) update: &'static str,
    pub(crate) delete: &'static str,
    pub(crate) chown: &'static str,
    pub(crate) chmod: &'static str,
}

macro_rules! methods {
    ($name:literal) => {
        Methods {
            pool: concat!("one.", $name, "pool.info"),
            info: concat!("one.", $name, ".info"),
            allocate: concat!("one.", $name, ".allocate"),
            update: concat!("one.", $name, ".update"),
            delete: concat!("one.", $name, ".delete"),
            chown: concat!("one.", $name, ".chown"),
            chmod: concat!("one.", $name, ".chmod"),
        }
    };
}

impl Kind {
    pub const ALL: [Self; 8] = [
        Self::Group,
        Self::User,
        Self::Cluster,
        Self::Host,
        Self::Datastore,
        Self::Network,
        Self::Image,
        Self::Template,
    ];

    pub fn methods(self) -> Methods {
        match self {
            Self::Group => methods!("group"),
            Self::User => methods!("user"),
            Self::Cluster => methods!("cluster"),
            Self::Host => methods!("host"),
            Self::Datastore => methods!("datastore"),
            Self::Network => methods!("vn"),
            Self::Image => methods!("image"),
            Self::Template => methods!("template"),
        }
    }

    /// Whether each user has names of their own. The calls for such pools take a filter.
    pub fn is_named_by_owner(self) -> bool {
        matches!(self, Self::Network | Self::Image | Self::Template)
    }

    pub(crate) fn noun(self) -> &'static str {
        self.section().trim_end_matches('s')
    }

    /// Its key below `cloud`.
    pub(crate) fn section(self) -> &'static str {
        match self {
            Self::Group => "groups",
            Self::User => "users",
            Self::Cluster => "clusters",
            Self::Host => "hosts",
            Self::Datastore => "datastores",
            Self::Network => "networks",
            Self::Image => "images",
            Self::Template => "templates",
        }
    }

    /// The path of an object in the values.
    pub(crate) fn path(self, name: &str) -> String {
        format!("cloud.{}.{name}", self.section())
    }

    pub(crate) fn of_element(name: &str) -> Option<Self> {
        const ELEMENTS: [&str; 8] = [
            "GROUP",
            "USER",
            "CLUSTER",
            "HOST",
            "DATASTORE",
            "VNET",
            "IMAGE",
            "VMTEMPLATE",
        ];
        let found = ELEMENTS
            .into_iter()
            .zip(Self::ALL)
            .find(|(element, _)| *element == name);
        found.map(|(_, kind)| kind)
    }

    /// The keys of an object that are not OpenNebula's attributes.
    pub(crate) fn options(self) -> &'static [&'static str] {
        match self {
            Self::Group | Self::Cluster => &["ensure"],
            Self::User => &["ensure", "groups", "password", "driver"],
            Self::Host => &["ensure", "cluster"],
            Self::Datastore | Self::Network => &["ensure", "clusters", "owner", "group", "permissions"],
            Self::Image => &[
                "ensure",
                "datastore",
                "app",
                "marketplace",
                "owner",
                "group",
                "permissions",
            ],
            Self::Template => &["ensure", "owner", "group", "permissions"],
        }
    }

    /// What oned creates at its first start.
    pub(crate) fn built_in(self) -> &'static [&'static str] {
        match self {
            Self::Group => &["oneadmin", "users"],
            Self::User => &["oneadmin", "serveradmin"],
            Self::Cluster => &["default"],
            Self::Datastore => &["system", "default", "files"],
            _ => &[],
        }
    }

    /// Whether oned replaces or drops whatever is given for this attribute (7.4.0, `Datastore::set_tm_mad` and each kind's `insert`).
    pub(crate) fn is_derived(self, attribute: &str) -> bool {
        const OF_DATASTORES: [&str; 6] = [
            "ALLOW_ORPHANS",
            "BASE_PATH",
            "DS_LIVE_MIGRATE",
            "PERSISTENT_SNAPSHOTS",
            "SHARED",
            "TM_MAD_SYSTEM",
        ];
        const PREFIXES: [&str; 4] = ["CLONE_TARGET", "DISK_TYPE_", "DS_MIGRATE", "LN_TARGET"];
        match self {
            _ if matches!(attribute, "NAME" | "ERROR") => true,
            Self::Datastore => {
                OF_DATASTORES.contains(&attribute)
                    || PREFIXES.iter().any(|prefix| attribute.starts_with(prefix))
            }
            Self::Network => matches!(attribute, "TEMPLATE_ID" | "VNET_UPDATE"),
            Self::Image => attribute.starts_with("FROM_APP"),
            Self::User => attribute == "TOKEN_PASSWORD",
            _ => false,
        }
    }
}
