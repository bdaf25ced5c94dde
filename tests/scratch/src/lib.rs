//! For unit tests: an empty root directory with a status board.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    clippy::missing_panics_doc,
    clippy::new_without_default,
    reason = "only tests use it"
)]

use onepod_os::paths::Paths;
use onepod_settings::{self as settings, Settings};
use onepod_status::StatusBoard;
use tempfile::TempDir;

/// Removes the directory on drop.
pub struct Scratch {
    _dir: TempDir,
    pub paths: Paths,
    pub board: StatusBoard,
}

impl Scratch {
    pub fn new() -> Self {
        let dir = TempDir::new().unwrap();
        Self {
            paths: Paths::new(dir.path()),
            board: StatusBoard::new(),
            _dir: dir,
        }
    }

    pub fn notes(&self) -> String {
        notes(&self.board)
    }
}

/// The notes of all stages, one per line.
pub fn notes(board: &StatusBoard) -> String {
    let notes: Vec<_> = board.stages().into_iter().flat_map(|stage| stage.notes).collect();
    notes.join("\n")
}

/// Settings from an environment that names the host.
pub fn settings(pairs: &[(&str, &str)]) -> Settings {
    let host = [("OPENNEBULA_HOSTNAME", "opennebula")];
    let pairs = host.iter().chain(pairs);
    settings::load(pairs.map(|(name, value)| (name.into(), value.into()))).unwrap()
}

/// The ways in which people save a text: the name of each, and the bytes.
pub fn ways(text: &str) -> [(&'static str, Vec<u8>); 9] {
    let crlf = text.replace('\n', "\r\n");
    let marked = format!("\u{feff}{crlf}");
    let utf16 = |order: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(order).collect();
    [
        ("LF", text.into()),
        ("CRLF", crlf.into()),
        ("CR", text.replace('\n', "\r").into()),
        ("no last line end", text.trim_end().into()),
        ("blank lines around", format!("\n \n{text}\n\n").into()),
        ("byte order mark", format!("\u{feff}{text}").into()),
        ("UTF-16 LE", utf16(u16::to_le_bytes)),
        ("UTF-16 BE", utf16(u16::to_be_bytes)),
        ("byte order mark and CRLF", marked.into()),
    ]
}
