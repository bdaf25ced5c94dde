//! Large clouds, and pages of their pools.

use crate::front_end::{FrontEnd, PASSWORD};

/// The texts of all elements of this name.
fn texts<'a>(xml: &'a str, name: &str) -> Vec<&'a str> {
    let open = format!("&lt;{name}&gt;");
    let close = format!("&lt;/{name}&gt;");
    let elements = xml.split(&open).skip(1);
    elements.map(|rest| rest.split(&close).next().unwrap()).collect()
}

#[test]
fn hosts_have_the_virtual_machines_that_name_them() {
    let front = FrontEnd::with_dummy_drivers();
    let _oned = front.up();
    let call = |method: &str, parameters: &[&str]| {
        let answer = front.call(method, &format!("oneadmin:{PASSWORD}"), parameters);
        assert!(answer.contains("<boolean>1</boolean>"), "{method}: {answer}");
        answer
    };
    let output = front.ok("populate --hosts 20 --vms 250 --datastores 10 --networks 3");
    assert_eq!(
        output,
        "added 20 hosts, 250 virtual machines, 10 datastores and 3 networks\n"
    );
    front.ok("populate --hosts 1 --vms 2");

    let page = |start: i64, count: i64| {
        let [start, end] = [start, -count].map(|number| format!("<i4>{number}</i4>"));
        call("one.vmpool.info", &["<i4>-2</i4>", &start, &end, "<i4>-1</i4>"])
    };
    let first = |page: &str| texts(page, "VM").first().map(|vm| texts(vm, "ID")[0].to_owned());
    assert_eq!(first(&page(0, 100)).unwrap(), "251");
    assert_eq!(first(&page(100, 100)).unwrap(), "151");
    assert_eq!(texts(&page(200, 100), "VM").len(), 52);
    assert_eq!(first(&page(300, 100)), None);
    let held = call(
        "one.vmpool.info",
        &["<i4>-2</i4>", "<i4>100</i4>", "<i4>249</i4>", "<i4>2</i4>"],
    );
    assert_eq!(
        (texts(&held, "VM").len(), first(&held).unwrap()),
        (2, "217".to_owned())
    );

    let all = page(0, 1000);
    let hosts = call("one.hostpool.info", &[]);
    for host in texts(&hosts, "HOST") {
        let id = texts(host, "ID")[0];
        let placed = texts(&all, "VM").into_iter().filter(|vm| {
            let is_released = ["4", "9"].contains(&texts(vm, "STATE")[0]);
            texts(vm, "HID").first() == Some(&id) && !is_released
        });
        let memory: i64 = placed
            .clone()
            .map(|vm| texts(vm, "MEMORY")[0].parse::<i64>().unwrap() * 1024)
            .sum();
        let vms = texts(texts(host, "VMS")[0], "ID").len();
        assert_eq!(
            (placed.count(), memory.to_string().as_str()),
            (vms, texts(host, "MEM_USAGE")[0])
        );
    }
    let images = call(
        "one.imagepool.info",
        &["<i4>-2</i4>", "<i4>-1</i4>", "<i4>-1</i4>"],
    );
    let backups = texts(&images, "IMAGE")
        .into_iter()
        .filter(|image| texts(image, "TYPE")[0] == "6");
    let on_hosts = texts(&all, "HID").len();
    assert_eq!(backups.count(), on_hosts);
    let networks = call("one.vnpool.info", &["<i4>-2</i4>", "<i4>0</i4>", "<i4>-2</i4>"]);
    assert_eq!(texts(&networks, "VNET").len(), 2);
}

#[test]
fn virtual_machines_need_hosts() {
    let (code, output) = FrontEnd::new().run("populate --vms 5");
    assert!(code == 1, "{output}");
    assert!(output.contains("--vms requires --hosts"), "{output}");
}
