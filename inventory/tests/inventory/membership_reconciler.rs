//! The membership reconciler reaches what the operators want from any state, and never changes two votes at once.

use std::collections::BTreeMap;

use holdfast_inventory::membership_reconciler::{MembershipPlan, MembershipReconciler, MembershipReconcilerConfig, Peer, Step, View, Wait};
use holdfast_inventory::*;
use proptest::prelude::*;

const CONFIG: MembershipReconcilerConfig =
    MembershipReconcilerConfig { lease: Millis(500), near: 1_000, level: 100, drain: Millis(5_000), rest: Millis(2_000) };
/// After more steps than this, the membership reconciler is assumed to loop. No sequence of changes needs so many.
const MOST_STEPS: usize = 200;

const HEALTHY: Peer = Peer { behind: 0, silent: Some(Millis(0)), history: Some(100), session: None, has_units: false };

/// A simulated cluster with a membership reconciler. A test can change its leader at any step.
struct Cluster {
    state: Inventory,
    membership_reconciler: MembershipReconciler,
    leader: NodeId,
    now: MonotonicTime,
    /// What the leader sees of the members that are not healthy, such as silent or lagging ones.
    troubled: BTreeMap<NodeId, Peer>,
}

impl Cluster {
    fn new(voters: u64) -> Self {
        let mut cluster = Self {
            state: Inventory::new(),
            membership_reconciler: MembershipReconciler::new(CONFIG),
            leader: NodeId(1),
            now: MonotonicTime(0),
            troubled: BTreeMap::new(),
        };
        let members: Vec<NodeId> = (1..=voters).map(NodeId).collect();
        cluster.entry(&Entry::Members(members.clone().into()));
        cluster.command(Command::Bootstrap(Bootstrap { params: Params::default(), secret: Secret([1; 16]) }));
        let first = |node: &NodeId| FirstMember { node: *node, disk: DiskId(node.0.into()), weight: 1, votes: true };
        cluster.command(Command::RaiseWithMembers { to: Level::L2_MEMBERS, records: members.iter().map(first).collect() });
        for node in members {
            cluster.open(node);
        }
        cluster
    }

    fn entry(&mut self, entry: &Entry<'_>) -> CommandOutcome {
        let index = LogIndex(self.state.last_index().0 + 1);
        self.state.apply(index, entry).outcome
    }

    fn command(&mut self, command: Command<'_>) -> CommandOutcome {
        self.entry(&Entry::Command(Stamp(1), command))
    }

    fn open(&mut self, node: NodeId) {
        let attempt = Attempt(self.state.last_index().0);
        self.command(Command::OpenSession(OpenSession { node, incarnation: Incarnation(1), attempt }));
    }

    fn join(&mut self, node: u64, vote: bool, replaces: Option<u64>) {
        let address = || "host:1".into();
        let addresses = Addresses { peer: address(), api: address(), admin: address() };
        let replaces = replaces.map(NodeId);
        let admission = Admission { node: NodeId(node), disk: DiskId(node.into()), addresses, weight: 1, vote, replaces };
        self.command(Command::Member(MemberCommand::Admit(admission)));
    }

    fn peers(&self) -> BTreeMap<NodeId, Peer> {
        let session = |node| self.state.session_of(node).filter(|session| session.open).map(|session| session.id);
        let peer = |node: &NodeId| Peer { session: session(*node), ..self.troubled.get(node).copied().unwrap_or(HEALTHY) };
        self.state.members().iter().map(|node| (*node, peer(node))).collect()
    }

    fn look(&mut self) -> MembershipPlan {
        let peers = self.peers();
        self.membership_reconciler.look(self.now, &View { leader: self.leader, records: self.state.member_records(), peers: &peers })
    }

