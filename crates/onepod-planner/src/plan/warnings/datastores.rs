//! Image datastores and system datastores that do not work together.

use one_objects::datastore;

use crate::state::Object;
use crate::{Kind, State, ids};

pub(super) fn lacks_system_datastore(images: &Object, state: &State) -> bool {
    is_for_images(images) && !candidates(images, state).any(|system| fits(images, system))
}

/// Names the pairs that the scheduler can choose and oned refuses. One side suffices to be declared, because a new system datastore
/// breaks the templates of an old image datastore.
pub(in crate::plan) fn mismatches(state: &State, is_declared: impl Fn(&Object) -> bool) -> Vec<String> {
    let names = |datastores: &[&Object], separator| {
        let names: Vec<_> = datastores
            .iter()
            .map(|datastore| datastore.name.as_str())
            .collect();
        names.join(separator)
    };
    let mut warnings = Vec::new();
    for images in state
        .all(Kind::Datastore)
        .filter(|datastore| is_for_images(datastore))
    {
        let (right, mut wrong): (Vec<_>, Vec<_>) =
            candidates(images, state).partition(|system| fits(images, system));
        wrong.retain(|system| {
            datastore::State::from(system.state) != datastore::State::Disabled
                && (is_declared(images) || is_declared(system))
        });
        if !right.is_empty() && !wrong.is_empty() {
            warnings.push(format!(
                "{} does not work with {}, which the scheduler can choose, so guests with its images can stay pending. Declare it \
                 with `COMPATIBLE_SYS_DS: {}`",
                Kind::Datastore.path(&images.name),
                names(&wrong, " or "),
                names(&right, ","),
            ));
        }
    }
    warnings
}

fn is_for_images(datastore: &Object) -> bool {
    datastore.attributes.text("TYPE") == "IMAGE_DS"
}

/// The system datastores among which the scheduler chooses. It ignores their drivers.
fn candidates<'a>(images: &'a Object, state: &'a State) -> impl Iterator<Item = &'a Object> {
    let listed = images.attributes.text("COMPATIBLE_SYS_DS");
    state.all(Kind::Datastore).filter(move |system| {
        let is_allowed = listed.is_empty() || ids::parts(listed).any(|part| part.parse() == Ok(system.id));
        let shares_cluster = system
            .parents
            .iter()
            .any(|cluster| images.parents.contains(cluster));
        system.attributes.text("TYPE") == "SYSTEM_DS" && shares_cluster && is_allowed
    })
}

/// As `VirtualMachineDisks::check_tm_mad` of 7.4.0: oned describes each other driver that fits in attributes such as `CLONE_TARGET_SSH`.
fn fits(images: &Object, system: &Object) -> bool {
    let driver = system.attributes.text("TM_MAD").to_ascii_uppercase();
    images.attributes.text("TM_MAD").eq_ignore_ascii_case(&driver)
        || !images
            .attributes
            .text(&format!("CLONE_TARGET_{driver}"))
            .is_empty()
}
