//! Identifies the front-end that holds the lease or has the volume lock.

use std::fmt;

use jiff::Timestamp;

/// A front-end that has or wants the lease or the volume lock. Unknown fields are empty.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Holder {
    /// The host name, which is the pod's name in Kubernetes.
    pub(crate) pod: String,
    /// The front-end's network address, as the database server sees it.
    pub(crate) address: String,
    pub(crate) since: String,
    /// An id that two running front-ends can never share: the id of the volume lock, or of the pod.
    pub(crate) place: String,
}

impl Holder {
    /// The current time in UTC and whole seconds, such as `2025-01-31T12:00:00Z`, for the field `since`.
    pub(super) fn now() -> String {
        format!("{:.0}", Timestamp::now())
    }

    /// Describes this front-end, with the current time as `since`. Its `place`, an id that no two running
    /// front-ends share, is the `pod_uid` if given, and otherwise the id of the `volume` lock. A pod's uid is
    /// such an id because a restarted container never runs beside the old one.
    pub fn this_pod(volume: Option<String>, pod_uid: Option<&str>) -> Self {
        let name = onepod_os::host::name();
        // Keep only harmless characters, because the name is put into SQL statements and into a file.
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

    /// The uid of the holder's pod. `None` outside of Kubernetes, and for a single front-end.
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
