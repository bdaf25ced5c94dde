//! The image's services.toml, and everything that can be wrong with such a file.

use onepod_settings as settings;

use super::*;

fn parse(text: &str) -> Result<Config, ConfigError> {
    Config::parse(Path::new("services.toml"), text)
}

/// Expects that the error has every part.
fn assert_rejected(text: &str, parts: &[&str]) {
    let error = parse(text).expect_err(text).to_string();
    let missing: Vec<_> = parts.iter().filter(|part| !error.contains(**part)).collect();
    assert!(missing.is_empty(), "{text}\n{missing:?} are missing in {error}");
}

#[test]
fn file_of_the_image_is_valid_and_has_the_roles_of_the_vendor() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../image/services.toml");
    let config = parse(&std::fs::read_to_string(path).unwrap()).unwrap();
    let names = |selected: fn(&Unit) -> bool| {
        let units = config.units.iter().filter(|unit| selected(unit));
        units.map(|unit| &*unit.name).collect::<Vec<&str>>()
    };
    let position = |name: &&str| config.names().iter().position(|other| other == name);
    for later in names(|unit| unit.after.contains(&"credentials".to_owned())) {
        let order = ["ssh-agent", "ssh-add", "oned", "credentials", later];
        assert!(order.is_sorted_by_key(&position), "{later}");
    }
    // As in share/hooks/raft/vip.sh, OneKS, and our own timers.
    let leader = [
        "backup-check",
        "fencing",
        "backup",
        "oneflow",
        "oneform",
        "onegate",
        "onehem",
        "oneks",
        "purge",
        "showback",
        "sync-hosts",
    ];
    assert_eq!(names(|unit| unit.role == Role::Leader), leader);
    assert_eq!(names(|unit| unit.essential), ["oned", "bootstrap"]);
    assert_eq!(names(|unit| unit.presence == Presence::OffByDefault), ["oneks"]);
    assert_eq!(config.oned().unwrap().to_string(), "http://127.0.0.1:2633/RPC2");
    let oned_and_agent = Duration::from_secs(2 + 20);
    assert!(config.stop_timeout >= oned_and_agent);
}

#[test]
fn settings_enable_and_disable_units() {
    let config = parse(
        "[services.a]\ncommand = [\"/bin/a\"]\nreadiness = \"notify\"\n\
         [services.b]\ncommand = [\"/bin/b\"]\nreadiness = \"notify\"\nenabled = false\n",
    )
    .unwrap();
    let presence = |enabled: &str, disabled: &str| {
        let pairs = [
            ("ONEPOD_ENABLE", enabled),
            ("ONEPOD_DISABLE", disabled),
            ("ONEPOD_STOP_TIMEOUT", "7"),
        ];
        let pairs = pairs.into_iter().filter(|(_, value)| !value.is_empty());
        let environment = pairs.map(|(name, value)| (name.into(), value.into()));
        let settings = settings::load_with_services(environment, &config.names()).unwrap();
        let config = config.clone().with_settings(&settings);
        assert_eq!(config.stop_timeout, Duration::from_secs(7));
        [config.units[0].presence, config.units[1].presence]
    };
    assert_eq!(presence("", ""), [Presence::Enabled, Presence::OffByDefault]);
    assert_eq!(presence("b", "a"), [Presence::Disabled, Presence::Enabled]);
    assert_eq!(presence("a", "b"), [Presence::Enabled, Presence::Disabled]);
}

#[test]
fn defaults_depend_on_the_kind() {
    let config = parse(include_str!("tests/defaults.toml")).unwrap();
    let units = config.units.iter();
    let units: Vec<_> = units
        .map(|unit| (&*unit.name, unit.kind, unit.timeout.as_secs(), unit.role))
        .collect();
    assert_eq!(
        units,
        [
            ("a", Kind::Service, 300, Role::Leader),
            ("b", Kind::Service, 7, Role::Any),
            ("c", Kind::Task, 60, Role::Any),
            ("d", Kind::Timer, 600, Role::Any),
            ("e", Kind::Timer, 5, Role::Any),
        ]
    );
    let schedules = config.units.iter().filter_map(|unit| unit.schedule.as_ref());
    let schedules: Vec<String> = schedules.map(Schedule::describe).collect();
    assert_eq!(schedules, ["30 3 * * *", "each minute at :10, :40"]);
}

