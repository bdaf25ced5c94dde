//! Finds the template for a move's trial guest, and refuses one whose guest could change what tenants have.

use one_xmlrpc::Element;
use onepod_os::error::{BoxError, fail};
use onepod_os::paths::Paths;
use onepod_settings::Settings;

use super::tables::Tables;

/// The id of the template with this name or id in the database of this front-end.
pub async fn trial_template(name: &str, settings: &Settings, paths: &Paths) -> Result<i32, BoxError> {
    find(name, &Tables::of_front_end(settings, paths)).await
}

pub(super) async fn find(name: &str, tables: &Tables) -> Result<i32, BoxError> {
    let mut found = Vec::new();
    let add_template = |id: i32, template: &Element| {
        if template.text_at("NAME") == name || id.to_string() == name {
            let disks = template
                .children_at("TEMPLATE")
                .iter()
                .filter(|part| part.name == "DISK");
            let images = disks.map(|disk| (disk.number::<i32>("IMAGE_ID"), disk.text_at("IMAGE").to_owned()));
            found.push((id, images.collect::<Vec<_>>()));
        }
    };
    tables.each("template_pool", add_template).await?;
    let (id, images) = match &found[..] {
        [only] => only,
        [] => {
            return fail(format!(
                "there is no template {name:?}: name another one with --template"
            ));
        }
        _ => {
            return fail(format!(
                "several templates have the name {name:?}: give --template an id"
            ));
        }
    };
    let mut persistent = None;
    let find_persistent = |image_id: i32, image: &Element| {
        let is_this =
            |(id, name): &(Option<i32>, String)| *id == Some(image_id) || name == image.text_at("NAME");
        if image.text_at("PERSISTENT") == "1" && images.iter().any(is_this) {
            persistent = Some(image_id);
        }
    };
    tables.each("image_pool", find_persistent).await?;
    match persistent {
        Some(image) => fail(format!(
            "a guest of template {id} would write to the persistent image {image}: name another template with --template"
        )),
        None => Ok(*id),
    }
}
