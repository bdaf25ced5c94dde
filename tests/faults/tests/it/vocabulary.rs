//! The numbers of `one-objects` are those of the installed release. The packages have no headers, but their Ruby library lists the names.

use one_objects::{datastore, host, image, marketplace_app, network, vm, zone};

use crate::prelude::*;

/// The number and the name of each value.
macro_rules! values {
    ($kind:ty) => {
        <$kind>::ALL
            .iter()
            .map(|value| (value.number(), value.name()))
            .collect::<Vec<_>>()
    };
}

#[fault]
fn states_and_types_have_the_vendors_numbers(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the vendor's library") {
        return Ok(());
    }
    for (list, values) in [
        ("VirtualMachine::VM_STATE", values!(vm::State)),
        ("VirtualMachine::LCM_STATE", values!(vm::LcmState)),
        ("Host::HOST_STATES", values!(host::State)),
        ("Image::IMAGE_STATES", values!(image::State)),
        ("Image::IMAGE_TYPES", values!(image::Type)),
        ("Datastore::DATASTORE_STATES", values!(datastore::State)),
        ("Datastore::DATASTORE_TYPES", values!(datastore::Type)),
        ("VirtualNetwork::VN_STATES", values!(network::State)),
        ("Zone::ZONE_STATES", values!(zone::State)),
        (
            "MarketPlaceApp::MARKETPLACEAPP_TYPES",
            values!(marketplace_app::Type),
        ),
    ] {
        let script = format!(
            "require '/usr/share/onepod/api'; $LOAD_PATH << '/usr/lib/one/ruby'; OnepodApi.require_gem 'opennebula'; puts OpenNebula::{list}"
        );
        let mut ruby = bed.start_command(&["ruby", "-W0", "-e", &script])?;
        ensure!(ruby.wait()? == 0, "{}", ruby.output());
        let output = ruby.output();
        // An earlier release lacks the last values, and the lists still have retired ones.
        for (number, theirs) in (0..).zip(output.lines()) {
            let ours = values.iter().find(|(other, _)| *other == number);
            ensure!(
                ours.is_none_or(|(_, name)| *name == Some(theirs)),
                "{list}: {number} is {theirs}"
            );
        }
        ensure!(output.lines().count() + 1 >= values.len(), "{list}: {output}");
    }
    Ok(())
}