#[test]
fn reports_every_error_at_once() {
    let errors = [
        r#"services.a.command: "bin/a" must be an absolute path"#,
        "services.a.readiness: exactly one of http,",
        r#"services.a.stop.signal: "SEGV" must be one of TERM,"#,
        "services.a.stop.wait_for_process: must be set together with wait_seconds",
        "services.a.stop: unknown field `x`",
        "services.b: unknown field `afterwards`",
        "services.b: unknown field `builtin`",
        r#"services.c.command: "" must be an absolute path"#,
        "services.c.readiness:",
        r#"services.c.logs: "c.log" must be an absolute path"#,
        "services.c.start_within_seconds:",
        "services.c.role: unknown variant `follower`",
        "services.again.command: is required",
        "timers.twice: another section has a unit of this name",
        "tasks.both.command: exactly one of command and builtin",
        "tasks.neither.command: exactly one of command and builtin",
        "tasks.neither.timeout_seconds:",
        "tasks.misspelt: unknown field `readiness`",
        "timers.never.schedule: exactly one of cron",
        "timers.always.schedule: exactly one of cron",
        "timers.late: unknown field `essential`",
        r#"timers.late.command: "bin/a" must be"#,
        r#"timers.late.only_if_not_empty: "x" must be"#,
        r#"timers.late.schedule: cron: "0 24 * * *" is not valid:"#,
        "timers.Wrong: a name can only have",
        "timers.Wrong.schedule: at_seconds: must be one or more numbers from 0 to 59",
    ];
    assert_rejected(include_str!("tests/invalid.toml"), &errors);
}

#[test]
fn readiness_needs_an_address_that_can_answer() {
    for (readiness, expected) in [
        (
            r#"{ http = "https://127.0.0.1/" }"#,
            "must be a URL that begins with http://",
        ),
        (
            r#"{ trace = "http://" }"#,
            "must be a URL that begins with http://",
        ),
        (r#"{ tcp = "127.0.0.1" }"#, "must be HOST:PORT"),
        (r#"{ file = "x" }"#, "must be an absolute path"),
        (r#"{ connected = "localhost:1" }"#, "services.a.readiness:"),
        ("{ listening = 0 }", "services.a.readiness:"),
        (r#"{ post = "http://127.0.0.1/" }"#, "unknown variant `post`"),
        ("true", "services.a.readiness:"),
    ] {
        let text = format!("[services.a]\ncommand = [\"/bin/a\"]\nreadiness = {readiness}\n");
        assert_rejected(&text, &[expected]);
    }
}

#[test]
fn rejects_unknown_dependencies_and_cycles() {
    let service = |name: &str, dependencies: &str| {
        format!("[services.{name}]\ncommand = [\"/bin/a\"]\nreadiness = \"notify\"\n{dependencies}\n")
    };
    let cycle = service("a", "after = [\"b\"]") + &service("b", "after = [\"a\"]\nwants = [\"c\"]");
    for (text, expected) in [
        (
            service("a", "after = [\"b\"]"),
            "services.a.after: there is no service or task \"b\"",
        ),
        (
            service("a", "after = [\"b\"]")
                + "[timers.b]\ncommand = [\"/b\"]\nschedule = { every_seconds = 1 }",
            "services.a.after: \"b\" is a timer",
        ),
        (service("a", "after = [\"a\"]"), "dependency cycle between a"),
        (
            service("a", "wants = [\"b\"]") + &service("b", "after = [\"a\"]"),
            "dependency cycle between a, b",
        ),
        // Neither a dependency of the cycle nor a dependent is part of it.
        (
            cycle + &service("c", "") + &service("d", "after = [\"a\"]"),
            "  - dependency cycle between a, b",
        ),
    ] {
        let error = parse(&text).unwrap_err().to_string();
        assert!(error.contains(expected), "{expected:?} is missing in {error}");
        assert!(!error.contains("b, c"), "{error}");
        assert!(!error.contains("b, d"), "{error}");
    }
}

#[test]
fn unreadable_file_is_named() {
    let path = Path::new("/nowhere/services.toml");
    let error = Config::load(path, Path::new("/"), &[]).unwrap_err().to_string();
    assert!(error.contains("/nowhere/services.toml"), "{error}");
    assert_rejected("[services", &["services.toml"]);
    assert_rejected("services = {}\nmore = 1", &["more"]);
}
