//! An image in a directory, with programs that can be started and programs that cannot.

use std::fs::Permissions;

use tempfile::TempDir;

use crate::services::Config;

use super::*;

struct Image(TempDir);

impl Image {
    fn new() -> Self {
        let image = Self(TempDir::new().unwrap());
        image.file("/bin/sh", "\x7fELF", 0o755);
        image.file("/usr/bin/env", "\x7fELF", 0o755);
        image.file("/usr/bin/ruby", "\x7fELF", 0o755);
        image
    }

    fn file(&self, path: &str, content: &str, mode: u32) {
        let path = below(self.0.path(), Path::new(path));
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, content).unwrap();
        fs::set_permissions(&path, Permissions::from_mode(mode)).unwrap();
    }

    /// The errors of a task with this command.
    fn errors(&self, command: &[&str], more: &str) -> Vec<String> {
        let text = format!("[tasks.a]\ncommand = {command:?}\n{more}\n");
        let mut config = Config::parse(Path::new("services.toml"), &text).unwrap();
        let errors = verify(&mut config.units[0], self.0.path(), &[]);
        let is_absent = config.units[0].presence == Presence::Absent;
        assert_eq!(is_absent, more.contains("installed"));
        errors
    }
}

#[test]
fn accepts_programs_that_can_be_started() {
    let image = Image::new();
    image.file("/usr/lib/one/a.rb", "puts 1", 0o644);
    image.file("/usr/bin/script", "#! /bin/sh -e\necho", 0o755);
    image.file("/usr/bin/of-env", "#!/usr/bin/env -S ruby -w\nputs", 0o755);
    for command in [
        &["/usr/bin/ruby", "/usr/lib/one/a.rb", "/run/made/later", "-x"][..],
        &["/usr/bin/script"],
        &["/usr/bin/of-env"],
    ] {
        assert_eq!(image.errors(command, ""), Vec::<String>::new(), "{command:?}");
    }
    assert_eq!(
        image.errors(&["/usr/bin/none"], "installed = \"/usr/bin/none\""),
        Vec::<String>::new(),
        "it is absent"
    );
}

#[test]
fn reports_why_a_program_cannot_be_started() {
    let image = Image::new();
    image.file("/usr/bin/plain", "text", 0o644);
    image.file("/usr/bin/no-interpreter", "#!/usr/bin/python\n", 0o755);
    image.file("/usr/bin/no-node", "#!/usr/bin/env node\n", 0o755);
    image.file("/opt/bin/node", "\x7fELF", 0o755);
    fs::create_dir_all(image.0.path().join("usr/bin/directory")).unwrap();
    for (command, error) in [
        (&["/usr/bin/none"][..], "a: /usr/bin/none does not exist"),
        (&["/usr/bin/plain"], "a: /usr/bin/plain is not executable"),
        (&["/usr/bin/directory"], "a: /usr/bin/directory is not executable"),
        (
            &["/usr/bin/no-interpreter"],
            "a: the interpreter of /usr/bin/no-interpreter: /usr/bin/python does not exist",
        ),
        (
            &["/usr/bin/ruby", "/usr/lib/one/none.rb"],
            "a: /usr/lib/one/none.rb does not exist",
        ),
    ] {
        assert_eq!(image.errors(command, ""), [error], "{command:?}");
    }
    let errors = image.errors(&["/usr/bin/no-node"], "");
    let expected = "a: the interpreter of /usr/bin/no-node: node is not in /usr/local/sbin:";
    assert!(errors[0].starts_with(expected), "{errors:?}");
    assert_eq!(
        image.errors(&["/usr/bin/no-node"], "environment = { PATH = \"/opt/bin\" }"),
        Vec::<String>::new()
    );
}

#[test]
fn a_function_must_be_registered() {
    let mut config =
        Config::parse(Path::new("services.toml"), "[tasks.a]\nbuiltin = \"credential\"").unwrap();
    let mut verify_with = |names: &[&str]| verify(&mut config.units[0], Path::new("/"), names);
    assert_eq!(
        verify_with(&["backup", "credentials"]),
        ["tasks.a.builtin: \"credential\" must be one of backup, credentials"]
    );
    assert_eq!(verify_with(&["credential"]), [""; 0]);
}
