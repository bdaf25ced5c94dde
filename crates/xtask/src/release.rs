//! What a release consists of: the vendor's signed package indexes, the accepted vulnerabilities, and the tags of the images.
//!
//! `repository` and `report` run apt, `gate` runs Trivy, `promote` changes a registry, and `chart::checkout` and `chart::package` run git
//! and Helm. All other modules decide without running anything. The command line is in `commands/release`.

pub(crate) mod changed;
pub(crate) mod chart;
pub(crate) mod destination;
pub(crate) mod detect;
pub(crate) mod gate;
pub(crate) mod ignores;
pub(crate) mod local_vendor;
pub(crate) mod plan;
pub(crate) mod promote;
pub(crate) mod report;
pub(crate) mod repository;
pub(crate) mod tags;
