//! docs/configuration.md, made from the tables of settings and of the keys that onepod decides.

use std::fmt::Write as _;

use super::table;
use super::vendor::{FILES, File, decided};

pub fn page() -> String {
    let mut text = HEAD.to_owned() + &table::reference() + CONFIG;
    for File { section, path, .. } in FILES {
        let _ = writeln!(text, "| `{section}` | `{path}` |");
    }
    text.push_str(DECIDED_HEAD);
    for (section, key, reason) in decided() {
        let _ = writeln!(text, "| `{section}` | `{key}` | {reason} |");
    }
    text
}

// The fixed parts of the page, in Markdown.
const HEAD: &str = include_str!("reference/head.txt");
const CONFIG: &str = include_str!("reference/config.txt");
const DECIDED_HEAD: &str = include_str!("reference/decided_keys.txt");

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn documentation_is_up_to_date() {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/configuration.md");
        if std::env::var_os("UPDATE").is_some() {
            std::fs::write(&path, page()).unwrap();
        }
        let written = std::fs::read_to_string(&path).unwrap_or_default();
        assert!(
            written == page(),
            "docs/configuration.md must be generated again: UPDATE=1 cargo test -p onepod-settings --lib reference"
        );
    }
}
