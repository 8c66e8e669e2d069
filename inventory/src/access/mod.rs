//! Who may ask: the policy that the nodes enforce, and the acts of operators.
//!
//! The state keeps the policy as bytes that only the nodes read. So their rules may grow without a new level. The one exception is
//! the list of refused buyers, whom lines pass over.
//!
//! Promises:
//!
//! * A policy replaces the one that its author has seen, or it is refused.
//! * Every change of the policy has an author, and every command in [`Command::By`](crate::Command::By) leaves one event in history, done
//!   or refused.
//!
//! All of this exists from [`Level::ACCESS`](crate::Level::ACCESS) on.
//!
//! | file | holds |
//! |---|---|
//! | `policy` | the policy, and what changes it |
//! | `command` | the commands that operators give, with their levels and their words in history |
//! | `act` | an act as history keeps it |
//! | `words` | the details of an act in history |

mod act;
mod command;
mod policy;
mod words;

pub use act::*;
pub use command::*;
pub use policy::*;
