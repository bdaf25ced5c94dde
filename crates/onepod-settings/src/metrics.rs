//! The settings `ONEPOD_METRICS_*`.

use std::time::Duration;

use super::values::{InvalidValue, invalid};

/// How the metrics of OpenNebula's own objects are made.
#[derive(Debug, Clone)]
pub struct ObjectMetrics {
    pub interval: Duration,
    /// Another port than that of the health endpoint.
    pub port: Option<u16>,
    /// The labels of `onepod_vm_info`; without any, there is no such metric.
    pub vm_labels: Vec<VmLabel>,
}

/// A label of `onepod_vm_info`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VmLabel {
    Name,
    User,
    Group,
    Host,
}

impl VmLabel {
    const ALL: [Self; 4] = [Self::Name, Self::User, Self::Group, Self::Host];

    pub fn name(self) -> &'static str {
        match self {
            Self::Name => "name",
            Self::User => "user",
            Self::Group => "group",
            Self::Host => "host",
        }
    }
}

/// Names of labels, separated by commas.
pub(super) fn vm_labels(text: &str) -> Result<Vec<VmLabel>, InvalidValue> {
    let mut labels = Vec::new();
    for word in text.split(',').map(str::trim) {
        match VmLabel::ALL.into_iter().find(|label| label.name() == word) {
            Some(label) if !labels.contains(&label) => labels.push(label),
            Some(_) => return invalid(format!("\"{word}\" is there twice"), "Write each label once."),
            None => {
                let known = VmLabel::ALL.map(VmLabel::name).join(", ");
                return invalid(
                    format!("\"{word}\" is not a label of virtual machines"),
                    format!("Write one or more of {known}, with commas between them."),
                );
            }
        }
    }
    Ok(labels)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_are_known_and_different() {
        assert_eq!(vm_labels("name, host").unwrap(), [VmLabel::Name, VmLabel::Host]);
        for text in ["", "name,", "Name", "name,name", "name user"] {
            assert!(vm_labels(text).is_err(), "{text}");
        }
    }
}
