//! Tests the member records: admission, refusals, and what happens to the session of a member that is dropped.

use holdfast_inventory::*;

use crate::world::{self, World, through_bytes};

const NEW: NodeId = NodeId(4);

fn first(node: u64) -> FirstMember {
    FirstMember { node: NodeId(node), disk: DiskId(u128::from(node) * 10), weight: 1, votes: true }
}

fn addresses(host: &str) -> Addresses {
    let at = |port: u16| format!("{host}:{port}").into();
    Addresses { peer: at(1), api: at(2), admin: at(3) }
}

fn admission(node: NodeId) -> Admission {
    Admission { node, disk: DiskId(u128::from(node.0) * 10), addresses: addresses("new"), weight: 2, vote: false, replaces: None }
}

/// Creates a cluster at the level that has member records. Nodes 1, 2 and 3 are voters, and nodes 1 and 2 have sessions.
fn raised() -> World {
    let mut world = World::new(Params { pooled_below_per_node: 10, sliced_above_per_node: 20, ..Params::default() });
    world.entry(&Entry::Members(vec![NodeId(1), NodeId(2), NodeId(3)].into()));
    world.apply(Command::RaiseWithMembers { to: Level::L2_MEMBERS, records: (1..=3).map(first).collect() });
    assert_eq!(world.state.level(), Level::L2_MEMBERS);
    world
}

fn operate(world: &mut World, command: MemberCommand) -> Result<MemberDone, MemberRefusal> {
    match world.apply(Command::Member(command)).outcome {
        CommandOutcome::Member(result) => result,
        other => panic!("{other:?}"),
    }
}

fn set(world: &mut World, node: u64, change: RecordChange) -> Result<MemberDone, MemberRefusal> {
    operate(world, MemberCommand::Set { node: NodeId(node), change })
}

fn remove(world: &mut World, node: u64) -> Result<MemberDone, MemberRefusal> {
    operate(world, MemberCommand::Remove { node: NodeId(node) })
}

fn membership(world: &mut World, members: &[u64], voters: &[&[u64]]) {
    let nodes = |ids: &[u64]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
    let voters = voters.iter().map(|set| nodes(set)).collect();
    world.entry(&Entry::Membership(Membership { members: nodes(members), voters }));
}

fn standing(world: &World, node: u64) -> Option<Standing> {
    world.state.member_records().standing(NodeId(node))
}

#[test]
fn below_the_level_there_are_no_member_records_and_a_level_without_them_does_not_rise_so_far() {
    let mut world = World::new(Params::default());
    assert_eq!(remove(&mut world, 1), Err(MemberRefusal::Level));
    world.apply(Command::RaiseLevel { to: Level::L2_MEMBERS });
    assert_eq!((world.state.level(), world.state.member_records().is_empty()), (Level::L1_SHOPS, true));
    world.apply(Command::RaiseWithMembers { to: Level::L2_MEMBERS, records: Vec::new() });
    assert_eq!(world.state.level(), Level::L1_SHOPS, "nobody would know the disks");
    world.apply(Command::RaiseWithMembers { to: Level::L2_MEMBERS, records: vec![first(2), first(1)] });
    assert_eq!((world.state.level(), world.state.voters()), (Level::L2_MEMBERS, &[NodeId(1), NodeId(2)][..]));
    world.apply(Command::RaiseWithMembers { to: Level::L2_MEMBERS, records: vec![first(9)] });
    assert_eq!(world.state.member_records().iter().count(), 2, "the first records are given once");
}

