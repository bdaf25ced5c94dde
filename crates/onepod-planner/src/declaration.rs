//! The objects that a user has declared below `cloud`, checked as far as that is possible without OpenNebula.

use std::collections::BTreeMap;
use std::fmt;

use crate::attributes::{self, Attributes, Item, Vector, get, merged};
use crate::secrets::Secrets;
use crate::state::{REFERENCES, is_literal};
use crate::{Kind, access, ids};

mod ignored;
mod numbers;
mod read;
mod units;
mod validate;

#[derive(Default)]
pub struct Declaration {
    pub(crate) objects: BTreeMap<(Kind, String), Declared>,
    pub(crate) secrets: Secrets,
    pub(crate) warnings: Vec<String>,
    /// Values that mean what is typed in this file, and something else among Helm's values.
    pub(crate) misread_by_helm: Vec<Problem>,
}

/// An option that is `None` or empty is left as it is.
#[derive(Default)]
pub(crate) struct Declared {
    pub(crate) is_absent: bool,
    pub(crate) attributes: BTreeMap<String, Wanted>,
    pub(crate) ranges: Vec<Range>,
    /// Its clusters, a user's groups with the primary one first, a group's VDCs, or an image's datastore.
    pub(crate) parents: Option<Vec<String>>,
    /// The other options that are lists, by their keys.
    pub(crate) lists: BTreeMap<String, Vec<String>>,
    pub(crate) renamed_from: Option<String>,
    pub(crate) id: Option<i32>,
    pub(crate) owner: Option<String>,
    pub(crate) group: Option<String>,
    pub(crate) permissions: Option<String>,
    pub(crate) app: Option<String>,
    pub(crate) marketplace: Option<String>,
    pub(crate) password: Option<String>,
    pub(crate) driver: Option<String>,
}

pub(crate) enum Wanted {
    /// These items and no others.
    Exactly(Vec<Item>),
    /// These keys of a vector, whose other keys stay.
    Keys(Vector),
}

pub(crate) struct Range {
    pub(crate) is_absent: bool,
    pub(crate) keys: Vector,
}

/// A name in the values that means another object.
pub(crate) struct Reference<'a> {
    /// Its key below the object that refers.
    pub(crate) key: String,
    pub(crate) kind: Kind,
    pub(crate) name: &'a str,
    /// The owner that a VM template names. With one, the object need not be declared.
    pub(crate) owner: Option<&'a str>,
}

#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct Problem {
    /// In the values, such as `cloud.networks.guests.AR[0].SIZE`.
    pub path: String,
    pub message: String,
}

/// Why nothing of a declaration is applied; never empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invalid(pub Vec<Problem>);

impl Declaration {
    /// Reads the key `cloud` of a YAML document. `secret` gets the name and the key of a `secretKeyRef`, and its error is a clause.
    pub fn parse(yaml: &str, secret: &dyn Fn(&str, &str) -> Result<String, String>) -> Result<Self, Invalid> {
        let (declaration, mut problems) = read::document(yaml, secret);
        let mut further = validate::all(&declaration);
        further.retain(|new| problems.iter().all(|known| known.path != new.path));
        problems.append(&mut further);
        if problems.is_empty() {
            Ok(declaration)
        } else {
            Err(Invalid(problems))
        }
    }

    /// What can be read of a document, whatever its mistakes.
    pub(crate) fn outline(yaml: &str) -> Self {
        read::document(yaml, &|_, _| Ok("unknown".to_owned())).0
    }

    /// Refuses a file whose preview would differ from its deployment by Helm.
    pub fn check_as_helm_values(&self) -> Result<(), Invalid> {
        match self.misread_by_helm.as_slice() {
            [] => Ok(()),
            problems => Err(Invalid(problems.to_vec())),
        }
    }

    /// What is accepted although it may not be meant, as far as the file alone shows: a line each.
    pub fn warnings(&self) -> Vec<String> {
        let misread = self.misread_by_helm.iter();
        let misread = misread.map(|problem| format!("{}: {}", problem.path, problem.message));
        misread.chain(self.warnings.iter().cloned()).collect()
    }

    /// The number of objects.
    pub fn count(&self) -> usize {
        self.objects.len()
    }

    /// A message of oned or of a driver without the declared secrets.
    pub fn hide_secrets(&self, text: &str) -> String {
        self.secrets.hide_in(text)
    }

    pub(crate) fn get(&self, kind: Kind, name: &str) -> Option<&Declared> {
        self.objects.get(&(kind, name.to_owned()))
    }

    pub(crate) fn all(&self, kind: Kind) -> impl Iterator<Item = (&String, &Declared)> {
        let objects = self.objects.iter().filter(move |(key, _)| key.0 == kind);
        objects.map(|((_, name), declared)| (name, declared))
    }

    /// The `owner` of an object, if the object is declared with one.
    pub(crate) fn owner(&self, kind: Kind, name: &str) -> Option<&str> {
        self.get(kind, name)?.owner.as_deref()
    }
}

impl Declared {
    pub(crate) fn text(&self, attribute: &str) -> &str {
        match self.attributes.get(attribute) {
            Some(Wanted::Exactly(items)) => match items.as_slice() {
                [Item::Text(text), ..] => text,
                _ => "",
            },
            _ => "",
        }
    }

