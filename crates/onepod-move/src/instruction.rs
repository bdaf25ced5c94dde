//! What the pod tells the plugin to do next, and what the plugin replies.
//!
//! The first line has a verb and its words. A text follows, and then the line `end`, because kubectl can exit with 0 when its
//! connection breaks.

use std::collections::BTreeMap;
use std::fmt;

use crate::chart::Phase;

/// Before the output of each machine in the reply to [`Kind::Ask`], and before its exit code.
const MACHINE: &str = "onepod-machine ";
const EXIT_CODE: &str = "onepod-exit ";

#[derive(Debug)]
pub struct Instruction(pub(crate) Kind);

#[derive(Debug)]
pub(crate) enum Kind {
    /// Run a script as root on each machine, and reply with all outputs and exit codes.
    Ask {
        machines: Vec<String>,
        script: String,
    },
    /// Run a script as root on one machine after the other, and show its output.
    Run {
        machines: Vec<String>,
        script: String,
    },
    /// Run a script as root, and pass its output on as the reply.
    Fetch {
        machine: String,
        script: String,
    },
    /// Reply with the operator's values.
    Values,
    PatchSecret {
        name: String,
        patch: String,
    },
    Confirm(String),
    /// Set the value `move.phase`, and wait for the pod.
    SetPhase(Phase),
    /// Exit with 0.
    Done,
    /// Print these values, and exit with 1.
    Blocked(String),
}

impl Instruction {
    pub(crate) fn is_last(&self) -> bool {
        matches!(self.0, Kind::Done | Kind::Blocked(_))
    }
}

impl fmt::Display for Instruction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (head, text) = match &self.0 {
            Kind::Ask { machines, script } => (format!("ask {}", machines.join(" ")), script.as_str()),
            Kind::Run { machines, script } => (format!("run {}", machines.join(" ")), script.as_str()),
            Kind::Fetch { machine, script } => (format!("fetch {machine}"), script.as_str()),
            Kind::Values => ("values".to_owned(), ""),
            Kind::PatchSecret { name, patch } => (format!("secret {name}"), patch.as_str()),
            Kind::Confirm(question) => ("confirm".to_owned(), question.as_str()),
            Kind::SetPhase(phase) => (format!("phase {}", phase.name()), ""),
            Kind::Done => ("done".to_owned(), ""),
            Kind::Blocked(values) => ("blocked".to_owned(), values.as_str()),
        };
        writeln!(f, "{head}\n{}\nend", text.trim_end_matches('\n'))
    }
}

/// By machine: the output of a script that has succeeded, or the last line of one that has not.
pub(crate) fn answers(reply: &str) -> BTreeMap<String, Result<String, String>> {
    let mut answers = BTreeMap::new();
    let mut machine = "";
    let mut lines = Vec::new();
    for line in reply.lines().filter(|line| !line.trim().is_empty()) {
        if let Some(name) = line.strip_prefix(MACHINE) {
            machine = name;
            lines.clear();
        } else if let Some(code) = line.strip_prefix(EXIT_CODE) {
            let answer = match (code, lines.last()) {
                ("0", _) => Ok(lines.join("\n")),
                (_, Some(&last)) => Err(str::trim(last).to_owned()),
                (_, None) => Err(format!("exit code {code}")),
            };
            answers.insert(machine.to_owned(), answer);
        } else {
            lines.push(line);
        }
    }
    answers
}

#[test]
fn a_machine_without_an_exit_code_has_not_answered() {
    let reply = "onepod-machine a\nx\ny\n\nonepod-exit 0\nonepod-machine b\nx\nrefused\r\nonepod-exit 255\nonepod-machine c\nx\n";
    let expected = [("a", Ok("x\ny".to_owned())), ("b", Err("refused".to_owned()))];
    assert_eq!(
        answers(reply),
        expected.map(|(name, answer)| (name.to_owned(), answer)).into()
    );
}
