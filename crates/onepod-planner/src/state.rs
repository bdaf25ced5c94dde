//! The objects that OpenNebula has, from the documents of its pools.

use std::collections::{BTreeMap, BTreeSet};

use one_objects::user::ONEADMIN;
use one_objects::{image, marketplace_app};
use one_xmlrpc::Element;
use onepod_settings::federation::{LINK_USER, LOGINS_ATTRIBUTE};

use crate::acl::Rule;
use crate::attributes::{self, Attributes, Item, Vector, get, yes_or_no};
use crate::declared::Declared;
use crate::secrets::Secrets;
use crate::{Kind, quotas};

/// A vector of a VM template that names an object of `kind`.
pub(crate) struct Device {
    pub(crate) attribute: &'static str,
    /// The key for the object's name. With `_ID`, `_UID` or `_UNAME`, it is the key for the object's id or owner.
    pub(crate) key: &'static str,
    pub(crate) kind: Kind,
}

pub(crate) const DEVICES: [Device; 3] = [
    Device {
        attribute: "DISK",
        key: "IMAGE",
        kind: Kind::Image,
    },
    Device {
        attribute: "NIC",
        key: "NETWORK",
        kind: Kind::Network,
    },
    Device {
        attribute: "NIC_ALIAS",
        key: "NETWORK",
        kind: Kind::Network,
    },
];

#[derive(Default)]
pub struct State {
    objects: BTreeMap<(Kind, i32), Object>,
    /// Ids by names in lower case, because `MySQL` ignores case.
    ids: BTreeMap<(Kind, String), Vec<i32>>,
    /// The lowest id of a virtual machine that uses an object.
    pub(crate) vms: BTreeMap<(Kind, i32), i32>,
    /// The NICs of virtual machines by the id of their network.
    pub(crate) nics: BTreeMap<i32, Vec<Nic>>,
    /// The virtual machines whose hosts are applying a security group.
    pub(crate) updating_vms: BTreeSet<i32>,
    pub(crate) apps: Vec<App>,
    /// The id of each ACL.
    pub(crate) acls: BTreeMap<Rule, i32>,
    /// The object that was added last. In a pool, the quotas of a user or a group follow it.
    last: Option<(Kind, i32)>,
    /// The limits of the users and of the groups that have none of their own.
    pub(crate) default_quotas: BTreeMap<Kind, Attributes>,
    /// The values of `QUOTA_VM_ATTRIBUTE` in oned's configuration.
    pub(crate) quota_attributes: Vec<String>,
    /// The id of this zone, which must be set before a VDC is added.
    pub zone: i32,
    /// See [`crate::Plan::declared`].
    pub recorded: BTreeSet<String>,
    pub(crate) decrypted: Secrets,
    /// When oned started, in seconds since 1970. Older downloads have ended with its predecessor.
    pub started_at: Option<i64>,
    /// Whether users and groups belong to the master of a federation.
    pub follows_master: bool,
    /// Whether this zone is the master of a federation.
    pub is_master: bool,
    /// See [`crate::Plan::deleted`].
    pub deleted: BTreeSet<String>,
}

pub(crate) struct Object {
    pub(crate) id: i32,
    pub(crate) name: String,
    /// With those that oned moves out of the template, such as an image's `PATH`.
    pub(crate) attributes: Attributes,
    /// The number in `STATE`, whose meaning depends on the kind.
    pub(crate) state: i32,
    pub(crate) owner: Option<i32>,
    pub(crate) group: Option<i32>,
    pub(crate) permissions: String,
    /// Its clusters, a user's groups, a group's VDCs, or an image's datastore.
    pub(crate) parents: Vec<i32>,
    /// The groups of a VDC and what it contains in this zone, or the administrators of a group.
    pub(crate) members: Vec<(Kind, i32)>,
    pub(crate) ranges: Vec<Vector>,
    /// What uses it, as far as its own document says.
    pub(crate) usage: Option<&'static str>,
    fields: Vector,
}

pub(crate) struct Nic {
    pub(crate) vm: i32,
    pub(crate) id: i32,
    /// It shows the range, whose id is not in the pool of virtual machines.
    pub(crate) address: String,
    pub(crate) security_groups: String,
}

pub(crate) struct App {
    pub(crate) id: i32,
    pub(crate) name: String,
    pub(crate) marketplace: String,
    /// The attributes of its image, in Base64.
    pub(crate) template: String,
}

