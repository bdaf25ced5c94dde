//! Quantities as Kubernetes writes them, such as `2Gi` and `500m`. oned stores any text, but can use only plain numbers in its own units.

use crate::attributes::Item;
use crate::declared::{Declared, Wanted};
use crate::secrets::Secrets;
use crate::{Kind, quotas};

/// What oned counts in an attribute.
#[derive(Clone, Copy, PartialEq)]
enum Unit {
    Bytes,
    Kibibytes,
    Mebibytes,
    Cpus,
    WholeCpus,
    HundredthsOfCpu,
    /// Kubernetes counts bandwidth in bits, so no suffix is certain.
    KilobytesPerSecond,
    Operations,
}

/// Replaces each quantity by its number. Returns the keys of those whose meaning is not certain, with the messages.
pub(super) fn convert(kind: Kind, declared: &mut Declared, secrets: &Secrets) -> Vec<(String, String)> {
    let mut texts = Vec::new();
    let mut vectors = Vec::new();
    for (index, range) in declared.ranges.iter_mut().enumerate() {
        vectors.push((format!("AR[{index}]"), &mut range.keys));
    }
    for (name, wanted) in &mut declared.attributes {
        match wanted {
            Wanted::Keys(keys) => vectors.push((name.clone(), keys)),
            Wanted::Exactly(items) => {
                let is_numbered = items.len() > 1;
                for (index, item) in items.iter_mut().enumerate() {
                    let path = if is_numbered {
                        format!("{name}[{index}]")
                    } else {
                        name.clone()
                    };
                    match item {
                        Item::Text(text) => texts.push((path, text)),
                        Item::Vector(keys) => vectors.push((path, keys)),
                    }
                }
            }
        }
    }
    for (path, keys) in vectors {
        texts.extend(keys.iter_mut().map(|(key, text)| (format!("{path}.{key}"), text)));
    }
    let mut findings = Vec::new();
    for (path, text) in texts {
        let Some((unit, (number, suffix))) = Unit::of(kind, &path).zip(quantity(text)) else {
            continue;
        };
        match unit.amount(number, suffix) {
            // A plan would not recognize the converted value as a secret.
            _ if secrets.0.contains(text) => {
                findings.push((path, "it must be a number without a unit in a Secret".to_owned()));
            }
            Ok(amount) => *text = amount.to_string(),
            Err(problem) => findings.push((path, format!("{text:?} {problem}: write {}", unit.advice()))),
        }
    }
    findings
}

/// A number that oned cannot read, and the unit after it, if any. Other texts, such as `5%` and `$SIZE`, are left to oned.
fn quantity(text: &str) -> Option<(&str, &str)> {
    let (number, suffix) = text.split_at(text.find(|c: char| c.is_ascii_alphabetic()).unwrap_or(text.len()));
    let is_number = number.contains(|c: char| c.is_ascii_digit())
        && number
            .chars()
            .all(|c| c.is_ascii_digit() || c.is_whitespace() || "+-.,_".contains(c));
    (is_number && text.parse::<f64>().is_err()).then(|| (number.trim_end(), suffix))
}

