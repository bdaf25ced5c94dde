//! The guest's console in Sunstone.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use support::browser::{Browser, SUNSTONE_PORT};
use support::http;
use support::process::Running;

use crate::cluster::until;
use crate::release::{FRONT_END, Release};
use crate::shell::Shell;

/// Counts the pixels in VGA's blue, the background of the guest's banner.
const BLUE_PIXELS: &str = "
    let count = 0;
    for (const canvas of document.querySelectorAll('canvas')) {
        if (!canvas.width || !canvas.height) continue;
        const {data} = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
        for (let i = 0; i < data.length; i += 4) count += data[i] < 30 && data[i + 1] < 30 && data[i + 2] > 140;
    }
    return count;";
/// The banner has three lines of 720 by 16 pixels, with some text.
const MIN_BLUE_PIXELS: u64 = 20_000;

/// `commands` print the password, and then forward the port.
pub(super) fn open(release: &Release, shell: &Shell, commands: &str) -> Result<()> {
    let mut kubectl = Running::start(
        shell
            .command(commands)?
            .stdin(Stdio::null())
            .stdout(Stdio::piped()),
    )?;
    let password = password_and_login_page(&mut kubectl);
    kubectl.terminate()?;
    let password = password?;
    // kubectl exits when one of a browser's connections is reset, and this forward does not.
    let forward = release.cluster.forward(FRONT_END, SUNSTONE_PORT)?;
    let browser = Browser::open_on_localhost()?;
    let result = show_console(
        &browser,
        &format!("http://localhost:{}", forward.address.port()),
        &password,
    );
    browser.save_picture("tutorial-console.png")?;
    browser.close()?;
    result
}

fn password_and_login_page(kubectl: &mut Running) -> Result<String> {
    let mut lines = BufReader::new(kubectl.stdout().context("no output")?)
        .lines()
        .map_while(Result::ok);
    let password = lines
        .find_map(|line| Some(line.strip_prefix("password ")?.trim().to_owned()))
        .context("kubectl printed no password")?;
    lines
        .find(|line| line.starts_with("Forwarding from 127.0.0.1"))
        .context("kubectl does not forward the port")?;
    http::get(([127, 0, 0, 1], SUNSTONE_PORT).into(), "/fireedge/sunstone")?.success()?;
    Ok(password)
}

fn show_console(browser: &Browser, sunstone: &str, password: &str) -> Result<()> {
    browser.log_in(sunstone, "oneadmin", password)?;
    browser.open_page(&format!("{sunstone}/fireedge/sunstone/vm"))?;
    browser.wait_for_text("[data-cy=main-layout]", "first")?;
    browser.save_picture("tutorial-vms.png")?;
    browser.open_page(&format!("{sunstone}/fireedge/sunstone/guacamole/0/vnc"))?;
    until("the guest's banner", Duration::from_mins(2), || {
        let pixels = browser.evaluate(BLUE_PIXELS)?;
        ensure!(pixels.as_u64() >= Some(MIN_BLUE_PIXELS), "{pixels} blue pixels");
        Ok(())
    })
}
