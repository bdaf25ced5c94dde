//! Tests of the command line and of its help.

use std::fs;
use std::path::Path;

use clap::Command;

use super::*;

mod pasted;

fn command() -> Command {
    super::command(None, 100).version("0.0.0")
}

#[test]
fn the_command_line_is_consistent() {
    command().debug_assert();
}

#[test]
fn every_command_documents_examples_and_exit_codes() {
    let mut command = command();
    command.build();
    for subcommand in command
        .get_subcommands_mut()
        .filter(|subcommand| !subcommand.is_hide_set())
    {
        let name = subcommand.get_name().to_owned();
        if name == "help" {
            continue;
        }
        let help = subcommand.render_help().to_string();
        for part in ["\nExit codes:\n", "\n   0  ", "\nExamples:\n  "] {
            assert!(help.contains(part), "{name}: no {part:?} in\n{help}");
        }
        assert!(help.lines().all(|line| line.len() <= 120), "{name}: {help}");
        for argument in subcommand
            .get_arguments()
            .filter(|argument| !argument.is_hide_set())
        {
            assert!(argument.get_help().is_some(), "{name}: {argument} has no help");
        }
    }
}

#[test]
fn the_help_fits_its_terminal_except_for_examples() {
    fn check(command: &mut Command, width: usize) {
        let help = command.render_help().to_string();
        let text = help.split("\nExamples:\n").next().unwrap();
        let is_pasted = |line: &str| line.starts_with("Usage: ") || line.starts_with("  kubectl ");
        for line in text.lines().filter(|line| !is_pasted(line)) {
            assert!(line.chars().count() <= width, "{width}: {line}");
        }
        command
            .get_subcommands_mut()
            .for_each(|command| check(command, width));
    }
    for (plugin, width) in [(None, 60), (Some("kubectl opennebula"), 80), (None, 100)] {
        let mut command = super::command(plugin, width);
        command.build();
        check(&mut command, width);
    }
}

#[test]
fn the_help_lists_each_command_in_its_group() {
    let help = command().render_help().to_string();
    let (for_people, for_the_chart) = help.split_once("Commands for the image and the chart:").unwrap();
    for subcommand in command()
        .get_subcommands()
        .filter(|subcommand| !subcommand.is_hide_set())
    {
        let name = subcommand.get_name();
        let is_listed = |group: &str| group.contains(&format!("\n  {name} "));
        let expected = FOR_THE_CHART.contains(&name);
        assert_eq!(
            (is_listed(for_the_chart), is_listed(for_people)),
            (expected, !expected),
            "{name}"
        );
    }
    assert!(
        FOR_THE_CHART
            .iter()
            .all(|name| command().find_subcommand(name).is_some())
    );
}

#[test]
fn the_reference_is_current() {
    fn section(command: &mut Command, name: &str) -> String {
        let help = command.render_help().to_string();
        let lines: String = help
            .lines()
            .map(|line| format!("{}\n", line.trim_end()))
            .collect();
        let mut text = format!("\n## {name}\n\n```text\n{lines}```\n");
        for subcommand in command.get_subcommands_mut() {
            if !subcommand.is_hide_set() && subcommand.get_name() != "help" {
                let name = format!("{name} {}", subcommand.get_name());
                text += &section(subcommand, &name);
            }
        }
        text
    }
    let mut command = super::command(None, 140).version("0.0.0");
    command.build();
    let page = format!(
        "<!-- Made from crates/onepod/src/cli.rs by its tests: UPDATE=1 cargo test -p onepod --lib reference -->\n# Command line\n{}",
        section(&mut command, "onepod")
    );
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/cli.md");
    if std::env::var_os("UPDATE").is_some() {
        fs::write(&path, &page).unwrap();
    }
    assert!(
        fs::read_to_string(path).unwrap() == page,
        "docs/cli.md is out of date: see its first line"
    );
}

#[test]
fn validates_the_arguments_of_discover() {
    let dir = tempfile::tempdir().unwrap();
    let given = |service: &str, output: &str, timeout: &str| {
        let output = dir.path().join(output).display().to_string();
        let arguments = [("service", service), ("output", &output), ("timeout", timeout)];
        let arguments = arguments.map(|(name, value)| format!("--{name}={value}"));
        let line = ["onepod", "discover"].map(str::to_owned);
        Cli::try_parse_from(line.into_iter().chain(arguments)).map_err(|error| error.to_string())
    };
    for timeout in ["1s", "90s", "2m", "1m30s", "24h"] {
        let parsed = given("opennebula-monitord", "address", timeout);
        assert!(parsed.is_ok(), "{timeout}: {parsed:?}");
    }
    for timeout in ["90", "-2m", "0s", "25h", "soon"] {
        let error = given("opennebula-monitord", "address", timeout).unwrap_err();
        assert!(error.contains("from 1s to 24h"), "{timeout}: {error}");
    }
    for service in ["Monitord", "a.b", "-a", "a-", "../secrets/x", &"x".repeat(64)] {
        let error = given(service, "address", "2m").unwrap_err();
        assert!(error.contains("1 to 63 lower-case letters"), "{service}: {error}");
    }
    assert!(given("", "address", "2m").is_err());
    assert!(given("a", "address", "").is_err());
    for (output, reason) in [("absent/address", "mount a volume there"), ("", "is a directory")] {
        let error = given("opennebula-monitord", output, "2m").unwrap_err();
        assert!(error.contains(reason), "{output}: {error}");
    }
}

/// The tests of the chart have the other entries.
#[test]
fn the_commands_and_the_status_of_the_releases_are_whole() {
    fn has_field(value: &serde_json::Value, path: &[&str]) -> bool {
        let [name, rest @ ..] = path else { return true };
        match name.strip_suffix("[]") {
            Some(name) => value[name]
                .as_array()
                .is_some_and(|items| items.iter().any(|item| has_field(item, rest))),
            None => value.get(name).is_some_and(|value| has_field(value, rest)),
        }
    }
    let parse = |text| serde_json::from_str::<serde_json::Map<_, _>>(text).unwrap();
    let mut status = parse(include_str!("../../tests/data/status.json"));
    status.extend(parse(include_str!("../../tests/data/status-optional.json")));
    let status: onepod_status::report::StatusReport = serde_json::from_value(status.into()).unwrap();
    let status = serde_json::to_value(status).unwrap();
    let root = command();
    let has_command = |words: &str| {
        let found = words.split(' ').try_fold(&root, |command, word| {
            let mut flags = command.get_arguments().flat_map(|flag| {
                let long = flag
                    .get_long()
                    .into_iter()
                    .chain(flag.get_all_aliases().unwrap_or_default());
                long.map(|name| format!("--{name}"))
                    .chain(flag.get_short().map(|letter| format!("-{letter}")))
            });
            command
                .find_subcommand(word)
                .or(flags.any(|flag| flag == word).then_some(command))
        });
        found.is_some()
    };
    let is_gone = |line: &&str| match line.split_once(' ') {
        Some(("command", words)) => !has_command(words),
        Some(("status", path)) => !has_field(&status, &path.split('.').skip(1).collect::<Vec<_>>()),
        _ => false,
    };
    let list = include_str!("../../../../tests/chart/interface.txt");
    assert_eq!(list.lines().filter(is_gone).collect::<Vec<_>>(), [""; 0]);
}
