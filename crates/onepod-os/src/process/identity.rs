//! Makes the pod's user oneadmin for the programs in the pod. In the image, oneadmin is uid 9869. `OpenShift` and others run the
//! pod with an arbitrary uid in group 0. That uid has no name, without which OpenSSH refuses to work, and hypervisors could
//! not log in as oneadmin.
//!
//! In this case the programs get `libnss_wrapper`, which looks up users and groups in files that this module writes: copies of
//! the image's, with oneadmin as the pod's uid. `/etc/passwd` itself is never written.

use std::path::{Path, PathBuf};

use crate::files::{self, FileError};
use crate::paths::Paths;

const ONEADMIN: &str = "oneadmin";

/// From the package libnss-wrapper. The dynamic linker finds it.
const LIBRARY: &str = "libnss_wrapper.so";

/// What programs need to see the pod's user as oneadmin: nothing if it is the image's.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Identity {
    environment: Vec<(&'static str, String)>,
    files: Vec<(PathBuf, String)>,
}

impl Identity {
    /// For the current user. Without oneadmin in `/etc/passwd` there is nothing to do.
    pub fn find(paths: &Paths) -> Result<Self, FileError> {
        let uid = rustix::process::geteuid().as_raw();
        let gid = rustix::process::getegid().as_raw();
        Self::of(uid, gid, paths)
    }

    fn of(uid: u32, gid: u32, paths: &Paths) -> Result<Self, FileError> {
        let passwd = files::read_text(&paths.passwd())?.unwrap_or_default();
        let group = files::read_text(&paths.group())?.unwrap_or_default();
        let own = format!("{ONEADMIN}:x:{uid}:{gid}:OpenNebula:/var/lib/one:/bin/bash");
        let Some(passwd) = replace_oneadmin(&passwd, uid, &own) else {
            return Ok(Self::default());
        };
        let passwd_file = passwd_file(paths);
        let group_file = paths.run_onepod().join("group");
        let shown = |path: &Path| path.display().to_string();
        Ok(Self {
            environment: vec![
                // Without it, oned looks in the home directory of its user.
                ("ONE_AUTH", shown(&paths.one_auth())),
                ("LD_PRELOAD", LIBRARY.to_owned()),
                ("NSS_WRAPPER_PASSWD", shown(&passwd_file)),
                ("NSS_WRAPPER_GROUP", shown(&group_file)),
            ],
            files: vec![(passwd_file, passwd), (group_file, group)],
        })
    }

    /// Writes the files for `libnss_wrapper`, if it is needed.
    pub fn write_files(&self) -> Result<(), FileError> {
        for (path, text) in &self.files {
            files::write(path, text.as_bytes(), 0o644)?;
        }
        Ok(())
    }

    /// Additional variables for the environment of every program.
    pub fn environment(&self) -> &[(&'static str, String)] {
        &self.environment
    }
}

/// The name of the current user, as the pod's programs see it.
pub fn user(paths: &Paths) -> Result<Option<String>, FileError> {
    let uid = rustix::process::geteuid().as_raw().to_string();
    for file in [passwd_file(paths), paths.passwd()] {
        let passwd = files::read_text(&file)?.unwrap_or_default();
        let name = passwd.lines().find_map(|line| {
            let (name, number) = entry(line)?;
            (number == uid).then(|| name.to_owned())
        });
        if name.is_some() {
            return Ok(name);
        }
    }
    Ok(None)
}

/// The users for `libnss_wrapper`.
fn passwd_file(paths: &Paths) -> PathBuf {
    paths.run_onepod().join("passwd")
}

/// The lines of `/etc/passwd` with `own` as oneadmin's line, and without other names of the same uid, which the platform may have
/// added. `None` if oneadmin already has this uid or does not exist.
fn replace_oneadmin(passwd: &str, uid: u32, own: &str) -> Option<String> {
    let uid = uid.to_string();
    let mut text = format!("{own}\n");
    let mut other = false;
    for line in passwd.lines() {
        let (name, number) = entry(line).unwrap_or_default();
        let is_same = number == uid;
        if name == ONEADMIN {
            other = !is_same;
        } else if !is_same {
            text.push_str(line);
            text.push('\n');
        }
    }
    other.then_some(text)
}

/// Name and uid of a line of `passwd(5)`.
fn entry(line: &str) -> Option<(&str, &str)> {
    let mut fields = line.split(':');
    Some((fields.next()?, fields.nth(1)?))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const PASSWD: &str = "root:x:0:0:root:/root:/bin/bash\n\
                          oneadmin:x:9869:9869::/var/lib/one:/bin/bash\n\
                          1000650000:x:1000650000:0:1000650000 user:/var/lib/one:/sbin/nologin\n";

    fn identity(uid: u32, passwd: &str) -> Identity {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::new(root.path());
        fs::create_dir_all(paths.passwd().parent().unwrap()).unwrap();
        fs::write(paths.passwd(), passwd).unwrap();
        Identity::of(uid, 0, &paths).unwrap()
    }

    #[test]
    fn the_images_oneadmin_needs_nothing() {
        for (uid, passwd) in [(9869, PASSWD), (0, "root:x:0:0:root:/root:/bin/bash\n"), (0, "")] {
            assert_eq!(identity(uid, passwd), Identity::default(), "{passwd}");
        }
    }

    #[test]
    fn an_arbitrary_uid_becomes_oneadmin() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::new(root.path());
        fs::create_dir_all(paths.passwd().parent().unwrap()).unwrap();
        fs::create_dir_all(paths.run_onepod()).unwrap();
        fs::write(paths.passwd(), PASSWD).unwrap();
        fs::write(paths.group(), "root:x:0:\noneadmin:x:9869:\n").unwrap();
        let identity = Identity::of(1_000_650_000, 0, &paths).unwrap();
        identity.write_files().unwrap();
        let [auth, preload, passwd, group] = identity.environment() else {
            panic!("{identity:?}");
        };
        assert_eq!((auth.0, preload.0), ("ONE_AUTH", "LD_PRELOAD"));
        assert_eq!((passwd.0, group.0), ("NSS_WRAPPER_PASSWD", "NSS_WRAPPER_GROUP"));
        assert_eq!(
            fs::read_to_string(&passwd.1).unwrap(),
            "oneadmin:x:1000650000:0:OpenNebula:/var/lib/one:/bin/bash\nroot:x:0:0:root:/root:/bin/bash\n"
        );
        assert_eq!(
            fs::read_to_string(&group.1).unwrap(),
            "root:x:0:\noneadmin:x:9869:\n"
        );
    }
}