#[test]
fn an_id_and_a_disk_belong_together_for_ever() {
    let mut world = raised();
    let admit = |admission: Admission| MemberCommand::Admit(admission);
    assert!(operate(&mut world, admit(admission(NEW))).is_ok_and(|done| done.changed));
    assert!(operate(&mut world, admit(admission(NEW))).is_ok_and(|done| !done.changed), "the answer may have been lost");
    let other_disk = Admission { disk: DiskId(9), ..admission(NEW) };
    let taken = operate(&mut world, admit(other_disk)).unwrap_err();
    assert_eq!(taken.to_string(), "node id 4 belonged to another disk and is never used again: take 5");
    let other_id = Admission { node: NodeId(7), ..admission(NEW) };
    assert_eq!(operate(&mut world, admit(other_id)), Err(MemberRefusal::OtherNode { node: NEW }));

    membership(&mut world, &[1, 2, 3, 4], &[&[1, 2, 3]]);
    remove(&mut world, 4).unwrap();
    assert_eq!(standing(&world, 4), Some(Standing::Leaving));
    membership(&mut world, &[1, 2, 3], &[&[1, 2, 3]]);
    assert_eq!(standing(&world, 4), Some(Standing::Gone));
    assert_eq!(
        operate(&mut world, admit(admission(NEW))),
        Err(MemberRefusal::Taken { node: NEW, free: NodeId(5) }),
        "not even its own disk"
    );
    assert!(remove(&mut world, 4).is_ok_and(|done| !done.changed));
    assert_eq!(set(&mut world, 4, RecordChange::Drained(true)), Err(MemberRefusal::Gone { node: NEW, free: NodeId(5) }));
}

#[test]
fn a_member_that_never_arrived_is_gone_at_once_and_dropped_if_it_was_on_its_way() {
    let mut world = raised();
    operate(&mut world, MemberCommand::Admit(admission(NEW))).unwrap();
    remove(&mut world, 4).unwrap();
    assert_eq!(standing(&world, 4), Some(Standing::Gone));
    membership(&mut world, &[1, 2, 3, 4], &[&[1, 2, 3]]);
    assert_eq!(standing(&world, 4), Some(Standing::Gone));
    assert!(!world.state.member_records().may_sell(NEW));
}

#[test]
fn one_vote_changes_at_a_time_and_can_be_taken_back() {
    let mut world = raised();
    operate(&mut world, MemberCommand::Admit(Admission { vote: true, ..admission(NEW) })).unwrap();
    let busy = Err(MemberRefusal::VoteChange { node: NEW });
    assert_eq!(set(&mut world, 2, RecordChange::Vote(false)), busy);
    assert_eq!(remove(&mut world, 3), busy);
    assert_eq!(operate(&mut world, MemberCommand::Admit(Admission { vote: true, ..admission(NodeId(5)) })), busy);
    assert!(operate(&mut world, MemberCommand::Admit(admission(NodeId(5)))).is_ok(), "learners may join meanwhile");
    membership(&mut world, &[1, 2, 3, 4, 5], &[&[1, 2, 3], &[1, 2, 3, 4]]);
    assert_eq!(set(&mut world, 2, RecordChange::Vote(false)), busy, "both sets of voters decide");
    set(&mut world, 4, RecordChange::Vote(false)).unwrap();
    membership(&mut world, &[1, 2, 3, 4, 5], &[&[1, 2, 3]]);
    set(&mut world, 2, RecordChange::Vote(false)).unwrap();
}

#[test]
fn a_member_can_be_removed_or_replaced_while_removals_may_wait_for_it() {
    let mut world = raised();
    remove(&mut world, 1).unwrap();
    assert!(remove(&mut world, 3).is_ok_and(|done| done.changed));
    assert_eq!(remove(&mut world, 2), Err(MemberRefusal::LastVoter { node: NodeId(2) }));
    let replacement = Admission { replaces: Some(NodeId(2)), ..admission(NEW) };
    assert!(operate(&mut world, MemberCommand::Admit(replacement)).is_ok_and(|done| done.changed));
    assert_eq!(world.state.member_records().voters_with(NEW), [1, 3, 4].map(NodeId));
}

#[test]
fn a_lost_node_comes_back_under_a_new_id_and_in_a_place_that_is_still_there() {
    let mut world = raised();
    let at = |node, old| MemberCommand::Admit(Admission { replaces: Some(NodeId(old)), ..admission(NodeId(node)) });
    assert_eq!(operate(&mut world, at(2, 2)), Err(MemberRefusal::Itself { node: NodeId(2), free: NEW }));
    operate(&mut world, MemberCommand::Admit(admission(NEW))).unwrap();
    remove(&mut world, 4).unwrap();
    assert_eq!(operate(&mut world, at(5, 4)), Err(MemberRefusal::PlaceGone { node: NEW }));
}

