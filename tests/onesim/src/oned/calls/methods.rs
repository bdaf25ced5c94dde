//! The methods that clients use. All other pools only have `info`.

use super::{Context, Failure, Method, Outcome, access, changes, code, images, networks, stored};
use crate::clock;
use crate::objects::{self, ALL, DATASTORE, GROUP, HOST, ObjectKind, TEMPLATE, USER, VM, ZONE};
use crate::oned::bootstrap::add_driver_attributes;
use crate::oned::encryption::{decrypt_template, encrypt_template};
use crate::oned::random_hex;
use crate::oned::scheduler::{deploy, monitor_datastore};
use crate::oned::session::sha256;
use crate::rpc::Value;
use crate::template::Template;
use crate::xml::Element;

/// The method of this name without `one.`.
pub(super) fn find(name: &str) -> Option<Method> {
    let method: fn(&Context<'_>) -> Outcome = match name {
        "system.version" => |c| Ok(c.oned.release.number().into()),
        "system.config" => |c| Ok(c.oned.config.to_xml().into()),
        "zone.raftstatus" => |c| Ok(raft_status(c).into()),
        "system.sql" => run_sql,
        "user.info" => user_info,
        "userpool.info" => |c| access::pool(c, USER),
        "grouppool.info" => |c| access::pool(c, GROUP),
        "user.passwd" => change_password,
        "user.allocate" => allocate_user,
        "host.allocate" => allocate_host,
        "host.status" => set_host_status,
        "image.allocate" => images::allocate,
        "vn.allocate" => networks::allocate,
        "vn.add_ar" => networks::add_range,
        "vn.update_ar" => networks::update_range,
        "vn.rm_ar" => networks::remove_range,
        "vn.hold" => |c| networks::hold(c, stored::Member::In),
        "vn.release" => |c| networks::hold(c, stored::Member::Out),
        "vm.deploy" => deploy_vm,
        "datastore.allocate" => allocate_datastore,
        "vm.allocate" => |c| create_vm(c, &c.template(1)?, "one", c.flag(2)),
        "template.instantiate" => instantiate,
        "vm.action" => act_on_vm,
        "vm.recover" => recover_vm,
        "zone.enable" => enable_zone,
        "vmpool.info" => |c| vm_pool(c, "short_body"),
        "vmpool.infoextended" => |c| vm_pool(c, "body"),
        "vmpool.calculateshowback" => |_| Ok("".into()),
        _ => {
            return changes::find(name)
                .or_else(|| access::find(name))
                .or_else(|| find_info(name));
        }
    };
    Some(Box::new(method))
}

/// Unlike the real call, it is open to every user, and replicates nothing.
fn run_sql(context: &Context<'_>) -> Outcome {
    context.store().db.run(context.text(1)?, &[])?;
    Ok(0_i64.into())
}

/// `KIND.info` and `KINDpool.info`.
fn find_info(name: &str) -> Option<Method> {
    let object = name.strip_suffix(".info")?;
    ALL.iter().find_map(|kind| -> Option<Method> {
        if kind.call == object {
            Some(Box::new(|c| info(c, *kind)))
        } else if object.strip_suffix("pool") == Some(kind.call) {
            Some(Box::new(|c| pool(c, *kind, "body", None)))
        } else {
            None
        }
    })
}

/// The last parameter asks for encrypted attributes in clear.
fn info(context: &Context<'_>, kind: ObjectKind) -> Outcome {
    let mut body = context.object(kind, context.int(1)?)?;
    if context.flag(if kind == TEMPLATE { 3 } else { 2 }) {
        decrypt_template(context.oned, &mut body);
    }
    Ok(body.render().into())
}

