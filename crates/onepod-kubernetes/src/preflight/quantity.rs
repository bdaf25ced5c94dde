//! Kubernetes' notation for amounts of resources.

/// A quantity of Kubernetes, such as `200m` or `1.5Gi`.
pub(super) fn quantity(text: &str) -> Option<f64> {
    let number = text.trim_end_matches(char::is_alphabetic);
    let factor = match text.strip_prefix(number)? {
        "" => 1.0,
        "m" => 1e-3,
        unit => {
            let base: f64 = if unit.ends_with('i') { 1024.0 } else { 1000.0 };
            let (_, power) = "KMGTPE"
                .chars()
                .zip(1..)
                .find(|(prefix, _)| unit.to_uppercase().starts_with(*prefix))?;
            base.powi(power)
        }
    };
    Some(number.parse::<f64>().ok()? * factor)
}

/// Thousandths of a processor are not exact in binary.
pub(super) const ROUNDING: f64 = 1e-6;
