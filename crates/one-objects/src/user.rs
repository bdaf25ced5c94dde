//! Users and groups.

/// The id of the first administrator, and of the group of administrators.
pub const ONEADMIN: i32 = 0;

/// The id of the user as whom the services act for other users.
pub const SERVERADMIN: i32 = 1;

/// Whether oned lets the users of this driver act for other users (`UserPool::SERVER_AUTH`).
#[must_use]
pub fn is_server_driver(driver: &str) -> bool {
    driver.starts_with("server")
}