#[test]
fn the_last_voter_keeps_its_vote() {
    let mut world = World::new(Params::default());
    world.entry(&Entry::Members(vec![NodeId(1)].into()));
    world.apply(Command::RaiseWithMembers { to: Level::L2_MEMBERS, records: vec![first(1)] });
    let last = Err(MemberRefusal::LastVoter { node: NodeId(1) });
    assert_eq!((remove(&mut world, 1), set(&mut world, 1, RecordChange::Vote(false))), (last, last));
    operate(&mut world, MemberCommand::Admit(Admission { vote: true, ..admission(NEW) })).unwrap();
    assert_eq!(remove(&mut world, 1), last, "the new one may never arrive");
    operate(&mut world, MemberCommand::Remove { node: NEW }).unwrap();
    operate(&mut world, MemberCommand::Admit(Admission { replaces: Some(NodeId(1)), ..admission(NodeId(5)) })).unwrap();
    assert!(world.state.member_records().wants_vote(NodeId(5)), "it takes the vote over");
}

#[test]
fn a_member_leaves_when_its_place_is_taken() {
    let mut world = raised();
    operate(&mut world, MemberCommand::Admit(Admission { replaces: Some(NodeId(2)), ..admission(NEW) })).unwrap();
    let replaced = Err(MemberRefusal::Replaced { node: NodeId(2), by: NEW });
    assert_eq!((remove(&mut world, 2), set(&mut world, 4, RecordChange::Vote(false))), (replaced, replaced));
    assert_eq!(world.state.member_records().voters_with(NEW), [1, 3, 4].map(NodeId));
    membership(&mut world, &[1, 2, 3, 4], &[&[1, 2, 3], &[1, 3, 4]]);
    assert_eq!(standing(&world, 2), Some(Standing::Member));
    membership(&mut world, &[1, 2, 3, 4], &[&[1, 3, 4]]);
    assert_eq!(standing(&world, 2), Some(Standing::Leaving));
    membership(&mut world, &[1, 3, 4], &[&[1, 3, 4]]);
    assert_eq!((standing(&world, 2), world.state.member_records().get(NEW).unwrap().replaces), (Some(Standing::Gone), None));
}

#[test]
fn a_learner_leaves_when_the_membership_reconciler_says_that_its_place_is_taken() {
    let mut world = raised();
    operate(&mut world, MemberCommand::Admit(admission(NEW))).unwrap();
    membership(&mut world, &[1, 2, 3, 4], &[&[1, 2, 3]]);
    operate(&mut world, MemberCommand::Admit(Admission { replaces: Some(NEW), ..admission(NodeId(5)) })).unwrap();
    assert_eq!(set(&mut world, 4, RecordChange::Vote(true)), Err(MemberRefusal::Replaced { node: NEW, by: NodeId(5) }));
    membership(&mut world, &[1, 2, 3, 4, 5], &[&[1, 2, 3]]);
    assert_eq!(standing(&world, 4), Some(Standing::Member), "node 5 has no log yet");
    let arrived = || MemberCommand::Arrived { node: NodeId(5) };
    assert!(operate(&mut world, arrived()).is_ok_and(|done| done.changed));
    assert!(operate(&mut world, arrived()).is_ok_and(|done| !done.changed));
    assert_eq!(standing(&world, 4), Some(Standing::Leaving));
    membership(&mut world, &[1, 2, 3, 5], &[&[1, 2, 3]]);
    assert_eq!((standing(&world, 4), world.state.member_records().get(NodeId(5)).unwrap().replaces), (Some(Standing::Gone), None));
}

