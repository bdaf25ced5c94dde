//! What `archive.sh` says about the old machine. An archive that was made by hand can lack any of it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use oned_conf::Document;
use onepod_database::local_files;
use onepod_os::files::{self, FileError};
use onepod_settings::advertised::ONEGATE_PROXY_ADDRESS;
use onepod_settings::text;
use onepod_settings::vendor::keys;

/// An attribute with one of these in its name can have a host's name without a domain.
const ADDRESS_MARKS: [&str; 5] = ["ADDR", "BRIDGE_LIST", "ENDPOINT", "HOST", "SERVER"];

#[derive(Debug, Default)]
pub(super) struct Machine {
    /// Whether oned ran during the dump.
    pub(super) is_running: bool,
    /// The paths of the vendor's main package.
    pub(super) packaged: BTreeSet<PathBuf>,
    /// Its names and addresses, in lower case.
    pub(super) addresses: BTreeSet<String>,
    /// The address of each name in its `/etc/hosts`.
    pub(super) hosts: BTreeMap<String, IpAddr>,
    pub(super) datastore_location: Option<PathBuf>,
    /// By the ids of the datastores. `None` if they are not listed.
    pub(super) folders: Option<BTreeMap<i32, Folder>>,
    pub(super) raft: Option<RaftServer>,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct RaftServer {
    pub(super) zone: i32,
    pub(super) server: i32,
}

#[derive(Debug)]
pub(super) struct Folder {
    pub(super) bytes: u64,
    pub(super) file_system: String,
    pub(super) source: String,
    /// The path of the folder below the root of its file system, which archives of earlier images lack.
    below_mount: Option<String>,
}

impl Folder {
    /// The server and the path with which NFS gives this folder.
    pub(super) fn nfs_export(&self) -> Option<(&str, String)> {
        let (server, export) = self
            .source
            .split_once(":/")
            .filter(|_| self.file_system.starts_with("nfs"))?;
        let path: PathBuf = Path::new("/")
            .join(export)
            .join(self.below_mount.as_ref()?)
            .components()
            .collect();
        Some((server.trim_matches(['[', ']']), path.display().to_string()))
    }
}

impl Machine {
    pub(super) fn read(root: &Path, configuration: Option<&Path>) -> Result<Self, FileError> {
        let read = |name: &str| read_text(&root.join(name)).map(Option::unwrap_or_default);
        let mut machine = Self {
            is_running: root.join("oned-runs").exists(),
            packaged: read("packaged-files.txt")?.lines().map(PathBuf::from).collect(),
            addresses: read("addresses.txt")?
                .split_whitespace()
                .map(str::to_lowercase)
                .collect(),
            hosts: hosts(&read("hosts.txt")?),
            datastore_location: None,
            raft: None,
            folders: read_text(&root.join("datastores.txt"))?
                .map(|text| text.lines().filter_map(folder).collect()),
        };
        if let Some(configuration) = configuration {
            machine.read_configuration(configuration)?;
        }
        let aliases = machine
            .hosts
            .iter()
            .filter(|(_, address)| machine.addresses.contains(&address.to_string()));
        let aliases: Vec<_> = aliases.map(|(name, _)| name.clone()).collect();
        machine.addresses.extend(aliases);
        machine.addresses.retain(|name| {
            !["", "auto", ONEGATE_PROXY_ADDRESS].contains(&name.as_str()) && !is_loopback(name)
        });
        Ok(machine)
    }

    /// The comparison of the settings reports a file that cannot be parsed.
    fn read_configuration(&mut self, directory: &Path) -> Result<(), FileError> {
        for key in [keys::HOSTNAME, keys::MONITOR_ADDRESS, keys::ONEGATE_ENDPOINT] {
            let document =
                read_text(&directory.join(key.file.path))?.and_then(|text| Document::parse(text).ok());
            if let Some(value) = document.as_ref().and_then(|document| key.read(document)) {
                let address = value
                    .split_once("://")
                    .map_or(Some(&*value), |(_, rest)| words(rest).next());
                self.addresses.extend(address.map(str::to_lowercase));
            }
        }
        let oned = read_text(&directory.join("oned.conf"))?.unwrap_or_default();
        self.datastore_location = local_files::location_in(oned.as_bytes()).ok();
        let oned = Document::parse(oned).ok();
        let number = |key: keys::Key| key.read(oned.as_ref()?)?.parse::<i32>().ok();
        self.raft = number(keys::SERVER_ID)
            .filter(|id| *id >= 0)
            .map(|server| RaftServer {
                zone: number(keys::FEDERATION_ZONE).unwrap_or(0),
                server,
            });
        Ok(())
    }

