//! The messages are those of kube-apiserver 1.34.

use std::io::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::json;

use super::*;
use crate::api_server::ApiServer;
use crate::preflight::fixture::Fixture;

const DEFAULT_LIMIT: &str = r#"Pod "one-0" is invalid: spec.containers[0].resources.requests: Invalid value: "1Gi": must be less than or equal to memory limit of 512Mi"#;
const NO_ACCOUNT: &str = r#"pods "one-0" is forbidden: error looking up service account cloud/one: serviceaccount "one" not found"#;
const POLICY: &str = r#"pods "one-0" is forbidden: ValidatingAdmissionPolicy 'teams' with binding 'teams' denied request: no team"#;

/// A namespace without StatefulSets.
struct Site {
    server: ApiServer,
    release: Value,
    /// Changes the manifests that Helm records. Without any, there is no record.
    post_renderer: fn(&mut Vec<Value>),
}

impl Site {
    /// The API server rejects the first pods with these messages, and admits the later ones.
    async fn rejecting(messages: &[&str]) -> Self {
        let server = ApiServer::start().await;
        for message in messages {
            server.fail("POST", 403, message, 1);
        }
        let mut fixture = Fixture::new();
        fixture.pod()["serviceAccountName"] = json!("one");
        fixture.release["created"] = json!(["one"]);
        fixture.release["inventory"]["revision"] = json!(1);
        Self {
            server,
            release: fixture.release,
            post_renderer: |_| {},
        }
    }

    fn add_database(&mut self) {
        let main = json!({"name": "mariadb", "resources": {"requests": {"memory": "256Mi"}}});
        let spec = json!({"selector": {}, "template": {"spec": {"containers": [main]}}});
        self.release["database"] = json!({"kind": "StatefulSet", "metadata": {"name": "db"}, "spec": spec});
    }

    fn store_record(&self) {
        let mut manifests = vec![self.release["frontEnd"].clone(), self.release["database"].clone()];
        (self.post_renderer)(&mut manifests);
        if manifests.is_empty() {
            return;
        }
        let documents: Vec<_> = manifests.iter().map(Value::to_string).collect();
        let record = json!({"manifest": documents.join("\n---\n")});
        let mut compressed = GzEncoder::new(Vec::new(), Compression::fast());
        compressed.write_all(record.to_string().as_bytes()).unwrap();
        let text = STANDARD.encode(compressed.finish().unwrap());
        self.server
            .put_secret("sh.helm.release.v1.one.v1", &[("release", &text)], false);
    }

    /// One line or more for each finding, which begins with its kind.
    async fn findings(&self) -> String {
        self.store_record();
        let release = serde_json::from_value(self.release.clone()).unwrap();
        let upgrade = Upgrade::new(&release, &[]).unwrap();
        let main = json!({"name": "preflight", "resources": {"requests": {"memory": "32Mi"}}});
        let job = json!({"metadata": {}, "spec": {"serviceAccountName": "preflight", "containers": [main]}});
        let job = serde_json::from_value(job).unwrap();
        let findings = check(&upgrade, &job, &self.server.namespace()).await.unwrap();
        let lines = findings.into_iter().map(|finding| match finding {
            Finding::Warning(text) => format!("warning: {text}"),
            Finding::Refusal(text) => format!("refusal: {text}"),
        });
        lines.collect::<Vec<_>>().join("\n")
    }

    async fn expect(&self, kind: &str, words: &str) {
        let findings = self.findings().await;
        assert!(
            findings.starts_with(kind) && findings.contains(words),
            "no {kind} with {words:?}: {findings}"
        );
    }
}

#[tokio::test]
async fn a_default_limit_is_refused_with_its_limit_range_and_the_value() {
    let site = Site::rejecting(&[NO_ACCOUNT, DEFAULT_LIMIT]).await;
    let range = json!({"metadata": {"name": "team-defaults"}});
    site.server.write("limitranges", "team-defaults", range);
    let remedy = "The LimitRange team-defaults gives a default limit that is below the request. Set resources.limits.memory:";
    site.expect("refusal", remedy).await;
}

#[tokio::test]
async fn each_rejection_of_the_database_names_its_values() {
    for (message, words) in [
        (DEFAULT_LIMIT, "Set mariadb.resources.limits.memory:"),
        (
            "maximum memory usage per Container is 128Mi, but limit is 1Gi",
            "limits in mariadb.resources:",
        ),
        (
            "failed quota: q: must specify cpu for: mariadb; limits.memory for: mariadb",
            "Set mariadb.resources.limits.memory and mariadb.resources.requests.cpu:",
        ),
        (
            r#"violates PodSecurity "restricted:latest": privileged"#,
            "mariadb.securityContext",
        ),
        (POLICY, "mariadb.podLabels"),
    ] {
        let mut site = Site::rejecting(&[message]).await;
        site.add_database();
        site.expect("refusal", words).await;
    }
}

