//! Which images the image workflow builds. Pure.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::promote::candidate_tag;
use crate::versions::{Entry, Line, Version, Versions};

/// The images of all lines, of one line or of one release, as GitHub's `strategy.matrix`.
pub(crate) fn plan(versions: &Versions, line: Option<Line>, release: Option<Version>) -> Result<Value> {
    let image = |(line, entry): (Line, &Entry)| {
        let release = release.unwrap_or(entry.version);
        json!({
            "line": line.to_string(),
            "release": release.to_string(),
            "candidate": candidate_tag(release),
            "architectures": entry.architectures,
        })
    };
    let Some(line) = line.or(release.map(Version::line)) else {
        return Ok(json!({"include": versions.lines().map(image).collect::<Vec<Value>>()}));
    };
    let entry = versions.line(line)?;
    if let Some(release) = release {
        ensure!(
            release.line() == line,
            "{release} is not a release of the line {line}"
        );
        ensure!(
            release <= entry.version,
            "{release} is newer than {} in versions.json: run `cargo xtask release detect`",
            entry.version
        );
    }
    Ok(json!({"include": [image((line, entry))]}))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::versions::tests::versions;

    fn planned(line: &str, release: &str) -> String {
        let versions = versions(&[("7.0", "7.0.1"), ("7.2", "7.2.0")]);
        let plan = plan(&versions, line.parse().ok(), release.parse().ok());
        plan.map_or_else(|error| error.to_string(), |plan| plan.to_string())
    }

    #[test]
    fn plans_every_line_or_what_is_named() {
        let image = |line: &str, release: &str| {
            format!(
                r#"{{"architectures":["amd64"],"candidate":"candidate-{release}","line":"{line}","release":"{release}"}}"#
            )
        };
        let include = |images: &[String]| format!(r#"{{"include":[{}]}}"#, images.join(","));
        for (line, release, expected) in [
            ("", "", include(&[image("7.0", "7.0.1"), image("7.2", "7.2.0")])),
            ("7.2", "", include(&[image("7.2", "7.2.0")])),
            ("", "7.0.0", include(&[image("7.0", "7.0.0")])),
            (
                "8.0",
                "",
                "versions.json has no line 8.0, it has 7.0, 7.2".to_owned(),
            ),
            (
                "7.2",
                "7.0.1",
                "7.0.1 is not a release of the line 7.2".to_owned(),
            ),
        ] {
            assert_eq!(
                planned(line, release),
                expected,
                "line {line:?}, release {release:?}"
            );
        }
        assert!(planned("", "7.0.2").starts_with("7.0.2 is newer than 7.0.1 in versions.json"));
    }
}
