//! What only the workflows in `.github` need, and what checks them.

pub(crate) mod bump;
pub(crate) mod matrix;
pub(crate) mod runner;
pub(crate) mod workflows;
