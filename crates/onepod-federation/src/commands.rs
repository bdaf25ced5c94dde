//! The work of `onepod zone`. The program parses the arguments, checks the role, logs in, and prints the result.

mod front_end;
mod leave;
mod link;
mod sync;

pub use front_end::FrontEnd;
pub use leave::{WithoutMaster, leave};
pub use link::{Entry, link, manifest};
pub use sync::sync;
