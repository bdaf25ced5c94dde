//! The XML-RPC calls: authentication, and the form of answers and log lines.
//!
//! A success is `[true, value, 0]`, a failure `[false, "[method] text", code, object, -1]`. A call that is not simulated is
//! answered like an unknown method. There is no authorization: every user may do everything.

use std::net::IpAddr;
use std::sync::atomic::Ordering;

use super::Oned;
use super::session::authenticate;
use crate::db::DbError;
use crate::objects::{ObjectKind, Owner, ZONE};
use crate::release::Release;
use crate::rpc::{Call, Value};
use crate::store::Store;
use crate::template::Template;
use crate::xml::Element;

pub(super) mod access;
mod changes;
mod images;
mod methods;
mod networks;
mod stored;

pub(crate) use images::{Downloads, finish_downloads};

type Method = Box<dyn Fn(&Context<'_>) -> Outcome>;

/// Error codes of the API.
pub(crate) mod code {
    pub(crate) const AUTHENTICATION: i64 = 256;
    pub(crate) const NO_EXISTS: i64 = 1024;
    pub(crate) const ACTION: i64 = 2048;
    pub(crate) const XML_RPC_API: i64 = 4096;
    pub(crate) const INTERNAL: i64 = 8192;
}

pub(crate) struct Failure {
    code: i64,
    text: String,
    object: i64,
}

impl Failure {
    fn new(code: i64, text: impl Into<String>) -> Self {
        Self {
            code,
            text: text.into(),
            object: -1,
        }
    }

    fn internal(text: impl Into<String>) -> Self {
        Self::new(code::INTERNAL, text)
    }
}

impl From<DbError> for Failure {
    fn from(error: DbError) -> Self {
        Self::internal(format!("Database error: {error}"))
    }
}

type Outcome = Result<Value, Failure>;

/// One call on behalf of a user.
pub(crate) struct Context<'a> {
    oned: &'a Oned,
    caller: Owner,
    call: &'a Call,
}

impl Context<'_> {
    fn store(&self) -> &Store {
        &self.oned.store
    }

    /// The parameter at this position; the session is number 0.
    fn int(&self, at: usize) -> Result<i64, Failure> {
        let found = self.call.parameters.get(at).and_then(Value::int);
        found.ok_or_else(|| Failure::new(code::XML_RPC_API, format!("Parameter {at} must be an integer")))
    }

    fn text(&self, at: usize) -> Result<&str, Failure> {
        let found = self.call.parameters.get(at).and_then(Value::text);
        found.ok_or_else(|| Failure::new(code::XML_RPC_API, format!("Parameter {at} must be a string")))
    }

    fn flag(&self, at: usize) -> bool {
        matches!(self.call.parameters.get(at), Some(Value::Bool(true)))
    }

    fn template(&self, at: usize) -> Result<Template, Failure> {
        if let Some(root) = crate::xml::parse(self.text(at)?) {
            return Ok(Template::of_xml(&root));
        }
        Template::parse(self.text(at)?).map_err(|e| {
            let text = format!(
                "Cannot parse template: {} at line {}, columns 0:0",
                e.message, e.line
            );
            Failure::internal(text)
        })
    }

    fn object(&self, kind: ObjectKind, oid: i64) -> Result<Element, Failure> {
        self.store().get(kind, oid)?.ok_or_else(|| {
            let text = format!("Error getting {} [{oid}].", kind.label);
            Failure {
                code: code::NO_EXISTS,
                text,
                object: oid,
            }
        })
    }

    /// Refuses the name of a new object if it is empty or taken.
    fn check_name(&self, kind: ObjectKind, name: &str) -> Result<(), Failure> {
        let text = match self.store().id_of(kind, name)? {
            _ if name.is_empty() => "Invalid NAME, it cannot be empty".to_owned(),
            Some(oid) => format!("NAME is already taken by {} {oid}.", kind.root),
            None => return Ok(()),
        };
        Err(Failure::internal(text))
    }
}

/// How many characters of a text the log shows.
const LOGGED_CHARACTERS: usize = 20;

/// The parameters as the log shows them, without session and passwords. Until 7.0 each is shortened and has a comma before it;
/// since 7.2 the list is one text, which is shortened.
fn logged_parameters(release: &Release, call: &Call) -> String {
    let with_password =
        ["one.user.allocate", "one.user.passwd", "one.user.login"].contains(&call.method.as_str());
    let shown = |show: fn(&Value) -> String, hidden: &str| -> Vec<String> {
        let parameters = call.parameters.iter().enumerate().skip(1);
        parameters
            .map(|(at, value)| {
                if with_password && at == 2 {
                    hidden.to_owned()
                } else {
                    show(value)
                }
            })
            .collect()
    };
    if release.schema() == "7.0.0" {
        return shown(logged, ", ****").concat();
    }
    let list = shown(plain, "****").join(", ");
    if list.len() <= LOGGED_CHARACTERS {
        return list;
    }
    list.chars()
        .take(LOGGED_CHARACTERS - 3)
        .chain("...".chars())
        .collect()
}

