//! What only the workflows in `.github` need, and what checks them.

pub(crate) mod bump;
#[cfg(test)]
mod command_lines;
pub(crate) mod matrix;
pub(crate) mod runner;
pub(crate) mod workflows;
