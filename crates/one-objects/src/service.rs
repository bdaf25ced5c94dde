//! OneFlow's services (`src/flow/lib/models`). Each is a document whose `TEMPLATE/BODY` is JSON.

use crate::numbered::numbered;

/// The `TYPE` of the document of a service.
pub const DOCUMENT_TYPE: i32 = 100;

/// The same of a template for services.
pub const TEMPLATE_DOCUMENT_TYPE: i32 = 101;

numbered! {
    /// `state`: `Service::STATE`.
    State {
        Pending = 0,
        Deploying = 1,
        Running = 2,
        Undeploying = 3,
        Warning = 4,
        Done = 5,
        FailedUndeploying = 6,
        FailedDeploying = 7,
        Scaling = 8,
        FailedScaling = 9,
        Cooldown = 10,
        DeployingNets = 11,
        UndeployingNets = 12,
        FailedDeployingNets = 13,
        FailedUndeployingNets = 14,
        Hold = 15,
        _ => Other,
    }
}

impl State {
    /// Whether a step has failed, and waits for `oneflow recover`.
    #[must_use]
    pub fn is_failure(self) -> bool {
        self.name().is_some_and(|name| name.starts_with("FAILED_"))
    }

    /// Whether OneFlow creates machines in this state, or will.
    #[must_use]
    pub fn creates_machines(self) -> bool {
        matches!(
            self,
            Self::Pending | Self::Deploying | Self::Scaling | Self::DeployingNets
        )
    }
}

/// The `state` of a role that has all its machines, in `Role::STATE`.
pub const RUNNING_ROLE: i32 = 2;

numbered! {
    /// A role's `scale_way`: `Role::SCALE_WAYS`.
    ScaleWay {
        Up = 0,
        Down = 1,
        _ => Other,
    }
}
