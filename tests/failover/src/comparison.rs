//! The same stalls for a plain oned, one front-end and two, side by side.

use std::fmt::Write as _;

use crate::faults::Fault;

/// How many seconds longer than with a plain oned clients may be without writes.
const TOLERANCE: f64 = 2.0;

/// The longest time without writes for each fault, in the order of [`crate::Setup::ALL`]. Returns the table, and whether the goal is met.
pub(crate) fn compare(faults: &[Fault], seconds: &[Vec<f64>; 3]) -> (String, bool) {
    let mut table =
        "| seconds without writes | plain oned | one front-end | two |\n|---|--:|--:|--:|\n".to_owned();
    let [plain, one, two] = seconds;
    let mut is_met = true;
    for (((fault, plain), one), two) in faults.iter().zip(plain).zip(one).zip(two) {
        is_met &= one.max(*two) <= plain + TOLERANCE;
        let _ = writeln!(table, "| {} | {plain:.1} | {one:.1} | {two:.1} |", fault.title());
    }
    (table, is_met)
}

#[test]
fn the_goal_is_missed_by_either_setup() {
    let is_met = |one, two| compare(&[Fault::DatabaseDown], &[vec![16.0], vec![one], vec![two]]).1;
    assert_eq!(
        [is_met(18.0, 15.0), is_met(18.1, 15.0), is_met(15.0, 18.1)],
        [true, false, false]
    );
}
