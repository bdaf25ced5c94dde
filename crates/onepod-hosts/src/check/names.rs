//! The checks by name, as a report shows them and as a host's attribute `SKIP_CHECKS` lists them.

use serde::Serialize;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Check {
    Ssh,
    Uid,
    Version,
    Libvirt,
    Virtualization,
    SshToFrontEnd,
    SshToHosts,
    MonitoringTcp,
    MonitoringUdp,
    Onegate,
    State,
    Console,
    Remotes,
    Migration,
}

impl Check {
    pub fn name(self) -> String {
        let value = clap::ValueEnum::to_possible_value(&self);
        value.map_or_default(|value| value.get_name().to_owned())
    }
}
