//! Parses the arguments of `onepod secrets` and groups them by Secret.

use std::collections::BTreeMap;

use clap::ValueEnum as _;
use onepod_backup::restore::secrets::KeptSecret;
use onepod_os::error::{BoxError, fail};

use super::kind::{SecretKind, Source};
use crate::client::is_object_name;

/// Secret, key and where its value comes from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyRequest(String, String, Source);

/// Parses `SECRET/KEY=KIND` or `SECRET/KEY=KIND:KEPT`.
pub fn key(text: &str) -> Result<KeyRequest, BoxError> {
    let form = "must be SECRET/KEY=KIND";
    let (secret, rest) = text.split_once('/').ok_or(form)?;
    let (key, kind) = rest.split_once('=').ok_or(form)?;
    if !is_object_name(secret) {
        return fail(format!("{secret:?} is not a valid Secret name"));
    }
    if !is_data_key(key) {
        return fail(format!("{key:?} is not a valid key of a Secret"));
    }
    let (kind, kept) = match kind.split_once(':') {
        Some((kind, kept)) => (kind, Some(kept)),
        None => (kind, None),
    };
    let kept = kept.map(|name| KeptSecret::from_str(name, false)).transpose();
    let source = Source {
        kind: SecretKind::from_str(kind, false).map_err(|_| {
            format!("{kind:?} is not a valid kind: must be password, hex64, alphanumeric32, ed25519, tls-key or tls-certificate")
        })?,
        kept: kept
            .map_err(|_| "after the colon, only oneadmin-password, one-key and ssh-private-key are valid")?,
    };
    Ok(KeyRequest(secret.to_owned(), key.to_owned(), source))
}

/// Parses `NAME=VALUE`; the API server validates both.
pub fn label(text: &str) -> Result<(String, String), &'static str> {
    match text.split_once('=') {
        Some((name, value)) if !name.is_empty() => Ok((name.to_owned(), value.to_owned())),
        _ => Err("must be NAME=VALUE"),
    }
}

/// The Secrets that must exist.
#[derive(Debug, Default)]
pub struct Plan {
    /// Required keys by Secret.
    pub(super) secrets: BTreeMap<String, BTreeMap<String, Source>>,
    pub(super) labels: BTreeMap<String, String>,
}

impl Plan {
    /// Groups the requests by Secret. Repetitions are fine; two kinds for one key, or two values for one label, are an error.
    pub fn new(keys: Vec<KeyRequest>, labels: Vec<(String, String)>) -> Result<Self, BoxError> {
        let mut plan = Self::default();
        for KeyRequest(secret, key, source) in keys {
            let secrets = plan.secrets.entry(secret.clone()).or_default();
            let before = secrets.insert(key.clone(), source);
            if before.is_some_and(|other| other != source) {
                return fail(format!(
                    "--key {secret}/{key} is given twice with different kinds"
                ));
            }
        }
        for (name, value) in labels {
            let before = plan.labels.insert(name.clone(), value.clone());
            if before.is_some_and(|other| other != value) {
                return fail(format!("--label {name} is given twice with different values"));
            }
        }
        Ok(plan)
    }
}

/// A key of a Secret becomes a file name when it is mounted.
fn is_data_key(text: &str) -> bool {
    !matches!(text, "" | "." | "..")
        && text.len() <= 253
        && text
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_requests() {
        for (text, kept) in [("hex64", None), ("hex64:one-key", Some(KeptSecret::OneKey))] {
            let source = Source {
                kind: SecretKind::Hex64,
                kept,
            };
            let request = KeyRequest("opennebula".to_owned(), "one-key".to_owned(), source);
            assert_eq!(key(&format!("opennebula/one-key={text}")).unwrap(), request);
        }
        for (text, reason) in [
            ("opennebula", "SECRET/KEY=KIND"),
            ("opennebula/key", "SECRET/KEY=KIND"),
            ("/key=hex64", "\"\" is not a valid Secret name"),
            ("Open/key=hex64", "\"Open\" is not a valid Secret name"),
            ("open-/key=hex64", "\"open-\" is not a valid Secret name"),
            ("open/a/b=hex64", "\"a/b\" is not a valid key"),
            ("open/..=hex64", "\"..\" is not a valid key"),
            ("open/key=rsa", "\"rsa\" is not a valid kind"),
            ("open/key=hex64:key", "after the colon"),
        ] {
            let error = key(text).unwrap_err().to_string();
            assert!(error.contains(reason), "{text}: {error}");
        }
        assert!(label("=v").is_err());
        assert!(label("k").is_err());
        assert!(label("k=").is_ok());
    }

    #[test]
    fn rejects_contradictory_requests() {
        let plan = |keys: &[&str], labels: &[&str]| {
            let keys = keys.iter().map(|text| key(text).unwrap()).collect();
            Plan::new(keys, labels.iter().map(|text| label(text).unwrap()).collect())
        };
        let valid = plan(&["a/x=hex64", "b/y=password", "a/x=hex64", "a/z=ed25519"], &[]).unwrap();
        assert_eq!((valid.secrets.len(), valid.secrets["a"].len()), (2, 2));
        let error = plan(&["a/x=hex64", "a/x=password"], &[]).unwrap_err().to_string();
        assert!(error.contains("a/x is given twice"), "{error}");
        let error = plan(&["a/x=hex64"], &["k=1", "k=1", "k=2"])
            .unwrap_err()
            .to_string();
        assert!(error.contains("--label k is given twice"), "{error}");
    }
}
