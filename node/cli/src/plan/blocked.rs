//! Seats that a file marks as sold or reserved. They are imported as blocked, so that an imported order can take them, or a refund can put
//! them on sale.
//!
//! A SKU cannot be created with blocked seats. So it is created with an opening time in the far future, and gets its real one after the
//! seats are blocked. A repeated import recognizes an unfinished SKU by that time. It never blocks seats of a finished SKU, because staff
//! may have unblocked them.

use std::collections::HashSet;

use holdfast_api::limits::MAX_BLOCK_SEATS;
use holdfast_api::{Consistency, MapQuery, NewAdjustment, SkuPatch, Time};
use holdfast_client::{Client, ClientError, IdempotencyKey};

use super::venue::{Category, Fault, plain};
use crate::output::{counted, word};
use crate::sheet::cells::shown;

/// The opening time of a SKU whose seats are not blocked yet: the start of the year 9999. The console uses the same value.
pub(super) const UNFINISHED: Time = Time(253_370_764_800_000);
const REASON: &str = "sold or kept back in the imported file";

/// The sold or reserved seats found in a file so far.
#[derive(Debug, Default)]
pub(super) struct Blocked {
    /// Whether to leave sold and reserved seats out of the plan, as releases up to 0.5.0 did.
    pub(super) is_left_out: bool,
    /// Each status given with `--blocked`, and whether it has been found in the file.
    named: Vec<(String, bool)>,
    /// The full names of the seats to block.
    pub(super) seats: HashSet<String>,
    /// A status in the file that made the import leave seats out of the plan. In case those seats are only sold or reserved, a note
    /// suggests passing the status to `--blocked`.
    pub(super) other_status: Option<String>,
}

impl Blocked {
    pub(super) fn new(named: &[String], is_left_out: bool) -> Self {
        Self { is_left_out, named: named.iter().map(|name| (name.clone(), false)).collect(), ..Self::default() }
    }

    /// Whether `--blocked` names this status. If so, marks the status as found in the file.
    pub(super) fn is_named(&mut self, status: &str) -> bool {
        let named = self.named.iter_mut().filter(|(name, _)| !status.is_empty() && plain(name) == plain(status));
        named.map(|(_, is_found)| *is_found = true).count() > 0
    }

    /// The suggestion to use `--blocked`, for the end of the note about omitted seats.
    pub(super) fn advice(&self) -> String {
        let advice = |status: &String| format!(" If those with {} are sold or kept back, add --blocked {}.", shown(status), word(status));
        self.other_status.as_ref().filter(|_| !self.is_left_out).map_or_default(advice)
    }

    /// Assigns the blocked seats to their categories, and returns a note about them. Fails if a value of `--blocked` matches no seat: it is
    /// probably a typo, and the seats that the user meant could go on sale.
    pub(super) fn mark(&self, categories: &mut [Category]) -> Result<Option<String>, Fault> {
        if let Some((name, _)) = self.named.iter().find(|(_, is_found)| !is_found) {
            return Err(format!("no seat has the status {} of --blocked", shown(name)).into());
        }
        for category in categories.iter_mut().filter(|_| !self.seats.is_empty()) {
            category.blocked = names(category).filter(|seat| self.seats.contains(seat)).collect();
        }
        let all: Vec<&String> = categories.iter().flat_map(|category| &category.blocked).collect();
        Ok(all
            .first()
            .map(|first| format!("Sold or kept back, so an import blocks them: {}, such as {first}.", counted(all.len() as u64, "seat"))))
    }
}

fn names(category: &Category) -> impl Iterator<Item = String> {
    category.plan.rows.iter().flat_map(|row| row.seats.iter().map(|seat| row.full_name(seat)))
}

/// Returns the seats that the file marks as sold or reserved, but that are still free in `sku`.
pub(super) async fn still_free(client: &Client, sku: &str, category: &Category) -> Result<Vec<String>, ClientError> {
    let mut query = MapQuery::default();
    query.consistency = Consistency::Linearizable;
    let (map, wanted) = (client.seat_map(sku, &query).await?, category.blocked.iter().collect::<HashSet<_>>());
    Ok(names(category).enumerate().filter(|(at, seat)| map.free.contains(*at) && wanted.contains(seat)).map(|(_, seat)| seat).collect())
}

/// Completes the import of a SKU: blocks the seats that the file marks as sold or reserved, and then replaces the placeholder opening time
/// [`UNFINISHED`] with `hours`, the real opening and closing times.
pub(super) async fn finish(client: &Client, sku: &str, category: &Category, hours: [Option<Time>; 2]) -> Result<(), ClientError> {
    for seats in still_free(client, sku, category).await?.chunks(MAX_BLOCK_SEATS) {
        client.adjust(sku, &IdempotencyKey::random(), &NewAdjustment::block(seats.to_vec(), REASON)).await?;
    }
    let mut patch = SkuPatch::default();
    [patch.opens_at, patch.closes_at] = hours.map(Some);
    client.change_sku(sku, client.sku_info(sku).await?.version, &patch).await.map(drop)
}
