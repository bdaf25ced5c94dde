//! A guest's console in a browser: Sunstone, guacd, the tunnel to the host, and QEMU.

use support::browser::Browser;
use support::hypervisors::{GUEST, Hosts};

use super::{DRIVER_TIMEOUT, Tenant, wait_for};
use crate::prelude::*;

const NETWORK: u8 = 63;
const SUNSTONE: &str = "http://localhost:2616/fireedge/sunstone";

/// Whether a canvas as wide as the firmware's screen has both the light of its text and its dark background.
const SHOWS_TEXT: &str = r#"
    return [...document.querySelectorAll("canvas")].filter((canvas) => canvas.width >= 640).some((canvas) => {
        const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
        const reds = data.filter((_, index) => index % 4 === 0 && data[index + 3] > 0);
        return reds.some((red) => red > 128) && reds.some((red) => red < 32);
    });"#;

#[fault]
fn a_console_without_a_password_opens_for_its_owner(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("a console in a browser") {
        return Ok(());
    }
    bed.pod.set("ONEPOD_DISABLE", "oneflow,onegate");
    let (_hosts, _front_end) = Hosts::with_front_end(bed, NETWORK)?;
    let tenant = Tenant::create(bed)?;
    let template = format!("{GUEST} GRAPHICS = [TYPE = VNC, LISTEN = 0.0.0.0]");
    let id = tenant
        .call("one.vm.allocate", &[Text(&template), Bool(true)])?
        .parse()?;
    bed.call("one.vm.deploy", &[Int(id), Int(0), Bool(false), Int(-1)])?;
    wait_for(bed, "vm", id, ("LCM_STATE", "3"))?;

    let browser = Browser::open_on_localhost()?;
    browser.log_in(SUNSTONE, &tenant.name, &tenant.password)?;
    browser.open_page(&format!("{SUNSTONE}/guacamole/{id}/vnc?zone=0"))?;
    let shown = until("the guest's screen", DRIVER_TIMEOUT, || {
        ensure!(browser.evaluate(SHOWS_TEXT)? == true, "no canvas has text");
        Ok(())
    });
    browser.save_picture("console.png")?;
    browser.close()?;
    shown
}
