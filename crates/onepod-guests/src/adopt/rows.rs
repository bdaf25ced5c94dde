//! The rows of `vm_pool` and `history` for an adopted guest (7.4.0, `VirtualMachine.cc` and `History.cc`).

use jiff::Timestamp;
use one_objects::vm::{Action, LcmState, State};
use one_objects::xml::{Document, Edits, Node, element};
use onepod_database::ids::VMS;
use onepod_os::error::BoxError;

use super::persistent_copies::NewImage;
use super::{images, networks};
use crate::guest::{Guest, Whereabouts};
use crate::vm::of_history;
use crate::{FrontEnd, history};

/// Fails with the next step if the database lacks something that the guest needs.
pub(super) async fn statements(
    guest: &Guest,
    text: &str,
    new_images: &[NewImage],
    front_end: FrontEnd<'_>,
) -> Result<Vec<String>, BoxError> {
    let document = Document::parse(text)?;
    let vm = document.root();
    let own = front_end.body(VMS, guest.id).await?;
    let own = own.as_deref().map(Document::parse).transpose()?;
    // What the database knows about rights counts more than a file on a host.
    let rights = own.as_ref().map_or(vm, |own| own.root());
    let mut edits = Edits::default();
    for name in ["PERMISSIONS", "LOCK", "NAME"] {
        let source = rights.find(name).map(Node::source);
        edits.replace(vm, name, source.unwrap_or_default().to_owned());
    }
    let owner = images::Owner {
        user: owner("user", rights.number("UID"), rights.string("UNAME"), front_end).await?,
        group: owner("group", rights.number("GID"), rights.string("GNAME"), front_end).await?,
    };
    let images::Owner {
        user: (user, user_name),
        group: (group, group_name),
    } = &owner;
    edits.set(vm, "UID", user);
    edits.set(vm, "UNAME", user_name);
    edits.set(vm, "GID", group);
    edits.set(vm, "GNAME", group_name);
    let (state, lcm_state, action) = match guest.place {
        _ if guest.is_running => (State::Active, LcmState::Running, Action::None),
        Whereabouts::Host(_) => (State::Poweroff, LcmState::LcmInit, Action::Poweroff),
        // Without this action in its history, the next deployment would replace its disks by fresh ones.
        _ => (State::Undeployed, LcmState::LcmInit, Action::Undeploy),
    };
    let is_undeployed = state == State::Undeployed;
    let (state, lcm_state) = (state.number(), lcm_state.number());
    for (name, value) in [
        ("STATE", state),
        ("PREV_STATE", state),
        ("LCM_STATE", lcm_state),
        ("PREV_LCM_STATE", lcm_state),
        ("RESCHED", 0),
    ] {
        edits.set(vm, name, &value);
    }
    // The driver learns this id only after it has written the first `vm.xml`.
    edits.set(vm, "DEPLOY_ID", vm.string("TEMPLATE/OS/UUID"));
    // The actions that were scheduled after the backup are lost.
    let actions = own
        .as_ref()
        .and_then(|own| Some(own.root().find("SCHED_ACTIONS")?.source()));
    edits.replace(
        vm,
        "SCHED_ACTIONS",
        actions.unwrap_or("<SCHED_ACTIONS/>").to_owned(),
    );
    let mut statements = networks::join(guest.id, vm, &mut edits, front_end).await?;
    statements.extend(images::statements(vm, new_images, &owner, front_end).await?);

    let now = Timestamp::now().as_second();
    let id = guest.id;
    let last = front_end
        .rows
        .select(
            ["seq", "''"],
            "history",
            &format!("vid = {id} ORDER BY seq DESC LIMIT 1"),
        )
        .await?
        .pop_last();
    let sequence = last.as_ref().map_or(0, |(last, _)| last + 1);
    let literal = |text: &str| front_end.rows.literal(text);
    statements.extend(history::close(id, now, front_end).await?);
    let end = if is_undeployed { now } else { 0 };
    let history = placement(guest, vm, front_end).await?
        + &times(guest, now, end)
        + &element("SEQ", &sequence)
        + &element("ACTION", &action.number());
    edits.replace(
        vm,
        "HISTORY_RECORDS",
        format!("<HISTORY_RECORDS><HISTORY>{history}</HISTORY></HISTORY_RECORDS>"),
    );
    let body = edits.apply(&document);
    let body = Document::parse(&body)?;
    let body = body.root().source();
    let may_use = ["OWNER_U", "GROUP_U", "OTHER_U"]
        .map(|name| u8::from(rights.string(&format!("PERMISSIONS/{name}")) == "1").to_string());
    // oned derives `short_body` and `body_json` at its next change of the virtual machine.
    statements.extend([
        format!(
            "REPLACE INTO vm_pool (oid, name, body, short_body, body_json, uid, gid, state, lcm_state, resched, owner_u, group_u, other_u) \
             VALUES ({id}, {}, {body}, {body}, '{{}}', {user}, {group}, {state}, {lcm_state}, 0, {})",
            literal(rights.string("NAME")),
            may_use.join(", "),
            body = literal(body),
        ),
        format!(
            "INSERT INTO history (vid, seq, body, stime, etime) VALUES ({id}, {sequence}, {}, {now}, {end})",
            literal(&format!("<HISTORY>{history}{body}</HISTORY>"))
        ),
    ]);
    Ok(statements)
}

