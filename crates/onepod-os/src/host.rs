//! The machine that this process runs on.

/// In Kubernetes, this is the pod's name.
pub fn name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}
