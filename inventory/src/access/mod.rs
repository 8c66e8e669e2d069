//! Access control: the policy that the nodes enforce, and the audit log of operators' commands.
//!
//! The state stores the policy as opaque bytes that only the nodes interpret, so the policy's rules can grow without a new level. The
//! one exception is the list of refused buyers, which the state reads because waiting lines skip those buyers.
//!
//! Guarantees:
//!
//! * A new policy replaces exactly the version that its author has read, or it is refused.
//! * Every change of the policy has an author. Every command in [`Command::By`](crate::Command::By) leaves one audit entry in history,
//!   whether it was carried out or refused.
//!
//! All of this exists from [`Level::L3_ACCESS`](crate::Level::L3_ACCESS) on.
//!
//! | file | holds |
//! |---|---|
//! | `policy` | the policy, and the command that replaces it |
//! | `command` | the operators' commands, with their levels and their descriptions in the audit log |
//! | `audit_entry` | an audit entry |
//! | `words` | the text of a command's arguments in an audit entry |

mod audit_entry;
mod command;
mod policy;
mod words;

pub use audit_entry::*;
pub use command::*;
pub use policy::*;
pub(crate) use words::in_presale;
