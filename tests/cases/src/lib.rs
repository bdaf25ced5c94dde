//! Long tables of test cases. A short table is an array beside its assertion.
//!
//! A table is a YAML file that maps the name of each case to its fields:
//!
//! ```yaml
//! a port above the range:
//!   value: "65536"
//!   error: must be at most 65535
//! ```
//!
//! The test declares a struct with these fields, and passes the file and its assertions to [`check`].

mod table;

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};

use futures_util::FutureExt;
use serde::de::DeserializeOwned;

/// Runs `test` for every case, also after a case has failed.
///
/// # Panics
///
/// With the name and the message of every case that failed, or as [`load`] does.
#[track_caller]
pub fn check<Case: DeserializeOwned>(yaml: &str, mut test: impl FnMut(Case)) {
    let mut failures = Vec::new();
    for (name, case) in load(yaml) {
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| test(case))) {
            failures.push(describe(&name, &*panic));
        }
    }
    report(&failures);
}

/// As [`check`], for assertions that await.
pub async fn check_async<Case: DeserializeOwned>(yaml: &str, mut test: impl AsyncFnMut(Case)) {
    let mut failures = Vec::new();
    for (name, case) in load(yaml) {
        if let Err(panic) = AssertUnwindSafe(test(case)).catch_unwind().await {
            failures.push(describe(&name, &*panic));
        }
    }
    report(&failures);
}

/// The cases with their names, in the order of the file, for a test that reports its failures itself.
///
/// # Panics
///
/// If the table is empty or repeats a name, or if a case has a field that `Case` does not read.
#[must_use]
#[track_caller]
pub fn load<Case: DeserializeOwned>(yaml: &str) -> Vec<(String, Case)> {
    match serde_saphyr::from_str::<table::Table<Case>>(yaml) {
        Ok(table) => table.cases,
        Err(error) => panic!("the table is invalid: {error}"),
    }
}

fn describe(name: &str, panic: &(dyn Any + Send)) -> String {
    let formatted = panic.downcast_ref::<String>().map(String::as_str);
    let literal = panic.downcast_ref::<&str>().copied();
    let message = formatted.or(literal).unwrap_or("a panic without a message");
    format!("case \"{name}\": {message}")
}

#[track_caller]
fn report(failures: &[String]) {
    assert!(
        failures.is_empty(),
        "{} of the cases failed:\n\n{}",
        failures.len(),
        failures.join("\n\n")
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(serde::Deserialize)]
    struct Case {
        number: u32,
    }

    const TWO_ARE_ODD: &str = "three: {number: 3}\ntwo: {number: 2}\none: {number: 1}";

    fn assert_even(Case { number }: Case) {
        assert!(number % 2 == 0, "{number} is odd");
    }

    #[test]
    #[should_panic = "2 of the cases failed:\n\ncase \"three\": 3 is odd\n\ncase \"one\": 1 is odd"]
    fn names_every_failing_case_in_order() {
        check(TWO_ARE_ODD, assert_even);
    }

    #[test]
    #[should_panic = "2 of the cases failed:\n\ncase \"three\": 3 is odd\n\ncase \"one\": 1 is odd"]
    fn names_every_failing_case_of_an_async_test() {
        check_async(TWO_ARE_ODD, async |case| assert_even(case)).now_or_never();
    }

    #[test]
    #[should_panic = "case \"two\" has the unknown field nubmer"]
    fn refuses_an_unknown_field() {
        check("two: {number: 2, nubmer: 3}", assert_even);
    }

    #[test]
    #[should_panic = "duplicate"]
    fn refuses_a_repeated_name() {
        check("even: {number: 2}\neven: {number: 4}", assert_even);
    }

    #[test]
    #[should_panic = "has no cases"]
    fn refuses_an_empty_table() {
        check("{}", assert_even);
    }
}
