//! What a file is, judged by its first bytes.

use std::fs::File;
use std::io::{self, BufRead, BufReader, ErrorKind, Read as _};
use std::path::Path;

use flate2::read::MultiGzDecoder;
use onepod_os::files::{FileError, failed};

use super::feed::CopyError;
use super::mysqldump;

/// The part of a file that shows what it is, in bytes.
const HEAD: u64 = 16 * 1024;

const UTF_8_MARK: &[u8] = b"\xef\xbb\xbf";

/// Byte order marks, and the first comment of a dump without one.
const UTF_16_MARKS: [&[u8]; 4] = [b"\xff\xfe", b"\xfe\xff", b"-\0-\0", b"/\0*\0"];

/// The first line that begins with one of these decides: later ones can be a user's data.
const FIRST_LINES: [(FileKind, &[&str]); 2] = [
    (
        FileKind::SqliteStatements,
        &["PRAGMA foreign_keys", "DROP TABLE IF EXISTS \""],
    ),
    (
        FileKind::MySql,
        &[
            "-- MySQL dump",
            "-- MariaDB dump",
            "/*!40",
            "/*!50",
            "/*M!",
            "CREATE TABLE `",
            "INSERT INTO `",
        ],
    ),
];

const OTHER_COMPRESSION: [(&[u8], &str); 4] = [
    (b"BZh", "bzip2"),
    (b"\xfd7zXZ", "xz"),
    (b"\x28\xb5\x2f\xfd", "zstd"),
    (b"PK\x03\x04", "zip"),
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FileKind {
    /// Statements of mysqldump, also by `onedb backup`.
    MySql,
    /// Statements of sqlite3, by `onedb backup`.
    SqliteStatements,
    /// The file of sqlite itself.
    Sqlite,
    Archive,
}

/// The first bytes of a file.
#[derive(Debug)]
pub(super) struct Head(Vec<u8>);

impl Head {
    pub(super) fn read(path: &Path) -> Result<Self, FileError> {
        let mut head = Vec::new();
        match open(path).and_then(|file| file.take(HEAD).read_to_end(&mut head)) {
            // A damaged file is one of these if its beginning says so.
            Ok(_) => {}
            Err(error) if matches!(error.kind(), ErrorKind::InvalidInput | ErrorKind::UnexpectedEof) => {}
            Err(error) => return Err(failed("read", path)(error)),
        }
        Ok(Self(head))
    }

    /// `None` for other files.
    pub(super) fn kind(&self) -> Option<FileKind> {
        if self.0.starts_with(b"SQLite format 3\0") {
            return Some(FileKind::Sqlite);
        }
        if self.0.get(257..262) == Some(b"ustar") {
            return Some(FileKind::Archive);
        }
        String::from_utf8_lossy(&self.0).lines().find_map(|line| {
            let begins = |marks: &[&str]| marks.iter().any(|mark| line.starts_with(mark));
            let (kind, _) = FIRST_LINES.iter().find(|(_, marks)| begins(marks))?;
            Some(*kind)
        })
    }

    /// Why a file that was meant as a dump is of no [`FileKind`], if that can be told. `name` is for people.
    pub(super) fn problem(&self, name: &str) -> Option<String> {
        let text = String::from_utf8_lossy(&self.0);
        let mut compressions = OTHER_COMPRESSION.iter();
        if self.0.is_empty() {
            Some(format!(
                "{name} is empty: check that the dump was made without errors, and that `kubectl exec` has --stdin"
            ))
        } else if UTF_16_MARKS.iter().any(|mark| self.0.starts_with(mark)) {
            Some(format!(
                "{name} is encoded in UTF-16, as by > in PowerShell, which also changes characters outside of ASCII: dump the \
                 database again with --result-file=FILE"
            ))
        } else if let Some((_, program)) = compressions.find(|(mark, _)| self.0.starts_with(mark)) {
            Some(format!(
                "{name} is compressed with {program}: decompress it, or use gzip"
            ))
        } else if text.contains("<mysqldump") {
            Some(format!(
                "{name} is a dump in XML: dump the database again without --xml"
            ))
        } else {
            let mut messages = text.lines().filter(|line| line.contains("dump: "));
            match messages.try_for_each(mysqldump::check_message) {
                Err(CopyError::Source(problem)) => Some(problem),
                _ => None,
            }
        }
    }
}

/// Opens a file, also one with gzip or a byte order mark.
pub(super) fn open(path: &Path) -> io::Result<Box<dyn BufRead + Send>> {
    let mut file = BufReader::new(File::open(path)?);
    let mut input: Box<dyn BufRead + Send> = if file.fill_buf()?.starts_with(&[0x1f, 0x8b]) {
        Box::new(BufReader::new(MultiGzDecoder::new(file)))
    } else {
        Box::new(file)
    };
    if input.fill_buf()?.starts_with(UTF_8_MARK) {
        input.consume(UTF_8_MARK.len());
    }
    Ok(input)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognizes_files_by_their_content() {
        let mut archive = vec![0; 512];
        archive[257..262].copy_from_slice(b"ustar");
        for (head, expected) in [
            (&b"SQLite format 3\0..."[..], Some(FileKind::Sqlite)),
            (&archive, Some(FileKind::Archive)),
            (
                b"/*M!999999\\- enable the sandbox mode */ \n-- MariaDB dump 10.19",
                Some(FileKind::MySql),
            ),
            // With --compatible=ansi.
            (
                b"-- MySQL dump\nDROP TABLE IF EXISTS \"acl\";",
                Some(FileKind::MySql),
            ),
            (
                b"DROP TABLE IF EXISTS \"logdb\";\nPRAGMA foreign_keys=OFF;\n-- MySQL dump",
                Some(FileKind::SqliteStatements),
            ),
            (b"PGDMP", None),
            (b"", None),
        ] {
            let kind = Head(head.to_vec()).kind();
            assert_eq!(kind, expected, "{:?}", String::from_utf8_lossy(head));
        }
    }
}
