//! Versions of `OpenNebula`'s schema: which one the installed release needs, and which migrations it brings. Both come from
//! the vendor's own files, so that a new release needs no change here.

use std::fmt;
use std::fs;
use std::path::{Path, PathBuf};

use onepod_os::paths::Paths;

/// A version such as `7.0.0`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version(Vec<u32>);

impl Version {
    /// Reads at least three numbers: `7.0` is `7.0.0`, as for Ruby's `Gem::Version`.
    pub fn parse(text: &str) -> Self {
        let mut numbers: Vec<u32> = text
            .split('.')
            .map(|part| part.parse().unwrap_or_default())
            .collect();
        while numbers.len() > 3 && numbers.last() == Some(&0) {
            numbers.pop();
        }
        numbers.resize(numbers.len().max(3), 0);
        Self(numbers)
    }

    /// Major and minor number: each line of releases has a schema of its own.
    pub fn line(&self) -> &[u32] {
        self.0.get(..2).unwrap_or_default()
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let numbers: Vec<String> = self.0.iter().map(u32::to_string).collect();
        f.write_str(&numbers.join("."))
    }
}

/// The schema of a database: the tables that a federation shares have a version of their own.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Schema {
    pub(crate) shared: Version,
    pub local: Version,
}

impl Schema {
    pub fn parse(shared: &str, local: &str) -> Self {
        Self {
            shared: Version::parse(shared),
            local: Version::parse(local),
        }
    }

    /// The schema that the installed `OpenNebula` needs, from the constants that `onedb` itself uses. The error says what
    /// is wrong with the file.
    pub fn installed(paths: &Paths) -> Result<Self, String> {
        let path = onedb_directory(paths).join("database_schema.rb");
        let text = fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        let constant = |name: &str| {
            string_constant(&text, name).ok_or_else(|| format!("{} does not define {name}", path.display()))
        };
        Ok(Self::parse(
            constant("LATEST_DB_VERSION")?,
            constant("LATEST_LOCAL_DB_VERSION")?,
        ))
    }
}

impl fmt::Display for Schema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.local)?;
        if self.shared != self.local {
            write!(f, " (shared tables {})", self.shared)?;
        }
        Ok(())
    }
}

/// The vendor's migration tool (7.0.2 to 7.4.0).
fn onedb_directory(paths: &Paths) -> PathBuf {
    paths.root().join("usr/lib/one/ruby/onedb")
}

/// The value of a Ruby constant that is a quoted string.
fn string_constant<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    text.lines().find_map(|line| {
        let value = line.trim_start().strip_prefix(name)?.trim_start();
        let value = value.strip_prefix('=')?.trim_start();
        let quote = value.chars().next().filter(|c| matches!(c, '\'' | '"'))?;
        value.get(1..)?.split(quote).next()
    })
}

/// The version from which no installed migration leads on. `None` when the migrations are complete, or when there are none
/// to look at: then `onedb` reports what is missing.
pub fn missing_migration(paths: &Paths, from: &Schema, to: &Schema) -> Option<Version> {
    let stops_at = |part: &str, from: &Version, to: &Version| {
        let migrations = migrations(&onedb_directory(paths).join(part))?;
        let mut version = from;
        while version < to {
            match migrations
                .iter()
                .find(|(from, to)| from == version && to > version)
            {
                Some((_, next)) => version = next,
                None => return Some(version.clone()),
            }
        }
        None
    };
    stops_at("shared", &from.shared, &to.shared).or_else(|| stops_at("local", &from.local, &to.local))
}

/// Every `FROM_to_TO.rb` or `.rbm` of a directory.
fn migrations(directory: &Path) -> Option<Vec<(Version, Version)>> {
    let migrations: Vec<_> = fs::read_dir(directory)
        .ok()?
        .filter_map(Result::ok)
        .filter_map(|entry| {
            let name = entry.file_name().into_string().ok()?;
            let name = name.strip_suffix(".rb").or_else(|| name.strip_suffix(".rbm"))?;
            let (from, to) = name.split_once("_to_")?;
            Some((Version::parse(from), Version::parse(to)))
        })
        .collect();
    (!migrations.is_empty()).then_some(migrations)
}

#[cfg(test)]
mod tests {
    use scratch::Scratch;

    use super::*;

    fn image(constants: &str, migrations: &[&str]) -> Scratch {
        let root = Scratch::new();
        let onedb = onedb_directory(&root.paths);
        for part in ["local", "shared"] {
            fs::create_dir_all(onedb.join(part)).unwrap();
            for name in migrations {
                fs::write(onedb.join(part).join(name), "").unwrap();
            }
        }
        fs::write(onedb.join("database_schema.rb"), constants).unwrap();
        root
    }

    #[test]
    fn versions_are_ordered_by_their_numbers() {
        for (smaller, larger) in [("6.10.0", "7.0.0"), ("6.8.0", "6.10.0"), ("7.0.0", "7.0.1")] {
            assert!(
                Version::parse(smaller) < Version::parse(larger),
                "{smaller} < {larger}"
            );
        }
        assert_eq!(Version::parse("7.0"), Version::parse("7.0.0"));
        assert_eq!(Version::parse("6.10.0").to_string(), "6.10.0");
    }

    #[test]
    fn reads_the_needed_schema_from_the_file_of_onedb() {
        let text = "class OneDBBacKEnd\n    LATEST_DB_VERSION = '7.2.0'\n    LATEST_LOCAL_DB_VERSION = \"7.3.80\"\n\n    version = LATEST_DB_VERSION\n";
        let installed = Schema::installed(&image(text, &[]).paths).unwrap();
        assert_eq!(installed, Schema::parse("7.2.0", "7.3.80"));
        for (paths, named) in [
            (
                &image("LATEST_DB_VERSION = nil\n", &[]).paths,
                "LATEST_DB_VERSION",
            ),
            (&Paths::new("/nowhere"), "onedb/database_schema.rb"),
        ] {
            let error = Schema::installed(paths).unwrap_err();
            assert!(error.contains(named), "{error}");
        }
    }

    #[test]
    fn finds_a_missing_migration() {
        let image_to_7_2 = image("", &["6.10.0_to_7.0.0.rb", "7.0.0_to_7.2.0.rbm", "README"]);
        for (from, to, missing) in [
            ("6.10.0", "7.2.0", None),
            ("7.2.0", "7.2.0", None),
            ("6.4.0", "7.2.0", Some("6.4.0")),
            ("7.0.0", "7.4.0", Some("7.2.0")),
        ] {
            let schema = |version| Schema::parse(version, version);
            assert_eq!(
                missing_migration(&image_to_7_2.paths, &schema(from), &schema(to)),
                missing.map(Version::parse),
                "{from} to {to}"
            );
        }
        let old = Schema::parse("1.0", "1.0");
        let new = Schema::parse("7.2.0", "7.2.0");
        assert_eq!(missing_migration(&image("", &[]).paths, &old, &new), None);
    }
}
