//! One thing that an operator must settle for a move, or know about it.

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The name by which an operator accepts the findings about one subject.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Topic {
    Hosts,
    Hooks,
    Operations,
    Datastores,
    Files,
    Drivers,
    Settings,
    Text,
    Keys,
    Trial,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Weight {
    /// The move would fail, or lose data.
    Fatal,
    /// Something would not work afterwards, which the operator may accept.
    Blocking(Topic),
    /// The move settles it.
    Automatic,
    /// To know, or to do after the move.
    Later,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Finding {
    pub weight: Weight,
    /// Whole sentences, with the remedy.
    pub text: String,
    /// The values of the chart that settle it, or null.
    pub values: Value,
}

impl Finding {
    pub fn fatal(text: impl Into<String>) -> Self {
        Self::new(Weight::Fatal, text.into())
    }

    pub fn blocking(topic: Topic, text: impl Into<String>) -> Self {
        Self::new(Weight::Blocking(topic), text.into())
    }

    pub fn automatic(text: impl Into<String>) -> Self {
        Self::new(Weight::Automatic, text.into())
    }

    pub fn later(text: impl Into<String>) -> Self {
        Self::new(Weight::Later, text.into())
    }

    #[must_use]
    pub fn with_values(self, values: Value) -> Self {
        Self { values, ..self }
    }

    fn new(weight: Weight, text: String) -> Self {
        Self {
            weight,
            text,
            values: Value::Null,
        }
    }
}
