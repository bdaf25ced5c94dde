//! Warns of the releases of Kubernetes on which an upgrade cannot repair a pod.
//!
//! 1.35.0 to 1.35.3 turn on the feature gate `MaxUnavailableStatefulSet`, which stops the update of a StatefulSet while any of its pods is
//! not ready (kubernetes/kubernetes issue 137409). The warning does not depend on the pods, because they can fail after the preflight.

use super::Finding;
use crate::namespace::Namespace;

const FIRST_CORRECTED_PATCH: u32 = 4;

/// A version that cannot be read gives no warning.
pub(super) async fn check(namespace: &Namespace) -> Option<Finding> {
    let version = namespace.server_version().await.ok()?;
    // Vendors append their own text, as in v1.35.2+k3s1 and v1.35.2-eks-0a1b2c3.
    let rest = version.strip_prefix("v1.35.")?;
    let patch: u32 = rest.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()?;
    (patch < FIRST_CORRECTED_PATCH).then(|| {
        Finding::Warning(format!(
            "Kubernetes {version} never replaces a StatefulSet's pod that is not ready, such as one that has failed or is in maintenance \
             mode. After an upgrade or a rollback has been applied, delete the pod that is not ready with `kubectl delete pod`. \
             Kubernetes 1.35.{FIRST_CORRECTED_PATCH} corrects this."
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api_server::ApiServer;

    #[tokio::test]
    async fn only_the_first_four_releases_of_1_35_get_the_remedy() {
        let server = ApiServer::start().await;
        assert_eq!(check(&server.namespace()).await, None);
        for (version, warns) in [
            ("v1.35.0", true),
            ("v1.35.3", true),
            ("v1.35.1+k3s1", true),
            ("v1.35.2-eks-0a1b2c3", true),
            ("v1.35.3-gke.1200000", true),
            ("v1.35.4+rke2r1", false),
            ("v1.35.12", false),
            ("v1.34.3", false),
            ("v1.36.0", false),
        ] {
            server.put_version(version);
            let finding = check(&server.namespace()).await;
            let has_remedy = matches!(&finding, Some(Finding::Warning(text)) if text.contains("delete the pod that is not ready"));
            assert_eq!(has_remedy, warns, "{version}: {finding:?}");
        }
    }
}