#[test]
fn a_repeated_request_to_join_adds_wishes_and_takes_none_back() {
    let mut world = raised();
    let admit = |vote, replaces: Option<u64>| MemberCommand::Admit(Admission { vote, replaces: replaces.map(NodeId), ..admission(NEW) });
    operate(&mut world, admit(false, None)).unwrap();
    assert!(operate(&mut world, admit(true, Some(2))).is_ok_and(|done| done.changed));
    let now = world.state.member_records().get(NEW).unwrap().clone();
    assert_eq!((now.vote, now.replaces), (true, Some(NodeId(2))));
    assert_eq!(world.state.member_records().voters_with(NEW), [1, 3, 4].map(NodeId));
    assert_eq!(operate(&mut world, admit(true, Some(4))), Err(MemberRefusal::Itself { node: NEW, free: NodeId(5) }));
    for other in [None, Some(3)] {
        assert_eq!(operate(&mut world, admit(true, other)), Err(MemberRefusal::Replaced { node: NodeId(2), by: NEW }));
    }
    remove(&mut world, 4).unwrap();

    let admit =
        |vote, replaces: Option<u64>| MemberCommand::Admit(Admission { vote, replaces: replaces.map(NodeId), ..admission(NodeId(5)) });
    operate(&mut world, admit(true, None)).unwrap();
    let refused = operate(&mut world, admit(false, None)).unwrap_err();
    assert!(refused.to_string().contains("holdfast member demote 5"), "{refused}");
    membership(&mut world, &[1, 2, 3, 5], &[&[1, 2, 3, 5]]);
    let refused = operate(&mut world, admit(true, Some(2))).unwrap_err();
    assert!(refused.to_string().contains("holdfast member remove 2"), "{refused}");
    remove(&mut world, 5).unwrap();
    assert_eq!(operate(&mut world, admit(true, None)), Err(MemberRefusal::Leaving { node: NodeId(5) }));
}

#[test]
fn the_entry_that_drops_a_member_returns_its_slices_and_forgets_its_session() {
    let mut world = raised();
    let shoe = world.create("shoe", 1_000, SettingsPatch::default());
    let session = world.state.session_of(NodeId(2)).unwrap().id;
    world.apply(Command::Grant(vec![Grant { sku: shoe, session, units: 300 }]));
    world.request(2, Request::Order(world::order("ann", "k", &[(shoe, 2)])));
    remove(&mut world, 2).unwrap();
    assert_eq!(world.state.sku(shoe).unwrap().slice(session), 298, "it finishes its orders");
    assert!(matches!(world.open(2, 9).outcome, CommandOutcome::SessionOpened(SessionOpened::NotMember)));
    membership(&mut world, &[1, 2, 3], &[&[1, 3]]);
    let dropped = world.entry(&Entry::Membership(Membership::of_voters(&[NodeId(1), NodeId(3)])));
    assert_eq!(dropped.touched, [shoe], "its slice returns");
    let sku = world.state.sku(shoe).unwrap();
    assert_eq!((sku.pool, sku.sliced(), sku.held), (998, 0, 2));
    assert!(world.state.session_of(NodeId(2)).is_none());
    let late = Batch { session, seq: Seq(2), requests: Vec::new() };
    let CommandOutcome::Batch(late) = world.apply(Command::Batch(late)).outcome else { panic!("not a batch") };
    assert_eq!(late.result, BatchResult::Closed);
}

#[test]
fn a_drained_member_keeps_its_session_and_opens_no_other() {
    let mut world = raised();
    set(&mut world, 2, RecordChange::Drained(true)).unwrap();
    assert!(world.state.session_of(NodeId(2)).unwrap().open);
    assert!(matches!(world.open(2, 2).outcome, CommandOutcome::SessionOpened(SessionOpened::NotMember)));
    assert_eq!(world.state.sellers(), [NodeId(1), NodeId(3)]);
    set(&mut world, 2, RecordChange::Drained(false)).unwrap();
    assert!(matches!(world.open(2, 2).outcome, CommandOutcome::SessionOpened(SessionOpened::Opened { fresh: true, .. })));
}

