//! Locks a virtual machine or an image against every use. The lock also binds oneadmin, the scheduler and scheduled actions, and
//! only an administrator can remove it (7.4.0, `AclManager.cc` and `PoolObjectSQL.cc`).

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use onepod_os::error::BoxError;

use crate::xml::{self, Edits, Path as _};

/// oned numbers its requests from 0, so this marks a lock as onepod's.
const REQUEST: i32 = -2;

/// For each locked object, the XML of the lock that it had before.
pub(super) type Locks = BTreeMap<i32, String>;

/// The object's new XML, if its lock must come or go.
pub(super) fn update(
    id: i32,
    body: &str,
    wanted: &BTreeSet<i32>,
    locks: &mut Locks,
) -> Result<Option<String>, BoxError> {
    let document = xml::parse(body)?;
    let object = document.root_element();
    let lock = match (
        wanted.contains(&id),
        object.number("LOCK/REQ_ID") == Some(REQUEST),
    ) {
        (true, true) => return Ok(None),
        (false, false) => {
            locks.remove(&id);
            return Ok(None);
        }
        (true, false) => {
            locks.insert(
                id,
                object
                    .at("LOCK")
                    .map(|lock| body[lock.range()].to_owned())
                    .unwrap_or_default(),
            );
            let now = Timestamp::now().as_second();
            format!(
                "<LOCK><LOCKED>1</LOCKED><OWNER>0</OWNER><TIME>{now}</TIME><REQ_ID>{REQUEST}</REQ_ID></LOCK>"
            )
        }
        (false, true) => locks.get(&id).cloned().unwrap_or_default(),
    };
    let mut edits = Edits::default();
    edits.replace(object, "LOCK", lock);
    Ok(Some(edits.apply(body)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_owner_gets_the_former_lock_back() {
        for body in ["<VM><ID>7</ID></VM>", "<VM><LOCK><OWNER>5</OWNER></LOCK></VM>"] {
            let mut locks = Locks::new();
            let locked = update(7, body, &[7].into(), &mut locks).unwrap().unwrap();
            assert!(locked.contains("<OWNER>0<") && !locked.contains("<OWNER>5<"));
            assert_eq!(update(7, &locked, &[7].into(), &mut locks).unwrap(), None);
            assert_eq!(update(7, &locked, &[].into(), &mut locks).unwrap().unwrap(), body);
            assert_eq!(update(7, body, &[].into(), &mut locks).unwrap(), None);
            assert!(locks.is_empty());
        }
    }
}