impl Unit {
    /// By a path below an object, such as `DISK[1].SIZE`.
    fn of(kind: Kind, path: &str) -> Option<Self> {
        let (vector, key) = path.split_once('.').unwrap_or(("", path));
        let vector = vector.split('[').next()?;
        if quotas::is_quota(kind, vector) {
            return match key.trim_start_matches("RUNNING_") {
                "MEMORY" | "SYSTEM_DISK_SIZE" | "SIZE" => Some(Self::Mebibytes),
                "CPU" => Some(Self::Cpus),
                "VCPU" => Some(Self::WholeCpus),
                _ => None,
            };
        }
        match (kind, vector, key) {
            (Kind::Template, "", "MEMORY" | "MEMORY_MAX")
            | (Kind::Template, "DISK", "SIZE")
            | (Kind::Template, "NUMA_NODE", "MEMORY")
            | (Kind::Template, "TOPOLOGY", "HUGEPAGE_SIZE")
            | (Kind::Image, "", "SIZE")
            | (Kind::Datastore, "", "LIMIT_MB") => Some(Self::Mebibytes),
            (Kind::Template, "", "CPU") => Some(Self::Cpus),
            (Kind::Template, "", "VCPU" | "VCPU_MAX") | (Kind::Template, "NUMA_NODE", "TOTAL_CPUS") => {
                Some(Self::WholeCpus)
            }
            (Kind::Host | Kind::Cluster, "", "RESERVED_CPU") => Some(Self::HundredthsOfCpu),
            (Kind::Host | Kind::Cluster, "", "RESERVED_MEM") | (Kind::Template, "VIDEO", "VRAM") => {
                Some(Self::Kibibytes)
            }
            (Kind::Template, "DISK", _) | (Kind::Image | Kind::Datastore, "", _) => {
                match key.trim_end_matches("_MAX").split_once('_')? {
                    ("TOTAL" | "READ" | "WRITE", "BYTES_SEC") | ("SIZE", "IOPS_SEC") => Some(Self::Bytes),
                    ("TOTAL" | "READ" | "WRITE", "IOPS_SEC") => Some(Self::Operations),
                    _ => None,
                }
            }
            (Kind::Template, "NIC" | "NIC_DEFAULT", _) | (Kind::Network, "" | "AR", _) => {
                match key.split_once('_')? {
                    ("INBOUND" | "OUTBOUND", "AVG_BW" | "PEAK_BW") => Some(Self::KilobytesPerSecond),
                    ("INBOUND" | "OUTBOUND", "PEAK_KB") => Some(Self::Kibibytes),
                    _ => None,
                }
            }
            _ => None,
        }
    }

    /// The error is a clause about the quantity.
    fn amount(self, number: &str, suffix: &str) -> Result<f64, &'static str> {
        let number: f64 = number.parse().map_err(|_| {
            if suffix.is_empty() {
                "must have only digits and a decimal point"
            } else {
                "must have only digits and a decimal point before its unit"
            }
        })?;
        let amount = match (self, suffix) {
            (Self::Bytes, _) => number * bytes(suffix)?,
            (Self::Kibibytes, _) => number * bytes(suffix)? / 1024.0,
            (Self::Mebibytes, _) => number * bytes(suffix)? / (1024.0 * 1024.0),
            (Self::Cpus | Self::WholeCpus, "m") => number / 1000.0,
            (Self::HundredthsOfCpu, "m") => number / 10.0,
            (Self::Operations, "k") => number * 1000.0,
            (Self::KilobytesPerSecond, _) => return Err("has a unit, which can mean bits or bytes"),
            _ => return Err(UNKNOWN_UNIT),
        };
        // Only a reservation can be negative, which overcommits a host.
        if amount < 0.0 && !matches!(self, Self::Kibibytes | Self::HundredthsOfCpu) {
            Err("is negative")
        } else if self != Self::Cpus && amount.fract() != 0.0 {
            Err("would have to be rounded")
        } else {
            Ok(amount)
        }
    }

    fn advice(self) -> &'static str {
        match self {
            Self::Bytes => "whole bytes, as a plain number or with Ki, Mi or Gi",
            Self::Kibibytes => "whole KiB, as a plain number or with Ki, Mi or Gi",
            Self::Mebibytes => "whole MiB, as a plain number or with Mi, Gi or Ti",
            Self::Cpus => "a number of CPUs, such as 0.5 or 500m",
            Self::WholeCpus => "a whole number of CPUs",
            Self::HundredthsOfCpu => "hundredths of a CPU, such as 50 or 500m for half of one",
            Self::KilobytesPerSecond => "a plain number of kilobytes per second",
            Self::Operations => "a plain number of operations per second",
        }
    }
}

const UNKNOWN_UNIT: &str = "has a unit that does not fit this attribute";

fn bytes(suffix: &str) -> Result<f64, &'static str> {
    let suffix = suffix.to_ascii_lowercase();
    let mut prefixes = "kmgtp".chars().zip(1..);
    match prefixes.find_map(|(prefix, power)| Some((suffix.strip_prefix(prefix)?, power))) {
        Some(("i" | "ib", power)) => Ok(1024_f64.powi(power)),
        Some(("" | "b", _)) => Err(
            "has two readings, because Kubernetes counts this unit in steps of 1000 and OpenNebula in steps of 1024",
        ),
        _ => Err(UNKNOWN_UNIT),
    }
}
