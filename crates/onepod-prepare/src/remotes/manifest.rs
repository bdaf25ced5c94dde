//! The manifest on the volume: what this release brought, for the comparison at the next start.
//!
//! It is a text with one line for each path: type, content, stamps, path. Fields are separated by tabs, and special characters
//! are percent-encoded. An incomplete manifest counts as missing.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt::Write as _;
use std::os::unix::ffi::{OsStrExt as _, OsStringExt as _};
use std::path::{Path, PathBuf};

use onepod_os::files::versioned::FormatError;
use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, percent_encode};

use super::plan::OldRelease;
use super::scan::Stamp;
use super::tree::Entry;

/// The first field of the first line is the title and the version of the format.
const TITLE: &str = "onepod remotes ";
const VERSION: u32 = 1;

const ESCAPED: &AsciiSet = &CONTROLS.add(b'%');

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Manifest {
    /// The release, if the image names it.
    pub(super) release: Option<String>,
    pub(super) shipped: OldRelease,
    /// Stamps of the files in the image.
    pub(super) image: BTreeMap<PathBuf, Stamp>,
    /// Stamps of the files on the volume that are the release's.
    pub(super) volume: BTreeMap<PathBuf, Stamp>,
}

impl Manifest {
    pub(super) fn render(&self) -> String {
        let mut text = format!(
            "{TITLE}{VERSION}\t{}\n",
            self.release.as_deref().unwrap_or_default()
        );
        for (path, entry) in &self.shipped.tree {
            let line = match entry {
                Entry::Directory => "d".to_owned(),
                Entry::Link(target) => format!("l\t{}", escape(target)),
                Entry::File { digest, executable } => format!(
                    "{}\t{digest}\t{}\t{}\t{}",
                    if *executable { "x" } else { "f" },
                    render_stamp(self.image.get(path)),
                    render_stamp(self.volume.get(path)),
                    self.shipped.conflicts.get(path).map_or("-", String::as_str)
                ),
                // No release ships these.
                Entry::Other | Entry::Mount => continue,
            };
            let _ = writeln!(text, "{line}\t{}", escape(path));
        }
        let _ = writeln!(text, "end\t{}", text.lines().count());
        text
    }

    /// Refuses the manifest of a newer release, which would count as damaged and be overwritten.
    pub(super) fn check_version(text: &str) -> Result<(), FormatError> {
        let version = || text.strip_prefix(TITLE)?.split_whitespace().next()?.parse().ok();
        match version() {
            Some(found) if found > VERSION => Err(FormatError::Newer {
                name: "the manifest of the remotes",
                found,
                known: VERSION,
            }),
            _ => Ok(()),
        }
    }

    /// Reads a manifest; `None` if it is incomplete or of another version.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (body, end) = text.strip_suffix('\n')?.rsplit_once('\n')?;
        let lines: usize = end.strip_prefix("end\t")?.parse().ok()?;
        if lines != body.lines().count() {
            return None;
        }
        let mut lines = body.lines();
        let release = lines.next()?.strip_prefix(&format!("{TITLE}{VERSION}\t"))?;
        let mut manifest = Self {
            release: Some(release.to_owned()).filter(|release| !release.is_empty()),
            ..Self::default()
        };
        lines.try_for_each(|line| manifest.parse_line(line))?;
        Some(manifest)
    }

    fn parse_line(&mut self, line: &str) -> Option<()> {
        let (rest, path) = line.rsplit_once('\t')?;
        let path = unescape(path);
        let entry = match *rest.split('\t').collect::<Vec<_>>() {
            ["d"] => Entry::Directory,
            ["l", target] => Entry::Link(unescape(target)),
            [kind @ ("f" | "x"), digest, image, volume, conflict] => {
                parse_stamp(image, &path, &mut self.image)?;
                parse_stamp(volume, &path, &mut self.volume)?;
                if conflict != "-" {
                    self.shipped.conflicts.insert(path.clone(), conflict.to_owned());
                }
                Entry::File {
                    digest: digest.to_owned(),
                    executable: kind == "x",
                }
            }
            _ => return None,
        };
        self.shipped.tree.insert(path, entry);
        Some(())
    }
}

fn render_stamp(stamp: Option<&Stamp>) -> String {
    stamp.map_or_else(
        || "-".to_owned(),
        |at| format!("{}:{}:{}:{:o}", at.size, at.modified, at.changed, at.mode),
    )
}

/// Reads a stamp into a map. `None` if the text is invalid.
fn parse_stamp(text: &str, path: &Path, stamps: &mut BTreeMap<PathBuf, Stamp>) -> Option<()> {
    if text == "-" {
        return Some(());
    }
    let [size, modified, changed, mode] = *text.split(':').collect::<Vec<_>>() else {
        return None;
    };
    let stamp = Stamp {
        size: size.parse().ok()?,
        modified: modified.parse().ok()?,
        changed: changed.parse().ok()?,
        mode: u32::from_str_radix(mode, 8).ok()?,
    };
    stamps.insert(path.to_owned(), stamp);
    Some(())
}

fn escape(path: &Path) -> String {
    percent_encode(path.as_os_str().as_bytes(), ESCAPED).to_string()
}

fn unescape(text: &str) -> PathBuf {
    PathBuf::from(OsString::from_vec(percent_decode_str(text).collect()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Existing volumes have this format. Names can contain any byte.
    const TEXT: &str = "onepod remotes 1\t7.2.0\n\
        d\tetc\n\
        f\t0f0f\t7:1700000000000000000:-5:644\t-\t-\tetc/a%09b%0Ac%25d%FF\n\
        x\t1e1e\t7:1:2:755\t8:3:4:4755\t2d2d\tetc/kvmrc\n\
        l\t../%09kvm\tqemu\n\
        end\t5\n";

    #[test]
    fn writes_what_it_has_read_and_rejects_an_incomplete_manifest() {
        let manifest = Manifest::parse(TEXT).unwrap();
        assert_eq!(manifest.render(), TEXT);
        let name = OsString::from_vec(b"etc/a\tb\nc%d\xff".to_vec());
        assert!(manifest.shipped.tree.contains_key(Path::new(&name)));
        assert_eq!(manifest.volume[Path::new("etc/kvmrc")].mode, 0o4755);
        for end in 0..TEXT.len() {
            assert_eq!(Manifest::parse(&TEXT[..end]), None, "{end}");
        }
    }
}
