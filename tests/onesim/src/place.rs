//! Where files are: at the vendor's absolute paths, or below `$ONE_LOCATION` like the real one.

use std::path::{Path, PathBuf};

/// The directories of one installation.
#[derive(Clone)]
pub(crate) struct Directories {
    root: Option<PathBuf>,
}

impl Directories {
    pub(crate) fn from_environment() -> Self {
        let root = std::env::var_os("ONE_LOCATION").filter(|v| !v.is_empty());
        Self {
            root: root.map(PathBuf::from),
        }
    }

    fn at(&self, inside: &str, system: &str) -> PathBuf {
        match &self.root {
            Some(root) => root.join(inside),
            None => PathBuf::from(system),
        }
    }

    pub(crate) fn etc(&self) -> PathBuf {
        self.at("etc", "/etc/one")
    }

    pub(crate) fn var(&self) -> PathBuf {
        self.at("var", "/var/lib/one")
    }

    pub(crate) fn log(&self) -> PathBuf {
        self.at("var", "/var/log/one")
    }

    /// Driver programs.
    pub(crate) fn mads(&self) -> PathBuf {
        self.at("lib/mads", "/usr/lib/one/mads")
    }

    /// The migration tool's schema and migrators.
    pub(crate) fn onedb(&self) -> PathBuf {
        self.at("lib/ruby/onedb", "/usr/lib/one/ruby/onedb")
    }

    /// oned's lock, an empty file created with `O_EXCL`.
    pub(crate) fn lock(&self) -> PathBuf {
        self.at("var/lock/.lock", "/var/lock/one/one")
    }

    /// Keys and password files.
    pub(crate) fn auth(&self) -> PathBuf {
        self.var().join(".one")
    }

    /// With the double slash that the real one prints.
    pub(crate) fn datastores(&self) -> String {
        format!("{}//datastores", self.var().display())
    }
}

/// The home directory of a uid in /etc/passwd, where oned looks for its user; it ignores `$HOME`.
pub(crate) fn home_of(uid: u32) -> Option<PathBuf> {
    let passwd = std::fs::read_to_string("/etc/passwd").ok()?;
    passwd.lines().find_map(|line| {
        let fields: Vec<&str> = line.split(':').collect();
        (fields.get(2)?.parse() == Ok(uid)).then(|| PathBuf::from(fields.get(5).copied().unwrap_or("/")))
    })
}

/// A setting of the simulation itself: for `time-scale`, `$ONESIM_TIME_SCALE` or the file /usr/lib/onesim/time-scale.
pub(crate) fn simulator_setting(name: &str) -> Option<String> {
    let variable = format!("ONESIM_{}", name.to_uppercase().replace('-', "_"));
    let file = Path::new("/usr/lib/onesim").join(name);
    let text = std::env::var(variable).or_else(|_| std::fs::read_to_string(file));
    text.ok().map(|text| text.trim().to_owned())
}
