//! XML-RPC: writes and reads calls and answers.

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

/// A parameter of a call, or a part of an answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Value {
    /// `i4`
    Int(i64),
    /// `boolean`
    Bool(bool),
    /// `string`
    Text(String),
    /// `array`
    Array(Vec<Value>),
    /// `struct`, with the members in their order.
    Struct(Vec<(String, Value)>),
    /// Another type that oned's library knows, such as `i8` or `double`, and its text.
    Other(&'static str, String),
}

/// What a call has led to.
#[derive(Debug, PartialEq, Eq)]
pub enum Answer {
    /// oned did it: the value after the true boolean.
    Done(Value),
    /// oned refused.
    Refused {
        /// It begins with the method in brackets.
        message: String,
        /// One of `enum ErrorCode` in OpenNebula's `include/Request.h`.
        code: i64,
    },
    /// The XML-RPC server refused before oned saw the call.
    Fault {
        /// `faultString`
        message: String,
        /// `faultCode`
        code: i64,
    },
}

/// A method with its parameters. It has no `Debug`, because the first parameter is a password.
pub struct Call {
    /// Such as `one.vm.info`.
    pub method: String,
    /// oned's own methods take the session first.
    pub parameters: Vec<Value>,
}

/// Why a call or an answer cannot be read. It quotes no value.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub struct Unreadable(#[from] ReadError);

const OTHER_TYPES: [&str; 5] = ["i8", "double", "dateTime.iso8601", "base64", "nil"];

const DECLARATION: &str = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";

impl Call {
    /// Reads a `methodCall`.
    pub fn read(xml: &str) -> Result<Self, Unreadable> {
        Ok(call(xml)?)
    }

    /// The call as a request's body.
    #[must_use]
    pub fn to_xml(&self) -> String {
        let mut xml = format!("{DECLARATION}<methodCall><methodName>");
        escape_into(&mut xml, &self.method);
        xml.push_str("</methodName><params>");
        for parameter in &self.parameters {
            xml.push_str("<param>");
            parameter.write(&mut xml);
            xml.push_str("</param>");
        }
        xml.push_str("</params></methodCall>\n");
        xml
    }
}

impl Answer {
    /// Reads a `methodResponse` of one of oned's own methods.
    pub fn read(xml: &str) -> Result<Self, Unreadable> {
        Ok(answer(xml)?)
    }

    /// The answer as oned writes it.
    #[must_use]
    pub fn into_xml(self) -> String {
        let (start, value, end) = match self {
            Self::Done(value) => {
                let items = vec![Value::Bool(true), value, Value::Int(0)];
                ("<params><param>", Value::Array(items), "</param></params>")
            }
            Self::Refused { message, code } => {
                // A refusal ends with the id of the object that caused it, and an index of Raft's log.
                let items = vec![
                    Value::Bool(false),
                    Value::Text(message),
                    Value::Int(code),
                    Value::Int(-1),
                    Value::Other("i8", "-1".to_owned()),
                ];
                ("<params><param>", Value::Array(items), "</param></params>")
            }
            Self::Fault { message, code } => {
                let members = vec![
                    ("faultCode".to_owned(), Value::Int(code)),
                    ("faultString".to_owned(), Value::Text(message)),
                ];
                ("<fault>", Value::Struct(members), "</fault>")
            }
        };
        let mut xml = format!("{DECLARATION}<methodResponse>{start}");
        value.write(&mut xml);
        xml + end + "</methodResponse>\n"
    }
}

impl Value {
    fn write(&self, xml: &mut String) {
        xml.push_str("<value>");
        match self {
            Self::Int(number) => write_element(xml, "i4", &number.to_string()),
            Self::Bool(value) => write_element(xml, "boolean", if *value { "1" } else { "0" }),
            Self::Text(text) => write_element(xml, "string", text),
            Self::Other(kind, text) => write_element(xml, kind, text),
            Self::Array(items) => {
                xml.push_str("<array><data>");
                for item in items {
                    item.write(xml);
                }
                xml.push_str("</data></array>");
            }
            Self::Struct(members) => {
                xml.push_str("<struct>");
                for (name, value) in members {
                    xml.push_str("<member>");
                    write_element(xml, "name", name);
                    value.write(xml);
                    xml.push_str("</member>");
                }
                xml.push_str("</struct>");
            }
        }
        xml.push_str("</value>");
    }
}

