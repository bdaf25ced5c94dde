//! `onepod route`: tells Kubernetes which of several front-ends is active, by a label of their pods that the Services select. A sidecar of
//! the chart runs it, so that oned and its hooks have no access to the Kubernetes API.
//!
//! The pod that becomes active also takes the label from the others: a dead node cannot do it. Who is active was decided before, in the
//! database; without the Kubernetes API only the label waits.

use std::convert::Infallible;
use std::process::ExitCode;
use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::{Api, Patch, PatchParams};
use onepod_os::http;
use onepod_os::process::signals::StopRequests;
use onepod_settings::table::LISTEN_ADDRESS;
use serde_json::json;
use tokio::time::{sleep, timeout};

use super::{CommandResult, print, print_error, probe};
use crate::kubernetes;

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

/// Arguments of `onepod route`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Name of this pod
    #[arg(long, value_name = "NAME", env = "HOSTNAME", hide_env_values = true)]
    pod: String,
    /// Names of the pods of all front-ends
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    all: Vec<String>,
    /// Health address of this pod
    #[arg(long, value_name = "ADDRESS:PORT", default_value = LISTEN_ADDRESS)]
    listen: std::net::SocketAddr,
}

pub(crate) async fn run(args: Args) -> CommandResult {
    // PID 1 of a container only receives signals that it handles.
    let mut stop = StopRequests::listen().map_err(|error| format!("cannot handle signals: {error}"))?;
    let config = kubernetes::configuration().await?;
    let namespace = config.default_namespace.clone();
    let pods = Api::namespaced(kubernetes::client(config)?, &namespace);
    tokio::select! {
        never = follow(&args, &pods) => match never {},
        () = stop.next() => Ok(ExitCode::SUCCESS),
    }
}

/// Keeps the label as the front-end's state.
async fn follow(args: &Args, pods: &Api<Pod>) -> Infallible {
    let (mut applied, mut reported) = (None, String::new());
    let mut unchanged = 0;
    loop {
        let role = role(args).await;
        unchanged = if role.is_some() && role == applied {
            unchanged + 1
        } else {
            0
        };
        if unchanged == ANSWERS_PER_RESYNC {
            unchanged = 0;
            if has_other_label(pods, &args.pod, applied).await {
                // The role may have changed during that request.
                applied = None;
                continue;
            }
        }
        if let Some(role) = role
            && applied != Some(role)
        {
            match apply(args, pods, role).await {
                Ok(()) => {
                    print(&format!("this front-end is {role}\n"));
                    applied = Some(role);
                    reported.clear();
                }
                Err(error) if error != reported => {
                    print_error(&format!("{error}; trying again"));
                    reported = error;
                }
                Err(_) => {}
            }
        }
        sleep(INTERVAL).await;
    }
}

/// What the front-end is. `None` while it starts or fails: then the label stays, and the pod's readiness decides.
async fn role(args: &Args) -> Option<&'static str> {
    let url = probe::url(args.listen, "/readyz?standbyok");
    let answer = http::get(&url, REQUEST_TIMEOUT).await.ok()?;
    match (answer.status, answer.body.trim()) {
        (200, STANDBY) => Some(STANDBY),
        // At once, while oned starts: its former address leads to a front-end that has ended.
        (200, "ready" | "taking over") => Some(ACTIVE),
        _ => None,
    }
}

/// False if the Kubernetes API does not tell.
async fn has_other_label(pods: &Api<Pod>, name: &str, role: Option<&str>) -> bool {
    let pod = timeout(REQUEST_TIMEOUT, pods.get_metadata(name)).await;
    matches!(pod, Ok(Ok(pod)) if pod.labels().get(LABEL).map(String::as_str) != role)
}

async fn apply(args: &Args, pods: &Api<Pod>, role: &str) -> Result<(), String> {
    set(pods, &args.pod, role).await?;
    if role == ACTIVE {
        for other in args.all.iter().filter(|name| **name != args.pod) {
            set(pods, other, STANDBY).await?;
        }
    }
    Ok(())
}

/// Labels a pod, if it exists.
async fn set(pods: &Api<Pod>, name: &str, role: &str) -> Result<(), String> {
    let patch = Patch::Merge(json!({"metadata": {"labels": {LABEL: role}}}));
    let parameters = PatchParams::default();
    match timeout(REQUEST_TIMEOUT, pods.patch_metadata(name, &parameters, &patch)).await {
        Ok(Ok(_)) => Ok(()),
        Ok(Err(kube::Error::Api(status))) if status.code == 404 => Ok(()),
        Ok(Err(error)) => Err(format!(
            "cannot label pod {name} as {role}: {}",
            kubernetes::chain(&error)
        )),
        Err(_) => Err(format!(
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
    use crate::kubernetes::api_server::{ApiServer, NAMESPACE, config};

    /// The pod that becomes active takes the label from one that is lost, also if the Kubernetes API fails at first.
    #[tokio::test]
    async fn the_label_follows_the_front_end() {
        let state = Arc::new(Mutex::new("standby\n"));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let listen = listener.local_addr().unwrap();
        let answer = Arc::clone(&state);
        let health = Router::new().fallback(move || async move { *answer.lock().unwrap() });
        tokio::spawn(async { axum::serve(listener, health).await });
        let server = ApiServer::start().await;
        server.put_pod("one-0");
        server.put_pod("one-1");
        let args = Args {
            pod: "one-1".to_owned(),
            // The last one does not exist.
            all: ["one-0", "one-1", "one-2"].map(str::to_owned).to_vec(),
            listen,
        };
        let client = kubernetes::client(config(&server.url())).unwrap();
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
        };
        let both = async {
            tokio::select! {
                never = follow(&args, &pods) => match never {},
                () = following => {}
            }
        };
        timeout(Duration::from_secs(30), both).await.unwrap();
    }
}
