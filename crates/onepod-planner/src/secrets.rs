//! Which values a plan hides and an export leaves out.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use onepod_settings::overrides::mask;
use onepod_settings::vendor;

pub(crate) const HIDDEN: &str = "***";

/// Values that come from a Secret, or that oned keeps encrypted.
#[derive(Default)]
pub(crate) struct Secrets(pub(crate) BTreeSet<String>);

impl Secrets {
    /// The text without any of the values, and without the logins in its URLs.
    pub(crate) fn hide_in(&self, text: &str) -> String {
        let mut longest_first: Vec<_> = self.0.iter().filter(|secret| text.contains(*secret)).collect();
        longest_first.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
        let text = longest_first
            .into_iter()
            .fold(text.to_owned(), |text, secret| text.replace(secret, HIDDEN));
        let word = |word: &str| {
            if word.contains("://") {
                mask::without_secrets(word)
            } else {
                word.to_owned()
            }
        };
        text.split_inclusive(char::is_whitespace).map(word).collect()
    }
}

/// Whether the path of an attribute, such as `CONTEXT.PASSWORD`, or its value shows a secret.
pub(crate) fn looks_secret(path: &str, value: &str) -> bool {
    let name = path.rsplit('.').next().unwrap_or(path);
    let is_marked = (vendor::is_secret(name) || name.ends_with("_PASS")) && !name.ends_with("PUBLIC_KEY");
    // Switches, variables such as `$PASSWORD`, questions to the user, and the names of libvirt's secrets.
    let is_harmless = ["YES", "NO", ""]
        .iter()
        .any(|word| value.eq_ignore_ascii_case(word))
        || value
            .strip_prefix('$')
            .is_some_and(|variable| variable == name || variable.ends_with(']'))
        || path.starts_with("USER_INPUTS.") && is_question(value)
        || matches!(name, "CEPH_SECRET" | "LUKS_SECRET");
    let has_login = |url: &str| {
        mask::without_secrets(url) != url
            || url.to_ascii_lowercase().contains("signature=")
            || url.contains("sig=")
    };
    is_marked && !is_harmless
        || value
            .split_whitespace()
            .filter(|word| word.contains("://"))
            .any(has_login)
}

/// Whether oned may have encrypted it: whole blocks of AES in Base64. Which attributes it encrypts depends on oned.conf.
pub(crate) fn looks_encrypted(value: &str) -> bool {
    STANDARD
        .decode(value)
        .is_ok_and(|bytes| !bytes.is_empty() && bytes.len() % 16 == 0)
}

/// Whether a text is `M|type|question|options|default` without a default, which could be the secret.
fn is_question(text: &str) -> bool {
    (text.starts_with("M|") || text.starts_with("O|"))
        && text.split('|').skip(4).all(|default| default.trim().is_empty())
}
