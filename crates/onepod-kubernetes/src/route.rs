//! Tells Kubernetes which of several front-ends is active, by a label of their pods that the Services select. A sidecar of
//! the chart runs it, so that oned and its hooks have no access to the Kubernetes API.
//!
//! The pod that becomes active also takes the label from the others: a dead node cannot do it. Who is active was decided before, in the
//! database; without the Kubernetes API only the label waits. The sidecar also tells process 1 whether the Services lead to each pod
//! (`observe`), so that an active front-end which Kubernetes has lost gives way, and where its own pod stands in a rolling update
//! (`update`).

use std::convert::Infallible;
use std::net::SocketAddr;
use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::{Api, Patch, PatchParams};
use onepod_os::error::{BoxError, explained, fail, with_causes};
use onepod_os::http;
use onepod_status::Role;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::client;

mod observe;
pub mod reports;
mod update;

/// The label. The chart's Services select [`ACTIVE`].
pub(crate) const LABEL: &str = "opennebula-role";
const ACTIVE: &str = "active";
const STANDBY: &str = "standby";

const INTERVAL: Duration = Duration::from_millis(500);

/// The label is read after this many equal answers of the front-end in a row, because other front-ends and people change it too. One
/// answer is not enough: a front-end that was frozen can still report itself as active for a moment.
const ANSWERS_PER_RESYNC: u32 = 6;

/// For one question to the pod, and one change of a label.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);

/// The sidecar of one front-end.
#[derive(Debug)]
pub struct Sidecar {
    pod: String,
    all: Vec<String>,
    health: SocketAddr,
}

impl Sidecar {
    /// `all` names the pods of all front-ends, and `health` is where the one in `pod` answers.
    #[must_use]
    pub fn new(pod: String, all: Vec<String>, health: SocketAddr) -> Self {
        Self { pod, all, health }
    }

    /// Runs until it is dropped. `report` gets each role that the label has taken, or the new reason why it has not.
    pub async fn run(&self, report: impl Fn(Result<&str, &str>)) -> Result<Infallible, BoxError> {
        let config = client::configuration().await?;
        let namespace = config.default_namespace.clone();
        let client = client::connect(config)?;
        let pods = Api::namespaced(client.clone(), &namespace);
        let sets = Api::namespaced(client, &namespace);
        let label_error = watch::Sender::new(None);
        tokio::select! {
            never = follow(self, &pods, &label_error, report) => match never {},
            never = observe::report(self, &pods, &sets, label_error.subscribe()) => match never {},
        }
    }
}

/// Keeps the label as the front-end's state.
async fn follow(
    sidecar: &Sidecar,
    pods: &Api<Pod>,
    reported: &watch::Sender<Option<String>>,
    report: impl Fn(Result<&str, &str>),
) -> Infallible {
    let mut applied = None;
    let mut uid = None;
    let mut unchanged = 0;
    loop {
        let role = role(sidecar).await;
        unchanged = if role.is_some() && role == applied {
            unchanged + 1
        } else {
            0
        };
        if unchanged == ANSWERS_PER_RESYNC {
            unchanged = 0;
            if has_other_label(pods, &sidecar.pod, &mut uid, applied).await {
                // The role may have changed during that request.
                applied = None;
                continue;
            }
        }
        if let Some(role) = role
            && applied != Some(role)
            && (role != ACTIVE || !has_lost_lease(sidecar).await)
        {
            match apply(sidecar, pods, role)
                .await
                .map_err(|error| error.to_string())
            {
                Ok(()) => {
                    report(Ok(role));
                    applied = Some(role);
                    reported.send_replace(None);
                }
                Err(error) => {
                    // The next attempt ends the error, even if the role has changed back.
                    applied = None;
                    if reported.send_replace(Some(error.clone())).as_ref() != Some(&error) {
                        report(Err(&error));
                    }
                }
            }
        }
        sleep(INTERVAL).await;
    }
}

/// What the front-end is. `None` while it starts or fails: then the label stays, and the pod's readiness decides.
async fn role(sidecar: &Sidecar) -> Option<&'static str> {
    let url = format!("http://{}/readyz?standbyok", sidecar.health);
    let answer = http::get(&url, REQUEST_TIMEOUT).await.ok()?;
    match answer.body.lines().next()? {
        STANDBY => Some(STANDBY),
        // At once, while oned starts: its former address leads to a front-end that has ended.
        "ready" | "taking over" => Some(ACTIVE),
        _ => None,
    }
}

/// A front-end that was cut off can still seem ready when its network returns, and would take the label from its successor. False if the
/// status does not tell.
async fn has_lost_lease(sidecar: &Sidecar) -> bool {
    let answer = http::get(&format!("http://{}/status", sidecar.health), REQUEST_TIMEOUT).await;
    let status = answer
        .ok()
        .and_then(|answer| serde_json::from_str::<Value>(&answer.body).ok());
    status.is_some_and(|status| status.get("role") == Some(&json!(Role::Unavailable)))
}

