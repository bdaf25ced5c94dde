//! From the output of the probes to rows. The scenarios on a cluster run the probes themselves.

use hyper::Uri;

use super::probe::Facts;
use super::*;
use crate::directories::Directories;

fn front_end() -> FrontEnd {
    FrontEnd {
        release: "7.4.0".to_owned(),
        uid: 9869,
        directories: Directories::Packaged,
        datastores: "/var/lib/one/datastores".to_owned(),
        hostname: "192.0.2.1".to_owned(),
        ssh: Some(("192.0.2.1".to_owned(), 22)),
        monitor_address: "192.0.2.1".to_owned(),
        monitor_port: 4124,
        logs_messages: true,
        periods: lag::Periods::of(&oned_conf::Document::parse(Vec::new()).unwrap()),
        settings: None,
        onegate: Some(Uri::from_static("http://192.0.2.1:5030")),
        remotes: front_end::Remotes::default(),
        members: [].into(),
        without_data: [].into(),
        other_managers: [].into(),
        run: "f00d".to_owned(),
    }
}

fn host(name: &str) -> Host {
    Host {
        id: 0,
        name: name.to_owned(),
        state: HostState::Monitored,
        cluster: 0,
        driver_name: "kvm".to_owned(),
        cpus: 1,
        memory_kib: 1,
    }
}

/// A line of the probe's output.
#[derive(serde::Deserialize)]
struct Fact {
    name: String,
    code: u8,
    text: String,
}

/// The rows that are not ok, for a host that is healthy except for `fault`.
fn findings(fault: Option<Fact>, front_end: &FrontEnd) -> Vec<(Check, Verdict)> {
    let healthy = [
        ("uid", "9869"),
        ("version", "installed 7.4.0-1"),
        ("libvirt", ""),
        ("virtualization", ""),
        ("ssh-to-front-end", ""),
        ("to b", ""),
        ("from b", ""),
        ("monitoring-tcp", ""),
        ("monitoring-udp", ""),
        ("onegate", ""),
        ("login-seconds", "0.99"),
        ("logged-in", "1799000000.5"),
        ("clock", "1799000060"),
        ("remotes", ""),
        ("migration to b", ""),
        ("migration from b", ""),
    ];
    let line = |name: &str, code: u8, text: &str| format!("onepod\t{name}\t{code}\t{text}\n");
    let mut output = healthy.map(|(name, text)| line(name, 0, text)).concat();
    output.extend(fault.map(|fact| line(&fact.name, fact.code, &fact.text)));
    let facts = Facts::parse(&format!("Welcome!\nwithout a line break{output}"));
    let target = Target::new("a".parse().unwrap(), Driver::Kvm, 0, &[host("b")]);
    let mut rows = verdict::of_probes(Ok(&facts), &target, front_end);
    rows.retain(|(_, verdict)| verdict.result != Outcome::Ok);
    rows
}

#[test]
fn each_fault_fails_one_row_with_its_remedy() {
    #[derive(serde::Deserialize)]
    struct Case {
        fact: Fact,
        check: String,
        remedy: String,
    }
    assert_eq!(findings(None, &front_end()), []);
    cases::check(include_str!("faults.yaml"), |case: Case| {
        let mut rows = findings(Some(case.fact), &front_end());
        rows.retain(|(_, verdict)| verdict.detail != "needs ssh-to-hosts");
        assert_eq!(rows.len(), 1, "{rows:?}");
        let (check, verdict) = &rows[0];
        assert_eq!(check.name(), case.check);
        let remedy = verdict.remedy.as_ref().unwrap();
        assert!(remedy.contains(&case.remedy), "{remedy}");
    });
}

#[test]
fn only_a_silent_host_may_lack_power() {
    for (reason, advice) in [
        ("No route to host", "power the host on"),
        ("Connection timed out", "power the host on"),
        ("Connection refused", "start sshd"),
    ] {
        let error = format!("ssh: connect to host a port 22: {reason}");
        let remedy = verdict::login(Some(&error), "a").remedy.unwrap();
        assert!(remedy.starts_with(advice), "{reason}: {remedy}");
    }
}

#[test]
fn udp_is_not_ok_without_a_proof_of_arrival() {
    let quiet = FrontEnd {
        logs_messages: false,
        ..front_end()
    };
    let rows = findings(None, &quiet);
    assert!(
        matches!(&rows[..], [(Check::MonitoringUdp, verdict)] if verdict.result == Outcome::Skipped),
        "{rows:?}"
    );
}

#[test]
fn peers_are_the_next_monitored_hosts_of_the_cluster() {
    let mut hosts = [
        "a",
        "b",
        "c",
        "own",
        "down",
        "elsewhere",
        "containers",
        "$(id)",
        "d",
    ]
    .map(host);
    hosts[4].state = HostState::Error;
    hosts[5].cluster = 100;
    hosts[6].driver_name = "lxc".to_owned();
    let target = Target::new("OWN".parse().unwrap(), Driver::Kvm, 0, &hosts);
    assert_eq!(
        target.peers,
        ["d", "a", "b"].map(|name| name.parse::<HostName>().unwrap())
    );
}
