//! Leaves out what services quote of users' requests and of the answers: it can hold passwords and tokens that onepod does not know.
//! A record keeps the name of its call, its ids and its outcome. The service's log file has the rest.

use std::borrow::Cow;
use std::sync::LazyLock;

use memchr::memmem;

const OMITTED: &[u8] = b"(omitted)";

/// Which part of the text after a mark is not the user's.
#[derive(Debug, Clone, Copy)]
enum Keep {
    Nothing,
    /// The ids at the start of a list.
    Numbers,
    /// The name of FireEdge's call.
    Call,
    /// An SQL statement up to its first value, and the server's error.
    Statement,
    /// The stack trace.
    NextLines,
}

/// The texts that precede users' data at the default log levels of 7.0.2 to 7.4.0.
const MARKS: [(&str, Keep); 27] = [
    // oned
    (" invoked ", Keep::Numbers),
    (" result SUCCESS, ", Keep::Numbers),
    ("rror parsing: ", Keep::Nothing),
    ("Could not find token: ", Keep::Nothing),
    ("_authenticate: ", Keep::Nothing),
    ("s) detected: ", Keep::Statement),
    ("SQL command was: ", Keep::Statement),
    // The results of hooks have their arguments.
    ("received: EXECUTE SUCCESS ", Keep::Numbers),
    ("received: EXECUTE FAILURE ", Keep::Numbers),
    // Failed commands of drivers
    ("DRV_ACTION=", Keep::NextLines),
    ("/market/s3/import ", Keep::NextLines),
    ("/market/http/import ", Keep::NextLines),
    // This is `<MARKET_DRIVER_` in Base64, with which the argument of a marketplace's other scripts begins.
    ("PE1BUktFVF9EUklWRVJf", Keep::NextLines),
    ("RESTIC_PASSWORD=", Keep::NextLines),
    ("AWS_SECRET_ACCESS_KEY=", Keep::NextLines),
    ("/exec\" ]; then ", Keep::Nothing),
    // FireEdge
    ("worker: ", Keep::Call),
    ("Error Login: ", Keep::Nothing),
    ("SyntaxError: Unexpected token '", Keep::Nothing),
    // The Ruby servers, whose JSON parser and whose errors for a missing method quote the value
    ("' is missing from ", Keep::Nothing),
    ("unexpected token at '", Keep::Nothing),
    ("unexpected token '", Keep::Nothing),
    ("unexpected character: '", Keep::Nothing),
    (", context: {", Keep::Nothing),
    ("' for {", Keep::NextLines),
    ("' for [", Keep::NextLines),
    ("' for \"", Keep::NextLines),
];

/// The arguments of this call are only the action, such as `terminate`, and an id.
const VM_ACTION: &[u8] = b" one.vm.action invoked ";

/// The marks by their first byte, so that one pass over a record finds all of them.
static BY_FIRST_BYTE: LazyLock<Vec<Vec<(&str, Keep)>>> = LazyLock::new(|| {
    let marks_of = |byte| {
        MARKS
            .into_iter()
            .filter(move |(mark, _)| mark.as_bytes().starts_with(&[byte]))
            .collect()
    };
    (0..=u8::MAX).map(marks_of).collect()
});

/// Filters the records of one source. A long or slow message arrives as several records, of which only the first has a time stamp.
#[derive(Debug, Default)]
pub(super) struct Payloads {
    has_time_stamps: bool,
    is_within_payload: bool,
}

impl Payloads {
    /// Call this before a record that began with a time stamp.
    pub(super) fn begin_message(&mut self) {
        self.has_time_stamps = true;
        self.is_within_payload = false;
    }

    /// `None` if the whole record continues a payload.
    pub(super) fn omit<'a>(&mut self, record: &'a [u8]) -> Option<Cow<'a, [u8]>> {
        if self.is_within_payload {
            return None;
        }
        let mut kept = Vec::new();
        let mut rest = record;
        while let Some((end, keep)) = first_mark(rest) {
            let (before, payload) = rest.split_at(end);
            let start = keep.start_of(payload);
            if start.len() == payload.len() || before.ends_with(VM_ACTION) {
                break;
            }
            kept.extend([before, start, OMITTED].concat());
            rest = match keep {
                Keep::NextLines => payload.split_at(up_to(payload, b"\n").len()).1,
                Keep::Statement => sql_error(payload),
                _ => b"",
            };
            self.is_within_payload |= self.has_time_stamps && !matches!(keep, Keep::NextLines);
        }
        Some(if kept.is_empty() {
            record.into()
        } else {
            [&kept, rest].concat().into()
        })
    }
}

