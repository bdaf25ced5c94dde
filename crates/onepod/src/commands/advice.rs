//! Makes the commands in messages run on the reader's machine, which on Kubernetes reaches the pod only through the plugin.
//!
//! A message names a command between backticks, as it runs in the container. A command for another machine is a clause of
//! [`elsewhere`], which says where it runs. Data and the log of the pod never come here.

use std::env;
use std::sync::OnceLock;

use onepod_os::elsewhere::{self, Machine};

use super::terminal::sanitize;

const PLUGIN: &str = "kubectl opennebula";

/// After these words, a message quotes a program to the end of the line, and in the indented lines below.
const QUOTED_OUTPUT: &str = "its last line";

static READERS_PLUGIN: OnceLock<String> = OnceLock::new();

/// The plugin with the options that the reader has given it. `None` outside of Kubernetes.
pub(crate) fn plugin() -> Option<String> {
    let given = env::var("KUBECTL_OPENNEBULA")
        .ok()
        .filter(|text| !text.is_empty());
    let default = || env::var_os("KUBERNETES_SERVICE_HOST").map(|_| PLUGIN.to_owned());
    given.as_deref().map(sanitize).or_else(default)
}

/// Adapts the messages of this process from now on.
pub(crate) fn enable() {
    if let Some(plugin) = plugin() {
        READERS_PLUGIN.get_or_init(|| plugin);
    }
}

/// A message with its commands as the reader types them. A second call changes nothing.
pub(super) fn for_reader(text: &str) -> String {
    READERS_PLUGIN
        .get()
        .map_or_else(|| text.to_owned(), |plugin| message(plugin, text))
}

/// A command of the container as the reader types it.
pub(super) fn command(command: &str) -> String {
    READERS_PLUGIN
        .get()
        .map_or_else(|| command.to_owned(), |plugin| through(plugin, command))
}

/// A command's help, whose examples are indented lines without backticks.
pub(crate) fn help(plugin: &str, text: &str) -> String {
    let mut lines: Vec<String> = Vec::new();
    for line in text.lines() {
        let example = line.strip_prefix("  ").unwrap_or_default();
        let adapted = if let Some(arguments) = example.strip_prefix(PLUGIN) {
            format!("  {plugin}{arguments}")
        } else if example.starts_with("onepod ") {
            let commands: Vec<_> = example.split(" && ").map(|part| through(plugin, part)).collect();
            format!("  {}", commands.join(" && "))
        } else {
            message(plugin, line)
        };
        // Some examples are there in both forms.
        if example.is_empty() || !lines.contains(&adapted) {
            lines.push(adapted);
        }
    }
    lines.join("\n")
}

fn message(plugin: &str, text: &str) -> String {
    let mut adapted = String::new();
    let mut is_quoting = false;
    for line in text.split_inclusive('\n') {
        let start_of_output = if is_quoting && line.starts_with("  ") {
            Some(0)
        } else {
            line.find(QUOTED_OUTPUT)
        };
        is_quoting = start_of_output.is_some();
        let (own, output) = line.split_at(start_of_output.unwrap_or(line.len()));
        adapted += &sentences(plugin, own);
        adapted += output;
    }
    adapted
}

fn sentences(plugin: &str, mut rest: &str) -> String {
    let mut adapted = String::new();
    while let Some(start) = rest.find(['`', '"']) {
        let (before, marked) = rest.split_at(start);
        adapted += before;
        let code = marked.strip_prefix('`').and_then(|code| code.split_once('`'));
        if let Some((machine, clause, after)) = elsewhere::split(marked) {
            adapted += &on_machine(plugin, machine, clause);
            rest = after;
        } else if let Some((command, after)) = code.filter(|(command, _)| is_command(command)) {
            adapted.extend(["`", &through(plugin, command), "`"]);
            rest = after;
        } else {
            let (kept, after) = marked.split_at(quotation_length(marked).unwrap_or(1));
            adapted += kept;
            rest = after;
        }
    }
    adapted + rest
}

/// The bytes of a text that begins in double quotes, as messages show the names and values of users.
fn quotation_length(text: &str) -> Option<usize> {
    let mut letters = text.strip_prefix('"')?.char_indices();
    loop {
        match letters.next()? {
            (index, '"') => return Some(index + 2),
            (_, '\\') => _ = letters.next(),
            _ => {}
        }
    }
}

