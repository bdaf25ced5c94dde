//! The chart as it is released. The chart of a checkout names no image, and refuses to render until the values do.

use std::path::Path;
use std::{fs, io};

use serde_json::Value;

use crate::helm;

/// The annotation in which a released chart names the build of its image.
pub const IMAGE_ANNOTATION: &str = "opennebula-kubernetes/image";

/// Copies the chart into a folder. The copy's build is its `appVersion`, which is the tag of the image on the nodes of a test cluster.
pub fn copy_chart(to: &Path) -> io::Result<()> {
    copy_folder(&helm::opennebula(), to)?;
    let file = to.join("Chart.yaml");
    let text = fs::read_to_string(&file)?;
    let chart: Value = serde_saphyr::from_str(&text).map_err(io::Error::other)?;
    let annotations = format!("\nannotations:\n  {IMAGE_ANNOTATION}: {}\n", chart["appVersion"]);
    fs::write(file, text.replacen("\nannotations:\n", &annotations, 1))
}

/// Copies a folder with everything below it.
pub fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.path().is_dir() {
            copy_folder(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}
