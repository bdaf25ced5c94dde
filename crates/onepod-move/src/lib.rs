//! Moves a cloud from a machine with OpenNebula's packages into the cluster, and back (docs/migrate-from-packages.md).
//!
//! The pod has no key of root and no rights in Kubernetes, so the kubectl plugin is its hands. Each call of [`advance`] takes the
//! plugin's reply, does what the pod can do, and returns the next [`Instruction`]. `decide` chooses each action from what the cluster
//! and the old machine show, so a run can end at any moment, and the next one finds its place.

#![expect(missing_docs, reason = "public only for the other crates of onepod")]

use std::io::Read;
use std::path::PathBuf;

use one_xmlrpc::Client;
use onepod_hosts::join::NodePackage;
use onepod_os::error::{BoxError, fail};
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_prepare::import::Topic;
use onepod_prepare::move_record::Record;
use onepod_settings::Settings;

mod actions;
mod chart;
mod check;
mod copy;
mod decide;
mod instruction;
mod keys;
mod logins;
mod messages;
mod old_machine;
mod report;
mod session;
mod started;
mod trial;

use chart::Chart;
pub use decide::Step;
pub use instruction::Instruction;
use session::{Session, Turn};

/// What the operator asks for.
#[derive(Debug, clap::Args)]
pub struct Order {
    /// The step to take
    #[arg(value_enum)]
    step: Step,
    /// The old front-end, as your ssh reaches it; with Raft, the leader
    #[arg(value_name = "USER@OLD")]
    old: String,
    /// The template of the trial guest, by name or id [default: a guest without disks]
    #[arg(long, value_name = "NAME")]
    template: Option<String>,
    /// Accept what blocks the move under these names
    #[arg(long, value_enum, value_name = "NAMES", value_delimiter = ',')]
    ignore: Vec<Topic>,
    /// Also copy this folder of the old machine
    #[arg(long = "copy", value_name = "FOLDER", value_parser = copy::parse_folder)]
    extra_folders: Vec<PathBuf>,
    /// Correct text that is encoded twice, in the imported copy
    #[arg(long)]
    repair_text: bool,
    /// Stop the old front-end without asking
    #[arg(long)]
    yes: bool,
    #[command(flatten, next_help_heading = "Options for joining the hosts")]
    package: NodePackage,
    /// The same in all calls of one run of the plugin
    #[arg(long, hide = true)]
    session: Option<String>,
    /// Marks the run's first call, which takes over from any other run
    #[arg(long, hide = true)]
    first: bool,
    /// The StatefulSet's annotation `opennebula-move`
    #[arg(long, hide = true, default_value = "")]
    annotation: String,
    /// The operator's options, quoted for the commands that messages suggest
    #[arg(long, hide = true, default_value = "", allow_hyphen_values = true)]
    shown_options: String,
    /// The plugin's own command, for the same purpose
    #[arg(
        long,
        hide = true,
        env = "KUBECTL_OPENNEBULA",
        default_value = "kubectl opennebula"
    )]
    plugin: String,
}

/// What a move needs from the program in this container.
#[expect(async_fn_in_trait, reason = "a command has one thread")]
pub trait Pod {
    /// Shows a line to the operator.
    fn say(&self, line: &str);
    /// The settings as the mounted Secrets have them now.
    fn settings(&self) -> Result<Settings, BoxError>;
    /// Fails with the reason unless a front-end serves in this container.
    async fn expect_ready(&self) -> Result<(), BoxError>;
    /// Whether oned refuses changes because its migration is not confirmed yet. That ends without the operator.
    async fn is_provisional(&self) -> Result<bool, BoxError>;
    async fn log_in(&self) -> Result<Client, BoxError>;
    /// Runs the task `credentials` now.
    async fn reconcile_credentials(&self) -> Result<(), BoxError>;
    async fn rotate_serveradmin(&self) -> Result<(), BoxError>;
}

/// One call of the plugin.
struct Move<'a, P> {
    order: &'a Order,
    chart: Chart,
    /// `None` until the move first changes anything.
    record: Option<Record>,
    session: Session,
    settings: Settings,
    pod: &'a P,
    paths: &'a Paths,
    tools: &'a Tools,
}

/// `reply` is the output of the last instruction. The plugin stops when an instruction fails, so a further call confirms it.
pub async fn advance(
    order: &Order,
    reply: impl Read,
    pod: &impl Pod,
    paths: &Paths,
    tools: &Tools,
) -> Result<Instruction, BoxError> {
    let Some(id) = &order.session else {
        return fail(
            "a move needs your ssh, Helm and kubectl, so only the kubectl plugin can run it: see docs/migrate-from-packages.md",
        );
    };
    let turn = if order.first {
        Turn::take_over(id, paths).await?
    } else {
        Turn::resume(id, paths).await?
    };
    let reply = turn.keep(reply)?;
    let mut call = Move {
        order,
        chart: Chart::parse(&order.annotation)?,
        record: Record::load(paths)?,
        session: turn.session()?,
        settings: pod.settings()?,
        pod,
        paths,
        tools,
    };
    let outcome = tokio::select! {
        outcome = Box::pin(call.run(&reply)) => outcome,
        error = turn.lost() => return Err(error),
    };
    match &outcome {
        Ok(instruction) if !instruction.is_last() => turn.save(&call.session)?,
        _ => turn.end()?,
    }
    outcome
}

impl Order {
    fn ignores(&self, topic: Topic) -> bool {
        self.ignore.contains(&topic)
    }

    /// The command of a step with the operator's options, between backticks.
    fn command(&self, step: Step) -> String {
        let word = match step {
            Step::Check => "check ",
            Step::Move => "",
            Step::Finish => "finish ",
            Step::Back => "back ",
        };
        format!("`{} move {word}{}{}`", self.plugin, self.old, self.shown_options)
    }
}