/// Whether the code calls onepod or a program of OpenNebula. Without arguments, only `oneacct` is more than a name.
fn is_command(code: &str) -> bool {
    let Some((program, _)) = code.split_once(' ') else {
        return code == "oneacct";
    };
    program.strip_prefix("one").is_some_and(|name| {
        name.starts_with(|letter: char| letter.is_ascii_lowercase())
            && name
                .chars()
                .all(|letter| letter.is_ascii_lowercase() || letter == '-')
    })
}

/// The reader's options select this cloud, in which a command for another one would do harm. Such a command gets a placeholder
/// for the namespace, or stays as it is where no plugin leads.
fn on_machine(plugin: &str, machine: Machine, clause: &str) -> String {
    let in_namespace = |placeholder: &str| {
        let other_plugin = format!("{PLUGIN} --namespace={placeholder}");
        let mut parts: Vec<String> = clause.split('`').map(str::to_owned).collect();
        for command in parts.iter_mut().skip(1).step_by(2) {
            *command = through(&other_plugin, command);
        }
        parts.join("`")
    };
    match machine {
        Machine::Master => in_namespace("MASTER_NAMESPACE"),
        Machine::OtherZone => in_namespace("ZONE_NAMESPACE"),
        // The plugin makes the words about the container needless.
        Machine::ThisContainer => format!(
            "`{}`",
            through(plugin, clause.split('`').nth(1).unwrap_or_default())
        ),
        _ => clause.to_owned(),
    }
}

fn through(plugin: &str, command: &str) -> String {
    match command.strip_prefix("onepod ") {
        Some(arguments) => format!("{plugin} {arguments}"),
        None if is_command(command) => format!("{plugin} {command}"),
        None => format!("{plugin} exec -- {command}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_of_the_pod_get_the_plugin_for_their_place() {
        for (text, expected) in [
            (
                "oned fails. Run `onepod logs oned`, `onevm list` or `helm list` as `oneadmin`.\n",
                "oned fails. Run `k -n a logs oned`, `k -n a onevm list` or `helm list` as `oneadmin`.\n",
            ),
            (
                "a.rb:1:in `run': 5\" ä. See `onepod status`",
                "a.rb:1:in `run': 5\" ä. See `k -n a status`",
            ),
            (
                "see `onepod status`. Run `onezone delete 100` and `onepod zone link NAME --address ADDRESS` on the master",
                "see `k -n a status`. Run `kubectl opennebula --namespace=MASTER_NAMESPACE onezone delete 100` and \
                 `kubectl opennebula --namespace=MASTER_NAMESPACE zone link NAME --address ADDRESS` on the master",
            ),
            (
                "run `ssh-keygen -R a` in this container, or wait",
                "run `k -n a exec -- ssh-keygen -R a`, or wait",
            ),
            (
                "Run `onepod zone sync` in that zone",
                "Run `kubectl opennebula --namespace=ZONE_NAMESPACE zone sync` in that zone",
            ),
            (
                "failed; its last lines:\n  use `onedb upgrade`\nSee `onepod status`",
                "failed; its last lines:\n  use `onedb upgrade`\nSee `k -n a status`",
            ),
        ] {
            assert_eq!(message("k -n a", text), expected);
            assert_eq!(message("k -n a", expected), expected, "a second time");
        }
    }

    #[test]
    fn foreign_text_and_commands_for_other_machines_stay() {
        for text in [
            r#"VM 1 "a \" `onevm list`" of "ben" runs"#,
            "exit code 1; its last line: run `onedb upgrade`",
            "save `onehook show 0` and run `onehook delete 0` on the old machine.",
            "Run `onepod layout` in an init container",
            "`one-1 x`, `one.vm.info 1`, `onepod_lease` and `onevm list",
        ] {
            assert_eq!(message("k", text), text);
        }
    }

    #[test]
    fn the_words_around_a_command_do_not_choose_its_cloud() {
        assert_eq!(
            message(
                "k",
                "Run `onepod zone sync` here, because the tables differ from those on the master"
            ),
            "Run `k zone sync` here, because the tables differ from those on the master"
        );
    }

    #[test]
    fn each_example_of_the_help_gets_the_plugin_once() {
        let text = "See `onepod check`.\n\nExamples:\n  onepod render && onedb fsck\n  onepod recover\n  \
                    kubectl opennebula recover\n  docker exec a onepod status";
        assert_eq!(
            help("k", text),
            "See `k check`.\n\nExamples:\n  k render && k onedb fsck\n  k recover\n  docker exec a onepod status"
        );
    }
}
