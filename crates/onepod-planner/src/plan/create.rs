//! The one call that creates an object. What that call cannot set is a difference of the next plan.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::Argument::{Bool, Int, Ints, RandomPassword, Text};
use super::{Action, Draft, Hold, ranges};
use crate::Kind;
use crate::attributes::Attributes;
use crate::declared::Declared;
use crate::state::App;

/// oned then takes the default cluster.
const DEFAULT_CLUSTER: i32 = -1;

/// The group `users`.
const DEFAULT_GROUP: i32 = 1;

pub(super) fn plan(draft: &mut Draft<'_>) {
    let kind = draft.kind;
    let declared = draft.declared;
    draft.change.action = Action::Create;
    let parent_key = kind.parent_key();
    let parent_kind = kind.parent();
    let parent_names = declared.parents.as_deref().unwrap_or_default();
    let parents = draft.ids(parent_kind, parent_names);
    draft.ids(Kind::User, declared.owner.as_slice());
    let mut attributes = draft.wanted(&Attributes::default());
    attributes.0.retain(|_, items| !items.is_empty());
    for (name, items) in &attributes.0 {
        draft.items_differ(name, &[], items);
    }
    ranges::plan(draft, None);
    draft.differs(parent_key, "", &parent_names.join(", "));
    for (key, names) in &declared.lists {
        draft.differs(key, "", &names.join(", "));
    }
    for (key, value) in [
        ("app", &declared.app),
        ("marketplace", &declared.marketplace),
        ("driver", &declared.driver),
        ("password", &declared.password),
        ("owner", &declared.owner),
        ("group", &declared.group),
        ("permissions", &declared.permissions),
    ] {
        draft.differs(key, "", value.as_deref().unwrap_or_default());
    }

    attributes.set("NAME", draft.name);
    let name = Text(draft.name.to_owned());
    let template = Text(attributes.to_xml());
    let cluster = Int(parents.first().copied().unwrap_or(DEFAULT_CLUSTER));
    let arguments = match kind {
        // oned puts a new group into the VDC `default`. A slave refuses the creation for its own reason.
        Kind::Group if declared.parents.is_none() && !draft.state.follows_master => {
            return draft.fail(
                "a new group needs vdcs: name a VDC with what its members may use, or write `vdcs: [default]` for all networks and \
                 datastores",
            );
        }
        Kind::Group | Kind::Cluster => vec![name],
        Kind::User => {
            let driver = declared.driver.as_deref().unwrap_or("core");
            let password = match &declared.password {
                Some(password) => Text(password.clone()),
                // What the vendor's command gives these drivers.
                None if matches!(driver, "ldap" | "saml") => Text("-".to_owned()),
                None => RandomPassword,
            };
            let groups = if parents.is_empty() {
                vec![DEFAULT_GROUP]
            } else {
                parents
            };
            vec![name, password, Text(driver.to_owned()), Ints(groups)]
        }
        Kind::Host => {
            let driver = |own, other| {
                [declared.text(own), declared.text(other)]
                    .into_iter()
                    .find(|text| !text.is_empty())
            };
            let [monitoring, virtualization] = [driver("IM_MAD", "VM_MAD"), driver("VM_MAD", "IM_MAD")]
                .map(|driver| Text(driver.unwrap_or("kvm").to_owned()));
            vec![name, monitoring, virtualization, cluster]
        }
        Kind::Datastore => {
            if declared
                .id
                .is_some_and(|id| draft.state.all(kind).any(|other| other.id >= id || id < 100))
            {
                return draft.fail("its id is not free: OpenNebula counts ids up from 100");
            }
            // oned counts the ids up, so the order decides them.
            let is_before =
                |other: &Declared| other.id.is_some_and(|id| declared.id.is_none_or(|own| id < own));
            let declaration = draft.declaration;
            for (name, _) in declaration.all(kind).filter(|(_, other)| is_before(other)) {
                draft.resolve(kind, name);
            }
            vec![template, cluster]
        }
        Kind::Network => {
            if let Some(other) = draft.state.named(kind, draft.name).next() {
                let owner = draft.state.name(Kind::User, other.owner);
                draft.fail(format!(
                    "{owner} has a network of this name: declare that owner, or use `onevnet chown`"
                ));
            }
            vec![template, cluster]
        }
        Kind::Image => return image(draft, &attributes, parents.first().copied()),
        Kind::Vdc | Kind::SecurityGroup | Kind::Template => vec![template],
    };
    draft.call(kind.methods().allocate, arguments);
}

