//! Keeps a copy of the master's users and groups from changing who owns the objects of a slave.
//!
//! An object names its owner by id. OpenNebula renames neither users nor groups, so an id that has another name on
//! the master belongs to somebody else there.

use std::collections::BTreeMap;
use std::fmt;

use onepod_database::rows::LIVE_VMS;
use onepod_os::error::BoxError;
use onepod_os::format;

use super::Copy;
use crate::pools::{LOCAL_POOLS, OWNER_POOLS, OwnerPool, VMS};
use crate::sql;

/// The id of a user and of a group that do not exist. oneadmin would not do as the new owner, because a guest acts
/// with its owner's rights through OneGate.
const NOBODY: i32 = i32::MAX;

/// The users and the groups up to this id are the same in every cloud, whatever their names are.
const LAST_BUILT_IN: i32 = 1;

/// A user or a group as the slave has known it before the copy.
#[derive(Debug)]
pub(super) struct Owner {
    pool: &'static OwnerPool,
    id: i32,
    name: String,
    /// OpenNebula keeps the objects of a deleted user.
    is_deleted: bool,
}

/// A user or a group of the slave that the master does not have.
#[derive(Debug)]
pub struct LostOwner {
    owner: Owner,
    /// Who has the same id on the master.
    successor: Option<String>,
    /// Such as `VM 3, 4`, for each pool.
    objects: Vec<String>,
}

impl LostOwner {
    /// Whether the id now belongs to somebody else. No oned may outlive such a copy: oned remembers logins by
    /// the user's id, and would accept the lost user's password for the other user.
    pub fn has_successor(&self) -> bool {
        self.successor.is_some()
    }
}

impl fmt::Display for LostOwner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Owner { pool, id, name, .. } = &self.owner;
        let noun = pool.noun;
        match &self.successor {
            None => write!(
                f,
                "{noun} {id} ({name}) does not exist on the master, and was removed"
            )?,
            Some(new) => write!(
                f,
                "{noun} {id} was {name} and is now {new}, who gets nothing of {name}"
            )?,
        }
        if self.objects.is_empty() {
            return Ok(());
        }
        write!(
            f,
            ". No {noun} has these objects until you assign them with a command such as `onevm chown`: {}",
            self.objects.join("; ")
        )
    }
}

