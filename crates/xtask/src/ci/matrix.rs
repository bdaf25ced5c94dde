//! Which release lines are tested on which releases of Kubernetes.

use serde_json::{Value, json};

use crate::devcluster::kind::{NODES, Node};
use crate::versions::Versions;

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Kubernetes {
    /// The newest release
    Newest,
    /// The newest four releases
    All,
}

/// Every line with every release, as GitHub's `strategy.matrix`.
pub(crate) fn matrix(versions: &Versions, kubernetes: Kubernetes) -> Value {
    let nodes = match kubernetes {
        Kubernetes::Newest => &NODES[..1],
        Kubernetes::All => &NODES,
    };
    let jobs = versions.lines().flat_map(|(line, _)| {
        let job = move |node: &Node| json!({"line": line.to_string(), "kubernetes": node.release});
        nodes.iter().map(job)
    });
    json!({"include": jobs.collect::<Vec<Value>>()})
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::versions::tests::versions;

    #[test]
    fn combines_every_line_with_every_release_of_kubernetes() {
        let versions = versions(&[("7.0", "7.0.1"), ("7.2", "7.2.0")]);
        let job = |line: &str, node: usize| json!({"line": line, "kubernetes": NODES[node].release});
        let newest = matrix(&versions, Kubernetes::Newest);
        assert_eq!(newest, json!({"include": [job("7.0", 0), job("7.2", 0)]}));
        let all = matrix(&versions, Kubernetes::All);
        assert_eq!(all["include"].as_array().unwrap().len(), 2 * NODES.len());
        assert_eq!(all["include"][7], job("7.2", 3));
    }
}
