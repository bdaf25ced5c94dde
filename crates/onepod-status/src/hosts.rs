//! The field `hosts` of `/status`: how the hosts differ from what they should be, and the state of fencing.

use serde::{Deserialize, Serialize};

use crate::StatusBoard;
use crate::words::words;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct HostsView {
    /// The hosts that this front-end has looked at.
    pub compared: usize,
    /// The hosts in the state `on` whose monitoring data this oned has received.
    pub monitored: usize,
    /// For each host, causes come before their effects.
    pub problems: Vec<HostProblem>,
    /// With fencing, the hosts to which the front-end cannot log in.
    pub fencing: Vec<FencingView>,
    /// With fencing, the ids of the user's hooks for failed hosts.
    pub own_hooks: Vec<i32>,
    /// Whether one of them is a changed `onepod-fencing`, which then acts alone.
    pub is_fencing_left_to_hook: bool,
    pub guests_with_other_onegate: Vec<i32>,
}

/// A row of `onepod host check`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HostProblem {
    pub host: i32,
    pub check: String,
    /// Otherwise it is a warning.
    pub has_failed: bool,
    pub detail: String,
    pub remedy: String,
}

impl HostProblem {
    pub fn new(host: i32, check: String, detail: String, remedy: String) -> Self {
        Self {
            host,
            check,
            has_failed: true,
            detail,
            remedy,
        }
    }
}

words! {
    #[non_exhaustive]
    FencingState {
        Waiting "waiting"
        Fenced "fenced"
        NotFenced "not-fenced"
        PoweringOff "powering-off"
    }
}

impl FencingState {
    /// Follows the name of a host.
    pub fn description(self) -> &'static str {
        match self {
            Self::Waiting => "is silent",
            Self::PoweringOff => "is being powered off",
            Self::Fenced => "is fenced",
            Self::NotFenced => "is not fenced, and its guests stay",
        }
    }
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FencingView {
    pub host: i32,
    pub state: FencingState,
    pub reason: String,
}

impl FencingView {
    pub fn new(host: i32, state: FencingState, reason: String) -> Self {
        Self { host, state, reason }
    }
}

impl StatusBoard {
    pub fn hosts(&self) -> HostsView {
        self.lock().hosts.clone()
    }

    pub fn set_hosts(&self, hosts: HostsView) {
        self.lock().hosts = hosts;
    }
}
