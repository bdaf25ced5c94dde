//! Parses single lines in the formats of the services' loggers: severity, message, and whether the line starts a record.
//!
//! The formats are those of oned, monitord and the scheduler (`Log.cc`), of the Ruby servers (`CloudServer.rb`, `log.rb`,
//! `onehem-server.rb`), of FireEdge (`logger.js`), of Ruby's own logger and of guacd, in releases 7.0.2 to 7.4.0.

use super::Severity;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Line<'a> {
    /// The line has the prefix of a logger: it starts a record, and following lines without one belong to it.
    pub(super) is_logged: bool,
    pub(super) severity: Option<Severity>,
    /// The line without its own time.
    pub(super) message: &'a [u8],
}

/// Parses a line without its newline.
pub(super) fn parse(line: &[u8]) -> Line<'_> {
    match line.first() {
        Some(b'[') => parse_fireedge(line).unwrap_or_else(|| parse_tags(line, false)),
        Some(b'A'..=b'Z') => match strip_pattern(line, CTIME) {
            Some(message) => parse_tags(message, true),
            None => parse_ruby(line).unwrap_or_else(|| parse_plain(line)),
        },
        _ => parse_plain(line),
    }
}

/// `Www Mmm dd hh:mm:ss yyyy `, see `ctime(3)`.
const CTIME: &[u8] = b"aaa aaa _d dd:dd:dd dddd ";

/// `[2026-11-23T10:14:29.123Z] - [`, then the level.
const FIREEDGE: &[u8] = b"[dddd-dd-ddTdd:dd:dd.dddZ] - [";

/// `E, [2026-11-23T10:14:29.123456 #1234] `, then the level again, `-- `, the program's name and the text.
const RUBY: &[u8] = b"A, [dddd-dd-ddTdd:dd:dd.dddddd #";

/// The text after a prefix that matches the pattern: `d` is a digit, `_` a digit or a space, `a` a letter, `A` a capital letter,
/// and every other character itself.
fn strip_pattern<'a>(line: &'a [u8], pattern: &[u8]) -> Option<&'a [u8]> {
    let (prefix, rest) = line.split_at_checked(pattern.len())?;
    let matches = pattern.iter().zip(prefix).all(|(pattern, byte)| match pattern {
        b'd' => byte.is_ascii_digit(),
        b'_' => byte.is_ascii_digit() || *byte == b' ',
        b'a' => byte.is_ascii_alphabetic(),
        b'A' => byte.is_ascii_uppercase(),
        literal => byte == literal,
    });
    matches.then_some(rest)
}

/// `[Z0][ONE][E]: text` as oned writes it, `[E]: text` and `[E] [SRV]: text` as the Ruby servers do.
fn parse_tags(message: &[u8], has_time: bool) -> Line<'_> {
    let mut severity = None;
    let mut rest = message;
    while let Some(tag) = rest.strip_prefix(b"[") {
        let Some(end) = tag.iter().take(8).position(|byte| *byte == b']') else {
            break;
        };
        let (tag, after) = tag.split_at(end);
        severity = match tag {
            b"E" | b"F" => Some(Severity::Error),
            b"W" => Some(Severity::Warning),
            b"I" | b"U" => Some(Severity::Info),
            b"D" | b"DD" | b"DDD" => Some(Severity::Debug),
            _ => None,
        };
        if severity.is_some() {
            break;
        }
        rest = after.get(1..).unwrap_or_default();
    }
    Line {
        is_logged: has_time || severity.is_some(),
        severity,
        message,
    }
}

fn parse_fireedge(line: &[u8]) -> Option<Line<'_>> {
    let rest = strip_pattern(line, FIREEDGE)?;
    let end = rest.iter().take(10).position(|byte| *byte == b']')?;
    let (level, text) = rest.split_at(end);
    let severity = match level {
        b"error" => Severity::Error,
        // FireEdge's own list of levels misspells it.
        b"warn" | b"warm" => Severity::Warning,
        b"info" => Severity::Info,
        b"http" | b"verbose" | b"debug" | b"silly" => Severity::Debug,
        _ => return None,
    };
    let text = text.strip_prefix(b"]").unwrap_or(text);
    Some(Line {
        is_logged: true,
        severity: Some(severity),
        message: text.strip_prefix(b" ").unwrap_or(text),
    })
}

fn parse_ruby(line: &[u8]) -> Option<Line<'_>> {
    let text = after(strip_pattern(line, RUBY)?, b" -- ")?;
    let severity = match line.first()? {
        b'E' | b'F' => Severity::Error,
        b'W' => Severity::Warning,
        b'D' => Severity::Debug,
        _ => Severity::Info,
    };
    Some(Line {
        is_logged: true,
        severity: Some(severity),
        message: text.strip_prefix(b": ").unwrap_or(text),
    })
}

/// The text after the first `mark`.
fn after<'a>(text: &'a [u8], mark: &[u8]) -> Option<&'a [u8]> {
    let index = text.windows(mark.len()).position(|window| window == mark)?;
    text.get(index + mark.len()..)
}

