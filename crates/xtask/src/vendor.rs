//! Where the vendor publishes its packages, and who signs them.

/// The vendor's public repositories.
pub(crate) const VENDOR: &str = "https://downloads.opennebula.io/repo";
pub(crate) const SUITE: &str = "stable";
pub(crate) const COMPONENT: &str = "opennebula";

/// The key that signs the vendor's repositories since 2023. Source: public Puppet modules that pin it beside the address of
/// `repo2.key`. docs/maintainers/launch.md says how to compare it with the key.
pub(crate) const VENDOR_FINGERPRINT: &str = "0B2D385C7C9304B11A0367B905A05927906DC27C";

pub(crate) fn vendor_key() -> String {
    format!("{VENDOR}/repo2.key")
}
