//! `holdfast member`: lists and changes the members of the cluster.

pub mod addresses;
mod list;
mod majority;
mod wait;

use clap::{Args, Subcommand};
use holdfast_client::api::{ChangeKind, MemberChanged, PatchMember, RemovalQuery};
use holdfast_client::{Client, ClientError};
use holdfast_node_process::stop;

use self::wait::Goal;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;

/// List, drain, promote and remove the nodes of the cluster while it sells.
///
/// A new member joins with `holdfast serve --join` on its own machine. The cluster carries out each change by itself: a command that waits may
/// be broken off.
#[derive(Debug, Args)]
pub(crate) struct MemberArgs {
    #[command(subcommand)]
    command: MemberCommand,
}

#[derive(Debug, Subcommand)]
enum MemberCommand {
    /// List the members, and what each pending membership change is waiting for.
    List(Endpoints),
    /// Let a member finish its orders and sell nothing more, for example before maintenance. It keeps its vote.
    Drain(Target),
    /// Let a drained member sell again.
    Resume(Target),
    /// Give a member a vote.
    Promote(Target),
    /// Remove a member's vote. It goes on selling.
    Demote(VoterTarget),
    /// Set a member's share of the stock, relative to the other members.
    Weight(WeightTarget),
    /// Remove a member for ever. If it runs, it finishes its orders first. Its id is never used again.
    ///
    /// It is refused while a shop's key calls that member and no other.
    Remove(VoterTarget),
}

#[derive(Debug, Args)]
struct Target {
    /// Id of the member.
    #[arg(value_name = "NODE")]
    node: u64,
    /// Return as soon as the cluster has accepted the change, without waiting for it to finish.
    #[arg(long)]
    no_wait: bool,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct VoterTarget {
    #[command(flatten)]
    target: Target,
    /// Allow that fewer than three voters are left. The cluster then stops when one of them is down.
    #[arg(long)]
    no_spare: bool,
}

#[derive(Debug, Args)]
struct WeightTarget {
    /// Id of the member.
    #[arg(value_name = "NODE")]
    node: u64,
    /// 1 to 1000. A member with weight 3 gets three times as much as one with weight 1.
    weight: u32,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl MemberArgs {
    pub(crate) fn json(&self) -> bool {
        match &self.command {
            MemberCommand::List(endpoints) | MemberCommand::Weight(WeightTarget { endpoints, .. }) => endpoints.json,
            MemberCommand::Drain(target) | MemberCommand::Resume(target) | MemberCommand::Promote(target) => target.endpoints.json,
            MemberCommand::Demote(voter) | MemberCommand::Remove(voter) => voter.target.endpoints.json,
        }
    }
}

pub(crate) async fn run(args: MemberArgs) -> Result<(), Failure> {
    let patch = PatchMember::default();
    match args.command {
        MemberCommand::List(endpoints) => list::run(&endpoints).await,
        MemberCommand::Drain(target) => set(&target, PatchMember { drained: Some(true), ..patch }, &wait::DRAINED).await,
        MemberCommand::Resume(target) => set(&target, PatchMember { drained: Some(false), ..patch }, &wait::RESUMED).await,
        MemberCommand::Promote(target) => set(&target, PatchMember { vote: Some(true), ..patch }, &wait::PROMOTED).await,
        MemberCommand::Demote(VoterTarget { target, no_spare }) => {
            set(&target, PatchMember { vote: Some(false), no_spare, ..patch }, &wait::DEMOTED).await
        }
        MemberCommand::Weight(target) => weigh(&target).await,
        MemberCommand::Remove(VoterTarget { target, no_spare }) => {
            let client = target.endpoints.patient_client()?;
            change(&target, async || client.remove_member(target.node, RemovalQuery { no_spare }).await, &wait::REMOVED).await
        }
    }
}

async fn set(target: &Target, patch: PatchMember, goal: &Goal) -> Result<(), Failure> {
    let client = target.endpoints.patient_client()?;
    change(target, async || client.patch_member(target.node, &patch).await, goal).await
}

/// Asks for a change, then waits until the cluster has carried it out.
async fn change(target: &Target, ask: impl AsyncFn() -> Result<MemberChanged, ClientError>, goal: &Goal) -> Result<(), Failure> {
    let (node, stop) = (target.node, stop::on_signal()?);
    let prober = target.endpoints.health_client()?;
    let asking = async { if target.no_wait { ask().await } else { wait::until_asked(&ask).await } };
    let asked = tokio::select! {
        biased;
        asked = asking => asked?,
        lack = majority::lost(&prober) => return Err(Failure::Failed(format!(
            "{lack}. Afterwards `holdfast member list` shows whether node {node} is changing"
        ))),
        () = stop.cancelled() => return Err(Failure::Interrupted(format!(
            "interrupted before the cluster answered: `holdfast member list` shows whether node {node} is changing"
        ))),
    };
    if target.no_wait {
        let text = format!("node {node}: {}; `holdfast member list` shows how far it is", goal.asked);
        return if target.endpoints.json { output::json(&asked) } else { output::line(&text) };
    }
    let client = target.endpoints.client()?;
    let record = tokio::select! {
        biased;
        record = wait::until_done(&client, node, goal) => record?,
        () = stop.cancelled() => return Err(Failure::Interrupted(format!(
            "interrupted; the cluster goes on by itself: node {node} {}. `holdfast member list` shows how far it is", goal.goes_on
        ))),
    };
    if target.endpoints.json { output::json(&record) } else { output::line(&format!("node {node} {}", goal.done)) }
}

/// Waits until the newly joined `node` sells. If it `replaces` a member, also waits until that member is removed.
pub async fn await_join(client: &Client, node: u64, replaces: Option<u64>) -> Result<(), Failure> {
    for (node, goal) in [(node, &wait::JOINED)].into_iter().chain(replaces.map(|old| (old, &wait::REMOVED))) {
        wait::until_done(client, node, goal).await?;
        output::line(&format!("node {node} {}", goal.done))?;
    }
    Ok(())
}

/// Gives a member a vote, and waits until it has it.
pub async fn promote(client: &Client, node: u64) -> Result<(), Failure> {
    let patch = PatchMember { vote: Some(true), ..PatchMember::default() };
    wait::until_asked(&async || client.patch_member(node, &patch).await).await?;
    wait::until_done(client, node, &wait::PROMOTED).await?;
    output::line(&format!("node {node} {}", wait::PROMOTED.done))
}

/// Removes a member, and waits until it is gone.
pub async fn remove(client: &Client, node: u64, no_spare: bool) -> Result<(), Failure> {
    wait::until_asked(&async || client.remove_member(node, RemovalQuery { no_spare }).await).await?;
    wait::until_done(client, node, &wait::REMOVED).await?;
    output::line(&format!("node {node} {}", wait::REMOVED.done))
}

/// Sets a member's weight. It does not wait: the cluster redistributes the stock within seconds.
async fn weigh(target: &WeightTarget) -> Result<(), Failure> {
    let patch = PatchMember { weight: Some(target.weight), ..PatchMember::default() };
    let changed = target.endpoints.patient_client()?.patch_member(target.node, &patch).await?;
    if target.endpoints.json { output::json(&changed) } else { output::line(&format!("node {} has weight {}", target.node, target.weight)) }
}

fn is_of_vote(change: ChangeKind) -> bool {
    matches!(change, ChangeKind::Promote | ChangeKind::Demote)
}
