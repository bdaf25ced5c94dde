//! The calls that make an existing object as it is declared. What is not declared stays, and so does the state of a host.

use one_objects::{MERGE, image, network};
use onepod_os::format::hexadecimal;
use sha2::{Digest as _, Sha256};

use super::Argument::{Bool, Int, Text};
use super::{Action, Draft, Hold, access, delete, ranges, states};
use crate::acl::DEFAULT_RESOURCES;
use crate::attributes::{Attributes, Item, Vector, merged};
use crate::state::Object;
use crate::{Kind, State, quotas};

/// The attributes of a datastore that say how its files are stored.
pub(super) const DRIVERS: [&str; 2] = ["DS_MAD", "TM_MAD"];

/// oned stores these words in upper case.
const WORDS: [&str; 5] = [
    "TYPE",
    "DISK_TYPE",
    "PERSISTENT",
    "AUTOMATIC_VLAN_ID",
    "AUTOMATIC_OUTER_VLAN_ID",
];

pub(super) fn plan(draft: &mut Draft<'_>, object: &Object) {
    if draft.kind == Kind::Image && is_unfinished_image(draft, object) {
        return;
    }
    if states::is_busy(draft.kind, object) {
        draft.hold(Hold::Busy("its driver is running".to_owned()));
    }
    let wanted = draft.wanted(&object.attributes);
    attributes(draft, object, wanted);
    if draft.kind == Kind::Network && network::State::from(object.state) == network::State::Error {
        return failed_network(draft, object);
    }
    if let Some(id) = draft.declared.id.filter(|id| *id != object.id) {
        draft.differs("id", &object.id.to_string(), &id.to_string());
        draft.fail(
            "OpenNebula counts ids up from 100, and never changes or reuses one: declare the id that it has",
        );
    }
    parents(draft, object);
    ownership(draft, object);
    access::plan(draft, object);
    match draft.kind {
        Kind::User => login(draft, object),
        Kind::Network => ranges::plan(draft, Some(object)),
        _ => {}
    }
    let vm = object.field("ERROR_VMS/ID");
    if draft.change.calls.is_empty() && !vm.is_empty() {
        draft.fail(format!(
            "its last change has not reached virtual machine {vm}: see `onevm show {vm}`"
        ));
    }
}

/// A network whose driver has failed at its creation never had a guest. Only a new one runs that driver again, with the corrected values.
fn failed_network(draft: &mut Draft<'_>, network: &Object) {
    if std::mem::take(&mut draft.change.calls).is_empty() || !network.ranges.is_empty() {
        let error = draft.declaration.hide_secrets(network.attributes.text("ERROR"));
        return draft.fail(format!(
            "its driver has failed: {error}. Check VN_MAD, or see `onevnet recover`"
        ));
    }
    draft.change.action = Action::Retry;
    draft.call(
        "one.vn.recover",
        [Int(network.id), Int(network::Recovery::Delete.number())],
    );
}

/// Refuses a rename onto another object's name. Once the rename is done, somebody may use the earlier name again.
pub(super) fn check_rename(draft: &mut Draft<'_>, existing: Option<&Object>) {
    let Some(old) = &draft.declared.renamed_from else {
        return;
    };
    let digest = draft.digest(&format!("renamed from {old}"));
    let earlier = draft.state.find(draft.kind, old, draft.declared.owner.as_deref());
    if earlier.is_none() {
        draft.deleted.insert(digest);
    } else if earlier.map(|old| old.id) != existing.map(|new| new.id)
        && !draft.state.deleted.contains(&digest)
    {
        let message = format!("both {old:?} and {:?} exist: choose another name", draft.name);
        draft.refuse("renamedFrom", &message);
    }
}

/// Whether a group is as `allocate` leaves it: without the ACL and the views that the vendor's clients add, and without users.
pub(super) fn is_new_group(group: &Object, state: &State) -> bool {
    // A slave could not finish it.
    !state.follows_master
        && group.id >= 100
        && group
            .attributes
            .0
            .keys()
            .all(|name| quotas::is_quota(Kind::Group, name))
        && !state.all(Kind::User).any(|user| user.parents.contains(&group.id))
}

