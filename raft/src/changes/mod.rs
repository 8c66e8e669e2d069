//! Changes of members while the cluster works.
//!
//! An operator's command is one log entry that changes a member record. The leader's membership reconciler then changes the membership of
//! Raft step by step. If the leader changes meanwhile, the next leader completes the steps. So each call returns as soon as the command is
//! logged, and [`RaftNode::member_records`] reports the progress of the change.
//!
//! Promises:
//!
//! * Every node takes every call, and passes it to the leader.
//! * A call that returned an error other than [`MemberError::Unknown`](crate::MemberError::Unknown) changed no member, but it may have
//!   raised the level. A repeated call has no further effect.
//! * A change that could leave a cluster without a majority, or without its history, is refused. Nothing can force it.
//! * The first change raises the level to [`Level::L2_MEMBERS`](holdfast_inventory::Level::L2_MEMBERS), once a handshake has shown that
//!   every responding member runs a build that knows that level. Members that have been silent for some seconds are skipped. A command that
//!   reverts a change raises the level to [`Level::L5_REPAIRS`](holdfast_inventory::Level::L5_REPAIRS) in the same way, if the rules of the
//!   lower levels do not allow the command.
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
