//! A plan for people, and for scripts.

use std::fmt::Write as _;

use onepod_planner::{Action, Difference, Hold, Plan};
use serde_json::json;

use crate::commands::table::{Colour, paint};
use crate::commands::terminal::{View, sanitize};

pub(super) fn json(plan: &Plan) -> serde_json::Result<String> {
    let changes = serde_json::to_value(&plan.changes)?;
    Ok(format!(
        "{}\n",
        json!({"in_sync": plan.changes.is_empty(), "changes": changes, "warnings": plan.warnings})
    ))
}

pub(super) fn text(plan: &Plan, view: View) -> String {
    let mut text = String::new();
    for warning in &plan.warnings {
        let _ = writeln!(
            text,
            "{}: {}",
            paint("Warning", Colour::Warn, view),
            sanitize(warning)
        );
    }
    match (plan.changes.len(), plan.warnings.len()) {
        (0, 0) => return "All objects are as declared.\n".to_owned(),
        (0, _) => return text + "\nAll objects are as declared, apart from these warnings.\n",
        _ => {}
    }
    for change in &plan.changes {
        let (sign, colour) = match change.action {
            Action::Create | Action::Retry => ('+', Colour::Good),
            Action::Update => ('~', Colour::Warn),
            Action::Delete => ('-', Colour::Bad),
        };
        let _ = writeln!(
            text,
            "{}",
            paint(&format!("{sign} {}", sanitize(&change.path)), colour, view)
        );
        for difference in &change.differences {
            let _ = writeln!(text, "    {}", line(difference));
        }
        if let Some(hold) = &change.hold {
            let (word, colour) = match hold {
                Hold::Failed(_) => ("failed", Colour::Bad),
                _ => ("waiting", Colour::Busy),
            };
            let _ = writeln!(
                text,
                "    {}: {}",
                paint(word, colour, view),
                sanitize(hold.reason())
            );
        }
    }
    let count = |action| {
        plan.changes
            .iter()
            .filter(|change| change.action == action)
            .count()
    };
    let [create, update, delete] = [Action::Create, Action::Update, Action::Delete].map(count);
    let _ = writeln!(
        text,
        "\nNot as declared: {create} to create, {update} to change, {delete} to delete."
    );
    text
}

/// Values are quoted, so that each takes one line.
fn line(difference: &Difference) -> String {
    let key = sanitize(&difference.key);
    match (&difference.from, &difference.to) {
        (Some(from), Some(to)) => format!("~ {key}: {from:?} -> {to:?}"),
        (Some(from), None) => format!("- {key}: {from:?}"),
        (None, to) => format!("+ {key}: {:?}", to.as_deref().unwrap_or_default()),
    }
}
