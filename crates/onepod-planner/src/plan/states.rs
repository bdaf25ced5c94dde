//! `enum ImageState` and `enum VirtualNetworkState` of 7.4.0.

use crate::Kind;
use crate::state::Object;

pub(super) const ERROR: i32 = 5;
pub(super) const IMAGE_LOCKED: [i32; 3] = [4, 9, 10];
pub(super) const IMAGE_DELETE: i32 = 7;
pub(super) const NETWORK_BUSY: [i32; 4] = [0, 2, 3, 4];

pub(super) fn is_busy(kind: Kind, object: &Object) -> bool {
    match kind {
        Kind::Network => NETWORK_BUSY.contains(&object.state),
        Kind::Image => object.state == IMAGE_DELETE,
        _ => false,
    }
}
