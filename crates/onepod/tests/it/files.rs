//! Files that tests give to the program.

use std::fs;
use std::path::Path;

/// Writes a file, and creates its directory if that is missing.
pub(crate) fn put(path: &Path, content: &str) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, content).unwrap();
}
