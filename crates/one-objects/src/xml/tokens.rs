//! Reduces the events of quick-xml to the three things that oned's documents consist of.

use std::borrow::Cow;
use std::ops::Range;

use quick_xml::Reader;
use quick_xml::escape::resolve_xml_entity;
use quick_xml::events::{BytesRef, BytesStart, Event};

use super::{Error, inexpressible, is_space, shorten};

/// oned stores only what libxml2 reads, which ends after 256 levels. A pool or a history record adds a few.
pub const MAX_DEPTH: usize = 264;

/// A part of a document.
#[derive(Debug)]
#[non_exhaustive]
pub enum Token<'a> {
    /// An element begins.
    Open(Tag<'a>),
    /// A piece of its text.
    Text(Text<'a>),
    /// The element ends.
    Close,
    /// A comment or a processing instruction.
    Ignored,
    /// The document has ended, and all elements are closed.
    End,
}

/// The start of an element.
#[derive(Debug)]
pub struct Tag<'a>(BytesStart<'a>);

impl Tag<'_> {
    /// With any colon in it.
    #[must_use]
    pub fn name(&self) -> &str {
        self.0.name().into_inner()
    }
}

/// Plain text, a CDATA section or a reference. A reader of a large pool resolves only those that it wants.
#[derive(Debug)]
pub struct Text<'a>(Event<'a>);

impl<'a> Text<'a> {
    /// The characters that it stands for.
    pub fn resolve(&self) -> Result<Cow<'a, str>, Error> {
        Ok(match &self.0 {
            Event::Text(text) => text.xml10_content(),
            Event::CData(data) => data.xml10_content(),
            Event::GeneralRef(reference) => resolve(reference)?.into(),
            _ => Cow::default(),
        })
    }
}

/// Follows the events of one document.
#[derive(Debug)]
pub struct Tokenizer {
    depth: usize,
}

impl Tokenizer {
    /// For the events of this reader, which it configures.
    pub fn new<R>(reader: &mut Reader<R>) -> Self {
        // `<a/>` then reads as `<a></a>`.
        reader.config_mut().expand_empty_elements = true;
        Self { depth: 0 }
    }

    /// How many elements are open.
    #[must_use]
    pub fn depth(&self) -> usize {
        self.depth
    }

    /// The token for the reader's next event.
    #[inline]
    pub fn token<'a>(&mut self, event: Event<'a>) -> Result<Token<'a>, Error> {
        match event {
            Event::Start(_) if self.depth == MAX_DEPTH => Err(Error::TooDeep),
            Event::Start(start) => {
                self.depth += 1;
                Ok(Token::Open(Tag(start)))
            }
            Event::End(_) => {
                self.depth = self.depth.saturating_sub(1);
                Ok(Token::Close)
            }
            Event::Text(_) | Event::CData(_) | Event::GeneralRef(_) => Ok(Token::Text(Text(event))),
            Event::DocType(_) => Err(Error::Structure("a document type, which oned never sends")),
            Event::Eof if self.depth > 0 => Err(Error::Structure("it ends inside an element")),
            Event::Eof => Ok(Token::End),
            Event::Empty(_) | Event::Comment(_) | Event::Decl(_) | Event::PI(_) => Ok(Token::Ignored),
        }
    }
}

/// Calls `visit` with each token of the one root element of a text, and with the token's bytes.
pub(super) fn each_of_root<'a>(
    text: &'a str,
    mut visit: impl FnMut(Token<'a>, Range<usize>) -> Result<(), Error>,
) -> Result<(), Error> {
    // quick-xml would leave a byte order mark out of its positions.
    let content = text.trim_start_matches('\u{feff}');
    let mut reader = Reader::from_str(content);
    let mut tokenizer = Tokenizer::new(&mut reader);
    let position = |reader: &Reader<_>| {
        text.len() - content.len() + usize::try_from(reader.buffer_position()).unwrap_or(content.len())
    };
    let mut has_root = false;
    loop {
        let start = position(&reader);
        let is_outside = tokenizer.depth() == 0;
        match tokenizer.token(reader.read_event()?)? {
            Token::Ignored => {}
            Token::End if has_root => return Ok(()),
            Token::End => return Err(Error::Structure("no element in it")),
            Token::Open(_) if is_outside && has_root => {
                return Err(Error::Structure("more than one root element"));
            }
            Token::Text(text) if is_outside => {
                if !text.resolve()?.chars().all(is_space) {
                    return Err(Error::Structure("text outside the root element"));
                }
            }
            token => {
                has_root = true;
                visit(token, start..position(&reader))?;
            }
        }
    }
}

/// The text behind `&name;`.
fn resolve(reference: &BytesRef<'_>) -> Result<String, Error> {
    let text = match reference.resolve_char_ref() {
        Ok(Some(character)) => Some(character.to_string()).filter(|text| inexpressible(text).is_none()),
        Ok(None) => resolve_xml_entity(reference).map(str::to_owned),
        Err(_) => None,
    };
    text.ok_or_else(|| Error::UnknownReference(shorten(reference)))
}
