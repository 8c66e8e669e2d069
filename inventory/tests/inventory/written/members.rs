//! Pins the bytes that clusters write from [`Level::L2_MEMBERS`] on: the commands on members, and the digests of a fixed sequence of
//! entries that continues `shops::run`.

use holdfast_inventory::*;

use super::Line as Written;
use super::run::{self, Run};
use super::shops;
use super::values::encoded;

pub(crate) fn all() -> Vec<Written> {
    let with_members = run();
    [commands(), outcomes(), run::parts("member ", &with_members.state), run::digests("member ", with_members)].concat()
}

fn first(node: u64) -> FirstMember {
    FirstMember { node: NodeId(node), disk: DiskId(u128::from(node) << 100 | 7), weight: 300, votes: node < 3 }
}

fn addresses() -> Addresses {
    Addresses { peer: "new:7003".into(), api: "new:7001".into(), admin: "new:7002".into() }
}

fn admission(node: u64, replaces: Option<NodeId>) -> Admission {
    Admission { node: NodeId(node), disk: DiskId(u128::from(node)), addresses: addresses(), weight: 1, vote: true, replaces }
}

fn set(node: u64, change: RecordChange) -> Command<'static> {
    Command::Member(MemberCommand::Set { node: NodeId(node), change })
}

fn commands() -> Vec<Written> {
    encoded(
        "command",
        vec![
            ("raise with members", Command::RaiseWithMembers { to: Level::L2_MEMBERS, records: vec![first(1), first(300)] }),
            ("admit", Command::Member(MemberCommand::Admit(admission(4, Some(NodeId(2)))))),
            ("drain", set(300, RecordChange::Drained(true))),
            ("promote", set(300, RecordChange::Vote(true))),
            ("weigh", set(300, RecordChange::Weight(70))),
            ("move", set(300, RecordChange::Addresses(addresses()))),
            ("remove", Command::Member(MemberCommand::Remove { node: NodeId(300) })),
            ("arrived", Command::Member(MemberCommand::Arrived { node: NodeId(300) })),
        ],
    )
}

fn outcomes() -> Vec<Written> {
    let (node, free, by) = (NodeId(2), NodeId(300), NodeId(4));
    let refusals = vec![
        MemberRefusal::Level,
        MemberRefusal::Unknown { node },
        MemberRefusal::Taken { node, free },
        MemberRefusal::OtherNode { node },
        MemberRefusal::Gone { node, free },
        MemberRefusal::Leaving { node },
        MemberRefusal::VoteChange { node },
        MemberRefusal::LastVoter { node },
        MemberRefusal::Replaced { node, by },
        MemberRefusal::Full { most: 64 },
        MemberRefusal::OutOfBounds,
        MemberRefusal::TooManyVoters { most: 7 },
        MemberRefusal::WantsVote { node },
        MemberRefusal::Votes { node, old: by },
    ];
    let done = MemberDone { node, changed: true, index: LogIndex(70_000) };
    [encoded("member", vec![("done", Ok::<_, MemberRefusal>(done))]), encoded("refusals", vec![("of members", refusals)])].concat()
}

/// Continues `shops::run` with member commands. The final state has a member record with each [`Standing`].
pub(crate) fn run() -> Run {
    let mut run = shops::run();
    run.digests.clear();
    let membership = |members: &[u64], voters: &[&[u64]]| {
        let nodes = |ids: &[u64]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
        Entry::Membership(Membership { members: nodes(members), voters: voters.iter().map(|set| nodes(set)).collect() })
    };
    run.command(Command::RaiseWithMembers { to: Level::L2_MEMBERS, records: (1..=3).map(first).collect() });
    run.command(Command::Member(MemberCommand::Admit(admission(4, Some(NodeId(2))))));
    run.entry(&membership(&[1, 2, 3, 4], &[&[1, 2]]));
    run.entry(&membership(&[1, 2, 3, 4], &[&[1, 2], &[1, 4]]));
    run.entry(&membership(&[1, 2, 3, 4], &[&[1, 4]]));
    run.entry(&membership(&[1, 3, 4], &[&[1, 4]]));
    run.command(set(1, RecordChange::Drained(true)));
    run.command(Command::Member(MemberCommand::Remove { node: NodeId(3) }));
    run.command(Command::Member(MemberCommand::Admit(Admission { vote: false, ..admission(5, None) })));
    run.command(Command::Member(MemberCommand::Remove { node: NodeId(9) }));
    run.command(Command::Tick);
    let standings: Vec<_> = (1..=5).map(|node| run.state.member_records().standing(NodeId(node))).collect();
    assert_eq!(standings, [Standing::Member, Standing::Gone, Standing::Leaving, Standing::Member, Standing::Joining].map(Some));
    run
}
