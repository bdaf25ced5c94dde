//! Replaces the logins and the queries of URLs. Users import images from signed URLs, and FireEdge takes tokens in queries.

use std::borrow::Cow;

use memchr::{memchr, memchr2, memmem, memrchr};

use super::REPLACEMENT;

pub(super) fn redact(text: Cow<'_, [u8]>) -> Cow<'_, [u8]> {
    if memchr2(b'?', b'@', &text).is_none() {
        return text;
    }
    let is_end = |byte: &u8| byte.is_ascii_whitespace() || *byte == b'"';
    let mut redacted = Vec::new();
    for piece in text.split_inclusive(is_end) {
        let (word, end) = piece.split_at(piece.len() - usize::from(piece.last().is_some_and(is_end)));
        let query = query_start(word);
        let address = word.split_at(query.unwrap_or(word.len())).0;
        match around_login(address) {
            Some((before, after)) => redacted.extend([before, REPLACEMENT, after].concat()),
            None => redacted.extend_from_slice(address),
        }
        if query.is_some() {
            redacted.extend_from_slice(REPLACEMENT);
        }
        redacted.extend_from_slice(end);
    }
    redacted.into()
}

fn query_start(word: &[u8]) -> Option<usize> {
    let (address, query) = word.split_at(memchr(b'?', word)? + 1);
    // After a space in a file's name, the word has no slash.
    let is_url = address.contains(&b'/') || query.contains(&b'=');
    (is_url && query.iter().any(u8::is_ascii_alphanumeric)).then_some(address.len())
}

/// Only on the web can a user's name be a token. That of ssh or SFTP helps to find a mistake.
fn around_login(address: &[u8]) -> Option<(&[u8], &[u8])> {
    let (scheme, rest) = address.split_at(memmem::find(address, b"://")? + 3);
    let authority = rest.split(|byte| *byte == b'/').next()?;
    let (login, after) = rest.split_at(memrchr(b'@', authority)?);
    let name = match memchr(b':', login) {
        Some(colon) => colon + 1,
        None if scheme.ends_with(b"http://") || scheme.ends_with(b"https://") => 0,
        None => return None,
    };
    Some((address.split_at(scheme.len() + name).0, after))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaces_logins_and_queries() {
        for line in [
            "Copying https://example.org/a@b.raw?{} to repository",
            "Copying https://anna:{}@example.org/a?{}\nnext",
            "https://{}@example.org",
            "https://example.org/my disk?{}",
            "\"GET /fireedge/api/files/show?{} HTTP/1.1\" 400 \"http://example.org/?{}\"",
            "Is sftp://backup@example.org/a mounted at /backup? (Or /a?)",
        ] {
            let redacted = redact(line.replace("{}", "sig=c@nary&b").into_bytes().into());
            assert_eq!(String::from_utf8_lossy(&redacted), line.replace("{}", "(secret)"));
        }
    }
}
