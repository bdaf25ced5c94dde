//! The pod's processes: starts, signals and reaps them, and decides which user name they see. It knows nothing about services.

pub mod drain;
pub mod drivers;
pub mod family;
pub mod identity;
pub mod idle;
pub mod progress;
pub mod reaper;
pub mod signals;
mod stat;
pub mod tool;

/// The environment of every program, unless its unit sets other values. oned's drivers do not start without `HOME` (7.4.0,
/// `src/oca/ruby/opennebula/lib/client.rb`).
pub const ENVIRONMENT: [(&str, &str); 6] = [
    ("PATH", PATH),
    ("HOME", "/var/lib/one"),
    ("USER", "oneadmin"),
    ("LOGNAME", "oneadmin"),
    ("LANG", "C.UTF-8"),
    ("TMP", RUBY_TEMPORARY),
];

/// Ruby refuses a temporary directory that everybody can write and that has no sticky bit, such as an emptyDir. The variable is not
/// `TMPDIR`, with which `mktemp` fails in a container where onepod has not created the directory.
pub const RUBY_TEMPORARY: &str = "/tmp/oneadmin";

pub const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
