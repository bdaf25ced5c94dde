//! What OneFlow would terminate: by a step that it continues at its start, or by a policy (7.4.0, `LifeCycleManager.rb` and `vmrole.rb`).
//!
//! A step waits as a failed one, which `oneflow recover` continues. A policy waits with empty triggers. OneFlow keeps unknown keys.
//! It continues a step that has the key [`WAITING`] with the rights of the service's owner (`image/oneflow/guard_services.rb`).

use std::fs::File;
use std::time::Duration;

use const_format::formatcp;
use one_objects::service::{DOCUMENT_TYPE, RUNNING_ROLE, ScaleWay, State};
use one_objects::xml::{self, Node};
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::{self, Tool};
use serde_json::{Map, Value};

use super::order::{Decision, Order, Subject};
use crate::FrontEnd;
use crate::front_end::among;

type Object = Map<String, Value>;

pub(super) const POOL: &str = "document_pool";
const SERVICES: &str = formatcp!("type = {DOCUMENT_TYPE}");
const WAITING: &str = "onepod_waiting";
const TRIGGERS: [&str; 3] = ["expression", "recurrence", "start_time"];
const RECOVER_TIMEOUT: Duration = Duration::from_mins(5);
/// A longer wait for OneFlow is announced.
const QUIET_WAIT: Duration = Duration::from_secs(2);

pub(super) async fn hold(condition: &str, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    rewrite(&format!("{SERVICES} AND {condition}"), hold_service, front_end).await
}

fn hold_service(service: &mut Object) {
    let is_shrinking =
        roles(service).any(|role| number(role, "scale_way") == Some(ScaleWay::Down.number().into()));
    let failed = match state(service) {
        Some(State::Done) => return,
        Some(State::Undeploying) => Some(State::FailedUndeploying),
        Some(State::Scaling) if is_shrinking => Some(State::FailedScaling),
        _ => None,
    };
    if let Some(state) = failed {
        service.insert("state".to_owned(), state.number().into());
        service.insert(WAITING.to_owned(), true.into());
    }
    for policy in policies(service).filter(|policy| can_shrink(policy) && has_trigger(policy)) {
        let triggers = policy
            .iter_mut()
            .filter(|(key, _)| TRIGGERS.contains(&key.as_str()));
        let triggers = triggers
            .map(|(key, value)| (key.clone(), std::mem::replace(value, "".into())))
            .collect();
        policy.insert(WAITING.to_owned(), Value::Object(triggers));
    }
}

pub(super) async fn waiting(front_end: FrontEnd<'_>) -> Result<Vec<Order>, BoxError> {
    let orders = |document: Node<'_>| {
        let (id, mut service) = (document.number("ID")?, body(document)?);
        let name = format!(
            "service {id} {:?} of {:?}",
            document.string("NAME"),
            document.string("UNAME")
        );
        let step = match state(&service).filter(|_| service.contains_key(WAITING)) {
            Some(State::FailedUndeploying) => Some(format!("terminates all VMs of {name}")),
            Some(State::FailedScaling) => Some(format!("terminates VMs of {name}, which was scaling down")),
            _ => None,
        };
        let scaling = policies(&mut service)
            .any(|policy| is_waiting(policy))
            .then(|| format!("lets policies terminate VMs of {name}"));
        Some([
            step.map(|text| Subject::Step(id).order(text)),
            scaling.map(|text| Subject::Scaling(id).order(text)),
        ])
    };
    let found = front_end
        .read(POOL, &format!("{SERVICES} AND body LIKE '%{WAITING}%'"), orders)
        .await?;
    Ok(found.into_values().flatten().flatten().collect())
}

pub(super) async fn decide_step(
    id: i32,
    decision: Decision,
    front_end: FrontEnd<'_>,
) -> Result<(), BoxError> {
    if decision == Decision::Discard {
        return rewrite_beside_oneflow(id, discard_step, front_end).await;
    }
    let recover = Tool {
        arguments: vec!["recover".into(), id.to_string().into()],
        ..Tool::new(
            "oneflow",
            front_end.paths.root().join("usr/bin/oneflow"),
            RECOVER_TIMEOUT,
        )
    };
    tool::run(front_end.tools, recover).await?.success()?;
    rewrite_beside_oneflow(id, |service| _ = service.remove(WAITING), front_end).await
}

/// The service runs on with the virtual machines that it has.
fn discard_step(service: &mut Object) {
    service.remove(WAITING);
    service.insert("state".to_owned(), State::Running.number().into());
    for role in roles(service) {
        let nodes = role.get("nodes").and_then(Value::as_array).map_or(0, Vec::len);
        role.remove("scale_way");
        role.insert("state".to_owned(), RUNNING_ROLE.into());
        role.insert("cardinality".to_owned(), nodes.into());
    }
}

pub(super) async fn decide_policies(
    id: i32,
    decision: Decision,
    front_end: FrontEnd<'_>,
) -> Result<(), BoxError> {
    let decide = match decision {
        Decision::Release => release_policies,
        Decision::Discard => discard_policies,
    };
    rewrite_beside_oneflow(id, decide, front_end).await
}

fn release_policies(service: &mut Object) {
    for policy in policies(service).filter(|policy| is_waiting(policy)) {
        if let Some(Value::Object(triggers)) = policy.remove(WAITING) {
            policy.extend(triggers);
        }
        // With these, OneFlow would make up for what the policy has missed.
        policy.remove("last_eval");
        policy.remove("true_evals");
    }
}

fn discard_policies(service: &mut Object) {
    for list in policy_lists(service) {
        list.retain(|policy| !policy.as_object().is_some_and(is_waiting));
    }
}

