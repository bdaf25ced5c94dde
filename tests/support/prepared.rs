//! The build script of tests that need an image or a cluster. Without it they are ignored, and cargo prints what prepares it.

fn main() {
    for (variable, cfg) in [
        ("TEST_IMAGE", "image"),
        ("TEST_CLUSTER", "cluster"),
        ("TEST_DOCKER", "docker"),
        ("TEST_HELM3", "helm3"),
        ("TEST_LAST_RELEASE", "last_release"),
        ("TEST_OLDER_TAG", "older_image"),
        ("TEST_LONG", "long"),
        ("TEST_HYPERVISORS", "hypervisors"),
        ("TEST_REAL_PACKAGES", "real_packages"),
    ] {
        println!("cargo::rustc-check-cfg=cfg({cfg})");
        println!("cargo::rerun-if-env-changed={variable}");
        if std::env::var_os(variable).is_some() {
            println!("cargo::rustc-cfg={cfg}");
        }
    }
}
