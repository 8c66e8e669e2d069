//! Sends the checked orders to the cluster concurrently. The cluster deduplicates them by id, so each request and the whole import can be
//! repeated.

use std::cell::{Cell, RefCell};

use futures_util::{StreamExt as _, stream};
use holdfast_api::{Entered, ImportId, LineInfo, NewLine, ProblemType, Rule};
use holdfast_client::{Client, ClientError, IdempotencyKey, OrderDraft};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep};

use super::entry::{Action, Entry};
use super::judge::{self, Plan};
use super::ledger::Stock;
use super::limits::{ORDERS_AT_ONCE, PATIENCE, REPEAT_PAUSE, REPEATS_AT_ONCE};
use super::report::Report;
use crate::failure::Failure;

struct Job<'a> {
    client: &'a Client,
    source: &'a str,
    stock: Stock,
    repeats: Semaphore,
    /// When an order was last imported successfully.
    progressed: Cell<Instant>,
    /// The first failure that would affect all orders, such as an unreachable cluster. Once it is set, no further request is sent.
    stop: RefCell<Option<(u64, ClientError)>>,
}

/// Imports all orders, replacements first. Every order is added to the report, even after a failure.
pub(super) async fn all(client: &Client, (source, stock): (&str, Stock), plan: Plan, report: &mut Report<'_>) -> Result<(), Failure> {
    let (repeats, progressed) = (Semaphore::new(REPEATS_AT_ONCE), Cell::new(Instant::now()));
    let (job, mut entries) = (Job { client, source, stock, repeats, progressed, stop: RefCell::default() }, plan.entries.entries()?);
    for entry in entries.by_ref().take(plan.replacements) {
        report.add(job.one(entry?).await)?;
    }
    let mut done = stream::iter(entries).map(async |entry| Ok::<_, Failure>(job.one(entry?).await)).buffered(ORDERS_AT_ONCE);
    while let Some(entry) = done.next().await {
        report.add(entry?)?;
    }
    let Some((line, error)) = job.stop.take() else { return Ok(()) };
    let cause = Failure::from(error).detail();
    let cause = cause.trim_end_matches('.');
    Err(Failure::Failed(format!("line {line}: {cause}. Repeat the command to continue: it enters nothing twice")))
}

impl Job<'_> {
    async fn one(&self, mut entry: Entry) -> Entry {
        if entry.action == Action::New
            && self.stop.borrow().is_none()
            && let Err(error) = self.enter(&mut entry).await
        {
            if !error.certainly_no_effect() {
                entry.add_note("it may have entered");
            }
            self.stop.borrow_mut().get_or_insert((entry.line, error));
        }
        entry
    }

    async fn enter(&self, entry: &mut Entry) -> Result<(), ClientError> {
        let (mut draft, mut turn, began) = (self.draft(entry), None, Instant::now());
        let error = loop {
            match self.client.place_info(&mut draft).await {
                // Count the order as imported even if the response says that it existed already, because an unanswered attempt of this same
                // run may have placed it.
                Ok(placed) => {
                    entry.entered_at = Some(placed.order.created_at);
                    (entry.action, entry.order) = (Action::Entered, Some(placed.order.id));
                    self.progressed.set(Instant::now());
                    return Ok(());
                }
                Err(error @ (ClientError::Unknown { .. } | ClientError::Unavailable { .. })) => {
                    if turn.is_none() {
                        turn = self.repeats.acquire().await.ok();
                    }
                    let is_full = error.problem().is_some_and(|problem| problem.kind() == Some(ProblemType::Capacity));
                    if is_full || self.stop.borrow().is_some() || self.progressed.get().max(began).elapsed() > PATIENCE {
                        return Err(error);
                    }
                    sleep(REPEAT_PAUSE).await;
                }
                Err(error) => break error,
            }
        };
        // Before reporting the error, check whether another run has imported this order meanwhile.
        if let Some(order) = judge::known(self.client, self.source, std::slice::from_ref(&entry.id)).await?.remove(&entry.id) {
            (entry.action, entry.order) = (Action::Exists, Some(order));
            return Ok(());
        }
        match error {
            ClientError::Refused(problem) if matches!(problem.status, 400 | 404 | 409 | 410 | 422) => {
                entry.settle(Action::Refused, problem.detail);
                Ok(())
            }
            error => Err(error),
        }
    }

    fn draft(&self, entry: &Entry) -> OrderDraft {
        let mut entered = Entered::passing(Rule::ALL.iter().copied());
        (entered.payment, entered.placed_at) = (entry.payment.clone(), entry.placed_at);
        entered.imported = Some(ImportId::new(self.source, &entry.id));
        entered.settle_place = entry.settles_place;
        entered.add_units = self.stock == Stock::Left && entry.replaces.is_none();
        let draft = entry.lines.iter().map(line).fold(OrderDraft::new(&entry.buyer), OrderDraft::with_line).confirmed().entered(entered);
        let mut draft = if entry.lines.iter().all(|line| line.seats.is_empty()) { draft } else { draft.house() };
        if let Some(reference) = &entry.reference {
            draft = draft.reference(reference);
        }
        if let Some(metadata) = &entry.metadata {
            draft = draft.metadata(metadata.clone());
        }
        if let Some(old) = &entry.replaces {
            draft = draft.replacing(old).any_age();
        }
        draft.under(IdempotencyKey::random())
    }
}

fn line(read: &LineInfo) -> NewLine<'static> {
    let mut line = NewLine::new(read.sku.clone(), read.quantity);
    line.seats = read.seats.iter().cloned().map(Into::into).collect();
    (line.from, line.to) = (read.from.clone().map(Into::into), read.to.clone().map(Into::into));
    line
}
