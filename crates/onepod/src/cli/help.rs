//! Lays out the help for the width of its terminal.
//!
//! clap would wrap each line of the source again, break examples that people paste, and has no headings for groups of commands. It
//! leaves the text of a template alone, so the lists of commands and the text after the options go there.

use clap::Command;

use crate::commands::table::wrap;

/// An exit code stands in the first columns of its line, as in "  64  invalid settings".
const EXIT_CODE_WIDTH: usize = 6;
const COMMAND_WIDTH: usize = 12;

/// On a narrower terminal, the terminal itself wraps the lines.
const MIN_TEXT_WIDTH: usize = 20;

const USAGE: &str = "{about-with-newline}\n{usage-heading} {usage}\n\n";

/// `for_the_chart` names the commands that get a list of their own, because people need not run them.
pub(super) fn laid_out(root: Command, for_the_chart: &[&str], width: usize) -> Command {
    let list = |is_for_the_chart: bool| -> String {
        let commands = root.get_subcommands().filter(|command| !command.is_hide_set());
        commands
            .filter(|command| for_the_chart.contains(&command.get_name()) == is_for_the_chart)
            .map(|command| {
                let about = command.get_about().map_or_default(ToString::to_string);
                hanging(
                    &format!("{:COMMAND_WIDTH$}", format!("  {}", command.get_name())),
                    &about,
                    width,
                )
            })
            .collect()
    };
    let body = format!(
        "Commands for people:\n{}\nCommands for the image and the chart:\n{}\nOptions:\n{{options}}",
        list(false),
        list(true)
    );
    with_template(root, &body, width).term_width(width)
}

fn with_template(command: Command, body: &str, width: usize) -> Command {
    let after = command
        .get_after_help()
        .map(|text| format!("\n\n{}", reflowed(&text.to_string(), width)));
    command
        .help_template(format!("{USAGE}{body}{}", after.unwrap_or_default()))
        .mut_subcommands(|command| with_template(command, "{all-args}", width))
}

/// Joins the lines of each paragraph and of each exit code, and wraps them anew. Other indented lines are examples, and stay.
fn reflowed(text: &str, width: usize) -> String {
    let mut out = String::new();
    let mut lines = text.lines().peekable();
    while let Some(line) = lines.next() {
        let exit_code = line
            .split_at_checked(EXIT_CODE_WIDTH)
            .filter(|(code, _)| code.starts_with(' ') && code.trim().parse::<u8>().is_ok());
        let (label, first) = exit_code.unwrap_or(("", line));
        if first.starts_with(' ') || first.is_empty() {
            out += line;
            out.push('\n');
            continue;
        }
        let mut joined = first.to_owned();
        let continues = |next: &&str| !next.is_empty() && next.len() - next.trim_start().len() == label.len();
        while let Some(next) = lines.next_if(continues) {
            joined.push(' ');
            joined += next.trim_start();
        }
        out += &hanging(label, &joined, width);
    }
    out
}

/// The text beside its label, with all lines indented alike.
fn hanging(label: &str, text: &str, width: usize) -> String {
    let indent = " ".repeat(label.len());
    let mut out = String::new();
    for line in wrap(text, width.saturating_sub(label.len()).max(MIN_TEXT_WIDTH)) {
        out += if out.is_empty() { label } else { &indent };
        out += &line;
        out.push('\n');
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_wrapped_once_and_examples_stay_whole() {
        let text = "\
One two three four five six seven
eight nine.

Exit codes:
   0  done
  64  an argument or a setting is
      not valid

Examples:
  onepod restore latest --overwrite opennebula \\
    --clone";
        insta::assert_snapshot!(reflowed(text, 28), @r"
        One two three four five six
        seven eight nine.

        Exit codes:
           0  done
          64  an argument or a
              setting is not valid

        Examples:
          onepod restore latest --overwrite opennebula \
            --clone
        ");
    }
}
