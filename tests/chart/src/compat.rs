//! Public items of earlier releases that nothing in this repository uses.

use crate::flows::Place;

impl Place {
    /// The name in messages.
    #[doc(hidden)]
    #[must_use]
    pub fn title(self) -> &'static str {
        match self {
            Self::FrontEnd => "front-end",
            Self::OwnService => "front-end behind its own Service",
            Self::Database => "database",
            Self::OperatorDatabase => "database of mariadb-operator",
            Self::SecretsJob => "Secrets Job",
            Self::Drill => "drill of a backup",
            Self::Verify => "`helm test`",
            Self::Quiesce => "Job before upgrades",
            Self::Preflight => "preflight",
            Self::Trial => "trial pod",
            Self::OwnNode => "the pod's node",
            Self::Neighbour => "other pod in the namespace",
            Self::OtherFrontEnd => "front-end of another release",
            Self::OtherDatabase => "other MariaDB in the namespace",
            Self::IngressController => "ingress controller",
            Self::Prometheus => "Prometheus",
            Self::NameServer => "name server",
            Self::NameCache => "name cache on the node (169.254.20.10)",
            Self::ApiServer => "Kubernetes API",
            Self::Client => "user's machine",
            Self::Hypervisor => "hypervisor",
            Self::Hypervisor6 => "hypervisor by IPv6",
            Self::Vm => "VM",
            Self::ExternalDatabase => "external database",
            Self::ExternalDatabase6 => "external database by IPv6",
            Self::Website => "marketplace, S3",
            Self::Website6 => "marketplace, S3 by IPv6",
            Self::OtherWebsite => "unlisted web address",
            Self::Directory => "LDAP server",
            Self::OtherZone => "front-end of another zone",
            Self::ZoneInCluster => "front-end of another zone in the cluster",
            Self::Metadata => "cloud metadata (169.254.169.254)",
            Self::Metadata6Aws => "AWS metadata (fd00:ec2::254)",
            Self::Metadata6Google => "Google metadata (fd20:ce::254)",
            Self::AzureHost => "Azure's host agent (168.63.129.16)",
            Self::MetadataAlibaba => "Alibaba metadata (100.100.100.200)",
            Self::LinkLocal6 => "link-local IPv6 address",
        }
    }
}
