//! XML-RPC messages in the layout of xmlrpc-c, with the value types of OpenNebula's API; doubles and structs are read as nil.

use std::fmt::Write as _;

use crate::xml::{self, Element, escape};

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Value {
    Int(i64),
    Bool(bool),
    Text(String),
    Array(Vec<Value>),
    Nil,
}

impl From<i64> for Value {
    fn from(number: i64) -> Self {
        Self::Int(number)
    }
}

impl From<bool> for Value {
    fn from(is: bool) -> Self {
        Self::Bool(is)
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl From<String> for Value {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

impl Value {
    pub(crate) fn int(&self) -> Option<i64> {
        match self {
            Self::Int(i) => Some(*i),
            _ => None,
        }
    }

    pub(crate) fn text(&self) -> Option<&str> {
        match self {
            Self::Text(t) => Some(t),
            _ => None,
        }
    }

    fn read(value: &Element) -> Self {
        let Some(typed) = value.children.first() else {
            return Self::Text(value.text.clone());
        };
        match typed.name.as_str() {
            "i4" | "int" | "i8" | "ex:i8" => typed.text.trim().parse().map_or(Self::Nil, Self::Int),
            "boolean" => Self::Bool(typed.text.trim() == "1"),
            "string" => Self::Text(typed.text.clone()),
            "array" => {
                let items = typed.child("data").into_iter().flat_map(|data| &data.children);
                Self::Array(items.map(Self::read).collect())
            }
            _ => Self::Nil,
        }
    }

    fn write(&self, out: &mut String) {
        let _ = match self {
            Self::Int(i) => write!(out, "<value><i4>{i}</i4></value>"),
            Self::Bool(b) => write!(out, "<value><boolean>{}</boolean></value>", u8::from(*b)),
            Self::Text(t) => write!(out, "<value><string>{}</string></value>", escape(t)),
            Self::Array(items) => {
                out.push_str("<value><array><data>\r\n");
                for item in items {
                    item.write(out);
                    out.push_str("\r\n");
                }
                write!(out, "</data></array></value>")
            }
            Self::Nil => write!(out, "<value><nil/></value>"),
        };
    }
}

#[derive(Debug, PartialEq)]
pub(crate) struct Call {
    /// Such as `one.user.info`.
    pub(crate) method: String,
    pub(crate) parameters: Vec<Value>,
}

impl Call {
    /// Reads a `methodCall` document.
    pub(crate) fn read(body: &str) -> Option<Self> {
        let root = xml::parse(body).filter(|root| root.name == "methodCall")?;
        let parameters = root
            .child("params")
            .into_iter()
            .flat_map(|params| &params.children);
        let values = parameters.filter_map(|parameter| parameter.child("value"));
        Some(Self {
            method: root.text_at("methodName").trim().to_owned(),
            parameters: values.map(Value::read).collect(),
        })
    }

    pub(crate) fn write(&self) -> String {
        let mut out = format!(
            "{DECLARATION}<methodCall>\r\n<methodName>{}</methodName>\r\n",
            escape(&self.method)
        );
        out.push_str("<params>\r\n");
        for parameter in &self.parameters {
            out.push_str("<param>");
            parameter.write(&mut out);
            out.push_str("</param>\r\n");
        }
        out.push_str("</params>\r\n</methodCall>\r\n");
        out
    }
}

const DECLARATION: &str = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\r\n";

pub(crate) fn response(value: &Value) -> String {
    let mut out = format!("{DECLARATION}<methodResponse>\r\n<params>\r\n<param>");
    value.write(&mut out);
    out.push_str("</param>\r\n</params>\r\n</methodResponse>\r\n");
    out
}

pub(crate) fn fault(code: i64, text: &str) -> String {
    format!(
        "{DECLARATION}<methodResponse>\r\n<fault>\r\n<value><struct>\r\n\
         <member><name>faultCode</name>\r\n<value><i4>{code}</i4></value></member>\r\n\
         <member><name>faultString</name>\r\n<value><string>{}</string></value></member>\r\n\
         </struct></value>\r\n</fault>\r\n</methodResponse>\r\n",
        escape(text)
    )
}

/// Reads the value of an answer; the error is the text of a fault.
pub(crate) fn read_response(body: &str) -> Result<Value, String> {
    let root = xml::parse(body).unwrap_or_default();
    let at = |path: &str| path.split('/').try_fold(&root, |here, name| here.child(name));
    if let Some(fault) = at("fault/value/struct") {
        let text = fault
            .children
            .iter()
            .find(|member| member.text_at("name") == "faultString");
        return Err(text
            .map_or("", |member| member.text_at("value/string"))
            .to_owned());
    }
    at("params/param/value")
        .map(Value::read)
        .ok_or_else(|| "malformed answer".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_have_the_recorded_lengths() {
        let version = Value::Array(vec![true.into(), "7.0.2".into(), 0.into()]);
        assert_eq!(response(&version).len(), 263);
        assert_eq!(fault(-506, "Method 'one.nosuch' not defined").len(), 311);
    }

    #[test]
    fn a_call_is_read_back() {
        let call = Call {
            method: "one.x".into(),
            parameters: vec!["a<b".into(), (-1).into()],
        };
        assert_eq!(Call::read(&call.write()), Some(call));
    }
}
