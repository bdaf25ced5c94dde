//! Tables for a terminal: minor columns are dropped when the width does not suffice, and the last column wraps.

use super::advice;
use super::terminal::{View, sanitize};

/// Minor columns are dropped until the last column has this width, in characters.
const MIN_LAST_WIDTH: usize = 24;

const COLUMN_GAP: usize = 2;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Colour {
    Plain,
    Good,
    Busy,
    Warn,
    Bad,
    Dim,
    Head,
}

impl Colour {
    fn code(self) -> &'static str {
        match self {
            Self::Plain => "",
            Self::Good => "\x1b[32m",
            Self::Busy => "\x1b[36m",
            Self::Warn => "\x1b[33m",
            Self::Bad => "\x1b[31m",
            Self::Dim => "\x1b[2m",
            Self::Head => "\x1b[1m",
        }
    }
}

/// Colours the text if the view allows it.
pub(super) fn paint(text: &str, colour: Colour, view: View) -> String {
    if view.colour && colour != Colour::Plain && !text.is_empty() {
        format!("{}{text}\x1b[0m", colour.code())
    } else {
        text.to_owned()
    }
}

#[derive(Debug, Clone)]
pub(super) struct Cell {
    text: String,
    colour: Colour,
}

pub(super) fn cell(text: impl AsRef<str>) -> Cell {
    coloured(text, Colour::Plain)
}

/// A coloured cell; an empty text becomes a dash.
pub(super) fn coloured(text: impl AsRef<str>, colour: Colour) -> Cell {
    let text = sanitize(text.as_ref());
    Cell {
        text: if text.is_empty() { "-".to_owned() } else { text },
        colour,
    }
}

/// A table whose last column is a message of any length.
#[derive(Debug)]
pub(super) struct Table<const N: usize> {
    head: [&'static str; N],
    /// The heads of the columns to drop on a narrow terminal, in this order.
    minor: &'static [&'static str],
    rows: Vec<[Cell; N]>,
}

