//! Applies the changes of an import. An interrupted import can be repeated.
//!
//! Concurrent changes are faster because they commit together, but their sequence is arbitrary. So only long sheets are imported
//! concurrently. A sale's new goods are always created one at a time, because buyers see them in the order of creation.

use std::cell::RefCell;
use std::future::ready;

use futures_util::{StreamExt, stream};
use holdfast_client::{Client, ClientError};

use super::limits::{CHANGES_AT_ONCE, MAX_CHANGES_IN_ORDER};
use super::plan::{Action, Entry, ImportPlan};
use crate::failure::Failure;
use crate::progress::Progress;
use crate::sku::create::{Terms, add_missing};
use crate::sku::stock::Setter;

/// Applies all changes in `plan`, and marks each completed one there. After a failure it starts no further change, but waits for the
/// requests in flight.
pub(super) async fn all(client: &Client, plan: &mut ImportPlan, terms: &Terms, sale: Option<&str>, setter: Setter) -> Result<(), Failure> {
    let changes = plan.count(Action::New) + plan.count(Action::Update);
    let keeps_order = changes <= MAX_CHANGES_IN_ORDER || (sale.is_some() && plan.count(Action::New) > 0);
    let job = Job { client, terms, sale, setter, progress: Progress::of_items("importing", Some(changes)) };
    let mut failed = job.run(plan, if keeps_order { 1 } else { CHANGES_AT_ONCE }).await;
    // Retry one at a time, in case the node refused the concurrent connections.
    if !keeps_order && failed.iter().all(|failed| matches!(failed.failure, Failure::Client(ClientError::Unavailable { .. }))) {
        failed = job.run(plan, 1).await;
    }
    let Some(Failed { line, sku, failure }) = failed.into_iter().min_by_key(|failed| failed.line) else { return Ok(()) };
    let (cause, done) = (failure.detail(), plan.count(Action::Created) + plan.count(Action::Updated));
    let way_out = match failure {
        Failure::Client(ClientError::Refused(_)) => "When that is put right, repeat the command",
        Failure::Client(ClientError::Unknown { .. }) => "The outcome of this line is unknown. Repeat the command to continue",
        _ => "Repeat the command to continue",
    };
    let cause = cause.trim_end_matches('.');
    Err(Failure::Failed(format!("line {line}, {sku}: {cause}. Changes done: {done} of {changes}. {way_out}: it does nothing twice")))
}

struct Job<'a> {
    client: &'a Client,
    terms: &'a Terms,
    sale: Option<&'a str>,
    setter: Setter,
    progress: Progress,
}

struct Failed {
    line: u64,
    sku: String,
    failure: Failure,
}

impl Job<'_> {
    /// Starts the pending changes in the sheet's sequence, and stops at the first failure.
    async fn run(&self, plan: &mut ImportPlan, at_once: usize) -> Vec<Failed> {
        let failed = &RefCell::new(Vec::new());
        let changes = plan.entries.iter_mut().filter(|entry| matches!(entry.action, Action::New | Action::Update));
        let changes = stream::iter(changes).take_while(|_| ready(failed.borrow().is_empty()));
        changes
            .for_each_concurrent(at_once, |entry| async move {
                match self.one(entry).await {
                    Ok(done) => {
                        entry.action = done;
                        self.progress.add(1);
                    }
                    Err(failure) => failed.borrow_mut().push(Failed { line: entry.line, sku: entry.sku.clone(), failure }),
                }
            })
            .await;
        failed.take()
    }

    async fn one(&self, entry: &mut Entry) -> Result<Action, Failure> {
        match (entry.action, entry.stock_before, entry.stock) {
            (Action::New, _, Some(stock)) => {
                let sku = self.terms.of(entry.sku.clone(), Some(stock), entry.title.clone(), self.sale.map(str::to_owned));
                add_missing(self.client, &sku).await?;
                Ok(Action::Created)
            }
            (Action::Update, Some(from), Some(to)) => {
                let set = self.setter.set(self.client, &entry.sku, from, to, "import of a sheet").await?;
                // Update the note: the held and sold units may have changed since the preview.
                if set > to {
                    entry.note = format!("{set} are held or sold: closed, with that stock");
                } else if entry.is_short {
                    entry.note = format!("from {from}");
                }
                entry.is_short = set > to;
                Ok(Action::Updated)
            }
            (action, ..) => Ok(action),
        }
    }
}
