//! The restic repository that stores the backups: running restic, and finding backups by their tags.

pub mod directory;
pub mod drill_results;
pub mod list;
pub(crate) mod restic;
pub(crate) mod room;
pub mod select;
pub mod used_ids;
pub mod writer;
