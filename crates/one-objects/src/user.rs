//! Users and groups.

/// The id of the first administrator, and of the group of administrators.
pub const ONEADMIN: i32 = 0;

/// The id of the user as whom the services act for other users.
pub const SERVERADMIN: i32 = 1;
