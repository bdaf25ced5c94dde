//! The page with the results. It has a section for each measurement, which only a run of that measurement replaces.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context as _, Result};

use crate::machine;
use crate::table::Table;

const INTRODUCTION: &str = "# Benchmarks

`make bench` writes this page, and `cargo xtask bench -- --only SECTION` writes one section. Measurements that the manual does not rely on are only printed.
The figures hold only for the machine of their section, so compare the ratios to the first line of a table. Figures with simulated OpenNebula only show
onepod's own share; [what is tested](../tested-on.md) says which real packages ran. [Performance](../performance.md) explains the goals that are missed.
";

/// Replaces the section `name` of the file, or adds it at the end.
pub(crate) fn write_section(file: &Path, name: &str, tables: &[Table]) -> Result<()> {
    let page = match fs::read_to_string(file) {
        Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
        page => page.with_context(|| file.display().to_string())?,
    };
    let body = format!("Measured on {}.\n{}", machine::describe(), as_text(tables));
    fs::write(file, with_section(&page, name, &body)).with_context(|| file.display().to_string())
}

pub(crate) fn as_text(tables: &[Table]) -> String {
    tables.iter().map(|table| format!("\n{table}")).collect()
}

fn with_section(page: &str, name: &str, body: &str) -> String {
    const HEADING: &str = "\n## ";
    let section = format!("{name}\n\n{body}");
    let mut sections: Vec<&str> = page.split(HEADING).skip(1).collect();
    match sections.iter_mut().find(|old| old.lines().next() == Some(name)) {
        Some(old) => *old = &section,
        None => sections.push(&section),
    }
    format!("{INTRODUCTION}{HEADING}{}", sections.join(HEADING))
}

#[test]
fn a_run_replaces_only_its_own_section() {
    let page = with_section(&with_section("", "calls", "### old\n"), "call", "kept\n");
    assert_eq!(
        with_section(&page, "calls", "### new\n"),
        format!("{INTRODUCTION}\n## calls\n\n### new\n\n## call\n\nkept\n")
    );
}