#[tokio::test]
async fn objects_that_come_later_refuse_nothing() {
    assert_eq!(Site::rejecting(&[NO_ACCOUNT]).await.findings().await, "");

    let mut site = Site::rejecting(&[NO_ACCOUNT, "no PriorityClass with name high was found"]).await;
    site.release["frontEnd"]["spec"]["template"]["spec"]["priorityClassName"] = json!("high");
    site.expect("warning", "until you create the PriorityClass high")
        .await;
}

#[tokio::test]
async fn a_release_that_may_change_the_pods_or_the_rules_gets_a_warning() {
    let post_renderers: [fn(&mut Vec<Value>); 3] = [
        |manifests| manifests.push(json!({"kind": "LimitRange"})),
        |manifests| {
            let main = &mut manifests[0]["spec"]["template"]["spec"]["containers"][0];
            main["resources"]["limits"] = json!({"memory": "4Gi"});
        },
        Vec::clear,
    ];
    for post_renderer in post_renderers {
        let mut site = Site::rejecting(&[DEFAULT_LIMIT]).await;
        site.post_renderer = post_renderer;
        site.expect("warning", "resources.limits.memory").await;
    }

    let mut with_extra_object = Site::rejecting(&[DEFAULT_LIMIT]).await;
    with_extra_object.release["inventory"]["rendered"] = json!(["RoleBinding/exemption"]);
    with_extra_object
        .expect("warning", "resources.limits.memory")
        .await;

    let mut below_parent = Site::rejecting(&[DEFAULT_LIMIT]).await;
    below_parent.release["created"] = Value::Null;
    below_parent.expect("warning", "resources.limits.memory").await;
}

#[tokio::test]
async fn a_rejection_that_the_dry_run_may_have_caused_is_a_warning() {
    for messages in [
        &[POLICY, POLICY][..],
        &[NO_ACCOUNT, POLICY],
        &[
            NO_ACCOUNT,
            "unable to validate against any security context constraint",
        ],
        &[r#"admission webhook "old.example.org" does not support dry run"#],
        &["status unknown for quota: q, resources: pods"],
    ] {
        let site = Site::rejecting(messages).await;
        site.expect("warning", messages.last().unwrap()).await;
    }
}

#[tokio::test]
async fn a_quota_needs_no_room_for_the_job() {
    let full = |limit| {
        format!(
            "exceeded quota: q, requested: requests.memory=1Gi, used: requests.memory=32Mi, limited: requests.memory={limit}"
        )
    };
    assert_eq!(Site::rejecting(&[&full("1Gi")]).await.findings().await, "");
    let site = Site::rejecting(&[&full("1023Mi")]).await;
    site.expect("refusal", "Raise the ResourceQuota").await;
}

#[tokio::test]
async fn a_quota_needs_room_for_both_pods_together() {
    for (hard, replicas, kind) in [
        ("1280Mi", 1, ""),
        ("1279Mi", 1, "refusal"),
        ("1280Mi", 2, "warning"),
    ] {
        let mut site = Site::rejecting(&[]).await;
        site.add_database();
        site.release["frontEnd"]["spec"]["replicas"] = json!(replicas);
        let quota = json!({
            "metadata": {"name": "q"},
            "spec": {"hard": {"requests.memory": hard, "services": "1"}},
            "status": {"used": {"requests.memory": "32Mi", "services": "2"}},
        });
        site.server.write("resourcequotas", "q", quota);
        let findings = site.findings().await;
        assert_eq!(
            findings.split(':').next(),
            Some(kind),
            "{hard} {replicas}: {findings}"
        );
    }
}

#[tokio::test]
async fn no_pod_is_tried_if_it_exists_or_is_not_wanted() {
    let orphaned = Site::rejecting(&[DEFAULT_LIMIT]).await;
    orphaned.server.put_pod("one-0");
    assert_eq!(orphaned.findings().await, "");

    let mut stopped = Site::rejecting(&[DEFAULT_LIMIT]).await;
    stopped.release["frontEnd"]["spec"]["replicas"] = json!(0);
    assert_eq!(stopped.findings().await, "");
}
