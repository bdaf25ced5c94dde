//! Finds the hosts that a guest's `SCHED_REQUIREMENTS` exclude by id, name or cluster. Only the scheduler can judge other terms, so they
//! count as met.

use crate::Host;

/// Bounds the recursion for a tenant's text.
const MAX_DEPTH: usize = 64;

pub(super) fn may_allow(expression: &str, host: &Host) -> bool {
    evaluate(expression, host, MAX_DEPTH)
}

fn evaluate(expression: &str, host: &Host, depth: usize) -> bool {
    let expression = expression.trim();
    let Some(depth) = depth.checked_sub(1) else {
        return true;
    };
    if let Some((index, operator)) = last_operator(expression) {
        let [left, right] =
            [&expression[..index], &expression[index + 1..]].map(|side| evaluate(side, host, depth));
        return if operator == '&' {
            left && right
        } else {
            left || right
        };
    }
    if let Some(inner) = expression
        .strip_prefix('(')
        .and_then(|rest| rest.strip_suffix(')'))
    {
        return evaluate(inner, host, depth);
    }
    let (name, value) = expression.split_once('=').unwrap_or_default();
    let own = match name.trim_end_matches('!').trim() {
        "ID" => host.id.to_string(),
        "CLUSTER_ID" => host.cluster.to_string(),
        "NAME" => host.name.clone(),
        _ => return true,
    };
    value.contains(['*', '?', '[']) || (value.trim().trim_matches('"') == own) != name.ends_with('!')
}

/// `&` and `|` have the same precedence, and group to the left (`src/parsers/expr_bool.y`).
fn last_operator(expression: &str) -> Option<(usize, char)> {
    let (mut nesting, mut is_quoted) = (0, false);
    expression.char_indices().rev().find(|(_, letter)| {
        match letter {
            '"' => is_quoted = !is_quoted,
            ')' if !is_quoted => nesting += 1,
            '(' if !is_quoted => nesting -= 1,
            _ => {}
        }
        matches!(letter, '&' | '|') && nesting == 0 && !is_quoted
    })
}

#[test]
fn only_a_certain_exclusion_counts() {
    let host = crate::pool::Member::example(1).host;
    for expression in [
        "",
        r#"ID="0" | ID="1""#,
        "ID=0 | RACK=7",
        r#"NAME="kvm-*""#,
        "!(ID=0)",
        r#"A="x & ID=0""#,
        &"(|".repeat(9999),
    ] {
        assert!(may_allow(expression, &host), "{expression}");
    }
    for expression in [
        "ID = 0",
        "ID != 1",
        r#"(HYPERVISOR=kvm) & (NAME="kvm-0" | ID=2)"#,
        "(CLUSTER_ID = 100) & !(PIN_POLICY = PINNED)",
    ] {
        assert!(!may_allow(expression, &host), "{expression}");
    }
}
