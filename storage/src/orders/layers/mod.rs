//! The databases, journals and volumes that hold history, each of which can be read by itself.
//!
//! | file | holds |
//! |---|---|
//! | `items`, `open_keys`, `runs` | the items of one database, in any of their forms; keys that are not packed yet; hashed keys |
//! | `journal`, `closed` | the journal of a closed database; a database that waits to be sealed |
//! | `volume`, `health` | an immutable file of history; what is known to be wrong with a layer |
//! | `all` | all layers, as readers see them |
//! | `source` | the pages of any of them, for copying |

pub(crate) mod all;
pub(crate) mod closed;
pub(crate) mod health;
pub(crate) mod items;
pub(crate) mod journal;
pub(crate) mod open_keys;
pub(crate) mod runs;
pub(crate) mod source;
pub(crate) mod volume;
