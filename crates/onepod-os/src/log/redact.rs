//! Replaces secrets in what is logged, in every encoding in which programs write them.
//!
//! OpenNebula's programs should not print secrets, but the message about a failed command can quote its whole command line. An
//! old password stays a secret: nothing is ever removed from the list. Where secrets come from is the job of `redaction`.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Bound;

mod encodings;
mod fields;
mod urls;

use encodings::encodings;

const REPLACEMENT: &[u8] = b"(secret)";

/// Words that are all over the logs. Replacing them would make the log unreadable, and the gaps would reveal them.
const COMMON_WORDS: &[&str] = &[
    "administrator",
    "configuration",
    "container",
    "credentials",
    "database",
    "datastore",
    "datastores",
    "fireedge",
    "hypervisor",
    "information",
    "kubernetes",
    "localhost",
    "marketplace",
    "oneadmin",
    "opennebula",
    "password",
    "permission",
    "preparing",
    "scheduler",
    "serveradmin",
    "starting",
    "stopping",
    "successful",
    "undefined",
];

/// Whether a secret differs from normal text. Short texts and common words are in every other line.
pub fn is_distinctive(secret: &str) -> bool {
    let letters = secret.chars().any(char::is_alphabetic);
    let others = secret.chars().any(|char| !char.is_alphabetic());
    match secret.chars().count() {
        0..6 => false,
        6..8 => letters && others,
        _ => !COMMON_WORDS.iter().any(|word| secret.eq_ignore_ascii_case(word)),
    }
}

#[derive(Debug, Default)]
pub(super) struct Redactor {
    /// The encoded secrets.
    needles: BTreeSet<Box<[u8]>>,
    /// One bit for each pair of bytes with which a needle starts. Most positions of a text need no other check.
    first_pairs: Vec<u64>,
}

impl Redactor {
    /// Adds secrets, except those that are not [distinctive](is_distinctive).
    pub(super) fn add(&mut self, secrets: impl IntoIterator<Item = String>) {
        let secrets = secrets.into_iter().filter(|secret| is_distinctive(secret));
        for needle in secrets.flat_map(|secret| encodings(&secret)) {
            let Some(pair) = needle.first_chunk::<2>().copied() else {
                continue;
            };
            self.needles.insert(needle.into());
            self.first_pairs.resize(1024, 0);
            let number = u16::from_le_bytes(pair);
            if let Some(bits) = self.first_pairs.get_mut(usize::from(number) / 64) {
                *bits |= 1 << (number % 64);
            }
        }
    }

    /// Replaces all secrets. A text without any, which is the usual case, is not copied.
    pub(super) fn redact<'a>(&self, text: &'a [u8]) -> Cow<'a, [u8]> {
        urls::redact(fields::redact(self.redact_known(text)))
    }

    fn redact_known<'a>(&self, text: &'a [u8]) -> Cow<'a, [u8]> {
        if self.needles.is_empty() {
            return Cow::Borrowed(text);
        }
        let mut redacted = Vec::new();
        // The text before this index is copied or replaced.
        let mut done = 0;
        for (index, pair) in text.windows(2).enumerate() {
            let Some(length) = self.match_length(pair, text.get(index..).unwrap_or_default()) else {
                continue;
            };
            if index >= done {
                redacted.extend_from_slice(text.get(done..index).unwrap_or_default());
                redacted.extend_from_slice(REPLACEMENT);
            }
            // A secret that starts inside another one may end after it.
            done = done.max(index + length);
        }
        if done == 0 {
            return Cow::Borrowed(text);
        }
        redacted.extend_from_slice(text.get(done..).unwrap_or_default());
        Cow::Owned(redacted)
    }

    /// The length of the longest secret at the start of the text.
    fn match_length(&self, pair: &[u8], text: &[u8]) -> Option<usize> {
        let pair: [u8; 2] = pair.try_into().ok()?;
        let number = u16::from_le_bytes(pair);
        if self.first_pairs.get(usize::from(number) / 64)? >> (number % 64) & 1 == 0 {
            return None;
        }
        // Of the needles that begin a text, the longest sorts last. Any of them also begins each needle between itself and the text.
        let mut start = text;
        while start.len() >= pair.len() {
            let mut before = self
                .needles
                .range::<[u8], _>((Bound::Unbounded, Bound::Included(start)));
            let needle = before.next_back()?;
            let common = needle.iter().zip(start).take_while(|(a, b)| a == b).count();
            if common == needle.len() {
                return Some(common);
            }
            start = start.get(..common)?;
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaces_every_occurrence_and_nothing_else() {
        for (secrets, text, expected) in [
            (
                &["hunter2", "hunter2hunter2", "p w%x1"][..],
                "mysqldump -p'p w%x1' hunter2, hunter2hunter2 and hunter2",
                "mysqldump -p'(secret)' (secret), (secret) and (secret)",
            ),
            // Overlapping secrets.
            (
                &["abcdef12", "def12ghi"],
                "-abcdef12ghi-def12ghi",
                "-(secret)-(secret)",
            ),
            // A longer secret sorts between the text and the secret that begins it.
            (&["hunter2", "hunter2-a"], "hunter2-b", "(secret)-b"),
            (&["hunter2"], "no secret", "no secret"),
            (&["opennebula", "ready"], "opennebula ready", "opennebula ready"),
        ] {
            let mut redactor = Redactor::default();
            // Adding one by one must keep the earlier ones.
            for secret in secrets {
                redactor.add([(*secret).to_owned()]);
            }
            let redacted = redactor.redact(text.as_bytes());
            assert_eq!(String::from_utf8_lossy(&redacted), expected, "{text:?}");
            assert_eq!(matches!(redacted, Cow::Borrowed(_)), text == expected, "{text:?}");
        }
    }

    #[test]
    fn short_texts_and_common_words_are_not_distinctive() {
        for word in [
            "opennebula",
            "OpenNebula",
            "abc",
            "",
            "ready",
            "Running",
            "12345",
            "running",
            "2633",
        ] {
            assert!(!is_distinctive(word), "{word}");
        }
        for secret in [
            "correcthorse",
            "letmeinnow",
            "s3cret",
            "Old-One",
            "12345678",
            "pässwörter",
        ] {
            assert!(is_distinctive(secret), "{secret}");
        }
    }
}
