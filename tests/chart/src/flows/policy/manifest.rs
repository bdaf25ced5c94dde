//! A NetworkPolicy's manifest, validated as the API server does, and as `kubectl --validate=strict` does for the names of
//! its fields.

use ipnet::IpNet;
use serde::Deserialize;
use serde_json::Value;

use super::{Endpoint, Labels, Pod, Policy, Protocol, Rule, Target};

/// Why a manifest is not a valid NetworkPolicy.
#[derive(Debug, thiserror::Error)]
#[error("NetworkPolicy {name}: {message}")]
pub struct Error {
    name: String,
    message: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Spec {
    #[serde(default)]
    pod_selector: Selector,
    ingress: Option<Vec<Ingress>>,
    egress: Option<Vec<Egress>>,
    policy_types: Option<Vec<PolicyType>>,
}

#[derive(PartialEq, Deserialize)]
enum PolicyType {
    Ingress,
    Egress,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Ingress {
    from: Option<Vec<Peer>>,
    ports: Option<Vec<PortRange>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Egress {
    to: Option<Vec<Peer>>,
    ports: Option<Vec<PortRange>>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Peer {
    ip_block: Option<IpBlock>,
    namespace_selector: Option<Selector>,
    pod_selector: Option<Selector>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct IpBlock {
    cidr: IpNet,
    #[serde(default)]
    except: Vec<IpNet>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct PortRange {
    protocol: Option<Protocol>,
    port: Option<PortName>,
    end_port: Option<u16>,
}

#[derive(Debug, Deserialize)]
#[serde(untagged, expecting = "a port must be a name or a number up to 65535")]
enum PortName {
    Number(u16),
    Name(String),
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Selector {
    match_labels: Option<Labels>,
    match_expressions: Option<Vec<Expression>>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Expression {
    key: String,
    operator: Operator,
    #[serde(default)]
    values: Vec<String>,
}

#[derive(Debug, Clone, Copy, Deserialize)]
enum Operator {
    In,
    NotIn,
    Exists,
    DoesNotExist,
}

/// Reads one manifest of kind NetworkPolicy.
pub fn read(manifest: &Value) -> Result<Policy, Error> {
    let metadata = |field: &str| {
        manifest["metadata"][field]
            .as_str()
            .unwrap_or_default()
            .to_owned()
    };
    Spec::deserialize(&manifest["spec"])
        .map_err(|error| error.to_string())
        .and_then(|spec| spec.resolve(metadata("namespace")))
        .map_err(|message| Error {
            name: metadata("name"),
            message,
        })
}

impl Spec {
    fn resolve(self, namespace: String) -> Result<Policy, String> {
        // Without types a policy is for ingress, and for egress if it has such rules.
        let types = self
            .policy_types
            .filter(|types| !types.is_empty())
            .unwrap_or_else(|| {
                let egress = self.egress.as_ref().is_some_and(|rules| !rules.is_empty());
                let types = [Some(PolicyType::Ingress), egress.then_some(PolicyType::Egress)];
                types.into_iter().flatten().collect()
            });
        let ingress = self
            .ingress
            .into_iter()
            .flatten()
            .map(|rule| Rule::new(rule.from, rule.ports));
        let egress = self
            .egress
            .into_iter()
            .flatten()
            .map(|rule| Rule::new(rule.to, rule.ports));
        // The API server also validates rules of a direction that is not among the types.
        let ingress = ingress.collect::<Result<_, _>>()?;
        let egress = egress.collect::<Result<_, _>>()?;
        self.pod_selector.validate()?;
        Ok(Policy {
            namespace,
            pods: self.pod_selector,
            ingress: types.contains(&PolicyType::Ingress).then_some(ingress),
            egress: types.contains(&PolicyType::Egress).then_some(egress),
        })
    }
}

impl Rule {
    fn new(peers: Option<Vec<Peer>>, ports: Option<Vec<PortRange>>) -> Result<Self, String> {
        let peers = peers.unwrap_or_default();
        let ports = ports.unwrap_or_default();
        peers.iter().try_for_each(Peer::validate)?;
        ports.iter().try_for_each(PortRange::validate)?;
        Ok(Self { peers, ports })
    }
}

impl Peer {
    fn validate(&self) -> Result<(), String> {
        let selectors = [&self.namespace_selector, &self.pod_selector];
        match &self.ip_block {
            Some(_) if selectors.iter().any(|selector| selector.is_some()) => {
                Err("a peer has an ipBlock and a selector".to_owned())
            }
            Some(IpBlock { cidr, except })
                if except
                    .iter()
                    .any(|part| part.prefix_len() <= cidr.prefix_len() || !cidr.contains(part)) =>
            {
                Err(format!("except: {except:?} is not within {cidr:?}"))
            }
            None if selectors.iter().all(|selector| selector.is_none()) => {
                Err("a peer has neither a selector nor an ipBlock".to_owned())
            }
            _ => selectors.into_iter().flatten().try_for_each(Selector::validate),
        }
    }

    /// Whether the peer of a policy in this namespace includes an endpoint.
    pub(super) fn is(&self, other: &Endpoint, namespace: &str) -> bool {
        match (&self.ip_block, other) {
            (Some(block), Endpoint::Pod(Pod { address, .. }) | Endpoint::Address(address)) => {
                block.cidr.contains(address) && !block.except.iter().any(|part| part.contains(address))
            }
            (None, Endpoint::Pod(pod)) => {
                let in_namespace = match &self.namespace_selector {
                    Some(selector) => selector.selects(&pod.namespace_labels),
                    None => pod.namespace == namespace,
                };
                in_namespace
                    && self
                        .pod_selector
                        .as_ref()
                        .is_none_or(|pods| pods.selects(&pod.labels))
            }
            _ => false,
        }
    }
}

impl PortRange {
    fn validate(&self) -> Result<(), String> {
        match (&self.port, self.end_port) {
            (Some(PortName::Number(0)), _) => Err("port: must not be 0".to_owned()),
            (Some(PortName::Number(first)), Some(last)) if last < *first => {
                Err(format!("endPort: {last} is below port {first}"))
            }
            (None | Some(PortName::Name(_)), Some(last)) => {
                Err(format!("endPort: {last} needs a number as port"))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn is(&self, target: &Target<'_>) -> bool {
        let number = match &self.port {
            None => true,
            Some(PortName::Number(first)) => {
                (*first..=self.end_port.unwrap_or(*first)).contains(&target.port)
            }
            Some(PortName::Name(name)) => matches!(target.to, Endpoint::Pod(pod) if pod.ports.iter().any(
                |port| port.name == *name && port.protocol == target.protocol && port.number == target.port
            )),
        };
        number && self.protocol.unwrap_or_default() == target.protocol
    }
}

impl Selector {
    fn validate(&self) -> Result<(), String> {
        let mut expressions = self.match_expressions.iter().flatten();
        let invalid = expressions.find(|expression| {
            matches!(expression.operator, Operator::In | Operator::NotIn) == expression.values.is_empty()
        });
        invalid.map_or(Ok(()), |expression| {
            Err(format!("matchExpressions: {expression:?}"))
        })
    }

    pub(super) fn selects(&self, labels: &Labels) -> bool {
        let mut wanted = self.match_labels.iter().flatten();
        let mut expressions = self.match_expressions.iter().flatten();
        wanted.all(|(key, value)| labels.get(key) == Some(value))
            && expressions.all(
                |Expression {
                     key,
                     operator,
                     values,
                 }| match (operator, labels.get(key)) {
                    (Operator::In, value) => value.is_some_and(|value| values.contains(value)),
                    (Operator::NotIn, value) => value.is_none_or(|value| !values.contains(value)),
                    (Operator::Exists, value) => value.is_some(),
                    (Operator::DoesNotExist, value) => value.is_none(),
                },
            )
    }
}
