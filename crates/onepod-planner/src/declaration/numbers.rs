//! Attributes that people write in hexadecimal or with leading zeros. Helm makes another number of such a value before the chart sees it.

use std::collections::BTreeSet;

#[derive(Clone, Copy)]
pub(super) enum Notation {
    PciId,
    PciClass,
    Umask,
}

impl Notation {
    /// By the path of an attribute in the values.
    pub(super) fn of(path: &str) -> Option<Self> {
        let mut keys = path.rsplit('.');
        let key = keys.next()?;
        let vector = keys.next()?.split('[').next()?;
        match (vector, key) {
            ("PCI" | "NIC", "VENDOR" | "DEVICE") => Some(Self::PciId),
            ("PCI" | "NIC", "CLASS") => Some(Self::PciClass),
            (_, "UMASK") => Some(Self::Umask),
            _ => None,
        }
    }

    /// Whether somebody can have typed these decimal digits, and meant them in this notation.
    pub(super) fn allows(self, digits: &str) -> bool {
        match self {
            Self::PciId => digits.len() <= 4,
            // The subclasses of the base classes 00 to 09 are small or 80, so 192 can only have been 0300.
            Self::PciClass => digits
                .parse::<u16>()
                .is_ok_and(|class| matches!((class / 100, class % 100), (10..100, _) | (..10, ..10 | 80))),
            Self::Umask => digits.len() <= 3 && !digits.contains(['8', '9']),
        }
    }
}

/// The words of a document that have only digits. A number that is not among them was typed in another way, such as `0x10de`.
pub(super) fn in_document(yaml: &str) -> BTreeSet<&str> {
    yaml.split(|c: char| !c.is_ascii_alphanumeric())
        .filter(|word| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit()))
        .collect()
}
