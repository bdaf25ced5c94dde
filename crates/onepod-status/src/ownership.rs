//! The field `ownership` of `/status`: other installations that want this cloud's hosts, and the agents of other clouds.

use serde::{Deserialize, Serialize};

use crate::StatusBoard;
use crate::words::words;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct OwnershipView {
    pub other_front_ends: Vec<OtherFrontEnd>,
    pub foreign_agents: Vec<ForeignAgentView>,
}

words! {
    #[non_exhaustive]
    OtherRole {
        Manager "manager"
        Awaited "awaited"
        Newcomer "newcomer"
    }
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct OtherFrontEnd {
    /// This front-end stands back for a manager, and waits for an awaited one to answer. A newcomer stands back for this front-end.
    pub role: OtherRole,
    /// Its name, its installation and its address, as far as they are known.
    pub description: String,
    pub hosts: Vec<i32>,
    pub is_answering: bool,
}

impl OtherFrontEnd {
    pub fn new(role: OtherRole, description: String) -> Self {
        Self {
            role,
            description,
            hosts: Vec::new(),
            is_answering: false,
        }
    }
}

/// An agent whose reports are ignored.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ForeignAgentView {
    /// The id under which it reports.
    pub host: i32,
    /// Its host's name in the other cloud. The agents of earlier releases give none.
    pub name: Option<String>,
    /// The address from which its last report came, which can be that of a node.
    pub source: String,
}

impl ForeignAgentView {
    pub fn new(host: i32, name: Option<String>, source: String) -> Self {
        Self { host, name, source }
    }
}

impl StatusBoard {
    pub fn ownership(&self) -> OwnershipView {
        self.lock().ownership.clone()
    }

    pub fn set_ownership(&self, ownership: OwnershipView) {
        self.lock().ownership = ownership;
    }
}
