//! Reads the document in an answer while the answer arrives, so that its length costs no memory.
//!
//! Two steps run side by side, with a small buffer between them: the document is taken out of the answer, and it is read.

use std::borrow::Cow;

use http_body_util::BodyExt as _;
use hyper::body::Incoming;
use quick_xml::events::Event;
use quick_xml::{Reader, escape};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader, DuplexStream, Take, duplex};

use crate::transport::TransportError;
use crate::xml::{DEPTH_LIMIT, Element, ReadError, resolve};

/// Bytes between two steps.
const BUFFER: usize = 64 * 1024;

/// Bytes of an answer without a document that are kept. Refusals and faults are shorter.
const BEGINNING: usize = 64 * 1024;

/// In bytes, for whatever must be in memory at once. The longest values are scripts in templates, with some hundred kilobytes.
const LIMIT: u64 = 16 * 1024 * 1024;

/// What an answer was.
pub(crate) enum Streamed<T> {
    /// oned did it, and this is what was read from the document.
    Document(T),
    /// Not a document; this is the beginning of the answer.
    Other(String),
    /// The answer has arrived, and its document cannot be read.
    Malformed(ReadError),
}

/// Reads an answer with a document for `read`.
pub(crate) async fn document<T>(
    body: Incoming,
    read: impl AsyncFnOnce(Events) -> Result<T, ReadError>,
) -> Result<Streamed<T>, TransportError> {
    let (to_document, document) = duplex(BUFFER);
    let (answer, document) = tokio::join!(extract(body, to_document), read(Events::new(document)));
    let Answer { beginning, place } = answer?;
    Ok(match place {
        Place::Before => Streamed::Other(beginning),
        Place::Inside => Streamed::Malformed("it ends inside the document".into()),
        Place::Behind => document.map_or_else(Streamed::Malformed, Streamed::Document),
    })
}

/// Copies the document to `to`.
async fn extract(mut body: Incoming, mut to: DuplexStream) -> Result<Answer, TransportError> {
    let mut answer = Answer::default();
    let mut rest = Vec::new();
    while let Some(frame) = body.frame().await {
        if let Ok(data) = frame.map_err(TransportError::Http)?.into_data() {
            rest.extend_from_slice(&data);
            let text = answer.document_in(&take_text(&mut rest));
            if to.write_all(text.as_bytes()).await.is_err() {
                // The next step has found an error.
                answer.place = Place::Behind;
                break;
            }
            if answer.place == Place::Behind {
                let _ = to.shutdown().await;
            }
        }
    }
    Ok(answer)
}

/// An answer that arrives in pieces. Its markup is that of oned's server, xmlrpc-c.
#[derive(Default)]
struct Answer {
    /// Everything before the document, and the piece of it whose end is still missing.
    beginning: String,
    place: Place,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Place {
    #[default]
    Before,
    Inside,
    Behind,
}

impl Answer {
    /// The part of the document in the next piece.
    fn document_in(&mut self, piece: &str) -> String {
        const DONE: &str = "<boolean>1</boolean>";
        const STRING: &str = "<string>";
        if self.place == Place::Behind || (self.place == Place::Before && self.beginning.len() > BEGINNING) {
            return String::new();
        }
        self.beginning.push_str(piece);
        if self.place == Place::Before {
            match self.beginning.split_once(STRING) {
                Some((head, text)) if head.contains(DONE) => {
                    self.beginning = text.to_owned();
                    self.place = Place::Inside;
                }
                _ => return String::new(),
            }
        }
        // A reference may continue in the next piece. The longest have 10 characters.
        let end = match self.beginning.find('<') {
            Some(end) => {
                self.place = Place::Behind;
                end
            }
            None => match self.beginning.rfind('&') {
                Some(start)
                    if self.beginning.len() - start < 10 && !self.beginning[start..].contains(';') =>
                {
                    start
                }
                _ => self.beginning.len(),
            },
        };
        let rest = self.beginning.split_off(end);
        let text = std::mem::replace(&mut self.beginning, rest);
        unescape(&text)
    }
}

/// Resolves references; unknown ones stay, and the next step refuses what they make of the document.
fn unescape(text: &str) -> String {
    escape::unescape(text).map_or_else(|_| text.to_owned(), Cow::into_owned)
}

/// Takes the text out of `bytes`, and leaves the beginning of a character that is not complete yet.
fn take_text(bytes: &mut Vec<u8>) -> String {
    let mut text = String::with_capacity(bytes.len());
    let mut rest = Vec::new();
    let mut chunks = bytes.utf8_chunks().peekable();
    while let Some(chunk) = chunks.next() {
        text.push_str(chunk.valid());
        let invalid = chunk.invalid();
        let is_incomplete = std::str::from_utf8(invalid).is_err_and(|error| error.error_len().is_none());
        if is_incomplete && chunks.peek().is_none() {
            rest = invalid.to_vec();
        } else if !invalid.is_empty() {
            text.push(char::REPLACEMENT_CHARACTER);
        }
    }
    *bytes = rest;
    text
}

/// The text that an event stands for.
pub(crate) fn text<'a>(event: &'a Event<'_>) -> Result<Cow<'a, str>, ReadError> {
    Ok(match event {
        Event::Text(text) => text.xml10_content(),
        Event::CData(data) => data.xml10_content(),
        Event::GeneralRef(reference) => resolve(reference)?.into(),
        Event::DocType(_) => return Err("a document type, which oned never sends".into()),
        _ => Cow::default(),
    })
}

/// The events of a document that arrives.
pub(crate) struct Events {
    reader: Reader<Take<BufReader<DuplexStream>>>,
    buffer: Vec<u8>,
    depth: usize,
}

impl Events {
    fn new(from: DuplexStream) -> Self {
        let mut reader = Reader::from_reader(BufReader::with_capacity(BUFFER, from).take(LIMIT));
        reader.config_mut().expand_empty_elements = true;
        Self {
            reader,
            buffer: Vec::new(),
            depth: 0,
        }
    }

