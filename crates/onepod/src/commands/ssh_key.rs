//! `onepod ssh-key`: prints the front-end's public keys for the `authorized_keys` of hypervisors: all keys that the ssh client
//! offers, and a configured key that no start has installed yet.
//!
//! Writes nothing, and prints no private key.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::ssh_key::KEY_FILES;
use onepod_settings::{SshKey, ssh_key};

use super::{CommandResult, print_error, print_verbatim};

/// Arguments of `onepod ssh-key`.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
One key per line. Hypervisors need all of them, or at least the one whose type they accept.

Exit codes:
   0  at least one key was printed
   1  there is no readable key; the reasons are on standard error

Examples:
  onepod ssh-key
  kubectl opennebula ssh-key | ssh root@kvm-1 'tee -a /var/lib/one/.ssh/authorized_keys'")]
pub(crate) struct Args {
    /// File with the configured private key
    #[arg(long, value_name = "PATH", env = "SSH_PRIVATE_KEY_FILE", hide = true)]
    given: Option<PathBuf>,
}

pub(crate) fn run(args: &Args, paths: &Paths) -> CommandResult {
    let found = find(paths, args.given.as_deref());
    for reason in &found.unusable {
        print_error(reason);
    }
    for key in &found.public {
        print_verbatim(&format!("{key}\n"));
    }
    if found == Found::default() {
        return Err(
            "there is no key yet: the start stage `ssh` creates it; `onepod status` shows the progress of the start"
                .into(),
        );
    }
    Ok(ExitCode::from(u8::from(found.public.is_empty())))
}

/// The keys that the ssh client offers.
pub(super) fn public_keys(paths: &Paths) -> Vec<String> {
    find(paths, None).public
}

#[derive(Debug, Default, PartialEq, Eq)]
struct Found {
    /// Lines for `authorized_keys`.
    public: Vec<String>,
    /// Why a private key is missing in `public`.
    unusable: Vec<String>,
}

impl Found {
    fn add(&mut self, line: &str) {
        let known = |other: &String| ssh_key::identity(other) == ssh_key::identity(line);
        if !self.public.iter().any(known) {
            self.public.push(line.trim().to_owned());
        }
    }
}

fn find(paths: &Paths, given: Option<&Path>) -> Found {
    let mut found = Found::default();
    if let Some(path) = given {
        add_file(path, &mut found);
    }
    for name in KEY_FILES {
        add_file(&paths.ssh_dir().join(name), &mut found);
    }
    found
}

/// Derives the public key, or reads it from the `.pub` file if only OpenSSH can read the private key's format.
fn add_file(path: &Path, found: &mut Found) {
    let text = match files::read_text(path) {
        Ok(Some(text)) => text,
        Ok(None) => return,
        Err(error) => return found.unusable.push(error.to_string()),
    };
    let error = match SshKey::parse(&text) {
        Ok(key) => return found.add(key.public()),
        Err(error) => error,
    };
    match files::read_text(&path.with_added_extension("pub")) {
        Ok(Some(line)) if !line.trim().is_empty() => found.add(&line),
        _ => found.unusable.push(format!(
            "{0} is {error}, and {0}.pub does not exist: run `ssh-keygen -y -f {0}` to print its public key",
            path.display()
        )),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use scratch::Scratch;

    use super::*;

    #[test]
    fn prints_every_key_once_and_reports_those_without_a_public_key() {
        let root = Scratch::new();
        let paths = &root.paths;
        let directory = paths.ssh_dir();
        fs::create_dir_all(&directory).unwrap();
        assert_eq!(find(paths, None), Found::default());
        let key = SshKey::generate().unwrap();
        let given = paths.root().join("given");
        for path in [&given, &directory.join("id_ed25519")] {
            fs::write(path, key.pem().expose()).unwrap();
            assert_eq!(find(paths, Some(&given)).public, [key.public()]);
        }
        // PEM format of older OpenSSH releases.
        fs::write(
            directory.join("id_rsa"),
            "-----BEGIN RSA PRIVATE KEY-----\nhunter2\n",
        )
        .unwrap();
        let unusable = find(paths, None).unusable.concat();
        assert!(unusable.contains("ssh-keygen -y -f"), "{unusable}");
        assert!(!unusable.contains("hunter2"), "{unusable}");
        let public = "ssh-rsa AAAAB3Nza oneadmin@old";
        fs::write(directory.join("id_rsa.pub"), public).unwrap();
        let found = find(paths, Some(&given));
        assert_eq!(found.public, [key.public(), public]);
        assert!(found.unusable.is_empty(), "{found:?}");
    }
}
