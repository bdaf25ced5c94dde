use proptest::prelude::*;

use super::*;
use crate::log::redact::Redactor;

const SECRET: &str = "QQQQ1QQQQ2QQQQ";

#[derive(Debug, Default)]
struct Found {
    records: Vec<(Severity, String)>,
    headlines: Vec<usize>,
}

impl Sink for Found {
    fn record(&mut self, severity: Severity, message: &[u8], headline: usize) {
        let message = String::from_utf8(message.to_owned()).unwrap();
        self.records.push((severity, message));
        self.headlines.push(headline);
    }

    fn redact(&self, line: &mut Vec<u8>) {
        let mut redactor = Redactor::default();
        redactor.add([SECRET.to_owned()]);
        *line = redactor.redact(line).into_owned();
    }
}

fn parse(chunks: &[&[u8]]) -> Found {
    let mut found = Found::default();
    let mut parser = RecordParser::default();
    for chunk in chunks {
        parser.feed(chunk, &mut found);
    }
    parser.finish(&mut found);
    found
}

fn records(text: &str) -> Vec<(Severity, String)> {
    parse(&[text.as_bytes()]).records
}

#[test]
fn no_part_of_a_secret_survives_the_split_of_a_long_line() {
    for secret in [SECRET, r#"{"PASSWORD":"QQQQ"}"#] {
        for (before, chunk) in (MAX_LINE - 20..=MAX_LINE).zip([7, 4096, 1 << 16].into_iter().cycle()) {
            for after in ["", "\n", &"b".repeat(MAX_LINE)] {
                let line = format!("{}{secret}{after}", "a".repeat(before));
                let found = parse(&line.as_bytes().chunks(chunk).collect::<Vec<_>>());
                let shown = found.records.iter().any(|(_, text)| text.contains('Q'));
                assert!(
                    !shown || line.trim_end().len() <= MAX_LINE,
                    "{secret} after {before} bytes"
                );
            }
        }
    }
}

#[test]
fn plain_lines_are_separate_records() {
    let records = records("one\ntwo\n\nthree\n");
    let lines: Vec<&str> = records.iter().map(|(_, line)| line.as_str()).collect();
    assert_eq!(lines, ["one", "two", "", "three"]);
}

#[test]
fn a_stack_trace_is_one_record_with_a_headline() {
    #[derive(serde::Deserialize)]
    struct Case {
        headline: usize,
        trace: String,
    }
    cases::check(include_str!("traces.yaml"), |case: Case| {
        let found = parse(&[format!("before\n{}\nafter\n", case.trace).as_bytes()]);
        let info = |text: &str| (Severity::Info, text.to_owned());
        assert_eq!(
            found.records,
            [info("before"), (Severity::Error, case.trace), info("after")]
        );
        assert_eq!(found.headlines, [0, case.headline, 0]);
    });
    // Ruby 3.4 has other quotes, and an error at the top level has no frame.
    let error = "/usr/lib/one/onegate/onegate-server.rb:7:in '<main>': it failed (RuntimeError)";
    assert_eq!(records(error), [(Severity::Error, error.to_owned())]);
}

#[test]
fn several_lines_of_a_logger_are_one_record() {
    let text = "Mon Nov 23 10:14:29 2026 [Z0][VMM][E]: DEPLOY: ERROR: deploy: it failed\nerror: internal error\nExitCode: 255\n\n\
                Mon Nov 23 10:14:29 2026 [Z0][VMM][I]: next\n\
                [2026-11-23T10:14:29.123Z] - [error] Error: x\n    at y (z.js:1:2)\nMon Nov 02 10:14:29 2026 [E]: it raised\n/usr/lib/one/x.rb:1:in 'a'\n";
    let expected = [
        (
            Severity::Error,
            "[Z0][VMM][E]: DEPLOY: ERROR: deploy: it failed\nerror: internal error\nExitCode: 255",
        ),
        (Severity::Info, "[Z0][VMM][I]: next"),
        (Severity::Error, "Error: x\n    at y (z.js:1:2)"),
        (Severity::Error, "[E]: it raised\n/usr/lib/one/x.rb:1:in 'a'"),
    ];
    assert_eq!(
        records(text),
        expected.map(|(severity, text)| (severity, text.to_owned()))
    );
}

#[test]
fn a_long_record_is_split_and_keeps_its_severity() {
    let mut text = "Mon Nov 23 10:14:29 2026 [Z0][ONE][E]: many\n".to_owned();
    text += &"x\n".repeat(3 * MAX_RECORD_LINES);
    let found = records(&text);
    assert_eq!(found.len(), 4);
    assert!(found.iter().all(|(severity, _)| *severity == Severity::Error));
    let lines: usize = found.iter().map(|(_, text)| text.lines().count()).sum();
    assert_eq!(lines, 3 * MAX_RECORD_LINES + 1);

    let line = format!("\n {}", "x".repeat(15_000));
    let found = records(&format!("a{}", line.repeat(3)));
    assert_eq!(found.len(), 2);
    assert!(found.iter().all(|(_, text)| text.len() <= MAX_RECORD));
}

#[test]
fn flush_completes_a_record_but_not_a_partial_line() {
    let mut found = Found::default();
    let mut parser = RecordParser::default();
    parser.feed(b"a\n b\nunfinish", &mut found);
    assert!(parser.has_pending());
    assert!(found.records.is_empty());
    parser.flush(&mut found);
    assert!(!parser.has_pending());
    parser.feed(b"ed\n", &mut found);
    parser.finish(&mut found);
    let expected = ["a\n b", "unfinished"].map(|text| (Severity::Info, text.to_owned()));
    assert_eq!(found.records, expected);
}

fn any_line() -> impl Strategy<Value = String> {
    prop_oneof![
        "[a-z ]{0,12}",
        Just(String::new()),
        Just("    at x (y:1:2)".to_owned()),
        Just("\tfrom /x.rb:1".to_owned()),
        Just("/x.js:12".to_owned()),
        Just("Traceback (most recent call last):".to_owned()),
        Just("Mon Nov 23 10:14:29 2026 [Z0][ONE][W]: w".to_owned()),
        Just("}".to_owned()),
        (1_usize..40_000).prop_map(|length| "x".repeat(length)),
    ]
}

proptest! {
    #[test]
    fn no_line_is_lost_and_the_size_of_chunks_does_not_matter(
        lines in prop::collection::vec(any_line(), 0..40),
        cuts in prop::collection::vec(any::<prop::sample::Index>(), 0..10),
    ) {
        let text = lines.join("\n");
        let mut cuts: Vec<usize> = cuts.iter().map(|cut| cut.index(text.len() + 1)).collect();
        cuts.extend([0, text.len()]);
        cuts.sort_unstable();
        let chunks: Vec<&[u8]> = cuts.windows(2).map(|cut| &text.as_bytes()[cut[0]..cut[1]]).collect();
        let found = parse(&chunks).records;
        prop_assert_eq!(&found, &records(&text));
        prop_assert!(found.iter().all(|(_, text)| text.len() <= MAX_RECORD));
        // Only blank lines at the end of a record and a logger's own time are left out.
        let compact = |text: &str| text.split_whitespace().collect::<String>();
        let output: String = found.iter().map(|(_, text)| compact(text)).collect();
        prop_assert_eq!(output, compact(&text).replace("MonNov2310:14:292026", ""));
    }
}
