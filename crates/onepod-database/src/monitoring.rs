//! The released path of the function that maintains onepod's indexes.

pub use crate::indexes::maintain_indexes;
