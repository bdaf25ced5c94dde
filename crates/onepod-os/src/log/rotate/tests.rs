use proptest::prelude::*;

use super::*;
use crate::log::tests::Logs;

impl Logs {
    fn read(&self, name: &str) -> Option<String> {
        fs::read_to_string(self.path(name)).ok()
    }

    fn rotate(&self, weeks_from_now: u32) -> RotationReport {
        rotate(self.0.path(), SystemTime::now() + weeks_from_now * MAX_AGE).unwrap()
    }

    fn count(&self) -> usize {
        fs::read_dir(self.0.path()).unwrap().count()
    }
}

/// Numbered lines of at least `length` bytes in total.
fn lines(mark: &str, length: u64) -> String {
    (1..=length / 100)
        .map(|number| format!("{mark} {number:010} {}\n", "x".repeat(100)))
        .collect::<Vec<_>>()
        .concat()
}

#[test]
fn a_daemon_keeps_writing_to_its_open_log_and_three_copies_stay() {
    let logs = Logs::new();
    let mut daemon = logs.open("oned.log");
    fs::set_permissions(logs.path("oned.log"), fs::Permissions::from_mode(0o640)).unwrap();
    let texts = ["one", "two", "three", "four", "five"].map(|mark| lines(mark, DAEMON_LOG_SIZE));
    for text in &texts {
        daemon.write_all(text.as_bytes()).unwrap();
        assert_eq!(logs.rotate(0).changes.len(), 1);
    }
    daemon.write_all(b"after rotation\n").unwrap();
    assert!(logs.rotate(0).changes.is_empty());
    assert_eq!(logs.read("oned.log").unwrap(), "after rotation\n");
    for (copy, text) in (1..=3).zip(texts.iter().rev()) {
        assert!(logs.read(&format!("oned.log.{copy}")).as_ref() == Some(text));
    }
    let mode = fs::metadata(logs.path("oned.log.1")).unwrap().mode();
    assert_eq!((mode & 0o777, logs.count()), (0o640, 4));
}

#[test]
fn a_small_log_is_rotated_weekly_and_old_copies_are_deleted() {
    let logs = Logs::new();
    logs.append("onehem.log", "one\n");
    logs.append("onegate.log", "");
    assert!(logs.rotate(0).changes.is_empty());
    logs.rotate(1);
    assert_eq!(logs.read("onehem.log").unwrap(), "");
    assert_eq!(logs.read("onehem.log.1").unwrap(), "one\n");
    // An empty log gets no copy.
    assert_eq!(logs.read("onegate.log.1"), None);
    logs.rotate(2);
    assert_eq!(logs.read("onehem.log.1"), None);
}

#[test]
fn the_log_of_a_virtual_machine_keeps_its_end() {
    let logs = Logs::new();
    fs::create_dir(logs.path("oneflow")).unwrap();
    logs.append("43.log", "short\n");
    for name in ["42.log", "oneflow/7.log"] {
        logs.append(name, &lines("machine", MACHINE_LOG_SIZE));
        logs.append(name, "the last line\n");
        assert_eq!(logs.rotate(0).changes.len(), 1, "{name:?}");
        let text = logs.read(name).unwrap();
        let length = text.len() as u64;
        assert!(length <= SHORTENED_SIZE, "{length}");
        assert!(length > SHORTENED_SIZE - 1000, "{length}");
        assert!(
            text.starts_with("machine 0"),
            "it starts with a whole line: {}",
            &text[..40]
        );
        assert!(text.ends_with("x\nthe last line\n"), "{name:?}");
        logs.append(name, "one more\n");
        assert!(logs.rotate(0).changes.is_empty(), "{name:?}");
        assert!(
            logs.read(name).unwrap().ends_with("the last line\none more\n"),
            "{name:?}"
        );
    }
    assert_eq!(logs.read("43.log").unwrap(), "short\n");
    assert_eq!(logs.count(), 3);
}

#[test]
fn only_the_latest_continuations_of_fireedge_stay() {
    let logs = Logs::new();
    let files = [
        ("fireedge.log", 90, true),
        ("fireedge1.log", 80, false),
        ("fireedge2.log", 70, false),
        ("fireedge10.log", 60, true),
        ("fireedge3.log", 5, true),
    ];
    for (name, age, _) in files {
        let time = SystemTime::now() - Duration::from_secs(age);
        logs.open(name).set_modified(time).unwrap();
    }
    logs.rotate(0);
    for (name, _, stays) in files {
        assert_eq!(logs.read(name).is_some(), stays, "{name}");
    }
}

#[test]
fn links_and_other_files_are_left_alone() {
    let logs = Logs::new();
    let elsewhere = Logs::new();
    let text = lines("precious", DAEMON_LOG_SIZE);
    elsewhere.append("precious", &text);
    std::os::unix::fs::symlink(elsewhere.path("precious"), logs.path("a.log")).unwrap();
    logs.append("notes.txt", &text);
    let report = logs.rotate(0);
    assert!(report.changes.is_empty(), "{report:?}");
    assert!(report.failures.is_empty(), "{report:?}");
    assert!(elsewhere.read("precious").as_ref() == Some(&text));
    assert_eq!(
        open(&logs.path("a.log")).unwrap_err().kind(),
        ErrorKind::InvalidInput
    );
}

#[test]
fn a_failure_with_one_log_does_not_affect_the_others() {
    let logs = Logs::new();
    for name in ["a.log", "b.log"] {
        logs.append(name, &lines(name, DAEMON_LOG_SIZE));
    }
    logs.append("a.log.1", "older\n");
    // The copy cannot be created, as on a full disk.
    fs::create_dir(logs.path("a.log.new")).unwrap();
    let report = logs.rotate(0);
    assert_eq!(
        (report.changes.len(), report.failures.len()),
        (1, 1),
        "{report:?}"
    );
    assert!(
        report.failures[0].contains("a.log: truncated without a copy"),
        "{report:?}"
    );
    assert_eq!(logs.read("a.log").unwrap(), "");
    assert_eq!(logs.read("a.log.1"), None);
    assert!(logs.read("b.log.1").is_some());
}

proptest! {
    #[test]
    fn every_name_has_one_role(stem in "[a-z_]{1,8}", number in 1_u32..200) {
        let all = [
            format!("{stem}.log"),
            format!("{stem}{number}.log"),
            format!("{stem}.log.{number}"),
            format!("{number}.log"),
        ];
        prop_assert_eq!(role(&all[0], &all), Role::Daemon);
        prop_assert_eq!(role(&all[1], &all), Role::Continuation(&stem));
        prop_assert_eq!(role(&all[2], &all), Role::Copy);
        prop_assert_eq!(role(&all[3], &all), Role::Machine);
        prop_assert_eq!(role(&all[1], &all[1..]), Role::Daemon);
        prop_assert_eq!(role(&stem, &all), Role::Other);
    }
}