    /// The events of a whole document.
    #[cfg(test)]
    pub(crate) async fn of(xml: &str) -> Self {
        let (mut to, from) = duplex(xml.len().max(1));
        to.write_all(xml.as_bytes()).await.unwrap_or_default();
        Self::new(from)
    }

    /// Begins to count the bytes again: the ones before are no longer in memory.
    pub(crate) fn allow_more(&mut self) {
        self.reader.get_mut().set_limit(LIMIT);
    }

    /// Calls `visit` for each child of the root element, which is in memory only until then.
    pub(crate) async fn children(mut self, mut visit: impl FnMut(Element)) -> Result<(), ReadError> {
        let mut open: Vec<Element> = Vec::new();
        loop {
            match self.next().await? {
                (2.., Event::Start(start)) => open.push(Element {
                    name: start.name().as_ref().to_owned(),
                    ..Element::default()
                }),
                (_, Event::End(_)) => match (open.pop(), open.last_mut()) {
                    (Some(element), Some(parent)) => parent.children.push(element),
                    (Some(element), None) => {
                        visit(element);
                        self.allow_more();
                    }
                    (None, _) => {}
                },
                (_, Event::Eof) => return Ok(()),
                (_, event) => {
                    if let Some(element) = open.last_mut() {
                        element.text.push_str(&text(&event)?);
                    }
                }
            }
        }
    }

    /// The next event, and how many elements are open after it.
    pub(crate) async fn next(&mut self) -> Result<(usize, Event<'_>), ReadError> {
        self.buffer.clear();
        let event = self.reader.read_event_into_async(&mut self.buffer).await?;
        if self.reader.get_ref().limit() == 0 {
            return Err(ReadError::TooLong(LIMIT));
        }
        match event {
            Event::Start(_) if self.depth == DEPTH_LIMIT => return Err(ReadError::TooDeep),
            Event::Start(_) => self.depth += 1,
            Event::End(_) => self.depth = self.depth.saturating_sub(1),
            Event::Eof if self.depth > 0 => return Err("it ends inside an element".into()),
            _ => {}
        }
        Ok((self.depth, event))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_document_wherever_the_answer_is_cut() {
        let whole =
            "<a><boolean>1</boolean></value><value><string>&lt;A&gt;&amp;amp;&#233;</string></value></a>";
        for cut in 0..=whole.len() {
            let mut answer = Answer::default();
            let (first, second) = whole.split_at(cut);
            let text = answer.document_in(first) + &answer.document_in(second);
            assert_eq!(
                (&*text, answer.place == Place::Behind),
                ("<A>&amp;é", true),
                "{cut}"
            );
        }
        let mut refusal = Answer::default();
        let text = "<boolean>0</boolean><string>no</string>";
        assert_eq!(refusal.document_in(text), "");
        assert_eq!(refusal.beginning, text);
    }

    #[test]
    fn replaces_what_is_not_text_wherever_it_is_cut() {
        let whole = b"a\xff\xc3b\xe2\x82\xac\xe2\x82";
        for cut in 0..=whole.len() {
            let mut bytes = whole[..cut].to_vec();
            let mut text = take_text(&mut bytes);
            bytes.extend_from_slice(&whole[cut..]);
            text.push_str(&take_text(&mut bytes));
            assert_eq!(
                (&*text, &*bytes),
                ("a\u{fffd}\u{fffd}b€", &b"\xe2\x82"[..]),
                "{cut}"
            );
        }
    }
}