fn write_element(xml: &mut String, name: &str, text: &str) {
    xml.extend(["<", name, ">"]);
    escape_into(xml, text);
    xml.extend(["</", name, ">"]);
}

impl From<Argument<'_>> for Value {
    fn from(argument: Argument<'_>) -> Self {
        let int = |number: &i32| Self::Int((*number).into());
        match argument {
            Argument::Text(text) => Self::Text(text.to_owned()),
            Argument::Int(number) => int(&number),
            Argument::Bool(value) => Self::Bool(value),
            Argument::Ints(numbers) => Self::Array(numbers.iter().map(int).collect()),
        }
    }
}

/// The XML of a call.
pub(crate) fn request(method: &str, arguments: &[Argument<'_>]) -> String {
    let call = Call {
        method: method.to_owned(),
        parameters: arguments.iter().copied().map(Value::from).collect(),
    };
    call.to_xml()
}

fn call(xml: &str) -> Result<Call, ReadError> {
    let mut method = None;
    let mut parameters = None;
    for child in Element::parse(xml)?.named("methodCall")?.into_children()? {
        match child.name.as_str() {
            "methodName" if method.is_none() => method = Some(child.into_text()?),
            "params" if parameters.is_none() => {
                let read = |parameter: Element| value(parameter.named("param")?.into_child("value")?);
                parameters = Some(
                    child
                        .into_children()?
                        .into_iter()
                        .map(read)
                        .collect::<Result<_, _>>()?,
                );
            }
            other => return Err(ReadError::ExtraElement(shorten(other))),
        }
    }
    Ok(Call {
        method: method.ok_or("no <methodName>")?,
        parameters: parameters.unwrap_or_default(),
    })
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
        "i4" | "int" | "i1" | "i2" | "ex:i1" | "ex:i2" => {
            match typed.into_text()?.trim_matches(is_space).parse() {
                Ok(number) => Ok(Value::Int(number)),
                Err(_) => Err(ReadError::InvalidInteger(kind)),
            }
        }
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
        other => {
            let name = other.strip_prefix("ex:").unwrap_or(other);
            match OTHER_TYPES.into_iter().find(|known| *known == name) {
                Some(known) => Ok(Value::Other(known, typed.into_text()?)),
                None => Err(ReadError::UnknownType(shorten(other))),
            }
        }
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
    fn a_call_is_written_as_it_was_read() {
        let sent = "<methodCall><params><param><value> a\r\nb&#13;<![CDATA[<c>]]></value></param>\n\
            <param><value><ex:i8>7</ex:i8></value></param><param><value><int>+5</int></value></param>\
            <param><value><struct><member><name>k</name><value><nil/></value></member></struct></value></param>\
            </params><methodName>one.vm.info</methodName></methodCall>";
        let expected = [
            Value::Text(" a\nb\r<c>".to_owned()),
            Value::Other("i8", "7".to_owned()),
            Value::Int(5),
            Value::Struct(vec![("k".to_owned(), Value::Other("nil", String::new()))]),
        ];
        let again = Call::read(&Call::read(sent).unwrap().to_xml()).unwrap();
        assert_eq!(again.method, "one.vm.info");
        assert_eq!(again.parameters, expected);
        let twice = sent.replace(
            "</methodCall>",
            "<methodName>one.vm.action</methodName></methodCall>",
        );
        assert!(Call::read(&twice).is_err());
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
            assert_eq!(answer(&answer(&xml).unwrap().into_xml()).unwrap(), expected);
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
            (params("<float>1.5</float>"), "the unknown type <float>"),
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
