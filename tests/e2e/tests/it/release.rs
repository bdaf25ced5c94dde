//! A scenario: a release of the chart in a namespace of its own, and steps that are shown with their seconds.

use std::any::type_name;
use std::fmt::Write as _;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
pub(crate) use attributes::scenario;
use chart_tests::released;
use k8s_openapi::api::core::v1::{Event, Pod};
use kube::ResourceExt as _;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use support::container::Service;
use support::leaks::Secrets;
use support::opennebula::{Value as Argument, call_at};
use support::python;
use tempfile::TempDir;

use crate::cluster::{Cluster, READY_TIMEOUT, until};
use crate::expect::expect_failure;
use crate::helm::Helm;
use crate::needs::Need;
use crate::pod::{describe, expect_ready, is_ready, restarts};
use crate::pyone;

pub(crate) const FRONT_END: &str = "opennebula-0";
pub(crate) const CONTAINER: &str = "opennebula";
pub(crate) const HEALTH_PORT: u16 = 8080;
const API_PORT: u16 = 2633;
/// Where the cluster's ingress controller listens on the nodes.
const INGRESS_NODE_PORT: u16 = 30080;
/// The Secret that the chart's Job creates, and the key with oneadmin's password.
pub(crate) const PASSWORD: (&str, &str) = ("opennebula", "oneadmin-password");
/// The driver of hosts and VMs that do not exist, and the name of the host and of the VM.
pub(crate) const DUMMY: &str = "dummy";

/// A host and a VM, which must outlive what happens to the release.
#[derive(Debug, Deserialize)]
struct Vm {
    host: i64,
    vm: i64,
    placed_on: String,
}

pub(crate) struct Release {
    pub(crate) cluster: Cluster,
    pub(crate) helm: Helm,
    pub(crate) ingress: SocketAddr,
    /// Every value that a Secret has had.
    pub(crate) secrets: Secrets,
    /// The values of the user, which grow with each upgrade.
    pub(crate) values: Value,
    python: PathBuf,
    vm: Option<Vm>,
    /// Has the chart as it would be released.
    _charts: TempDir,
}

/// A pod, and the process of its oned.
pub(crate) struct Running {
    pub(crate) pod: Pod,
    pub(crate) oned: Service,
}

/// Runs a scenario in a new namespace. At the end the release is uninstalled, and nothing may be left. `test` is the calling test
/// function, which names the namespace.
pub(crate) fn scenario<T: Copy>(_test: T, body: impl FnOnce(&mut Release) -> Result<()>) -> Result<()> {
    let name = type_name::<T>()
        .rsplit("::")
        .next()
        .unwrap_or_default()
        .replace('_', "-");
    in_namespace(&format!("e2e-{name}"), body)
}

fn in_namespace(namespace: &str, body: impl FnOnce(&mut Release) -> Result<()>) -> Result<()> {
    let mut release = Release::new(namespace)?;
    release.step("create the namespace", |release| {
        release.cluster.create_namespace()
    })?;
    let result = body(&mut release).map_err(|error| {
        release.learn_secrets();
        release.secrets.failure(&release.diagnosis(), &error)
    });
    if result.is_err() && std::env::var_os("TEST_KEEP_FILES").is_some() {
        return result;
    }
    let cleaned = release.step("uninstall and delete the namespace", |release| {
        release.helm.uninstall()?;
        release.cluster.delete_namespace()
    });
    result.and(cleaned)
}

fn variable(name: &str) -> Option<PathBuf> {
    std::env::var_os(name).map(PathBuf::from)
}

