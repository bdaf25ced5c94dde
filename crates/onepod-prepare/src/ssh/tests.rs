//! Scenarios of SSH files: what is on the volume and in the settings, and the result.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::PathBuf;

use scratch::{self, Scratch, ways};

use super::*;
use crate::saved_files::{put, run, save};

/// A volume with an empty `.ssh`.
struct Volume {
    root: Scratch,
}

impl Volume {
    fn new() -> Self {
        let root = Scratch::new();
        let paths = &root.paths;
        for directory in [paths.ssh_dir(), paths.own_data(), paths.run_onepod()] {
            files::private_directory(&directory).unwrap();
        }
        let uid = rustix::process::geteuid().as_raw();
        let other = uid + 1;
        let users = format!("nobody:x:{other}:65534::/:/bin/sh\noneadmin:x:{uid}:0::/:/bin/sh\n");
        put(&paths.passwd(), users);
        Self { root }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.root.paths.ssh_dir().join(name)
    }

    fn put(&self, name: &str, content: &str) {
        fs::write(self.path(name), content).unwrap();
    }

    /// Sets the client configuration that the packages recommend.
    fn recommend(&self, configuration: &str) {
        put(&self.root.paths.vendor_ssh_config(), configuration);
    }

    fn prepare(&self, key: Option<&SshKey>) -> bool {
        match key {
            Some(key) => self.prepare_with(&[("SSH_PRIVATE_KEY", key.pem().expose())]),
            None => self.prepare_with(&[]),
        }
    }

    fn prepare_with(&self, given: &[(&str, &str)]) -> bool {
        let stage = self.root.board.stage("ssh");
        let note = |text: &str| stage.note(text);
        prepare(&scratch::settings(given), &self.root.paths, &note).unwrap()
    }

