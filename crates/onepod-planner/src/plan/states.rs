//! The states in which an object takes no change.

use one_objects::{image, network};

use crate::Kind;
use crate::state::Object;

pub(super) fn is_busy(kind: Kind, object: &Object) -> bool {
    match kind {
        Kind::Network => network::State::from(object.state).is_operation(),
        Kind::Image => image::State::from(object.state) == image::State::Delete,
        _ => false,
    }
}
