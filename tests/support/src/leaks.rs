//! Looks for secrets where they must not be: logs, and arguments and environments of every process. Reports name the secret and
//! the place, never the value.

mod processes;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};

pub use processes::ProcessWatcher;

/// Shorter values, such as a user's name or a port, occur by chance.
const MIN_LENGTH: usize = 12;
const LOG_LINES: usize = 60;

/// A text, and where it was found.
pub type Text = (String, String);

/// Secrets by name. It has no `Debug`: a failed assertion must not print them.
#[derive(Clone, Default)]
pub struct Secrets(BTreeMap<String, BTreeSet<String>>);

impl Secrets {
    /// Adds a secret. Each line of a key is one, except its header and footer.
    pub fn add(&mut self, name: &str, value: &str) {
        let lines = value.lines().map(str::trim);
        let lines = lines.filter(|line| line.len() >= MIN_LENGTH && !line.starts_with("-----"));
        let mut lines = lines.map(str::to_owned).peekable();
        if lines.peek().is_some() {
            self.0.entry(name.to_owned()).or_default().extend(lines);
        }
    }

    /// Adds the credentials on a front-end's volume.
    pub fn add_volume(&mut self, volume: &Path) {
        for (folder, prefix) in [(".one", ""), (".ssh", "id_")] {
            for file in fs::read_dir(volume.join(folder)).into_iter().flatten().flatten() {
                let name = file.file_name().to_string_lossy().into_owned();
                let text = fs::read_to_string(file.path()).unwrap_or_default();
                if !name.starts_with(prefix)
                    || Path::new(&name).extension().is_some_and(|kind| kind == "pub")
                    || name == "one_endpoint"
                {
                    continue;
                }
                let secret = match text.split_once(':') {
                    Some((_, password)) if name.contains("_auth") => password,
                    _ => &text,
                };
                self.add(&format!("{folder}/{name}"), secret);
            }
        }
    }

    /// The names of all secrets.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    /// Fails when a text has a secret in it; names all of them with their places.
    pub fn expect_absent(&self, texts: impl IntoIterator<Item = Text>) -> Result<()> {
        let mut found = Vec::new();
        for (place, text) in texts {
            let names = self
                .0
                .iter()
                .filter(|(_, values)| values.iter().any(|value| text.contains(value)));
            found.extend(names.map(|(name, _)| format!("{name} in {place}")));
        }
        ensure!(found.is_empty(), "secrets are readable: {}", found.join(", "));
        Ok(())
    }

    /// Replaces the secrets in a text by their names.
    #[must_use]
    pub fn redact(&self, text: &str) -> String {
        let values = self
            .0
            .iter()
            .flat_map(|(name, values)| values.iter().map(move |value| (name, value)));
        values.fold(text.to_owned(), |text, (name, value)| {
            text.replace(value, &format!("<{name}>"))
        })
    }

    /// The error of a test without the secrets: what was seen, then the cause, which the summary of a run repeats.
    #[must_use]
    pub fn failure(&self, seen: &str, cause: &anyhow::Error) -> anyhow::Error {
        anyhow::Error::msg(self.redact(&format!("{seen}\ncause of the failure: {cause:#}")))
    }

    /// The last lines of each text without the secrets, to explain a failure.
    #[must_use]
    pub fn redacted_tails(&self, texts: impl IntoIterator<Item = Text>) -> String {
        let mut all = String::new();
        for (place, text) in texts {
            let lines: Vec<&str> = text.lines().collect();
            let tail = lines[lines.len().saturating_sub(LOG_LINES)..].join("\n");
            let _ = writeln!(all, "---- last lines of {place}\n{tail}");
        }
        self.redact(&all)
    }
}

/// The path itself if it is a file, otherwise all files below it. Links are not followed.
#[must_use]
pub fn files_below(path: &Path) -> Vec<PathBuf> {
    match fs::symlink_metadata(path) {
        Ok(kind) if kind.is_file() => vec![path.to_owned()],
        Ok(_) => {
            let entries = fs::read_dir(path).into_iter().flatten().flatten();
            entries.flat_map(|entry| files_below(&entry.path())).collect()
        }
        Err(_) => Vec::new(),
    }
}

/// All files at these paths, with their text.
#[must_use]
pub fn texts_below(paths: &[PathBuf]) -> Vec<Text> {
    let files = paths.iter().flat_map(|path| files_below(path));
    files
        .filter_map(|file| {
            let bytes = fs::read(&file).ok()?;
            Some((
                file.display().to_string(),
                String::from_utf8_lossy(&bytes).into_owned(),
            ))
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_line_of_a_secret_is_found_and_redacted() {
        let mut secrets = Secrets::default();
        secrets.add("password", "abcdefghijklmnop\n");
        secrets.add(
            "key",
            "-----BEGIN OPENSSH PRIVATE KEY-----\nAAAAB3NzaC1yc2E\nBBBBB3NzaC1yc2E\n-----END\n",
        );
        secrets.add("port", "3306");
        assert_eq!(secrets.names().collect::<Vec<_>>(), ["key", "password"]);
        let text = |text: &str| [("a log".to_owned(), text.to_owned())];
        for harmless in ["abcdefghijklmno", "-----BEGIN OPENSSH PRIVATE KEY-----", "3306"] {
            secrets.expect_absent(text(harmless)).unwrap();
        }
        let leak = "x abcdefghijklmnop BBBBB3NzaC1yc2E y";
        let error = secrets.expect_absent(text(leak)).unwrap_err().to_string();
        assert_eq!(error, "secrets are readable: key in a log, password in a log");
        let tails = secrets.redacted_tails(text(leak));
        assert_eq!(tails, "---- last lines of a log\nx <password> <key> y\n");
    }
}
