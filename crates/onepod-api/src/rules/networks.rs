//! The rule about address ranges: while a range has a lease on hold, the attributes that interfaces inherit from it stay as they are.

use one_objects::xml::{Element, attribute};
use one_xmlrpc::Call;

use crate::call::{Failure, Parameters as _};
use crate::filter::Filter;
use crate::template::Template;

/// The VM of a lease on hold.
const NO_VM: &str = "-1";

const TEMPLATE: usize = 2;

pub(super) async fn check_range(filter: &Filter, call: &mut Call) -> Result<(), Failure> {
    // The first answer shows that the caller may know the network, and the second has the leases on hold.
    filter.oned.info("vn", call.session(), call.int(1)).await?;
    let network = filter.oned.info_for_oneadmin("vn", call.int(1)).await?;
    let ranges = network.children_at("AR_POOL");
    if !ranges.iter().any(has_held_lease) {
        return Ok(());
    }
    let template = Template::read(call.text(TEMPLATE))?;
    let new = template.vectors.into_iter().find(|(name, _)| name == "AR");
    let (_, new) =
        new.ok_or_else(|| Failure::invalid("Wrong AR definition. AR vector attribute is missing."))?;
    let id: Option<u32> = new.get("AR_ID").and_then(|id| id.parse().ok());
    let id = id.ok_or_else(|| Failure::invalid("AR/AR_ID must be the number of an address range."))?;
    if let Some(old) = ranges
        .iter()
        .find(|old| old.number("AR_ID") == Some(id) && has_held_lease(old))
    {
        let differs = |name: &&String| old.find(name).map(|value| &value.text) != new.get(*name);
        if let Some(name) = filter.config.inherited_by_nics.iter().find(differs) {
            return Err(Failure::invalid(format!(
                "{name} cannot be changed or left out while address range {id} has a lease on hold. Repeat its value, or \
                 release that lease with `onevnet release`, update the range, and hold the lease again."
            )));
        }
    }
    // oned gets exactly what was compared.
    let keys: String = new.iter().map(|(name, value)| attribute(name, value)).collect();
    call.set_text(TEMPLATE, format!("<TEMPLATE><AR>{keys}</AR></TEMPLATE>"));
    Ok(())
}

fn has_held_lease(range: &Element) -> bool {
    range
        .children_at("LEASES")
        .iter()
        .any(|lease| lease.text_at("VM") == NO_VM)
}
