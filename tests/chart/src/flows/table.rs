//! Reads `flows.yaml`.

use serde::Deserialize;
use serde_json::Value;

use super::{Flow, Place, Protocol, Variant, Verdict};

/// Why the file cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Invalid YAML, or an unknown field or place.
    #[error("tests/chart/flows.yaml: {0}")]
    Invalid(#[from] Box<serde_saphyr::Error>),
    /// A row that would check nothing.
    #[error("tests/chart/flows.yaml: a row of {0:?} has no client, no server or no port")]
    EmptyRow(String),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawVariant {
    title: String,
    values: Value,
    passes: Vec<Row>,
    #[serde(default)]
    refused: Vec<Row>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Row {
    from: Vec<Place>,
    to: Vec<Place>,
    #[serde(default)]
    tcp: Vec<u16>,
    #[serde(default)]
    udp: Vec<u16>,
}

/// All variants, the default values first.
pub fn variants() -> Result<Vec<Variant>, Error> {
    let raw: Vec<RawVariant> = serde_saphyr::from_str(include_str!("../../flows.yaml")).map_err(Box::new)?;
    raw.into_iter().map(RawVariant::resolve).collect()
}

impl RawVariant {
    fn resolve(self) -> Result<Variant, Error> {
        let passes = self.passes.iter().map(|row| row.flows(Verdict::Passes));
        let refused = self.refused.iter().map(|row| row.flows(Verdict::Refused));
        let rows: Vec<_> = passes.chain(refused).collect();
        if rows.iter().any(Vec::is_empty) {
            return Err(Error::EmptyRow(self.title));
        }
        Ok(Variant {
            title: self.title,
            values: self.values,
            flows: rows.concat(),
        })
    }
}

impl Row {
    fn flows(&self, verdict: Verdict) -> Vec<Flow> {
        let mut flows = Vec::new();
        for &from in &self.from {
            for &to in &self.to {
                for (protocol, ports) in [(Protocol::Tcp, &self.tcp), (Protocol::Udp, &self.udp)] {
                    flows.extend(ports.iter().map(|&port| Flow {
                        from,
                        to,
                        protocol,
                        port,
                        verdict,
                    }));
                }
            }
        }
        flows
    }
}
