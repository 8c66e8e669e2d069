//! Sets a SKU's stock by compare-and-set. A cluster below level 11 lacks that call, and is sent the difference as an adjustment instead.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use holdfast_api::{AdjustStock, NewAdjustment, ProblemKind, ProblemType};
use holdfast_client::{Client, ClientError, IdempotencyKey};
use holdfast_inventory::Level;
use sha2::{Digest as _, Sha256};

use crate::failure::Failure;
use crate::limits::MAX_EQUAL_UPDATES;

/// How a command sets stocks.
#[derive(Clone, Copy, Default)]
pub(super) struct Setter {
    /// Whether to send the new stock as a compare-and-set, instead of a difference. Such a request needs level 11, and raises a cluster at
    /// a lower level to 11.
    sends_stock: bool,
    close_if_short: bool,
    /// Whether `--if-stock` was given. The change then fails if the current stock differs from that value, even if it already equals the
    /// new stock.
    is_strict: bool,
}

impl Setter {
    /// Uses compare-and-set if the cluster's level supports it, or if a flag requires it.
    pub(super) async fn choose(client: &Client, close_if_short: bool, is_strict: bool) -> Self {
        let sends_stock = close_if_short || is_strict || client.cluster().await.is_ok_and(|status| status.level >= Level::SET_STOCK.0);
        Self { sends_stock, close_if_short, is_strict }
    }

    /// Changes the stock from `from` to `to`, and returns the resulting stock. With `close_if_short`, if more than `to` units are held or
    /// sold, the stock becomes their number and the SKU is closed.
    pub(super) async fn set(self, client: &Client, sku: &str, from: u64, to: u64, reason: &str) -> Result<u64, Failure> {
        if !self.sends_stock {
            return adjust(client, sku, from, to, reason).await.map(|()| to);
        }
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
                let now = client.audit(sku).await?.stock;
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
         `holdfast sku open {sku} --only-close`."
    )
}

fn changed(from: u64, now: u64) -> Failure {
    Failure::Failed(format!("its stock has changed from {from} to {now} meanwhile"))
}

/// Changes the stock by sending the difference `to - from`. Two concurrent commands must not both add their difference. So the idempotency
/// key is derived from the SKU and `from`, but not `to`: both commands use the same key, and only one takes effect.
///
/// If the stock has had the value `from` before, an older adjustment may have used that key. A counter in the key is then increased.
async fn adjust(client: &Client, sku: &str, from: u64, to: u64, reason: &str) -> Result<(), Failure> {
    let adjustment = AdjustStock { delta: to.cast_signed() - from.cast_signed(), reason: reason.into(), reference: None };
    // Hash the name, because it may have characters that an idempotency key cannot.
    let change = URL_SAFE_NO_PAD.encode(Sha256::digest(format!("{from} {sku}")));
    for counter in 0..MAX_EQUAL_UPDATES {
        // Read the stock from an audit, which is linearizable.
        let read = client.audit(sku).await?;
        if read.stock == to {
            return Ok(());
        }
        if read.stock != from {
            return Err(changed(from, read.stock));
        }
        let key = IdempotencyKey::new(format!("import-{change}-{counter}").as_str()).map_err(|error| Failure::Failed(error.to_string()))?;
        match client.adjust_stock(sku, &key, &adjustment).await {
            Ok(adjusted) if adjusted.index > read.index => return Ok(()),
            Ok(_) => {}
            // Another change, or a removed SKU of this name, has used this idempotency key. Try the next counter.
            Err(ClientError::Refused(problem)) if problem.kind() == Some(ProblemType::IdempotencyKeyReused) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Err(Failure::Failed(format!("this stock was set {MAX_EQUAL_UPDATES} times lately: use `holdfast sku adjust`")))
}
