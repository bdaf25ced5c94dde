//! Reads the file `GITHUB_OUTPUT` as GitHub's runner does (actions/runner, `EnvFileKeyValuePairs` in `FileCommandManager.cs`).

use anyhow::{Context as _, Result, ensure};

use super::Strings;

/// Each line is empty, `NAME=VALUE`, or the start of a value of several lines, `NAME<<DELIMITER`. Anything else fails the step.
pub(super) fn parse(text: &str) -> Result<Strings> {
    let mut outputs = Strings::new();
    let mut lines = text.split('\n');
    while let Some(line) = lines.find(|line| !line.is_empty()) {
        if let Some((name, value)) = line.split_once('=').filter(|(name, _)| !name.contains("<<")) {
            outputs.insert(name.to_owned(), value.to_owned());
            continue;
        }
        let (name, delimiter) = line
            .split_once("<<")
            .filter(|(name, delimiter)| !name.is_empty() && !delimiter.is_empty())
            .with_context(|| format!("GITHUB_OUTPUT has an invalid line: {line}"))?;
        ensure!(
            lines.clone().any(|line| line == delimiter),
            "GITHUB_OUTPUT has no line {delimiter} after {line}"
        );
        let value: Vec<&str> = lines.by_ref().take_while(|line| *line != delimiter).collect();
        outputs.insert(name.to_owned(), value.join("\n"));
    }
    Ok(outputs)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_values_of_one_and_of_several_lines() {
        let outputs = parse("a=1\n\nb=x=<<y\nc<<E=\none\n\ntwo\nE=\na=\n").unwrap();
        let expected = [("a", ""), ("b", "x=<<y"), ("c", "one\n\ntwo")];
        assert_eq!(
            outputs,
            expected
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .into()
        );
    }

    #[test]
    fn rejects_other_lines() {
        for text in [
            "digest=  30 s `go install`\nsha256:00\n",
            "a<<E\nx\n",
            "<<E\nE\n",
            "a<<\n\n",
        ] {
            assert!(parse(text).is_err(), "{text}");
        }
    }
}
