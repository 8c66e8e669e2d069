//! Tests that an operator who follows the advice always recovers: for every change, at every step, and with every set of lost members
//! that leaves a majority.
//!
//! `states` finds all member records that a few commands can lead to. `operator` loses members in each state, and does what the
//! messages say.

mod operator;
mod states;

use self::operator::{Operator, Style, Trouble};
use self::states::{Reach, founded, join, taken};
use super::{Objection, Step, WayOut};
use crate::{Level, MemberCommand, MemberRecords, MemberRefusal, NodeId, RecordChange};

/// Checks that the operator recovers from every loss of members in every state within `reach`. The states are reached by the rules of
/// `level`. Returns the number of cases.
fn all_get_out(reach: Reach, level: Level) -> usize {
    let (mut tried, mut stuck) = (0, Vec::new());
    for (records, way) in reach.states(level) {
        for trouble in Trouble::all_of(&records) {
            for style in Style::ALL {
                let mut operator = Operator::new(records.clone(), trouble.clone());
                if let Err(why) = operator.get_out(style) {
                    stuck.push(format!("{why} after {way:?}, with {trouble:?} and {style:?}: {:#?}", operator.diary()));
                }
                tried += 1;
            }
        }
    }
    stuck.sort_by_key(String::len);
    let told: Vec<&str> = stuck.iter().step_by(stuck.len() / 4 + 1).map(String::as_str).collect();
    assert!(stuck.is_empty(), "{reach:?}: stuck in {} of {tried} cases, such as:\n{}", stuck.len(), told.join("\n"));
    tried
}

/// The search depth, in commands. A build with `HOLDFAST_DEEPER` searches one command deeper, which takes minutes.
fn commands(usual: usize) -> usize {
    usual + usize::from(option_env!("HOLDFAST_DEEPER").is_some())
}

#[test]
fn every_change_can_be_finished_or_taken_back_whoever_is_lost() {
    for (founders, usual, drains) in [(1, 3, false), (2, 2, true), (3, 2, true), (4, 1, true), (5, 1, true), (7, 1, false)] {
        let tried = all_get_out(Reach { founders, commands: commands(usual), drains }, Level::L5_REPAIRS);
        assert!(tried > 500, "only {tried} cases with {founders} founders");
    }
}

#[test]
fn so_can_a_change_that_an_older_release_has_left() {
    for (founders, usual) in [(1, 3), (3, 2)] {
        let tried = all_get_out(Reach { founders, commands: commands(usual), drains: false }, Level::L2_MEMBERS);
        assert!(tried > 100, "only {tried} cases with {founders} founders");
    }
}

const OLD: NodeId = NodeId(3);
const NEW: NodeId = NodeId(4);

fn replacing() -> MemberRecords {
    let records = founded(3);
    taken(&records.after(&join(&records, false, Some(OLD))).unwrap(), &Step::AddLearner(NEW))
}

#[test]
fn a_replacement_that_is_lost_before_it_votes_is_removed_at_once() {
    let trouble = Trouble { lost: vec![OLD, NEW], leader: NodeId(1), has_gap: false };
    let operator = Operator::new(replacing(), trouble);
    let again = operator.vet(&join(&replacing(), false, Some(OLD)), false).unwrap_err();
    assert_eq!(again.to_string(), "node 4 is taking the place of node 3: remove node 4 to take that back");
    assert_eq!(operator.vet(&MemberCommand::Remove { node: NEW }, false), Ok(()));
}

/// The older rules, which still replay, leave the operator stuck here. The reconciler's step that makes node 4 a
/// voter is logged only after the operator has reverted that replacement and begun another, with node 5.
#[test]
fn the_older_rules_stay_and_the_newer_ones_have_a_way_out() {
    let records = replacing().after(&MemberCommand::Remove { node: NEW }).unwrap();
    let records = records.after(&join(&records, false, Some(OLD))).unwrap();
    let steps = [Step::SetVoters([1, 2, 4].map(NodeId).into()), Step::EndJoint, Step::AddLearner(NodeId(5))];
    let records = steps.iter().fold(records, |records, step| taken(&records, step));
    let remove = MemberCommand::Remove { node: NodeId(5) };
    assert_eq!(records.after_at(Level::L4_LINES, &remove), Err(MemberRefusal::VoteChange { node: OLD }));
    let demote = MemberCommand::Set { node: OLD, change: RecordChange::Vote(false) };
    assert_eq!(records.after_at(Level::L4_LINES, &demote), Err(MemberRefusal::Replaced { node: OLD, by: NodeId(5) }));

    let operator = Operator::new(records, Trouble { lost: vec![OLD, NodeId(5)], leader: NodeId(1), has_gap: false });
    assert_eq!(operator.vet(&remove, false), Ok(()));
}

#[test]
fn a_vote_that_a_member_has_is_still_guarded() {
    let operator = Operator::new(founded(3), Trouble { lost: vec![OLD], leader: NodeId(1), has_gap: false });
    let remove = MemberCommand::Remove { node: NodeId(2) };
    assert_eq!(operator.vet(&remove, false), Err(Objection::NoSpare { node: NodeId(2) }));
    assert_eq!(operator.vet(&remove, true).map_err(|objection| objection.way_out()), Err(WayOut::Remove(OLD)));
}

#[test]
fn a_full_cluster_says_how_to_make_room() {
    assert!(MemberRefusal::Full { most: 64 }.to_string().ends_with("remove a member first"));
    assert!(MemberRefusal::Full { most: 4_096 }.to_string().ends_with("as a new cluster"));
}
