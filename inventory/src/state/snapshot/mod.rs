//! Snapshots of the state: written in chunks, and read back.
//!
//! | file | holds |
//! |---|---|
//! | `writer`, `reader` | a state as chunks of bytes; the state that a snapshot holds |
//! | `part` | the parts of a snapshot |
//! | `bytes` | how records are written; each record's own file has its bytes |

pub(super) mod bytes;
pub(super) mod part;
pub(super) mod reader;
pub(super) mod singles;
pub(super) mod writer;
