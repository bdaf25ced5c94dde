//! Formats one record as text or JSON.

use std::io::Write as _;

use serde::Serialize;

use super::visible::{visible, write_json};

/// The format of the stream (`ONEPOD_LOG_FORMAT`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Format {
    /// For people: time, severity, service, message.
    #[default]
    Text,
    /// One JSON object per record: `time`, `severity`, `service`, `message`.
    Json,
}

/// The severity of a record, the highest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Severity {
    Error,
    #[serde(rename = "WARN")]
    Warning,
    Info,
    Debug,
}

impl Severity {
    fn padded(self) -> &'static str {
        match self {
            Self::Error => "ERROR",
            Self::Warning => "WARN ",
            Self::Info => "INFO ",
            Self::Debug => "DEBUG",
        }
    }
}

/// Appends one record with its newline. Bytes that are not UTF-8 become U+FFFD, and control characters are escaped.
///
/// As text, every further line of a record repeats the prefix and adds a bar. As JSON, a record is always one line.
pub(super) fn append(
    out: &mut Vec<u8>,
    format: Format,
    time: &str,
    severity: Severity,
    service: &str,
    message: &[u8],
) {
    let message = &*String::from_utf8_lossy(message);
    match format {
        Format::Text => {
            let mut separator = "  ";
            for line in message.split('\n') {
                let line = visible(line.strip_suffix('\r').unwrap_or(line));
                for part in [time, " ", severity.padded(), " ", service, separator, &line, "\n"] {
                    out.extend_from_slice(part.as_bytes());
                }
                separator = "  | ";
            }
        }
        Format::Json => {
            let line = JsonLine {
                time,
                severity,
                service,
                message,
            };
            // Neither the Vec nor these types can fail.
            let _ = write_json(&mut *out, &line);
            let _ = out.write_all(b"\n");
        }
    }
}

#[derive(Serialize)]
struct JsonLine<'a> {
    time: &'a str,
    severity: Severity,
    service: &'a str,
    message: &'a str,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(format: Format, severity: Severity, message: &[u8]) -> String {
        let mut out = Vec::new();
        append(&mut out, format, "TIME", severity, "oned", message);
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn text_has_a_prefix_on_every_line() {
        for (severity, message, expected) in [
            (Severity::Info, &b"message"[..], "TIME INFO  oned  message\n"),
            (
                Severity::Error,
                b"\x1b[31mred\xff",
                "TIME ERROR oned  \\u{1b}[31mred\u{fffd}\n",
            ),
            (
                Severity::Warning,
                b"it failed\r\n  at x\n\nend",
                "TIME WARN  oned  it failed\nTIME WARN  oned  |   at x\nTIME WARN  oned  | \nTIME WARN  oned  | end\n",
            ),
        ] {
            assert_eq!(line(Format::Text, severity, message), expected, "{message:?}");
        }
    }

    #[test]
    fn json_is_one_line_per_record() {
        let line = line(Format::Json, Severity::Warning, b"\"a\"\n\t\xff\x01");
        assert_eq!(line.matches('\n').count(), 1);
        let value: serde_json::Value = serde_json::from_str(&line).unwrap();
        assert_eq!(value["severity"], "WARN");
        assert_eq!(value["message"], "\"a\"\n\t\u{fffd}\u{1}");
    }
}
