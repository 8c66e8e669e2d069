//! Sets the stock of a SKU to a number, by the one adjustment that leads there.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use holdfast_api::{AdjustStock, ProblemType};
use holdfast_client::{Client, ClientError, IdempotencyKey};
use sha2::{Digest as _, Sha256};

use crate::failure::Failure;
use crate::limits::MAX_EQUAL_UPDATES;

/// Changes the stock once, even if two people do it at the same moment. The key does not depend on `to`: of two different numbers only one
/// gets it. Otherwise both differences would be added, and the stock would be neither of the two.
///
/// A stock may go from 10 to 20, and back. Then the first key belongs to an adjustment that is older than the stock read here, and the next key
/// is tried.
pub(super) async fn change(client: &Client, sku: &str, from: u64, to: u64, reason: &str) -> Result<(), Failure> {
    let adjustment = AdjustStock { delta: to.cast_signed() - from.cast_signed(), reason: reason.into(), reference: None };
    // A name may have characters that a key may not.
    let change = URL_SAFE_NO_PAD.encode(Sha256::digest(format!("{from} {sku}")));
    for counter in 0..MAX_EQUAL_UPDATES {
        // Unlike a list, an audit is never behind.
        let read = client.audit(sku).await?;
        if read.stock == to {
            return Ok(());
        }
        if read.stock != from {
            return Err(Failure::Failed(format!("its stock has changed from {from} to {} meanwhile", read.stock)));
        }
        let key = IdempotencyKey::new(format!("import-{change}-{counter}").as_str()).map_err(|error| Failure::Failed(error.to_string()))?;
        match client.adjust_stock(sku, &key, &adjustment).await {
            Ok(adjusted) if adjusted.index > read.index => return Ok(()),
            Ok(_) => {}
            // The key belongs to another change, or to a removed SKU of this name.
            Err(ClientError::Refused(problem)) if problem.kind() == Some(ProblemType::IdempotencyKeyReused) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Err(Failure::Failed(format!("this stock was set {MAX_EQUAL_UPDATES} times lately: use `holdfast sku adjust`")))
}
