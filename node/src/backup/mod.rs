//! `holdfast backup` and `holdfast restore`. Both write under a temporary name, so what has its final name is complete.
//!
//! | file | purpose |
//! |---|---|
//! | `take` | writes a backup of a running cluster or a stopped node |
//! | `follow` | keeps the folder of a continuous backup up to date |
//! | `download`, `draft` | fetches a backup, and lets the cluster record it; a file until it is checked |
//! | `source` | reads the file or the folder that is restored |
//! | `restore`, `keys` | writes the data directories of a new cluster; decides about its access policy |
//! | `lines`, `seats` | the sales that a restore stops, and the draws that it may change |
//! | `summary` | what both print about a backup |

mod download;
mod draft;
mod follow;
mod keys;
mod lines;
pub(crate) mod restore;
mod seats;
mod source;
mod summary;
pub(crate) mod take;
