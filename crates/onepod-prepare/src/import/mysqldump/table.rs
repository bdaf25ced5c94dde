//! The definition of a table, without the options that say how the old server stored it: engine, tablespace, compression, encryption and
//! partitions. Another server rejects many of them.

use std::collections::BTreeSet;
use std::io::{self, Write};

use super::collation::Replacements;
use super::latin1;
use super::tokens::{Token, Tokens};

#[derive(Debug, Default)]
pub(super) struct Definition<'a> {
    /// Columns and keys, with their parentheses.
    columns: &'a [u8],
    charset: Option<String>,
    collation: Option<String>,
    /// Other options that are kept, with their values.
    options: Vec<[Token<'a>; 2]>,
    pub(super) is_encrypted: bool,
}

impl<'a> Definition<'a> {
    /// `tokens` follow the table's name.
    pub(super) fn parse(mut tokens: Tokens<'a>) -> Option<Self> {
        let text = tokens.rest();
        let mut depth = usize::from(tokens.accept(&["("]));
        if depth == 0 {
            return None;
        }
        while depth > 0 {
            let token = tokens.next()?;
            depth = depth + usize::from(token.is("(")) - usize::from(token.is(")"));
        }
        let mut definition = Self {
            columns: &text[..text.len() - tokens.rest().len()],
            ..Self::default()
        };
        let lowercase = |token: Token<'_>| token.name().to_ascii_lowercase();
        while let Some(option) = tokens.next().filter(|option| !option.is("PARTITION")) {
            if option.is("CHARSET") || (option.is("CHARACTER") && tokens.accept(&["SET"])) {
                definition.charset = Some(lowercase(tokens.value()?));
            } else if option.is("COLLATE") {
                definition.collation = Some(lowercase(tokens.value()?));
            } else if option.is_any(&["AUTO_INCREMENT", "COMMENT"]) {
                definition.options.push([option, tokens.value()?]);
            } else if ["encryption", "encrypted"].contains(&&*lowercase(option)) {
                definition.is_encrypted = lowercase(tokens.value()?).starts_with('y');
            }
        }
        if definition.charset() == latin1::CHARSET {
            definition
                .collation
                .get_or_insert_with(|| latin1::DEFAULT_COLLATION.to_owned());
        }
        Some(definition)
    }

    /// A dump with `--skip-create-options` or `--compatible` names none, and its texts fit into utf8mb4.
    pub(super) fn charset(&self) -> &str {
        let of_collation = || self.collation.as_deref()?.split('_').next();
        self.charset.as_deref().or_else(of_collation).unwrap_or("utf8mb4")
    }

    /// In their order, which is that of a row's values.
    pub(super) fn column_names(&self) -> Vec<String> {
        const KEYS: [&str; 9] = [
            "CHECK",
            "CONSTRAINT",
            "FOREIGN",
            "FULLTEXT",
            "INDEX",
            "KEY",
            "PRIMARY",
            "SPATIAL",
            "UNIQUE",
        ];
        let items = Tokens::new(self.columns).list().unwrap_or_default();
        let first_words = items.iter().filter_map(|item| item.first());
        first_words
            .filter(|word| !word.is_any(&KEYS))
            .map(|word| word.name())
            .collect()
    }

    /// Those of the table and of its columns.
    pub(super) fn collations(&self) -> BTreeSet<String> {
        let of_columns = pieces(self.columns).filter_map(|(_, collation)| collation);
        of_columns.chain(self.collation.clone()).collect()
    }

    /// Writes what follows the table's name.
    pub(super) fn write(&self, replacements: &Replacements, output: &mut dyn Write) -> io::Result<()> {
        for (text, collation) in pieces(self.columns) {
            output.write_all(&without_latin1(text))?;
            if let Some(collation) = collation {
                write!(output, " {}", replacements.of(&collation))?;
            }
        }
        let charset = self.charset().replace(latin1::CHARSET, "utf8mb4");
        write!(output, " ENGINE=InnoDB CHARSET={charset}")?;
        if let Some(collation) = &self.collation {
            write!(output, " COLLATE={}", replacements.of(collation))?;
        }
        for [option, value] in &self.options {
            output.write_all(&[b" ", option.0, b"=", value.0].concat())?;
        }
        Ok(())
    }
}

/// Gives utf8mb4 to the columns that name latin1 themselves.
fn without_latin1(columns: &[u8]) -> Vec<u8> {
    let mut tokens = Tokens::new(columns);
    let mut changed = Vec::new();
    let mut copied = 0;
    while let Some(token) = tokens.next() {
        if token.is("SET") && tokens.accept(&[latin1::CHARSET]) {
            let end = columns.len() - tokens.rest().len();
            changed.extend_from_slice(&columns[copied..end - latin1::CHARSET.len()]);
            changed.extend_from_slice(b"utf8mb4");
            copied = end;
        }
    }
    changed.extend_from_slice(&columns[copied..]);
    changed
}

/// Splits columns into texts, each with the name of the collation that follows it.
fn pieces(columns: &[u8]) -> impl Iterator<Item = (&[u8], Option<String>)> {
    let mut rest = Some(columns);
    std::iter::from_fn(move || {
        let text = rest.take()?;
        let mut tokens = Tokens::new(text);
        if !tokens.any(|token| token.is("COLLATE")) {
            return Some((text, None));
        }
        let before = &text[..text.len() - tokens.rest().len()];
        let collation = tokens.next().map(|name| name.name().to_ascii_lowercase());
        rest = Some(tokens.rest());
        Some((before, collation))
    })
}