impl State {
    /// Adds a child of a pool's document or of oned's configuration, and ignores those that are not needed. VDCs must come before groups.
    pub fn add(&mut self, element: &Element) {
        match element.name.as_str() {
            "DEFAULT_USER_QUOTAS" => {
                quotas::read(element, self.default_quotas.entry(Kind::User).or_default());
            }
            "DEFAULT_GROUP_QUOTAS" => {
                quotas::read(element, self.default_quotas.entry(Kind::Group).or_default());
            }
            "QUOTA_VM_ATTRIBUTE" => self
                .quota_attributes
                .push(element.text.trim().to_ascii_uppercase()),
            "FEDERATION" => {
                let mode = element.text_at("MODE").to_ascii_uppercase();
                self.is_master = mode == "MASTER";
                self.follows_master = matches!(mode.as_str(), "SLAVE" | "CACHE");
            }
            _ => {}
        }
        let Some(id) = number(element, "ID") else {
            return;
        };
        let text = |path| element.text_at(path).to_owned();
        match (Kind::of_element(&element.name), element.name.as_str()) {
            (Some(kind), _) => {
                self.ids
                    .entry((kind, element.text_at("NAME").to_lowercase()))
                    .or_default()
                    .push(id);
                let mut object = Object::of(kind, id, element);
                object.members = members(kind, element, self.zone);
                if kind == Kind::Group {
                    let vdcs = self
                        .all(Kind::Vdc)
                        .filter(|vdc| vdc.members.contains(&(kind, id)));
                    object.parents = vdcs.map(|vdc| vdc.id).collect();
                }
                if kind == Kind::SecurityGroup {
                    let vms = element.children_at("UPDATING_VMS").iter();
                    self.updating_vms
                        .extend(vms.filter_map(|vm| vm.text.trim().parse::<i32>().ok()));
                }
                self.objects.insert((kind, id), object);
                self.last = Some((kind, id));
            }
            (_, "QUOTAS") => {
                if let Some(object) = self.last.and_then(|(kind, _)| self.objects.get_mut(&(kind, id))) {
                    quotas::read(element, &mut object.attributes);
                }
            }
            (_, "VM") => self.add_vm(id, element),
            (_, "ACL") => {
                let bits = |path| i64::from_str_radix(element.text_at(path), 16).unwrap_or(0);
                let rule = Rule {
                    user: bits("USER"),
                    resource: bits("RESOURCE"),
                    rights: bits("RIGHTS"),
                    zone: bits("ZONE"),
                };
                self.acls.insert(rule, id);
            }
            (_, "MARKETPLACEAPP") if element.number("TYPE") == Some(marketplace_app::Type::Image) => {
                self.apps.push(App {
                    id,
                    name: text("NAME"),
                    marketplace: text("MARKETPLACE"),
                    template: text("APPTEMPLATE64"),
                });
            }
            _ => {}
        }
    }

    /// Takes the decrypted `TEMPLATE` of an object, because pools have ciphertext.
    pub fn decrypt(&mut self, kind: Kind, id: i32, template: &Element) {
        let Some(object) = self.objects.get_mut(&(kind, id)) else {
            return;
        };
        let clear = quotas::without_imitations(kind, &template.children);
        let stored: BTreeMap<_, _> = object.attributes.flat().collect();
        let changed = clear.flat().filter(|(path, text)| stored.get(path) != Some(text));
        self.decrypted.0.extend(changed.map(|(_, text)| text.to_owned()));
        object.attributes.0.extend(clear.0);
    }

    fn add_vm(&mut self, id: i32, vm: &Element) {
        for nic in vm
            .children_at("TEMPLATE")
            .iter()
            .filter(|device| device.name == "NIC")
        {
            let Some((network, nic_id)) = number(nic, "NETWORK_ID").zip(number(nic, "NIC_ID")) else {
                continue;
            };
            let mut addresses = ["IP", "IP6", "MAC"].into_iter().map(|key| nic.text_at(key));
            self.nics.entry(network).or_default().push(Nic {
                vm: id,
                id: nic_id,
                address: addresses
                    .find(|text| !text.is_empty())
                    .unwrap_or_default()
                    .to_owned(),
                security_groups: nic.text_at("SECURITY_GROUPS").to_owned(),
            });
        }
        let mut used = vec![(Kind::User, number(vm, "UID")), (Kind::Group, number(vm, "GID"))];
        // A virtual machine that is stopped or undeployed still has files in its system datastore.
        let last = vm.children_at("HISTORY_RECORDS").last();
        used.push((Kind::Datastore, last.and_then(|record| number(record, "DS_ID"))));
        let disks = vm
            .children_at("TEMPLATE")
            .iter()
            .filter(|device| device.name == "DISK");
        used.extend(disks.map(|disk| (Kind::Datastore, number(disk, "DATASTORE_ID"))));
        for (kind, object) in used {
            if let Some(object) = object {
                let lowest = self.vms.entry((kind, object)).or_insert(id);
                *lowest = id.min(*lowest);
            }
        }
    }

