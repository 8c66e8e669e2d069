//! The work on history that no caller waits for.
//!
//! | file | holds |
//! |---|---|
//! | `worker`, `sealer`, `pace` | the threads; moving history into volumes; its rests during a sale |
//! | `adoption`, `seal` | making a volume of a journal's file; copying pages into one |
//! | `volume_writer`, `room` | writing and checking a volume; the free space for that |
//! | `retention`, `scrub_live` | dropping the oldest history; removing erased texts |
//! | `backfill`, `salvage` | pages from a peer or a backup; from files that were set aside |
//! | `patrol`, `check` | looking for damage while the node runs, and while it is stopped |

pub(crate) mod adoption;
pub(crate) mod backfill;
pub(crate) mod check;
pub(crate) mod pace;
pub(crate) mod patrol;
pub(crate) mod retention;
pub(crate) mod room;
pub(crate) mod salvage;
pub(crate) mod scrub_live;
pub(crate) mod seal;
pub(crate) mod sealer;
pub(crate) mod volume_writer;
pub(crate) mod worker;
