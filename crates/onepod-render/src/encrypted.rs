//! Has oned encrypt a secret that its packages leave in clear for every user of a datastore.

use oned_conf::Document;
use onepod_settings::overrides::Override;
use onepod_settings::vendor::File;
use onepod_settings::vendor::keys::{DATASTORE_ENCRYPTED, S3_SECRET_ATTRIBUTE};

use super::{Edit, Problem, line};

/// The first release line whose driver for restic knows the attribute.
const SINCE: (u32, u32) = (7, 4);

/// Adds the attribute to the list that the file gets: that of the user among `edits`, or else that of `text`.
pub(super) fn complete(file: &File, release: &str, text: &str, edits: &mut Vec<Edit>) -> Result<(), Problem> {
    if file.section != DATASTORE_ENCRYPTED.file.section || line(release) < Some(SINCE) {
        return Ok(());
    }
    let given = edits
        .iter()
        .position(|edit| edit.value.place.name() == DATASTORE_ENCRYPTED.name);
    let mut names = match given {
        Some(position) => edits[position].value.texts(file.grammar),
        None => Document::parse(text)?
            .get_all(DATASTORE_ENCRYPTED.name)
            .map(String::from)
            .collect(),
    };
    if names.iter().any(|name| name == S3_SECRET_ATTRIBUTE) {
        return Ok(());
    }
    names.push(S3_SECRET_ATTRIBUTE.to_owned());
    edits.retain(|edit| edit.value.place.name() != DATASTORE_ENCRYPTED.name);
    edits.push(Edit {
        setting: "the encrypted attributes of datastores".to_owned(),
        value: Override::new(&DATASTORE_ENCRYPTED.path(), names),
    });
    Ok(())
}