/// This column of the objects of a pool, as the table has it. The parameters behind the filter are a range of ids, or with a negative
/// end the first object and the size of a page (7.0.2, `PoolSQL::dump`).
fn pool(context: &Context<'_>, kind: ObjectKind, column: &str, condition: Option<String>) -> Outcome {
    let start = context.int(2).unwrap_or(-1);
    let end = context.int(3).unwrap_or(-1);
    let mut conditions = Vec::from_iter(condition);
    let mut limit = String::new();
    if end < -1 {
        limit = format!("LIMIT {}, {}", start.max(0), end.saturating_neg());
    } else if start != -1 {
        conditions.push(format!("oid >= {start}"));
        if end != -1 {
            conditions.push(format!("oid <= {end}"));
        }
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
    let action = context.text(1)?;
    let oid = context.int(2)?;
    if action != "terminate-hard" {
        let text = format!("the action {action} is not simulated");
        return Err(Failure::new(code::XML_RPC_API, text));
    }
    stored::edit(context, VM, oid, |vm| vm.set("STATE", DONE))?;
    Ok(oid.into())
}

/// Only continues a start: with the dummy drivers, the virtual machine runs at once. Operations never continue by themselves after a start of
/// oned, because it does not look for them.
fn recover_vm(context: &Context<'_>) -> Outcome {
    const PROLOG: i64 = 1;
    const BOOT: i64 = 2;
    const RUNNING: i64 = 3;
    let oid = context.int(1)?;
    let operation = context.int(2)?;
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
    let state = i64::from(!context.flag(2));
    stored::edit(context, ZONE, oid, |zone| zone.set("STATE", state))?;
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

/// A user with its quotas; -1 is the caller. The second parameter asks for encrypted attributes in clear.
fn user_info(context: &Context<'_>) -> Outcome {
    let oid = match context.int(1)? {
        -1 => context.caller.uid,
        oid => oid,
    };
    let mut body = context.object(USER, oid)?;
    let quotas = access::take_quotas(&mut body).children.into_iter().skip(1);
    body.children.extend(quotas);
    if context.flag(2) {
        decrypt_template(context.oned, &mut body);
    }
    let defaults = objects::with_quotas(Element::new("DEFAULT_USER_QUOTAS"));
    Ok(body.with(defaults).render().into())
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
    let name = context.text(1)?;
    let driver = context.text(3)?;
    context.check_name(USER, name)?;
    let stored = stored_password(context.text(2)?, driver)
        .map_err(|refusal| Failure::internal(format!("{refusal}.")))?;
    let oid = context.store().next_id(USER)?;
    let body = objects::user(oid, name, &stored, driver, 1, &random_hex());
    context.store().insert(USER, &body)?;
    if let Some(Value::Array(groups)) = context.call.parameters.get(4) {
        let mut groups = groups.iter().filter_map(Value::int);
        groups
            .next()
            .map(|primary| changes::set_primary_group(context, oid, primary))
            .transpose()?;
        groups.try_for_each(|group| {
            stored::set_member(context, USER, oid, ("GROUPS", group), stored::Member::In)
        })?;
    }
    Ok(oid.into())
}

fn allocate_host(context: &Context<'_>) -> Outcome {
    let name = context.text(1)?;
    let im = context.text(2)?;
    let vmm = context.text(3)?;
    // src/host/HostPool.cc: the address of a host is a name or an IPv4 address.
    if let Some(wrong) = name
        .chars()
        .find(|char| !char.is_ascii_alphanumeric() && !"-._".contains(*char))
    {
        let text = format!(
            "Error allocating a new host. Invalid HOSTNAME, '{wrong}' is invalid character for a HOSTNAME"
        );
        return Err(Failure::internal(text));
    }
    context.check_name(HOST, name)?;
    let oid = context.store().next_id(HOST)?;
    context.store().insert(HOST, &objects::host(oid, name, im, vmm))?;
    changes::join_cluster(context, HOST, oid, context.int(4).unwrap_or(0).max(0))?;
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

fn allocate_datastore(context: &Context<'_>) -> Outcome {
    let mut template = context.template(1)?;
    let name = template.take("NAME");
    context.check_name(DATASTORE, &name)?;
    let kind = template.get("TYPE").unwrap_or("IMAGE_DS").to_uppercase();
    template.set("TYPE", kind);
    add_driver_attributes(&mut template, &context.oned.config);
    let oid = context.store().next_id(DATASTORE)?;
    let base = context.oned.config.get("DATASTORE_LOCATION");
    let mut body = objects::datastore(oid, &context.caller, &name, base, &template);
    body.replace(Element::new("CLUSTERS"));
    encrypt_template(context.oned, &mut body);
    context.store().insert(DATASTORE, &body)?;
    changes::join_cluster(context, DATASTORE, oid, context.int(2).unwrap_or(0).max(0))?;
    monitor_datastore(context.oned, context.object(DATASTORE, oid)?)?;
    Ok(oid.into())
}

fn deploy_vm(context: &Context<'_>) -> Outcome {
    let vm = context.object(VM, context.int(1)?)?;
    let host = context.object(HOST, context.int(2)?)?;
    let driver = host.text_at("VM_MAD");
    if context.oned.config.named("VM_MAD", driver, "NAME").is_none() {
        return Err(Failure::internal(format!("Cannot find vmm driver: {driver}")));
    }
    deploy(
        context.oned,
        vm,
        host,
        &context.object(DATASTORE, context.int(4)?)?,
    )?;
    Ok(context.int(1)?.into())
}

/// Without the parameters for a name and for more attributes. Images and leases are not taken.
fn instantiate(context: &Context<'_>) -> Outcome {
    let body = context.object(TEMPLATE, context.int(1)?)?;
    let template = body.child("TEMPLATE").map_or_default(Template::of_xml);
    create_vm(context, &template, body.text_at("NAME"), context.flag(3))
}

/// A VM without a name gets `PREFIX-ID`.
fn create_vm(context: &Context<'_>, template: &Template, prefix: &str, on_hold: bool) -> Outcome {
    for (name, kind) in [("CPU", "float or integer"), ("MEMORY", "integer")] {
        let value = template.get(name).and_then(|v| v.trim().parse::<f64>().ok());
        if value.is_none_or(|value| value <= 0.0) {
            let text = format!("{name} attribute must be a positive {kind} value.");
            return Err(Failure::internal(text));
        }
    }
    let oid = context.store().next_id(VM)?;
    let name = template
        .get("NAME")
        .map_or_else(|| format!("{prefix}-{oid}"), str::to_owned);
    let body = objects::vm(oid, &context.caller, &name, template, clock::now(), on_hold);
    context.store().insert(VM, &body)?;
    Ok(oid.into())
}
