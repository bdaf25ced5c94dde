//! Who holds the lease or the volume lock.

use std::fmt;

use jiff::Timestamp;

/// A front-end that holds a lock or wants it. Fields are empty where they are unknown.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Holder {
    /// The host name, which is the pod's name in Kubernetes.
    pub(crate) pod: String,
    /// The client's address as the database server sees it.
    pub(crate) address: String,
    pub(crate) since: String,
    /// What only one front-end can have at a time: its volume lock, or its pod.
    pub(crate) place: String,
}

impl Holder {
    /// For `since`.
    pub(super) fn now() -> String {
        format!("{:.0}", Timestamp::now())
    }

    /// This front-end, from now on. `volume` is the id of its volume lock; `pod_uid` replaces it: containers of a pod never run at the same time.
    pub fn this_pod(volume: Option<String>, pod_uid: Option<&str>) -> Self {
        let name = rustix::system::uname().nodename().to_string_lossy().into_owned();
        // The name becomes part of SQL statements and of a line in a file.
        let is_plain = |c: &char| c.is_ascii_alphanumeric() || matches!(c, '-' | '.' | '_');
        Self {
            pod: name.chars().filter(is_plain).take(64).collect(),
            address: String::new(),
            since: Self::now(),
            place: pod_uid
                .map(|uid| format!("pod:{uid}"))
                .or(volume)
                .unwrap_or_default(),
        }
    }

    /// `None` outside of Kubernetes, and for a single front-end.
    pub(super) fn pod_uid(&self) -> Option<&str> {
        self.place.strip_prefix("pod:")
    }
}

impl fmt::Display for Holder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.pod.as_str() {
            "" => f.write_str("another front-end")?,
            pod => write!(f, "pod {pod}")?,
        }
        match (self.address.as_str(), self.since.as_str()) {
            ("", "") => Ok(()),
            ("", since) => write!(f, " (since {since})"),
            (address, "") => write!(f, " (from {address})"),
            (address, since) => write!(f, " (from {address}, since {since})"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_holder_is_described_by_what_is_known() {
        let holder = |pod: &str, address: &str, since: &str| {
            Holder {
                pod: pod.to_owned(),
                address: address.to_owned(),
                since: since.to_owned(),
                place: String::new(),
            }
            .to_string()
        };
        assert_eq!(holder("", "", ""), "another front-end");
        assert_eq!(holder("one-0", "", "17:52"), "pod one-0 (since 17:52)");
        assert_eq!(
            holder("one-0", "10.42.0.7", "17:52"),
            "pod one-0 (from 10.42.0.7, since 17:52)"
        );
    }
}
