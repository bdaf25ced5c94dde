//! Version numbers of `OpenNebula`: a line is X.Y, a release X.Y.Z, or X.Y.Z.N for a fix of X.Y.Z such as 6.10.0.1. They are ordered
//! numerically: X.Y.Z < X.Y.Z.N < X.Y.(Z+1).

use std::fmt::{self, Display, Formatter};
use std::str::FromStr;

use anyhow::{Error, Result, bail};

/// The vendor numbers previews of the next line X.Y.80, X.Y.85, X.Y.90.
const FIRST_PREVIEW: u32 = 80;

/// A release line, such as 7.0.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Line {
    major: u32,
    minor: u32,
}

impl Line {
    pub(crate) const fn new(major: u32, minor: u32) -> Self {
        Self { major, minor }
    }

    /// The numbers that the next line may have.
    pub(crate) fn successors(self) -> [Self; 3] {
        let Self { major, minor } = self;
        [
            Self::new(major, minor.saturating_add(1)),
            Self::new(major, minor.saturating_add(2)),
            Self::new(major.saturating_add(1), 0),
        ]
    }
}

impl FromStr for Line {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        match numbers(text).as_deref() {
            Some(&[major, minor]) => Ok(Self { major, minor }),
            _ => bail!("\"{text}\" is not a valid release line: must be two numbers, such as 7.0"),
        }
    }
}

impl Display for Line {
    fn fmt(&self, to: &mut Formatter<'_>) -> fmt::Result {
        write!(to, "{}.{}", self.major, self.minor)
    }
}

/// A release, such as 7.0.10 or 7.0.9.1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Version {
    line: Line,
    patch: u32,
    /// The fourth number, or 0.
    fix: u32,
}

impl Version {
    pub(crate) fn line(self) -> Line {
        self.line
    }

    /// The release of a package's version: `7.0.1-1`, `7.0.1-1.ce`, or `7.0.1-1.5.5+1-1` for guacd, whose revision contains Guacamole's
    /// version. None for everything but a release and a revision: `7.0.1~rc1-1`, `1:7.0.1-1`, `7.0.1-1~rc1`.
    pub(crate) fn of_package(version: &str) -> Option<Self> {
        let (release, revision) = version.split_once('-')?;
        let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b".+-".contains(&byte);
        let plain =
            revision.starts_with(|first: char| first.is_ascii_digit()) && revision.bytes().all(allowed);
        release.parse().ok().filter(|_| plain)
    }

    /// A number of its own for each release.
    pub(crate) fn number(self) -> u32 {
        ((self.line.major * 10 + self.line.minor) * 100 + self.patch) * 10 + self.fix
    }

    /// The next maintenance release of the line.
    pub(crate) fn next(self) -> Self {
        Self {
            patch: self.patch.saturating_add(1),
            fix: 0,
            ..self
        }
    }

    pub(crate) fn is_preview(self) -> bool {
        self.patch >= FIRST_PREVIEW
    }
}

impl FromStr for Version {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let (line, patch, fix) = match numbers(text).as_deref() {
            Some(&[major, minor, patch]) => (Line { major, minor }, patch, 0),
            // 7.0.1.0 would be a second name for 7.0.1.
            Some(&[major, minor, patch, fix]) if fix > 0 => (Line { major, minor }, patch, fix),
            _ => bail!(
                "\"{text}\" is not a valid release: must be three numbers such as 7.0.1, or four such as 7.0.1.1"
            ),
        };
        Ok(Self { line, patch, fix })
    }
}

impl Display for Version {
    fn fmt(&self, to: &mut Formatter<'_>) -> fmt::Result {
        write!(to, "{}.{}", self.line, self.patch)?;
        match self.fix {
            0 => Ok(()),
            fix => write!(to, ".{fix}"),
        }
    }
}

/// Decimal numbers between dots, without leading zeros.
fn numbers(text: &str) -> Option<Vec<u32>> {
    text.split('.')
        .map(|part| {
            let plain = part.bytes().all(|byte| byte.is_ascii_digit());
            let shortest = part == "0" || !part.starts_with('0');
            (plain && shortest).then(|| part.parse().ok()).flatten()
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn version(text: &str) -> Version {
        text.parse().unwrap()
    }

    #[test]
    fn versions_are_ordered_numerically() {
        assert!(version("7.0.10") > version("7.0.9"));
        assert!(version("7.10.0") > version("7.2.9"));
        assert!(version("6.10.0.1") > version("6.10.0"));
        assert!(version("6.10.0.10") > version("6.10.0.9"));
        assert!(version("6.10.0.10") < version("6.10.1"));
        assert!("7.10".parse::<Line>().unwrap() > "7.4".parse().unwrap());
    }

    #[test]
    fn patch_80_and_above_are_previews() {
        assert!(!version("7.0.79").is_preview());
        assert!(version("7.0.80").is_preview());
        assert!(version("7.0.80.1").is_preview());
        assert!(!version("7.0.0.80").is_preview());
        assert!(version("6.99.90").is_preview());
    }

    #[test]
    fn only_three_or_four_numbers_are_a_release() {
        for text in [
            "",
            "7",
            "7.0",
            "7.0.",
            "7.0.0.0",
            "7.0.0.01",
            "7.0.0.1.1",
            "7.0.0.",
            "7.0..1",
            "7.0.0.x",
            "7.0.0-1",
            "7.0.0~rc1",
            "v7.0.0",
            "7.0.01",
            "+7.0.0",
            "7.0.x",
            " 7.0.0",
            "7.0.99999999999",
        ] {
            assert!(text.parse::<Version>().is_err(), "{text}");
        }
        assert_eq!(
            "7.0.0".parse::<Line>().unwrap_err().to_string(),
            "\"7.0.0\" is not a valid release line: must be two numbers, such as 7.0"
        );
    }

    #[test]
    fn the_release_of_a_package_is_read_from_plain_versions_only() {
        for text in ["7.0.1-1", "7.0.1-1.ce", "7.0.1-1.5.5+1-1", "7.0.1-1.2.0+1.ce"] {
            assert_eq!(Version::of_package(text), Some(version("7.0.1")), "{text}");
        }
        for text in [
            "7.0.0",
            "7.0.0~rc1",
            "7.0.0~rc1-1",
            "7.0.0+x-1",
            "7.0.0.0-1",
            "1:7.0.0-1",
            "7.0.0-",
            "7.0.0-rc1",
            "7.0.0-1~rc1",
            "-1",
            "",
        ] {
            assert_eq!(Version::of_package(text), None, "{text}");
        }
    }

    #[test]
    fn the_next_line_has_one_of_three_numbers() {
        let names: Vec<String> = Line::new(7, 4).successors().iter().map(Line::to_string).collect();
        assert_eq!(names, ["7.5", "7.6", "8.0"]);
    }

    proptest! {
        #[test]
        fn order_and_parsing_agree_with_the_numbers(
            a in (0..3_u32, 0..12_u32, 0..120_u32, 0..12_u32),
            b in (0..3_u32, 0..12_u32, 0..120_u32, 0..12_u32),
        ) {
            let [one, other] = [a, b].map(|(x, y, z, fix)| match fix {
                0 => version(&format!("{x}.{y}.{z}")),
                fix => version(&format!("{x}.{y}.{z}.{fix}")),
            });
            prop_assert_eq!(one.cmp(&other), a.cmp(&b));
            prop_assert_eq!(version(&one.to_string()), one);
        }
    }
}
