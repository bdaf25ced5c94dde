//! The line on a host that says which front-end manages it. Shell scripts read its first words by their positions.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Stands for a word that is empty.
const NOTHING: &str = "-";
const MAX_WORD_LENGTH: usize = 253;
/// How many replaced runs a record remembers.
const MAX_REPLACED: usize = 16;

/// An installation, and where hosts reach its monitoring port.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct FrontEndId {
    pub(super) address: String,
    pub(super) port: u16,
    /// `None` for a front-end that does not say who it is.
    pub(super) installation: Option<String>,
    pub(super) name: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Record {
    pub(super) run: String,
    /// The host's id in that front-end's database.
    pub(super) host: i32,
    pub(super) front_end: FrontEndId,
    /// The runs of other installations that have lost this host, the latest last.
    pub(super) replaced: Vec<String>,
}

impl FrontEndId {
    pub(super) fn new(address: &str, port: u16, installation: &str, name: Option<&str>) -> Self {
        let optional = |text: &str| Some(word(text)).filter(|word| word != NOTHING);
        Self {
            address: word(address),
            port,
            installation: optional(installation),
            name: name.and_then(optional),
        }
    }

    pub(super) fn parse<'a>(words: &mut impl Iterator<Item = &'a str>) -> Option<Self> {
        let (address, port) = (words.next()?, words.next()?.parse().ok()?);
        Some(Self::new(address, port, words.next()?, words.next()))
    }

    /// The words of [`Self::parse`] after the address, which a host fills in: it may be `auto`.
    pub(super) fn words_after_address(&self) -> String {
        let [installation, name] =
            [&self.installation, &self.name].map(|word| word.as_deref().unwrap_or(NOTHING));
        format!("{} {installation} {name}", self.port)
    }
}

impl fmt::Display for FrontEndId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.name, &self.installation) {
            (Some(name), Some(installation)) => write!(f, "{name} (installation {installation})")?,
            (None, Some(installation)) => write!(f, "installation {installation}")?,
            (_, None) => f.write_str("a front-end of an earlier release or from packages")?,
        }
        write!(f, " at port {} of {}", self.port, self.address)
    }
}

impl Record {
    /// Ignores further words, which a later release may add.
    pub(super) fn parse(line: &str) -> Option<Self> {
        let mut words = line.split_ascii_whitespace();
        Some(Self {
            run: word(words.next()?),
            host: words.next()?.parse().ok()?,
            front_end: FrontEndId::parse(&mut words)?,
            replaced: words
                .next()?
                .split(',')
                .map(word)
                .filter(|run| run != NOTHING)
                .collect(),
        })
    }

    /// The last word of a record.
    pub(super) fn replaced_word(runs: &[String]) -> String {
        let latest = runs.iter().skip(runs.len().saturating_sub(MAX_REPLACED));
        let joined = latest.map(String::as_str).collect::<Vec<_>>().join(",");
        if joined.is_empty() {
            NOTHING.to_owned()
        } else {
            joined
        }
    }
}

/// Text from a host or from the network as one word that means nothing to a shell, a terminal or the status.
pub(super) fn word(text: &str) -> String {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-_.:/".contains(letter);
    let plain = |letter| if is_plain(letter) { letter } else { '_' };
    let word: String = text.chars().take(MAX_WORD_LENGTH).map(plain).collect();
    if word.is_empty() { NOTHING.to_owned() } else { word }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn reads_the_record_of_ec7167d7() {
        let stored = include_str!("../../../onepod/tests/data/stored/ec7167d7/host/owner");
        let expected = Record {
            run: "6638c882f163f04d".to_owned(),
            host: 0,
            front_end: FrontEndId::new("10.215.200.2", 4124, "90ea16cb", Some("test/opennebula")),
            replaced: vec!["ae2994f9f0363142".to_owned()],
        };
        assert_eq!(Record::parse(stored), Some(expected));
    }

    proptest! {
        #[test]
        fn any_name_survives_a_record(name in proptest::option::of(any::<String>()), runs in 0..20_usize) {
            let front_end = FrontEndId::new("2001:db8::1", 4124, "1a2b3c4d", name.as_deref());
            let replaced: Vec<_> = (0..runs).map(|run| format!("{run:016x}")).collect();
            let line = format!(
                "f00d 7 2001:db8::1 {} {} a-later-word\n",
                front_end.words_after_address(),
                Record::replaced_word(&replaced)
            );
            let expected = Record {
                run: "f00d".to_owned(),
                host: 7,
                front_end,
                replaced: replaced[runs.saturating_sub(MAX_REPLACED)..].to_vec(),
            };
            prop_assert_eq!(Record::parse(&line), Some(expected));
        }
    }
}
