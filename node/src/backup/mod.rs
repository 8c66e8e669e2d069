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
//! | `consent` | what a restore warns of, and asks at a terminal |
//! | `lines`, `seats` | the sales that a restore stops, and the draws that it may change |
//! | `left_out`, `later_orders`, `later_stock`, `lists` | what a restore to an earlier point loses, and the files that list it |
//! | `summary`, `cost` | what both print about a backup; what a restore gives up |

mod consent;
mod cost;
mod download;
mod draft;
pub(crate) mod fill;
mod follow;
mod keys;
mod later_orders;
mod later_stock;
mod left_out;
mod lines;
mod lists;
mod losses;
mod reserve;
pub(crate) mod restore;
mod salvage;
mod seats;
pub(crate) mod source;
mod summary;
pub(crate) mod take;

use std::time::{SystemTime, UNIX_EPOCH};

use holdfast_inventory::Stamp;

/// The time by this machine's clock.
fn now() -> Stamp {
    Stamp(SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis().try_into().unwrap_or(u64::MAX)))
}
