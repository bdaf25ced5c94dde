//! Finds the variables in a value of `CONTEXT` as oned does (7.4.0, `src/parsers/vm_var_parser.l` and `vm_var_syntax.y`).

const BLANKS: [char; 2] = [' ', '\t'];

#[derive(Default)]
pub(super) struct Scan<'a> {
    pub(super) variables: Vec<Variable<'a>>,
    /// Whether the text ends with a backslash that escapes nothing.
    pub(super) has_open_escape: bool,
}

pub(super) struct Variable<'a> {
    /// Empty in `${a}` and `$(a)`, with which oned refuses the guest.
    pub(super) name: &'a str,
    pub(super) has_key: bool,
    pub(super) ending: Ending,
}

#[derive(PartialEq, Eq)]
pub(super) enum Ending {
    Plain,
    /// oned drops the line break.
    LineBreak,
    /// oned takes what follows for a part of the variable, even on the next line, and refuses the guest.
    Invalid,
}

pub(super) fn scan(text: &str) -> Scan<'_> {
    let mut scan = Scan::default();
    let mut rest = text;
    while let Some(start) = rest.find(['\\', '$']) {
        let (sign, after_sign) = rest[start..].split_at(1);
        if sign == "\\" {
            scan.has_open_escape = after_sign.is_empty();
            rest = without_first_character(after_sign);
            continue;
        }
        let (name, after_name) = split_word(after_sign);
        rest = strip_key(after_name).unwrap_or(after_name);
        scan.variables.push(Variable {
            name,
            has_key: after_name.starts_with('['),
            ending: ending(rest),
        });
        // oned copies the character that ends a variable, so a backslash there escapes nothing.
        rest = rest.trim_start_matches('\n');
        if !rest.starts_with('$') {
            rest = without_first_character(rest);
        }
    }
    scan
}

fn ending(after_variable: &str) -> Ending {
    let next = after_variable.trim_start_matches('\n');
    let continues = next.starts_with(|letter| letter == '[' || is_in_word(letter))
        || next.trim_start_matches(BLANKS).starts_with(['=', ',', ']']);
    if continues {
        Ending::Invalid
    } else if after_variable.starts_with('\n') {
        Ending::LineBreak
    } else {
        Ending::Plain
    }
}

/// The text after `[KEY]`, `[KEY, OTHER=value]` or `[KEY, OTHER="a value"]`.
fn strip_key(text: &str) -> Option<&str> {
    let mut rest = strip_word(text.strip_prefix('[')?)?;
    if let Some(condition) = rest.strip_prefix(',') {
        let value = strip_word(condition)?.strip_prefix('=')?;
        rest = strip_value(value.trim_start_matches(BLANKS))?.trim_start_matches(BLANKS);
    }
    rest.strip_prefix(']')
}

/// The text after a word and the blanks around that word.
fn strip_word(text: &str) -> Option<&str> {
    let (word, rest) = split_word(text.trim_start_matches(BLANKS));
    (!word.is_empty()).then(|| rest.trim_start_matches(BLANKS))
}

/// Unlike a word, a value without quotes has no underscore.
fn strip_value(text: &str) -> Option<&str> {
    if let Some(quoted) = text.strip_prefix('"') {
        return quoted.split_once('"').map(|(_, rest)| rest);
    }
    let rest = text.trim_start_matches(|letter: char| letter.is_ascii_alphanumeric());
    (rest.len() < text.len()).then_some(rest)
}

fn split_word(text: &str) -> (&str, &str) {
    text.split_at(text.find(|letter| !is_in_word(letter)).unwrap_or(text.len()))
}

fn is_in_word(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

fn without_first_character(text: &str) -> &str {
    text.strip_prefix(|_: char| true).unwrap_or(text)
}
