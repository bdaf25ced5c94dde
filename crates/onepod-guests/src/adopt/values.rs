//! The attributes that oned copies from one object into a vector of another, such as a disk.

use std::collections::BTreeMap;

use one_objects::xml::Node;

/// The attributes of a template or of a vector, by their names.
pub(super) type Values<'a> = BTreeMap<&'a str, String>;

/// Without empty ones.
pub(super) fn of(parent: Node<'_>) -> Values<'_> {
    let children = parent.children().filter(|child| !child.text().is_empty());
    children
        .map(|child| (child.name(), child.text().to_owned()))
        .collect()
}

/// The attributes with these names. A later parent overrides an earlier one.
pub(super) fn inherited<'a>(
    parents: impl IntoIterator<Item = Node<'a>>,
    names: &[impl AsRef<str>],
) -> Values<'a> {
    let all = parents.into_iter().flat_map(of);
    all.filter(|(name, _)| names.iter().any(|wanted| wanted.as_ref() == *name))
        .collect()
}

/// For pairs of a name and a path, the texts at that path, with commas between several.
pub(super) fn copied<const N: usize>(object: Node<'_>, pairs: [(&'static str, &str); N]) -> Values<'static> {
    let texts = |path| {
        object
            .all(path)
            .into_iter()
            .map(Node::text)
            .collect::<Vec<_>>()
            .join(",")
    };
    pairs.map(|(name, path)| (name, texts(path))).into()
}