fn image(draft: &mut Draft<'_>, attributes: &Attributes, datastore: Option<i32>) {
    let is_file = ["KERNEL", "RAMDISK", "CONTEXT"]
        .iter()
        .any(|word| attributes.text("TYPE").eq_ignore_ascii_case(word));
    let datastore = match datastore {
        Some(id) => draft.state.get(Kind::Datastore, id),
        None if draft.declared.parents.is_some() => None,
        None => draft.resolve(Kind::Datastore, if is_file { "files" } else { "default" }),
    };
    let Some(datastore) = datastore else { return };
    if datastore.attributes.text("TYPE") == "SYSTEM_DS" {
        return draft.fail(format!(
            "{} is a system datastore: name one for images",
            datastore.name
        ));
    }
    // Until then oned refuses every image for lack of space.
    let is_checked = !datastore
        .attributes
        .text("DATASTORE_CAPACITY_CHECK")
        .eq_ignore_ascii_case("NO");
    if is_checked && datastore.field("TOTAL_MB") == "0" {
        draft.hold(Hold::Busy(format!(
            "OpenNebula has not measured the datastore {} yet",
            datastore.name
        )));
    }
    let template = match draft.declared.app.as_deref() {
        None if ["PATH", "SOURCE", "SIZE"]
            .iter()
            .all(|name| attributes.text(name).is_empty()) =>
        {
            return draft.fail("there is no such image of this owner: give it a PATH, an app or a SIZE");
        }
        None => attributes.to_xml(),
        Some(name) => match app(draft, name) {
            Some(app) => from_app(app, draft.name, attributes),
            None => return,
        },
    };
    let is_url = |path: &&str| path.starts_with("http://") || path.starts_with("https://");
    draft.change.url = Some(attributes.text("PATH")).filter(is_url).map(str::to_owned);
    draft.call(
        Kind::Image.methods().allocate,
        [Text(template), Int(datastore.id), Bool(false)],
    );
}

fn app<'a>(draft: &mut Draft<'a>, name: &str) -> Option<&'a App> {
    let marketplace = draft.declared.marketplace.as_deref();
    let apps = draft.state.apps.iter();
    let apps =
        apps.filter(|app| app.name == name && marketplace.is_none_or(|wanted| wanted == app.marketplace));
    match apps.collect::<Vec<_>>().as_slice() {
        [app] => return Some(app),
        [] => draft.fail(format!(
            "no marketplace lists an image {name:?}: `onemarketapp list` shows the names"
        )),
        several => {
            let names: Vec<_> = several.iter().map(|app| &app.marketplace).collect();
            draft.fail(format!(
                "there are several apps {name:?}: set marketplace to one of {names:?}"
            ));
        }
    }
    None
}

/// The appliance's own attributes are in oned's syntax, in which the first value of a name counts. Names and these values have no quotes.
fn from_app(app: &App, name: &str, attributes: &Attributes) -> String {
    let encoded: String = app.template.split_whitespace().collect();
    let own = STANDARD.decode(encoded).unwrap_or_default();
    let declared = ["TYPE", "PERSISTENT"]
        .into_iter()
        .filter(|key| !attributes.text(key).is_empty());
    let declared: String = declared
        .map(|key| format!("{key} = \"{}\"\n", attributes.text(key)))
        .collect();
    format!(
        "NAME = \"{name}\"\nFROM_APP = \"{}\"\n{declared}{}\n",
        app.id,
        String::from_utf8_lossy(&own)
    )
}
