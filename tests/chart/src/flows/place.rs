//! The ends of the flows: pods of the release, other pods, and addresses.

/// One end of a flow.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, serde::Deserialize)]
#[expect(missing_docs, reason = "the names say what the places are")]
pub enum Place {
    FrontEnd,
    OwnService,
    Database,
    OperatorDatabase,
    SecretsJob,
    Drill,
    /// The pod of `helm test`.
    Verify,
    /// The Job before upgrades.
    Quiesce,
    Preflight,
    /// A trial pod of the preflight.
    Trial,
    OwnNode,
    Neighbour,
    OtherFrontEnd,
    OtherDatabase,
    IngressController,
    Prometheus,
    NameServer,
    NameCache,
    ApiServer,
    Client,
    Hypervisor,
    Hypervisor6,
    Vm,
    ExternalDatabase,
    ExternalDatabase6,
    /// A marketplace, or S3.
    Website,
    Website6,
    OtherWebsite,
    /// An LDAP server.
    Directory,
    OtherZone,
    ZoneInCluster,
    Metadata,
    Metadata6Aws,
    Metadata6Google,
    AzureHost,
    MetadataAlibaba,
    LinkLocal6,
}

/// A pod that the chart does not make.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stranger {
    /// The pod's name.
    pub name: &'static str,
    /// `None`: the release's own.
    pub namespace: Option<&'static str>,
    /// The pod's labels.
    pub labels: &'static [(&'static str, &'static str)],
}

const NAME: &str = "app.kubernetes.io/name";
const INSTANCE: &str = "app.kubernetes.io/instance";
const COMPONENT: &str = "app.kubernetes.io/component";

impl Place {
    /// The pod that the tests put at this place.
    #[must_use]
    pub fn stranger(self) -> Option<Stranger> {
        let (name, namespace, labels): (_, _, &[_]) = match self {
            Self::Neighbour => ("neighbour", None, &[(NAME, "neighbour")]),
            Self::OtherFrontEnd => (
                "other-front-end",
                None,
                &[
                    (NAME, "opennebula"),
                    (INSTANCE, "other"),
                    (COMPONENT, "front-end"),
                ],
            ),
            Self::OtherDatabase => ("other-database", None, &[(NAME, "mariadb"), (INSTANCE, "other")]),
            Self::IngressController => (
                "controller",
                Some("ingress-nginx"),
                &[(NAME, "ingress-nginx"), (COMPONENT, "controller")],
            ),
            Self::Prometheus => ("prometheus", Some("monitoring"), &[(NAME, "prometheus")]),
            Self::ZoneInCluster => ("opennebula-0", Some("zone-b"), &[(NAME, "opennebula")]),
            Self::NameServer => ("coredns", Some("kube-system"), &[("k8s-app", "kube-dns")]),
            _ => return None,
        };
        Some(Stranger {
            name,
            namespace,
            labels,
        })
    }

    /// The address of a place outside the cluster: of the ranges for documentation, where it may be any.
    pub(super) fn address(self) -> Option<&'static str> {
        Some(match self {
            Self::NameCache => "169.254.20.10",
            Self::ApiServer => "172.18.0.2",
            Self::Client => "198.51.100.7",
            Self::Hypervisor => "192.0.2.11",
            Self::Hypervisor6 => "2001:db8:1::11",
            Self::Vm => "198.51.100.131",
            Self::ExternalDatabase => "198.51.100.33",
            Self::ExternalDatabase6 => "2001:db8:2::33",
            Self::Website => "203.0.113.80",
            Self::Website6 => "2001:db8:3::80",
            Self::OtherWebsite => "198.51.100.80",
            Self::Directory => "198.51.100.53",
            Self::OtherZone => "198.51.100.26",
            Self::Metadata => "169.254.169.254",
            Self::Metadata6Aws => "fd00:ec2::254",
            Self::Metadata6Google => "fd20:ce::254",
            Self::AzureHost => "168.63.129.16",
            Self::MetadataAlibaba => "100.100.100.200",
            Self::LinkLocal6 => "fe80::1",
            _ => return None,
        })
    }
}
