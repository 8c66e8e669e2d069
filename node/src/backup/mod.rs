//! `holdfast backup` and `holdfast restore`. Both write under a temporary name, so what has its final name is complete.
//!
//! | file | purpose |
//! |---|---|
//! | `take`, `salvage` | writes a backup of a running cluster; of a stopped node |
//! | `fill` | gives a running cluster the history that it lacks |
//! | `follow` | keeps the folder of a continuous backup up to date |
//! | `download`, `draft` | fetches a backup, and lets the cluster record it; a file until it is checked |
//! | `reserve` | the room that a node on the same disk needs |
//! | `losses` | the names by which a folder remembers a lost part |
//! | `source` | reads the file or the folder that is restored |
//! | `restore`, `keys` | writes the data directories of a new cluster; decides about its access policy |
//! | `newer` | refuses a backup if a newer one is known |
//! | `lines` | the draws that a restore may change |
//! | `left_out`, `later` | what a backup has after the restored point; reads that for `holdfast catch-up` |
//! | `summary`, `cost` | what both print about a backup; what a restore gives up |

mod cost;
mod download;
mod draft;
pub(crate) mod fill;
mod follow;
pub(crate) mod keys;
pub(crate) mod later;
mod left_out;
mod lines;
mod losses;
mod newer;
mod reserve;
pub(crate) mod restore;
mod salvage;
pub(crate) mod source;
mod summary;
pub(crate) mod take;

use std::time::{SystemTime, UNIX_EPOCH};

use holdfast_inventory::Stamp;

/// The time by this machine's clock.
fn now() -> Stamp {
    Stamp(SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis().try_into().unwrap_or(u64::MAX)))
}
