//! Text outside of ASCII, on a server whose default character set is latin1, as that of the tests is.

use crate::backup_steps::{back_up, configure, restore_after_loss};
use crate::prelude::*;

const PAGE: &str = include_str!("../../../../docs/databases.md");

/// Characters of two and three bytes, and one whose second byte Windows-1252 leaves undefined. oned's XML-RPC library can refuse those
/// of four bytes (seen with 7.4.0).
const TEXT: &str = "Grüße Ё 雲";

/// What oned writes is stored as UTF-8, and comes back from a backup. Text that a plain oned has encoded twice keeps its meaning, new
/// text matches it, and the page's statements repair both.
#[fault]
fn text_keeps_its_meaning(bed: &mut TestBed) -> Result<()> {
    let once = "body";
    let twice = "CONVERT(body USING latin1)";
    configure(bed)?;
    let mut front_end = bed.start_with_data()?;
    write(bed)?;
    expect_text(bed, once, 1)?;
    back_up(&front_end)?;
    front_end.stop()?;
    let mut front_end = restore_after_loss(bed)?;
    expect_text(bed, once, 1)?;
    front_end.stop()?;

    // Only MySQL's library gets such sessions, and the simulator acts like it.
    if !support::image::is_simulated(bed.image.root()) && !has_library_of_mysql(bed)? {
        println!("\nskipped: text that is encoded twice: needs an oned with MySQL's library");
        return Ok(());
    }
    bed.query("UPDATE opennebula.vm_pool SET body = CONVERT(CAST(body AS BINARY) USING latin1)")?;
    let mut front_end = bed.start_again()?;
    front_end.wait_output("encoded twice")?;
    until("the finding in the status", Duration::from_secs(30), || {
        expect(
            &front_end.run(&["onepod", "status"])?,
            &["has text that is encoded twice, so names"],
        )
    })?;
    write(bed)?;
    expect_text(bed, twice, 2)?;
    front_end.stop()?;

    let (_, section) = PAGE
        .split_once("### Text that is encoded twice")
        .context("no section")?;
    let repair = section.split("```").find_map(|block| block.strip_prefix("sql"));
    bed.query(repair.context("no statements")?)?;
    let mut front_end = bed.start_again()?;
    expect_text(bed, once, 2)?;
    front_end.stop()
}

fn has_library_of_mysql(bed: &TestBed) -> Result<bool> {
    let oned = fs::read(bed.image.root().join("usr/bin/oned"))?;
    Ok(String::from_utf8_lossy(&oned).contains("libmysqlclient.so"))
}

fn write(bed: &TestBed) -> Result<()> {
    allocate_vm(&bed.session(), &format!("NAME = \"text\"\nNOTE = \"{TEXT}\"")).map(drop)
}

/// Fails unless so many virtual machines have the text: in the API, and in the bytes of the expression `stored`.
fn expect_text(bed: &TestBed, stored: &str, expected: usize) -> Result<()> {
    let bytes: String = TEXT.bytes().map(|byte| format!("{byte:02X}")).collect();
    let ids = bed.query(&format!(
        "SELECT oid FROM opennebula.vm_pool WHERE HEX({stored}) LIKE '%{bytes}%'"
    ))?;
    ensure!(
        ids.lines().count() == expected,
        "the text is in {stored} of {ids:?}"
    );
    for id in ids.lines() {
        expect(&bed.call("one.vm.info", &[Int(id.parse()?)])?, &[TEXT])?;
    }
    Ok(())
}