    fn take(&mut self, step: Step) {
        let now = self.state.member_records().membership().clone();
        let ends_joint = step == Step::EndJoint || matches!(step, Step::HandOver(to) if now.voters.iter().all(|set| set.contains(&to)));
        assert!(ends_joint || !now.is_joint(), "the membership is still joint at {step:?}");
        let members = |members: Vec<NodeId>| Membership { members, ..now.clone() };
        let next = match step {
            Step::CloseSession(session) => return drop(self.command(Command::CloseSession { session })),
            Step::Replace { old, by } => {
                assert!(self.peers()[&by].behind <= CONFIG.near && !now.votes(old), "{old} leaves before {by} has the log");
                return drop(self.command(Command::Member(MemberCommand::Arrived { node: by })));
            }
            Step::HandOver(to) => {
                assert!(now.voters.iter().all(|voters| voters.contains(&to)) && to != self.leader);
                return self.lead(to);
            }
            Step::AddLearner(node) => {
                assert!(!now.has(node));
                let mut all = now.members.clone();
                all.push(node);
                all.sort_unstable();
                members(all)
            }
            Step::Drop(node) => {
                assert!(now.has(node) && !now.votes(node) && !now.is_joint());
                members(now.members.iter().copied().filter(|member| *member != node).collect())
            }
            Step::EndJoint => {
                assert!(now.is_joint());
                Membership { voters: vec![now.voters().to_vec()], ..now.clone() }
            }
            Step::SetVoters(voters) => {
                let only_in = |one: &[NodeId], other: &[NodeId]| one.iter().filter(|node| !other.contains(node)).count();
                let (added, removed) = (only_in(&voters, now.voters()), only_in(now.voters(), &voters));
                assert!(!now.is_joint() && added <= 1 && removed <= 1 && added + removed > 0, "{now:?} to {voters:?}");
                assert!(voters.contains(&self.leader) && voters.iter().all(|voter| now.has(*voter)), "{voters:?}");
                Membership { voters: vec![now.voters().to_vec(), voters], ..now.clone() }
            }
        };
        self.entry(&Entry::Membership(next));
    }

    /// Makes `node` the leader, with a new membership reconciler that remembers nothing.
    fn lead(&mut self, node: NodeId) {
        self.leader = node;
        self.membership_reconciler = MembershipReconciler::new(CONFIG);
    }

    /// Lets the membership reconciler work until it has nothing to do.
    fn settle(&mut self) {
        for _ in 0..MOST_STEPS {
            match self.look().step {
                Some(step) => self.take(step),
                None if self.now.since(MonotonicTime(0)) < Millis(60_000) => self.now = self.now.after(Millis(6_000)),
                None => return,
            }
        }
        panic!("the reconciler does not come to an end: {:?}", self.look());
    }

    fn check(&mut self) {
        let records = self.state.member_records();
        let wanted: Vec<NodeId> = records.iter().filter(|record| record.stay == Stay::Here).map(|record| record.node).collect();
        let voters: Vec<NodeId> = wanted.iter().copied().filter(|node| records.wants_vote(*node)).collect();
        assert!(!records.membership().is_joint(), "the membership is still joint at the end");
        assert_eq!(records.membership(), &Membership { members: wanted, voters: vec![voters] });
        assert_eq!(self.look(), MembershipPlan::default());
    }
}

#[derive(Clone, Debug)]
enum MemberAction {
    Admit { vote: bool, replaces: Option<u64> },
    Set { node: u64, change: RecordChange },
    Remove { node: u64 },
    Steps(usize),
    Trouble { node: u64, peer: Peer },
    Elect { at: usize },
}

fn change() -> impl Strategy<Value = RecordChange> {
    prop_oneof![any::<bool>().prop_map(RecordChange::Vote), any::<bool>().prop_map(RecordChange::Drained)]
}

fn peer() -> impl Strategy<Value = Peer> {
    prop_oneof![
        Just(HEALTHY),
        Just(Peer::UNKNOWN),
        Just(Peer { silent: Some(Millis(40_000)), ..HEALTHY }),
        Just(Peer { behind: 5_000, ..HEALTHY }),
        Just(Peer { history: Some(61), ..HEALTHY }),
    ]
}

