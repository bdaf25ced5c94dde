//! Pods with IPv6 addresses only, with both kinds, and on nodes without IPv6. Every pod has 127.0.0.1, where the probes connect.

use std::io::Write as _;
use std::net::{IpAddr, SocketAddr, TcpStream, UdpSocket};

use support::http;
use support::opennebula::{call_at, new_host};

use crate::hypervisor::Hypervisor;
use crate::prelude::*;

const POD: &str = "fd00:10::5";
const POD_IPV4: &str = "10.9.0.5";
const DATABASE: &str = "fd00:10::6";

const MONITORING_TIMEOUT: Duration = Duration::from_secs(20);

/// How a hypervisor reports its load: four numbers, compressed with zlib and in base64 (`monitord_client.rb`).
const LOAD: &str = "eNpzC3J1jXcOCLU1NDDgCg12dQFzDLjcQOK+rr7+QZEgKagcVMCACwCaCA5z";

/// Users, hypervisors and the database are only reached by IPv6.
#[fault]
fn ipv6_only(bed: &mut TestBed) -> Result<()> {
    add_addresses(&[POD, DATABASE])?;
    bed.database.move_to(DATABASE)?;
    bed.pod.write_hosts(POD, DATABASE)?;
    let mut front_end = bed.start_with_data()?;
    expect_reachable(bed, &mut front_end, POD)?;
    front_end.run(&["/usr/local/bin/onepod", "dump", "/var/lib/one/dump"])?;
    front_end.run(&[
        "/usr/local/bin/onepod",
        "verify",
        &format!("--api=http://[{POD}]:2633/RPC2"),
        &format!("--oneflow=http://[{POD}]:2474"),
        &format!("--onegate=http://[{POD}]:5030"),
    ])?;
    front_end.stop()
}

/// The front-end is reached at both addresses of its pod, and knows the database by an IPv6 address instead of a name.
#[fault]
fn dual_stack(bed: &mut TestBed) -> Result<()> {
    add_addresses(&[POD, POD_IPV4, DATABASE])?;
    bed.database.move_to(DATABASE)?;
    bed.pod.set("DB_HOST", DATABASE);
    let mut front_end = bed.start_with_data()?;
    expect_reachable(bed, &mut front_end, POD)?;
    expect_reachable(bed, &mut front_end, POD_IPV4)?;
    ensure!(
        !front_end.output().contains("/onepod-readiness"),
        "the log has the requests of the probes"
    );
    Ok(())
}

/// A node with `net.ipv6.conf.all.disable_ipv6=1`.
#[fault]
fn ipv6_disabled(bed: &mut TestBed) -> Result<()> {
    fs::write("/proc/sys/net/ipv6/conf/all/disable_ipv6", "1")?;
    add_addresses(&[POD_IPV4])?;
    let mut front_end = bed.start_with_data()?;
    expect_reachable(bed, &mut front_end, POD_IPV4)
}

/// A node whose kernel was started with `ipv6.disable=1`.
#[fault]
fn kernel_without_ipv6(bed: &mut TestBed) -> Result<()> {
    bed.pod.has_ipv6 = false;
    add_addresses(&[POD_IPV4])?;
    let mut front_end = bed.start_with_data()?;
    expect_reachable(bed, &mut front_end, POD_IPV4)
}

/// Adds addresses to this network, in which the pod is.
fn add_addresses(addresses: &[&str]) -> Result<()> {
    for address in addresses {
        process::run(Command::new("ip").args(["address", "add", address, "dev", "lo"]))?;
    }
    Ok(())
}

/// Uses every port that the chart has a Service or a probe for, at an address of the pod.
fn expect_reachable(bed: &TestBed, front_end: &mut Container, pod: &str) -> Result<()> {
    let ip: IpAddr = pod.parse()?;
    let at = |port| SocketAddr::new(ip, port);
    http::get(at(8080), "/readyz")?.success()?;
    // OpenNebula refuses the name of a host that is an IPv6 address.
    let host = call_at(at(2633), &bed.session(), "one.host.allocate", &new_host(&word(8)))?;
    expect_monitored(front_end, at(4124), &host)?;
    for (server, port) in [("FireEdge", 2616), ("OneFlow", 2474), ("OneGate", 5030)] {
        let status = http::get(at(port), "/")?.status;
        ensure!(status < 500, "{server} at {pod}: HTTP {status}");
    }
    let release = front_end.status()?["release"].as_str().map(str::to_owned);
    if !release.context("/status has no release")?.starts_with("7.0.") {
        TcpStream::connect(at(2634)).context("gRPC")?;
    }
    let hypervisor = Hypervisor::new(bed, pod)?;
    let file = hypervisor.dir.join("image");
    let copy = bed.pod.volume().join("copied");
    fs::write(&file, pod)?;
    let login = if ip.is_ipv6() {
        format!("[{pod}]")
    } else {
        pod.to_owned()
    };
    let target = format!("oneadmin@{login}:copied");
    hypervisor.run("scp", &["-q", &file.display().to_string(), &target])?;
    ensure!(fs::read_to_string(&copy)? == pod, "the copy has another content");
    Ok(())
}

/// Reports the load of a host to monitord by UDP and by TCP, and waits until it has been received.
fn expect_monitored(front_end: &mut Container, monitord: SocketAddr, host: &str) -> Result<()> {
    let message = |time| format!("MONITOR_HOST SUCCESS {host} {time} {LOAD}");
    let received = format!("Successfully monitored host: {host}");
    let socket = UdpSocket::bind(if monitord.is_ipv6() { "[::]:0" } else { "0.0.0.0:0" })?;
    for (number, protocol) in ["UDP", "TCP"].into_iter().enumerate() {
        // monitord ignores what is older than the last report.
        let message = message(2_000_000_000 + number);
        if protocol == "UDP" {
            socket.send_to(message.as_bytes(), monitord)?;
        } else {
            TcpStream::connect(monitord)?.write_all(message.as_bytes())?;
        }
        until(
            &format!("monitoring by {protocol} at {monitord}"),
            MONITORING_TIMEOUT,
            || {
                let reports = front_end.output().matches(&received).count();
                ensure!(reports > number, "{reports} reports");
                Ok(())
            },
        )?;
    }
    Ok(())
}
