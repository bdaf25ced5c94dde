//! OpenSSH 9's default key exchange, sntrup761, costs the client over ten times as much as all the rest of a host's check. It protects
//! recorded traffic from a later quantum computer, but these logins send no password, and nothing of a guest.

use onepod_os::process::tool::Tools;

use crate::guard::REAL_SSH;
use crate::shell::{CONNECT_TIMEOUT, Shell};

const CHEAP: &str = "curve25519-sha256";

/// An option of ssh that only reorders the methods that the user's settings allow for this host.
pub(crate) async fn cheapest_first(host: &str, tools: &Tools) -> Option<String> {
    let settings = Shell::new(tools, CONNECT_TIMEOUT)
        .output(None, &[REAL_SSH, "-G", "--", host], "")
        .await;
    // The login itself reports a wrong setting.
    reordered(&settings.ok()?)
}

fn reordered(settings: &str) -> Option<String> {
    let allowed = settings
        .lines()
        .find_map(|line| line.strip_prefix("kexalgorithms "))?;
    let mut methods: Vec<_> = allowed.split(',').collect();
    methods.sort_by_key(|method| *method != CHEAP);
    Some(format!("-oKexAlgorithms={}", methods.join(",")))
}

#[test]
fn adds_no_method_that_the_user_forbids() {
    for (allowed, expected) in [("b,curve25519-sha256,a", "curve25519-sha256,b,a"), ("b,a", "b,a")] {
        let option = reordered(&format!("port 22\nkexalgorithms {allowed}\n"));
        assert_eq!(option, Some(format!("-oKexAlgorithms={expected}")));
    }
}
