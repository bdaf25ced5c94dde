//! Finds the names by which a declared object refers to other objects.

use super::Declaration;
use crate::attributes::{Item, get};
use crate::declared::{Declared, Wanted};
use crate::state::{DEVICES, Device, is_literal};
use crate::{Kind, access, ids};

/// A name in the values that means another object.
pub(crate) struct Reference<'a> {
    /// The path of the name within the object that refers.
    pub(crate) key: String,
    pub(crate) kind: Kind,
    pub(crate) name: &'a str,
    /// The owner that a VM template names. With an owner, the object need not be declared.
    pub(crate) owner: Option<&'a str>,
}

impl<'a> Reference<'a> {
    fn new(key: &str, kind: Kind, name: &'a str) -> Self {
        Self {
            key: key.to_owned(),
            kind,
            name,
            owner: None,
        }
    }

    /// The declared object that the name means.
    pub(crate) fn target<'d>(&self, declaration: &'d Declaration) -> Option<&'d Declared> {
        let is_meant = |target: &&Declared| {
            self.owner
                .is_none_or(|owner| owner == target.owner.as_deref().unwrap_or("oneadmin"))
        };
        declaration.get(self.kind, self.name).filter(is_meant)
    }
}

impl Declared {
    /// All references of this object, whose own kind is `kind`.
    pub(crate) fn references(&self, kind: Kind) -> Vec<Reference<'_>> {
        let mut references = self.references_in_options(kind);
        references.extend(self.references_in_place_of_ids());
        if kind == Kind::Template {
            references.extend(self.references_in_devices());
        }
        references
    }

    fn references_in_options(&self, kind: Kind) -> Vec<Reference<'_>> {
        let mut references = Vec::new();
        for parent in self.parents.iter().flatten() {
            references.push(Reference::new(kind.parent_key(), kind.parent(), parent));
        }
        if let Some(owner) = &self.owner {
            references.push(Reference::new("owner", Kind::User, owner));
        }
        if let Some(group) = &self.group {
            references.push(Reference::new("group", Kind::Group, group));
        }
        for list in access::MEMBER_LISTS {
            let names = self.lists.get(list.key).into_iter().flatten();
            for name in names.filter(|name| *name != access::WILDCARD_NAME) {
                references.push(Reference::new(list.key, list.member, name));
            }
        }
        references
    }

    /// The names in attributes for which oned takes ids, such as `SECURITY_GROUPS`.
    pub(super) fn references_in_place_of_ids(&self) -> Vec<Reference<'_>> {
        let mut references = Vec::new();
        for (path, text) in self.texts() {
            let Some(kind) = ids::kind_of(&path) else { continue };
            let names = ids::parts(text).filter(|part| ids::is_name(part));
            references.extend(names.map(|name| Reference::new(&path, kind, name)));
        }
        references
    }

    /// The images and networks of a VM template, unless a device gives the id of its object or of the owner.
    fn references_in_devices(&self) -> Vec<Reference<'_>> {
        let mut references = Vec::new();
        for Device { attribute, key, kind } in DEVICES {
            let Some(Wanted::Exactly(items)) = self.attributes.get(attribute) else {
                continue;
            };
            for (index, item) in items.iter().enumerate() {
                let Item::Vector(device) = item else { continue };
                let name = get(device, key);
                let has_id =
                    device.contains_key(&format!("{key}_ID")) || device.contains_key(&format!("{key}_UID"));
                if is_literal(name) && !has_id {
                    references.push(Reference {
                        key: format!("{attribute}[{index}].{key}"),
                        kind,
                        name,
                        owner: device.get(&format!("{key}_UNAME")).map(String::as_str),
                    });
                }
            }
        }
        references
    }
}
