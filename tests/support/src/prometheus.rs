//! A real Prometheus that scrapes the front-end as the chart's `ServiceMonitor` says, but every second.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::http::{self, Answer};
use crate::process::Running;
use crate::wait::{GiveUp, until};

/// The target labels of the front-end's pod.
pub const NAMESPACE: &str = "default";
/// The name of the front-end's pod.
pub const POD: &str = "opennebula-0";

const API: ([u8; 4], u16) = ([127, 0, 0, 1], 9090);
const START_TIMEOUT: Duration = Duration::from_secs(30);

/// The server while it runs.
#[derive(Debug)]
pub struct Prometheus {
    _server: Running,
}

impl Prometheus {
    /// Starts a server with its files in an empty folder. It scrapes these paths of the address, and evaluates the rules in the files.
    pub fn start(dir: &Path, target: SocketAddr, paths: &[&str], rules: &[PathBuf]) -> Result<Self> {
        fs::create_dir_all(dir)?;
        // The operator adds the label `service`, and the chart's monitors drop it.
        let labels = json!({"namespace": NAMESPACE, "pod": POD, "service": "opennebula-metrics"});
        let jobs = paths.iter().enumerate().map(|(number, path)| {
            json!({
                "job_name": format!("opennebula/{number}"),
                "metrics_path": path,
                "static_configs": [{"targets": [target.to_string()], "labels": labels}],
                "relabel_configs": [{"action": "labeldrop", "regex": "service"}],
            })
        });
        let config = json!({
            "global": {"scrape_interval": "1s", "scrape_timeout": "1s", "evaluation_interval": "1s"},
            "rule_files": rules,
            "scrape_configs": jobs.collect::<Vec<_>>(),
        });
        // JSON is YAML.
        let file = dir.join("prometheus.yml");
        fs::write(&file, config.to_string())?;
        let log_file = dir.join("log");
        let mut command = Command::new("prometheus");
        command
            .arg(format!("--config.file={}", file.display()))
            .arg(format!("--storage.tsdb.path={}", dir.join("data").display()))
            .arg(format!("--web.listen-address={}", SocketAddr::from(API)));
        let mut server = Running::start_logged(&mut command, &log_file).context(
            "the test needs a real Prometheus: apt-get install --no-install-recommends prometheus",
        )?;
        until("Prometheus", START_TIMEOUT, || {
            if server.exit_code()?.is_some() {
                return Err(GiveUp(fs::read_to_string(&log_file)?).into());
            }
            http::get(API.into(), "/-/ready")?.success()
        })?;
        Ok(Self { _server: server })
    }

    /// The samples of an expression now.
    pub fn query(&self, expression: &str) -> Result<Vec<Value>> {
        let body = format!("query={}", encode(expression));
        let headers = [("Content-Type", "application/x-www-form-urlencoded")];
        let answer = http::send(API.into(), "POST", "/api/v1/query", &headers, &body)?;
        let data = data(&answer).with_context(|| expression.to_owned())?;
        list(&data["result"])
    }

    /// The rules of each group with their state and health.
    pub fn rule_groups(&self) -> Result<Vec<Value>> {
        let data = data(&http::get(API.into(), "/api/v1/rules")?)?;
        list(&data["groups"])
    }
}

fn data(answer: &Answer) -> Result<Value> {
    let mut body: Value = serde_json::from_str(&answer.body).with_context(|| answer.body.clone())?;
    ensure!(body["status"] == "success", "{}", body["error"]);
    Ok(body["data"].take())
}

fn list(value: &Value) -> Result<Vec<Value>> {
    value
        .as_array()
        .cloned()
        .with_context(|| format!("not a list: {value}"))
}

/// Text in a form.
fn encode(text: &str) -> String {
    text.bytes().map(|byte| format!("%{byte:02X}")).collect()
}
