//! The kinds of objects that can be declared, and their names in the values and in the API.

/// In dependency order: an object needs only kinds before its own to be created.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    Vdc,
    Group,
    User,
    Cluster,
    Host,
    Datastore,
    SecurityGroup,
    Network,
    Image,
    Template,
}

/// The methods of the API for a kind. Not every kind has all of them.
#[derive(Debug)]
pub struct Methods {
    pub pool: &'static str,
    pub info: &'static str,
    pub(crate) allocate: &'static str,
    pub(crate) update: &'static str,
    pub(crate) delete: &'static str,
    pub(crate) chown: &'static str,
    pub(crate) chmod: &'static str,
    pub(crate) rename: &'static str,
    pub(crate) quota: &'static str,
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
            rename: concat!("one.", $name, ".rename"),
            quota: concat!("one.", $name, ".quota"),
        }
    };
}

impl Kind {
    pub const IN_ORDER: [Self; 10] = [
        Self::Vdc,
        Self::Group,
        Self::User,
        Self::Cluster,
        Self::Host,
        Self::Datastore,
        Self::SecurityGroup,
        Self::Network,
        Self::Image,
        Self::Template,
    ];

    pub fn methods(self) -> Methods {
        match self {
            Self::Vdc => methods!("vdc"),
            Self::SecurityGroup => methods!("secgroup"),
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
        self >= Self::SecurityGroup
    }

    pub(crate) fn noun(self) -> &'static str {
        match self {
            Self::Vdc => "VDC",
            Self::SecurityGroup => "security group",
            _ => self.section().trim_end_matches('s'),
        }
    }

    /// Its key below `cloud`.
    pub(crate) fn section(self) -> &'static str {
        match self {
            Self::Vdc => "vdcs",
            Self::SecurityGroup => "securityGroups",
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
        match name {
            "VDC" => Some(Self::Vdc),
            "GROUP" => Some(Self::Group),
            "USER" => Some(Self::User),
            "CLUSTER" => Some(Self::Cluster),
            "HOST" => Some(Self::Host),
            "DATASTORE" => Some(Self::Datastore),
            "SECURITY_GROUP" => Some(Self::SecurityGroup),
            "VNET" => Some(Self::Network),
            "IMAGE" => Some(Self::Image),
            "VMTEMPLATE" => Some(Self::Template),
            _ => None,
        }
    }

    /// The keys of an object that are not OpenNebula's attributes.
    pub(crate) fn options(self) -> &'static [&'static str] {
        match self {
            Self::Vdc => &[
                "ensure",
                "renamedFrom",
                "clusters",
                "hosts",
                "datastores",
                "networks",
            ],
            Self::Group => &["ensure", "vdcs", "create"],
            Self::User => &["ensure", "groups", "adminOf", "password", "driver"],
            Self::Cluster => &["ensure", "renamedFrom"],
            Self::Host => &["ensure", "renamedFrom", "cluster"],
            Self::Datastore => &[
                "ensure",
                "renamedFrom",
                "id",
                "clusters",
                "owner",
                "group",
                "permissions",
            ],
            Self::Network => &[
                "ensure",
                "renamedFrom",
                "clusters",
                "held",
                "owner",
                "group",
                "permissions",
            ],
            Self::Image => &[
                "ensure",
                "renamedFrom",
                "datastore",
                "app",
                "marketplace",
                "owner",
                "group",
                "permissions",
            ],
            Self::SecurityGroup | Self::Template => {
                &["ensure", "renamedFrom", "owner", "group", "permissions"]
            }
        }
    }

    pub(crate) fn has_option(self, key: &str) -> bool {
        self.options().contains(&key)
    }

    /// The option that names the parents of an object. A VDC has none.
    pub(crate) fn parent_key(self) -> &'static str {
        match self {
            Self::Vdc => "",
            Self::Group => "vdcs",
            Self::User => "groups",
            Self::Host => "cluster",
            Self::Image => "datastore",
            _ => "clusters",
        }
    }

    /// The kind of the objects that [`Self::parent_key`] names.
    pub(crate) fn parent(self) -> Self {
        match self {
            Self::Vdc | Self::Group => Self::Vdc,
            Self::User => Self::Group,
            Self::Image => Self::Datastore,
            _ => Self::Cluster,
        }
    }

    /// What oned creates at its first start.
    pub(crate) fn built_in(self) -> &'static [&'static str] {
        match self {
            Self::Group => &["oneadmin", "users"],
            Self::User => &["oneadmin", "serveradmin"],
            Self::Vdc | Self::Cluster | Self::SecurityGroup => &["default"],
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
