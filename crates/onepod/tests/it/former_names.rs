//! Public items that were renamed or moved stay available under their former paths. Compiling is the test.

#![expect(unused_imports, reason = "only the paths are checked")]

use onepod_backup::memory::{Memory, recall, store};
use onepod_backup::{decision, list, place, replacement, report, results, secrets};
use onepod_backup::{record::Record, requests::Standing, restore::Findings, select::Reader};
use onepod_database::lock::{Guard, Proof, acquire, drift, renew, volume};
use onepod_supervisor::services::builtin::Call;
