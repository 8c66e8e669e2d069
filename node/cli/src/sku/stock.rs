//! Sets a SKU's stock by compare-and-set.

use holdfast_api::{NewAdjustment, ProblemKind, ProblemType};
use holdfast_client::{Client, ClientError, IdempotencyKey};

use crate::failure::Failure;

/// How a command sets stocks.
#[derive(Clone, Copy, Default)]
pub(super) struct Setter {
    pub(super) close_if_short: bool,
    /// Whether `--if-stock` was given. The change then fails if the current stock differs from that value, even if it already equals the
    /// new stock.
    pub(super) is_strict: bool,
}

impl Setter {
    /// Changes the stock from `from` to `to`, and returns the resulting stock. With `close_if_short`, if more than `to` units are held or
    /// sold, the stock becomes their number and the SKU is closed.
    pub(super) async fn set(self, client: &Client, sku: &str, from: u64, to: u64, reason: &str) -> Result<u64, Failure> {
        let mut adjustment = NewAdjustment::set(to, reason);
        (adjustment.if_stock, adjustment.close_if_short) = (Some(from), self.close_if_short);
        let mut problem = match client.adjust(sku, &IdempotencyKey::random(), &adjustment).await {
            // The response may already show somebody's later change of the stock, so return `to`. But if `close_if_short` has closed the
            // SKU, the stock may have stayed above `to`, and only the response has that number.
            Ok(set) => return Ok(if self.close_if_short && set.stopped { set.stock.max(to) } else { to }),
            Err(ClientError::Refused(problem)) => problem,
            Err(error) => return Err(error.into()),
        };
        match problem.any_kind() {
            // Succeed if the stock is already `to`: two people may import the same file at the same moment.
            Some(ProblemKind::StockStale) if !self.is_strict => {
                let now = client.audit_info(sku).await?.stock;
                return if now == to { Ok(to) } else { Err(changed(from, now)) };
            }
            Some(ProblemKind::Released(ProblemType::AdjustmentRefused)) => {
                problem.detail = format!("Orders have more than {to} units of {sku}. {OR_CLOSE}.").into();
            }
            _ => {}
        }
        Err(ClientError::Refused(problem).into())
    }
}

/// Advice for a new stock that is below the held and sold units.
pub(super) const OR_CLOSE: &str = "With --close-if-short it loses all free units and is closed";

/// Advice for a SKU that `--close-if-short` has closed. `sku` must already be quoted for the shell.
pub(super) fn way_to_reopen(sku: &str) -> String {
    format!(
        "Holds can still be confirmed. Release or cancel orders (`holdfast order list --sku {sku}`), repeat this command, and then run \
         `holdfast sku open {sku}`."
    )
}

fn changed(from: u64, now: u64) -> Failure {
    Failure::Failed(format!("its stock has changed from {from} to {now} meanwhile"))
}