    pub(super) fn is_named(&self, name: &str) -> bool {
        is_loopback(name) || self.addresses.contains(&name.to_lowercase())
    }

    /// The machine's address in the value of an attribute. A short name such as `one` is also that of many pools and users.
    pub(super) fn address_in(&self, attribute: &str, value: &str) -> Option<&str> {
        let is_for_address = || {
            ADDRESS_MARKS
                .iter()
                .any(|mark| attribute.to_ascii_uppercase().contains(mark))
        };
        words(value).find_map(|word| {
            let address = self
                .addresses
                .iter()
                .find(|address| address.eq_ignore_ascii_case(word))?;
            let is_meant = word.contains(['.', ':'])
                || value.contains(&format!("://{word}"))
                || (!value.contains('/') && is_for_address());
            is_meant.then_some(address.as_str())
        })
    }
}

/// With a line feed at its end, without which a last comment would be an error.
pub(super) fn read_text(path: &Path) -> Result<Option<String>, FileError> {
    let bytes = files::read(path)?.map(text::of_any_file);
    Ok(bytes.map(|bytes| String::from_utf8_lossy(&bytes).trim_end().to_owned() + "\n"))
}

/// The lines that are neither empty nor comments.
pub(super) fn effective_lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines()
        .map(str::trim_end)
        .filter(|line| !line.is_empty() && !line.trim_start().starts_with('#'))
}

fn is_loopback(name: &str) -> bool {
    name.split('.').next() == Some("localhost")
        || name.parse().is_ok_and(|address: IpAddr| address.is_loopback())
}

/// Whatever could be a name or an address, without ports.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let parts = text.split(|letter: char| !letter.is_ascii_alphanumeric() && !".:-_".contains(letter));
    parts
        .flat_map(|part| part.split(if part.parse::<IpAddr>().is_ok() { ' ' } else { ':' }))
        .filter(|word| !word.is_empty())
}

/// The first line with a name counts.
fn hosts(text: &str) -> BTreeMap<String, IpAddr> {
    let mut hosts = BTreeMap::new();
    for line in text.lines().rev() {
        let mut words = line.split('#').next().unwrap_or_default().split_whitespace();
        if let Some(Ok(address)) = words.next().map(str::parse::<IpAddr>) {
            hosts.extend(words.map(|name| (name.to_lowercase(), address)));
        }
    }
    hosts
}

fn folder(line: &str) -> Option<(i32, Folder)> {
    let mut words = line.split_whitespace();
    let id = words.next()?.parse().ok()?;
    let bytes = words.next()?.parse::<u64>().ok()?.saturating_mul(1024);
    Some((
        id,
        Folder {
            bytes,
            file_system: words.next()?.to_owned(),
            source: words.next()?.to_owned(),
            below_mount: words.next().map(str::to_owned),
        },
    ))
}

#[test]
fn an_export_includes_the_folder_below_its_mount() {
    let export = |line| {
        folder(line)
            .unwrap()
            .1
            .nfs_export()
            .map(|(server, path)| format!("{server} {path}"))
    };
    assert_eq!(export("1 4 nfs4 nas:/one 1").as_deref(), Some("nas /one/1"));
    assert_eq!(
        export("1 4 nfs [2001:db8::1]:/ .").as_deref(),
        Some("2001:db8::1 /")
    );
    assert_eq!(export("1 4 nfs4 nas:/one"), None);
    assert_eq!(export("1 4 ceph mon:/one ."), None);
}

#[test]
fn only_whole_addresses_count() {
    let machine = Machine {
        addresses: ["one", "192.0.2.1", "2001:db8::1"].map(str::to_owned).into(),
        ..Machine::default()
    };
    for (attribute, value, expected) in [
        ("URL", "http://192.0.2.1:5030", Some("192.0.2.1")),
        ("URL", "http://192.0.2.10:5030", None),
        ("URL", "http://[2001:db8::1]:5030", Some("2001:db8::1")),
        ("URL", "http://ONE/x", Some("one")),
        ("BRIDGE_LIST", "kvm-1 one", Some("one")),
        ("POOL_NAME", "one", None),
        ("SERVER_PATH", "/var/lib/one", None),
    ] {
        assert_eq!(machine.address_in(attribute, value), expected, "{value}");
    }
}
