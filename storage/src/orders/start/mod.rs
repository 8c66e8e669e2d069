//! Opens the order log, whatever a crash, damage or an operator has left of it.
//!
//! | file | holds |
//! |---|---|
//! | `recovery` | the steps of a start |
//! | `newest`, `clean_stop` | the newest database; the marker that lets it stay open |
//! | `strays` | files that the catalog does not name |
//! | `segments`, `aside` | a check of sled's file before it is opened; damaged files |
//! | `interrupted_scrub` | what the scrub of an earlier release has left |

pub(crate) mod aside;
pub(crate) mod clean_stop;
pub(crate) mod interrupted_scrub;
pub(crate) mod newest;
pub(crate) mod recovery;
pub(crate) mod segments;
pub(crate) mod strays;
