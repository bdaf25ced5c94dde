//! Finds a datastore for the image of an attached file that names no known image. The copy of a persistent image looks like a volatile
//! disk, which a termination deletes, so every such file that can be persistent becomes persistent.

use std::path::Path;

use one_objects::datastore;
use one_objects::datastore::COPYING_DRIVERS;
use one_objects::xml::{Node, element};
use onepod_os::error::BoxError;

use crate::FrontEnd;
use crate::storage::folder::{DiskFile, image_path};

struct Datastore {
    has_copies: bool,
    /// Whether its images are files that the front-end has.
    is_on_front_end: bool,
}

/// The XML of an image without an id, or `None` if no datastore can have had one. The `SOURCE` of a copy only names its directory.
pub(super) async fn describe(file: &DiskFile, front_end: FrontEnd<'_>) -> Result<Option<String>, BoxError> {
    let datastores = front_end.read("datastore_pool", "TRUE", Datastore::read).await?;
    let location = front_end.datastore_location()?;
    let directory = |id: &i32| Path::new(&location).join(id.to_string());
    let found = if let Some(link) = &file.link {
        let source = Path::new(image_path(link));
        let id = datastores
            .keys()
            .find(|id| source.parent() == Some(&directory(id)));
        id.map(|id| (id, source.to_owned()))
    } else {
        let usable = datastores
            .iter()
            .filter(|(_, datastore)| datastore.is_on_front_end);
        let best = usable.min_by_key(|(_, datastore)| !datastore.has_copies);
        best.map(|(id, _)| (id, directory(id).join("recovered")))
    };
    Ok(found.map(|(id, source)| {
        let content = [element("SOURCE", &source.display()), element("DATASTORE_ID", id)];
        format!("<IMAGE>{}</IMAGE>", content.concat())
    }))
}

impl Datastore {
    fn read(datastore: Node<'_>) -> Option<Self> {
        (datastore.number("TYPE") == Some(datastore::Type::Image)).then(|| Self {
            has_copies: COPYING_DRIVERS.contains(&datastore.string("TM_MAD")),
            is_on_front_end: datastore.string("DS_MAD") == "fs"
                && datastore.string("TEMPLATE/BRIDGE_LIST").is_empty(),
        })
    }
}