    pub(crate) fn all(&self, kind: Kind) -> impl Iterator<Item = &Object> {
        self.objects
            .range((kind, i32::MIN)..=(kind, i32::MAX))
            .map(|(_, object)| object)
    }

    pub(crate) fn get(&self, kind: Kind, id: i32) -> Option<&Object> {
        self.objects.get(&(kind, id))
    }

    /// The objects with this name in any case, of all owners.
    pub(crate) fn named(&self, kind: Kind, name: &str) -> impl Iterator<Item = &Object> {
        let ids = self.ids.get(&(kind, name.to_lowercase())).into_iter().flatten();
        ids.filter_map(move |id| self.get(kind, *id))
    }

    /// The object that a name in the values means. Where each owner has their own names, it is the owner's, or else oneadmin's, who
    /// has not handed it over yet. That of any other user is never taken: they could have made it to get its secrets.
    pub(crate) fn find(&self, kind: Kind, name: &str, owner: Option<&str>) -> Option<&Object> {
        if kind == Kind::User && name == "oneadmin" {
            return self.get(kind, ONEADMIN);
        }
        let of = |owner: Option<i32>| {
            let found = self
                .named(kind, name)
                .filter(|object| owner.is_none() || object.owner == owner);
            found.max_by_key(|object| object.name == name)
        };
        if !kind.is_named_by_owner() {
            return of(None);
        }
        let owner = owner.and_then(|owner| self.find(Kind::User, owner, None));
        owner
            .and_then(|owner| of(Some(owner.id)))
            .or_else(|| of(Some(ONEADMIN)))
    }

    /// The object of a declaration, under its name or still under the earlier one.
    pub(crate) fn declared(&self, kind: Kind, name: &str, declared: &Declared) -> Option<&Object> {
        let find = |name| self.find(kind, name, declared.owner.as_deref());
        find(name).or_else(|| find(declared.renamed_from.as_deref()?))
    }

    /// Empty for an object that is gone.
    pub(crate) fn name(&self, kind: Kind, id: Option<i32>) -> &str {
        id.and_then(|id| self.get(kind, id))
            .map_or("", |object| &object.name)
    }

    pub(crate) fn names(&self, kind: Kind, ids: &[i32]) -> Vec<&str> {
        ids.iter().map(|id| self.name(kind, Some(*id))).collect()
    }

    /// An attribute of a VM template with one spelling for its references: by name and owner. `owner` is for names without one.
    pub(crate) fn by_name(&self, attribute: &str, items: &[Item], owner: Option<i32>) -> Vec<Item> {
        let mut items = items.to_vec();
        let Some(Device { key, kind, .. }) = DEVICES.into_iter().find(|device| device.attribute == attribute)
        else {
            return items;
        };
        let [id_key, uid_key, uname_key] = ["ID", "UID", "UNAME"].map(|end| format!("{key}_{end}"));
        for item in &mut items {
            let Item::Vector(device) = item else { continue };
            let mut owner = get(device, &uid_key).parse().ok().or(owner);
            if let Some(object) = get(device, &id_key)
                .parse()
                .ok()
                .and_then(|id| self.get(kind, id))
            {
                device.retain(|name, _| *name != id_key && *name != uname_key);
                device.insert(key.to_owned(), object.name.clone());
                owner = object.owner;
            }
            let owner = self.name(Kind::User, owner);
            if is_literal(get(device, key)) && !device.contains_key(&uname_key) && !owner.is_empty() {
                device.remove(&uid_key);
                device.insert(uname_key.clone(), owner.to_owned());
            }
        }
        items
    }
}

impl Object {
    /// For a user: whether it is oneadmin, serveradmin, or the user that the master of a federation has created.
    pub(crate) fn is_system_user(&self) -> bool {
        self.id <= 1 || self.name == LINK_USER && !self.attributes.text(LOGINS_ATTRIBUTE).is_empty()
    }

