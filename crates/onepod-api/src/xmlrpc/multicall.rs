//! `system.multicall`. Its calls pass the filter one by one, because a rule must see what the earlier ones have changed. As in oned's
//! library, a fault takes the place of its call's result, and the series goes on.

use std::net::IpAddr;

use bytes::Bytes;
use http_body_util::BodyExt as _;
use memchr::memmem;
use one_xmlrpc::{Call, Value};

use super::answer::AnswerBody;
use super::fault;
use crate::budget::Charge;
use crate::call::Failure;
use crate::filter::Filter;

pub(super) const METHOD: &str = "system.multicall";

/// The values of `faultCode` in oned's library.
const TYPE_ERROR: i64 = -501;
const LIMIT_EXCEEDED: i64 = -509;

const START: &str =
    "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<methodResponse><params><param><value><array><data>";
const END: &str = "</data></array></value></param></params></methodResponse>\n";

pub(super) async fn pass(filter: &Filter, series: Call, client: IpAddr) -> Result<AnswerBody, Failure> {
    let malformed = || {
        let expected =
            "system.multicall takes one array of structs with methodName and params, and cannot be nested";
        fault(TYPE_ERROR, expected.to_owned())
    };
    let Ok([Value::Array(items)]) = <[Value; 1]>::try_from(series.parameters) else {
        return Ok(malformed());
    };
    let mut results = Results {
        xml: START.into(),
        charge: Charge::default(),
    };
    for (earlier, item) in items.into_iter().enumerate() {
        let answer = match call_in(item) {
            Some(call) => super::pass(filter, call, client).await,
            None => Ok(malformed()),
        };
        let mut body = answer.map_err(|failure| match failure {
            Failure::NotExecuted(cause) if earlier > 0 => Failure::Unanswered(cause),
            other => other,
        })?;
        let start = results.xml.len();
        while let Some(frame) = body.frame().await {
            let data = frame
                .map_err(|error| Failure::Unanswered(error.into()))?
                .into_data();
            results.xml.extend_from_slice(&data.unwrap_or_default());
            if filter
                .budget
                .raise(&mut results.charge, results.xml.len())
                .is_err()
            {
                let message = format!(
                    "The answers do not fit into the API's memory. The first {} calls were executed: send the others one by one",
                    earlier + 1
                );
                return Ok(fault(LIMIT_EXCEEDED, message));
            }
        }
        let answer = results.xml.split_off(start);
        let parts: [&[u8]; 3] = match (content(&answer, "param"), content(&answer, "fault")) {
            (Some(value), _) => [b"<value><array><data>", value, b"</data></array></value>"],
            (None, Some(fault)) => [b"", fault, b""],
            (None, None) => return Err(Failure::Unanswered("its answer is not XML-RPC".into())),
        };
        for part in parts {
            results.xml.extend_from_slice(part);
        }
    }
    results.xml.extend_from_slice(END.as_bytes());
    Ok(Bytes::from_owner(results).into())
}

/// Counts against the budget until the client has taken it.
struct Results {
    xml: Vec<u8>,
    charge: Charge,
}

impl AsRef<[u8]> for Results {
    fn as_ref(&self) -> &[u8] {
        &self.xml
    }
}

fn call_in(item: Value) -> Option<Call> {
    let Value::Struct(mut members) = item else {
        return None;
    };
    members.sort_by(|(first, _), (second, _)| first.cmp(second));
    match <[_; 2]>::try_from(members).ok()? {
        [(first, Value::Text(method)), (second, Value::Array(parameters))]
            if first == "methodName" && second == "params" && method != METHOD =>
        {
            Some(Call { method, parameters })
        }
        _ => None,
    }
}

/// What stands in the element of this name, of which an answer has at most one.
fn content<'a>(answer: &'a [u8], name: &str) -> Option<&'a [u8]> {
    let (start, end) = (format!("<{name}>"), format!("</{name}>"));
    answer.get(memmem::find(answer, start.as_bytes())? + start.len()..memmem::rfind(answer, end.as_bytes())?)
}
