//! The attributes of an object, as oned stores them and as its calls take them.

use std::collections::BTreeMap;

use one_xmlrpc::Element;

pub(crate) type Vector = BTreeMap<String, String>;

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Item {
    Text(String),
    Vector(Vector),
}

/// A name can have several items, such as `DISK`. Empty texts are left out, because oned treats them as missing.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Attributes(pub(crate) BTreeMap<String, Vec<Item>>);

impl Attributes {
    pub(crate) fn of(elements: &[Element]) -> Self {
        let mut all = Self::default();
        for element in elements {
            let item = match element.text.trim_ascii() {
                _ if !element.children.is_empty() => Item::Vector(vector(element)),
                "" => continue,
                text => Item::Text(text.to_owned()),
            };
            let items = all.0.entry(element.name.clone());
            items.or_insert_with(|| Vec::with_capacity(1)).push(item);
        }
        all
    }

    pub(crate) fn items(&self, name: &str) -> &[Item] {
        self.0.get(name).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn text(&self, name: &str) -> &str {
        match self.items(name) {
            [Item::Text(text), ..] => text,
            _ => "",
        }
    }

    pub(crate) fn set(&mut self, name: &str, text: &str) {
        let items = (!text.is_empty()).then(|| Item::Text(text.to_owned()));
        self.0.insert(name.to_owned(), items.into_iter().collect());
    }

    /// All texts by their paths.
    pub(crate) fn flat(&self) -> impl Iterator<Item = (String, &str)> {
        self.0
            .iter()
            .flat_map(|(name, items)| flat(name, items, items.len() > 1))
    }

    /// The template for a call. It is XML because oned's own syntax cannot express every text, such as one that ends with a backslash.
    pub(crate) fn to_xml(&self) -> String {
        let text = |name: &str, text: &str| format!("<{name}><![CDATA[{text}]]></{name}>");
        let attribute = |(name, items): (&String, &Vec<Item>)| -> String {
            // An empty vector removes the attribute (7.4.0, `Template::merge`), and a vector needs a child to be one.
            if items.is_empty() {
                return format!("<{name}><_/></{name}>");
            }
            let item = |item: &Item| match item {
                Item::Text(value) => text(name, value),
                Item::Vector(vector) => {
                    let keys: String = vector.iter().map(|(key, value)| text(key, value)).collect();
                    format!("<{name}>{keys}</{name}>")
                }
            };
            items.iter().map(item).collect()
        };
        format!(
            "<TEMPLATE>{}</TEMPLATE>",
            self.0.iter().map(attribute).collect::<String>()
        )
    }
}

pub(crate) fn vector(element: &Element) -> Vector {
    let keys = element.children.iter();
    let keys = keys.map(|key| (key.name.clone(), key.text.trim_ascii().to_owned()));
    keys.filter(|(_, value)| !value.is_empty()).collect()
}

pub(crate) fn get<'a>(vector: &'a Vector, key: &str) -> &'a str {
    vector.get(key).map_or("", String::as_str)
}

/// The keys of `given` over those of `existing`. An empty text removes a key.
pub(crate) fn merged(existing: &Vector, given: &Vector) -> Vector {
    let mut all = existing.clone();
    all.extend(given.clone());
    all.retain(|_, value| !value.is_empty());
    all
}

/// The texts of an attribute by their paths, such as `CPU`, `CONTEXT.NETWORK` and, if it is numbered, `DISK[1].SIZE`.
pub(crate) fn flat<'a>(name: &str, items: &'a [Item], is_numbered: bool) -> BTreeMap<String, &'a str> {
    let mut texts = BTreeMap::new();
    for (index, item) in items.iter().enumerate() {
        let path = if is_numbered {
            format!("{name}[{index}]")
        } else {
            name.to_owned()
        };
        match item {
            Item::Text(text) => drop(texts.insert(path, text.as_str())),
            Item::Vector(vector) => texts.extend(flat_keys(&path, vector)),
        }
    }
    texts
}

/// The texts of the vector at `path` by their paths.
pub(crate) fn flat_keys<'a>(path: &str, vector: &'a Vector) -> impl Iterator<Item = (String, &'a str)> {
    vector
        .iter()
        .map(move |(key, text)| (format!("{path}.{key}"), &**text))
}

/// Whether oned keeps this name as it is.
pub(crate) fn is_name(name: &str) -> bool {
    name.starts_with(|first: char| first.is_ascii_uppercase() || first == '_')
        && name
            .bytes()
            .all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit() || byte == b'_')
}

/// Whether each vector of this name is one of several, such as a device. The keys of one make no sense on top of those of another.
pub(crate) fn is_device(name: &str) -> bool {
    matches!(name, "DISK" | "NIC" | "NIC_ALIAS" | "PCI" | "RULE")
        || name.ends_with("_QUOTA") && name != "VM_QUOTA"
}

/// What stands between the items of an attribute that is a list in one text.
pub(crate) fn separator(key: &str) -> Option<&'static str> {
    match key {
        "DNS" | "SEARCH_DOMAIN" | "BRIDGE_LIST" | "CEPH_HOST" | "SAFE_DIRS" | "RESTRICTED_DIRS" => Some(" "),
        "SECURITY_GROUPS" | "COMPATIBLE_SYS_DS" | "VLAN_TAGGED_ID" | "CVLANS" | "LABELS" | "RANGE" => {
            Some(",")
        }
        "SSH_PUBLIC_KEY" => Some("\n"),
        _ => None,
    }
}

/// Whether people write this attribute in hexadecimal or with leading zeros. Helm makes another number of that before the chart sees it.
pub(crate) fn must_be_text(key: &str) -> bool {
    matches!(key, "VENDOR" | "DEVICE" | "CLASS" | "UMASK")
}

pub(crate) fn yes_or_no(is: bool) -> &'static str {
    if is { "YES" } else { "NO" }
}
