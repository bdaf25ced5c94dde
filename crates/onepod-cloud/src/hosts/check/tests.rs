//! From the output of the probes to rows. The scenarios on a cluster run the probes themselves.

use super::probe::Facts;
use super::*;

fn front_end() -> FrontEnd {
    FrontEnd {
        release: "7.4.0".to_owned(),
        uid: 9869,
        directories: Directories::Packaged,
        hostname: "192.0.2.1".to_owned(),
        ssh: Some(("192.0.2.1".to_owned(), 22)),
        monitor_address: "192.0.2.1".to_owned(),
        monitor_port: 4124,
        logs_messages: true,
        onegate: Some(Uri::from_static("http://192.0.2.1:5030")),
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

/// The rows that are not ok, for a healthy host with one other fact.
fn findings(fact: &str, front_end: &FrontEnd) -> Vec<(Check, Verdict)> {
    let healthy = "uid|0|9869,version|0|installed 7.4.0-1,libvirt|0|,virtualization|0|,ssh-to-front-end|0|,to b|0|,from b|0|,\
                   monitoring-tcp|0|,monitoring-udp|0|,onegate|0|,login-seconds|0|0.99,remotes|0|,migration to b|0|,\
                   migration from b|0|";
    let lines = healthy.split(',').chain([fact]);
    let output: String = lines
        .map(|line| format!("onepod|{line}\n").replace('|', "\t"))
        .collect();
    let facts = Facts::parse(&format!("Welcome!\nwithout a line break{output}"));
    let target = Target::new("a".parse().unwrap(), Driver::Kvm, 0, &[host("b")]);
    let mut rows = verdict::of_probes(Ok(&facts), &target, front_end);
    rows.retain(|(_, verdict)| verdict.result != Outcome::Ok);
    rows
}

#[test]
fn each_fault_fails_one_row_with_its_remedy() {
    assert_eq!(findings("", &front_end()), []);
    for line in include_str!("faults.txt").lines().skip(1) {
        let (fact, expected) = line.split_once(" => ").unwrap();
        let (check, remedy) = expected.split_once(": ").unwrap();
        let mut rows = findings(fact, &front_end());
        rows.retain(|(_, verdict)| verdict.detail != "needs ssh-to-hosts");
        let has_remedy =
            |verdict: &Verdict| verdict.remedy.as_ref().is_some_and(|text| text.contains(remedy));
        assert!(
            matches!(&rows[..], [(found, verdict)] if format!("{found:?}") == check && has_remedy(verdict)),
            "{fact}: {rows:?}"
        );
    }
}

#[test]
fn udp_is_not_ok_without_a_proof_of_arrival() {
    let quiet = FrontEnd {
        logs_messages: false,
        ..front_end()
    };
    let rows = findings("", &quiet);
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
