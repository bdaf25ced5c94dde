//! The vendor's other files that a mount, a value or a file of a user may meet: their paths and modes, with one line of ours
//! in each. `assets/places` lists them; files that the simulation uses are in `contents`, and take precedence.

const LIST: &str = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/assets/places"));

const PROGRAM: &str = "#!/bin/sh\n# Simulated: a program of the vendor, without effect.\nexit 0\n";
const RUBY: &str = "# Simulated: a library of the vendor.\n";
const YAML: &str = "# Simulated: a configuration of the vendor.\n---\n{}\n";
const TEXT: &str = "# Simulated: a configuration of the vendor.\n";

pub(super) struct PlacedFile {
    pub(super) path: String,
    pub(super) mode: u32,
    pub(super) content: &'static str,
}

/// The files of a release. Those of 7.4 include all of 7.0, although the vendor has removed some IPAM drivers.
pub(super) fn of(release: &str) -> impl Iterator<Item = PlacedFile> {
    let newest = release.starts_with("7.4.");
    LIST.lines()
        .filter(move |line| line.starts_with("7.0 ") || newest && line.starts_with("7.4 "))
        .flat_map(|line| {
            let mut words = line.split(' ').skip(1);
            let is_program = words.next() == Some("x");
            let folder = words.next().unwrap_or_default();
            words.map(move |name| file(folder, name, is_program))
        })
}

fn file(folder: &str, name: &str, is_program: bool) -> PlacedFile {
    let content = match name.rsplit_once('.') {
        _ if is_program => PROGRAM,
        _ if folder == "/etc/one/auth" => YAML,
        Some((_, "yaml")) => YAML,
        Some((_, "rb")) => RUBY,
        _ => TEXT,
    };
    PlacedFile {
        path: format!("{folder}/{name}"),
        mode: if is_program { 0o755 } else { 0o644 },
        content,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_line_is_a_release_a_kind_a_folder_and_names() {
        for line in LIST.lines().filter(|line| !line.starts_with('#')) {
            let words: Vec<&str> = line.split(' ').collect();
            let valid = ["7.0", "7.4"].contains(&words[0])
                && ["x", "-"].contains(&words[1])
                && words[2].starts_with('/')
                && words.len() > 3
                && words.iter().all(|word| !word.is_empty());
            assert!(valid, "{line}");
        }
        let has_oneks = |release| of(release).any(|place| place.path.ends_with("views/admin/oneks-tab.yaml"));
        assert!(!has_oneks("7.0.0"));
        assert!(has_oneks("7.4.0"));
    }
}
