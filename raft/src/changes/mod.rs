//! Changes of members while the cluster works.
//!
//! An operator's command is one log entry that changes a member record. The leader's membership reconciler then changes the membership of
//! Raft step by step, and the next leader completes it. So each call returns when the command is logged; [`RaftNode::member_records`] says
//! how far it is.
//!
//! Promises:
//!
//! * Every node takes every call, and passes it to the leader.
//! * A call that returned an error other than [`MemberError::Unknown`](crate::MemberError::Unknown) changed no member, but it may have
//!   raised the level. A repeated call has no further effect.
//! * A change that could leave a cluster without a majority, or without its history, is refused. Nothing can force it.
//! * The first change raises the level to [`Level::L2_MEMBERS`](holdfast_inventory::Level::L2_MEMBERS), once every member that answers has
//!   greeted with a build that knows it. Members that have been silent for some seconds are passed over. A command that takes a change back
//!   raises it to [`Level::L5_REPAIRS`](holdfast_inventory::Level::L5_REPAIRS) in the same way, if the older rules leave no way out.
//!
//! | file | holds |
//! |---|---|
//! | `ask` | the calls, from any node |
//! | `lead` | the leader's side of those calls |
//! | `level` | how the level rises |
//! | `history` | which members have how much of the history of orders |
//! | `look` | what the leader knows of the members |
//! | `membership_reconciler` | the task that carries out the steps |
//! | `hand_over` | passing the leadership on |
//! | `stuck` | when a leader hands over because it commits nothing |
//! | `keep` | what a node does when the members have changed; how it notices that it was removed, or that it has moved |

mod ask;
mod hand_over;
mod history;
pub(crate) mod keep;
mod lead;
mod level;
mod look;
pub(crate) mod membership_reconciler;
pub(crate) mod stuck;

pub(crate) use ask::NodeMembers;
