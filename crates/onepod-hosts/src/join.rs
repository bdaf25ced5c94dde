//! The script that prepares a machine as a hypervisor. The user runs it as root, so the cluster needs no key of root.

use std::str::FromStr;

use hyper::Uri;
use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;
use onepod_settings::Settings;

use super::{NO_ADDRESS, with_variables};

pub use crate::compat::script;

/// What the user runs after the script, as it runs in the container.
pub const NEXT_COMMAND: &str = "onepod host add NAME";

pub(crate) const VENDOR_KEY: &str = "https://downloads.opennebula.io/repo/repo2.key";

/// An address that may be printed, and stand in the configuration of a package manager.
#[derive(Debug, Clone)]
pub(crate) struct PublicUrl(String);

impl FromStr for PublicUrl {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let url = text.parse::<Uri>().unwrap_or_default();
        let is_one_word = text
            .chars()
            .all(|letter| letter.is_ascii_graphic() && letter != '#');
        match (url.scheme_str(), url.authority()) {
            (_, Some(authority)) if authority.as_str().contains('@') => Err(
                "must not contain a login, because the script holds no secrets: set ONE_REPOSITORY where the script runs",
            ),
            (Some("http" | "https"), Some(_)) if is_one_word => Ok(Self(text.to_owned())),
            _ => Err("must be a URL that begins with http:// or https://"),
        }
    }
}

/// Where the node package comes from, and what the script leaves alone.
#[derive(Debug, Clone, clap::Args)]
pub struct NodePackage {
    /// A mirror of the apt or dnf repository for the host's distribution [default: the vendor's]
    #[arg(long, value_name = "URL")]
    repository: Option<PublicUrl>,
    /// The ASCII-armoured key that signs the repository
    #[arg(long, value_name = "URL", default_value = VENDOR_KEY)]
    repository_key: PublicUrl,
    /// Replace a node package of an older release; otherwise the script refuses such a host
    #[arg(long)]
    upgrade: bool,
    /// Set up only keys and ssh, on a host that already has the node package [default: on distributions other than Debian, Ubuntu and the RHEL family]
    #[arg(long, conflicts_with_all = ["repository", "repository_key", "upgrade"])]
    ssh_only: bool,
    /// Do not open the ports of live migrations in firewalld
    #[arg(long)]
    keep_firewall: bool,
}

#[derive(Debug, thiserror::Error)]
pub enum JoinError {
    #[error("{NO_ADDRESS}")]
    NoAddress,
    #[error("the front-end has no ssh keys yet: ask the active one when `onepod status` shows it as ready")]
    NoKeys,
    #[error(transparent)]
    File(#[from] FileError),
}

/// The script, whose last message names `next_command`: [`NEXT_COMMAND`] as the reader types it.
pub fn script_before(
    next_command: &str,
    package: &NodePackage,
    release: &str,
    public_keys: &[String],
    settings: &Settings,
    paths: &Paths,
) -> Result<String, JoinError> {
    let place = if next_command == NEXT_COMMAND {
        "the front-end"
    } else {
        "your machine"
    };
    let next_step = format!("Next, on {place}: {next_command}");
    script_with(&next_step, package, release, public_keys, settings, paths)
}

/// The script for a host of a cloud that moves in. It has an older package, and is registered already.
pub fn script_for_move(
    package: &NodePackage,
    release: &str,
    public_keys: &[String],
    settings: &Settings,
    paths: &Paths,
) -> Result<String, JoinError> {
    let package = NodePackage {
        upgrade: true,
        ..package.clone()
    };
    script_with(
        "The old front-end still manages it",
        &package,
        release,
        public_keys,
        settings,
        paths,
    )
}

fn script_with(
    next_step: &str,
    package: &NodePackage,
    release: &str,
    public_keys: &[String],
    settings: &Settings,
    paths: &Paths,
) -> Result<String, JoinError> {
    let advertised = settings.advertised();
    let address = advertised.ssh_address.as_deref().ok_or(JoinError::NoAddress)?;
    let host_key = files::read_text(&paths.ssh_host_key().with_added_extension("pub"))?;
    let host_key = host_key
        .filter(|_| !public_keys.is_empty())
        .ok_or(JoinError::NoKeys)?;
    let yes_or_no = |flag| if flag { "yes" } else { "no" };
    Ok(with_variables(
        include_str!("join/join.sh"),
        &[
            ("release", release),
            ("repository", package.repository.as_ref().map_or("", |url| &url.0)),
            ("repository_key", &package.repository_key.0),
            ("upgrade", yes_or_no(package.upgrade)),
            ("ssh_only", yes_or_no(package.ssh_only)),
            ("keep_firewall", yes_or_no(package.keep_firewall)),
            ("front_end", settings.hostname()),
            ("address", address),
            ("port", &advertised.ssh_port.to_string()),
            ("host_key", host_key.trim()),
            ("public_keys", &public_keys.join("\n")),
            ("next_step", next_step),
        ],
    ))
}

/// User data that runs the script at a machine's first boot.
pub fn cloud_init(script: &str) -> String {
    const PATH: &str = "/usr/local/sbin/opennebula-join";
    let content: String = script.lines().map(|line| format!("      {line}\n")).collect();
    format!(
        "#cloud-config\nwrite_files:\n  - path: {PATH}\n    permissions: \"0755\"\n    content: |\n{content}runcmd:\n  - [{PATH}]\n"
    )
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn cloud_init_runs_the_same_script() {
        let script = include_str!("join/join.sh");
        let data: Value = serde_saphyr::from_str(&cloud_init(script)).unwrap();
        assert_eq!(data["write_files"][0]["content"], script);
        assert_eq!(data["write_files"][0]["path"], data["runcmd"][0][0]);
    }

    #[test]
    fn a_mirror_is_one_url_without_a_login() {
        for url in [VENDOR_KEY, "http://[2001:db8::1]:8080/9/$basearch"] {
            assert!(url.parse::<PublicUrl>().is_ok(), "{url}");
        }
        for url in [
            "",
            "mirror/one",
            "ftp://mirror",
            "https://a:b@mirror",
            "http://a/ b",
            "http://a/#\nb",
        ] {
            assert!(url.parse::<PublicUrl>().is_err(), "{url}");
        }
    }
}
