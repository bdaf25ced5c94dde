//! Which files of this repository depend on which files of the vendor's packages.

pub(super) struct Dependent {
    /// A part of the paths of the vendor's files.
    pub(super) vendor_path: &'static str,
    /// The file of this repository.
    pub(super) file: &'static str,
    /// What a maintainer checks in `file` when the vendor's files change.
    pub(super) check: &'static str,
}

pub(super) const DEPENDENTS: &[Dependent] = &[
    Dependent {
        vendor_path: "packages/",
        file: "crates/xtask/src/versions.rs",
        check: "whether a new package is installed",
    },
    Dependent {
        vendor_path: "packages/",
        file: "image/packages",
        check: "what a new dependency brings, and whether a part of it can be removed",
    },
    Dependent {
        vendor_path: ".service",
        file: "image/services.toml",
        check: "command, user, order and environment",
    },
    Dependent {
        vendor_path: ".timer",
        file: "image/services.toml",
        check: "schedule",
    },
    Dependent {
        vendor_path: ".service",
        file: "charts/opennebula/values.yaml",
        check: "whether a new service needs a port and a switch",
    },
    Dependent {
        vendor_path: ".service",
        file: "tests/onesim/src/package/contents.rs",
        check: "the simulated package",
    },
    Dependent {
        vendor_path: "etc/one/",
        file: "crates/onepod-settings/src/vendor/keys.rs",
        check: "new keys that onepod must guard; the build fails for renamed ones",
    },
    Dependent {
        vendor_path: "oned.conf",
        file: "crates/onepod-hosts/src/repair.rs",
        check: "where hosts keep the drivers, and what the vendor's sync does there",
    },
    Dependent {
        vendor_path: "oneform",
        file: "image/oneform/oneform.rb",
        check: "whether provisions work without ssh to the front-end, and which requests create machines",
    },
    Dependent {
        vendor_path: "oneflow",
        file: "image/oneflow/service_lock.rb",
        check: "whether OneFlow writes a service anywhere but in the pool's `get`, and when its autoscaler reads",
    },
    Dependent {
        vendor_path: "oneflow",
        file: "image/oneflow/service_rights.rb",
        check: "which calls create objects, and whether OneFlow makes a call without the service's client",
    },
    Dependent {
        vendor_path: "onegate",
        file: "image/onegate/guard_gate.rb",
        check: "whether each route reads the asking guest first, and other machines only with `get_vm`",
    },
    Dependent {
        vendor_path: "one_sched",
        file: "image/scheduler/scheduler_input.rb",
        check: "the name of the driver, the form of its requests, and whether oned can still deadlock with it",
    },
    Dependent {
        vendor_path: "fireedge",
        file: "image/fireedge/workers.cjs",
        check: "whether a worker still gets one message and sends one answer, and whether Sunstone still needs views-first.cjs",
    },
    Dependent {
        vendor_path: "one_datastore",
        file: "image/drivers/image_request.rb",
        check: "which attributes of an image the scripts put into commands",
    },
    Dependent {
        vendor_path: "one_tm",
        file: "image/drivers/transfer.rb",
        check: "which attributes of a disk the scripts put into commands",
    },
    Dependent {
        vendor_path: "one_datastore",
        file: "image/drivers/guard_image.rb",
        check: "how the driver runs its scripts",
    },
    Dependent {
        vendor_path: "libfs.sh",
        file: "crates/onepod-cloud/src/image_files/marker.rs",
        check: "how the file of a new image gets its name",
    },
    Dependent {
        vendor_path: "oneform",
        file: "docs/oneform.md",
        check: "the release and the licence of Terraform",
    },
    Dependent {
        vendor_path: "database_schema.rb",
        file: "crates/onepod-prepare/src/migrate.rs",
        check: "the upgrade of a dump, and the way back",
    },
    Dependent {
        vendor_path: "tmpfiles.d/",
        file: "crates/onepod-prepare/src/layout.rs",
        check: "directories that systemd-tmpfiles would make",
    },
];