    fn text(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    fn mode(&self, name: &str) -> u32 {
        fs::metadata(self.path(name)).unwrap().mode() & 0o7777
    }

    fn names(&self) -> Vec<String> {
        files::names(&self.root.paths.ssh_dir()).unwrap()
    }

    fn notes(&self) -> String {
        self.root.notes()
    }
}

fn generate() -> SshKey {
    SshKey::generate().unwrap()
}

/// The format of OpenSSL, which OpenSSH supports and onepod does not. It is not a real key.
const OLD_FORMAT: &str = "-----BEGIN RSA PRIVATE KEY-----\nMIIBOgIBAAJB\n-----END RSA PRIVATE KEY-----\n";

#[test]
fn generates_a_key_pair_and_a_host_key_once() {
    let volume = Volume::new();
    assert!(volume.prepare(None));
    let names = [
        "authorized_keys",
        "id_ed25519",
        "id_ed25519.pub",
        "known_hosts",
        "ssh_host_ed25519_key",
        "ssh_host_ed25519_key.pub",
    ];
    assert_eq!(volume.names(), names);
    for name in ["id_ed25519", "authorized_keys", "ssh_host_ed25519_key"] {
        assert_eq!(volume.mode(name), 0o600, "{name}");
    }
    assert_eq!(volume.text("authorized_keys"), volume.text("id_ed25519.pub"));
    let known = format!("opennebula {}", volume.text("ssh_host_ed25519_key.pub"));
    assert!(volume.text("known_hosts").contains(&known));
    let before = names.map(|name| volume.text(name));
    assert!(!volume.prepare(None));
    assert_eq!(names.map(|name| volume.text(name)), before);
    assert_eq!(volume.notes(), "");
}

/// Hypervisors refuse a host whose key has changed, also after another front-end has taken over.
#[test]
fn front_ends_with_the_same_key_have_the_same_host_key() {
    let key = generate();
    let host_key = |given: &SshKey| {
        let volume = Volume::new();
        volume.prepare(Some(given));
        volume.text("ssh_host_ed25519_key")
    };
    assert_eq!(host_key(&key), host_key(&key));
    assert_ne!(host_key(&key), host_key(&generate()));
}

// The earlier image mounted the value and never read it.
#[test]
fn a_given_key_replaces_the_kept_one_and_both_may_log_in() {
    let volume = Volume::new();
    let old = generate();
    let new = generate();
    for _ in 0..2 {
        volume.prepare(Some(&old));
        assert_eq!(volume.text("id_ed25519"), old.pem().expose());
        assert_eq!(volume.notes(), "");
    }
    volume.prepare(Some(&new));
    assert_eq!(volume.text("id_ed25519"), new.pem().expose());
    assert_eq!(volume.text("id_ed25519.pub"), format!("{}\n", new.public()));
    assert_eq!(
        volume.text("authorized_keys"),
        format!("{}\n{}\n", old.public(), new.public())
    );
    let stale = volume
        .names()
        .into_iter()
        .find(|name| name.starts_with("stale-"))
        .unwrap();
    assert_eq!(volume.text(&format!("{stale}/id_ed25519")), old.pem().expose());
    let notes = volume.notes();
    assert!(notes.contains("SSH_PRIVATE_KEY"), "{notes}");
    assert!(notes.contains(&stale), "{notes}");
    assert!(!notes.contains("BEGIN"), "{notes}");
}

#[test]
fn a_kept_key_of_another_type_stays_and_no_new_one_is_generated() {
    let volume = Volume::new();
    let key = generate();
    volume.put("id_rsa", OLD_FORMAT);
    volume.prepare(None);
    assert!(!volume.path("id_ed25519").exists());
    volume.prepare(Some(&key));
    assert_eq!(volume.text("id_rsa"), OLD_FORMAT);
    assert_eq!(volume.text("id_ed25519"), key.pem().expose());
}

#[test]
fn corrects_a_public_key_but_not_its_comment() {
    let volume = Volume::new();
    let key = generate();
    volume.put("id_ed25519", key.pem().expose());
    let public = format!("{}\n", key.public());
    let commented = format!("{} front-end in Kyiv\n", key.identity());
    for (present, expected) in [
        (None, &public),
        (Some(generate().public()), &public),
        (Some(commented.as_str()), &commented),
    ] {
        if let Some(present) = present {
            volume.put("id_ed25519.pub", present);
        }
        volume.prepare(None);
        assert_eq!(volume.text("id_ed25519.pub"), *expected);
    }
}

#[test]
fn authorized_keys_only_grows() {
    let key = generate();
    let others = "# hosts\nssh-ed25519 AAAAtheirs host1";
    let added = key.public();
    let restricted = format!("restrict,command=\"true\" {} limited\n", key.identity());
    for (before, after) in [
        (others.to_owned(), format!("{others}\n{added}\n")),
        (restricted.clone(), restricted),
        (format!("# {added}\n"), format!("# {added}\n{added}\n")),
    ] {
        let volume = Volume::new();
        volume.put("authorized_keys", &before);
        volume.prepare(Some(&key));
        assert_eq!(volume.text("authorized_keys"), after);
    }
}

// Front-ends from before ed25519 have RSA and ECDSA keys.
#[test]
fn accepts_given_keys_of_every_type() {
    for kind in ["rsa", "ecdsa", "ed25519"] {
        let (private, public) = keygen(&format!("-C me@there -t {kind}"));
        let volume = Volume::new();
        let name = &format!("id_{kind}");
        assert!(volume.prepare(Some(&SshKey::parse(&private).unwrap())));
        assert_eq!(volume.text(&format!("{name}.pub")), public);
        assert_eq!(volume.text("authorized_keys"), public);
        assert_eq!(volume.text(name), private);
    }
}

// OpenSSH omits leading zeros of the secret number, which a quarter of the keys on the 521-bit curve have.
#[test]
fn reads_keys_with_a_short_secret_number() {
    let has_read_a_short_one = (0..100).any(|_| {
        let (private, public) = keygen("-C me@there -t ecdsa -b 521");
        let key = SshKey::parse(&private).unwrap();
        assert_eq!(key.public(), public.trim_end());
        assert_eq!(key.pem().expose(), private);
        assert_eq!(key.file_name(), "id_ecdsa");
        let parts = ::ssh_key::PrivateKey::from_openssh(&private).unwrap();
        matches!(
            parts.key_data().ecdsa().unwrap().private_key_bytes(),
            [0, ..0x80, ..]
        )
    });
    assert!(
        has_read_a_short_one,
        "no key was short: the test has shown nothing"
    );
}

/// The private and the public key that `ssh-keygen` makes.
fn keygen(options: &str) -> (String, String) {
    let root = Scratch::new();
    let path = root.paths.root().join("key");
    run(&format!("ssh-keygen -q -N '' {options} -f"), &path);
    (fs::read_to_string(&path).unwrap(), run("ssh-keygen -y -f", &path))
}

#[test]
fn openssh_reads_private_keys_and_known_hosts_however_they_were_saved() {
    for options in ["-t ed25519", "-t rsa -b 2048 -m PEM", "-t rsa -b 2048 -m PKCS8"] {
        let (key, public) = keygen(&format!("-C '' {options}"));
        let mut keys = Vec::from(ways(&key));
        keys.push(("indented", key.replace('\n', "\n  ").into()));
        keys.push(("in one line", key.replace('\n', "\\n").into()));
        let hosts = ways(&format!("kvm-1 {public}kvm-2 {public}"));
        for ((way, key), (_, hosts)) in keys.iter().zip(hosts.iter().cycle()) {
            let volume = Volume::new();
            let key = save(&volume.root, "key", key);
            let hosts = save(&volume.root, "hosts", hosts);
            let given = [("SSH_PRIVATE_KEY_FILE", &*key), ("SSH_KNOWN_HOSTS_FILE", &*hosts)];
            volume.prepare_with(&given);
            let key = scratch::settings(&given).ssh_key().unwrap().clone();
            let installed = run("ssh-keygen -y -f", volume.path(key.file_name()));
            assert_eq!(installed, public, "{options}, {way}");
            assert_eq!(key.identity(), public.trim(), "{options}, {way}");
            for host in ["kvm-1", "kvm-2"] {
                let found = run(&format!("ssh-keygen -F {host} -f"), volume.path("known_hosts"));
                let line = format!("{host} {}", public.trim());
                assert!(found.contains(&line), "{way}: {found}");
            }
        }
    }
}

#[test]
fn a_key_that_an_earlier_release_has_installed_with_crlf_is_repaired() {
    let volume = Volume::new();
    let (key, public) = keygen("-C '' -t ed25519");
    let path = volume.path("id_ed25519");
    files::write(&path, key.replace('\n', "\r\n").as_bytes(), 0o600).unwrap();
    volume.prepare(None);
    assert_eq!(run("ssh-keygen -y -f", &path), public);
}

#[test]
fn the_client_configuration_follows_the_release_until_the_user_changes_it() {
    let volume = Volume::new();
    let mine = "Host *\n  Port 2222\n";
    for recommended in ["Host *\n  ControlMaster no\n", "Host *\n  ControlPersist 70s\n"] {
        volume.recommend(recommended);
        volume.prepare(None);
        assert_eq!(volume.text("config"), recommended);
        assert_eq!(volume.mode("config"), 0o600);
    }
    volume.put("config", mine);
    volume.prepare(None);
    assert_eq!(volume.text("config"), mine);
    assert_eq!(volume.notes(), "");
    // The release changes it as well.
    volume.recommend("Host *\n  ControlPersist 90s\n");
    volume.prepare(None);
    assert_eq!(volume.text("config"), mine);
    let notes = volume.notes();
    assert!(notes.contains("share/one/ssh/config"), "{notes}");
    // A volume without a record of what was recommended.
    let volume = Volume::new();
    volume.recommend("Host *\n");
    volume.put("config", mine);
    volume.prepare(None);
    assert_eq!(volume.text("config"), mine);
}

#[test]
fn pinned_host_keys_replace_learned_ones_and_the_others_stay() {
    let [old, new, other] = [(); 3].map(|()| generate().identity().to_owned());
    let learned = format!("kvm1 {old}\nkvm2 {other}\n");
    let volume = Volume::new();
    volume.put("known_hosts", &learned);
    volume.prepare_with(&[("SSH_KNOWN_HOSTS", &format!("kvm1 {new}"))]);
    let text = volume.text("known_hosts");
    assert!(text.contains(&format!("kvm1 {new}\n")), "{text}");
    assert!(text.contains(&format!("kvm2 {other}\n")), "{text}");
    assert!(!text.contains(&old), "{text}");
    assert!(volume.notes().contains("kvm1"), "{}", volume.notes());
    let replaced = volume.root.paths.replaced();
    let aside = replaced
        .join(&files::names(&replaced).unwrap()[0])
        .join("ssh/known_hosts");
    assert_eq!(fs::read_to_string(aside).unwrap(), learned);
    volume.prepare(None);
    let text = volume.text("known_hosts");
    assert!(!text.contains("kvm1"), "{text}");
}

#[test]
fn the_server_accepts_only_keys_and_its_own_user() {
    let volume = Volume::new();
    volume.prepare(None);
    let text = fs::read_to_string(volume.root.paths.sshd_config()).unwrap();
    for line in [
        "AllowUsers oneadmin",
        "PasswordAuthentication no",
        "AllowTcpForwarding no",
        "UsePAM no",
        "Port 2222",
    ] {
        assert!(
            text.lines().any(|present| present == line),
            "{line} is not in\n{text}"
        );
    }
    fs::write(volume.root.paths.passwd(), "root:x:99999:0::/root:/bin/sh\n").unwrap();
    volume.prepare(None);
    assert!(volume.notes().contains("has no entry in"), "{}", volume.notes());
}

// fsGroup makes the kubelet open every file to the pod's group.
#[test]
fn restricts_files_that_are_open_to_the_group() {
    let volume = Volume::new();
    let key = generate();
    volume.prepare(Some(&key));
    for name in ["id_ed25519", "authorized_keys"] {
        fs::set_permissions(volume.path(name), Permissions::from_mode(0o660)).unwrap();
    }
    volume.prepare(None);
    for name in ["id_ed25519", "authorized_keys"] {
        assert_eq!(volume.mode(name), 0o600, "{name}");
    }
}

#[test]
fn the_client_configuration_of_the_setting_has_precedence() {
    let volume = Volume::new();
    volume.recommend("Host vendor\n");
    volume.prepare(None);
    volume.put("config", "Host mine\n");
    let given = volume.root.paths.root().join("given");
    put(&given.join("var/lib/one/.ssh/config"), "Host given\n");
    let given = [("ONEPOD_FILES", given.to_str().unwrap())];
    for _ in 0..2 {
        volume.prepare_with(&given);
        assert_eq!(volume.text("config"), "Host given\n");
    }
    let notes = volume.notes();
    assert_eq!(notes.matches("yours was moved to").count(), 1, "{notes}");
    volume.prepare(None);
    assert_eq!(volume.text("config"), "Host vendor\n");
}
