//! Reads the documents in oned's tables for work that can do without a damaged one.

use one_objects::xml::Document;

/// `None`, and a warning, if oned cannot read it either. `row` is its id or its name.
pub(crate) fn read<'a>(table: &str, row: impl std::fmt::Display, body: &'a str) -> Option<Document<'a>> {
    Document::parse(body)
        .inspect_err(|error| {
            tracing::warn!("database: the row {row} of {table} cannot be read, and is left out: {error}");
        })
        .ok()
}
