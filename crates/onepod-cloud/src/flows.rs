//! The services of OneFlow that still have virtual machines to create.
//!
//! At its start, OneFlow continues a deployment as the service's owner (`image/oneflow/guard_services.rb`), unless the deployment is still
//! pending. Under an earlier image it has created the remaining machines as `serveradmin`, outside of the owner's quota and sight.

use jiff::{SignedDuration, Timestamp};
use one_objects::service::State;
use one_xmlrpc::{Client, Error, Object, Pool, fields};
use onepod_status::{ObjectKind, OperationView};
use serde::Deserialize;

use crate::operations::details::Details;

/// A service that has not changed for this long waits for something that may never come, such as a host.
const PROGRESS_TIMEOUT: SignedDuration = SignedDuration::from_mins(5);

fields! {
    mod service {
        ID = "ID",
        UID = "UID",
        GID = "GID",
        UNAME = "UNAME",
        BODY = "TEMPLATE/BODY",
    }
}

const SERVICES: Pool = Pool::services(service::PATHS);

fields! {
    mod vm {
        ID = "ID",
        UNAME = "UNAME",
    }
}

const VM_OWNERS: Pool = Pool::vms(vm::PATHS);

const SERVERADMIN: Option<&str> = Some("serveradmin");

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Body {
    state: Option<i32>,
    start_time: i64,
    roles: Vec<Role>,
    log: Vec<Entry>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Role {
    cardinality: usize,
    nodes: Vec<Node>,
}

#[derive(Debug, Deserialize)]
struct Node {
    deploy_id: i32,
}

#[derive(Debug, Deserialize)]
struct Entry {
    timestamp: i64,
}

impl Body {
    fn of(service: &Object) -> Self {
        let body = service
            .get(service::BODY)
            .and_then(|body| serde_json::from_str(body).ok());
        body.unwrap_or_default()
    }

    /// Its state, while machines are missing.
    fn creating(&self) -> Option<State> {
        let state = State::from(self.state?);
        let lacks_machines = |role: &Role| role.nodes.len() < role.cardinality;
        (state.creates_machines() && self.roles.iter().any(lacks_machines)).then_some(state)
    }

    fn advances(&self, now: Timestamp) -> bool {
        let last_change = self.log.last().map_or(self.start_time, |entry| entry.timestamp);
        now.as_second().saturating_sub(last_change) < PROGRESS_TIMEOUT.as_secs()
    }
}

/// The services for which a stop waits.
pub(crate) async fn advancing(client: &Client) -> Result<Vec<OperationView>, Error> {
    creating(client, |body, _| body.advances(Timestamp::now())).await
}

/// The services that may need an administrator after a start. [`details`] decides. OneFlow has always continued a scaling as the
/// owner.
pub(crate) async fn deploying(client: &Client) -> Result<Vec<OperationView>, Error> {
    creating(client, |_, state| state != State::Scaling).await
}

async fn creating(
    client: &Client,
    is_wanted: impl Fn(&Body, State) -> bool,
) -> Result<Vec<OperationView>, Error> {
    let mut found = Vec::new();
    let visit = |service: &Object| {
        let body = Body::of(service);
        let state = body
            .creating()
            .filter(|state| is_wanted(&body, *state))
            .and_then(State::name);
        let id = service.parse(service::ID).unwrap_or(-1);
        found.extend(state.map(|state| OperationView::new(ObjectKind::Service, id, state)));
    };
    client.objects(&SERVICES, visit).await?;
    Ok(found)
}

/// `None` unless the service is pending, or has a machine of `serveradmin`.
pub(crate) async fn details(client: &Client, id: i32) -> Result<Option<Details>, Error> {
    let mut found = None;
    let visit = |service: &Object| {
        let owner = service
            .get(service::UID)
            .zip(service.get(service::GID))
            .filter(|_| service.get(service::UNAME) != SERVERADMIN);
        found = owner.map(|(user, group)| (Body::of(service), format!("{user} {group}")));
    };
    client.object(&SERVICES, id, visit).await?;
    let Some((body, owner)) = found else {
        return Ok(None);
    };
    let mut is_open = body.creating() == Some(State::Pending);
    for node in body.roles.iter().flat_map(|role| &role.nodes) {
        if !is_open {
            client
                .object(&VM_OWNERS, node.deploy_id, |vm| {
                    is_open = vm.get(vm::UNAME) == SERVERADMIN;
                })
                .await?;
        }
    }
    Ok(is_open.then(|| Details {
        owner: Some(owner),
        last_time: Timestamp::from_second(body.start_time).ok(),
        ..Details::default()
    }))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_stop_waits_only_for_a_service_that_lacks_machines_and_advances() {
        struct Case {
            state: u32,
            cardinality: usize,
            last_change: i64,
            waits: bool,
        }
        let now = Timestamp::from_second(1000).unwrap();
        let cases = [
            Case {
                state: 1,
                cardinality: 2,
                last_change: 990,
                waits: true,
            },
            Case {
                state: 1,
                cardinality: 1,
                last_change: 990,
                waits: false,
            },
            Case {
                state: 7,
                cardinality: 2,
                last_change: 990,
                waits: false,
            },
            Case {
                state: 1,
                cardinality: 2,
                last_change: 600,
                waits: false,
            },
        ];
        for Case {
            state,
            cardinality,
            last_change,
            waits,
        } in cases
        {
            let roles = json!([{"cardinality": cardinality, "nodes": [{"deploy_id": 4}]}]);
            let body =
                json!({"state": state, "start_time": 1, "roles": roles, "log": [{"timestamp": last_change}]});
            let parsed: Body = serde_json::from_value(body.clone()).unwrap();
            assert_eq!(
                parsed.creating().is_some() && parsed.advances(now),
                waits,
                "{body}"
            );
        }
    }
}
