//! What the storage says about a guest's disks: the files of its `folder`, the devices of its `domain`, and its `volumes` in Ceph.

pub(crate) mod disk_state;
pub(crate) mod domain;
pub(crate) mod folder;
pub(crate) mod volumes;
