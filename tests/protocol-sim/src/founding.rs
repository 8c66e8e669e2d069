//! The state and the clocks with which a run begins.

use holdfast_inventory::{Bootstrap, Command, Entry, FirstMember, Inventory, MonotonicTime, NodeId};

use super::clock::Clock;
use super::log::{Log, Slot};
use super::node::Node;
use super::plan::{BEGIN, RunPlan};
use super::random::Random;

/// The entries that every node begins with.
pub(super) fn found(plan: &RunPlan, members: &[NodeId], log: &mut Log) -> Inventory {
    let mut head = Inventory::new();
    let bootstrap = Bootstrap { params: plan.params.clone(), secret: plan.secret };
    let first = |&node: &NodeId| FirstMember { node, disk: Node::founders_disk(node), weight: 1, votes: true };
    let raise = Command::RaiseWithMembers { to: plan.level, records: members.iter().map(first).collect() };
    let skus = plan.skus.iter().map(|(create, options)| Command::create_sku(create.clone(), options.clone()));
    let commands = [Command::Bootstrap(bootstrap), raise].into_iter().chain(plan.seat_plan().map(|seats| seats.command())).chain(skus);
    let entries: Vec<_> =
        [Entry::Members(members.into())].into_iter().chain(commands.map(|command| Entry::Command(BEGIN, command))).collect();
    for entry in &entries {
        let index = log.append(Slot::Blank);
        log.commit_next(MonotonicTime(0));
        head.apply(index, entry);
    }
    assert_eq!(head.skus().count(), plan.skus.len(), "a plan has only SKUs that can be created");
    head
}

pub(super) fn clock(plan: &RunPlan, random: &mut Random) -> Clock {
    Clock::new(BEGIN, MonotonicTime(0), clock_speed(plan, random))
}

pub(super) fn clock_speed(plan: &RunPlan, random: &mut Random) -> u64 {
    if plan.drift { random.between(950, 1_050) } else { 1_000 }
}