#[test]
fn member_records_survive_a_snapshot_and_count_in_the_digest() {
    let mut world = raised();
    operate(&mut world, MemberCommand::Admit(Admission { vote: true, ..admission(NEW) })).unwrap();
    membership(&mut world, &[1, 2, 3, 4], &[&[1, 2, 3], &[1, 2, 3, 4]]);
    let back = through_bytes(&world.state);
    assert_eq!((back.member_records(), back.level()), (world.state.member_records(), Level::L2_MEMBERS));

    let digest = |change| {
        let mut state = back.clone();
        let command = Command::Member(MemberCommand::Set { node: NEW, change });
        state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(Stamp(1), command));
        state.digest()
    };
    assert_ne!(digest(RecordChange::Weight(3)), digest(RecordChange::Weight(4)));
}

#[test]
fn impossible_ids_weights_and_addresses_are_refused() {
    let mut world = raised();
    let flaws = [
        Admission { node: NodeId(0), ..admission(NEW) },
        Admission { weight: 0, ..admission(NEW) },
        Admission { weight: MAX_MEMBER_WEIGHT + 1, ..admission(NEW) },
        Admission { addresses: Addresses::default(), ..admission(NEW) },
        Admission { addresses: addresses(&"h".repeat(MAX_ADDRESS_BYTES)), ..admission(NEW) },
    ];
    for flaw in flaws {
        assert_eq!(operate(&mut world, MemberCommand::Admit(flaw)), Err(MemberRefusal::OutOfBounds));
    }
    for change in [RecordChange::Weight(0), RecordChange::Addresses(addresses("a b"))] {
        assert_eq!(set(&mut world, 1, change), Err(MemberRefusal::OutOfBounds));
    }
    assert_eq!(set(&mut world, 9, RecordChange::Weight(1)), Err(MemberRefusal::Unknown { node: NodeId(9) }));
}

#[test]
fn seven_nodes_vote_at_most_and_more_can_sell() {
    let mut world = raised();
    let mut voters = vec![1, 2, 3];
    for node in 4..=7 {
        operate(&mut world, MemberCommand::Admit(Admission { vote: true, ..admission(NodeId(node)) })).unwrap();
        voters.push(node);
        membership(&mut world, &voters, &[&voters]);
    }
    let eighth = || Admission { vote: true, ..admission(NodeId(8)) };
    assert_eq!(operate(&mut world, MemberCommand::Admit(eighth())), Err(MemberRefusal::TooManyVoters { most: 7 }));
    operate(&mut world, MemberCommand::Admit(Admission { vote: false, ..eighth() })).unwrap();
    assert_eq!(set(&mut world, 8, RecordChange::Vote(true)), Err(MemberRefusal::TooManyVoters { most: 7 }));
    operate(&mut world, MemberCommand::Admit(Admission { replaces: Some(NodeId(2)), ..admission(NodeId(9)) }))
        .expect("it takes a vote over");
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs"]
fn every_planted_bug_of_the_member_records_is_caught() {
    use planted::{Catch, Planted, not_caught, plant};
    let tests: [Catch<Planted>; 2] = [
        (Planted::KeepSessionOfRemoved, the_entry_that_drops_a_member_returns_its_slices_and_forgets_its_session, "its slice returns"),
        (Planted::ChangeTwoVotes, one_vote_changes_at_a_time_and_can_be_taken_back, "right: Err(VoteChange"),
    ];
    assert_eq!(not_caught(plant, &tests), []);
}

#[test]
fn removed_members_fill_the_records_and_a_restore_empties_them() {
    let mut world = raised();
    let (node, refusal) = (4..)
        .find_map(|node| {
            let admitted = operate(&mut world, MemberCommand::Admit(admission(NodeId(node))));
            admitted.and_then(|_| remove(&mut world, node)).err().map(|refusal| (NodeId(node), refusal))
        })
        .unwrap();
    assert!(refusal.to_string().ends_with("restore a backup as a new cluster"), "{refusal}");
    assert_eq!(world.state.fills().member_records, Fill { used: node.0 - 1, limit: node.0 - 1 });
    world.restore(true);
    assert_eq!(world.state.fills().member_records.used, 1);
    assert!(world.state.member_records().after(&MemberCommand::Admit(admission(node))).is_ok());
}
