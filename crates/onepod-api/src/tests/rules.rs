//! What each rule lets through.

use onepod_os::token::is_generated_by_oned;

use super::*;

const PASSES: Option<i64> = None;
const FORBIDDEN: Option<i64> = Some(code::AUTHORIZATION);
const INVALID: Option<i64> = Some(code::INVALID);
const UNAUTHENTICATED: Option<i64> = Some(code::AUTHENTICATION);

/// Makes each call, and checks that it either reaches oned or is refused with this code.
async fn expect(bed: &Bed, cases: &[(&str, &str, &[Value], Option<i64>)]) {
    for (session, method, parameters, expected) in cases {
        let refusal = match bed.call(method, session, parameters).await {
            Answer::Refused { code, message } => {
                assert!(message.starts_with(&format!("[{method}] ")), "{message}");
                Some(code)
            }
            _ => None,
        };
        let has_arrived = !bed.received(method).is_empty();
        assert_eq!(
            (refusal, has_arrived),
            (*expected, expected.is_none()),
            "{session} {method} {parameters:?}"
        );
    }
}

#[tokio::test]
async fn only_an_administrator_reads_keys_and_passwords() {
    let bed = Bed::start().await;
    for method in [
        "one.system.config",
        "one.datastore.info",
        "one.datastorepool.info",
    ] {
        for (session, has_key) in [(TENANT, false), (ONEADMIN, true)] {
            let answer = format!("{:?}", bed.call(method, session, &[]).await);
            assert_eq!(
                (answer.contains("the key"), answer.contains("***")),
                (has_key, !has_key),
                "{answer}"
            );
        }
    }
    let update = |template| [Value::Int(0), text(template)];
    let cases: &[(_, _, &[_], _)] = &[
        (
            TENANT,
            "one.datastore.update",
            &update("RESTIC_PASSWORD=\"***\""),
            INVALID,
        ),
        (
            TENANT,
            "one.datastore.update",
            &update("DESCRIPTION=\"***\""),
            PASSES,
        ),
    ];
    expect(&bed, cases).await;
}

#[tokio::test]
async fn a_tenant_changes_accounts_only_within_its_rights() {
    let new_user = |driver| [text("bob"), text("<password>"), text(driver)];
    let token = |token| [text("ada"), text(token), Value::Int(60), Value::Int(-1)];
    let cases: &[(_, _, &[_], _)] = &[
        (TENANT, "one.user.allocate", &new_user("core"), PASSES),
        (TENANT, "one.user.allocate", &new_user("server_x509"), FORBIDDEN),
        (ONEADMIN, "one.user.allocate", &new_user("server_x509"), PASSES),
        (
            TENANT,
            "one.user.chauth",
            &[Value::Int(6), text("server_cipher"), text("")],
            FORBIDDEN,
        ),
        (TENANT, "one.user.passwd", &[Value::Int(5), text("new")], PASSES),
        (
            TENANT,
            "one.user.passwd",
            &[Value::Int(9), text("new")],
            FORBIDDEN,
        ),
        (TENANT, "one.user.login", &token("my-own"), PASSES),
        (TENANT, "one.user.login", &token("<a/>"), INVALID),
    ];
    expect(&Bed::start().await, cases).await;
}

#[tokio::test]
async fn an_outdated_password_of_oneadmin_is_not_blamed_on_the_caller() {
    let bed =
        Bed::start_with(|config| std::fs::write(config.paths.one_auth(), "oneadmin:outdated").unwrap()).await;
    let change = call("one.user.passwd", TENANT, &[Value::Int(5), text("new")]);
    assert!(bed.post("", change.to_xml().as_bytes()).await.0.contains(" 503 "));
}

#[tokio::test]
async fn only_a_server_lends_a_group() {
    let cases: &[(_, _, &[_], _)] = &[
        ("serveradmin:ada:100:token", "one.vm.info", &[], PASSES),
        ("serveradmin:ada:101:token", "one.vm.info", &[], PASSES),
        ("serveradmin:ada:101:secret", "one.vm.info", &[], UNAUTHENTICATED),
        (
            "serveradmin:ada: +101:secret",
            "one.vm.info",
            &[],
            UNAUTHENTICATED,
        ),
    ];
    expect(&Bed::start().await, cases).await;
}

#[tokio::test]
async fn new_secrets_are_not_those_of_oned() {
    let bed = Bed::start().await;
    let login = |validity| [text("ada"), text(""), Value::Int(validity), Value::Int(-1)];
    bed.call("one.user.login", TENANT, &login(-1)).await;
    bed.call("one.user.login", TENANT, &login(0)).await;
    let received = bed.received("one.user.login");
    assert!(
        matches!(&received[0][2], Value::Text(token) if token.len() == 64 && !is_generated_by_oned(token))
    );
    assert_eq!(received[1][2], text(""), "an empty token revokes all");

    bed.call(
        "one.user.allocate",
        TENANT,
        &[text("bob"), text("password"), text("")],
    )
    .await;
    let update = bed.received("one.user.update").remove(0);
    assert_eq!(update[..2], [text(ONEADMIN), Value::Int(42)]);
    assert!(matches!(&update[2], Value::Text(template) if template.starts_with("TOKEN_PASSWORD=")));
}

