//! Runs `scan.rb` on folders that `qemu-img` has filled as the drivers do.

use std::fs;
use std::process::Command;

use tempfile::TempDir;

use super::*;
use crate::disks;
use crate::record::Record;
use crate::vm::Vm;

/// Runs in the folder of VM 7. `chain N` is a qcow2 disk, and `snap A B` puts the file B on top of the file A. `copy` keeps
/// whole seconds, as tar does.
const PRELUDE: &str = r#"
image() { qemu-img create -q -f qcow2 "$@"; }
chain() { mkdir disk.$1.snap; image disk.$1.snap/0 64M; ln -s disk.$1.snap/0 disk.$1; }
snap() { image -F qcow2 -b $1 disk.0.snap/$2; ln -sf disk.0.snap/$2 disk.0; }
copy() { cp $1 $2; touch -d @$(stat -c %Y $1) $2; }
drive() { echo "<disk><driver type='qcow2'/><source file='$PWD/disk.$1'/><target dev='$2'/></disk>"; }
run() {
  echo "<domain type='kvm'><name>one-7</name><devices>$(drive 0 vda)$1</devices></domain> $2" >../../domain
  echo 'one-7' >../../names
}
printf '#!/bin/sh\ncase "$*" in *dumpxml*) cat domain ;; *) cat names ;; esac\n' >virsh
chmod +x virsh; touch names; mkdir -p 0/7 1; cd 0/7
echo '<VM><ID>7</ID></VM>' >vm.xml
"#;

#[expect(clippy::disallowed_methods, reason = "a test has no reaper")]
fn shell(location: &TempDir, script: &str) -> String {
    let output = Command::new("sh")
        .args(["-ec", script])
        .current_dir(location)
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "{script}: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8(output.stdout).unwrap()
}

fn prepare(script: &str) -> TempDir {
    let location = tempfile::tempdir().unwrap();
    shell(&location, &format!("{PRELUDE}{script}"));
    location
}

fn ask(location: &TempDir, host: &str, request: Request<'_>) -> Answer {
    let request = Request {
        max_document_bytes: MAX_DOCUMENT_BYTES,
        image_datastores: &[1],
        ..request
    };
    fs::write(location.path().join("script"), request.script().unwrap()).unwrap();
    let output = shell(
        location,
        r#"echo Welcome; cat script | PATH="$PWD:$PATH" ruby --disable-gems - "$PWD/""#,
    );
    let mut answer = Answer::new(Whereabouts::Host(host.to_owned()), &[]);
    assert!(output.lines().any(|line| answer.add(line)), "{output}");
    answer
}

fn local(script: &str) -> Answer {
    ask(
        &prepare(script),
        "a",
        Request {
            local_datastores: &[0],
            images: &[(3, "1/a".to_owned())],
            has_domains: true,
            ..Request::default()
        },
    )
}

#[derive(serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    host: String,
    /// Further elements of the database's only disk, which override the usual ones.
    #[serde(default)]
    disk: String,
    #[serde(default)]
    vm: String,
    changes: Vec<String>,
}

#[test]
fn each_change_of_a_file_is_named() {
    cases::check(include_str!("files.yaml"), |case: Case| {
        let Case { disk, vm, .. } = &case;
        let vm = Vm::parse(&format!(
            "<VM><ID>7</ID><STIME>5</STIME><TEMPLATE><DISK>{disk}<DISK_ID>0</DISK_ID><TARGET>vda</TARGET><TM_MAD>shared</TM_MAD>\
             <DRIVER>qcow2</DRIVER><SIZE>64</SIZE></DISK></TEMPLATE>{vm}</VM>"
        )).unwrap();
        let answer = local(&case.host);
        assert!(
            answer.remarks.is_empty() && answer.guests.len() == 1,
            "{answer:?}"
        );
        let record = Record {
            since: 9_999_999_999,
            written_images: answer.images[0]
                .stamp
                .map(|stamp| (3, stamp))
                .into_iter()
                .collect(),
            ..Record::default()
        };
        let changes = disks::changes(&vm, &answer.guests[0], &record);
        assert_eq!(
            changes.iter().map(ToString::to_string).collect::<Vec<_>>(),
            case.changes
        );
    });
}

