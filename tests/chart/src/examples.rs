//! The blocks of values in the pages of docs/.

use std::{fs, io};

use serde_json::Value;

use crate::helm;

/// The name of its page and the files of values for each block. The examples of a page build on its first one.
pub fn documented() -> io::Result<Vec<(String, [String; 2])>> {
    let parse = |text: &str| serde_saphyr::from_str::<Value>(text).map_err(io::Error::other);
    let defaults = parse(&fs::read_to_string(helm::opennebula().join("values.yaml"))?)?;
    let mut examples = Vec::new();
    for entry in fs::read_dir(helm::repository().join("docs"))? {
        let path = entry?.path();
        if path.extension().is_none_or(|extension| extension != "md") {
            continue;
        }
        let page = fs::read_to_string(&path)?;
        let mut first = None;
        for block in page
            .split("```yaml\n")
            .skip(1)
            .filter_map(|rest| rest.split("```").next())
        {
            // Other blocks are files of OpenNebula or Prometheus.
            if parse(block)?
                .as_object()
                .is_some_and(|values| values.keys().all(|name| defaults.get(name).is_some()))
            {
                let name = path.file_name().unwrap_or_default().to_string_lossy();
                examples.push((
                    format!("docs/{name}"),
                    [*first.get_or_insert(block), block].map(str::to_owned),
                ));
            }
        }
    }
    Ok(examples)
}