fn act() -> impl Strategy<Value = MemberAction> {
    prop_oneof![
        2 => (any::<bool>(), prop::option::of(1_u64..9)).prop_map(|(vote, replaces)| MemberAction::Admit { vote, replaces }),
        3 => (1_u64..9, change()).prop_map(|(node, change)| MemberAction::Set { node, change }),
        2 => (1_u64..9).prop_map(|node| MemberAction::Remove { node }),
        4 => (1_usize..4).prop_map(MemberAction::Steps),
        2 => (1_u64..9, peer()).prop_map(|(node, peer)| MemberAction::Trouble { node, peer }),
        1 => (0_usize..9).prop_map(|at| MemberAction::Elect { at }),
    ]
}

fn run(cluster: &mut Cluster, act: MemberAction) {
    match act {
        MemberAction::Admit { vote, replaces } => cluster.join(cluster.state.member_records().next_free().0, vote, replaces),
        MemberAction::Set { node, change } => drop(cluster.command(Command::Member(MemberCommand::Set { node: NodeId(node), change }))),
        MemberAction::Remove { node } => drop(cluster.command(Command::Member(MemberCommand::Remove { node: NodeId(node) }))),
        MemberAction::Steps(count) => {
            for _ in 0..count {
                if let Some(step) = cluster.look().step {
                    cluster.take(step);
                }
            }
        }
        MemberAction::Trouble { node, peer } => drop(cluster.troubled.insert(NodeId(node), peer)),
        MemberAction::Elect { at } => {
            // During joint consensus, a voter of either set may be elected, even one that is losing its vote.
            let voters: Vec<NodeId> = cluster.state.member_records().membership().voters.concat();
            cluster.lead(voters[at % voters.len()]);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 500, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn what_is_wanted_is_reached_from_any_state(voters in 1_u64..6, acts in prop::collection::vec(act(), 1..40)) {
        let mut cluster = Cluster::new(voters);
        for act in acts {
            run(&mut cluster, act);
        }
        cluster.troubled.clear();
        cluster.settle();
        cluster.check();
    }
}

fn wait(cluster: &mut Cluster) -> Wait {
    let plan = cluster.look();
    assert_eq!((plan.step, plan.pending.len()), (None, 1), "{:?}", plan.pending);
    plan.pending[0].wait
}

#[test]
fn no_vote_changes_without_a_majority_before_and_after() {
    let mut cluster = Cluster::new(3);
    let silent = Peer { silent: Some(Millis(40_000)), ..HEALTHY };
    cluster.troubled.insert(NodeId(2), silent);
    cluster.command(Command::Member(MemberCommand::Set { node: NodeId(3), change: RecordChange::Vote(false) }));
    assert_eq!(wait(&mut cluster), Wait::Majority { node: NodeId(2), silent: Some(Millis(40_000)) });
    cluster.command(Command::Member(MemberCommand::Set { node: NodeId(3), change: RecordChange::Vote(true) }));
    cluster.command(Command::Member(MemberCommand::Set { node: NodeId(2), change: RecordChange::Vote(false) }));
    assert_eq!(cluster.look().step, Some(Step::SetVoters(vec![NodeId(1), NodeId(3)])), "the silent one can go");
}

/// The removal of node 2 waits, because a majority of the remaining voters needs node 3, which is dead. That pending removal must not block
/// the removal of node 3.
#[test]
fn a_dead_voter_can_be_removed_although_another_removal_waits_for_it() {
    let mut cluster = Cluster::new(3);
    let silent = Peer { silent: Some(Millis(40_000)), ..HEALTHY };
    cluster.command(Command::Member(MemberCommand::Remove { node: NodeId(2) }));
    cluster.troubled.insert(NodeId(3), silent);
    let (plan, wait) = (cluster.look(), Wait::Majority { node: NodeId(3), silent: silent.silent });
    assert!(plan.step.is_none() && plan.pending.iter().any(|pending| pending.wait == wait), "{plan:?}");
    cluster.command(Command::Member(MemberCommand::Remove { node: NodeId(3) }));
    assert_eq!(cluster.look().step, Some(Step::SetVoters(vec![NodeId(1), NodeId(2)])));
    cluster.settle();
    cluster.check();
}

#[test]
fn nobody_is_advised_to_remove_a_dead_voter_while_its_replacement_catches_up() {
    let mut cluster = Cluster::new(3);
    cluster.command(Command::Member(MemberCommand::Remove { node: NodeId(2) }));
    cluster.troubled.insert(NodeId(3), Peer { silent: Some(Millis(40_000)), ..HEALTHY });
    cluster.troubled.insert(NodeId(4), Peer { behind: 1_000_000, ..HEALTHY });
    cluster.join(4, false, Some(3));
    let advice = |cluster: &mut Cluster| cluster.look().pending.iter().find(|pending| pending.node == NodeId(2)).unwrap().way_out();
    assert_eq!(advice(&mut cluster), membership_reconciler::WayOut::Remove(NodeId(4)), "only if the new node is lost");
    cluster.take(Step::AddLearner(NodeId(4)));
    assert_eq!(advice(&mut cluster), membership_reconciler::WayOut::Wait);
}

#[test]
fn history_outlives_the_voters_that_have_it() {
    let mut cluster = Cluster::new(3);
    cluster.troubled.insert(NodeId(3), Peer { history: Some(61), ..HEALTHY });
    cluster.command(Command::Member(MemberCommand::Set { node: NodeId(2), change: RecordChange::Vote(false) }));
    assert_eq!(wait(&mut cluster), Wait::History { node: NodeId(3), percent: Some(61) });
    cluster.troubled.clear();
    assert!(matches!(cluster.look().step, Some(Step::SetVoters(_))));
}

/// Node 2 reports all history, but lags so far that it is being sent a snapshot. It learns only from that snapshot that it lacks finished
/// orders, so the membership reconciler must not trust its report.
#[test]
fn a_voter_that_is_far_behind_does_not_count_as_one_with_all_history() {
    let mut cluster = Cluster::new(3);
    cluster.join(4, false, Some(3));
    assert_eq!(cluster.look().step, Some(Step::AddLearner(NodeId(4))));
    cluster.take(Step::AddLearner(NodeId(4)));
    cluster.troubled.insert(NodeId(2), Peer { behind: 80_000, ..HEALTHY });
    cluster.troubled.insert(NodeId(4), Peer { history: Some(61), ..HEALTHY });
    let plan = cluster.look();
    let wait = Wait::History { node: NodeId(2), percent: None };
    assert!(plan.step.is_none() && plan.pending.iter().any(|pending| pending.wait == wait), "{plan:?}");
    cluster.troubled.remove(&NodeId(4));
    assert_eq!(cluster.look().step, Some(Step::SetVoters([1, 2, 4].map(NodeId).into())), "nodes 1 and 4 have it");
}

#[test]
fn a_learner_that_is_replaced_stays_until_the_new_one_has_the_log() {
    let mut cluster = Cluster::new(3);
    cluster.join(4, false, None);
    cluster.settle();
    cluster.join(5, false, Some(4));
    cluster.take(Step::AddLearner(NodeId(5)));
    for (peer, wait) in
        [(Peer::UNKNOWN, Wait::Silent { silent: None }), (Peer { behind: 5_000, ..HEALTHY }, Wait::Behind { entries: 5_000 })]
    {
        cluster.troubled.insert(NodeId(5), peer);
        assert_eq!(self::wait(&mut cluster), wait);
        assert_eq!(cluster.state.member_records().standing(NodeId(4)), Some(Standing::Member));
        assert!(cluster.state.member_records().may_sell(NodeId(4)));
    }
    cluster.troubled.clear();
    assert_eq!(cluster.look().step, Some(Step::Replace { old: NodeId(4), by: NodeId(5) }));
    cluster.settle();
    cluster.check();
    assert_eq!(cluster.state.member_records().standing(NodeId(4)), Some(Standing::Gone));
}

#[test]
fn a_leader_hands_over_before_it_gives_up_its_vote() {
    let mut cluster = Cluster::new(3);
    cluster.troubled.insert(NodeId(2), Peer { behind: 500, ..HEALTHY });
    cluster.command(Command::Member(MemberCommand::Remove { node: NodeId(1) }));
    assert_eq!(cluster.look().step, Some(Step::HandOver(NodeId(3))), "node 2 lacks too much of the log");
    cluster.troubled.insert(NodeId(3), Peer { behind: 500, ..HEALTHY });
    assert_eq!(cluster.look().step, None);
}

/// Node 1 leads, although `command` has taken its vote: it was elected while it lost that.
fn led_without_a_vote(command: MemberCommand) -> Cluster {
    let mut cluster = Cluster::new(3);
    cluster.command(Command::Member(command));
    cluster.entry(&Entry::Membership(Membership { members: [1, 2, 3].map(NodeId).into(), voters: vec![vec![NodeId(2), NodeId(3)]] }));
    cluster.troubled.insert(NodeId(2), Peer { behind: 500, ..HEALTHY });
    cluster
}

#[test]
fn a_leader_without_a_vote_hands_over_before_another_member_gets_one() {
    let mut cluster = led_without_a_vote(MemberCommand::Set { node: NodeId(1), change: RecordChange::Vote(false) });
    cluster.join(4, true, None);
    cluster.take(Step::AddLearner(NodeId(4)));
    assert_eq!(cluster.look().step, Some(Step::HandOver(NodeId(3))));
}

#[test]
fn a_leader_without_a_vote_hands_over_before_it_is_dropped() {
    let mut cluster = led_without_a_vote(MemberCommand::Remove { node: NodeId(1) });
    cluster.take(Step::CloseSession(cluster.state.session_of(NodeId(1)).unwrap().id));
    assert_eq!(cluster.look().step, Some(Step::HandOver(NodeId(3))));
}

#[test]
fn a_drained_member_has_time_to_finish() {
    let mut cluster = Cluster::new(3);
    cluster.troubled.insert(NodeId(2), Peer { has_units: true, ..HEALTHY });
    cluster.command(Command::Member(MemberCommand::Set { node: NodeId(2), change: RecordChange::Drained(true) }));
    assert_eq!(wait(&mut cluster), Wait::Orders);
    cluster.now = cluster.now.after(Millis(4_999));
    assert_eq!(cluster.look().step, None);
    cluster.now = cluster.now.after(Millis(1));
    assert!(matches!(cluster.look().step, Some(Step::CloseSession(_))));
}

#[test]
fn a_member_that_has_returned_its_units_needs_less_time() {
    let mut cluster = Cluster::new(3);
    cluster.command(Command::Member(MemberCommand::Remove { node: NodeId(2) }));
    cluster.look();
    cluster.now = cluster.now.after(Millis(2_000));
    let steps: Vec<Step> = std::iter::from_fn(|| cluster.look().step.inspect(|step| cluster.take(step.clone()))).collect();
    let wanted = [Step::SetVoters(vec![NodeId(1), NodeId(3)]), Step::EndJoint];
    assert!(steps.starts_with(&wanted) && matches!(steps[2..], [Step::CloseSession(_), Step::Drop(NodeId(2))]), "{steps:?}");
    assert_eq!(steps[3].to_string(), "node 2 is no member any more");
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs"]
fn every_planted_bug_of_the_membership_reconciler_is_caught() {
    use planted::{Planted, not_caught, plant};
    assert_eq!(not_caught(plant, &[(Planted::StayJoint, what_is_wanted_is_reached_from_any_state as fn(), "still joint")]), []);
}
