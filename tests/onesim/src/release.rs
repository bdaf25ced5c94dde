//! The simulated OpenNebula release: the simulator's setting `release`, 7.0.0 by default.

use crate::place::simulator_setting;

#[derive(Clone)]
pub(crate) struct Release(String);

impl Release {
    pub(crate) fn installed() -> Self {
        let number = simulator_setting("release").filter(|text| !text.is_empty());
        Self(number.unwrap_or_else(|| "7.0.0".to_owned()))
    }

    pub(crate) fn new(number: &str) -> Self {
        Self(number.to_owned())
    }

    /// Such as `7.0.2`.
    pub(crate) fn number(&self) -> &str {
        &self.0
    }

    /// The version of the local and the shared schema: one for all releases of a line.
    pub(crate) fn schema(&self) -> &'static str {
        match self.0.get(..3) {
            Some("7.4") => "7.4.0",
            Some("7.2") => "7.2.0",
            _ => "7.0.0",
        }
    }

    /// Password files of the services, in the order in which oned creates them.
    pub(crate) fn service_auth_files(&self) -> &'static [&'static str] {
        const ALL: [&str; 5] = [
            "sunstone_auth",
            "onegate_auth",
            "oneflow_auth",
            "oneform_auth",
            "oneks_auth",
        ];
        match self.schema() {
            "7.4.0" => &ALL,
            "7.2.0" => &ALL[..4],
            _ => &ALL[..3],
        }
    }
}