/// A parameter in the log since 7.2.
fn plain(value: &Value) -> String {
    match value {
        Value::Int(number) => number.to_string(),
        Value::Bool(is) => u8::from(*is).to_string(),
        Value::Text(text) => text.clone(),
        Value::Array(_) | Value::Nil => String::new(),
    }
}

/// A parameter in the log until 7.0, and a result.
fn logged(value: &Value) -> String {
    match value {
        Value::Bool(is) => format!(", {is}"),
        Value::Text(text) if text.chars().nth(LOGGED_CHARACTERS).is_some() => {
            format!(
                ", \"{}...\"",
                text.chars().take(LOGGED_CHARACTERS).collect::<String>()
            )
        }
        Value::Text(text) => format!(", \"{text}\""),
        Value::Array(_) | Value::Nil => ", unknown param type".to_owned(),
        Value::Int(number) => format!(", {number}"),
    }
}

/// Whether only an enabled zone accepts the call (7.0.2, `zone_disabled` in `include/RequestManager*.h`).
fn is_refused_in_disabled_zone(method: &str) -> bool {
    !only_reads(method) && method.rsplit('.').next() != Some("enable")
}

fn only_reads(method: &str) -> bool {
    let (object, verb) = method.rsplit_once('.').unwrap_or(("", method));
    ["info", "infoextended", "raftstatus"].contains(&verb) || object == "one.system"
}

fn is_disabled(oned: &Oned) -> bool {
    let zone = oned.store.get(ZONE, 0).ok().flatten();
    zone.is_some_and(|zone| zone.text_at("STATE") != "0")
}

/// Answers a call of a client; `None` for a method that does not exist.
pub(crate) fn dispatch(oned: &Oned, call: &Call, client: IpAddr) -> Option<Value> {
    let method = call.method.as_str();
    let run = methods::find(method.strip_prefix("one.")?)?;
    let session = call.parameters.first().and_then(Value::text).unwrap_or_default();
    let request: u16 = rand::random_range(0..10_000);
    let mut uid = "-".to_owned();
    let outcome = match authenticate(&oned.store, session) {
        // Observed: a lost database is answered like a wrong password.
        Ok(None) | Err(_) => Err(Failure::new(
            code::AUTHENTICATION,
            "User couldn't be authenticated, aborting call.",
        )),
        Ok(Some(caller)) => {
            uid = caller.uid.to_string();
            let parameters = logged_parameters(&oned.release, call);
            let line = format!("Req:{request} UID:{uid} IP:{client} {method} invoked {parameters}");
            oned.log.line("ReM", 'D', &line);
            let _one_at_a_time = oned.turn.lock();
            oned.was_changed.fetch_or(!only_reads(method), Ordering::Relaxed);
            if is_refused_in_disabled_zone(method) && is_disabled(oned) {
                Err(Failure::internal("Cannot process request, zone disabled"))
            } else {
                run(&Context { oned, caller, call })
            }
        }
    };
    let result = format!("Req:{request} UID:{uid} {method} result");
    Some(Value::Array(match outcome {
        Ok(value) => {
            oned.log
                .line("ReM", 'D', &format!("{result} SUCCESS{}", logged(&value)));
            vec![true.into(), value, 0.into()]
        }
        Err(Failure { code, text, object }) => {
            let text = format!("[{method}] {text}");
            oned.log.error("ReM", &format!("{result} FAILURE {text}"));
            vec![false.into(), text.into(), code.into(), object.into(), (-1).into()]
        }
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parameters_are_logged_in_the_format_of_the_release() {
        struct Case<'a> {
            release: &'a str,
            method: &'a str,
            parameters: &'a [Value],
            expected: &'a str,
        }
        let all = [0.into(), true.into(), "A".repeat(30).into()];
        let long = format!(", 0, true, \"{}...\"", "A".repeat(20));
        let short = format!("0, 1, {}...", "A".repeat(11));
        let cases = [
            Case {
                release: "7.0.2",
                method: "one.user.info",
                parameters: &[Value::Int(-1)],
                expected: ", -1",
            },
            Case {
                release: "7.4.0",
                method: "one.user.info",
                parameters: &[Value::Int(-1)],
                expected: "-1",
            },
            Case {
                release: "7.0.2",
                method: "one.x",
                parameters: &all,
                expected: &long,
            },
            Case {
                release: "7.2.0",
                method: "one.x",
                parameters: &all,
                expected: &short,
            },
            Case {
                release: "7.4.0",
                method: "one.user.passwd",
                parameters: &[0.into(), "secret".into()],
                expected: "0, ****",
            },
        ];
        for Case {
            release,
            method,
            parameters,
            expected,
        } in cases
        {
            let call = Call {
                method: method.to_owned(),
                parameters: [&["oneadmin:x".into()], parameters].concat(),
            };
            assert_eq!(
                logged_parameters(&Release::new(release), &call),
                expected,
                "{method} of {release}"
            );
        }
    }
}
