//! The commands that pages, alerts and messages show go through the real parser. Those of OpenNebula's own programs are left out.

use std::fs;
use std::path::{Path, PathBuf};

use clap::ArgMatches;
use clap::error::ErrorKind;

/// Logs that belong to no unit. The fault `advice::the_runbooks_logs_exist` asks a real pod for those of the runbooks.
const OTHER_LOGS: [&str; 2] = ["onepod", "restic"];

/// Stands for a placeholder.
const ANY: &str = "ANY";

/// What a placeholder can be: an id, a name, or a command.
const SAMPLES: [&str; 3] = ["7", "oned", "status"];

/// Whether a command may lack its arguments.
#[derive(Clone, Copy, PartialEq)]
enum Use {
    Pasted,
    Mentioned,
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn files_below(folder: &Path, extension: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let files = entries.flat_map(|path| {
        if path.is_dir() {
            files_below(&path, extension)
        } else {
            vec![path]
        }
    });
    files
        .filter(|file| file.extension().is_some_and(|own| own == extension))
        .collect()
}

/// Replaces each part from `open` to `close` with [`ANY`].
fn without_placeholders(text: &str, open: &str, close: &str) -> String {
    let mut parts = text.split(open);
    let first = parts.next().unwrap().to_owned();
    parts.fold(first, |text, part| {
        text + ANY + part.split_once(close).map_or(part, |(_, rest)| rest)
    })
}

/// The words of a command as a shell splits them, up to an operator or to the end of a quotation around the command.
fn words(command: &str) -> Vec<String> {
    let (mut words, mut word, mut quote) = (Vec::new(), String::new(), None);
    for letter in without_placeholders(&without_placeholders(command, "${", "}"), "$(", ")").chars() {
        match (quote, letter) {
            (Some(open), _) if letter == open => quote = None,
            (None, '"' | '\'') if word.is_empty() || word.ends_with('=') => quote = Some(letter),
            (None, ' ') => words.push(std::mem::take(&mut word)),
            (None, '"' | '\'' | '`' | ';' | '|' | '&' | '#' | '<' | '>' | ')') => break,
            _ => word.push(letter),
        }
    }
    let sample = |word: String| match word.as_str() {
        "$DRIVER" => "kvm".to_owned(),
        "ADDRESS" => "http://edge:2633/RPC2".to_owned(),
        _ if word
            .chars()
            .all(|letter| letter.is_ascii_uppercase() || letter == '_') =>
        {
            ANY.to_owned()
        }
        _ => word
            .split_once('$')
            .map_or_else(|| word.clone(), |(before, _)| format!("{before}{ANY}")),
    };
    words
        .into_iter()
        .chain([word])
        .filter(|word| !word.is_empty())
        .map(sample)
        .collect()
}

/// The arguments of each call of onepod in a line of code, also behind the plugin.
fn calls(code: &str) -> Vec<Vec<String>> {
    let code = support::plugin::expand_calls(code);
    let calls = code.match_indices("onepod ").filter_map(|(index, name)| {
        let (before, rest) = (code[..index].trim_end(), &code[index + name.len()..]);
        let is_call = before.is_empty()
            || [" --", " opennebula", "|", "&&", "`", "'"]
                .iter()
                .any(|end| before.ends_with(end));
        (is_call && rest.starts_with(|letter: char| letter.is_ascii_lowercase() || letter == '-'))
            .then(|| words(rest))
    });
    calls.collect()
}

/// Why the command would exit with 64, whatever its placeholders stand for.
fn mistake(words: &[String], usage: Use) -> Option<String> {
    let root = super::command();
    let is_only_a_name = words
        .iter()
        .try_fold(&root, |command, word| command.find_subcommand(word))
        .is_some();
    let mut mistakes = SAMPLES.map(|sample| {
        let words = words.iter().map(|word| word.replace(ANY, sample));
        match root
            .clone()
            .try_get_matches_from(["onepod".to_owned()].into_iter().chain(words))
        {
            Ok(matches) => unknown_unit(&matches),
            Err(error) if [ErrorKind::DisplayHelp, ErrorKind::DisplayVersion].contains(&error.kind()) => None,
            Err(_) if is_only_a_name && usage == Use::Mentioned => None,
            Err(error) => Some(error.to_string()),
        }
    });
    mistakes[0]
        .take()
        .filter(|_| mistakes[1..].iter().all(Option::is_some))
}

/// The parser takes any name for `logs` and `restart`, but the pod does not.
fn unknown_unit(matches: &ArgMatches) -> Option<String> {
    let (command, arguments) = matches
        .subcommand()
        .filter(|(name, _)| ["logs", "restart"].contains(name))?;
    let name = arguments.get_one::<String>("name")?.as_str();
    let units = include_str!("../../../../../image/services.toml");
    let is_unit = ["services", "tasks", "timers"]
        .iter()
        .any(|kind| units.contains(&format!("\n[{kind}.{name}]\n")));
    let is_known = is_unit || command == "logs" && OTHER_LOGS.contains(&name);
    (!is_known).then(|| format!("there is no service {name}"))
}

/// The lines of a page's blocks, and its inline code. In a runbook, the operator on call pastes the inline code too.
fn code_of_page(text: &str, inline: Use) -> Vec<(String, Use)> {
    let (mut code, mut prose, mut is_block) = (Vec::new(), String::new(), false);
    for line in text.replace("\\\n", "").lines() {
        if ["```", "~~~"]
            .iter()
            .any(|fence| line.trim_start().starts_with(fence))
        {
            is_block = !is_block;
        } else if is_block && !line.contains('`') {
            code.push((line.to_owned(), Use::Pasted));
        } else {
            prose.extend([line.trim(), " "]);
        }
    }
    code.extend(
        prose
            .split('`')
            .skip(1)
            .step_by(2)
            .map(|span| (span.to_owned(), inline)),
    );
    code
}

/// The commands between backticks in a file's messages. One that the reader is told to run must be whole.
fn code_of_messages(source: &str) -> Vec<(String, Use)> {
    let lines = source
        .lines()
        .map(str::trim_start)
        .take_while(|line| *line != "#[cfg(test)]" || source.contains("#[cfg(test)]\nmod tests;"));
    let text: Vec<&str> = lines.filter(|line| !line.starts_with("//")).collect();
    let text = text
        .join("\n")
        .replace("\\\n", "")
        .replace("{address}", "ADDRESS");
    let commands = text.match_indices("`onepod ").map(|(index, _)| {
        let command = text[index + 1..].split('`').next().unwrap();
        let is_order = ["run ", "Run ", "see ", "See "]
            .iter()
            .any(|verb| text[..index].ends_with(verb));
        (
            without_placeholders(command, "{", "}"),
            if is_order { Use::Pasted } else { Use::Mentioned },
        )
    });
    commands.collect()
}

fn mistakes(code: &[(String, Use)]) -> Vec<String> {
    let of_line = |(line, usage): &(String, Use)| {
        let found = calls(line)
            .into_iter()
            .filter_map(|words| mistake(&words, *usage));
        found.map(|error| format!("{line}: {error}")).collect::<Vec<_>>()
    };
    code.iter().flat_map(of_line).collect()
}

/// `at_least` shows that the commands were found.
fn check(files: &[PathBuf], at_least: usize, code_of: impl Fn(&str) -> Vec<(String, Use)>) {
    let (mut count, mut report) = (0, Vec::new());
    for file in files {
        let code = code_of(&fs::read_to_string(file).unwrap());
        count += code.iter().map(|(line, _)| calls(line).len()).sum::<usize>();
        report.extend(
            mistakes(&code)
                .iter()
                .map(|text| format!("{}: {text}", file.display())),
        );
    }
    assert!(report.is_empty(), "{}", report.join("\n"));
    assert!(count >= at_least, "only {count} commands");
}

#[test]
fn the_commands_of_the_runbooks_parse() {
    check(&files_below(&root().join("docs/runbooks"), "md"), 60, |text| {
        code_of_page(text, Use::Pasted)
    });
}

#[test]
fn the_commands_of_the_other_pages_parse() {
    let mut pages = files_below(&root().join("docs"), "md");
    // The reference is the help itself, with prose in its blocks.
    pages.retain(|page| !page.ends_with("docs/cli.md"));
    pages.extend(["README.md", "charts/opennebula/README.md"].map(|page| root().join(page)));
    check(&pages, 200, |text| code_of_page(text, Use::Mentioned));
}

#[test]
fn the_commands_of_the_alerts_and_the_notes_parse() {
    let chart = root().join("charts/opennebula");
    check(&[chart.join("files/alerts.yaml")], 20, |text| {
        let text = without_placeholders(text, "{{", "}}")
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ");
        text.split('"')
            .filter(|part| part.starts_with("kubectl "))
            .map(|part| (part.to_owned(), Use::Pasted))
            .collect()
    });
    check(&[chart.join("templates/NOTES.txt")], 5, |text| {
        without_placeholders(text, "{{", "}}")
            .lines()
            .map(|line| (line.to_owned(), Use::Pasted))
            .collect()
    });
}

#[test]
fn the_commands_of_the_messages_parse() {
    let mut sources = files_below(&root().join("crates"), "rs");
    sources.retain(|file| {
        let name = file.strip_prefix(root()).unwrap().to_str().unwrap();
        name.starts_with("crates/onepod") && !name.contains("tests")
    });
    check(&sources, 100, code_of_messages);
}

#[test]
fn the_examples_of_the_help_parse() {
    check(&[root().join("docs/cli.md")], 50, |text| {
        let examples = text
            .split("\nExamples:\n")
            .skip(1)
            .map(|rest| rest.split("```").next().unwrap());
        examples
            .flat_map(str::lines)
            // The parser of this command looks for a volume of the init container.
            .filter(|line| !line.contains("onepod discover "))
            .map(|line| (line.to_owned(), Use::Pasted))
            .collect()
    });
}

#[test]
fn a_missing_argument_and_an_unknown_name_are_found() {
    for (page, expected) in [
        (
            "Dump it with `kubectl opennebula -n $NAMESPACE --pod $POD\ndump`.",
            "<FILE>",
        ),
        (
            "```sh\nkubectl opennebula logs mysqldump -n 50  # its errors\n```",
            "no service mysqldump",
        ),
        ("`kubectl opennebula restart restic`", "no service restic"),
        (
            "~~~\nkubectl exec a -- onepod status \\\n  --jsno | jq\n~~~",
            "--jsno",
        ),
    ] {
        let found = mistakes(&code_of_page(page, Use::Pasted));
        assert!(
            found.len() == 1 && found[0].contains(expected),
            "{page}: {found:?}"
        );
    }
}