/// How programs start a line that reports a problem.
const LEVELS: [(&[u8], Severity); 6] = [
    (b"error", Severity::Error),
    (b"fatal", Severity::Error),
    (b"critical", Severity::Error),
    (b"warning", Severity::Warning),
    (b"warn", Severity::Warning),
    (b"debug", Severity::Debug),
];

/// How sentences about a failure start. oned prints the reason of its exit on standard error without a level (`Nebula.cc`, 7.0.2).
const FAILURES: [&[u8]; 8] = [
    b"Error ",
    b"Could not ",
    b"Cannot ",
    b"Unable to ",
    b"Failed to ",
    b"Database version mismatch",
    b"Database has to be bootstraped",
    b"Unknown LOG_SYSTEM",
];

/// A line without a logger's prefix.
fn parse_plain(line: &[u8]) -> Line<'_> {
    // `guacd[12]: ERROR:\ttext`
    let guacd = line.strip_prefix(b"guacd[").and_then(|rest| after(rest, b"]: "));
    let text = guacd.unwrap_or(line);
    let level = LEVELS.into_iter().find_map(|(level, severity)| {
        let (start, rest) = text.split_at_checked(level.len())?;
        (rest.first() == Some(&b':') && start.eq_ignore_ascii_case(level)).then_some(severity)
    });
    let is_failure = || FAILURES.iter().any(|start| line.starts_with(start));
    Line {
        is_logged: false,
        severity: level.or_else(|| is_failure().then_some(Severity::Error)),
        message: line,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::Severity::{Debug, Error, Info, Warning};
    use super::*;

    #[test]
    fn parses_the_format_of_every_logger() {
        for (prefix, message, severity) in [
            (
                "Mon Nov 23 10:14:29 2026 ",
                "[Z0][ONE][E]: Could not connect",
                Some(Error),
            ),
            ("Mon Nov  2 10:14:29 2026 ", "[Z0][MON][W]: x", Some(Warning)),
            ("", "[Z0][ReM][D]: Req:1", Some(Debug)),
            ("Mon Nov  2 10:14:29 2026 ", "[Z0][SCHED][DDD]: x", Some(Debug)),
            ("Mon Nov  2 10:14:29 2026 ", "Starting", None),
            // OneFlow, OneGate and the hook manager; OneForm; OneKS.
            ("Mon Nov 02 10:14:29 2026 ", "[E]: [LCM] x", Some(Error)),
            ("Mon Nov 02 10:14:29 2026 ", "[W] [LOG]: x", Some(Warning)),
            // Ruby's level FATAL.
            ("Mon Nov 02 10:14:29 2026 ", "[F]: x", Some(Error)),
            // FireEdge, with its misspelt level and the level of HTTP requests.
            ("[2026-11-23T10:14:29.123Z] - [error] ", "it failed", Some(Error)),
            ("[2026-11-23T10:14:29.123Z] - [warm] ", "x", Some(Warning)),
            ("[2026-11-23T10:14:29.123Z] - [http] ", "x", Some(Debug)),
            ("[2026-11-23T10:14:29.123Z] - [info] ", "", Some(Info)),
            // Ruby's own logger.
            (
                "E, [2026-11-23T10:14:29.123456 #77] ERROR -- : ",
                "it failed",
                Some(Error),
            ),
            (
                "W, [2026-11-23T10:14:29.123456 #77]  WARN -- ",
                "puma: slow",
                Some(Warning),
            ),
        ] {
            let line = format!("{prefix}{message}");
            let found = parse(line.as_bytes());
            assert!(found.is_logged, "{line}");
            assert_eq!(found.message, message.as_bytes(), "{line}");
            assert_eq!(found.severity, severity, "{line}");
        }
    }

    #[test]
    fn finds_the_severity_of_lines_without_a_logger() {
        let check = |line: &[u8], severity: Option<Severity>| {
            let found = parse(line);
            let shown = line.escape_ascii();
            assert!(!found.is_logged, "`{shown}`");
            assert_eq!(found.message, line, "`{shown}`");
            assert_eq!(found.severity, severity, "`{shown}`");
        };
        for (line, severity) in [
            ("Error: Cannot start oned, opening lock file", Some(Error)),
            ("ERROR: x", Some(Error)),
            ("fatal: Cannot bind any address.", Some(Error)),
            ("guacd[12]: WARNING:\tx", Some(Warning)),
            ("guacd[12]: INFO:\tListening on host 127.0.0.1", None),
            ("Error bootstrapping database.", Some(Error)),
            ("Could not load an OpenNebula driver", Some(Error)),
            ("Database has to be bootstraped to start oned in HA", Some(Error)),
            ("error handling is fine", None),
            ("error", None),
            ("----------", None),
            ("", None),
            ("[", None),
            ("[E", None),
            ("[not a tag that ends", None),
            ("x [E]: later", None),
            ("[2026-11-23T10:14:29.123Z] - [unknown] x", None),
            ("E, [2026-11-23T10:14:29.123456 #77] ERROR", None),
        ] {
            check(line.as_bytes(), severity);
        }
        check(b"\xff\xfe", None);
    }

    proptest! {
        #[test]
        fn the_message_is_the_end_of_the_line(line in prop::collection::vec(any::<u8>(), 0..200)) {
            prop_assert!(line.ends_with(parse(&line).message));
        }
    }
}
