//! The container's variables that services get.

use crate::pod::{Services, assert_contains};

#[test]
fn services_get_proxies_certificates_and_time_zone() {
    let mut pod = Services::new()
        .environment("TZ", "Europe/Madrid")
        .environment("HTTPS_PROXY", "http://one:hunter2hunter2@proxy.example.org:3128")
        .environment("NO_PROXY", ".svc")
        .environment("NODE_EXTRA_CA_CERTS", "/etc/site-ca/ca.crt")
        .environment("SSL_CERT_FILE", "/etc/site-ca/bundle.pem")
        .environment("MY_VARIABLE", "hunter3hunter3")
        .environment("KUBERNETES_SERVICE_HOST", "10.0.0.1")
        .script(
            "a",
            "env | sort > environment; echo proxy is $HTTPS_PROXY; touch ready-$NAME; while :; do sleep 0.05 & wait $!; done",
            "environment = { SSL_CERT_FILE = \"/its/own.pem\" }\nessential = true",
        )
        .ready();
    let got = pod.lines("environment");
    for line in [
        "TZ=Europe/Madrid",
        "HTTPS_PROXY=http://one:hunter2hunter2@proxy.example.org:3128",
        "NO_PROXY=.svc,localhost,127.0.0.1,::1",
        "no_proxy=.svc,localhost,127.0.0.1,::1",
        "NODE_EXTRA_CA_CERTS=/etc/site-ca/ca.crt",
        "SSL_CERT_FILE=/its/own.pem",
    ] {
        assert!(got.iter().any(|got| got == line), "{line} is not in {got:?}");
    }
    assert!(
        !got.iter()
            .any(|got| got.contains("MY_VARIABLE") || got.contains("KUBERNETES")),
        "{got:?}"
    );
    let output = pod.stop_cleanly();
    let parts = [
        "passed to the services: HTTPS_PROXY, NODE_EXTRA_CA_CERTS, NO_PROXY, SSL_CERT_FILE, TZ, no_proxy",
        "not passed to the services: MY_VARIABLE",
    ];
    assert_contains(&output, &parts);
    assert!(!output.contains("hunter"), "{output}");
}
