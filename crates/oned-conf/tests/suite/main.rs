//! Scenarios and properties of the crate, through its public interface only.

#![expect(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "helpers of tests: clippy.toml allows these in the test functions alone"
)]

use one_template::{Content, Template};
use oned_conf::Document;

mod editing;
mod properties;
mod reading;
mod vendor_files;

/// The file with every form of the grammar that the scenarios start from.
const FRONT_END: &str = include_str!("../fixtures/front-end.conf");

/// What OpenNebula reads from a text; `None` when it refuses, cuts or silently misreads it.
fn reference(text: &str) -> Option<Template> {
    one_template::read(text)
        .ok()
        .filter(|read| read.skipped == 0 && !read.cut)
}

/// Asserts that the document has the values that OpenNebula reads.
fn assert_agrees(document: &Document, template: &Template) {
    for (index, (name, content)) in template.attributes.iter().enumerate() {
        let named = || template.attributes.iter().filter(|(other, _)| other == name);
        let first = template.attributes.iter().position(|(other, _)| other == name) == Some(index);
        match content {
            Content::Single(text) if first => {
                assert_eq!(document.get(name).as_deref(), Some(text.value.as_str()), "{name}");
            }
            Content::Vector(entries) if first => {
                for (key, text) in entries {
                    let found = document.get_in(name, key);
                    assert_eq!(found.as_deref(), Some(text.value.as_str()), "{name}/{key}");
                }
            }
            _ => {}
        }
        let singles = named().filter_map(|(_, content)| match content {
            Content::Single(text) => Some(text.value.as_str()),
            Content::Vector(_) => None,
        });
        assert!(document.get_all(name).eq(singles), "{name}");
    }
}
