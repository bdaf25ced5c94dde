//! The records that the declared cloud of an earlier release has left in the zone.

use super::*;

#[fault]
fn the_records_of_6114b33_still_count(bed: &mut TestBed) -> Result<()> {
    the_records_still_count(bed, "6114b33")
}

#[fault]
fn the_records_of_eb2bac68_still_count(bed: &mut TestBed) -> Result<()> {
    the_records_still_count(bed, "eb2bac68")
}

#[fault]
fn the_records_of_2931480f_still_count(bed: &mut TestBed) -> Result<()> {
    the_records_still_count(bed, "2931480f")
}

#[fault]
fn the_records_of_4469da95_still_count(bed: &mut TestBed) -> Result<()> {
    the_records_still_count(bed, "4469da95")
}

#[fault]
fn the_records_of_ec7167d7_still_count(bed: &mut TestBed) -> Result<()> {
    the_records_still_count(bed, "ec7167d7")
}

fn the_records_still_count(bed: &mut TestBed, release: &str) -> Result<()> {
    let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../crates/onepod/tests/data/stored");
    let sample = stored.join(release).join("declared");
    // The file appears only after the records.
    bed.pod.set("ONEPOD_CLOUD", "/cloud/cloud.yaml");
    write(bed, "other.yaml", "")?;
    let front_end = bed.start_services()?;
    // The records depend on ids, and the deleted template had the first one.
    bed.call("one.template.allocate", &[Text("NAME = old")])?;
    bed.call("one.template.delete", &[Int(0)])?;
    // Made by hand, so that only the stored record says that they were declared. `old` is a new template with a deleted one's name.
    bed.call("one.cluster.allocate", &[Text("east")])?;
    for name in ["small", "old"] {
        let template =
            format!("NAME = {name}\nCPU = 1\nMEMORY = 64\nCONTEXT = [NETWORK = YES, GREETING = hello]");
        bed.call("one.template.allocate", &[Text(&template)])?;
    }
    let zone = fs::read_to_string(sample.join("zone.xml"))?;
    bed.call("one.zone.update", &[Int(0), Text(&zone), Int(1)])?;
    let cloud = fs::read_to_string(sample.join("cloud.yaml"))?;
    let less = cloud.replace("east: {}", "{}").replace(", GREETING: hello", "");
    declare(bed, &less)?;
    let status = wait_for(&front_end, "drifted")?;
    expect(
        &status,
        &[
            "was created or restored after",
            "clusters.east is no longer declared",
            "CONTEXT.GREETING is no longer declared",
        ],
    )?;
    id(bed, "template", "old").map(drop)
}
