//! Changes of members while the cluster works.
//!
//! An operator's command is one log entry that changes a member record. The leader's membership reconciler then changes the membership of
//! Raft step by step. If the leader changes meanwhile, the next leader completes the steps. So each call returns as soon as the command is
//! logged, and [`RaftNode::member_records`] reports the progress of the change.
//!
//! Promises:
//!
//! * Every node takes every call, and passes it to the leader.
//! * A call that returned an error other than [`MemberError::Unknown`](crate::MemberError::Unknown) changed no member. A repeated call
//!   has no further effect.
//! * A change that could leave a cluster without a majority, or without its history, is refused. Nothing can force it.
//!
//! | file | holds |
//! |---|---|
//! | `ask` | the calls, from any node |
//! | `lead` | the leader's side of those calls |
//! | `level` | the first entries of a new cluster, and how the level rises |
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
pub(crate) mod level;
mod look;
pub(crate) mod membership_reconciler;
pub(crate) mod stuck;

pub(crate) use ask::NodeMembers;