impl Release {
    fn new(namespace: &str) -> Result<Self> {
        let kubeconfig = variable("TEST_CLUSTER").context("TEST_CLUSTER is not set")?;
        let cluster = Cluster::connect(&kubeconfig, namespace)?;
        let ingress = match std::env::var("TEST_INGRESS") {
            Ok(address) => address
                .parse()
                .with_context(|| format!("TEST_INGRESS={address}"))?,
            Err(_) => cluster.node(INGRESS_NODE_PORT)?,
        };
        let cache = python::cache(env!("CARGO_TARGET_TMPDIR"));
        let charts = tempfile::tempdir()?;
        let chart = charts.path().join("opennebula");
        released::copy_chart(&chart).context("cannot copy the chart")?;
        Ok(Self {
            helm: Helm {
                program: variable("TEST_HELM").unwrap_or_else(|| "helm".into()),
                kubeconfig,
                namespace: namespace.to_owned(),
                chart,
            },
            cluster,
            ingress,
            secrets: Secrets::default(),
            values: json!({}),
            python: pyone::prepare(&cache.join("pyone"))?,
            vm: None,
            _charts: charts,
        })
    }

    /// Gives `body` this release and a second one, whose namespace has a suffix and is removed afterwards.
    pub(crate) fn beside(
        &mut self,
        suffix: &str,
        body: impl FnOnce(&mut Self, &mut Self) -> Result<()>,
    ) -> Result<()> {
        let namespace = format!("{}-{suffix}", self.cluster.namespace);
        in_namespace(&namespace, |second| body(self, second))
    }

    /// Runs a step, and shows how long it took.
    pub(crate) fn step(&mut self, name: &str, step: impl FnOnce(&mut Self) -> Result<()>) -> Result<()> {
        let start = Instant::now();
        let result = step(self).with_context(|| name.to_owned());
        let outcome = if result.is_ok() { "passed" } else { "FAILED" };
        let seconds = start.elapsed().as_secs_f64();
        println!("{}: {name}: {outcome} in {seconds:.1} s", self.cluster.namespace);
        // The events and logs that follow a failure are long, and logs of CI are cut.
        if let Err(error) = &result {
            println!("  {:.500}", self.secrets.redact(&error.root_cause().to_string()));
        }
        result
    }

    /// The same for a step that is left out where the cluster does not have what it needs.
    pub(crate) fn step_with(
        &mut self,
        need: Need,
        name: &str,
        step: impl FnOnce(&mut Self) -> Result<()>,
    ) -> Result<()> {
        if need.is_met(&self.cluster)? {
            return self.step(name, step);
        }
        println!("skipped: {}: {name}: {need:?} is missing", self.cluster.namespace);
        Ok(())
    }

    /// `helm install` with these values.
    pub(crate) fn install(&mut self, values: &Value) -> Result<()> {
        merge(&mut self.values, values);
        self.helm.install(&self.values)?;
        self.wait_ready()?;
        self.learn_secrets();
        Ok(())
    }

    /// `helm install` with these values and the dummy drivers; creates a host and a VM.
    pub(crate) fn install_with_vm(&mut self, values: &Value) -> Result<()> {
        merge(&mut self.values, &vm_values());
        self.install(values)?;
        self.create_vm()
    }

    /// `helm upgrade` with more values, without waiting for its effect.
    pub(crate) fn upgrade(&mut self, changes: &Value) -> Result<()> {
        merge(&mut self.values, changes);
        self.helm.upgrade(&self.values)
    }

    /// `helm upgrade` with more values must fail with an error that has all of these words. The values stay as they were.
    pub(crate) fn refuses(&self, changes: &Value, words: &[&str]) -> Result<()> {
        expect_failure(self.helm.upgrade(&self.values_with(changes)), words)
    }

    /// Leaves a top-level value out of the following upgrades.
    pub(crate) fn forget(&mut self, name: &str) {
        if let Some(values) = self.values.as_object_mut() {
            values.remove(name);
        }
    }

    /// `helm upgrade` with more values; returns all that Helm prints.
    pub(crate) fn upgrade_output(&mut self, changes: &Value) -> Result<String> {
        merge(&mut self.values, changes);
        let helm = self.helm.try_upgrade(&self.values, &[])?;
        helm.expect_exit(0, &[])?;
        Ok(helm.text())
    }

