//! The appliances of marketplaces.

use crate::numbered::numbered;

numbered! {
    /// `TYPE`: `enum Type` in `include/MarketPlaceApp.h`.
    Type {
        Unknown = 0,
        Image = 1,
        Vmtemplate = 2,
        ServiceTemplate = 3,
        _ => Other,
    }
}