/// Where the first mark ends.
fn first_mark(text: &[u8]) -> Option<(usize, Keep)> {
    let by_first_byte = BY_FIRST_BYTE.as_slice();
    let mut rest = text;
    while let [first, after @ ..] = rest {
        for (mark, keep) in by_first_byte.get(usize::from(*first))? {
            if rest.starts_with(mark.as_bytes()) {
                return Some((text.len() - rest.len() + mark.len(), *keep));
            }
        }
        rest = after;
    }
    None
}

impl Keep {
    fn start_of(self, payload: &[u8]) -> &[u8] {
        match self {
            Self::Nothing | Self::NextLines => b"",
            Self::Call => up_to(payload, b"["),
            Self::Statement => {
                let start = up_to(payload, b"'\"");
                let has_values = memmem::find(start, b", error").is_none();
                if has_values { start } else { payload }
            }
            Self::Numbers => {
                let words = payload.split_inclusive(|byte| *byte == b' ');
                payload
                    .split_at(words.take_while(|word| is_number(word)).map(<[u8]>::len).sum())
                    .0
            }
        }
    }
}

/// A number, a boolean or nothing, with its separator.
fn is_number(word: &[u8]) -> bool {
    str::from_utf8(word).is_ok_and(|word| {
        let word = word.trim_end_matches([',', ' ']);
        matches!(word, "" | "true" | "false") || word.parse::<i32>().is_ok()
    })
}

/// oned writes the error after the statement, and the server's message can quote a value.
fn sql_error(payload: &[u8]) -> &[u8] {
    let error = memmem::rfind(payload, b", error").map(|index| payload.split_at(index).1);
    let error = error.filter(|error| matches!(error.get(7..9), Some([b':', b' '] | [b' ', b'0'..=b'9'])));
    up_to(error.unwrap_or_default(), b"'\"\n]")
}

fn up_to<'a>(text: &'a [u8], ends: &[u8]) -> &'a [u8] {
    text.split(|byte| ends.contains(byte)).next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::log::Severity;
    use crate::log::record::{RecordParser, Sink};

    #[test]
    fn keeps_names_ids_and_outcomes() {
        #[derive(serde::Deserialize)]
        struct Case {
            record: String,
            logged: Option<String>,
        }
        cases::check(include_str!("payloads/records.yaml"), |case: Case| {
            let logged = Payloads::default().omit(case.record.as_bytes()).unwrap();
            assert_eq!(
                &String::from_utf8_lossy(&logged),
                case.logged.as_ref().unwrap_or(&case.record)
            );
        });
    }

    impl Sink for (Payloads, Vec<u8>) {
        fn begin_message(&mut self) {
            self.0.begin_message();
        }

        fn record(&mut self, _: Severity, message: &[u8], _: usize) {
            self.1
                .extend_from_slice(&self.0.omit(message).unwrap_or_default());
        }

        fn redact(&self, _: &mut Vec<u8>) {}
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 32, rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn a_payload_of_any_length_and_pace_ends_at_the_next_message(
            line in "(\\[E\\]: )?canary{1,100}\n?", lines in 1..2000_usize, chunk in 1..20_000_usize,
        ) {
            let time = "Thu Dec 31 10:00:00 2026";
            let log = format!("{time} Error parsing: {}\n{time} next\n", line.repeat(lines));
            let (mut parser, mut sink) = (RecordParser::default(), (Payloads::default(), Vec::new()));
            for chunk in log.as_bytes().chunks(chunk) {
                parser.feed(chunk, &mut sink);
                parser.flush(&mut sink);
            }
            prop_assert_eq!(String::from_utf8_lossy(&sink.1), "Error parsing: (omitted)next");
        }
    }
}