/// `qemu-io` opens a file as a guest's QEMU does, and keeps it open until its input ends.
#[test]
fn a_disk_is_open_while_qemu_may_write_to_it() {
    let location = prepare("chain 0; chain 1; chain 2");
    let request = Request {
        max_document_bytes: MAX_DOCUMENT_BYTES,
        local_datastores: &[0],
        ..Request::default()
    };
    fs::write(location.path().join("script"), request.script().unwrap()).unwrap();
    let output = shell(
        &location,
        r#"hold() { mkfifo in$1 out$1; qemu-io $2 0/7/disk.$1 <in$1 >out$1 & }
        hold 0; hold 1 -r
        exec 3>in0 4<out0 5>in1 6<out1
        echo length >&3; read -r answer <&4; echo length >&5; read -r answer <&6
        cat script | ruby --disable-gems - "$PWD""#,
    );
    let mut answer = Answer::default();
    assert!(output.lines().any(|line| answer.add(line)), "{output}");
    let files = &answer.guests[0].folder.as_ref().unwrap().files;
    let open: Vec<bool> = files.iter().map(|file| file.is_open).collect();
    assert_eq!(open, [true, false, false]);
}

#[test]
fn a_bad_document_is_named_and_its_id_still_counts() {
    for (script, words) in [
        ("rm vm.xml", "missing"),
        ("rm vm.xml; mkfifo vm.xml", "missing"),
        ("echo '<VM><ID>7' >vm.xml", "cannot be read"),
        ("echo '<VM><ID>8</ID></VM>' >vm.xml", "that of VM 8"),
        ("truncate -s 2M vm.xml", "larger than"),
    ] {
        let answer = local(&format!("touch disk.0; mkdir ../99999999; {script}"));
        assert!(
            answer.remarks[0].starts_with("0/7/vm.xml") && answer.remarks[0].contains(words),
            "{answer:?}"
        );
        assert_eq!((answer.guests.len(), answer.highest_ids["vm_pool"]), (1, 7));
    }
}

#[test]
fn a_domain_says_what_was_attached_and_detached_after_the_boot() {
    let answer = local(
        r#"nic() { echo "<NIC><MAC>02:00:00:00:00:0$1</MAC><IP>192.0.2.$1</IP></NIC>"; }
        interface() { echo "<interface><mac address='02:00:00:00:00:0$1'/></interface>"; }
        echo "<VM><ID>7</ID><TEMPLATE>$(nic 1; nic 3)</TEMPLATE></VM>" >vm.xml
        chain 0; touch ../../1/detached; ln -s ../../1/detached disk.2
        run "$(interface 1; interface 2)"; echo instance-1 >>../../names"#,
    );
    let [guest] = &answer.guests[..] else {
        panic!("{answer:?}")
    };
    assert!(guest.is_running && guest.disks.len() == 1, "{guest:?}");
    assert_eq!(
        guest.nics.iter().map(ToString::to_string).collect::<Vec<_>>(),
        ["02:00:00:00:00:02", "192.0.2.1"]
    );
    assert_eq!(answer.remarks, ["the domain \"instance-1\" is not OpenNebula's"]);
}

#[test]
fn each_shared_folder_is_reported_once() {
    let location = prepare(
        "chain 0; run; mkdir ../8 ../9; touch ../9/disk.0
        echo '<VM><ID>8</ID><STATE>3</STATE><HISTORY_RECORDS><HISTORY><HOSTNAME>b</HOSTNAME></HISTORY></HISTORY_RECORDS></VM>' >../8/vm.xml",
    );
    let mut answers = ["a", "b", "c"].map(|host| {
        ask(
            &location,
            host,
            Request {
                has_domains: host == "a",
                ..Request::default()
            },
        )
    });
    let ids = |answers: &[Answer; 3]| {
        answers
            .each_ref()
            .map(|answer| answer.guests.iter().map(|guest| guest.id).collect::<Vec<_>>())
    };
    assert_eq!(ids(&answers), [vec![7], vec![], vec![]]);
    assert_eq!(answers[2].highest_ids["vm_pool"], 9);
    assert_eq!(answers[0].directories, answers[2].directories);
    assert_ne!(
        answers[0].directories,
        ask(&prepare(""), "d", Request::default()).directories
    );

    let folders = ask(
        &location,
        "c",
        Request {
            only_datastore: Some(0),
            skipped: &[1, 9, 12],
            ..Request::default()
        },
    );
    folders.distribute(answers.iter_mut().collect());
    assert_eq!(ids(&answers), [vec![7], vec![8], vec![]]);
}