    fn of(kind: Kind, id: i32, element: &Element) -> Self {
        let ids = |path| {
            element
                .children_at(path)
                .iter()
                .filter_map(|id| id.text.trim().parse().ok())
                .collect()
        };
        let field = |name: &&str| ((*name).to_owned(), element.text_at(name).to_owned());
        let fields: &[&str] = match kind {
            Kind::User => &["PASSWORD", "AUTH_DRIVER", "ENABLED"],
            Kind::Host => &["HOST_SHARE/TOTAL_CPU"],
            Kind::Datastore => &["TOTAL_MB", "BASE_PATH"],
            Kind::Network => &["PARENT_NETWORK_ID"],
            Kind::Image => &["REGTIME"],
            _ => &[],
        };
        let fields = fields.iter().chain(&["LOCK/LOCKED", "ERROR_VMS/ID"]).map(field);
        Self {
            id,
            name: element.text_at("NAME").to_owned(),
            attributes: attributes_of(kind, element),
            state: number(element, "STATE").unwrap_or(0),
            owner: number(element, "UID"),
            group: number(element, "GID"),
            permissions: permissions(element),
            parents: match kind {
                Kind::User => ids("GROUPS"),
                Kind::Host => number(element, "CLUSTER_ID").into_iter().collect(),
                Kind::Image => number(element, "DATASTORE_ID").into_iter().collect(),
                _ => ids("CLUSTERS"),
            },
            ranges: element
                .children_at("AR_POOL")
                .iter()
                .map(attributes::vector)
                .collect(),
            usage: usage(element),
            members: Vec::new(),
            fields: fields.filter(|(_, text)| !text.is_empty()).collect(),
        }
    }

    /// An element of its document outside of the template.
    pub(crate) fn field(&self, name: &str) -> &str {
        get(&self.fields, name)
    }
}

/// Whether a reference is a name, and not a variable that OneFlow or the user fills in.
pub(crate) fn is_literal(name: &str) -> bool {
    !name.is_empty() && !name.contains('$')
}

fn number(element: &Element, path: &str) -> Option<i32> {
    element.text_at(path).parse().ok()
}

fn members(kind: Kind, element: &Element, zone: i32) -> Vec<(Kind, i32)> {
    let mut all = Vec::new();
    for list in element
        .children
        .iter()
        .filter(|_| matches!(kind, Kind::Vdc | Kind::Group))
    {
        let name = if list.name == "ADMINS" {
            "USER"
        } else {
            list.name.trim_end_matches('S')
        };
        let Some(member) = Kind::of_element(name).filter(|_| list.name != "USERS") else {
            continue;
        };
        let own = list
            .children
            .iter()
            .filter(|item| number(item, "ZONE_ID").is_none_or(|other| other == zone));
        let id = |item: &Element| number(item, &format!("{name}_ID")).or(item.text.trim().parse().ok());
        all.extend(own.filter_map(id).map(|id| (member, id)));
    }
    all
}

fn attributes_of(kind: Kind, element: &Element) -> Attributes {
    let mut attributes = quotas::without_imitations(kind, element.children_at("TEMPLATE"));
    let switch = |path| yes_or_no(element.text_at(path) == "1");
    match kind {
        Kind::Network => {
            attributes.set("AUTOMATIC_VLAN_ID", switch("VLAN_ID_AUTOMATIC"));
            attributes.set("AUTOMATIC_OUTER_VLAN_ID", switch("OUTER_VLAN_ID_AUTOMATIC"));
        }
        Kind::Image => {
            let name = element.number("TYPE").and_then(image::Type::name);
            attributes.set("TYPE", name.unwrap_or_default());
            attributes.set("PERSISTENT", switch("PERSISTENT"));
            for name in ["PATH", "SOURCE", "SIZE", "FORMAT", "FS"] {
                attributes.set(name, element.text_at(name));
            }
        }
        _ => {}
    }
    attributes
}

/// Three octal digits; empty for kinds without permissions.
fn permissions(element: &Element) -> String {
    let Some(bits) = element.find("PERMISSIONS") else {
        return String::new();
    };
    let digit = |who: &str| {
        let bit = |right| i32::from(bits.text_at(&format!("{who}_{right}")) == "1");
        (4 * bit("U") + 2 * bit("M") + bit("A")).to_string()
    };
    ["OWNER", "GROUP", "OTHER"].map(digit).concat()
}

fn usage(element: &Element) -> Option<&'static str> {
    let lists = [
        ("VMS", "virtual machines"),
        ("UPDATED_VMS", "virtual machines"),
        ("VROUTERS", "virtual routers"),
        ("CLONES", "a running clone"),
        ("APP_CLONES", "a running export"),
    ];
    let listed = lists
        .into_iter()
        .find(|(list, _)| !element.children_at(list).is_empty());
    let has_leases = number(element, "USED_LEASES").is_some_and(|count| count > 0);
    has_leases
        .then_some("leases or held addresses")
        .or(listed.map(|(_, what)| what))
}
