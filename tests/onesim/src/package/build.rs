//! Builds a .deb with dpkg-deb; the same contents give the same bytes.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::Path;
use std::process::Command;

use super::{Failed, at, output};

/// Modification time of every file: 2025-07-01, the date of release 7.0.0.
const EPOCH: &str = "1751328000";

pub(super) enum Item {
    /// Content and mode.
    File(Vec<u8>, u32),
    /// The target.
    Link(&'static str),
    Folder,
}

pub(super) struct Package {
    pub(super) name: &'static str,
    pub(super) depends: &'static str,
    /// Absolute paths.
    pub(super) items: Vec<(String, Item)>,
    pub(super) postinst: Option<String>,
}

impl Package {
    /// Builds the .deb into `pool`, with its tree below `stage`.
    pub(super) fn build(&self, release: &str, stage: &Path, pool: &Path) -> Result<(), Failed> {
        let tree = stage.join(self.name);
        let control = tree.join("DEBIAN");
        fs::create_dir_all(&control).map_err(at(&control))?;
        let mut conffiles = Vec::new();
        let mut files = Vec::new();
        for (path, item) in &self.items {
            let relative = path.trim_start_matches('/');
            let file = tree.join(relative);
            if let Some(parent) = file.parent() {
                fs::create_dir_all(parent).map_err(at(parent))?;
            }
            match item {
                Item::File(content, mode) => write(&file, content, *mode)?,
                Item::Folder => fs::create_dir_all(&file).map_err(at(&file))?,
                Item::Link(target) => symlink(target, &file).map_err(at(&file))?,
            }
            // dpkg accepts only files as configuration.
            if path.starts_with("/etc/") && !matches!(item, Item::Folder) {
                conffiles.extend([path.as_bytes(), b"\n"].concat());
            } else if matches!(item, Item::File(..)) {
                files.push(relative);
            }
        }
        if !files.is_empty() {
            let sums = output(Command::new("md5sum").args(&files).current_dir(&tree))?;
            write(&control.join("md5sums"), &sums, 0o644)?;
        }
        let description = format!(
            "Package: {}\nVersion: {release}-1\nArchitecture: {}\nMaintainer: OpenNebula Team <contact@opennebula.io>\n\
             Section: admin\nPriority: optional\nDepends: {}\nDescription: simulated OpenNebula\n \
             Replaces the vendor's package of this name for tests and offline machines.\n",
            self.name,
            architecture(),
            self.depends
        );
        write(&control.join("control"), description.as_bytes(), 0o644)?;
        if !conffiles.is_empty() {
            write(&control.join("conffiles"), &conffiles, 0o644)?;
        }
        if let Some(postinst) = &self.postinst {
            write(&control.join("postinst"), postinst.as_bytes(), 0o755)?;
        }
        let mut command = Command::new("dpkg-deb");
        command.env("SOURCE_DATE_EPOCH", EPOCH);
        command
            .args(["-Zgzip", "-z1", "--root-owner-group", "--build"])
            .arg(&tree)
            .arg(pool);
        output(&mut command).map(drop)
    }
}

/// Debian's name of this machine's architecture.
pub(super) fn architecture() -> &'static str {
    match std::env::consts::ARCH {
        "aarch64" => "arm64",
        _ => "amd64",
    }
}

fn write(path: &Path, content: &[u8], mode: u32) -> Result<(), Failed> {
    fs::write(path, content).map_err(at(path))?;
    fs::set_permissions(path, fs::Permissions::from_mode(mode)).map_err(at(path))
}
