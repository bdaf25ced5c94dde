//! What the chart says about itself during a move, in the annotation `opennebula-move` of its StatefulSet (`_move.tpl`).

use onepod_os::error::{BoxError, Explain as _};
use serde::{Deserialize, Serialize};

/// The value `move.phase`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Phase {
    /// Maintenance mode.
    Import,
    /// One front-end runs, and tenants are kept out.
    Trial,
    /// The value is empty.
    #[default]
    Open,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Chart {
    pub(crate) phase: Phase,
    pub(crate) has_network_policy: bool,
    pub(crate) secrets: Vec<MountedKey>,
}

/// A key of a Secret from which a setting comes.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct MountedKey {
    /// The setting with `_FILE`.
    pub(crate) variable: String,
    pub(crate) secret: String,
    pub(crate) key: String,
    /// Whether the chart has made up its value. Any other is the operator's.
    pub(crate) is_generated: bool,
}

impl Chart {
    /// Outside of a move there is no annotation.
    pub(crate) fn parse(annotation: &str) -> Result<Self, BoxError> {
        if annotation.is_empty() {
            return Ok(Self::default());
        }
        serde_json::from_str(annotation)
            .explain(|error| format!("this image cannot read the chart's annotation opennebula-move: {error}. Use the chart of this image"))
    }
}

impl Phase {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Import => "import",
            Self::Trial => "trial",
            Self::Open => "open",
        }
    }
}
