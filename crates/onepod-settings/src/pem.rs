//! Certificates and keys in PEM format (RFC 7468), however they were joined, indented or pasted. They are rewritten, because
//! OpenSSL loads nothing of a file in which one line is out of place.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use onepod_os::error::BoxError;

use super::text;

const CERTIFICATE: &str = "CERTIFICATE";

/// A certificate or a key.
pub(super) struct Block {
    /// Such as `CERTIFICATE`.
    pub(super) label: String,
    pub(super) content: Vec<u8>,
}

impl Block {
    pub(super) fn is_certificate(&self) -> bool {
        self.label == CERTIFICATE
    }

    pub(super) fn text(&self) -> String {
        let label = &self.label;
        let width = if label.starts_with("OPENSSH") { 70 } else { 64 };
        let encoded = STANDARD.encode(&self.content);
        let lines: Vec<_> = encoded
            .as_bytes()
            .chunks(width)
            .map(String::from_utf8_lossy)
            .collect();
        format!(
            "-----BEGIN {label}-----\n{}\n-----END {label}-----\n",
            lines.join("\n")
        )
    }
}

/// The text of a file. That of a certificate in binary form, as Windows exports it by default, is its PEM.
pub(super) fn decode(bytes: &[u8]) -> Option<String> {
    if is_certificate(bytes) {
        let label = CERTIFICATE.to_owned();
        let content = bytes.to_vec();
        return Some(Block { label, content }.text());
    }
    text::decode(bytes)
}

/// All blocks of a text; what is between them is a comment. The error is a clause.
pub(super) fn blocks(text: &str) -> Result<Vec<Block>, BoxError> {
    let mut found = Vec::new();
    for part in text.split("-----BEGIN ").skip(1) {
        let block = block(part).filter(|block| !block.is_certificate() || is_certificate(&block.content));
        found.push(block.ok_or_else(|| format!("its part {} is incomplete or damaged", found.len() + 1))?);
    }
    Ok(found)
}

fn block(part: &str) -> Option<Block> {
    let (label, rest) = part.split_once("-----")?;
    let (encoded, _) = rest.split_once(&format!("-----END {label}-----"))?;
    // A variable or a JSON string often has the line ends as escapes.
    let encoded = encoded.replace("\\n", "").replace("\\r", "");
    let content = STANDARD.decode(encoded.split_whitespace().collect::<String>());
    Some(Block {
        label: label.to_owned(),
        content: content.ok()?,
    })
}

/// A certificate has a body, an algorithm and a signature (RFC 5280, section 4.1).
fn is_certificate(der: &[u8]) -> bool {
    sequence(der).is_some_and(|parts| parts.len() == 3)
}

/// The contents of the elements of a sequence in DER (ITU-T X.690) that fills the bytes.
pub(super) fn sequence(mut der: &[u8]) -> Option<Vec<&[u8]>> {
    let is_sequence = der.first() == Some(&0x30);
    let mut rest = element(&mut der).filter(|_| is_sequence && der.is_empty())?;
    let mut elements = Vec::new();
    while !rest.is_empty() {
        elements.push(element(&mut rest)?);
    }
    Some(elements)
}

/// Takes the first element, and returns its content.
fn element<'a>(der: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (length, rest) = match *der {
        [_tag, length @ ..=0x7f, rest @ ..] => (usize::from(*length), rest),
        [_tag, 0x81, length, rest @ ..] => (usize::from(*length), rest),
        [_tag, 0x82, high, low, rest @ ..] => (usize::from(u16::from_be_bytes([*high, *low])), rest),
        _ => return None,
    };
    let (content, rest) = rest.split_at_checked(length)?;
    *der = rest;
    Some(content)
}
