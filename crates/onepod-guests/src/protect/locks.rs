//! Locks a virtual machine or an image. The lock also binds oneadmin, the scheduler and scheduled actions, and
//! only an administrator can remove it (7.4.0, `AclManager.cc` and `PoolObjectSQL.cc`).

use jiff::Timestamp;
use one_objects::lock::Level;
use one_objects::user::ONEADMIN;
use one_objects::xml::{self, Document, Edits, Node, element};
use onepod_database::rows::Rows;

use crate::record::Locks;
use crate::unreadable::root_of;

/// oned numbers its requests from 0, so this marks a lock as onepod's.
const REQUEST: i32 = -2;

/// The object's new XML, if its lock must come or go.
pub(super) fn update(
    id: i32,
    body: &str,
    wanted: Option<Level>,
    locks: &mut Locks,
) -> Result<Option<String>, xml::Error> {
    let document = Document::parse(body)?;
    let object = document.root();
    let present = object.find("LOCK");
    let is_own = present.is_some_and(|lock| lock.number("REQ_ID") == Some(REQUEST));
    let lock = match (wanted, is_own) {
        (Some(_), true) => return Ok(None),
        (None, false) => {
            locks.remove(&id);
            return Ok(None);
        }
        (Some(level), false) => {
            locks.insert(id, present.map_or("", Node::source).to_owned());
            // An owner's stricter lock must not become weaker.
            let is_strict = object.number("LOCK/LOCKED") == Some(Level::Use);
            own_lock(if is_strict { Level::Use } else { level })
        }
        (None, true) => locks.get(&id).cloned().unwrap_or_default(),
    };
    let mut edits = Edits::default();
    edits.replace(object, "LOCK", lock);
    Ok(Some(edits.apply(&document)))
}

/// The statement that gives an object with damaged XML a lock, unless it has one. oned cannot load such an object, and finds it locked
/// as soon as somebody has repaired it.
pub(super) fn statement_for_damaged(
    pool: &str,
    id: i32,
    body: &str,
    level: Level,
    locks: &mut Locks,
    rows: Rows<'_>,
) -> Option<String> {
    let start = format!("<{}>{}", root_of(pool), element("ID", &id));
    if body.strip_prefix(&start)?.starts_with("<LOCK>") {
        return None;
    }
    locks.entry(id).or_default();
    let [from, to] = [
        rows.literal(&start),
        rows.literal(&(start.clone() + &own_lock(level))),
    ];
    Some(format!(
        "UPDATE {pool} SET body = REPLACE(body, {from}, {to}) WHERE oid = {id}"
    ))
}

fn own_lock(level: Level) -> String {
    let (level, now) = (level.number(), Timestamp::now().as_second());
    format!(
        "<LOCK><LOCKED>{level}</LOCKED><OWNER>{ONEADMIN}</OWNER><TIME>{now}</TIME><REQ_ID>{REQUEST}</REQ_ID></LOCK>"
    )
}

/// Sends only the part that changes, if that is unambiguous: a large cloud can need a lock on each of its virtual machines.
pub(super) fn statement(pool: &str, id: i32, old: &str, new: &str, rows: Rows<'_>) -> String {
    match changed_part(old, new).map(|parts| parts.map(|part| rows.literal(part))) {
        Some([from, to]) => format!("UPDATE {pool} SET body = REPLACE(body, {from}, {to}) WHERE oid = {id}"),
        None => rows.compare_and_swap(pool, id, old, new),
    }
}

/// The differing parts of both texts with the bytes around them, unless the old part occurs again.
fn changed_part<'a>(old: &'a str, new: &'a str) -> Option<[&'a str; 2]> {
    const CONTEXT_BYTES: usize = 32;
    let is_same = |(left, right): &(u8, u8)| left == right;
    let prefix = old.bytes().zip(new.bytes()).take_while(is_same).count();
    let suffix = old
        .get(prefix..)?
        .bytes()
        .rev()
        .zip(new.get(prefix..)?.bytes().rev())
        .take_while(is_same)
        .count();
    let [start, rest] = [prefix, suffix].map(|bytes| bytes.saturating_sub(CONTEXT_BYTES));
    let [from, to] = [
        old.get(start..old.len() - rest)?,
        new.get(start..new.len() - rest)?,
    ];
    (old.replace(from, to) == new).then_some([from, to])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_lock_is_sent_unless_a_template_imitates_its_place() {
        let end = "<BACKUPS><BACKUP_CONFIG/><BACKUP_IDS/></BACKUPS></VM>";
        for (text, expected) in [("ä", Some(true)), (end, None)] {
            let body = format!("<VM><A><![CDATA[{text}]]></A>{end}");
            let locked = update(7, &body, Some(Level::Use), &mut Locks::new())
                .unwrap()
                .unwrap();
            assert_eq!(
                changed_part(&body, &locked).map(|[from, _]| from.len() < end.len()),
                expected
            );
        }
    }

    #[test]
    fn an_owner_gets_the_former_lock_back() {
        for body in ["<VM><ID>7</ID></VM>", "<VM><LOCK><OWNER>5</OWNER></LOCK></VM>"] {
            let mut locks = Locks::new();
            let locked = update(7, body, Some(Level::Use), &mut locks).unwrap().unwrap();
            assert!(locked.contains("<OWNER>0<") && !locked.contains("<OWNER>5<"));
            assert_eq!(update(7, &locked, Some(Level::Use), &mut locks).unwrap(), None);
            assert_eq!(update(7, &locked, None, &mut locks).unwrap().unwrap(), body);
            assert_eq!(update(7, body, None, &mut locks).unwrap(), None);
            assert!(locks.is_empty());
        }
    }
}
