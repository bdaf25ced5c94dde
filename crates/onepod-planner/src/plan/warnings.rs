//! Objects that are as declared, and still do not do what their declaration suggests.

use one_objects::host;
use one_objects::user::ONEADMIN;

use crate::access::WILDCARD_ID;
use crate::attributes::{Item, get};
use crate::state::Object;
use crate::{Kind, State};

pub(super) mod datastores;
mod security_groups;

pub(super) fn of(kind: Kind, object: &Object, state: &State) -> impl Iterator<Item = String> {
    let all = of_kind(kind, object, state)
        .into_iter()
        .chain(security_groups::of(kind, object, state));
    all.map(move |warning| format!("{} {warning}", kind.path(&object.name)))
}

fn of_kind(kind: Kind, object: &Object, state: &State) -> Option<String> {
    let warning = match kind {
        Kind::Host if is_unmonitored(object) => {
            let help = match object.attributes.text("VM_MAD") {
                "kvm" | "qemu" => format!("`onepod host check {}` says why", object.name),
                // `onepod host check` refuses hosts without libvirt.
                _ => "Its errors are in /var/log/one/monitor.log".to_owned(),
            };
            format!("has never been monitored, and gets no guests. {help}")
        }
        Kind::Template => format!(
            "is shared, but not its image {}, so others cannot start it. Give the image the same group and permissions",
            private_image(object, state)?.name
        ),
        Kind::Datastore if datastores::lacks_system_datastore(object, state) => {
            "has no system datastore in its clusters that fits its TM_MAD and COMPATIBLE_SYS_DS, so guests with its images stay pending".to_owned()
        }
        Kind::Group if creates_only_elsewhere(object, state) => {
            "may create objects only in other zones. Unless that is intended, give its ACL the zone * with `oneacl`".to_owned()
        }
        Kind::Group => format!(
            "lacks an ACL of its VDC {}. Unless that is intended, run `onevdc delgroup` and `onevdc addgroup`",
            state.vdc_without_acl(object)?.name
        ),
        Kind::Network => {
            let (vdc, group) = outsider(object, state)?;
            format!(
                "is open to the group {group} by the VDC {vdc}, whatever its permissions are. Give that group other vdcs"
            )
        }
        _ => return None,
    };
    Some(warning)
}

fn creates_only_elsewhere(group: &Object, state: &State) -> bool {
    let mut rules = state.create_rules(group.id).peekable();
    rules.peek().is_some() && !rules.any(|(rule, _)| state.applies_here(rule))
}

pub(super) fn is_unmonitored(host: &Object) -> bool {
    host.field("HOST_SHARE/TOTAL_CPU") == "0" && !host::State::from(host.state).is_out_of_service()
}

/// Whether the group and whether all others may use an object.
fn may_use(object: &Object) -> [bool; 2] {
    [1, 2].map(|who| {
        object
            .permissions
            .as_bytes()
            .get(who)
            .is_some_and(|digit| digit & 4 != 0)
    })
}

/// An image that some users of a template may not use.
fn private_image<'a>(template: &Object, state: &'a State) -> Option<&'a Object> {
    let disks = state.by_name("DISK", template.attributes.items("DISK"), template.owner);
    let mut images = disks.iter().filter_map(|disk| match disk {
        Item::Vector(disk) => state.find(Kind::Image, get(disk, "IMAGE"), Some(get(disk, "IMAGE_UNAME"))),
        Item::Text(_) => None,
    });
    let [group, others] = may_use(template);
    images.find(|image| {
        let [its_group, all] = may_use(image);
        let is_for_group = template.group == Some(ONEADMIN) || its_group && image.group == template.group;
        !all && (others || group && !is_for_group)
    })
}

/// A VDC that opens the network of one group to another group with users, and that group.
fn outsider<'a>(network: &'a Object, state: &'a State) -> Option<(&'a str, &'a str)> {
    let own = network
        .group
        .filter(|group| *group != ONEADMIN && !may_use(network)[1])?;
    let (vdc, group) =
        groups_by_vdc(network, state).find(|(_, group)| *group != own && has_tenants(*group, state))?;
    Some((vdc.name.as_str(), state.name(Kind::Group, Some(group))))
}

fn has_tenants(group: i32, state: &State) -> bool {
    group != ONEADMIN
        && state
            .all(Kind::User)
            .any(|user| user.parents.contains(&group) && !user.is_system_user())
}

/// The ids of the groups to which a VDC opens a network, each after that VDC.
fn groups_by_vdc<'a>(network: &'a Object, state: &'a State) -> impl Iterator<Item = (&'a Object, i32)> {
    let grants = |(kind, id): &(Kind, i32)| match kind {
        Kind::Cluster => *id == WILDCARD_ID || network.parents.contains(id),
        _ => *kind == Kind::Network && [WILDCARD_ID, network.id].contains(id),
    };
    let vdcs = state
        .all(Kind::Vdc)
        .filter(move |vdc| vdc.members.iter().any(grants));
    vdcs.flat_map(|vdc| {
        let groups = vdc.members.iter().filter(|(kind, _)| *kind == Kind::Group);
        groups.map(move |(_, id)| (vdc, *id))
    })
}
