//! Carries a plan out, one SKU after the other. An import that broke off can be repeated.

use holdfast_client::Client;

use super::plan::{Action, Entry, Plan};
use crate::failure::Failure;
use crate::progress::Progress;
use crate::sku::create::Terms;
use crate::sku::stock;

/// Stops at the first failure. The plan then shows what was done.
pub(super) async fn all(client: &Client, plan: &mut Plan, terms: &Terms, sale: Option<&str>) -> Result<(), Failure> {
    let progress = Progress::of_items("importing", Some(plan.count(Action::New) + plan.count(Action::Update)));
    for entry in plan.entries.iter_mut().filter(|entry| matches!(entry.action, Action::New | Action::Update)) {
        entry.action = one(client, entry, terms, sale).await.map_err(|failure| {
            let cause = failure.detail();
            let way_out = "The lines before it are done. Repeat the command to continue: it does nothing twice";
            Failure::Failed(format!("line {}, {}: {}. {way_out}", entry.line, entry.sku, cause.trim_end_matches('.')))
        })?;
        progress.add(1);
    }
    Ok(())
}

async fn one(client: &Client, entry: &Entry, terms: &Terms, sale: Option<&str>) -> Result<Action, Failure> {
    match (entry.action, entry.stock_before, entry.stock) {
        (Action::New, _, Some(stock)) => {
            client.add_sku(&terms.of(entry.sku.clone(), Some(stock), entry.title.clone(), sale.map(str::to_owned))).await?;
            Ok(Action::Created)
        }
        (Action::Update, Some(from), Some(to)) => {
            stock::change(client, &entry.sku, from, to, "import of a sheet").await.map(|()| Action::Updated)
        }
        (action, ..) => Ok(action),
    }
}