/// False if the Kubernetes API does not tell, and if the pod with this name is no longer the one with the first `uid`.
async fn has_other_label(pods: &Api<Pod>, name: &str, uid: &mut Option<String>, role: Option<&str>) -> bool {
    let Ok(Ok(pod)) = timeout(REQUEST_TIMEOUT, pods.get_metadata(name)).await else {
        return false;
    };
    let found = pod.uid().unwrap_or_default();
    *uid.get_or_insert_with(|| found.clone()) == found && pod.labels().get(LABEL).map(String::as_str) != role
}

async fn apply(sidecar: &Sidecar, pods: &Api<Pod>, role: &str) -> Result<(), BoxError> {
    set(pods, &sidecar.pod, role).await?;
    if role == ACTIVE {
        for other in sidecar.all.iter().filter(|name| **name != sidecar.pod) {
            set(pods, other, STANDBY).await?;
        }
    }
    Ok(())
}

/// Labels a pod, if it exists.
async fn set(pods: &Api<Pod>, name: &str, role: &str) -> Result<(), BoxError> {
    let patch = Patch::Merge(json!({"metadata": {"labels": {LABEL: role}}}));
    let parameters = PatchParams::default();
    match timeout(REQUEST_TIMEOUT, pods.patch_metadata(name, &parameters, &patch)).await {
        Ok(Ok(_)) => Ok(()),
        Ok(Err(kube::Error::Api(status))) if status.code == 404 => Ok(()),
        Ok(Err(error)) => {
            let message = format!("cannot label pod {name} as {role}: {}", with_causes(&error));
            Err(explained(message, error))
        }
        Err(_) => fail(format!(
            "cannot label pod {name} as {role}: the Kubernetes API does not answer"
        )),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use axum::Router;
    use tokio::net::TcpListener;

    use super::*;
    use crate::api_server::{ApiServer, NAMESPACE, config};

    /// The pod that becomes active takes the label from one that is lost, also if the Kubernetes API fails at first.
    #[tokio::test]
    async fn the_label_follows_the_front_end() {
        let state = Arc::new(Mutex::new("standby\n"));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let health_address = listener.local_addr().unwrap();
        let answer = Arc::clone(&state);
        // While the lease is lost, each look at the status is counted.
        let looks = Arc::new(Mutex::new(None::<u32>));
        let counted = Arc::clone(&looks);
        let status = move || async move {
            let is_lost = counted
                .lock()
                .unwrap()
                .as_mut()
                .map(|count| *count += 1)
                .is_some();
            axum::Json(json!({"role": if is_lost { Role::Unavailable } else { Role::Active }}))
        };
        let health = Router::new()
            .route("/status", axum::routing::get(status))
            .fallback(move || async move { *answer.lock().unwrap() });
        tokio::spawn(async { axum::serve(listener, health).await });
        let server = ApiServer::start().await;
        server.put_pod("one-0");
        server.put_pod("one-1");
        let sidecar = Sidecar {
            pod: "one-1".to_owned(),
            // The last one does not exist.
            all: ["one-0", "one-1", "one-2"].map(str::to_owned).to_vec(),
            health: health_address,
        };
        let client = client::connect(config(&server.url())).unwrap();
        let pods = Api::namespaced(client, NAMESPACE);
        let labels = || ["one-0", "one-1"].map(|name| server.label(name, LABEL));
        let wait_for = async |expected: [Option<&str>; 2]| {
            let expected = expected.map(|label| label.map(str::to_owned));
            while labels() != expected {
                sleep(Duration::from_millis(10)).await;
            }
        };
        let following = async {
            wait_for([None, Some(STANDBY)]).await;
            set(&pods, "one-0", ACTIVE).await.unwrap();
            server.fail("PATCH", 503, "no leader", 2);
            *state.lock().unwrap() = "taking over\n";
            wait_for([Some(STANDBY), Some(ACTIVE)]).await;
            // The other one was active while this one's container was down, and the sidecar has not seen that.
            set(&pods, "one-0", ACTIVE).await.unwrap();
            set(&pods, "one-1", STANDBY).await.unwrap();
            wait_for([Some(STANDBY), Some(ACTIVE)]).await;
            // The other one has taken over while this one was cut off.
            *looks.lock().unwrap() = Some(0);
            set(&pods, "one-0", ACTIVE).await.unwrap();
            set(&pods, "one-1", STANDBY).await.unwrap();
            while *looks.lock().unwrap() < Some(2) {
                sleep(Duration::from_millis(10)).await;
            }
            wait_for([Some(ACTIVE), Some(STANDBY)]).await;
        };
        let label_error = watch::Sender::new(None);
        let both = async {
            tokio::select! {
                never = follow(&sidecar, &pods, &label_error, |_| ()) => match never {},
                () = following => {}
            }
        };
        timeout(Duration::from_secs(30), both).await.unwrap();
    }
}
