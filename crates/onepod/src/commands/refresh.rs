//! `onepod refresh`: the chart's Job that brings a changed declaration into the running pods.

use std::process::ExitCode;

use onepod_kubernetes::namespace::Namespace;
use onepod_os::error::Explain as _;

use super::CommandResult;

pub(crate) async fn run(pods: &[String]) -> CommandResult {
    let namespace = Namespace::own()
        .await
        .explain(|error| format!("cannot use the Kubernetes API: {error}"))?;
    for pod in pods {
        let refreshed = namespace.refresh_volumes(pod).await;
        refreshed.explain(|error| format!("cannot annotate the pod {pod}: {error}"))?;
    }
    Ok(ExitCode::SUCCESS)
}
