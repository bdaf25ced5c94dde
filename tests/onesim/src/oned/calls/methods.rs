//! The methods that clients use. All other pools only have `info`.

use super::{Context, Failure, Outcome, code};
use crate::clock;
use crate::db::DbError;
use crate::objects::{self, ALL, CLUSTER, DATASTORE, HOST, IMAGE, Kind, USER, VM, ZONE};
use crate::oned::bootstrap::add_driver_attributes;
use crate::oned::encryption::{decrypt_template, encrypt_template};
use crate::oned::random_hex;
use crate::oned::scheduler::monitor_datastore;
use crate::oned::session::sha256;
use crate::xml::Element;

pub(super) type Method = Box<dyn Fn(&Context<'_>) -> Outcome>;

/// The method of this name without `one.`.
pub(super) fn find(name: &str) -> Option<Method> {
    let method: fn(&Context<'_>) -> Outcome = match name {
        "system.version" => |c| Ok(c.oned.release.number().into()),
        "system.config" => |c| Ok(c.oned.config.to_xml().into()),
        "zone.raftstatus" => |c| Ok(raft_status(c).into()),
        "user.info" => user_info,
        "userpool.info" => user_pool,
        "user.passwd" => change_password,
        "user.allocate" => allocate_user,
        "user.update" => update_user,
        "host.allocate" => allocate_host,
        "host.status" => set_host_status,
        "host.delete" => delete_host,
        "image.allocate" => allocate_image,
        "datastore.allocate" => allocate_datastore,
        "vm.allocate" => allocate_vm,
        "vm.action" => act_on_vm,
        "vm.recover" => recover_vm,
        "zone.enable" => enable_zone,
        "zone.update" => update_zone,
        "vmpool.info" => |c| vm_pool(c, "short_body"),
        "vmpool.infoextended" => |c| vm_pool(c, "body"),
        "vmpool.calculateshowback" => |_| Ok("".into()),
        _ => return find_info(name),
    };
    Some(Box::new(method))
}

/// `KIND.info` and `KINDpool.info`.
fn find_info(name: &str) -> Option<Method> {
    let object = name.strip_suffix(".info")?;
    ALL.iter().find_map(|kind| -> Option<Method> {
        if kind.call == object {
            Some(Box::new(|c| Ok(c.object(*kind, c.int(1)?)?.render().into())))
        } else if object.strip_suffix("pool") == Some(kind.call) {
            Some(Box::new(|c| pool(c, *kind, "body", None)))
        } else {
            None
        }
    })
}

/// This column of the objects of a pool, as the table has it. The parameters behind the filter are a range of ids, or with a negative
/// end the first object and the size of a page (7.0.2, `PoolSQL::dump`).
fn pool(context: &Context<'_>, kind: Kind, column: &str, condition: Option<String>) -> Outcome {
    let (start, end) = (context.int(2).unwrap_or(-1), context.int(3).unwrap_or(-1));
    let mut conditions = Vec::from_iter(condition);
    let mut limit = String::new();
    if end < -1 {
        limit = format!("LIMIT {}, {}", start.max(0), end.saturating_neg());
    } else if start != -1 {
        conditions.push(format!("oid >= {start}"));
        conditions.extend((end != -1).then(|| format!("oid <= {end}")));
    }
    let condition = if conditions.is_empty() {
        String::new()
    } else {
        format!("WHERE {}", conditions.join(" AND "))
    };
    let documents = context.store().documents(kind, column, &condition, &limit)?;
    Ok(format!("<{0}>{1}</{0}>", kind.pool, documents.concat()).into())
}

/// Without DONE, or in the state of the fourth parameter; -2 is any.
fn vm_pool(context: &Context<'_>, column: &str) -> Outcome {
    let condition = match context.int(4).unwrap_or(-1) {
        -1 => Some(format!("state <> {DONE}")),
        -2 => None,
        state => Some(format!("state = {state}")),
    };
    pool(context, VM, column, condition)
}

/// A number of `enum VmState`.
const DONE: i64 = 6;

/// Only ends virtual machines.
fn act_on_vm(context: &Context<'_>) -> Outcome {
    let (action, oid) = (context.text(1)?, context.int(2)?);
    if action != "terminate-hard" {
        let text = format!("the action {action} is not simulated");
        return Err(Failure::new(code::XML_RPC_API, text));
    }
    let mut vm = context.object(VM, oid)?;
    vm.set("STATE", DONE);
    context.store().update(VM, &vm)?;
    Ok(oid.into())
}

/// Only continues a start: with the dummy drivers, the virtual machine runs at once. Operations never continue by themselves after a start of
/// oned, because it does not look for them.
fn recover_vm(context: &Context<'_>) -> Outcome {
    const PROLOG: i64 = 1;
    const BOOT: i64 = 2;
    const RUNNING: i64 = 3;
    let (oid, operation) = (context.int(1)?, context.int(2)?);
    let mut vm = context.object(VM, oid)?;
    let state = vm.number_at("LCM_STATE").unwrap_or(0);
    if operation == 0 || ![PROLOG, BOOT].contains(&state) {
        let text = format!("the recovery {operation} in the state {state} is not simulated");
        return Err(Failure::new(code::XML_RPC_API, text));
    }
    vm.set("LCM_STATE", RUNNING);
    context.store().update(VM, &vm)?;
    Ok(oid.into())
}

fn enable_zone(context: &Context<'_>) -> Outcome {
    let oid = context.int(1)?;
    let mut zone = context.object(ZONE, oid)?;
    zone.set("STATE", i64::from(!context.flag(2)));
    context.store().update(ZONE, &zone)?;
    Ok(oid.into())
}

fn update_zone(context: &Context<'_>) -> Outcome {
    let oid = context.int(1)?;
    let mut zone = context.object(ZONE, oid)?;
    if let Some(template) = zone.child_mut("TEMPLATE") {
        let attributes = context.template(2)?.to_xml("TEMPLATE");
        attributes
            .children
            .into_iter()
            .for_each(|child| template.replace(child));
    }
    context.store().update(ZONE, &zone)?;
    Ok(oid.into())
}

/// A server that is alone, or one of several that follows.
fn raft_status(context: &Context<'_>) -> String {
    let server = context.oned.config.get_in("FEDERATION", "SERVER_ID", "-1");
    let (state, index) = if server == "-1" { (0, -1) } else { (2, 0) };
    format!(
        "<RAFT><SERVER_ID>{server}</SERVER_ID><STATE>{state}</STATE><TERM>0</TERM><VOTEDFOR>-1</VOTEDFOR><COMMIT>0</COMMIT>\
         <LOG_INDEX>{index}</LOG_INDEX><LOG_TERM>{index}</LOG_TERM><FEDLOG_INDEX>-1</FEDLOG_INDEX></RAFT>"
    )
}

fn default_quotas() -> Element {
    objects::with_quotas(Element::new("DEFAULT_USER_QUOTAS"))
}

/// A user with its quotas; -1 is the caller. The second parameter asks for encrypted attributes in clear.
fn user_info(context: &Context<'_>) -> Outcome {
    let oid = match context.int(1)? {
        -1 => context.caller.uid,
        oid => oid,
    };
    let mut body = objects::with_quotas(context.object(USER, oid)?);
    if context.flag(2) {
        decrypt_template(context.oned, &mut body);
    }
    Ok(body.with(default_quotas()).render().into())
}

fn user_pool(context: &Context<'_>) -> Outcome {
    let mut answer = Element::new(USER.pool);
    for body in context.store().all(USER)? {
        let quotas = Element::new("QUOTAS").with(Element::leaf("ID", body.text_at("ID")));
        answer.children.extend([body, objects::with_quotas(quotas)]);
    }
    Ok(answer.with(default_quotas()).render().into())
}

fn change_password(context: &Context<'_>) -> Outcome {
    let oid = context.int(1)?;
    let mut user = context.object(USER, oid)?;
    let stored = stored_password(context.text(2)?, user.text_at("AUTH_DRIVER"))
        .map_err(|refusal| Failure::new(code::ACTION, refusal))?;
    user.replace(Element::cdata("PASSWORD", stored));
    context.store().update(USER, &user)?;
    Ok(oid.into())
}

/// The password column: a digest for the core driver, the given text for others. The error is the real daemon's refusal.
fn stored_password(password: &str, driver: &str) -> Result<String, String> {
    if password.is_empty() {
        return Err("Invalid password, it cannot be empty".to_owned());
    }
    let limit = if driver == "core" { 256 } else { 4096 };
    if password.len() > limit {
        return Err(format!(
            "Password is longer than max allowed length. Max allowed length for the driver {driver} : {limit} bytes"
        ));
    }
    if let Some(blank) = password.chars().find(|c| " \t\n\u{b}\u{c}\r".contains(*c)) {
        return Err(format!("Invalid password, character '{blank}' is not allowed"));
    }
    Ok(if driver == "core" {
        sha256(password)
    } else {
        password.to_owned()
    })
}

fn allocate_user(context: &Context<'_>) -> Outcome {
    let (name, driver) = (context.text(1)?, context.text(3)?);
    context.check_name(USER, name)?;
    let stored = stored_password(context.text(2)?, driver)
        .map_err(|refusal| Failure::new(code::INTERNAL, format!("{refusal}.")))?;
    let oid = context.store().next_id(USER)?;
    let body = objects::user(oid, name, &stored, driver, 1, &random_hex());
    context.store().insert(USER, &body)?;
    Ok(oid.into())
}

/// Adds attributes to a user's template, or replaces all of them.
fn update_user(context: &Context<'_>) -> Outcome {
    let oid = context.int(1)?;
    let attributes = context.template(2)?.to_xml("TEMPLATE");
    let mut user = context.object(USER, oid)?;
    match user.child_mut("TEMPLATE") {
        Some(template) if context.int(3)? == 1 => {
            attributes
                .children
                .into_iter()
                .for_each(|child| template.replace(child));
            template.children.sort_by(|a, b| a.name.cmp(&b.name));
        }
        _ => user.replace(attributes),
    }
    encrypt_template(context.oned, &mut user);
    // oned reports success whatever the database answers (7.4.0, `SharedAPI::update`).
    let _ = context.store().update(USER, &user);
    Ok(oid.into())
}

fn allocate_host(context: &Context<'_>) -> Outcome {
    let (name, im, vmm) = (context.text(1)?, context.text(2)?, context.text(3)?);
    // src/host/HostPool.cc: the address of a host is a name or an IPv4 address.
    if let Some(wrong) = name
        .chars()
        .find(|char| !char.is_ascii_alphanumeric() && !"-._".contains(*char))
    {
        let text = format!(
            "Error allocating a new host. Invalid HOSTNAME, '{wrong}' is invalid character for a HOSTNAME"
        );
        return Err(Failure::new(code::INTERNAL, text));
    }
    context.check_name(HOST, name)?;
    let oid = context.store().next_id(HOST)?;
    context.store().insert(HOST, &objects::host(oid, name, im, vmm))?;
    add_to_cluster(context, "HOSTS", oid)?;
    Ok(oid.into())
}

fn set_host_status(context: &Context<'_>) -> Outcome {
    let oid = context.int(1)?;
    let mut host = context.object(HOST, oid)?;
    // INIT, DISABLED and OFFLINE of `enum HostState`.
    let state = match context.int(2)? {
        0 => 0,
        1 => 4,
        _ => 8,
    };
    host.set("STATE", state);
    context.store().update(HOST, &host)?;
    Ok(oid.into())
}

fn delete_host(context: &Context<'_>) -> Outcome {
    let oid = context.int(1)?;
    context.object(HOST, oid)?;
    let mut cluster = context.object(CLUSTER, 0)?;
    if let Some(members) = cluster.child_mut("HOSTS") {
        members.children.retain(|member| member.text != oid.to_string());
    }
    context.store().update(CLUSTER, &cluster)?;
    context.store().delete(HOST, oid)?;
    Ok(oid.into())
}

/// The image is ready at once, and no file is copied. The one at `PATH` stays, as with the real drivers.
fn allocate_image(context: &Context<'_>) -> Outcome {
    let (template, datastore) = (context.template(1)?, context.object(DATASTORE, context.int(2)?)?);
    let name = template.get("NAME").unwrap_or_default();
    context.check_name(IMAGE, name)?;
    let oid = context.store().next_id(IMAGE)?;
    let mut image = objects::image(oid, &context.caller, name, &datastore, None, clock::now());
    image.replace(Element::cdata("PATH", template.get("PATH").unwrap_or_default()));
    context.store().insert(IMAGE, &image)?;
    Ok(oid.into())
}

fn allocate_datastore(context: &Context<'_>) -> Outcome {
    let mut template = context.template(1)?;
    let name = template.get("NAME").unwrap_or_default().to_owned();
    context.check_name(DATASTORE, &name)?;
    template.attributes.retain(|(name, _)| name != "NAME");
    add_driver_attributes(&mut template, &context.oned.config);
    let oid = context.store().next_id(DATASTORE)?;
    let base = context.oned.config.get("DATASTORE_LOCATION");
    let body = objects::datastore(oid, &context.caller, &name, base, &template);
    context.store().insert(DATASTORE, &body)?;
    add_to_cluster(context, "DATASTORES", oid)?;
    monitor_datastore(context.oned, body)?;
    Ok(oid.into())
}

/// Adds a member to a list of the default cluster.
fn add_to_cluster(context: &Context<'_>, list: &str, oid: i64) -> Result<(), DbError> {
    let mut cluster = context.store().get(CLUSTER, 0)?.unwrap_or_default();
    if let Some(members) = cluster.child_mut(list) {
        members.children.push(Element::leaf("ID", oid));
    }
    context.store().update(CLUSTER, &cluster)
}

fn allocate_vm(context: &Context<'_>) -> Outcome {
    let template = context.template(1)?;
    for (name, kind) in [("CPU", "float or integer"), ("MEMORY", "integer")] {
        let value = template.get(name).and_then(|v| v.trim().parse::<f64>().ok());
        if value.is_none_or(|value| value <= 0.0) {
            let text = format!("{name} attribute must be a positive {kind} value.");
            return Err(Failure::new(code::INTERNAL, text));
        }
    }
    let oid = context.store().next_id(VM)?;
    let name = template
        .get("NAME")
        .map_or_else(|| format!("one-{oid}"), str::to_owned);
    let body = objects::vm(
        oid,
        &context.caller,
        &name,
        &template,
        clock::now(),
        context.flag(2),
    );
    context.store().insert(VM, &body)?;
    Ok(oid.into())
}
