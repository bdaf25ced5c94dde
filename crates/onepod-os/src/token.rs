//! Secrets that OpenNebula stores as text, such as login tokens.

use rand::distr::{Alphanumeric, SampleString as _};

const LENGTH: usize = 64;

/// Those of SHA-256 and, in old releases, of SHA-1.
const LENGTHS_OF_ONED: [usize; 2] = [64, 40];

/// Letters and digits, so that [`is_generated_by_oned`] tells the result from oned's own, and so that the first 32 characters, which
/// OpenNebula takes as an AES key, have 190 bits.
pub fn generate() -> String {
    Alphanumeric.sample_string(&mut rand::rng(), LENGTH)
}

/// Whether it has the form of oned's secrets, which are the digest of one random number of 31 bits (7.4.0, `NebulaUtil.cc`). A secret
/// that somebody has chosen can have that form too.
pub fn is_generated_by_oned(secret: &str) -> bool {
    LENGTHS_OF_ONED.contains(&secret.len()) && secret.bytes().all(|byte| byte.is_ascii_hexdigit())
}

#[test]
fn own_tokens_are_not_taken_for_those_of_oned() {
    assert!(is_generated_by_oned(&"0f".repeat(32)) && is_generated_by_oned(&"0f".repeat(20)));
    assert!(!is_generated_by_oned(&generate()) && !is_generated_by_oned(""));
}
