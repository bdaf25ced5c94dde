//! An order that waits, and what an administrator can do with it.

use std::fmt;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Decision {
    /// The order is in force again.
    Release,
    Discard,
}

#[derive(Debug)]
pub(crate) struct Order {
    /// It has no text of a tenant, because it is in `/status`, and is pasted into commands.
    pub(crate) name: String,
    pub(crate) description: String,
    pub(super) subject: Subject,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Subject {
    Action(i32),
    RetentionOfVm(i32),
    RetentionOfJob(i32),
    /// The unfinished step of a service.
    Step(i32),
    /// The policies that can shrink a service.
    Scaling(i32),
    Purge,
}

impl Subject {
    pub(super) fn order(self, description: String) -> Order {
        Order {
            name: self.to_string(),
            description,
            subject: self,
        }
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Action(id) => write!(f, "action-{id}"),
            Self::RetentionOfVm(id) => write!(f, "retention-vm-{id}"),
            Self::RetentionOfJob(id) => write!(f, "retention-job-{id}"),
            Self::Step(id) => write!(f, "service-{id}"),
            Self::Scaling(id) => write!(f, "scaling-{id}"),
            Self::Purge => f.write_str("purge"),
        }
    }
}
