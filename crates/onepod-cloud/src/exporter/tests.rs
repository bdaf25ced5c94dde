use axum::Router;
use one_xmlrpc::Credentials;
use onepod_settings::VmLabel;
use tokio::net::TcpListener;

use super::*;

/// Reads a pool from a server that always answers with this document.
async fn read_from<M: PoolMetrics>(document: &str, metrics: M) -> M {
    let document = document.replace('&', "&amp;").replace('<', "&lt;");
    let answer = format!(
        "<methodResponse><params><param><value><array><data><value><boolean>1</boolean></value>\
         <value><string>{document}</string></value></data></array></value></param></params></methodResponse>"
    );
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let oned = format!("http://{}/RPC2", listener.local_addr().unwrap());
    let serving =
        tokio::spawn(async { axum::serve(listener, Router::new().fallback(|| async { answer })).await });
    let credentials = Credentials::new("oneadmin", "secret").unwrap();
    let read = read(&Client::new(oned.parse().unwrap(), credentials), metrics).await;
    serving.abort();
    read.unwrap()
}

fn text(gauges: &[Gauge]) -> String {
    gauges.iter().map(Gauge::text).collect()
}

#[tokio::test]
async fn has_the_names_and_labels_of_the_vendors_exporter() {
    let hosts = "<HOST_POOL><HOST><ID>3</ID><STATE>2</STATE><HOST_SHARE><MEM_USAGE>1</MEM_USAGE><TOTAL_MEM>4</TOTAL_MEM>\
                 <MAX_MEM>0</MAX_MEM><CPU_USAGE>30</CPU_USAGE><TOTAL_CPU>800</TOTAL_CPU><MAX_CPU>x</MAX_CPU></HOST_SHARE>\
                 <VMS><ID>1</ID><ID>2</ID></VMS></HOST></HOST_POOL>";
    let vms = "<VM_POOL><VM><ID>7</ID><NAME>a\"b</NAME><STATE>3</STATE><LCM_STATE>36</LCM_STATE><TEMPLATE><CPU>0.5</CPU>\
               <MEMORY>64</MEMORY><VCPU></VCPU><DISK><DISK_ID>0</DISK_ID><SIZE>10</SIZE></DISK><DISK><DISK_ID>1</DISK_ID></DISK>\
               <NIC><IP>192.0.2.1</IP></NIC></TEMPLATE><HISTORY_RECORDS><HISTORY><HID>3</HID></HISTORY></HISTORY_RECORDS></VM>\
               <VM><ID>8</ID><STATE>1</STATE><LCM_STATE>0</LCM_STATE><TEMPLATE/></VM></VM_POOL>";
    let datastores = "<DATASTORE_POOL><DATASTORE><ID>1</ID><NAME>a\"b\\\n</NAME><TYPE>0</TYPE><TOTAL_MB>3</TOTAL_MB><FREE_MB>2</FREE_MB>\
                      <USED_MB>1</USED_MB><IMAGES><ID>5</ID></IMAGES></DATASTORE></DATASTORE_POOL>";
    let networks = "<VNET_POOL><VNET><ID>2</ID><NAME>n</NAME><AR_POOL><AR><AR_ID>0</AR_ID><SIZE>8</SIZE><USED_LEASES>2</USED_LEASES></AR>\
                    <AR><AR_ID>1</AR_ID><SIZE>4</SIZE><ALLOCATED> 0 1 2 3</ALLOCATED></AR><AR><AR_ID>2</AR_ID><SIZE>0</SIZE></AR></AR_POOL>\
                    </VNET></VNET_POOL>";
    let (vms, _) = read_from(vms, VirtualMachines::new(&[], None)).await.end();
    insta::assert_snapshot!(
        [
            text(&read_from(hosts, Hosts::default()).await.end()),
            text(&vms),
            text(&read_from(datastores, Datastores::default()).await.end()),
            text(&read_from(networks, Networks::default()).await.end()),
        ]
        .concat()
    );
}

#[tokio::test]
async fn machines_have_chosen_labels_and_their_last_backup() {
    let vm = |id, error| {
        format!(
            "<VM><ID>{id}</ID><UNAME>u</UNAME><NAME><![CDATA[{id} \"a\"\n\\]]></NAME><USER_TEMPLATE><ERROR>{error}</ERROR>\
             </USER_TEMPLATE></VM>"
        )
    };
    // The machines: never, failed after a success, succeeded after a failure, another error, failed in a job.
    let vms = [
        vm(1, ""),
        vm(2, "Wed Dec 23 04:05:06 2026: BACKUP: no space"),
        vm(3, "Wed Dec  2 04:05:06 2026: BACKUP: no space"),
        vm(4, "Wed Dec 23 04:05:06 2026: DEPLOY: no memory"),
        vm(5, ""),
    ];
    let vms = format!("<VM_POOL>{}</VM_POOL>", vms.concat());
    let labels = [VmLabel::Name, VmLabel::User, VmLabel::Host];
    let (vms, backups) = read_from(
        &vms,
        VirtualMachines::new(&labels, Some(Backups::new(TimeZone::UTC))),
    )
    .await
    .end();
    let info = r#"onepod_vm_info{one_vm_id="2",name="2 \"a\"\n\\",user="u",host=""} 1"#;
    assert!(text(&vms).contains(info), "{}", text(&vms));
    let image = |vm, kind, times: &str| {
        format!(
            "<IMAGE><ID>{vm}</ID><TYPE>{kind}</TYPE><REGTIME>1796000000</REGTIME><VMS><ID>{vm}</ID></VMS>\
             <BACKUP_INCREMENTS>{times}</BACKUP_INCREMENTS></IMAGE>"
        )
    };
    let images = [
        image(2, 6, ""),
        image(3, 6, "<INCREMENT><DATE>1797000000</DATE></INCREMENT>"),
        image(4, 6, ""),
        image(5, 6, ""),
        image(1, 0, ""),
        image(99, 6, ""),
    ];
    let backups = read_from(
        &format!("<IMAGE_POOL>{}</IMAGE_POOL>", images.concat()),
        backups.unwrap(),
    )
    .await;
    let jobs = "<BACKUPJOB_POOL><BACKUPJOB><ID>0</ID><LAST_BACKUP_TIME>1796500000</LAST_BACKUP_TIME>\
                <ERROR_VMS><ID>5</ID></ERROR_VMS></BACKUPJOB></BACKUPJOB_POOL>";
    let Jobs(backups) = read_from(jobs, Jobs(backups)).await;
    insta::assert_snapshot!(text(&backups.end()));
}

#[test]
fn an_unreadable_pool_keeps_its_values_for_one_interval() {
    let mut pool = Reading::new("hosts", Duration::from_mins(1));
    let metric = |value| {
        Ok(vec![Gauge::single(
            "opennebula_vm_total",
            "Number of VMs",
            "",
            value,
        )])
    };
    pool.update(metric(1.0));
    for (age, number) in [(60, 1), (120, 0)] {
        pool.read_at = Some(Timestamp::now() - Duration::from_secs(age));
        pool.update(Err("refused".into()));
        assert_eq!((pool.text.len(), pool.is_current), (number, false));
    }
    pool.update(metric(2.0));
    assert!(pool.text.concat().ends_with(b"\nopennebula_vm_total 2\n"));
    assert!(pool.is_current);
}