/// The user or group with this name, which may have been created again with another id, or else the renamed one with this id.
async fn owner(
    noun: &str,
    id: Option<i32>,
    name: &str,
    front_end: FrontEnd<'_>,
) -> Result<(i32, String), BoxError> {
    let all = front_end
        .rows
        .select(["oid", "name"], &format!("{noun}_pool"), "TRUE")
        .await?;
    let found = all
        .iter()
        .find(|(_, other)| *other == name)
        .or_else(|| all.get_key_value(&id?));
    let (id, name) =
        found.ok_or_else(|| format!("its {noun} {name:?} does not exist. Create that {noun}"))?;
    Ok((*id, name.clone()))
}

/// The elements of a history record that say where the guest is.
async fn placement(guest: &Guest, vm: Node<'_>, front_end: FrontEnd<'_>) -> Result<String, BoxError> {
    let hosts = front_end.hosts().await?;
    let name = match guest.place.host().unwrap_or(of_history(vm, "HOSTNAME")) {
        // Nothing tells where a guest without a folder was first deployed, and its next deployment does not use that host.
        "" => hosts.keys().next().map_or("", String::as_str),
        name => name,
    };
    let host = hosts
        .get(name)
        .ok_or_else(|| format!("its host {name:?} is not registered. Add that host"))?;
    let id = guest.datastore.ok_or("it has no folder")?;
    let datastore = front_end.body("datastore_pool", id).await?;
    let datastore = datastore.ok_or_else(|| {
        format!("its datastore {id} does not exist. Stop the guest, and import its disks as images")
    })?;
    let numbers = [
        ("OID", guest.id),
        ("HID", host.id),
        ("CID", host.cluster),
        ("DS_ID", id),
        ("PLAN_ID", -2),
        ("ACTION_ID", -1),
        ("UID", -1),
        ("GID", -1),
        ("REQUEST_ID", -1),
    ];
    Ok(numbers.map(|(name, number)| element(name, &number)).concat()
        + &element("HOSTNAME", name)
        + &element("VM_MAD", &host.driver)
        + &element("TM_MAD", Document::parse(&datastore)?.root().string("TM_MAD")))
}

fn times(guest: &Guest, now: i64, end: i64) -> String {
    let stopped = if guest.is_running { 0 } else { now };
    [
        ("STIME", now),
        ("ETIME", end),
        ("RSTIME", now),
        ("RETIME", stopped),
        ("PSTIME", 0),
        ("PETIME", 0),
        ("ESTIME", 0),
        ("EETIME", 0),
    ]
    .map(|(name, time)| element(name, &time))
    .concat()
}
