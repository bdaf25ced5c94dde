//! The last errors, for `/status`.

use jiff::Timestamp;
use onepod_os::quotations::without_input;

use crate::StatusBoard;
use crate::view::ErrorView;

/// How many of the last errors `/status` has.
pub(crate) const MAX_ERRORS: usize = 50;

/// Longer texts of errors are truncated, in bytes.
pub(crate) const MAX_ERROR_LENGTH: usize = 2048;

impl StatusBoard {
    /// Keeps an error for `/status`; it is not logged. A repeated error is counted.
    pub fn error(&self, source: &str, text: &str) {
        self.error_with_line(source, text, None);
    }

    /// `last_line` is what the unit wrote last. It is kept apart, because not everybody may read it.
    pub fn error_with_line(&self, source: &str, text: &str, last_line: Option<&str>) {
        let text = truncated(&without_input(text));
        let last_line = last_line.map(truncated);
        let errors = &mut self.lock().status.errors;
        let times = match errors.pop_if(|last| last.source == source && last.text == text) {
            Some(same) => same.times.saturating_add(1),
            None => 1,
        };
        if errors.len() == MAX_ERRORS {
            errors.remove(0);
        }
        errors.push(ErrorView {
            time: Timestamp::now(),
            source: source.to_owned(),
            text,
            last_line,
            times,
        });
    }

    /// The last errors, oldest first.
    #[must_use]
    pub fn errors(&self) -> Vec<ErrorView> {
        self.lock().status.errors.clone()
    }
}

fn truncated(text: &str) -> String {
    let end = text.floor_char_boundary(MAX_ERROR_LENGTH);
    text.get(..end).unwrap_or(text).to_owned()
}
