//! Which servers the URL of an image reaches. The mirror is 127.0.0.1, and 127.0.0.2 stands for the cluster.

use std::net::TcpStream;

use support::certificates::Authority;
use support::opennebula::call;
use support::tls_proxy::trust;

use super::{DRIVER_TIMEOUT, Tenant, create_datastore, expect_refusal, wait_for};
use crate::prelude::*;

const MIRROR: &str = "http://127.0.0.1:8000";
const INTERNAL: &str = "http://127.0.0.2:8000";
const WITH_TLS: &str = "https://127.0.0.1:8443";

/// Starts the front-end with a datastore, and returns its id too. `authority` issues the certificate of the mirror.
fn start(bed: &mut TestBed, authority: &Authority) -> Result<(Container, i64)> {
    let issued = authority.issue("127.0.0.1")?;
    let pem = format!("{}{}", issued.certificate, issued.key);
    bed.image.write("srv/mirror.pem", &pem, 0o644)?;
    bed.pod.set("ONEPOD_IMAGE_MIRRORS", "127.0.0.1");
    let front_end = bed.start_services()?;
    front_end.run(&["sh", "-c", include_str!("servers.sh")])?;
    until("the web servers", DRIVER_TIMEOUT, || {
        Ok(TcpStream::connect("127.0.0.1:8443")?)
    })?;
    Ok((front_end, create_datastore(bed, "DS_MAD = fs TM_MAD = shared")?))
}

fn import(bed: &TestBed, login: &str, datastore: i64, url: &str) -> Result<String> {
    let template = format!("NAME = {} PATH = \"{url}\"", word(8));
    let id = call(login, "one.image.allocate", &[Text(&template), Int(datastore)])?;
    wait_for(bed, "image", id.parse()?, ("STATE", "1"))
}

#[fault]
fn a_tenant_downloads_only_from_admitted_servers(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the drivers of datastores") {
        return Ok(());
    }
    let (front_end, datastore) = start(bed, &Authority::new()?)?;
    let login = Tenant::create(bed)?.login();
    import(
        bed,
        &login,
        datastore,
        &format!("{MIRROR}/GET,HEAD?{MIRROR}/disk"),
    )?;
    for url in [
        format!("{INTERNAL}/disk"),
        format!("{MIRROR}/GET?{INTERNAL}/disk"),
        format!("{MIRROR}/HEAD?{INTERNAL}/disk"),
        format!("{MIRROR}/LATER?{INTERNAL}/disk"),
    ] {
        let image = import(bed, &login, datastore, &url);
        expect_refusal(image, "add it to ONEPOD_IMAGE_MIRRORS").context(url)?;
    }
    let addresses = front_end.run(&["sort", "--unique", "/var/tmp/servers/addresses"])?;
    ensure!(addresses.trim() == "127.0.0.1", "{addresses}");
    Ok(())
}

#[fault]
fn an_administrator_downloads_from_any_server(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the drivers of datastores") {
        return Ok(());
    }
    let (_front_end, datastore) = start(bed, &Authority::new()?)?;
    import(bed, &bed.session(), datastore, &format!("{INTERNAL}/disk")).map(drop)
}

#[fault]
fn a_download_needs_a_trusted_certificate(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the drivers of datastores") {
        return Ok(());
    }
    let authority = Authority::new()?;
    trust(&mut bed.pod, &authority.issue("other.example")?.certificate)?;
    let (mut front_end, datastore) = start(bed, &authority)?;
    let logins = [Tenant::create(bed)?.login(), bed.session()];
    let url = format!("{WITH_TLS}/disk");
    for login in &logins {
        expect_refusal(import(bed, login, datastore, &url), "ONEPOD_EXTRA_CAS")?;
    }
    trust(&mut bed.pod, &authority.certificate)?;
    front_end.wait_output("the certificates in ONEPOD_EXTRA_CAS have changed")?;
    for login in &logins {
        import(bed, login, datastore, &url)?;
    }
    Ok(())
}