/// OneFlow writes back what it has read earlier, which would undo a change in between.
async fn rewrite_beside_oneflow(
    id: i32,
    change: impl Fn(&mut Object),
    front_end: FrontEnd<'_>,
) -> Result<(), BoxError> {
    let _lock = lock_services(front_end.paths).await?;
    rewrite(&among([&id]), change, front_end).await
}

/// Waits for the lock that OneFlow shares from each read of a service to its write (`image/oneflow/service_lock.rb`).
async fn lock_services(paths: &Paths) -> Result<File, BoxError> {
    let file = paths.run_onepod().join("oneflow.lock");
    let mut locking = tokio::task::spawn_blocking(move || files::wait_for_lock(&file));
    if let Ok(locked) = tokio::time::timeout(QUIET_WAIT, &mut locking).await {
        return Ok(locked??);
    }
    tracing::info!("recover: waiting for OneFlow to write the services that it has read");
    Ok(locking.await??)
}

async fn rewrite(
    condition: &str,
    change: impl Fn(&mut Object),
    front_end: FrontEnd<'_>,
) -> Result<(), BoxError> {
    front_end
        .rewrite(POOL, condition, |document, edits| {
            let (Some(template), Some(old)) = (document.find("TEMPLATE"), body(document)) else {
                return;
            };
            let mut new = old.clone();
            change(&mut new);
            if new != old {
                edits.replace(template, "BODY", xml::attribute("BODY", &to_json(new)));
            }
        })
        .await
}

/// With escapes for what a CDATA section cannot carry.
fn to_json(service: Object) -> String {
    let json = Value::Object(service).to_string();
    json.replace("]]>", r"]]\u003e")
        .replace('\u{fffe}', r"\ufffe")
        .replace('\u{ffff}', r"\uffff")
}

fn state(service: &Object) -> Option<State> {
    i32::try_from(number(service, "state")?).ok().map(State::from)
}

fn body(document: Node<'_>) -> Option<Object> {
    serde_json::from_str(document.string("TEMPLATE/BODY")).ok()
}

fn roles(service: &mut Object) -> impl Iterator<Item = &mut Object> {
    service
        .get_mut("roles")
        .and_then(Value::as_array_mut)
        .into_iter()
        .flatten()
        .filter_map(Value::as_object_mut)
}

fn policy_lists(service: &mut Object) -> impl Iterator<Item = &mut Vec<Value>> {
    let lists = roles(service)
        .flatten()
        .filter(|(key, _)| ["elasticity_policies", "scheduled_policies"].contains(&key.as_str()));
    lists.filter_map(|(_, list)| list.as_array_mut())
}

fn policies(service: &mut Object) -> impl Iterator<Item = &mut Object> {
    policy_lists(service).flatten().filter_map(Value::as_object_mut)
}

fn can_shrink(policy: &Object) -> bool {
    let sets_size = policy
        .get("type")
        .and_then(Value::as_str)
        .is_some_and(|kind| kind.eq_ignore_ascii_case("CARDINALITY"));
    sets_size || number(policy, "adjust").is_none_or(|change| change <= 0)
}

fn has_trigger(policy: &Object) -> bool {
    TRIGGERS
        .iter()
        .filter_map(|key| policy.get(*key)?.as_str())
        .any(|trigger| !trigger.is_empty())
}

/// A trigger that the owner has set since is a new order.
fn is_waiting(policy: &Object) -> bool {
    policy.contains_key(WAITING) && !has_trigger(policy)
}

/// OneFlow accepts numbers as strings too.
fn number(object: &Object, key: &str) -> Option<i64> {
    let value = object.get(key)?;
    value.as_i64().or_else(|| value.as_str()?.parse().ok())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn after(changes: &[fn(&mut Object)], mut service: Value) -> Value {
        for change in changes {
            change(service.as_object_mut().unwrap());
        }
        service
    }

    #[test]
    fn a_rewritten_body_stays_xml() {
        let service = json!({"name": "]]>\u{1}\u{fffe}\u{ffff}"});
        let text = xml::attribute("BODY", &to_json(service.as_object().unwrap().clone()));
        let document = xml::Document::parse(&text).unwrap();
        assert_eq!(
            serde_json::from_str::<Value>(document.root().text()).unwrap(),
            service
        );
    }

    #[test]
    fn only_steps_that_terminate_wait() {
        for (state, way, expected) in [(1, 0, 1), (2, 0, 2), (3, 0, 6), (8, 0, 8), (8, 1, 9), (10, 0, 10)] {
            let held = after(
                &[hold_service],
                json!({"state": state, "roles": [{"scale_way": way}, 7]}),
            );
            assert_eq!(
                (&held["state"], held[WAITING] == true),
                (&json!(expected), state != expected)
            );
        }
    }

    #[test]
    fn a_policy_that_can_shrink_waits_through_two_restores_and_comes_back_whole() {
        for (kind, adjust, waits) in [
            ("CHANGE", json!(1), false),
            ("CHANGE", json!("-1"), true),
            ("PERCENTAGE_CHANGE", json!(0), true),
            ("cardinality", json!(9), true),
        ] {
            let service = json!({"roles": [{"scheduled_policies": [{"type": kind, "adjust": adjust, "recurrence": "0 1 * * *"}]}]});
            let held = after(&[hold_service, hold_service], service.clone());
            assert_eq!(
                held["roles"][0]["scheduled_policies"][0]["recurrence"] == "",
                waits,
                "{held}"
            );
            assert_eq!(after(&[release_policies], held.clone()), service);
            assert_eq!(
                after(&[discard_policies], held)["roles"][0]["scheduled_policies"] == json!([]),
                waits
            );
        }
    }
}
