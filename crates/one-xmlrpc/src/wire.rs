//! XML-RPC: writes a call, and reads an answer into values.
//!
//! The value types that oned neither takes nor sends (double, date, base64, nil) are refused by name.

use one_objects::xml::{Element, escape_into, is_space, shorten};

use crate::read_error::ReadError;
use crate::shape::Shape as _;

/// A parameter of a call. It has no `Debug`, because it can be a password.
#[derive(Clone, Copy)]
pub enum Argument<'a> {
    /// `string`
    Text(&'a str),
    /// `i4`
    Int(i32),
    /// `boolean`
    Bool(bool),
    /// An `array` of `i4`.
    Ints(&'a [i32]),
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Value {
    Int(i64),
    Bool(bool),
    Text(String),
    Array(Vec<Value>),
    Struct(Vec<(String, Value)>),
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    /// oned did it: the value after the true boolean.
    Done(Value),
    /// oned refused.
    Refused { message: String, code: i64 },
    /// The XML-RPC server refused before oned saw the call.
    Fault { message: String, code: i64 },
}

/// The XML of a call.
pub(crate) fn request(method: &str, arguments: &[Argument<'_>]) -> String {
    let mut xml = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<methodCall><methodName>");
    escape_into(&mut xml, method);
    xml.push_str("</methodName><params>");
    for argument in arguments {
        xml.push_str("<param><value>");
        match argument {
            Argument::Text(text) => {
                xml.push_str("<string>");
                escape_into(&mut xml, text);
                xml.push_str("</string>");
            }
            Argument::Bool(value) => {
                xml.push_str("<boolean>");
                xml.push(if *value { '1' } else { '0' });
                xml.push_str("</boolean>");
            }
            Argument::Int(number) => {
                xml.push_str("<i4>");
                xml.push_str(&number.to_string());
                xml.push_str("</i4>");
            }
            Argument::Ints(numbers) => {
                xml.push_str("<array><data>");
                xml.extend(
                    numbers
                        .iter()
                        .map(|number| format!("<value><i4>{number}</i4></value>")),
                );
                xml.push_str("</data></array>");
            }
        }
        xml.push_str("</value></param>");
    }
    xml.push_str("</params></methodCall>\n");
    xml
}

/// Reads an answer. The error says what is wrong with it, without quoting values.
pub(crate) fn answer(xml: &str) -> Result<Answer, ReadError> {
    let response = Element::parse(xml)?.named("methodResponse")?;
    if response
        .children
        .first()
        .is_some_and(|child| child.name == "fault")
    {
        return fault(value(response.into_child("fault")?.into_child("value")?)?);
    }
    let parameter = response.into_child("params")?.into_child("param")?;
    outcome(value(parameter.into_child("value")?)?)
}

/// oned's convention inside a successful XML-RPC answer: `[true, value, …]` or `[false, message, code, …]`.
fn outcome(value: Value) -> Result<Answer, ReadError> {
    let Value::Array(items) = value else {
        return Err("the value is not an array".into());
    };
    let mut items = items.into_iter();
    match (items.next(), items.next(), items.next()) {
        (Some(Value::Bool(true)), Some(value), _) => Ok(Answer::Done(value)),
        (Some(Value::Bool(false)), Some(Value::Text(message)), Some(Value::Int(code))) => {
            Ok(Answer::Refused { message, code })
        }
        (Some(Value::Bool(false)), ..) => Err("a refusal without message and code".into()),
        _ => Err("the array is not a boolean followed by a value".into()),
    }
}

fn fault(value: Value) -> Result<Answer, ReadError> {
    let Value::Struct(members) = value else {
        return Err("the fault is not a struct".into());
    };
    let mut message = None;
    let mut code = None;
    for member in members {
        match member {
            (name, Value::Text(text)) if name == "faultString" => message = Some(text),
            (name, Value::Int(number)) if name == "faultCode" => code = Some(number),
            _ => {}
        }
    }
    match (message, code) {
        (Some(message), Some(code)) => Ok(Answer::Fault { message, code }),
        _ => Err("a fault without faultCode and faultString".into()),
    }
}

/// Reads a `<value>`.
fn value(element: Element) -> Result<Value, ReadError> {
    let Some(kind) = element.children.first().map(|typed| typed.name.clone()) else {
        // A value without a type is a string, white space included.
        return Ok(Value::Text(element.text));
    };
    let typed = element.into_child(&kind)?;
    match kind.as_str() {
        "string" => Ok(Value::Text(typed.into_text()?)),
        "i4" | "int" | "i8" => match typed.into_text()?.trim_matches(is_space).parse() {
            Ok(number) => Ok(Value::Int(number)),
            Err(_) => Err(ReadError::InvalidInteger(kind)),
        },
        "boolean" => match typed.into_text()?.trim_matches(is_space) {
            "1" => Ok(Value::Bool(true)),
            "0" => Ok(Value::Bool(false)),
            _ => Err("a <boolean> that is neither 0 nor 1".into()),
        },
        "array" => {
            let items = typed.into_child("data")?.into_children()?.into_iter();
            let values = items.map(|item| value(item.named("value")?));
            Ok(Value::Array(values.collect::<Result<_, _>>()?))
        }
        "struct" => {
            let members = typed.into_children()?.into_iter().map(member);
            Ok(Value::Struct(members.collect::<Result<_, _>>()?))
        }
        other => Err(ReadError::UnknownType(shorten(other))),
    }
}

fn member(member: Element) -> Result<(String, Value), ReadError> {
    let mut name = None;
    let mut content = None;
    for child in member.named("member")?.into_children()? {
        match child.name.as_str() {
            "name" if name.is_none() => name = Some(child.into_text()?),
            "value" if content.is_none() => content = Some(value(child)?),
            other => return Err(ReadError::ExtraInMember(shorten(other))),
        }
    }
    name.zip(content)
        .ok_or(ReadError::Unexpected("a member without name and value"))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn params(value: &str) -> String {
        format!("<methodResponse><params><param><value>{value}</value></param></params></methodResponse>")
    }

    #[test]
    fn escapes_the_parameters_of_a_call() {
        let arguments = [Argument::Text("one<admin:a&b>\r"), Argument::Int(-1)];
        let xml = request("one.user.info", &arguments);
        assert!(xml.contains("<methodName>one.user.info</methodName>"));
        assert!(xml.contains("<string>one&lt;admin:a&amp;b&gt;&#13;</string>"));
        assert!(xml.contains("<value><i4>-1</i4></value>"));
    }

    #[test]
    fn reads_values_refusals_and_faults() {
        let message = "no".to_owned();
        let code = 256;
        for (xml, expected) in [
            (
                params(
                    "<array><data><value><boolean>1</boolean></value> <value>7.0.2</value></data></array>",
                ),
                Answer::Done(Value::Text("7.0.2".to_owned())),
            ),
            (
                params(
                    "<array><data><value><boolean> 0 </boolean></value><value><string>no</string></value>
                     <value><i4>256</i4></value><value><i4>-1</i4></value></data></array>",
                ),
                Answer::Refused {
                    message: message.clone(),
                    code,
                },
            ),
            (
                "<methodResponse><fault><value><struct>
                 <member><value><string>no</string></value><name>faultString</name></member>
                 <member><name>faultCode</name><value><int>256</int></value></member>
                 </struct></value></fault></methodResponse>"
                    .to_owned(),
                Answer::Fault { message, code },
            ),
        ] {
            assert_eq!(answer(&xml).unwrap(), expected, "{xml:?}");
        }
    }

    #[test]
    fn refuses_answers_that_oned_does_not_send() {
        let boolean = |value: &str| {
            params(&format!(
                "<array><data><value><boolean>{value}</boolean></value></data></array>"
            ))
        };
        for (xml, reason) in [
            ("<html></html>".to_owned(), "<html> instead of <methodResponse>"),
            ("<methodResponse/>".to_owned(), "no <params>"),
            (params("7.0.2"), "the value is not an array"),
            (
                params("<array><data></data></array>"),
                "the array is not a boolean followed by a value",
            ),
            (boolean("0"), "a refusal without message"),
            (boolean("true"), "neither 0 nor 1"),
            (params("<i4>seven</i4>"), "an <i4> that is not a whole number"),
            (
                params("<double>1.5</double>"),
                "the type <double>, which oned does not send",
            ),
            (params("x<i4>1</i4>"), "text directly in <value>"),
            (params("<array></array>"), "no <data>"),
            (format!("{}<more/>", params("<i4>1</i4>")), "more than one root"),
        ] {
            let found = answer(&xml).map_or_else(|e| e.to_string(), |a| format!("{a:?}"));
            assert!(found.contains(reason), "{xml}: {found}");
        }
    }

    proptest! {
        #[test]
        fn no_answer_causes_a_panic(
            text in "(<|</|>|/>|methodResponse|params|param|value|array|data|boolean|i4|1|0|string|struct|member|name|&amp;|&#0;| |\n){0,60}"
        ) {
            let _ = answer(&text);
        }

        #[test]
        fn refuses_a_cut_answer(cut in 0usize..200) {
            let whole = params("<array><data><value><boolean>1</boolean></value><value>7.0.2</value></data></array>");
            prop_assume!(cut < whole.len());
            prop_assert!(answer(&whole[..cut]).is_err());
        }
    }
}