/// Plans an image whose download runs or has failed. One without `SOURCE` has no file, so deleting it loses nothing.
fn is_unfinished_image(draft: &mut Draft<'_>, image: &Object) -> bool {
    let state = image::State::from(image.state);
    let has_file = !image.attributes.text("SOURCE").is_empty();
    let registered = image.field("REGTIME").parse().unwrap_or(i64::MAX);
    let failure = match state {
        image::State::Error => draft.declaration.hide_secrets(image.attributes.text("ERROR")),
        _ if !state.is_locked() || has_file => return false,
        _ if draft.state.started_at.is_some_and(|started| registered < started) => {
            "a restart has ended its download".to_owned()
        }
        _ => {
            let datastore = image
                .parents
                .first()
                .and_then(|id| draft.state.get(Kind::Datastore, *id));
            draft.change.action = Action::Create;
            draft.change.download = datastore.map(|datastore| datastore.field("BASE_PATH").to_owned());
            draft.hold(Hold::Busy("downloading".to_owned()));
            return true;
        }
    };
    let has_origin = draft.declared.app.is_some()
        || ["PATH", "SIZE"]
            .iter()
            .any(|name| !draft.declared.text(name).is_empty());
    if has_file || !has_origin || image.usage.is_some() {
        draft.fail(format!("{failure}. See `oneimage show {}`", image.id));
    } else if draft.options.retries_downloads {
        draft.change.action = Action::Retry;
        draft.call(Kind::Image.methods().delete, [Int(image.id), Bool(true)]);
    } else {
        draft.fail(failure);
    }
    true
}

pub(super) fn attributes(draft: &mut Draft<'_>, object: &Object, mut wanted: Attributes) {
    let kind = draft.kind;
    let id = Int(object.id);
    let mut changed = Attributes::default();
    if kind == Kind::Group && is_new_group(object, draft.state) {
        group_defaults(draft, object, &mut wanted);
    }
    for (name, items) in wanted.0 {
        let existing = match kind {
            Kind::Template => draft
                .state
                .by_name(&name, object.attributes.items(&name), object.owner),
            _ => object.attributes.items(&name).to_vec(),
        };
        let word = draft.declared.text(&name).to_ascii_uppercase();
        let is_same_word =
            WORDS.contains(&name.as_str()) && !word.is_empty() && word == object.attributes.text(&name);
        if is_same_word || !draft.items_differ(&name, &existing, &items) {
            continue;
        }
        match (kind, name.as_str()) {
            (Kind::Datastore, "TYPE")
            | (Kind::Network, "AUTOMATIC_VLAN_ID" | "AUTOMATIC_OUTER_VLAN_ID")
            | (Kind::Image, "PATH" | "SOURCE" | "SIZE" | "FORMAT" | "FS") => draft.refuse_change(&name),
            _ if quotas::is_quota(kind, &name) => {
                draft.call(
                    kind.methods().quota,
                    [id.clone(), Text(quotas::template(&name, &existing, &items))],
                );
            }
            // oned passes an empty text on to the running guests, but not a removal (7.4.0, `set_updated_attributes`).
            (Kind::Network, _) if items.is_empty() && matches!(existing[..], [Item::Text(_)]) => {
                changed.0.insert(name, vec![Item::Text(String::new())]);
            }
            (Kind::Image, "TYPE") => draft.call("one.image.chtype", [id.clone(), Text(word)]),
            (Kind::Image, "PERSISTENT") => {
                draft.call("one.image.persistent", [id.clone(), Bool(word == "YES")]);
            }
            _ => {
                // oned accepts it, and the new driver does not find the files.
                if kind == Kind::Datastore
                    && DRIVERS.contains(&name.as_str())
                    && let Some((user, _)) = delete::users(kind, object, draft.state).into_iter().next()
                {
                    draft.fail(format!(
                        "{name} cannot change while the datastore is used by {user}: declare another one"
                    ));
                }
                changed.0.insert(name, items);
            }
        }
    }
    if let Some(app) = &draft.declared.app
        && draft.differs("app", object.attributes.text("FROM_APP_NAME"), app)
    {
        draft.refuse_change("app");
    }
    if !changed.0.is_empty() {
        draft.call(kind.methods().update, [id, Text(changed.to_xml()), Int(MERGE)]);
    }
}

/// As `onegroup create` (7.4.0, `group.rb`). The views come last, because they show that the group is finished.
fn group_defaults(draft: &mut Draft<'_>, group: &Object, wanted: &mut Attributes) {
    if !draft.declared.lists.contains_key("create") && draft.state.creatable(group.id).is_empty() {
        access::creatable(draft, group.id, DEFAULT_RESOURCES);
    }
    let views = [
        ("VIEWS", "cloud"),
        ("DEFAULT_VIEW", "cloud"),
        ("GROUP_ADMIN_VIEWS", "groupadmin"),
        ("GROUP_ADMIN_DEFAULT_VIEW", "groupadmin"),
    ];
    let views = Vector::from(views.map(|(key, value)| (key.to_owned(), value.to_owned())));
    let views = match wanted.items("FIREEDGE") {
        [Item::Vector(declared), ..] => merged(&views, declared),
        _ => views,
    };
    wanted.0.insert("FIREEDGE".to_owned(), vec![Item::Vector(views)]);
}