impl Copy<'_> {
    /// All users and groups of the slave, and the deleted ones that still have objects.
    pub(super) async fn owners(&mut self) -> Result<Vec<Owner>, BoxError> {
        let mut owners = Vec::new();
        for pool in &OWNER_POOLS {
            let OwnerPool {
                table,
                column,
                name_element,
                ..
            } = pool;
            let mut deleted = BTreeMap::new();
            for local in &LOCAL_POOLS {
                let query = format!(
                    "SELECT DISTINCT {column}, SUBSTRING_INDEX(SUBSTRING_INDEX(body, '</{name_element}>', 1), \
                     '<{name_element}>', -1) FROM {} WHERE {column} > {LAST_BUILT_IN} AND {column} < {NOBODY} AND \
                     {column} NOT IN (SELECT oid FROM {table})",
                    local.table
                );
                deleted.extend(self.query::<(i32, String)>(query).await?);
            }
            for (names, is_deleted) in [(self.names(pool).await?, false), (deleted, true)] {
                owners.extend(names.into_iter().map(|(id, name)| Owner {
                    pool,
                    id,
                    name,
                    is_deleted,
                }));
            }
        }
        Ok(owners)
    }

    /// Keeps the master from giving out the slave's ids after the copy.
    pub(super) async fn reserve_ids(&mut self, owners: &[Owner]) -> Result<(), BoxError> {
        for pool in &OWNER_POOLS {
            let row = format!("WHERE tablename = '{}'", pool.table);
            let counter = self
                .query::<i32>(format!("SELECT last_oid FROM pool_control {row}"))
                .await?;
            let ids = owners
                .iter()
                .filter(|owner| owner.pool == pool)
                .map(|owner| owner.id);
            if let Some(last) = ids.chain(counter).max() {
                let raise = format!("UPDATE pool_control SET last_oid = GREATEST(last_oid, {last}) {row}");
                sql::replicate(&self.master, &raise).await?;
            }
        }
        Ok(())
    }

    /// Finds the `owners` that the copied tables lack, and keeps their objects from the new holders of their ids.
    pub(super) async fn retire(&mut self, owners: Vec<Owner>) -> Result<Vec<LostOwner>, BoxError> {
        let mut copied = BTreeMap::new();
        for pool in &OWNER_POOLS {
            let names = self.names(pool).await?;
            copied.extend(names.into_iter().map(|(id, name)| ((pool.table, id), name)));
        }
        let mut lost = Vec::new();
        for owner in owners {
            match copied.remove(&(owner.pool.table, owner.id)) {
                Some(name) if name == owner.name => {}
                None if owner.is_deleted => {}
                successor => lost.push(LostOwner {
                    owner,
                    successor,
                    objects: Vec::new(),
                }),
            }
        }
        for of_one_pool in lost.chunk_by_mut(|one, next| one.owner.pool == next.owner.pool) {
            self.list_objects(of_one_pool).await?;
        }
        for replaced in lost.iter().filter(|lost| lost.has_successor()) {
            self.disown(&replaced.owner).await?;
        }
        Ok(lost)
    }

    async fn names(&mut self, pool: &OwnerPool) -> Result<BTreeMap<i32, String>, BoxError> {
        let query = format!("SELECT oid, name FROM {} WHERE oid > {LAST_BUILT_IN}", pool.table);
        Ok(self.query(query).await?.into_iter().collect())
    }

    /// `lost` has only users or only groups.
    async fn list_objects(&mut self, lost: &mut [LostOwner]) -> Result<(), BoxError> {
        let Some(column) = lost.first().map(|first| first.owner.pool.column) else {
            return Ok(());
        };
        for local in &LOCAL_POOLS {
            let condition = if local.table == VMS { LIVE_VMS } else { "TRUE" };
            let query = format!(
                "SELECT {column}, oid FROM {} WHERE {condition} ORDER BY oid",
                local.table
            );
            let mut by_owner: BTreeMap<i32, Vec<String>> = BTreeMap::new();
            for (owner, object) in self.query(query).await? {
                by_owner.entry(owner).or_default().push(object);
            }
            for LostOwner { owner, objects, .. } in &mut *lost {
                objects.extend(
                    by_owner
                        .get(&owner.id)
                        .map(|ids| format!("{} {}", local.resource, format::list(ids))),
                );
            }
        }
        Ok(())
    }

    /// The objects keep the owner's name, by which an administrator finds them.
    async fn disown(&mut self, Owner { pool, id, .. }: &Owner) -> Result<(), BoxError> {
        let OwnerPool {
            noun,
            column,
            id_element,
            ..
        } = pool;
        let replace_in = |document| {
            format!(", {document} = REPLACE({document}, '<{id_element}>{id}<', '<{id_element}>{NOBODY}<')")
        };
        for local in &LOCAL_POOLS {
            let mut documents = replace_in("body");
            if local.table == VMS {
                documents += &replace_in("short_body");
            }
            let table = local.table;
            self.execute(format!(
                "UPDATE {table} SET {column} = {NOBODY}{documents} WHERE {column} = {id}"
            ))
            .await?;
        }
        // These tables have the owner's quotas and, since 7.4, a group's VLANs.
        let with_limits = format!(
            "SELECT table_name FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name IN \
             ('{noun}_quotas', '{noun}_vlans')"
        );
        for table in self.query::<String>(with_limits).await? {
            self.execute(format!("DELETE FROM {table} WHERE {noun}_oid = {id}"))
                .await?;
        }
        Ok(())
    }
}
