//! Hides secrets inside of values that are shown: the user and password of a URL, `password=…`, `--token …`. Pure.

use serde_json::Value;

use crate::secret::HIDDEN;
use crate::vendor::is_secret;

fn separates_words(character: char) -> bool {
    character.is_whitespace() || matches!(character, ';' | '&' | '?' | ',' | '"' | '\'')
}

/// The text with every secret replaced that the word before it announces.
pub fn without_secrets(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    let mut announced = false;
    for piece in without_logins(text).split_inclusive(separates_words) {
        let word = piece.trim_end_matches(separates_words);
        let end = piece.get(word.len()..).unwrap_or_default();
        let (name, value) = word.split_once(['=', ':']).unwrap_or((word, ""));
        if word.is_empty() {
            shown.push_str(end);
            continue;
        }
        if announced && !word.starts_with('-') {
            shown.push_str(HIDDEN);
            announced = false;
        } else if !value.is_empty() && is_secret(name) && !value.starts_with("//") {
            let separator = word.get(name.len()..=name.len()).unwrap_or_default();
            shown.extend([name, separator, HIDDEN]);
            announced = false;
        } else {
            shown.push_str(word);
            announced = (word.starts_with('-') || word.ends_with(['=', ':']))
                && is_secret(word.trim_end_matches(['=', ':']));
        }
        shown.push_str(end);
    }
    shown
}

/// The text with `***` for the user and password of each URL.
fn without_logins(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("://") {
        shown.extend([before, "://"]);
        let url = after.split(char::is_whitespace).next().unwrap_or_default();
        let authority = url.split('/').next().unwrap_or_default();
        // A password may contain slashes that are not escaped; then a later @ ends it.
        let end = authority
            .rfind('@')
            .or_else(|| url.rfind('@').filter(|_| authority.contains(':')));
        match end {
            Some(end) if end > 0 => {
                shown.push_str(HIDDEN);
                rest = after.split_at(end).1;
            }
            _ => rest = after,
        }
    }
    shown + rest
}

/// The password in a URL `http://user:password@host`.
pub fn password(url: &str) -> Option<String> {
    let (_, rest) = url.split_once("://")?;
    let (login, _) = rest.rsplit_once('@')?;
    let (_, password) = login.split_once(':')?;
    (!password.is_empty()).then(|| password.to_owned())
}

/// The value with the secrets in its texts replaced.
pub(super) fn of_value(value: &Value) -> Value {
    match value {
        Value::String(text) => Value::String(without_secrets(text)),
        Value::Array(items) => items.iter().map(of_value).collect(),
        other => other.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_in_values_are_hidden() {
        for (text, shown) in [
            (
                "http://user:hunter2@proxy.example:3128",
                "http://***@proxy.example:3128",
            ),
            ("http://hunter2@proxy.example", "http://***@proxy.example"),
            (
                "http://user:hun/ter2@proxy.example/x",
                "http://***@proxy.example/x",
            ),
            (
                "a http://u:hunter2@b/c, https://d/e@f",
                "a http://***@b/c, https://d/e@f",
            ),
            ("-t 15 --password hunter2 -x y", "-t 15 --password *** -x y"),
            ("-t 15 --password=hunter2 kvm", "-t 15 --password=*** kvm"),
            ("host=db;password=hunter2;ssl=1", "host=db;password=***;ssl=1"),
            (
                "https://x.example/a?token=hunter2&b=c",
                "https://x.example/a?token=***&b=c",
            ),
            ("password: hunter2", "password: ***"),
            ("-t 15 -d dummy,fs -s shared", "-t 15 -d dummy,fs -s shared"),
            ("http://localhost:2633/RPC2", "http://localhost:2633/RPC2"),
            ("tcp://localhost:2101", "tcp://localhost:2101"),
            ("ssh,x509, ldap", "ssh,x509, ldap"),
        ] {
            assert_eq!(without_secrets(text), shown, "{text}");
        }
    }
}
