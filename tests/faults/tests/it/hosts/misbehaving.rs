//! Hosts and BMCs that answer badly. The pod's own sshd stands in for each host, through a pipe.

use super::*;

const SERVE: &str = "#!/bin/sh\nexec /usr/sbin/sshd -i -f /run/onepod/sshd_config -o \"ForceCommand=/usr/local/bin/odd-shell $1\"\n";

const SHELL: &str = r#"#!/bin/sh
case $1 in
  odd-hangs-*) exec sleep infinity ;;
  odd-floods) exec yes 'a line of a login script' ;;
  odd-complains) printf '\033[2J<script>$(id)\n' >&2; exit 1 ;;
  odd-greets) case $SSH_ORIGINAL_COMMAND in *rsync*) ;; *) printf Welcome ;; esac ;;
esac
eval "$SSH_ORIGINAL_COMMAND"
"#;

fn add_host(bed: &TestBed, name: &str, attributes: &str) -> Result<()> {
    let id = bed
        .call(
            "one.host.allocate",
            &[Text(name), Text("none"), Text("kvm"), Int(-1)],
        )?
        .parse()?;
    bed.call("one.host.update", &[Int(id), Text(attributes), Int(1)])?;
    // A new host would be left to monitord at first.
    bed.call("one.host.status", &[Int(id), Int(1)]).map(drop)
}

#[fault]
fn no_host_waits_for_another(bed: &mut TestBed) -> Result<()> {
    bed.image.write("usr/local/bin/odd", SERVE, 0o755)?;
    bed.image.write("usr/local/bin/odd-shell", SHELL, 0o755)?;
    bed.image.write(
        "etc/ssh/ssh_config.d/00-odd.conf",
        "Host odd-*\n ProxyCommand /usr/local/bin/odd %h\n",
        0o644,
    )?;
    let front_end = bed.start_services()?;
    let hanging = (0..10).map(|number| format!("hangs-{number}"));
    for name in hanging.chain(["complains", "floods", "greets"].map(String::from)) {
        add_host(bed, &format!("odd-{name}"), "SKIP_CHECKS=\"version, libvirt\"")?;
    }
    wait("the drivers of the last host", || {
        front_end.run(&["test", "-d", "/var/tmp/one"])
    })?;
    ensure!(
        !front_end.output().contains("no complete answer"),
        "it has waited for a host that hangs"
    );
    wait("the verdicts", || {
        let problems = view(&front_end)?["problems"].to_string();
        ensure!(!problems.contains("\"host\":12"), "{problems}");
        expect(&problems, &["longer than 4 MiB", "[2J<script>$(id)"])
    })?;
    ensure!(!front_end.output().contains("\u{1b}[2J") && !front_end.get("/")?.body.contains("<script>$"));
    expect(
        &front_end.get("/metrics")?.body,
        &[r#"onepod_host_check_problem{one_host_id="10",check="ssh",result="failed"} 1"#],
    )
}

/// No simulated BMC lists a cipher suite that it refuses, so a script stands in for ipmitool.
#[fault]
fn a_refused_cipher_suite_is_replaced_or_named(bed: &mut TestBed) -> Result<()> {
    const IPMITOOL: &str = r#"#!/bin/sh
case "$IPMITOOL_PASSWORD $*" in "bmc-password "*"-H old "*"-C 3 "*) exec echo Chassis Power is off ;; esac
printf '%s\n' 'no matching cipher suite' 'Unable to establish a session' >&2; exit 1"#;
    bed.image.write("usr/bin/ipmitool", IPMITOOL, 0o755)?;
    support::fencing::enable(bed, 60)?;
    let front_end = bed.start_services()?;
    for (number, bmc) in (2..).zip(["old", "broken", "twin", "twin"]) {
        add_host(bed, &format!("127.0.0.{number}"), &format!("FENCE_IP={bmc}"))?;
    }
    front_end
        .exec(&[], &["/usr/share/onepod/hooks/check_fencing.rb"])?
        .expect_exit(
            1,
            &[
                "127.0.0.2: power is off",
                "broken fails: no matching cipher suite; Unable",
                "127.0.0.4: 127.0.0.5 has the same",
            ],
        )
}
