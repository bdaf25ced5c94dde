//! A tree that owns its names and texts.

use super::tokens::{self, Token};
use super::{Error, is_space};

/// An element.
#[derive(Debug, Default)]
pub struct Element {
    /// Its tag.
    pub name: String,
    /// All text directly inside, with CDATA sections and references resolved.
    pub text: String,
    /// In the order of the document.
    pub children: Vec<Element>,
}

impl Element {
    /// The root of a document.
    pub fn parse(text: &str) -> Result<Self, Error> {
        let mut builder = ElementBuilder::default();
        let mut root = Self::default();
        tokens::each_of_root(text, |token, _| {
            if let Some(complete) = builder.add(&token)? {
                root = complete;
            }
            Ok(())
        })?;
        Ok(root)
    }

    /// The first element at a path below this one, such as `HOST_SHARE/MAX_MEM`.
    #[must_use]
    pub fn find(&self, path: &str) -> Option<&Self> {
        path.split('/').try_fold(self, |element, name| {
            element.children.iter().find(|child| child.name == name)
        })
    }

    /// The text at a path, without white space around it. Empty if there is no such element.
    #[must_use]
    pub fn text_at(&self, path: &str) -> &str {
        self.find(path)
            .map_or("", |element| element.text.trim_matches(is_space))
    }

    /// The text at a path, if it has this form.
    #[must_use]
    pub fn number<N: std::str::FromStr>(&self, path: &str) -> Option<N> {
        self.text_at(path).parse().ok()
    }

    /// The elements directly below a path.
    #[must_use]
    pub fn children_at(&self, path: &str) -> &[Self] {
        self.find(path).map_or(&[], |element| &element.children)
    }
}

impl std::str::FromStr for Element {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::parse(text).map_err(|error| error.to_string())
    }
}

/// Makes elements of tokens.
#[derive(Debug, Default)]
pub struct ElementBuilder {
    open: Vec<Element>,
}

impl ElementBuilder {
    /// Returns the outermost element when it ends. Tokens between two such elements are ignored.
    pub fn add(&mut self, token: &Token<'_>) -> Result<Option<Element>, Error> {
        match (token, self.open.last_mut()) {
            (Token::Open(tag), _) => self.open.push(Element {
                name: tag.name().to_owned(),
                ..Element::default()
            }),
            (Token::Text(text), Some(element)) => element.text.push_str(&text.resolve()?),
            (Token::Close, _) => match (self.open.pop(), self.open.last_mut()) {
                (Some(element), Some(parent)) => parent.children.push(element),
                (outermost, _) => return Ok(outermost),
            },
            _ => {}
        }
        Ok(None)
    }

    /// The outermost element that has begun, with its complete children.
    #[must_use]
    pub fn unfinished(&self) -> Option<&Element> {
        self.open.first()
    }
}
