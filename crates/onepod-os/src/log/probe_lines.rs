//! Recognizes the log lines that services write about onepod's own readiness probes. There are thousands a day, and they say
//! nothing that `/status` does not, so the stream leaves them out. The service's log file has them.
//!
//! Only successful answers are left out, and only if the line shows that the client was onepod. With oned it is the form of the
//! call: no other client asks for its own user or for a zone without the third parameter. With the Ruby servers it is the path.

use std::collections::VecDeque;

/// The path that probes request from the Ruby servers (`services.toml`). The servers answer with an error, which shows that they
/// are ready. OneGate logs an error for every GET, so the probe uses TRACE there.
const PROBE_PATH: &str = "/onepod-readiness";

/// The end of oned's line for the probe's call with the default `LOG_CALL_FORMAT`: until 7.0, and since 7.2.
const CALLS: [&str; 2] = [" one.user.info invoked , -1", " one.user.info invoked -1"];
/// The probe's address as a server sees it that listens on 0.0.0.0, and on ::.
const CLIENTS: [&str; 2] = ["127.0.0.1", "::ffff:127.0.0.1"];
/// The same for the call that finds out whether the zone is quiesced, without the zone's number.
const ZONE_CALLS: [&str; 2] = [" one.zone.info invoked , ", " one.zone.info invoked "];
const SUCCESS: [&str; 2] = [" one.user.info result SUCCESS", " one.zone.info result SUCCESS"];

/// The maximum number of calls without a result yet. oned answers at once, several calls at a time.
const MAX_OPEN_CALLS: usize = 16;

/// Recognizes the lines of one source.
#[derive(Debug, Default)]
pub(super) struct ProbeLines {
    /// The request numbers of the probe's calls in oned's log.
    calls: VecDeque<String>,
}

impl ProbeLines {
    pub(super) fn matches(&mut self, line: &[u8]) -> bool {
        std::str::from_utf8(line).is_ok_and(|line| self.is_call(line) || is_http_request(line))
    }

    fn is_call(&mut self, line: &str) -> bool {
        let Some((request, rest)) = after(line, "]: Req:").and_then(|rest| rest.split_once(" UID:")) else {
            return false;
        };
        let rest = rest.trim_start_matches(|next: char| next.is_ascii_digit());
        let is_known = self.calls.iter().any(|call| call == request);
        let call = rest.strip_prefix(" IP:").and_then(after_client);
        let is_own = |call: &str| {
            CALLS.contains(&call)
                || ZONE_CALLS.contains(&call.trim_end_matches(|last: char| last.is_ascii_digit()))
        };
        if !call.is_some_and(is_own) {
            return is_known && SUCCESS.iter().any(|success| rest.starts_with(success));
        }
        if !is_known {
            self.calls.truncate(MAX_OPEN_CALLS - 1);
            self.calls.push_front(request.to_owned());
        }
        true
    }
}

/// The text after the first `mark`, which must start with `]`. This runs twice for every line, and most lines have few brackets.
fn after<'a>(line: &'a str, mark: &str) -> Option<&'a str> {
    memchr::memchr_iter(b']', line.as_bytes()).find_map(|index| line.get(index..)?.strip_prefix(mark))
}

/// The text after the probe's address.
fn after_client(text: &str) -> Option<&str> {
    CLIENTS.iter().find_map(|client| text.strip_prefix(client))
}

/// Whether this is a line of `Rack::CommonLogger`, with the prefix of the server's own logger, for a request of the probe.
fn is_http_request(line: &str) -> bool {
    after(line, "]: ")
        .and_then(after_client)
        .and_then(|rest| rest.strip_prefix(" - - ["))
        .and_then(|rest| rest.split_once("] \""))
        .and_then(|(_, request)| {
            request
                .strip_prefix("GET ")
                .or_else(|| request.strip_prefix("TRACE "))
        })
        .and_then(|request| request.strip_prefix(PROBE_PATH))
        .is_some_and(|rest| rest.starts_with(" HTTP/1.1\" 4"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_only_successful_calls_and_requests_of_the_probe() {
        #[derive(serde::Deserialize)]
        struct Line {
            text: String,
            is_probe: bool,
        }
        #[derive(serde::Deserialize)]
        struct Case {
            lines: Vec<Line>,
        }
        cases::check(include_str!("probe_lines/logs.yaml"), |case: Case| {
            let mut probe_lines = ProbeLines::default();
            for Line { text, is_probe } in case.lines {
                assert_eq!(probe_lines.matches(text.as_bytes()), is_probe, "{text}");
            }
        });
    }

    #[test]
    fn services_toml_uses_the_path() {
        let services = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../../image/services.toml"));
        for port in [2474, 5030, 13013, 10780] {
            let url = format!("= \"http://127.0.0.1:{port}{PROBE_PATH}\"");
            assert!(services.contains(&url), "{url}");
        }
    }
}
