//! Terminal output: width, colours, and redrawing in place.

use std::env;
use std::io::{self, IsTerminal as _, Write as _};

use rustix::termios::tcgetwinsize;

use onepod_os::log::visible::visible;

/// Longer lines of prose are hard to follow.
const READABLE_WIDTH: usize = 100;

/// The width for prose on standard output, also if that is no terminal.
pub(crate) fn prose_width() -> usize {
    View::of_stdout().readable().width.unwrap_or(READABLE_WIDTH)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct View {
    /// In columns; `None` without a limit.
    pub(super) width: Option<usize>,
    pub(super) colour: bool,
}

impl View {
    pub(super) const PLAIN: Self = Self {
        width: None,
        colour: false,
    };

    /// The current state of standard output; the width of a terminal can change at any time.
    pub(super) fn of_stdout() -> Self {
        if !io::stdout().is_terminal() {
            return Self::PLAIN;
        }
        let set = |name: &str| env::var_os(name).is_some_and(|value| !value.is_empty());
        let dumb = env::var_os("TERM").is_none_or(|value| value == "dumb");
        Self {
            width: Some(size().1),
            colour: !set("NO_COLOR") && !dumb,
        }
    }

    pub(super) fn is_terminal(self) -> bool {
        self.width.is_some()
    }

    /// The same view, but not wider than is easy to read.
    pub(super) fn readable(self) -> Self {
        Self {
            width: self.width.map(|width| width.min(READABLE_WIDTH)),
            ..self
        }
    }
}

/// Lines and columns of the terminal, 24 × 80 if unknown.
fn size() -> (usize, usize) {
    let size = tcgetwinsize(io::stdout()).ok();
    let known = |number: u16, usual| if number == 0 { usual } else { usize::from(number) };
    size.map_or((24, 80), |size| (known(size.ws_row, 24), known(size.ws_col, 80)))
}

/// Alternate screen, hidden cursor.
const ENTER_SCREEN: &str = "\x1b[?1049h\x1b[?25l";
const LEAVE_SCREEN: &str = "\x1b[?25h\x1b[?1049l";

/// Synchronized update, which prevents flicker; terminals without support ignore it.
const BEGIN_UPDATE: &str = "\x1b[?2026h";
const END_UPDATE: &str = "\x1b[?2026l";

/// Output that is repeated.
#[derive(Debug)]
pub(super) enum Screen {
    /// Each text replaces the previous one, on the alternate screen.
    Terminal,
    /// Texts, each with this text after it.
    Pipe(&'static str),
}

impl Screen {
    pub(super) fn begin(json: bool) -> Self {
        if json {
            return Self::Pipe("");
        }
        if io::stdout().is_terminal() {
            let _ = write(ENTER_SCREEN);
            return Self::Terminal;
        }
        Self::Pipe("\n")
    }

    pub(super) fn show(&self, text: &str) -> io::Result<()> {
        match self {
            Self::Terminal => write(&frame(text, size().0)),
            Self::Pipe(end) => write(&format!("{text}{end}")),
        }
    }

    pub(super) fn end(self) {
        if matches!(self, Self::Terminal) {
            let _ = write(LEAVE_SCREEN);
        }
    }
}

/// Overwrites the previous text line by line, without clearing the screen first. Lines that do not fit are counted.
fn frame(text: &str, height: usize) -> String {
    let mut lines: Vec<&str> = text.lines().collect();
    let room = height.max(2);
    let more = format!(
        "… {} more lines do not fit",
        (lines.len() + 1).saturating_sub(room)
    );
    if lines.len() > room {
        lines.truncate(room - 1);
        lines.push(&more);
    }
    let text = lines.join("\x1b[K\r\n");
    format!("{BEGIN_UPDATE}\x1b[H{text}\x1b[K\x1b[J{END_UPDATE}")
}

fn write(text: &str) -> io::Result<()> {
    let mut output = io::stdout().lock();
    output.write_all(text.as_bytes())?;
    output.flush()
}

/// Replaces control characters, which could move the cursor or change colours.
pub(super) fn sanitize(text: &str) -> String {
    visible(&text.replace(['\t', '\n'], " ")).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frame_overwrites_the_previous_one_and_never_scrolls() {
        assert_eq!(
            frame("a\nb\n", 3),
            "\x1b[?2026h\x1b[Ha\x1b[K\r\nb\x1b[K\x1b[J\x1b[?2026l"
        );
        let low = frame("a\nb\nc\nd\n", 3);
        assert_eq!(low.matches("\r\n").count(), 2);
        assert!(low.contains("b\x1b[K\r\n… 2 more lines"), "{low:?}");
    }
}
