//! `holdfast verify --from`: compares running nodes.
//!
//! | file | purpose |
//! |---|---|
//! | `nodes`, `comparison`, `counts` | asks running nodes; compares their answers for each log index |
//! | `seats` | one owner for each seat and leg among the listed orders |
//! | `report` | prints the result as text or JSON, also that of `verify --data` |

mod comparison;
mod counts;
mod links;
mod nodes;
pub mod report;
mod seats;

use futures_util::future::LocalBoxFuture;
use holdfast_client::Trust;

use crate::failure::Failure;

/// Compares the nodes with these admin addresses.
pub fn running<'a>(addresses: &'a [String], trust: &'a Trust) -> LocalBoxFuture<'a, Result<report::Report, Failure>> {
    Box::pin(nodes::verify(addresses, trust))
}
