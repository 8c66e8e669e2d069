//! Snapshots of the state: written in chunks, and read back.
//!
//! | file | holds |
//! |---|---|
//! | `writer`, `reader` | serializing a state into chunks of bytes; loading a state from them |
//! | `check`, `thinning` | finding out in little memory whether a snapshot can be loaded |
//! | `part` | the parts of a snapshot |
//! | `bytes` | the trait for serializing records, which each record implements in its own file |

pub(super) mod bytes;
pub(super) mod check;
pub(super) mod part;
pub(super) mod reader;
pub(super) mod singles;
mod thinning;
pub(super) mod writer;
