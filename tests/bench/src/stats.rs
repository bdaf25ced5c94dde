//! Means, medians and percentiles of small samples.

pub(crate) fn median(sample: &[f64]) -> f64 {
    percentile(sample, 50)
}

pub(crate) fn geometric_mean(sample: &[f64]) -> f64 {
    let size = u32::try_from(sample.len()).map_or(f64::NAN, f64::from);
    sample.iter().product::<f64>().powf(size.recip())
}

/// By nearest rank; 0 for an empty sample.
pub(crate) fn percentile(sample: &[f64], rank: usize) -> f64 {
    let mut sorted = sample.to_vec();
    sorted.sort_by(f64::total_cmp);
    let index = (sorted.len() * rank / 100).min(sorted.len().saturating_sub(1));
    sorted.get(index).copied().unwrap_or_default()
}

#[test]
fn percentiles_are_of_the_sorted_sample() {
    let sample = [5.0, 1.0, 4.0, 2.0, 3.0];
    let found = [median(&sample), percentile(&sample, 99), percentile(&[], 99)];
    assert_eq!(found.map(|figure| figure.to_string()), ["3", "5", "0"]);
}

#[test]
fn half_and_twice_cancel_in_the_geometric_mean() {
    assert!((geometric_mean(&[0.5, 2.0, 8.0]) - 2.0).abs() < 1e-9);
}