    /// Whether an attribute is declared as `""`.
    fn is_removed(&self, attribute: &str) -> bool {
        matches!(self.attributes.get(attribute), Some(Wanted::Exactly(items)) if items.is_empty())
    }

    /// The declared attributes as they should be on an object that has `existing`.
    pub(crate) fn over(&self, existing: &Attributes) -> Attributes {
        let wanted = self.attributes.iter();
        Attributes(
            wanted
                .map(|(name, wanted)| (name.clone(), wanted.over(existing.items(name))))
                .collect(),
        )
    }

    /// All texts of its attributes and ranges by their paths.
    pub(crate) fn texts(&self) -> Vec<(String, &str)> {
        let (mut texts, mut of_vectors) = (Vec::new(), Vec::new());
        for (index, range) in self.ranges.iter().enumerate() {
            of_vectors.extend(attributes::flat_keys(&format!("AR[{index}]"), &range.keys));
        }
        for (name, wanted) in &self.attributes {
            match wanted {
                Wanted::Exactly(items) => texts.extend(attributes::flat(name, items, items.len() > 1)),
                Wanted::Keys(keys) => of_vectors.extend(attributes::flat_keys(name, keys)),
            }
        }
        texts.extend(of_vectors);
        texts
    }

    pub(crate) fn references(&self, kind: Kind) -> Vec<Reference<'_>> {
        let (key, parent) = parent(kind);
        let mut named: Vec<_> = self
            .parents
            .iter()
            .flatten()
            .map(|name| (key, parent, name.as_str()))
            .collect();
        named.extend(self.owner.as_deref().map(|name| ("owner", Kind::User, name)));
        named.extend(self.group.as_deref().map(|name| ("group", Kind::Group, name)));
        for (_, key, member, _) in access::MEMBERS {
            let names = self
                .lists
                .get(key)
                .into_iter()
                .flatten()
                .filter(|name| *name != access::ALL.0);
            named.extend(names.map(|name| (key, member, name.as_str())));
        }
        let texts = self.texts();
        for (path, text) in &texts {
            let names = ids::parts(text).filter(|part| ids::is_name(part));
            named.extend(names.filter_map(|name| Some((path.as_str(), ids::kind_of(path)?, name))));
        }
        let mut all: Vec<_> = named
            .into_iter()
            .map(|(key, kind, name)| Reference {
                key: key.to_owned(),
                kind,
                name,
                owner: None,
            })
            .collect();
        for (attribute, key, target) in REFERENCES.into_iter().filter(|_| kind == Kind::Template) {
            let Some(Wanted::Exactly(items)) = self.attributes.get(attribute) else {
                continue;
            };
            for (index, item) in items.iter().enumerate() {
                if let Item::Vector(device) = item
                    && is_literal(get(device, key))
                    && !["ID", "UID"]
                        .iter()
                        .any(|end| device.contains_key(&format!("{key}_{end}")))
                {
                    all.push(Reference {
                        key: format!("{attribute}[{index}].{key}"),
                        kind: target,
                        name: get(device, key),
                        owner: device.get(&format!("{key}_UNAME")).map(String::as_str),
                    });
                }
            }
        }
        all
    }
}

impl Reference<'_> {
    /// The declared object that it means.
    pub(crate) fn target<'a>(&self, declaration: &'a Declaration) -> Option<&'a Declared> {
        let is_meant = |target: &&Declared| {
            self.owner
                .is_none_or(|owner| owner == target.owner.as_deref().unwrap_or("oneadmin"))
        };
        declaration.get(self.kind, self.name).filter(is_meant)
    }
}

impl Wanted {
    fn over(&self, existing: &[Item]) -> Vec<Item> {
        let (first, rest) = match existing {
            [Item::Vector(first), rest @ ..] => (first, rest),
            _ => (&Vector::new(), &[][..]),
        };
        let mut items = match self {
            Self::Exactly(items) => items.clone(),
            Self::Keys(keys) => [&[Item::Vector(merged(first, keys))], rest].concat(),
        };
        items.retain(|item| !matches!(item, Item::Vector(vector) if vector.is_empty()));
        items
    }
}

/// The option that names the parents of a kind, and their kind.
pub(crate) fn parent(kind: Kind) -> (&'static str, Kind) {
    match kind {
        Kind::Vdc => ("", Kind::Vdc),
        Kind::Group => ("vdcs", Kind::Vdc),
        Kind::User => ("groups", Kind::Group),
        Kind::Host => ("cluster", Kind::Cluster),
        Kind::Image => ("datastore", Kind::Datastore),
        _ => ("clusters", Kind::Cluster),
    }
}

impl Problem {
    pub fn new(path: impl Into<String>, message: impl Into<String>) -> Self {
        Self {
            path: path.into(),
            message: message.into(),
        }
    }
}

impl fmt::Display for Invalid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const MAX_SHOWN: usize = 50;
        let count = onepod_os::format::count(self.0.len(), "error", "errors");
        write!(f, "invalid cloud: {count}, nothing was changed")?;
        for Problem { path, message } in self.0.iter().take(MAX_SHOWN) {
            write!(f, "\n  - {path}: {message}")?;
        }
        if self.0.len() > MAX_SHOWN {
            f.write_str("\n  - …")?;
        }
        Ok(())
    }
}

impl std::error::Error for Invalid {}
