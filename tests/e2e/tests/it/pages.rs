//! Many scenarios run only with real packages or in `make test-all`. This test needs no cluster, so `make test` finds a renamed
//! heading whose commands they play.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;

fn sources(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() {
            found.extend(sources(&path)?);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
    Ok(found)
}

/// The string literals that begin with `start`, and have no escapes.
fn literals<'a>(source: &'a str, start: &str) -> impl Iterator<Item = &'a str> {
    source.split('"').filter(move |part| part.starts_with(start))
}

/// The text of the pages that a source file or one of its parent modules includes.
fn included_pages(source: &Path) -> Result<String> {
    let mut pages = String::new();
    let modules = source.ancestors().map(|path| path.with_extension("rs"));
    for module in modules.take_while(|module| module.is_file()) {
        let text = fs::read_to_string(&module)?;
        for page in literals(&text, "../").filter(|path| path.contains("/docs/")) {
            pages += &fs::read_to_string(module.with_file_name(page))?;
        }
    }
    Ok(pages)
}

#[test]
fn each_heading_that_a_scenario_names_is_on_its_page() -> Result<()> {
    let mut checked = 0;
    for source in sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it"))? {
        if source.ends_with(file!()) {
            continue;
        }
        let pages = included_pages(&source)?;
        for heading in literals(&fs::read_to_string(&source)?, "##") {
            assert!(
                pages.contains(heading),
                "{}: no page has {heading}",
                source.display()
            );
            checked += 1;
        }
    }
    assert!(checked > 0, "no scenario names a heading");
    Ok(())
}
