//! The words, quoted texts and symbols of a statement. The marks of executable comments count as white space.

use super::script::closing_quote;

#[derive(Debug, Clone, Copy)]
pub(super) struct Token<'a>(pub(super) &'a [u8]);

impl Token<'_> {
    /// Whether it is this keyword or symbol.
    pub(super) fn is(self, word: &str) -> bool {
        self.0.eq_ignore_ascii_case(word.as_bytes())
    }

    pub(super) fn is_any(self, words: &[&str]) -> bool {
        words.iter().any(|word| self.is(word))
    }

    /// The text without its quotes.
    pub(super) fn name(self) -> String {
        match self.0 {
            [quote @ (b'`' | b'"' | b'\''), inner @ .., _] => {
                let quote = char::from(*quote).to_string();
                String::from_utf8_lossy(inner).replace(&quote.repeat(2), &quote)
            }
            word => String::from_utf8_lossy(word).into_owned(),
        }
    }
}

#[derive(Debug, Clone)]
pub(super) struct Tokens<'a> {
    rest: &'a [u8],
}

impl<'a> Tokens<'a> {
    pub(super) fn new(text: &'a [u8]) -> Self {
        Self { rest: text }
    }

    /// What follows the last token.
    pub(super) fn rest(&self) -> &'a [u8] {
        self.rest
    }

    /// Skips these tokens if they come next, and says so.
    pub(super) fn accept(&mut self, words: &[&str]) -> bool {
        let mut ahead = self.clone();
        let is_next = words
            .iter()
            .all(|word| ahead.next().is_some_and(|token| token.is(word)));
        if is_next {
            *self = ahead;
        }
        is_next
    }

    /// The items of a list in parentheses, if one comes next.
    pub(super) fn list(&mut self) -> Option<Vec<Vec<Token<'a>>>> {
        let mut depth = self.accept(&["("]).then_some(1)?;
        let mut items = vec![Vec::new()];
        loop {
            let token = self.next()?;
            depth = depth + usize::from(token.is("(")) - usize::from(token.is(")"));
            match depth {
                0 => return Some(items),
                1 if token.is(",") => items.push(Vec::new()),
                _ => items.last_mut()?.push(token),
            }
        }
    }

    /// The value of an option, with or without `=` before it.
    pub(super) fn value(&mut self) -> Option<Token<'a>> {
        self.accept(&["="]);
        self.next()
    }
}

impl<'a> Iterator for Tokens<'a> {
    type Item = Token<'a>;

    fn next(&mut self) -> Option<Token<'a>> {
        loop {
            self.rest = match self.rest.trim_ascii_start() {
                [b'*', b'/', rest @ ..] => rest,
                [b'/', b'*', b'!', rest @ ..] | [b'/', b'*', b'M', b'!', rest @ ..] => {
                    &rest[rest.iter().take_while(|byte| byte.is_ascii_digit()).count()..]
                }
                text => {
                    let token;
                    (token, self.rest) = text.split_at(length(text)?);
                    return Some(Token(token));
                }
            };
        }
    }
}

/// The length of the first token.
fn length(text: &[u8]) -> Option<usize> {
    let first = *text.first()?;
    if !matches!(first, b'`' | b'"' | b'\'') {
        let is_of_word =
            |byte: &&u8| byte.is_ascii_alphanumeric() || matches!(**byte, b'_' | b'$' | b'@' | 0x80..);
        return Some(text.iter().take_while(is_of_word).count().max(1));
    }
    let mut length = 0;
    while text.get(length) == Some(&first) {
        length += closing_quote(&text[length + 1..], first)? + 2;
    }
    Some(length)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_through_executable_comments_and_doubled_quotes() {
        let tokens = Tokens::new(b"/*!50003 CREATE*/ /*M!100100 @a=`b``c`.\"d\"*/('it''s \\'')");
        assert_eq!(
            tokens.map(Token::name).collect::<Vec<_>>(),
            ["CREATE", "@a", "=", "b`c", ".", "d", "(", "it's \\'", ")"]
        );
    }
}
