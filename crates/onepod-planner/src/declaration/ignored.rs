//! Attributes that look like settings. oned stores each attribute of any name, and these have no effect.

use crate::declared::Declared;
use crate::{Kind, quotas};

/// The warning about an attribute. None is refused, because each can also be a label of the user's own.
pub(super) fn check(kind: Kind, name: &str, declared: &Declared) -> Option<String> {
    if declared.is_removed(name) {
        return None;
    }
    let value = declared.text(name).to_ascii_uppercase();
    let can_be_disabled = matches!(kind, Kind::User | Kind::Host | Kind::Datastore | Kind::Image);
    let advice = match (kind, name) {
        (_, "STATE" | "STATUS" | "ENABLED" | "DISABLED") if can_be_disabled => {
            let verb = if (kind, value.as_str()) == (Kind::Host, "OFFLINE") {
                "offline"
            } else {
                "disable"
            };
            format!(
                "remove it. To take the {0} out of service, run `one{0} {verb}`",
                kind.noun()
            )
        }
        (_, "STATE" | "ENABLED" | "DISABLED" | "LOCK" | "LOCKED") => {
            "states and locks cannot be declared".to_owned()
        }
        (Kind::Group, "USERS") => "use the option groups of each user".to_owned(),
        (Kind::Group, "ADMINS") => "use the option adminOf of each user".to_owned(),
        (Kind::Vdc, "GROUPS") => "use the option vdcs of each group".to_owned(),
        (Kind::Cluster, "HOSTS" | "DATASTORES" | "VNETS" | "NETWORKS") => {
            "name the cluster in each of its members".to_owned()
        }
        (Kind::User | Kind::Group, "QUOTA" | "QUOTAS" | "VM" | "VMS" | "CPU" | "MEMORY") => {
            "limits belong into VM_QUOTA".to_owned()
        }
        (Kind::Template, "SECURITY_GROUPS" | "NETWORK") => "it belongs into a NIC".to_owned(),
        (Kind::Template, "IMAGE") => "it belongs into a DISK".to_owned(),
        (Kind::Template, "DISKS" | "NICS") | (Kind::SecurityGroup, "RULES") => {
            format!("write {}", name.trim_end_matches('S'))
        }
        (Kind::Network, "SECURITY_GROUP") => "write SECURITY_GROUPS".to_owned(),
        _ if quotas::ATTRIBUTES.contains(&name) && !quotas::is_quota(kind, name) => {
            "only users and groups have quotas".to_owned()
        }
        _ => format!("use the option {}", option_for(kind, name)?),
    };
    Some(format!("has no effect in OpenNebula: {advice}"))
}

/// The option that an attribute spells in upper case, or as oned's documents do.
fn option_for(kind: Kind, name: &str) -> Option<&'static str> {
    let word = match name {
        "UID" | "UNAME" => "OWNER",
        "GID" | "GNAME" => "GROUP",
        "AUTH_DRIVER" => "DRIVER",
        "VNETS" => "NETWORK",
        _ => name.trim_end_matches('S').trim_end_matches("_ID"),
    };
    kind.options()
        .iter()
        .copied()
        .find(|option| option.trim_end_matches('s').eq_ignore_ascii_case(word))
}
