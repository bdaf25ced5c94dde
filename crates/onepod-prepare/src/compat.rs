//! Items that only callers of earlier releases use.

/// Use [`federation`](crate::federation) and [`onepod_federation::role`] instead.
pub mod zone {
    use onepod_federation::RoleError;
    use onepod_federation::logins::Master;
    use onepod_federation::registry::Zone;
    use onepod_federation::role::{self, Fit};
    use onepod_os::error::BoxError;
    use onepod_os::paths::Paths;
    use onepod_settings::Settings;
    use onepod_settings::federation::Link;

    pub use crate::federation::detach;
    use crate::federation::{check_installed, check_new};

    pub const HAS_LEFT: &str = role::HAS_LEFT;

    pub async fn expect_following(settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
        role::expect_following(settings, paths).await
    }

    pub async fn ask_master(
        link: &Link,
        settings: &Settings,
        paths: &Paths,
    ) -> Result<(Master, Zone), BoxError> {
        let source = role::ask_master(link, settings, paths).await?;
        Ok((source.master, source.zone))
    }

    /// Returns whether [`HAS_LEFT`] applies.
    pub async fn check(has_database: bool, settings: &Settings, paths: &Paths) -> Result<bool, BoxError> {
        let fit = if has_database {
            check_installed(settings, paths).await
        } else {
            check_new(settings, paths).await
        };
        Ok(fit.map_err(RoleError::into_cause)? == Fit::HasLeft)
    }
}