    /// The user's values with these changes.
    pub(crate) fn values_with(&self, changes: &Value) -> Value {
        let mut values = self.values.clone();
        merge(&mut values, changes);
        values
    }

    /// Waits until all pods are ready, and one of several front-ends is active. One that takes over is ready for Kubernetes before its API
    /// answers.
    pub(crate) fn wait_ready(&self) -> Result<()> {
        self.cluster.wait_ready()?;
        until("an active front-end", Duration::from_mins(2), || {
            self.health("/readyz").map(drop)
        })
    }

    /// The name of the front-end's pod; of several, of the one that the Services select.
    pub(crate) fn active(&self) -> Result<String> {
        if self.values["replicas"]
            .as_u64()
            .is_none_or(|replicas| replicas < 2)
        {
            return Ok(FRONT_END.to_owned());
        }
        let mut pods = self.cluster.list::<Pod>()?;
        pods.retain(|pod| {
            pod.labels()
                .get("opennebula-role")
                .is_some_and(|role| role == "active")
        });
        match &pods[..] {
            [active] => Ok(active.name_any()),
            pods => bail!("{} pods are active", pods.len()),
        }
    }

    /// Does something that replaces the front-end's pod. The new one must become ready without a restart.
    pub(crate) fn replace_pod(&mut self, change: impl FnOnce(&mut Self) -> Result<()>) -> Result<()> {
        let old = self.front_end()?.metadata.uid;
        change(self)?;
        let pod = until("a ready pod in its place", READY_TIMEOUT, || {
            let pod = self.front_end()?;
            ensure!(pod.metadata.uid != old && is_ready(&pod), "{}", describe(&pod));
            Ok(pod)
        })?;
        ensure!(restarts(&pod) == 0, "{}", describe(&pod));
        self.cluster.wait_ready()
    }

    pub(crate) fn front_end(&self) -> Result<Pod> {
        self.cluster.get(&self.active()?)
    }

    /// The image of the front-end's container.
    pub(crate) fn image(&self) -> Result<String> {
        let containers = self.front_end()?.spec.unwrap_or_default().containers;
        let image = containers.into_iter().find_map(|container| container.image);
        image.context("the pod has no image")
    }

    /// The body of a path of the front-end's health endpoint, which must answer with 200.
    pub(crate) fn health(&self, path: &str) -> Result<String> {
        let answer = self.cluster.request(&self.active()?, HEALTH_PORT, path, &[])?;
        answer.success()
    }

    /// onepod's `/status`.
    pub(crate) fn status(&self) -> Result<Value> {
        let status = self.health("/status")?;
        serde_json::from_str(&status).with_context(|| format!("/status is {status}"))
    }

    pub(crate) fn running(&self) -> Result<Running> {
        let oned = Service::list(&self.status()?)?
            .into_iter()
            .find(|service| service.name == "oned");
        Ok(Running {
            pod: self.front_end()?,
            oned: oned.context("/status has no oned")?,
        })
    }

    /// Waits until the front-end is ready. It must be in the same container as before.
    pub(crate) fn expect_same_container(&self, before: &Pod) -> Result<()> {
        let now = until("the pod ready", Duration::from_mins(1), || {
            expect_ready(self.front_end()?)
        })?;
        ensure!(now.metadata.uid == before.metadata.uid, "the pod was replaced");
        ensure!(restarts(&now) == restarts(before), "the container was restarted");
        Ok(())
    }

    /// The same, with the same oned.
    pub(crate) fn expect_same_oned(&self, before: &Running) -> Result<()> {
        self.expect_same_container(&before.pod)?;
        ensure!(self.running()?.oned.pid == before.oned.pid, "oned was restarted");
        Ok(())
    }

    /// The same, and nothing is lost.
    pub(crate) fn expect_undisturbed(&self, before: &Running) -> Result<()> {
        self.expect_same_oned(before)?;
        self.check_vm()
    }