#[tokio::test]
async fn a_backup_job_gets_only_machines_that_the_caller_manages() {
    let update = |template| [Value::Int(0), text(template), Value::Int(1)];
    let cases: &[(_, _, &[_], _)] = &[
        (
            TENANT,
            "one.backupjob.allocate",
            &[text("NAME=a\nBACKUP_VMS=\"7\"")],
            PASSES,
        ),
        (
            TENANT,
            "one.backupjob.allocate",
            &[text("backup_vms=\"7, 8\"")],
            FORBIDDEN,
        ),
        (
            TENANT,
            "one.backupjob.allocate",
            &[text("<T><BACKUP_VMS>8</BACKUP_VMS></T>")],
            FORBIDDEN,
        ),
        (
            TENANT,
            "one.backupjob.allocate",
            &[text("BACKUP_VMS=7 BACKUP_VMS=8")],
            FORBIDDEN,
        ),
        (
            TENANT,
            "one.backupjob.allocate",
            &[text("BACKUP_VMS=\"8 and 7\"")],
            INVALID,
        ),
        (
            ONEADMIN,
            "one.backupjob.allocate",
            &[text("BACKUP_VMS=8")],
            PASSES,
        ),
        (
            TENANT,
            "one.backupjob.update",
            &update("BACKUP_VMS=\"3,7\""),
            PASSES,
        ),
        (
            TENANT,
            "one.backupjob.update",
            &update("BACKUP_VMS=\"3,8\""),
            FORBIDDEN,
        ),
    ];
    expect(&Bed::start().await, cases).await;
}

#[tokio::test]
async fn a_rule_ends_with_the_release_that_needs_none() {
    for (release, expected) in [
        ("7.2.0\n", FORBIDDEN),
        ("7.4.0\n", PASSES),
        ("unknown", FORBIDDEN),
    ] {
        let bed = Bed::start_with(|config| config.release = Release::parse(release)).await;
        expect(&bed, &[(TENANT, "one.vm.exec", &[Value::Int(8)], expected)]).await;
    }
}

#[tokio::test]
async fn oned_gets_only_what_it_can_process() {
    let search = |terms| {
        [-2, -1, -1, -1]
            .map(Value::Int)
            .into_iter()
            .chain([text(terms)])
            .collect::<Vec<_>>()
    };
    let with = |template| [Value::Int(0), text(template)];
    let cases: &[(_, _, &[_], _)] = &[
        (TENANT, "one.vmpool.infoextended", &search("VM.NAME=a&b&"), PASSES),
        (TENANT, "one.vmpool.infoextended", &search("a&== b"), INVALID),
        (
            "ada:wrong",
            "one.vmpool.infoextended",
            &search("a&== b"),
            UNAUTHENTICATED,
        ),
        (
            TENANT,
            "one.vn.update_ar",
            &with("AR=[AR_ID=0, DNS=a, SIZE=9]"),
            PASSES,
        ),
        (TENANT, "one.vn.update_ar", &with("AR=[AR_ID=1, DNS=b]"), PASSES),
        (TENANT, "one.vn.update_ar", &with("AR=[AR_ID=0, DNS=b]"), INVALID),
        (
            ONEADMIN,
            "one.vn.update_ar",
            &with("<T><AR><AR_ID>0</AR_ID></AR></T>"),
            INVALID,
        ),
        (
            TENANT,
            "one.vm.update",
            &with("<T><A><![CDATA[<b:c>]]></A></T>"),
            PASSES,
        ),
        (
            TENANT,
            "one.vm.update",
            &with("<T><A><B:C>1</B:C></A></T>"),
            INVALID,
        ),
        (TENANT, "one.vm.update", &with("<T><A>]]&gt;</A></T>"), INVALID),
        (
            TENANT,
            "one.vn.release",
            &with("<T><LEASES><IP><![CDATA[a]]></IP></LEASES></T>"),
            PASSES,
        ),
        (TENANT, "one.vm.update", &with("<T><A>"), INVALID),
        (
            TENANT,
            "one.vm.snapshotcreate",
            &with("<before> the upgrade"),
            PASSES,
        ),
        (TENANT, "one.vm.snapshotcreate", &with("]]>"), INVALID),
        (
            ONEADMIN,
            "one.system.sql",
            &[text("SELECT '<![CDATA[]]>'")],
            PASSES,
        ),
    ];
    expect(&Bed::start().await, cases).await;
}

#[tokio::test]
async fn no_import_stays_announced_after_its_call_or_a_kill() {
    let mut folder = None;
    let bed = Bed::start_with(|config| {
        let imports = folder.insert(config.paths.administrators_imports());
        std::fs::create_dir_all(&imports).unwrap();
        std::fs::write(imports.join("left"), "PATH = http://mirror/a").unwrap();
    })
    .await;
    let answer = bed
        .call("one.image.allocate", ONEADMIN, &[text("PATH = http://mirror/b")])
        .await;
    assert_eq!(answer, Answer::Done(Value::Int(42)));
    assert_eq!(std::fs::read_dir(folder.unwrap()).unwrap().count(), 0);
}

#[tokio::test]
async fn no_termination_discards_the_changes_of_a_persistent_image() {
    let [running, never_booted, not_saved, not_persistent, shared] = [3, 36, 40, 140, 240];
    let bed = Bed::start().await;
    for (action, vm, expected) in [
        ("terminate", not_saved, Some(code::ACTION)),
        ("terminate-hard", not_saved, Some(code::ACTION)),
        ("terminate", running, PASSES),
        ("terminate", never_booted, PASSES),
        ("terminate", not_persistent, PASSES),
        ("terminate", shared, PASSES),
        ("undeploy", running, PASSES),
    ] {
        let parameters = [text(action), Value::Int(vm)];
        expect(&bed, &[(TENANT, "one.vm.action", &parameters, expected)]).await;
    }
}
