//! Warns of the releases of Kubernetes whose StatefulSet controller can defeat an upgrade.

use super::Finding;
use super::upgrade::Upgrade;
use super::workload::Component;
use crate::namespace::Namespace;

const FIRST_CORRECTED_PATCH: u32 = 4;

/// The first release whose controller deletes an outdated pod as soon as that is not ready.
const EAGER_MINOR: u32 = 37;

/// A version that cannot be read gives no warning.
pub(super) async fn check(upgrade: &Upgrade<'_>, namespace: &Namespace) -> Option<Finding> {
    let version = namespace.server_version().await.ok()?;
    // Vendors append their own text, as in v1.35.2+k3s1 and v1.35.2-eks-0a1b2c3.
    let mut numbers = version.strip_prefix("v1.")?.split(|c: char| !c.is_ascii_digit());
    let (minor, patch) = (numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?);
    match minor {
        35 => of_stuck_updates(&version, patch),
        EAGER_MINOR.. => of_busy_clouds(&version, upgrade),
        _ => None,
    }
}

/// A front-end whose stop waits for operations is not ready, so that clients start no new ones.
fn of_busy_clouds(version: &str, upgrade: &Upgrade<'_>) -> Option<Finding> {
    let (installed, new) = upgrade.both(Component::FrontEnd)?;
    let has_canary = upgrade.replaces(Component::FrontEnd) && installed.replicas().min(new.replicas()) > 1;
    has_canary.then(|| {
        Finding::Warning(format!(
            "if OpenNebula has no moment without operations for two minutes, Kubernetes {version} deletes the last working pod before \
             the new revision has served. Upgrade such a cloud at a quiet time, or run `kubectl opennebula quiesce` first."
        ))
    })
}

/// 1.35.0 to 1.35.3 turn on the feature gate `MaxUnavailableStatefulSet`, which stops the update of a StatefulSet while any of its pods is
/// not ready (kubernetes/kubernetes issue 137409). The warning does not depend on the pods, because they can fail after the preflight.
fn of_stuck_updates(version: &str, patch: u32) -> Option<Finding> {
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
    use crate::preflight::fixture::Fixture;

    async fn check_with(fixture: &Fixture, server: &ApiServer) -> Option<Finding> {
        let release = serde_json::from_value(fixture.release.clone()).unwrap();
        let upgrade = Upgrade::among(&release, std::slice::from_ref(&fixture.installed)).unwrap();
        check(&upgrade, &server.namespace()).await
    }

    #[tokio::test]
    async fn from_1_37_on_a_canary_gets_the_remedy_for_busy_clouds() {
        let server = ApiServer::start().await;
        for (version, replicas, image, warns) in [
            ("v1.37.0", 2, "one:8", true),
            ("v1.38.2-gke.1", 2, "one:8", true),
            ("v1.36.9", 2, "one:8", false),
            ("v1.37.0", 1, "one:8", false),
            ("v1.37.0", 2, "one:7", false),
        ] {
            server.put_version(version);
            let mut fixture = Fixture::new();
            fixture.installed["spec"]["replicas"] = replicas.into();
            fixture.release["frontEnd"]["spec"]["replicas"] = replicas.into();
            fixture.pod()["containers"][0]["image"] = image.into();
            let finding = check_with(&fixture, &server).await;
            let has_remedy = matches!(&finding, Some(Finding::Warning(text)) if text.contains("quiesce"));
            assert_eq!(has_remedy, warns, "{version}, {replicas}, {image}: {finding:?}");
        }
    }

    #[tokio::test]
    async fn only_the_first_four_releases_of_1_35_get_the_remedy() {
        let server = ApiServer::start().await;
        assert_eq!(check_with(&Fixture::new(), &server).await, None);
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
            let finding = check_with(&Fixture::new(), &server).await;
            let has_remedy = matches!(&finding, Some(Finding::Warning(text)) if text.contains("delete the pod that is not ready"));
            assert_eq!(has_remedy, warns, "{version}: {finding:?}");
        }
    }
}
