//! Text that a server has taken for latin1 although it was UTF-8.
//!
//! oned sends UTF-8 in a session with the character set of its database (`src/sql/MySqlDB.cc`). So a table in latin1 has the bytes of
//! UTF-8, and a dump or a conversion of that table encodes each byte again: `ü` becomes `Ã¼`. Such text is valid UTF-8 when it is
//! written in latin1 again, which proper text almost never is.

use std::borrow::Cow;

use encoding_rs::WINDOWS_1252;

use super::Selection;
use super::tokens::{Token, Tokens};

pub(super) const CHARSET: &str = "latin1";
/// That of a table which names none.
pub(super) const DEFAULT_COLLATION: &str = "latin1_swedish_ci";

/// The proper form of a text that is encoded twice. `None` for any other text.
pub(in crate::import) fn repaired(text: &str) -> Option<String> {
    if text.is_ascii() {
        return None;
    }
    // The latin1 of MySQL and MariaDB is Windows-1252.
    let (bytes, _, is_lossy) = WINDOWS_1252.encode(text);
    String::from_utf8(bytes.into_owned()).ok().filter(|_| !is_lossy)
}

/// The rows of an `INSERT`, with each text as oned has meant it.
pub(super) fn correct<'a>(rows: &'a [u8], table: &str, selection: &Selection) -> Cow<'a, [u8]> {
    let is_latin1 = selection.latin1_tables.contains(table);
    if rows.is_ascii() || !(is_latin1 || selection.repairs_text) {
        return rows.into();
    }
    let is_encoded_by_dump = is_latin1 && !selection.has_stored_bytes;
    let repairs = usize::from(is_encoded_by_dump) + usize::from(selection.repairs_text);
    let mut corrected = Vec::with_capacity(rows.len());
    let mut tokens = Tokens::new(rows);
    let mut copied = 0;
    let mut has_introducer = false;
    while let Some(token) = tokens.next() {
        if !has_introducer && let Some(text) = proper_text(token, repairs) {
            let end = rows.len() - tokens.rest().len();
            corrected.extend_from_slice(&rows[copied..end - token.0.len()]);
            // The session keeps the dump's character set, which is right for all other values.
            corrected.extend_from_slice(b" _utf8mb4");
            corrected.extend_from_slice(text.as_bytes());
            copied = end;
        }
        has_introducer = token.0.starts_with(b"_");
    }
    corrected.extend_from_slice(&rows[copied..]);
    corrected.into()
}

/// `None` unless the token is a quoted text in UTF-8 beyond ASCII. Quotes and escapes are ASCII, so a repair leaves them as they are.
fn proper_text(token: Token<'_>, repairs: usize) -> Option<String> {
    if !token.0.starts_with(b"'") || token.0.is_ascii() {
        return None;
    }
    let mut text = str::from_utf8(token.0).ok()?.to_owned();
    for _ in 0..repairs {
        text = repaired(&text).unwrap_or(text);
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    fn encoded_again(text: &str) -> String {
        WINDOWS_1252
            .decode_without_bom_handling(text.as_bytes())
            .0
            .into_owned()
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn any_text_comes_back(text in "\\PC*ü\\PC*") {
            prop_assert_eq!(repaired(&encoded_again(&text)), Some(text));
        }
    }

    #[test]
    fn proper_text_stays() {
        for text in ["anna", "jürgen", "São Paulo", "東京", "Ã¼ and ü"] {
            assert_eq!(repaired(text), None, "{text}");
        }
    }

    #[test]
    fn only_the_texts_of_a_latin1_table_are_corrected() {
        let selection = Selection {
            latin1_tables: ["user_pool".to_owned()].into(),
            ..Selection::default()
        };
        let rows = r" VALUES (1,'it\'s jÃ¼rgen','café',_binary 'Ã¼','x')".as_bytes();
        assert_eq!(
            String::from_utf8_lossy(&correct(rows, "user_pool", &selection)),
            r" VALUES (1, _utf8mb4'it\'s jürgen', _utf8mb4'café',_binary 'Ã¼','x')"
        );
        assert_eq!(correct(rows, "vm_pool", &selection), rows);
    }
}
