//! Reads the document in an answer while the answer arrives, so that its length costs no memory.
//!
//! Two steps run side by side, with a small buffer between them: the document is taken out of the answer, and it is read.

use std::borrow::Cow;

use http_body_util::BodyExt as _;
use hyper::body::Incoming;
use one_objects::xml::{self, Element, ElementBuilder, Token, Tokenizer};
use quick_xml::{Reader, escape};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader, DuplexStream, Take, duplex};

use crate::read_error::ReadError;
use crate::transport::TransportError;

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
    let Answer { beginning, progress } = answer?;
    Ok(match progress {
        Progress::Before => Streamed::Other(beginning),
        Progress::Inside => Streamed::Malformed("it ends inside the document".into()),
        Progress::Behind => document.map_or_else(Streamed::Malformed, Streamed::Document),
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
                answer.progress = Progress::Behind;
                break;
            }
            if answer.progress == Progress::Behind {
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
    progress: Progress,
}

/// Where the last piece has ended, seen from the document.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Progress {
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
        if self.progress == Progress::Behind
            || (self.progress == Progress::Before && self.beginning.len() > BEGINNING)
        {
            return String::new();
        }
        self.beginning.push_str(piece);
        if self.progress == Progress::Before {
            match self.beginning.split_once(STRING) {
                Some((head, text)) if head.contains(DONE) => {
                    self.beginning = text.to_owned();
                    self.progress = Progress::Inside;
                }
                _ => return String::new(),
            }
        }
        // A reference may continue in the next piece. The longest have 10 characters.
        let end = match self.beginning.find('<') {
            Some(end) => {
                self.progress = Progress::Behind;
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

/// The events of a document that arrives.
pub(crate) struct Events {
    reader: Reader<Take<BufReader<DuplexStream>>>,
    buffer: Vec<u8>,
    tokenizer: Tokenizer,
}

impl Events {
    fn new(from: DuplexStream) -> Self {
        let mut reader = Reader::from_reader(BufReader::with_capacity(BUFFER, from).take(LIMIT));
        Self {
            tokenizer: Tokenizer::new(&mut reader),
            reader,
            buffer: Vec::new(),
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
        let mut builder = ElementBuilder::default();
        loop {
            let complete = match self.next().await {
                Ok((_, Token::End)) => return Ok(()),
                Ok((1, Token::Open(_))) => Ok(None),
                Ok((_, token)) => builder.add(&token).map_err(ReadError::from),
                Err(error) => Err(error),
            };
            let blame = |error: ReadError| match builder.unfinished() {
                Some(object) => error.in_object(&object.name, object.number("ID")),
                None => error,
            };
            if let Some(element) = complete.map_err(blame)? {
                visit(element);
                self.allow_more();
            }
        }
    }

    /// The next token, and how many elements are open after it.
    pub(crate) async fn next(&mut self) -> Result<(usize, Token<'_>), ReadError> {
        self.buffer.clear();
        let event = self.reader.read_event_into_async(&mut self.buffer).await;
        if self.reader.get_ref().limit() == 0 {
            return Err(ReadError::TooLong(LIMIT));
        }
        let token = self.tokenizer.token(event.map_err(xml::Error::from)?)?;
        Ok((self.tokenizer.depth(), token))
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
                (&*text, answer.progress == Progress::Behind),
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