impl<const N: usize> Table<N> {
    pub(super) fn new(head: [&'static str; N], minor: &'static [&'static str]) -> Self {
        Self {
            head,
            minor,
            rows: Vec::new(),
        }
    }

    pub(super) fn push(&mut self, row: [Cell; N]) {
        self.rows.push(row);
    }

    /// The table as text; nothing if it has no rows.
    pub(super) fn render(&self, view: View) -> String {
        if self.rows.is_empty() {
            return String::new();
        }
        let head = self.head.map(|head| coloured(head, Colour::Head));
        let rows = std::iter::once(&head).chain(&self.rows);
        let mut widths = [0; N];
        for row in rows.clone() {
            for (width, cell) in widths.iter_mut().zip(row) {
                *width = length(&cell.text).max(*width);
            }
        }
        // Columns without a width are not padded: the last one, and those that are dropped.
        let last = widths.last_mut().map_or_default(std::mem::take);
        let padded = |widths: [usize; N]| -> usize {
            let widths = widths.iter().filter(|width| **width > 0);
            widths.map(|width| width + COLUMN_GAP).sum()
        };
        let position = |name| self.head.iter().position(|head| head == name);
        let mut minor = self.minor.iter().filter_map(position);
        while view
            .width
            .is_some_and(|width| padded(widths) + last.min(MIN_LAST_WIDTH) > width)
            && let Some(dropped) = minor.next().and_then(|column| widths.get_mut(column))
        {
            *dropped = 0;
        }
        let indent = padded(widths);
        if let Some(width) = view
            .width
            .filter(|width| indent + last.min(MIN_LAST_WIDTH) > *width)
        {
            return rows.map(|row| stacked(row, width, view)).collect();
        }
        let room = view.width.map_or(usize::MAX, |width| width - indent);
        let mut out = String::new();
        for row in rows {
            let mut line = String::new();
            for (cell, width) in row.iter().zip(widths).filter(|(_, width)| *width > 0) {
                line += &paint(&cell.text, cell.colour, view);
                line += &" ".repeat(width + COLUMN_GAP - length(&cell.text));
            }
            let last = row.last().cloned().unwrap_or_else(|| cell(""));
            for part in wrap(&advice::for_reader(&last.text), room) {
                line += &paint(&part, last.colour, view);
                out += line.trim_end();
                out.push('\n');
                line = " ".repeat(indent);
            }
        }
        out
    }
}

/// A row whose columns do not fit side by side, for example with a long path: the last one gets lines of its own.
fn stacked(row: &[Cell], width: usize, view: View) -> String {
    let Some((last, leading)) = row.split_last() else {
        return String::new();
    };
    let names: Vec<&str> = leading.iter().map(|cell| cell.text.as_str()).collect();
    let room = width.saturating_sub(COLUMN_GAP).max(1);
    let colour = leading.first().map_or(Colour::Plain, |cell| cell.colour);
    let mut out = String::new();
    for line in wrap(&names.join(", "), room)
        .iter()
        .filter(|line| !line.is_empty())
    {
        out += &paint(line, colour, view);
        out.push('\n');
    }
    for line in wrap(&advice::for_reader(&last.text), room) {
        out += &" ".repeat(COLUMN_GAP);
        out += &paint(&line, last.colour, view);
        out.push('\n');
    }
    out
}

fn length(text: &str) -> usize {
    text.chars().count()
}

/// Wraps text at spaces, and inside words that are longer than a line. Returns at least one line.
///
/// A command between backticks stays whole, because a line feed would end it when it is pasted. The terminal wraps a longer one.
pub(crate) fn wrap(text: &str, width: usize) -> Vec<String> {
    let mut lines = Vec::new();
    let mut line = String::new();
    for mut word in words(text) {
        if !line.is_empty() && length(&line) + 1 + length(word) > width {
            lines.push(std::mem::take(&mut line));
        }
        while length(word) > width && !word.contains(' ') {
            let cut = word.char_indices().nth(width).map_or(word.len(), |(at, _)| at);
            let (part, rest) = word.split_at(cut);
            lines.push(part.to_owned());
            word = rest;
        }
        if !line.is_empty() {
            line.push(' ');
        }
        line += word;
    }
    lines.push(line);
    lines
}

/// Splits at the spaces outside of backticks. A backtick after a space closes nothing: Ruby's backtraces have only opening ones.
fn words(text: &str) -> Vec<&str> {
    let mut code_end = 0;
    let mut words = Vec::new();
    let mut start = 0;
    for (index, mark) in text.match_indices([' ', '`']) {
        if index < code_end {
            continue;
        }
        let (_, after) = text.split_at(index + 1);
        if mark == " " {
            words.extend(text.get(start..index));
            start = index + 1;
        } else if let Some((code, _)) = after.split_once('`').filter(|(code, _)| !code.ends_with(' ')) {
            code_end = index + code.len() + 2;
        }
    }
    words.extend(text.get(start..));
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    fn view(width: usize) -> View {
        View {
            width: Some(width),
            colour: false,
        }
    }

    fn table() -> Table<4> {
        let mut table = Table::new(["NAME", "PID", "MEMORY", "REMARK"], &["PID", "MEMORY"]);
        table.push([cell("oned"), cell("12"), cell("180 MiB"), cell("")]);
        table.push([
            cell("x"),
            cell("7"),
            cell("-"),
            cell("address already in use by another process"),
        ]);
        table
    }

    #[test]
    fn drops_minor_columns_and_wraps_the_last() {
        insta::assert_snapshot!(table().render(view(60)), @r"
        NAME  PID  MEMORY   REMARK
        oned  12   180 MiB  -
        x     7    -        address already in use by another
                            process
        ");
        insta::assert_snapshot!(table().render(view(40)), @r"
        NAME  MEMORY   REMARK
        oned  180 MiB  -
        x     -        address already in use by
                       another process
        ");
    }

    #[test]
    fn a_long_name_puts_the_last_column_below() {
        let mut table = Table::new(["NAME", "ID", "PROBLEM"], &[]);
        table.push([
            cell("a-name-that-leaves-no-room"),
            cell("7"),
            cell("its file is missing"),
        ]);
        insta::assert_snapshot!(table.render(view(36)), @r"
        NAME, ID
          PROBLEM
        a-name-that-leaves-no-room, 7
          its file is missing
        ");
    }

    #[test]
    fn no_line_exceeds_the_width() {
        for width in 20..120 {
            for line in table().render(view(width)).lines() {
                assert!(length(line) <= width, "{width}: {line}");
            }
        }
    }

    #[test]
    fn a_command_is_never_wrapped() {
        assert_eq!(
            wrap("in `a' b c, run `onepod host check`. Then wait", 10),
            ["in `a' b", "c, run", "`onepod host check`.", "Then wait"]
        );
    }

    #[test]
    fn wraps_long_words_and_replaces_control_characters() {
        assert_eq!(wrap("ab cdefghij k", 4), ["ab", "cdef", "ghij", "k"]);
        assert_eq!(wrap("", 4), [""]);
        assert_eq!(cell("a\u{1b}[2Jb\nc\u{9b}d").text, "a\\u{1b}[2Jb c\\u{9b}d");
    }
}
