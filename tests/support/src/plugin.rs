//! The kubectl plugin, and what its calls on a page mean.

/// The script in the checkout.
pub const PROGRAM: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../plugin/kubectl-opennebula");

const CALL: &str = "kubectl opennebula ";
const OPTIONS: [&str; 6] = [
    "-n",
    "--namespace",
    "--context",
    "--kubeconfig",
    "--release",
    "--pod",
];
/// These run nothing of the user's choice in the pod.
const OWN_COMMANDS: [&str; 4] = ["ui", "report", "move", "--help"];

/// Rewrites each call of the plugin as the `kubectl exec` that it leads to, so that one check covers both forms. Pages put the plugin's
/// options before the command.
#[must_use]
pub fn expand_calls(text: &str) -> String {
    let mut parts = text.split(CALL);
    let before = parts.next().unwrap_or_default().to_owned();
    before + &parts.map(expand_call).collect::<String>()
}

/// `rest` is the text that follows the plugin's name.
fn expand_call(rest: &str) -> String {
    let command = without_options(rest);
    let name = command.split([' ', '\n', '`']).next().unwrap_or_default();
    match command.strip_prefix("exec -- ") {
        Some(program) => format!("kubectl exec POD -- {program}"),
        None if OWN_COMMANDS.contains(&name) => format!("{CALL}{rest}"),
        None if name.starts_with("one") => format!("kubectl exec POD -- {command}"),
        None => format!("kubectl exec POD -- onepod {command}"),
    }
}

fn without_options(arguments: &str) -> &str {
    match arguments.split_once(' ') {
        Some((option, rest)) if OPTIONS.contains(&option) => {
            let after_value = rest.trim_start_matches(|letter| !" \n`".contains(letter));
            without_options(after_value.trim_start_matches(' '))
        }
        _ => arguments,
    }
}

#[test]
fn calls_become_the_commands_in_the_pod() {
    for (call, expected) in [
        ("status", "exec POD -- onepod status"),
        ("-n a --pod b logs -n 5", "exec POD -- onepod logs -n 5"),
        ("onevm list", "exec POD -- onevm list"),
        ("exec -- df -h", "exec POD -- df -h"),
        ("-n a report", "opennebula -n a report"),
    ] {
        let expanded = expand_calls(&format!("Run `kubectl opennebula {call}` first."));
        assert_eq!(expanded, format!("Run `kubectl {expected}` first."), "{call}");
    }
}
