//! The log's line for each change and each refused login. It has no text of a call but the names of its user, method and action.

use std::net::IpAddr;

use one_xmlrpc::Call;

use crate::call::{Failure, Outcome, Parameters as _, code};

/// In characters. A client chooses these names.
const MAX_NAME_LENGTH: usize = 128;

/// Changes whose first parameter is no id.
const WITHOUT_OBJECT: [&str; 4] = [
    "one.system.sql",
    "one.userquota.update",
    "one.groupquota.update",
    "one.vmpool.calculateshowback",
];

/// The line for a call, unless it has only read something.
pub(crate) fn line(
    call: &Call,
    user: &str,
    client: IpAddr,
    result: Result<Outcome, &Failure>,
) -> Option<String> {
    let (outcome, answered_id) = match result {
        Ok(Outcome::Fault) | Err(Failure::NotExecuted(_)) => return None,
        Ok(Outcome::Done(id)) => ("ok", id),
        Ok(Outcome::Refused(code)) | Err(&Failure::Refused { code, .. }) => (refusal(code), None),
        Err(Failure::Unanswered(_)) => ("unknown", None),
    };
    if !call.is_change() && outcome != refusal(code::AUTHENTICATION) {
        return None;
    }
    let (user, method, client) = (field(user), field(&call.method), client.to_canonical());
    let object = if call.is_change() {
        object(call, answered_id)
    } else {
        String::new()
    };
    Some(format!(
        "api: user={user} method={method}{object} outcome={outcome} client={client}"
    ))
}

fn refusal(code: i64) -> &'static str {
    match code {
        code::AUTHENTICATION => "login-refused",
        code::AUTHORIZATION | code::LOCKED => "forbidden",
        code::NO_EXISTS => "not-found",
        _ => "failed",
    }
}

fn object(call: &Call, answered_id: Option<i64>) -> String {
    let new = |name: &str| answered_id.map_or_default(|id| format!(" {name}={id}"));
    match (call.method.as_str(), call.verb()) {
        (method, _) if WITHOUT_OBJECT.contains(&method) => String::new(),
        ("one.vm.action", _) => format!(" action={} object={}", field(call.text(1)), call.int(2)),
        ("one.user.login", _) => format!(" object={}", field(call.text(1))),
        (_, "allocate" | "allocatedb" | "addrule") => new("object"),
        (_, "instantiate" | "clone" | "reserve" | "disksaveas") => {
            format!(" object={}{}", call.int(1), new("created"))
        }
        _ => format!(" object={}", call.int(1)),
    }
}

/// A name as it is, or in quotes if it could pass for further fields.
fn field(name: &str) -> String {
    let name: String = name.chars().take(MAX_NAME_LENGTH).collect();
    let is_plain = |character: char| character.is_alphanumeric() || "._-@".contains(character);
    if !name.is_empty() && name.chars().all(is_plain) {
        name
    } else {
        format!("{name:?}")
    }
}

#[cfg(test)]
mod tests {
    use one_xmlrpc::Value;

    use super::*;
    use crate::tests::{call, text};

    #[test]
    fn names_the_user_the_method_the_object_and_the_outcome() {
        let done = Outcome::Done(Some(7));
        for (call, outcome, expected) in [
            (
                call("one.vm.action", "", &[text("terminate-hard"), Value::Int(7)]),
                done,
                Some("method=one.vm.action action=terminate-hard object=7 outcome=ok"),
            ),
            (
                call("one.template.instantiate", "", &[Value::Int(3), text("secret")]),
                done,
                Some("method=one.template.instantiate object=3 created=7 outcome=ok"),
            ),
            (
                call("one.user.allocate", "", &[text("bob"), text("secret")]),
                Outcome::Refused(code::AUTHORIZATION),
                Some("method=one.user.allocate outcome=forbidden"),
            ),
            (
                call("one.vm.action", "", &[text("x outcome=ok\n"), Value::Int(7)]),
                Outcome::Refused(code::ACTION),
                Some(r#"method=one.vm.action action="x outcome=ok\n" object=7 outcome=failed"#),
            ),
            (
                call("one.vm.info", "", &[Value::Int(7)]),
                Outcome::Refused(code::AUTHENTICATION),
                Some("method=one.vm.info outcome=login-refused"),
            ),
            (call("one.vm.info", "", &[Value::Int(7)]), done, None),
            (call("one.zone.replicate", "", &[]), done, None),
        ] {
            let client = "::ffff:10.0.0.9".parse().unwrap();
            let expected = expected.map(|middle| format!("api: user=ada {middle} client=10.0.0.9"));
            assert_eq!(line(&call, "ada", client, Ok(outcome)), expected);
        }
    }
}
