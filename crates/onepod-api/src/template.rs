//! Templates in calls. oned reads a text that begins with `<` as XML, and any other text in the grammar of `oned.conf`
//! (`Template::parse_str_or_xml`).

use std::collections::BTreeMap;

use memchr::memchr_iter;
use one_objects::xml::{self, Document};
use oned_conf::Content;
use onepod_os::error::{BoxError, fail};

use crate::call::Failure;

/// An element takes some 200 bytes of memory however short it is. A `system.multicall` of 1,000 calls has about 40,000 tags.
const MAX_TAGS: usize = 200_000;

/// In bytes, for the few templates whose attributes a rule reads.
const MAX_READ_SIZE: usize = 1 << 20;

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Encoding {
    Utf8,
    Latin1,
}

/// Refuses XML that would take too much memory, or that oned would decode in another way than the filter.
pub(crate) fn check_xml(xml: &[u8]) -> Result<Encoding, BoxError> {
    if memchr_iter(b'<', xml).nth(MAX_TAGS).is_some() {
        return fail(format!("it has more than {MAX_TAGS} tags"));
    }
    match declared_encoding(xml).map(<[u8]>::to_ascii_uppercase).as_deref() {
        None | Some(b"UTF-8" | b"UTF8" | b"US-ASCII") => Ok(Encoding::Utf8),
        Some(b"ISO-8859-1") => Ok(Encoding::Latin1),
        Some(_) => fail("its encoding must be UTF-8 or ISO-8859-1"),
    }
}

fn declared_encoding(xml: &[u8]) -> Option<&[u8]> {
    let declaration = xml.strip_prefix(b"<?xml")?.split(|byte| *byte == b'>').next()?;
    let start = memchr::memmem::find(declaration, b"encoding")?;
    declaration[start..].split(|byte| b"\"'".contains(byte)).nth(1)
}

/// `None` if oned does not take the text for XML.
pub(crate) fn as_xml(template: &str) -> Option<Result<Document<'_>, Failure>> {
    let read = || {
        check_xml(template.as_bytes())?;
        if xml::inexpressible(template).is_some() {
            return fail("it has a control character");
        }
        Ok(Document::parse(template)?)
    };
    template.starts_with('<').then(|| read().map_err(unreadable))
}

/// The attributes of a template in their order, with names in upper case and values without blanks around them, as oned keeps them.
#[derive(Debug, Default)]
pub(crate) struct Template {
    pub(crate) singles: Vec<(String, String)>,
    pub(crate) vectors: Vec<(String, BTreeMap<String, String>)>,
}

impl Template {
    pub(crate) fn read(text: &str) -> Result<Self, Failure> {
        if text.len() > MAX_READ_SIZE {
            return Err(unreadable(
                format!("it is longer than {MAX_READ_SIZE} bytes").into(),
            ));
        }
        let pair = |name: &str, value: &str| (name.to_ascii_uppercase(), value.trim().to_owned());
        let mut template = Self::default();
        if let Some(document) = as_xml(text).transpose()? {
            for attribute in document.root().children() {
                let keys: BTreeMap<_, _> = attribute
                    .children()
                    .map(|key| pair(key.name(), key.text()))
                    .collect();
                if keys.is_empty() {
                    template.singles.push(pair(attribute.name(), attribute.text()));
                } else {
                    template
                        .vectors
                        .push((attribute.name().to_ascii_uppercase(), keys));
                }
            }
            return Ok(template);
        }
        let document =
            oned_conf::Document::parse(format!("{text}\n")).map_err(|error| unreadable(error.into()))?;
        for (name, content) in document.attributes() {
            match content {
                Content::Single(value) => template.singles.push(pair(name, &value)),
                // Of two keys with one name, the first counts.
                Content::Vector(keys) => template.vectors.push((
                    name.to_ascii_uppercase(),
                    keys.iter().rev().map(|(key, value)| pair(key, value)).collect(),
                )),
            }
        }
        Ok(template)
    }
}

#[expect(clippy::needless_pass_by_value, reason = "it is the argument of map_err")]
fn unreadable(cause: BoxError) -> Failure {
    Failure::invalid(format!("The template cannot be read: {cause}."))
}
