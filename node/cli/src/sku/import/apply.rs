//! Carries a plan out, one SKU after the other. An import that broke off can be repeated.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use holdfast_api::{AdjustStock, ProblemType};
use holdfast_client::{Client, ClientError, IdempotencyKey};
use sha2::{Digest as _, Sha256};

use super::limits::MAX_EQUAL_UPDATES;
use super::plan::{Action, Entry, Plan};
use crate::failure::Failure;
use crate::progress::Progress;
use crate::sku::create::Terms;

/// Stops at the first failure. The plan then shows what was done.
pub(super) async fn all(client: &Client, plan: &mut Plan, terms: &Terms) -> Result<(), Failure> {
    let progress = Progress::of_items("importing", Some(plan.count(Action::New) + plan.count(Action::Update)));
    for entry in plan.entries.iter_mut().filter(|entry| matches!(entry.action, Action::New | Action::Update)) {
        entry.action = one(client, entry, terms).await.map_err(|failure| {
            let cause = failure.detail();
            let way_out = "The lines before it are done. Repeat the command to continue: it does nothing twice";
            Failure::Failed(format!("line {}, {}: {}. {way_out}", entry.line, entry.sku, cause.trim_end_matches('.')))
        })?;
        progress.add(1);
    }
    Ok(())
}

async fn one(client: &Client, entry: &Entry, terms: &Terms) -> Result<Action, Failure> {
    match (entry.action, entry.stock_before, entry.stock) {
        (Action::New, _, Some(stock)) => {
            client.create_sku(&terms.of(entry.sku.clone(), stock, entry.title.clone())).await?;
            Ok(Action::Created)
        }
        (Action::Update, Some(from), Some(to)) => update(client, &entry.sku, from, to).await.map(|()| Action::Updated),
        (action, ..) => Ok(action),
    }
}

/// Changes the stock once, even if two people import at the same moment. The key does not depend on `to`: of two different files only one
/// gets it. Otherwise both differences would be added, and the stock would be that of neither file.
///
/// A stock may go from 10 to 20, and back. Then the first key belongs to an adjustment that is older than the stock read here, and the next key
/// is tried.
async fn update(client: &Client, sku: &str, from: u64, to: u64) -> Result<(), Failure> {
    let adjustment = AdjustStock { delta: to.cast_signed() - from.cast_signed(), reason: "import of a sheet".into(), reference: None };
    // A name may have characters that a key may not.
    let change = URL_SAFE_NO_PAD.encode(Sha256::digest(format!("{from} {sku}")));
    for counter in 0..MAX_EQUAL_UPDATES {
        // Unlike the list that the plan was made from, an audit is never behind.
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
    Err(Failure::Failed(format!("imports changed this stock {MAX_EQUAL_UPDATES} times lately: use `holdfast sku adjust`")))
}
