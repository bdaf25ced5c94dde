//! Properties for arbitrary text, for arbitrary files of the grammar, and for arbitrary values.

use one_template::{Content, Text};
use oned_conf::{Document, EditError, Editor, check_value};
use proptest::prelude::*;

use crate::{assert_agrees, reference};

/// Pieces of the grammar in any order: mostly invalid, often nearly valid.
fn fragments() -> impl Strategy<Value = String> {
    let piece = prop::sample::select(vec![
        "A",
        "B",
        "a_1",
        " = ",
        "=",
        " ",
        "\t",
        "\n",
        "\"",
        r#""x""#,
        r#""x y""#,
        "\\",
        "\\\"",
        "#",
        "# A = 1\n",
        "[",
        " [ ",
        "]",
        ", ",
        ",",
        "]]>",
        "1",
        "x",
        "é",
        "-",
        "\r",
        "\0",
        "A = 1\n",
        "A = [ K = 1 ]\n",
        r#"K = "v""#,
    ]);
    prop::collection::vec(piece, 0..24).prop_map(|pieces| pieces.concat())
}

fn name() -> impl Strategy<Value = String> {
    prop::sample::select(vec!["ALPHA", "beta", "Gamma_2", "DB", "IM_MAD"]).prop_map(str::to_owned)
}

fn key() -> impl Strategy<Value = String> {
    prop::sample::select(vec!["NAME", "Key", "THREADS", "z9"]).prop_map(str::to_owned)
}

/// Values with everything that has a meaning in the grammar.
fn value() -> impl Strategy<Value = String> {
    let piece = prop::sample::select(vec![
        "x", "7", "-", " ", "\n", "\"", "\\", "\\\"", "#", "=", ",", "[", "]", "é", "\r",
    ]);
    prop::collection::vec(piece, 0..6)
        .prop_map(|pieces| pieces.concat())
        .prop_filter("must be expressible", |value| check_value(value).is_ok())
}

/// A value as a person might write it.
fn written() -> impl Strategy<Value = String> {
    prop_oneof![
        "[a-z0-9/.:-]{1,8}",
        "\"[a-z0-9 #=,\\[\\]\n]{0,10}\"".prop_filter("would cut the file", |text| !text.contains("]]")),
        Just("\"say \\\"x\\\" \"".to_owned()),
        Just("a\\".to_owned()),
    ]
}

fn gap() -> impl Strategy<Value = &'static str> {
    prop::sample::select(vec![
        "",
        " ",
        "  ",
        "\t",
        "\n    ",
        " # note, = ]\n  ",
        "\n# K = 1\n",
    ])
}

fn vector() -> impl Strategy<Value = String> {
    let entry = (
        gap(),
        key(),
        prop::sample::select(vec!["=", " = ", "   = "]),
        written(),
        gap(),
    )
        .prop_map(|(before, key, equals, value, after)| format!("{before}{key}{equals}{value}{after}"));
    (gap(), prop::collection::vec(entry, 0..5))
        .prop_map(|(gap, entries)| format!("[{gap}{}]", entries.join(",")))
}

/// A file that OpenNebula reads, in any layout.
fn file() -> impl Strategy<Value = String> {
    let remark = prop::sample::select(vec![
        "\n",
        " # why\n",
        "\t\n\n",
        "\n# ALPHA = 1\n",
        "\n#DB = [ A = 1,\n# B = 2 ]\n",
    ]);
    let single = (name(), prop::sample::select(vec!["=", " = ", "    ="]), written())
        .prop_map(|(name, equals, value)| format!("{name}{equals}{value}"));
    let vector = (name(), vector()).prop_map(|(name, vector)| format!("{name} = {vector}"));
    let empty = name().prop_map(|name| format!("{name} =\n"));
    let item =
        (prop_oneof![4 => single, 3 => vector, 1 => empty], remark).prop_map(|(a, b)| format!("{a}{b}"));
    prop::collection::vec(item, 0..8).prop_map(|items| items.concat())
}

type Edit<'a> = &'a dyn Fn(&mut Document) -> Result<(), EditError>;

/// What OpenNebula reads, without places.
fn readings(text: &str) -> Vec<(String, Vec<(String, String)>)> {
    let template = reference(text).unwrap_or_else(|| panic!("OpenNebula would not read {text:?}"));
    template
        .attributes
        .into_iter()
        .map(|(name, content)| match content {
            Content::Single(text) => (name, vec![(String::new(), text.value)]),
            Content::Vector(entries) => (
                name,
                entries.into_iter().map(|(key, text)| (key, text.value)).collect(),
            ),
        })
        .collect()
}