/// Membership is declared on the members alone, so that a cluster or a group never loses one by omission.
fn parents(draft: &mut Draft<'_>, object: &Object) {
    let kind = draft.kind;
    let state = draft.state;
    let Some(names) = &draft.declared.parents else {
        return;
    };
    let key = kind.parent_key();
    let parent_kind = kind.parent();
    let wanted = draft.ids(parent_kind, names);
    let mut existing = object.parents.clone();
    existing.sort_by_key(|id| Some(*id) != object.group || kind != Kind::User);
    let existing_names = state.names(parent_kind, &existing);
    let is_other_primary =
        kind == Kind::User && existing_names.first().copied() != names.first().map(String::as_str);
    let has_all = names.iter().all(|name| existing_names.contains(&name.as_str()));
    if has_all && !is_other_primary && existing.iter().all(|id| wanted.contains(id)) {
        return;
    }
    draft.differs(key, &existing_names.join(", "), &names.join(", "));
    let (add, remove) = match kind {
        Kind::Image => return draft.refuse_change(key),
        // It also changes the other groups, which the next plan sees.
        Kind::User if is_other_primary => {
            let primary = wanted.first().copied().unwrap_or_default();
            return draft.call("one.user.chgrp", [Int(object.id), Int(primary)]);
        }
        Kind::User => ("one.user.addgroup", Some("one.user.delgroup")),
        Kind::Group => ("one.vdc.addgroup", Some("one.vdc.delgroup")),
        Kind::Host => ("one.cluster.addhost", None),
        Kind::Datastore => ("one.cluster.adddatastore", Some("one.cluster.deldatastore")),
        _ => ("one.cluster.addvnet", Some("one.cluster.delvnet")),
    };
    let remove = |id: &i32| Some((remove?, *id));
    let (kept, left): (Vec<_>, Vec<_>) = existing.iter().partition(|id| wanted.contains(id));
    let added = wanted.iter().map(|id| (add, *id));
    let calls: Vec<_> = if kind == Kind::Group && !left.is_empty() {
        // oned has one ACL for equal grants of two VDCs, and deletes it with either (7.4.0), so the group joins its VDCs last.
        kept.iter().chain(&left).filter_map(remove).chain(added).collect()
    } else {
        let added = added.filter(|(_, id)| !kept.contains(id));
        added.chain(left.iter().filter_map(remove)).collect()
    };
    for (method, parent) in calls {
        let ids = if kind == Kind::User {
            [object.id, parent]
        } else {
            [parent, object.id]
        };
        draft.call(method, ids.map(Int));
    }
}

fn ownership(draft: &mut Draft<'_>, object: &Object) {
    const UNCHANGED: i32 = -1;
    let declared = draft.declared;
    let state = draft.state;
    let methods = draft.kind.methods();
    let options = [
        ("owner", Kind::User, &declared.owner, object.owner),
        ("group", Kind::Group, &declared.group, object.group),
    ];
    let [owner, group] = options.map(|(key, kind, name, existing)| {
        let Some(name) = name else { return UNCHANGED };
        let id = draft.resolve(kind, name).map(|found| found.id);
        if id == existing {
            return UNCHANGED;
        }
        draft.differs(key, state.name(kind, existing), name);
        id.unwrap_or(UNCHANGED)
    });
    if [owner, group] != [UNCHANGED; 2] {
        draft.call(methods.chown, [object.id, owner, group].map(Int));
    }
    if let Some(permissions) = &declared.permissions
        && draft.differs("permissions", &object.permissions, permissions)
    {
        let bits = permissions
            .bytes()
            .flat_map(|digit| [4, 2, 1].map(|bit| i32::from(digit & bit != 0)));
        draft.call(
            methods.chmod,
            [object.id].into_iter().chain(bits).map(Int).collect::<Vec<_>>(),
        );
    }
}

/// The password is compared first, because setting it revokes the user's login tokens.
fn login(draft: &mut Draft<'_>, user: &Object) {
    let declared = draft.declared;
    let id = Int(user.id);
    let driver = declared.driver.as_deref().unwrap_or(user.field("AUTH_DRIVER"));
    let password = declared.password.as_deref().unwrap_or_default();
    let stored = if driver == "core" {
        hexadecimal(&Sha256::digest(password))
    } else {
        password.to_owned()
    };
    let has_other_password =
        !password.is_empty() && draft.differs("password", user.field("PASSWORD"), &stored);
    if draft.differs("driver", user.field("AUTH_DRIVER"), driver) {
        draft.call(
            "one.user.chauth",
            [id, Text(driver.to_owned()), Text(password.to_owned())],
        );
    } else if has_other_password {
        draft.call("one.user.passwd", [id, Text(password.to_owned())]);
    }
}
