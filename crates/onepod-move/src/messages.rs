//! What the operator is told where a step ends, is refused, or changes who is served.

use onepod_os::format;
use onepod_prepare::move_record::Stage;

use crate::chart::Phase;
use crate::decide::Refusal;
use crate::{Move, Pod, Step};

impl<P: Pod> Move<'_, P> {
    pub(crate) fn conclusion(&self) -> String {
        let [forward, finish, back] =
            [Step::Move, Step::Finish, Step::Back].map(|step| self.order.command(step));
        let record = self.record.as_ref();
        match (self.order.step, record.map(|record| record.stage)) {
            (Step::Back, _) => format!(
                "The cloud is at the old machine. If you have deleted hooks for the move, create them again.\nTo try again, run {forward}."
            ),
            (_, None | Some(Stage::Preparing)) => format!("Next, run {forward}."),
            (_, Some(Stage::Tried)) => format!(
                "\nThe cloud runs in the cluster, and the tenants are still out. Look at it with `onepod status` and `{} ui`, and \
                 change no guest and no image.\nTo let the tenants in, run {finish}.\nTo go back, run {back}.",
                self.order.plugin
            ),
            (Step::Finish, Some(Stage::Finished)) => {
                format!(
                    "\nThe move is finished, and the tenants are in. What is left:\n- {}",
                    self.tasks_left().join("\n- ")
                )
            }
            (_, Some(Stage::Finished)) if self.chart.phase == Phase::Open => {
                "The move is finished.".to_owned()
            }
            (_, Some(Stage::Finished)) => format!("The tenants are still out. Run {finish} again."),
            (_, Some(Stage::Returning)) => format!("Going back was interrupted. Run {back} again."),
            _ => format!(
                "The old front-end is stopped, and the move is under way. Go on with {forward}, or run {back}."
            ),
        }
    }

    fn tasks_left(&self) -> Vec<String> {
        let mut tasks = vec![
            "Point the tenants' DNS name at the cluster.".to_owned(),
            "If the status names orders on hold, such as a scheduled termination, run `onepod recover`."
                .to_owned(),
            "If you have deleted a hook that fenced hosts, follow docs/dead-hosts.md.".to_owned(),
        ];
        if !self.session.with_old_onegate.is_empty() {
            tasks.push(format!(
                "A stopped, suspended, busy or locked guest cannot get OneGate's new address: {}. Run `onepod host update-onegate` \
                 when it runs again.",
                format::list(&self.session.with_old_onegate)
            ));
        }
        tasks.extend(self.record.iter().flat_map(|record| record.later.clone()));
        tasks
    }

    pub(crate) fn refusal(&self, refusal: Refusal) -> String {
        let [forward, back] = [Step::Move, Step::Back].map(|step| self.order.command(step));
        let old = &self.order.old;
        match refusal {
            Refusal::NotForMove => "this release is not a part of a move, and is left as it is. Choose a new one with --namespace".to_owned(),
            Refusal::Unreachable => self.facts().err().map_or_default(|error| error.to_string()),
            Refusal::AnotherMachine => {
                let address = self.record.as_ref().map_or("", |record| &record.address);
                format!("{old} is not the machine whose cloud is moving into this release. That one has the address {address}")
            }
            Refusal::StoppedByAnotherMove => format!(
                "a move into another release has stopped {old}, so the cloud may run there. Go back in that release. If it is lost, \
                 see \"If the cluster is lost\" in docs/migrate-from-packages.md"
            ),
            Refusal::BothMayRun => format!(
                "oned runs on {old} again, and two front-ends must not manage the hosts. Run {back} at once. If tenants have not \
                 used the old front-end, you can stop it instead, and go on"
            ),
            Refusal::GoingBack => format!("going back was interrupted. Run {back} first"),
            Refusal::NotTried => format!("the cloud does not run in the cluster, or no guest has been tried there. Run {forward} first"),
            Refusal::Finished => {
                "the move is finished, and the old front-end does not know what tenants have done since: do not start it".to_owned()
            }
        }
    }

    pub(crate) fn question(&self) -> String {
        format!(
            "The next step stops OpenNebula on {}. Guests keep running, but tenants are out until you finish or go back. Stop it now?",
            self.order.old
        )
    }

    pub(crate) fn change_of_phase(phase: Phase) -> &'static str {
        match phase {
            Phase::Import => "Stopping the front-end in the cluster",
            Phase::Trial => "Starting the front-end in the cluster, without tenants",
            Phase::Open => "Letting the tenants in",
        }
    }
}