/// The value that takes effect: the first attribute of the name, the first of the key.
fn place<'a>(attributes: &'a [(String, Content)], name: &str, key: Option<&str>) -> Option<&'a Text> {
    let (_, content) = attributes
        .iter()
        .find(|(found, _)| found.eq_ignore_ascii_case(name))?;
    match (content, key) {
        (Content::Single(text), None) => Some(text),
        (Content::Vector(entries), Some(key)) => entries
            .iter()
            .find(|(found, _)| found.eq_ignore_ascii_case(key))
            .map(|(_, text)| text),
        _ => None,
    }
}

/// Whether the new text is the old one with one piece inserted, or with a comma and a later piece.
fn only_inserted(old: &str, new: &str) -> bool {
    let same_end = old
        .bytes()
        .rev()
        .zip(new.bytes().rev())
        .take_while(|(a, b)| a == b)
        .count();
    let same_start = old.bytes().zip(new.bytes()).take_while(|(a, b)| a == b).count();
    if same_start + same_end >= old.len() {
        return true;
    }
    // Behind the comma the old text continues up to the second piece.
    new.as_bytes().get(same_start) == Some(&b',')
        && old[same_start..]
            .bytes()
            .zip(new[same_start + 1..].bytes())
            .take_while(|(a, b)| a == b)
            .count()
            + same_start
            + same_end
            >= old.len()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1500))]

    #[test]
    fn no_input_causes_a_panic(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
        if let Ok(document) = Document::parse(&bytes) {
            prop_assert_eq!(document.as_str().as_bytes(), bytes);
        }
    }

    /// An accepted text is printed unchanged and read as OpenNebula reads it; a refused one is one that OpenNebula
    /// refuses, cuts or misreads.
    #[test]
    fn accepts_what_opennebula_reads_whole(text in fragments()) {
        match (Document::parse(&text), reference(&text)) {
            (Ok(document), Some(template)) => {
                prop_assert_eq!(document.as_str(), &text);
                assert_agrees(&document, &template);
            }
            (Ok(_), None) => prop_assert!(false, "accepted, but OpenNebula does not read it"),
            (Err(error), Some(_)) => prop_assert!(text.contains(['\r', '\0']), "{}", error),
            (Err(_), None) => {}
        }
    }

    #[test]
    fn reads_every_file_of_the_grammar(text in file()) {
        let document = Document::parse(&text).unwrap();
        prop_assert_eq!(document.as_str(), &text);
        assert_agrees(&document, &reference(&text).unwrap());
    }

    #[test]
    fn set_changes_one_value_and_nothing_else(text in file(), name in name(), value in value()) {
        let mut document = Document::parse(&text).unwrap();
        let attributes = reference(&text).unwrap().attributes;
        let before = readings(&text);
        let is_vector = attributes.iter().find(|(found, _)| found.eq_ignore_ascii_case(&name))
            .is_some_and(|(_, content)| matches!(content, Content::Vector(_)));
        if is_vector {
            prop_assert!(document.set(&name, &value).is_err());
            prop_assert_eq!(document.as_str(), &text);
            return Ok(());
        }
        document.set(&name, &value).unwrap();
        prop_assert!(document.get(&name).is_some_and(|found| found == value));
        let after = readings(document.as_str());
        if let Some(old) = place(&attributes, &name, None) {
            let start = &text[..old.span.start];
            let end = &text[old.span.end..];
            prop_assert!(document.as_str().starts_with(start));
            prop_assert!(document.as_str().ends_with(end));
            prop_assert!(document.as_str().len() >= start.len() + end.len());
            let index = before.iter().position(|(found, _)| found.eq_ignore_ascii_case(&name)).unwrap();
            let mut wanted = before;
            wanted[index].1[0].1 = value.clone();
            prop_assert_eq!(after, wanted);
        } else {
            prop_assert!(only_inserted(&text, document.as_str()), "{:?}", document.as_str());
            prop_assert_eq!(after.len(), before.len() + 1);
            let mut without = after;
            without.retain(|(found, _)| !found.eq_ignore_ascii_case(&name));
            prop_assert_eq!(without, before);
        }
        let once = document.to_string();
        document.set(&name, &value).unwrap();
        prop_assert_eq!(document.to_string(), once);
    }

    #[test]
    fn set_in_changes_one_key_and_nothing_else(text in file(), name in name(), key in key(), value in value()) {
        let mut document = Document::parse(&text).unwrap();
        let attributes = reference(&text).unwrap().attributes;
        let before = readings(&text);
        let Some(index) = attributes.iter().position(|(found, _)| found.eq_ignore_ascii_case(&name)) else {
            prop_assert!(document.set_in(&name, &key, &value).is_err());
            return Ok(());
        };
        if matches!(attributes[index].1, Content::Single(_)) {
            prop_assert!(document.set_in(&name, &key, &value).is_err());
            return Ok(());
        }
        document.set_in(&name, &key, &value).unwrap();
        prop_assert!(document.get_in(&name, &key).is_some_and(|found| found == value));
        let after = readings(document.as_str());
        let mut wanted = before;
        if let Some(old) = place(&attributes, &name, Some(&key)) {
            let start = &text[..old.span.start];
            let end = &text[old.span.end..];
            prop_assert!(document.as_str().starts_with(start));
            prop_assert!(document.as_str().ends_with(end));
            let entry = wanted[index].1.iter_mut().find(|(found, _)| found.eq_ignore_ascii_case(&key));
            entry.unwrap().1 = value.clone();
        } else {
            prop_assert!(only_inserted(&text, document.as_str()), "{:?}", document.as_str());
            wanted[index].1.push((key.to_ascii_uppercase(), value.clone()));
        }
        prop_assert_eq!(after, wanted);
        let once = document.to_string();
        document.set_in(&name, &key, &value).unwrap();
        prop_assert_eq!(document.to_string(), once);
    }

    /// One of several vectors of a name changes, the others do not.
    #[test]
    fn set_in_where_changes_the_first_vector_that_is_chosen(
        vectors in prop::collection::vec(vector(), 1..5), selector in key(), which in 0_usize..5, key in key(),
        value in value(),
    ) {
        let text = format!("MAD = {}\n", vectors.join("\nMAD = "));
        let mut document = Document::parse(&text).unwrap();
        let before = readings(&text);
        let find = |keys: &[(String, String)], name: &str| {
            keys.iter().find(|(found, _)| found.eq_ignore_ascii_case(name)).map(|(_, value)| value.clone())
        };
        let Some(chosen) = before.get(which).and_then(|(_, keys)| find(keys, &selector)) else { return Ok(()) };
        document.set_in_where("mad", &selector, &chosen, &key, &value).unwrap();
        let index = before.iter().position(|(_, keys)| find(keys, &selector).as_ref() == Some(&chosen)).unwrap();
        let mut wanted = before;
        match wanted[index].1.iter_mut().find(|(found, _)| found.eq_ignore_ascii_case(&key)) {
            Some((_, old)) => *old = value,
            None => wanted[index].1.push((key.to_ascii_uppercase(), value)),
        }
        prop_assert_eq!(readings(document.as_str()), wanted);
    }

    /// The chosen vector gets the keys, or there is one vector more of exactly these keys, and the file says the rest
    /// as before.
    #[test]
    fn put_vector_defines_or_completes_one_and_nothing_else(
        text in file(), name in name(), selector in key(), chosen in prop_oneof![value(), Just("7".to_owned())],
        entries in prop::collection::btree_map(key(), value(), 0..4),
    ) {
        let mut document = Document::parse(&text).unwrap();
        let attributes = reference(&text).unwrap().attributes;
        let before = readings(&text);
        let same = |a: &str, b: &str| a.eq_ignore_ascii_case(b);
        let mut pairs: Vec<(&str, &str)> = entries.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
        pairs.retain(|(key, _)| !same(key, &selector));
        let ours = |(found, content): &(String, Content)| same(found, &name).then_some(content).cloned();
        let index = attributes.iter().position(|attribute| match ours(attribute) {
            Some(Content::Vector(keys)) =>
                keys.iter().any(|(key, text)| same(key, &selector) && text.value == chosen),
            _ => false,
        });
        let single = attributes.iter().any(|attribute| matches!(ours(attribute), Some(Content::Single(_))));
        if index.is_none() && single {
            prop_assert!(document.put_vector(&name, &selector, &chosen, &pairs).is_err());
            prop_assert_eq!(document.as_str(), &text);
            return Ok(());
        }
        document.put_vector(&name, &selector, &chosen, &pairs).unwrap();
        let after = readings(document.as_str());
        let mut wanted = before;
        if let Some(index) = index {
            for (key, value) in &pairs {
                match wanted[index].1.iter_mut().find(|(found, _)| same(found, key)) {
                    Some((_, old)) => (*value).clone_into(old),
                    None => wanted[index].1.push((key.to_ascii_uppercase(), (*value).to_owned())),
                }
            }
        } else {
            prop_assert!(only_inserted(&text, document.as_str()), "{:?}", document.as_str());
            let vector: Vec<_> = std::iter::once((selector.as_str(), chosen.as_str())).chain(pairs.iter().copied())
                .map(|(key, value)| (key.to_ascii_uppercase(), value.to_owned())).collect();
            let place = after.iter().rposition(|(found, _)| same(found, &name)).unwrap();
            if wanted.iter().any(|(found, _)| same(found, &name)) {
                let last = wanted.iter().rposition(|(found, _)| same(found, &name)).unwrap();
                prop_assert_eq!(place, last + 1);
            }
            wanted.insert(place, (name.to_ascii_uppercase(), vector));
        }
        prop_assert_eq!(after, wanted);
        let once = document.to_string();
        document.put_vector(&name, &selector, &chosen, &pairs).unwrap();
        prop_assert_eq!(document.to_string(), once);
    }

    #[test]
    fn set_all_leaves_everything_else(
        text in file(), name in name(), values in prop::collection::vec(value(), 0..3),
    ) {
        let mut document = Document::parse(&text).unwrap();
        let values: Vec<&str> = values.iter().map(String::as_str).collect();
        if document.set_all(&name, &values).is_err() {
            prop_assert_eq!(document.as_str(), &text);
            return Ok(());
        }
        let mut found: Vec<_> = document.get_all(&name).collect();
        let mut wanted = values.clone();
        found.sort();
        wanted.sort_unstable();
        wanted.dedup();
        prop_assert_eq!(found, wanted);
        let others = |text: &str| {
            let mut all = readings(text);
            all.retain(|(found, _)| !found.eq_ignore_ascii_case(&name));
            all
        };
        prop_assert_eq!(others(document.as_str()), others(&text));
        prop_assert_eq!(document.as_str().matches("# why\n").count(), text.matches("# why\n").count());
    }

    #[test]
    fn a_series_says_what_its_single_edits_say(
        text in file(),
        edits in prop::collection::vec((0..7, name(), key(), prop_oneof![value(), "[ab]"], "[ab]"), 0..12),
    ) {
        let original = Document::parse(&text).unwrap();
        let mut single = original.clone();
        let mut series = Editor::new(&original);
        for (kind, name, key, value, chosen) in &edits {
            let (expected, found) = match kind {
                0 => (single.set(name, value), series.set(name, value)),
                1 => (single.set_all(name, &[value, chosen]), series.set_all(name, &[value, chosen])),
                2 => (single.set_in(name, key, value), series.set_in(name, key, value)),
                3 => (single.add_vector(name, &[(key, value)]), series.add_vector(name, &[(key, value)])),
                4 => (
                    single.put_vector(name, "NAME", chosen, &[(key, value)]),
                    series.put_vector(name, "NAME", chosen, &[(key, value)]),
                ),
                5 => (
                    single.set_in_where(name, "NAME", chosen, key, value),
                    series.set_in_where(name, "NAME", chosen, key, value),
                ),
                _ => {
                    prop_assert_eq!(single.remove_where(name, "NAME", chosen), Ok(series.remove_where(name, "NAME", chosen)));
                    continue;
                }
            };
            prop_assert_eq!(found, expected);
        }
        // Only the order among attributes of one name has a meaning.
        let by_name = |document: Document| {
            let mut all = readings(document.as_str());
            all.sort_by(|(a, _), (b, _)| a.cmp(b));
            all
        };
        prop_assert_eq!(by_name(series.finish().unwrap()), by_name(single));
    }

    /// After any edit of any accepted text OpenNebula reads the requested value, or nothing changed.
    #[test]
    fn an_edit_is_right_or_not_made(text in fragments(), value in value()) {
        let Ok(mut document) = Document::parse(&text) else { return Ok(()) };
        let edits: [(Option<&str>, Edit<'_>); 4] = [
            (None, &|d| d.set("A", &value)),
            (Some("K"), &|d| d.set_in("A", "K", &value)),
            (None, &|d| d.set_all("A", &[&value])),
            (Some("L"), &|d| d.put_vector("A", "K", "1", &[("L", &value)])),
        ];
        for (key, edit) in edits {
            let before = document.to_string();
            let made = edit(&mut document);
            let Some(template) = reference(document.as_str()) else {
                panic!("OpenNebula would not read {:?}", document.as_str());
            };
            if made.is_err() {
                prop_assert_eq!(document.as_str(), &before);
            } else if key != Some("L") {
                let read = place(&template.attributes, "A", key).map(|text| text.value.as_str());
                prop_assert_eq!(read, Some(value.as_str()));
            } else {
                let found = document.get_in_where("A", "K", "1", "L");
                prop_assert_eq!(found.as_deref(), Some(value.as_str()));
            }
        }
    }
}
