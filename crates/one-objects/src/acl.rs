//! The bits of access control rules (`acl.rb`).

/// The bit of virtual machines. A lease of an address names its owner with such a bit too.
pub const VM: i64 = 1 << 36;

/// Each kind of resource with its bit.
pub const RESOURCES: &[(&str, i64)] = &[
    ("VM", VM),
    ("HOST", 1 << 37),
    ("NET", 1 << 38),
    ("IMAGE", 1 << 39),
    ("USER", 1 << 40),
    ("TEMPLATE", 1 << 41),
    ("GROUP", 1 << 42),
    ("DATASTORE", 1 << 44),
    ("CLUSTER", 1 << 45),
    ("DOCUMENT", 1 << 46),
    ("ZONE", 1 << 47),
    ("SECGROUP", 1 << 48),
    ("VDC", 1 << 49),
    ("VROUTER", 1 << 50),
    ("MARKETPLACE", 1 << 51),
    ("MARKETPLACEAPP", 1 << 52),
    ("VMGROUP", 1 << 53),
    ("VNTEMPLATE", 1 << 54),
    ("BACKUPJOB", 1 << 56),
];

/// A rule is about the user or the object with the id in the lower bits.
pub const ONE_OBJECT: i64 = 1 << 32;
/// A rule is about the members or the objects of a group.
pub const GROUP: i64 = 1 << 33;
/// A rule is about all users or all objects.
pub const EVERY_OBJECT: i64 = 1 << 34;
/// A rule is about the objects of a cluster.
pub const CLUSTER: i64 = 1 << 35;
/// The bits of a resource that say which objects it means.
pub const SCOPE: i64 = VM - 1;

/// The right to use an object.
pub const USE: i64 = 1;
/// The right to create objects.
pub const CREATE: i64 = 8;
