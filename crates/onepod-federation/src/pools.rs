//! OpenNebula's pools, as far as the objects of one zone can name those of another by their ids.
//!
//! Sources, 7.0.2 to 7.4.0: `src/sql/OneDB.cc` and `include/PoolObjectSQL.h`.

/// A shared pool whose objects own the virtual machines and other objects of every zone.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct OwnerPool {
    pub(crate) table: &'static str,
    /// `user` or `group`.
    pub(crate) noun: &'static str,
    /// The column with the owner's id in the table of an owned object.
    pub(crate) column: &'static str,
    /// The elements with the owner's id and name in the document of an owned object.
    pub(crate) id_element: &'static str,
    pub(crate) name_element: &'static str,
}

pub(crate) static OWNER_POOLS: [OwnerPool; 2] = [
    OwnerPool {
        table: "user_pool",
        noun: "user",
        column: "uid",
        id_element: "UID",
        name_element: "UNAME",
    },
    OwnerPool {
        table: "group_pool",
        noun: "group",
        column: "gid",
        id_element: "GID",
        name_element: "GNAME",
    },
];

/// A pool that each zone has for itself. The shared ACL rules and VDCs give rights for its objects.
pub(crate) struct LocalPool {
    pub(crate) table: &'static str,
    /// The name of the pool's objects in an ACL rule.
    pub(crate) resource: &'static str,
}

pub(crate) const VMS: &str = "vm_pool";
pub(crate) const CLUSTERS: &str = "cluster_pool";
pub(crate) const HOSTS: &str = "host_pool";
pub(crate) const DATASTORES: &str = "datastore_pool";
pub(crate) const NETWORKS: &str = "network_pool";

pub(crate) const LOCAL_POOLS: [LocalPool; 13] = [
    local(VMS, "VM"),
    local(CLUSTERS, "CLUSTER"),
    local(HOSTS, "HOST"),
    local(DATASTORES, "DATASTORE"),
    local(NETWORKS, "NET"),
    local("image_pool", "IMAGE"),
    local("template_pool", "TEMPLATE"),
    local("document_pool", "DOCUMENT"),
    local("secgroup_pool", "SECGROUP"),
    local("vrouter_pool", "VROUTER"),
    local("vmgroup_pool", "VMGROUP"),
    local("vn_template_pool", "VNTEMPLATE"),
    local("backupjob_pool", "BACKUPJOB"),
];

const fn local(table: &'static str, resource: &'static str) -> LocalPool {
    LocalPool { table, resource }
}
