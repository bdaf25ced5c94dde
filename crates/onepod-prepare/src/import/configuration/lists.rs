//! Carries the operator's change of a list over to the list of this release, which must keep its own new entries. Pure.

use serde_json::Value;

/// A value as the old release ships it, as the operator has it, and as this release ships it. Null where there is none.
#[derive(Debug, Clone, Copy)]
pub(super) struct Versions<'a> {
    pub(super) default: &'a Value,
    pub(super) own: &'a Value,
    pub(super) release: &'a Value,
}

/// Values for the chart, each with the suffix of its name.
type Edits = Vec<(&'static str, Value)>;

/// `None` if it is not a list. In OpenNebula's own grammar, a text can be one.
pub(super) fn edits(versions: Versions<'_>, has_lists_in_texts: bool) -> Option<Edits> {
    let all = [versions.default, versions.own, versions.release];
    if let [Some(default), Some(own), Some(release)] = all.map(Value::as_str) {
        return has_lists_in_texts
            .then(|| of_arguments([default, own, release]).or_else(|| of_words([default, own, release])))?;
    }
    let [default, own, release] = all.map(|value| match value {
        Value::Null => Some(Vec::new()),
        _ => value.as_array()?.iter().map(Value::as_str).collect(),
    });
    (has_lists_in_texts || versions.release.is_array()).then_some(())?;
    Some(with_suffixes(
        difference(&[default?, own?, release?]),
        |entries| entries.into(),
    ))
}

/// The entries to add to the release's list, and those to remove from it.
fn difference<'a>([default, own, release]: &[Vec<&'a str>; 3]) -> [Vec<&'a str>; 2] {
    [
        own.iter()
            .filter(|entry| !default.contains(entry) && !release.contains(entry))
            .copied()
            .collect(),
        default
            .iter()
            .filter(|entry| !own.contains(entry) && release.contains(entry))
            .copied()
            .collect(),
    ]
}

fn with_suffixes<T>(lists: [Vec<T>; 2], value: impl Fn(&[T]) -> Value) -> Edits {
    let lists = ["+", "-"]
        .into_iter()
        .zip(lists)
        .filter(|(_, entries)| !entries.is_empty());
    lists.map(|(suffix, entries)| (suffix, value(&entries))).collect()
}

fn items(text: &str) -> Vec<&str> {
    text.split(',')
        .map(str::trim)
        .filter(|item| !item.is_empty())
        .collect()
}

fn of_words(texts: [&str; 3]) -> Option<Edits> {
    let lists = texts.map(items);
    let is_list = lists[0].len() > 1
        && !lists
            .iter()
            .flatten()
            .any(|item| item.contains(char::is_whitespace));
    is_list.then(|| with_suffixes(difference(&lists), |entries| entries.into()))
}

/// For a driver's arguments such as `-t 15 -d a,b`. The chart can change only their lists, so any other change needs the whole text.
fn of_arguments(texts: [&str; 3]) -> Option<Edits> {
    let [default, own, release] = texts.map(options);
    let all = [default?, own?, release?];
    let mut names: Vec<&str> = Vec::new();
    for (name, _) in all.iter().rev().flatten() {
        if !names.contains(name) {
            names.push(name);
        }
    }
    let (mut merged, mut changes, mut needs_whole) = (Vec::new(), [Vec::new(), Vec::new()], false);
    for name in names {
        let values @ [default, own, release] = all.each_ref().map(|options| {
            options
                .iter()
                .find(|option| option.0 == name)
                .map_or("", |option| option.1)
        });
        let value = if values.iter().any(|value| value.contains(',')) {
            let [added, removed] = difference(&values.map(items));
            for (change, entries) in changes.iter_mut().zip([&added, &removed]) {
                if !entries.is_empty() {
                    change.push(format!("{name} {}", entries.join(",")));
                }
            }
            items(release)
                .into_iter()
                .filter(|entry| !removed.contains(entry))
                .chain(added)
                .collect::<Vec<_>>()
                .join(",")
        } else {
            needs_whole |= own != default;
            if own == default { release } else { own }.to_owned()
        };
        if !value.is_empty() {
            merged.push(format!("{name} {value}"));
        }
    }
    Some(if needs_whole {
        vec![("", merged.join(" ").into())]
    } else {
        with_suffixes(changes, |options| options.join(" ").into())
    })
}

/// `None` unless the text has only options with a value each.
fn options(text: &str) -> Option<Vec<(&str, &str)>> {
    let words: Vec<_> = text.split_whitespace().collect();
    words
        .chunks(2)
        .map(|pair| match *pair {
            [name, value] if name.starts_with('-') && !value.starts_with('-') => Some((name, value)),
            _ => None,
        })
        .collect()
}