    /// Runs a program in the front-end's container; returns its output.
    pub(crate) fn exec(&self, command: &[&str]) -> Result<String> {
        let output = self.cluster.exec(&self.active()?, CONTAINER, command)?;
        output.success().with_context(|| command.join(" "))
    }

    /// Calls a method of the API as oneadmin.
    pub(crate) fn call(&self, method: &str, arguments: &[Argument<'_>]) -> Result<String> {
        let password = self.cluster.secret(PASSWORD.0, PASSWORD.1)?;
        self.call_as(&format!("oneadmin:{password}"), method, arguments)
    }

    /// The same as any user. `session` is `user:password`.
    pub(crate) fn call_as(&self, session: &str, method: &str, arguments: &[Argument<'_>]) -> Result<String> {
        let forward = self.cluster.forward(&self.active()?, API_PORT)?;
        call_at(forward.address, session, method, arguments)
    }

    /// Calls a verb of the pyone script as oneadmin.
    pub(crate) fn pyone<T: DeserializeOwned>(&self, verb: &[&str]) -> Result<T> {
        self.pyone_with(&self.cluster.secret(PASSWORD.0, PASSWORD.1)?, verb)
    }

    /// The same with another password.
    pub(crate) fn pyone_with<T: DeserializeOwned>(&self, password: &str, verb: &[&str]) -> Result<T> {
        let forward = self.cluster.forward(&self.active()?, API_PORT)?;
        self.pyone_at(forward.address, password, verb)
    }

    /// The same at an address outside of the cluster.
    pub(crate) fn pyone_at<T: DeserializeOwned>(
        &self,
        api: SocketAddr,
        password: &str,
        verb: &[&str],
    ) -> Result<T> {
        self.pyone_as(api, &format!("oneadmin:{password}"), verb)
    }

    /// The same as any user. `session` is `user:password`.
    pub(crate) fn pyone_as<T: DeserializeOwned>(
        &self,
        api: SocketAddr,
        session: &str,
        verb: &[&str],
    ) -> Result<T> {
        pyone::call(&self.python, api, session, verb)
    }

    /// Runs statements as root of the chart's MariaDB.
    pub(crate) fn sql(&self, statements: &str) -> Result<String> {
        let script =
            r#"mariadb --user=root --password="$(cat /run/secrets/mariadb/root-password)" --execute="$0""#;
        let command = ["sh", "-c", script, statements];
        self.cluster
            .exec("opennebula-mariadb-0", "mariadb", &command)?
            .success()
    }

    /// The password in the Secret must be oneadmin's.
    pub(crate) fn login(&self) -> Result<()> {
        expect_oneadmin(&self.pyone(&["login"])?)
    }

    /// Creates a host and a VM, which the scheduler must place and start.
    pub(crate) fn create_vm(&mut self) -> Result<()> {
        let created: Vm = self.pyone(&["create", "--name", DUMMY])?;
        ensure!(
            created.placed_on == DUMMY,
            "the VM is on the host {}",
            created.placed_on
        );
        self.vm = Some(created);
        Ok(())
    }

    /// Host and VM must still exist, and the VM must be active.
    pub(crate) fn check_vm(&self) -> Result<()> {
        let Vm { host, vm, .. } = self.vm.as_ref().context("no VM was created")?;
        let host = host.to_string();
        let vm = vm.to_string();
        self.pyone::<Value>(&["known", "--name", DUMMY, "--host", &host, "--vm", &vm])
            .map(drop)
    }

    /// An attribute of the configuration that oned runs with.
    pub(crate) fn config(&self, attribute: &str) -> Result<String> {
        let answer: Value = self.pyone(&["config", "--attribute", attribute])?;
        Ok(answer["value"].as_str().context("no value")?.to_owned())
    }

    /// The drivers of hypervisors that oned runs with.
    pub(crate) fn hypervisors(&self) -> Result<Vec<String>> {
        let answer: Value = self.pyone(&["hypervisors"])?;
        Ok(serde_json::from_value(answer["names"].clone())?)
    }

    /// Adds the values of the Secrets as they are now to those that must not be readable.
    pub(crate) fn learn_secrets(&mut self) {
        for secret in self.cluster.secrets().unwrap_or_default() {
            for (key, value) in secret.data.iter().flatten() {
                self.secrets.add(
                    &format!("{}/{key}", secret.name_any()),
                    &String::from_utf8_lossy(&value.0),
                );
            }
        }
    }

    /// Pods, events, logs, and onepod's own report.
    fn diagnosis(&self) -> String {
        let mut text = String::new();
        let pods = self.cluster.list::<Pod>().unwrap_or_default();
        for pod in &pods {
            let _ = writeln!(text, "{}", describe(pod));
        }
        let mut events = self.cluster.list::<Event>().unwrap_or_default();
        events.sort_by_key(|event| event.metadata.creation_timestamp.as_ref().map(|time| time.0));
        for event in events.iter().rev().take(25).rev() {
            let object = &event.involved_object;
            let message = event.message.as_deref().unwrap_or_default();
            let _ = writeln!(
                text,
                "event: {}: {message}",
                object.name.as_deref().unwrap_or_default()
            );
        }
        for path in ["/readyz", "/status"] {
            if let Ok(answer) = self.cluster.request(FRONT_END, HEALTH_PORT, path, &[]) {
                let _ = writeln!(text, "{path}: {} {}", answer.status, answer.body);
            }
        }
        text + &self
            .secrets
            .redacted_tails(pods.iter().flat_map(|pod| self.cluster.logs(pod)))
    }
}

pub(crate) fn expect_oneadmin(login: &Value) -> Result<()> {
    ensure!(login["id"] == 0, "wrong id: logged in as {login}");
    ensure!(login["name"] == "oneadmin", "wrong name: logged in as {login}");
    Ok(())
}

/// The values of a release with a VM. Its small requests leave room for trials on a node that several scenarios share.
pub(crate) fn vm_values() -> Value {
    let resources = json!({"requests": {"cpu": "50m"}});
    json!({"config": dummy_drivers()["config"], "resources": resources, "mariadb": {"resources": resources}})
}

/// OpenNebula has them as comments in oned.conf and monitord.conf; these are the attributes of 7.0.2.
pub(crate) fn dummy_drivers() -> Value {
    json!({"config": {
        "oned": {"VM_MAD[NAME=dummy]": {
            "SUNSTONE_NAME": "Testing",
            "EXECUTABLE": "one_vmm_dummy",
            "TYPE": "xml",
        }},
        "monitord": {"IM_MAD[NAME=dummy]": {
            "SUNSTONE_NAME": "Dummy",
            "EXECUTABLE": "one_im_sh",
            "ARGUMENTS": "-r 3 -t 15 -w 90 dummy",
            "THREADS": 0,
        }},
    }})
}

/// Maps are merged and everything else is replaced, as Helm does.
pub(crate) fn merge(values: &mut Value, changes: &Value) {
    match (values, changes) {
        (Value::Object(values), Value::Object(changes)) => {
            for (name, change) in changes {
                merge(values.entry(name.as_str()).or_insert(Value::Null), change);
            }
        }
        (values, changes) => values.clone_from(changes),
    }
}

#[test]
fn values_are_merged_as_by_helm() {
    let mut values = json!({"config": {"oned": {"A": 1, "B": 2}}, "extraEnv": [1, 2]});
    merge(
        &mut values,
        &json!({"config": {"oned": {"B": 3}, "monitord": {"C": 4}}, "extraEnv": []}),
    );
    assert_eq!(
        values,
        json!({"config": {"oned": {"A": 1, "B": 3}, "monitord": {"C": 4}}, "extraEnv": []})
    );
}
