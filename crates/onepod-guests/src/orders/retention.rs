//! `KEEP_LAST` of virtual machines and backup jobs, by which each new backup deletes or merges old ones.
//!
//! While it waits, it is 0, which keeps all backups, and another attribute has its value.

use one_objects::xml::{Edits, Node};
use onepod_database::ids::VMS;
use onepod_database::rows::LIVE_VMS;
use onepod_os::error::BoxError;

use super::order::{Decision, Order, Subject};
use crate::FrontEnd;
use crate::front_end::among;
use crate::vm::BACKUP_CONFIG;

const IN_FORCE: &str = "KEEP_LAST";
const WAITING: &str = "ONEPOD_WAITING_KEEP_LAST";

/// A kind of object that has a retention.
#[derive(Clone, Copy)]
pub(super) struct Retention {
    pub(super) pool: &'static str,
    live_rows: &'static str,
    template: &'static str,
    noun: &'static str,
    subject: fn(i32) -> Subject,
}

pub(super) const OF_VMS: Retention = Retention {
    pool: VMS,
    live_rows: LIVE_VMS,
    template: BACKUP_CONFIG,
    noun: "VM",
    subject: Subject::RetentionOfVm,
};
pub(super) const OF_JOBS: Retention = Retention {
    pool: "backupjob_pool",
    live_rows: "TRUE",
    template: "TEMPLATE",
    noun: "backup job",
    subject: Subject::RetentionOfJob,
};

/// A value that the owner has set since is a new order.
pub(super) async fn forget_replaced(front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    for kind in [OF_VMS, OF_JOBS] {
        kind.rewrite(&kind.having(WAITING, front_end), front_end, |template, edits| {
            if count(template, IN_FORCE).is_some() {
                edits.remove(template.all(WAITING));
            }
        })
        .await?;
    }
    Ok(())
}

pub(super) async fn waiting(front_end: FrontEnd<'_>) -> Result<Vec<Order>, BoxError> {
    let mut orders = Vec::new();
    for kind in [OF_VMS, OF_JOBS] {
        let order = |object: Node<'_>| {
            let (id, count) = (object.number("ID")?, waiting_count(object.find(kind.template)?)?);
            let [name, owner] = ["NAME", "UNAME"].map(|name| object.string(name));
            Some((kind.subject)(id).order(format!(
                "deletes the backups of {} {id} {name:?} of {owner:?} beyond the last {count}",
                kind.noun
            )))
        };
        orders.extend(
            front_end
                .read(kind.pool, &kind.having(WAITING, front_end), order)
                .await?
                .into_values(),
        );
    }
    Ok(orders)
}

impl Retention {
    pub(super) async fn hold(self, condition: &str, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
        let condition = format!("{} AND {condition}", self.having(IN_FORCE, front_end));
        self.rewrite(&condition, front_end, |template, edits| {
            // A job writes its own value into its virtual machines before each backup.
            if let Some(count) =
                count(template, IN_FORCE).filter(|_| template.find("BACKUP_JOB_ID").is_none())
            {
                edits.set(template, IN_FORCE, &0);
                edits.set(template, WAITING, &count);
            }
        })
        .await
    }

    pub(super) async fn decide(
        self,
        id: i32,
        decision: Decision,
        front_end: FrontEnd<'_>,
    ) -> Result<(), BoxError> {
        self.rewrite(&among([&id]), front_end, |template, edits| {
            if let Some(count) = waiting_count(template).filter(|_| decision == Decision::Release) {
                edits.set(template, IN_FORCE, &count);
            }
            edits.remove(template.all(WAITING));
        })
        .await
    }

    fn having(self, attribute: &str, front_end: FrontEnd<'_>) -> String {
        let has_attribute = front_end.rows.body_contains(&format!("<{attribute}>"));
        format!("{} AND {has_attribute}", self.live_rows)
    }

    async fn rewrite(
        self,
        condition: &str,
        front_end: FrontEnd<'_>,
        change: impl Fn(Node<'_>, &mut Edits),
    ) -> Result<(), BoxError> {
        front_end
            .rewrite(self.pool, condition, |object, edits| {
                if let Some(template) = object.find(self.template) {
                    change(template, edits);
                }
            })
            .await
    }
}

fn count(template: Node<'_>, attribute: &str) -> Option<u32> {
    template.number(attribute).filter(|count| *count > 0)
}

fn waiting_count(template: Node<'_>) -> Option<u32> {
    count(template, WAITING).filter(|_| count(template, IN_FORCE).is_none())
}
