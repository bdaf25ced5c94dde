//! Keeps simulated and real `OpenNebula` apart, because neither can open the other's database. The chart itself refuses an older release.

use anyhow::{Result, bail};
use serde_json::Value;

use crate::devcluster::Kubectl;
use crate::images::Origin;

/// On the front-end's claim, which lives as long as the data, also after `helm uninstall`.
const ANNOTATION: &str = "opennebula-kubernetes/packages";
const SIMULATED: &str = "simulated";
const REAL: &str = "real";

/// The value of the chart that records the kind of packages.
pub(super) fn value(origin: &Origin) -> String {
    format!("persistence.annotations.{ANNOTATION}={}", kind(origin))
}

fn kind(origin: &Origin) -> &'static str {
    match origin {
        Origin::Simulated => SIMULATED,
        Origin::Repository(_) => REAL,
    }
}

/// The kind of packages that have written the cluster's data, if it has any.
pub(super) fn installed(kubectl: &Kubectl) -> Result<Option<String>> {
    let selector = format!("--selector=app.kubernetes.io/instance={}", super::RELEASE);
    let claims = kubectl.call(["get", "pvc", &selector, "--output=json", "--request-timeout=20s"]);
    let claims: Value = serde_json::from_str(&claims.read()?)?;
    let mut claims = claims["items"].as_array().into_iter().flatten();
    let recorded = claims.find_map(|claim| claim["metadata"]["annotations"][ANNOTATION].as_str());
    // Earlier releases of `make up` have recorded nothing.
    let ask_pod = || {
        let script = format!("test -e /usr/lib/onesim && echo {SIMULATED} || echo {REAL}");
        let pod = format!("{}-0", super::RELEASE);
        kubectl
            .call(["exec", &pod, "--", "sh", "-c", &script])
            .read()
            .ok()
    };
    Ok(recorded.map(str::to_owned).or_else(ask_pod))
}

pub(super) fn require_same(installed: &str, origin: &Origin) -> Result<()> {
    if installed == kind(origin) {
        return Ok(());
    }
    match origin {
        Origin::Repository(repository) => bail!(
            "this cluster has the data of a simulated OpenNebula, which the real one from {} cannot open. OpenNebula was left as it is.\n\
             To delete the simulated cloud and start a real one, run `make down`, and then this command again.",
            repository.address
        ),
        Origin::Simulated => bail!(
            "this cluster has the data of a real OpenNebula, but ONE_REPOSITORY is not set and the vendor's packages cannot be reached. \
             OpenNebula was left as it is.\n\
             Set ONE_REPOSITORY, or try again when the network is back. To delete the cloud and start a simulated one, run `make down` first."
        ),
    }
}

#[cfg(test)]
mod tests {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;
    use crate::apt_repository::Repository;
    use crate::files;

    /// Asks a cluster whose kubectl lists these claims, and does this for `exec`.
    fn check(claims: &str, exec: &str, origin: &Origin) -> Result<()> {
        let root = tempfile::tempdir()?;
        let script = root.path().join("cluster/cluster");
        let text =
            format!("#!/bin/sh\ncase $2 in get) echo '{{\"items\": [{claims}]}}' ;; *) {exec} ;; esac\n");
        files::write(&script, text)?;
        fs::set_permissions(script, Permissions::from_mode(0o755))?;
        let found = installed(&Kubectl::OfCheckout(root.path().to_owned()))?;
        found.map_or(Ok(()), |found| require_same(&found, origin))
    }

    #[test]
    fn data_opens_only_with_its_own_kind_of_packages() {
        let real = Origin::Repository(Repository {
            address: "file:///mirror".to_owned(),
            key: String::new(),
        });
        for (own, other, words) in [
            (&Origin::Simulated, &real, "from file:///mirror cannot open"),
            (&real, &Origin::Simulated, "Set ONE_REPOSITORY"),
        ] {
            let recorded = format!(
                r#"{{}}, {{"metadata": {{"annotations": {{"{ANNOTATION}": "{}"}}}}}}"#,
                kind(own)
            );
            let answer = format!("echo {}", kind(own));
            for (claims, exec) in [(recorded.as_str(), "exit 1"), ("{}", &answer)] {
                check(claims, exec, own).unwrap();
                let error = check(claims, exec, other).unwrap_err().to_string();
                assert!(error.contains(words), "{error}");
                assert!(error.contains("`make down`"), "{error}");
            }
            check("", "exit 1", own).unwrap();
        }
    }
}
