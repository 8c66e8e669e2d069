//! The leader carries out the decisions of call-offs: it releases their holds, and cancels their paid orders.
//!
//! A *pass* reads the live orders of the decided goods from history, newest first, and submits each page as one batch. Its cursor is only in
//! memory. A new leader begins again and skips the orders that have ended, so a failover or a restart needs no special case. Two leaders
//! at once do no harm either: `apply` checks each step against the order and against its decision, as it does for a cancel at any age.
//!
//! The rest between two pages leaves the disk, the processor and most of each batch to other sales.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use holdfast_api::OrderStatus;
use holdfast_inventory::{
    Answer, BuyerRequest, Command, LogIndex, MAX_STUCK_ORDERS, NodeId, Obstacle, OperatorCommand, OrderLines, OrderOption, OrderOptions,
    OrderRef, Part, Refusal, Request, Ruling, SkuId, Status, Stuck,
};
use holdfast_storage::Query;
use tokio::time::sleep;

use super::find::{self, Found};
use super::step::Money;
use super::{any_age, house, refunds, refusal};
use crate::app::MissingHistory;
use crate::gate::{Caller, Gate};
use crate::limits::{CALL_OFF_IDLE_PASSES, CALL_OFF_LOOK_EVERY, CALL_OFF_PAGE, CALL_OFF_REST_EACH, CALL_OFF_SCAN_REST, MAX_STEP_TRIES};
use crate::port::Port;
use crate::reply::{Reply, problem};

/// The caller id of a call-off's partial returns. No request has it, so their idempotency keys collide with none of a shop or a buyer.
const CALLER: &str = "call-off";

/// The passes of this leader. They take turns, so that a large call-off holds no small one up.
#[derive(Default)]
pub(crate) struct Passes {
    by_decision: BTreeMap<LogIndex, Pass>,
    /// The entry of the decision that had the last turn.
    last: Option<LogIndex>,
}

#[derive(Default)]
struct Pass {
    /// Where the next page begins.
    before: Option<OrderRef>,
    has_progressed: bool,
    /// The orders that it could not cancel.
    stuck: Option<Stuck>,
    /// How many passes in a row before this one have changed no order.
    idle_passes: u32,
    /// The latest failure, so that the log has each only once.
    failure: String,
}

/// An order to take back. It is read singly if the page has no reliable copy.
type Due = (OrderRef, Option<Found>);

/// What the decision does with one order.
enum Next {
    Submit(Box<BuyerRequest>),
    Impossible(Obstacle),
    Nothing,
}

/// Carries out call-offs whenever that is up to this node, until it stops.
pub async fn run_call_offs<P: Port>(gate: Arc<Gate<P>>) {
    let (caller, mut passes) = (gate.own_caller(), Passes::default());
    let stop = caller.port.stopping();
    let work = async {
        while !stop.is_cancelled() {
            let rest = caller.caught(Box::pin(passes.take_turn(&caller))).await;
            sleep(rest.ok().flatten().unwrap_or(CALL_OFF_LOOK_EVERY)).await;
        }
    };
    stop.run_until_cancelled(work).await;
}

/// Whether the call-offs are up to this node. They are the leader's work. But a drained leader can submit no step, so the first member
/// that sells then takes its place. A catch-up first brings back the orders, and the cancels that have happened.
fn is_worker(port: &impl Port) -> bool {
    let Some(leader) = port.leader().filter(|_| !port.restores().is_catching_up()) else { return false };
    let inventory = port.inventory();
    let records = inventory.member_records();
    let sells = |node: &NodeId| records.may_sell(*node) && inventory.session_of(*node).is_some_and(|session| session.open);
    [leader].into_iter().chain(records.sellers()).find(sells) == Some(port.node())
}

impl Passes {
    /// Takes one page of the decision whose turn it is. Returns how long to rest, or `None` if there is no work.
    pub(crate) async fn take_turn<P: Port>(&mut self, caller: &Caller<P>) -> Option<Duration> {
        let mut work = if is_worker(&caller.port) { caller.port.inventory().call_off_work() } else { BTreeMap::new() };
        self.by_decision.retain(|decided, _| work.contains_key(decided));
        let decided = *work.keys().find(|decided| Some(**decided) > self.last).or_else(|| work.keys().next())?;
        let goods = work.remove(&decided)?;
        self.last = Some(decided);
        let pass = self.by_decision.entry(decided).or_default();
        match pass.advance(caller, decided, goods).await {
            Ok(orders) => Some(CALL_OFF_SCAN_REST + CALL_OFF_REST_EACH * u32::try_from(orders).unwrap_or(u32::MAX)),
            Err(reply) => {
                let failure = reply.problem.detail.to_string();
                if failure != pass.failure {
                    tracing::warn!(%failure, "a call-off waits, and will try again");
                }
                pass.failure = failure;
                Some(CALL_OFF_LOOK_EVERY)
            }
        }
    }
}

impl Pass {
    /// Takes the orders of the next page back, and returns their number. After a failure the same page is next.
    async fn advance<P: Port>(&mut self, caller: &Caller<P>, decided: LogIndex, goods: Vec<SkuId>) -> Result<usize, Reply> {
        // As in `any_age`, the index must be noted before the read.
        let read_at = caller.port.inventory().last_index();
        if !caller.port.await_applied(read_at).await {
            return Err(find::behind());
        }
        let (mut due, next) = read_page(caller, goods, self.before).await?;
        let count = due.len();
        for _ in 0..MAX_STEP_TRIES {
            due = self.submit(caller, decided, read_at, due).await?;
        }
        for (order, _) in due {
            self.note(order, Obstacle::Refused);
        }
        self.before = next;
        if next.is_none() {
            self.end(caller, decided).await?;
        }
        Ok(count)
    }

    /// Submits one step for each order. Returns those that were refused, as a rule because they have changed since their read.
    async fn submit<P: Port>(
        &mut self,
        caller: &Caller<P>,
        decided: LogIndex,
        read_at: LogIndex,
        due: Vec<Due>,
    ) -> Result<Vec<Due>, Reply> {
        let (mut orders, mut requests) = (Vec::new(), Vec::new());
        for (order, listed) in due {
            match next_step(caller, decided, read_at, (order, listed)).await? {
                Next::Submit(request) => {
                    orders.push(order);
                    requests.push(*request);
                }
                Next::Impossible(obstacle) => self.note(order, obstacle),
                Next::Nothing => {}
            }
        }
        let (mut refused, mut failure) = (Vec::new(), None);
        for (order, answered) in orders.into_iter().zip(caller.port.submit_many(requests).await) {
            match answered.answer {
                Answer::Transitioned { step, .. } => self.has_progressed |= step.changed,
                Answer::Refused { refusal, .. } if !matches!(refusal, Refusal::TooLate | Refusal::Capacity { .. }) => {
                    refused.push((order, None));
                }
                other => failure = Some(other),
            }
        }
        failure.map_or(Ok(refused), |answer| Err(refusal::refused(caller, &answer)))
    }

    fn note(&mut self, order: OrderRef, obstacle: Obstacle) {
        let stuck = self.stuck.get_or_insert_with(|| Stuck { obstacle, orders: Vec::new() });
        if stuck.orders.len() < MAX_STUCK_ORDERS && !stuck.orders.contains(&order) {
            stuck.orders.push(order);
        }
    }

    /// Begins the next pass. If passes no longer change anything, tells the cluster that the leader gives up.
    async fn end<P: Port>(&mut self, caller: &Caller<P>, decided: LogIndex) -> Result<(), Reply> {
        let idle_passes = if self.has_progressed { 0 } else { self.idle_passes + 1 };
        let ended = std::mem::replace(self, Self { idle_passes, ..Self::default() });
        if idle_passes >= CALL_OFF_IDLE_PASSES {
            // Units that no listed order has belong to orders that history lacks.
            let stuck = ended.stuck.unwrap_or(Stuck { obstacle: Obstacle::Lost, orders: Vec::new() });
            let note = Command::Operate(Box::new(OperatorCommand::NoteCallOffStuck { decided, stuck }));
            caller.port.operate(note).await.map_err(problem::of_unavailable)?;
        }
        Ok(())
    }
}

/// The orders of `goods` on one page that may be live, and the cursor of the next page.
async fn read_page<P: Port>(
    caller: &Caller<P>,
    goods: Vec<SkuId>,
    before: Option<OrderRef>,
) -> Result<(Vec<Due>, Option<OrderRef>), Reply> {
    let statuses = vec![OrderStatus::Held.word(), OrderStatus::Confirmed.word()];
    let query = Query { skus: goods, statuses, before, limit: CALL_OFF_PAGE, lost: MissingHistory::of(caller).lost(), ..Query::default() };
    let log = caller.port.orders().clone();
    let page = find::blocking(move || log.list(&query)).await?.ok_or_else(find::behind)?;
    let inventory = caller.port.inventory();
    // Before lost history, the order log lists orders of any status.
    let live = page.orders.into_iter().filter(|stored| !matches!(stored.status.status, Status::Released | Status::Cancelled));
    let due = live.map(|stored| {
        let order = stored.order.at;
        (order, find::listed(&inventory, stored).filter(|_| find::is_complete(&page.lost, order, None)))
    });
    Ok((due.collect(), page.next))
}

async fn next_step<P: Port>(caller: &Caller<P>, decided: LogIndex, read_at: LogIndex, (order, listed): Due) -> Result<Next, Reply> {
    let read = match listed {
        Some(found) => {
            let forgotten = OrderOption::Forgotten { read_at, status: found.status };
            Ok((found, forgotten))
        }
        None => Box::pin(any_age::read(caller, order)).await,
    };
    match read {
        Ok((found, forgotten)) => step_for(caller, decided, &found, forgotten).await,
        Err(_) if find::is_lost(caller, order) => Ok(Next::Impossible(Obstacle::Lost)),
        Err(reply) => Err(reply),
    }
}

async fn step_for<P: Port>(caller: &Caller<P>, decided: LogIndex, found: &Found, forgotten: OrderOption) -> Result<Next, Reply> {
    let (order, lines) = (found.order.at, &found.order.lines);
    let rulings: Vec<Option<Ruling>> = {
        let inventory = caller.port.inventory();
        lines.iter().map(|line| inventory.ruling_of(line.sku, decided)).collect()
    };
    let refunded = lines.iter().zip(&rulings).filter(|(_, ruling)| ruling.is_some_and(Ruling::refunds));
    let refunded: OrderLines = refunded.map(|(line, _)| *line).collect();
    let is_part = refunded.len() < lines.len() && !rulings.iter().any(|ruling| ruling.is_some_and(Ruling::takes_whole_orders));
    let money = if rulings.iter().any(|ruling| ruling.is_some_and(Ruling::is_settled)) { Money::Settled(None) } else { Money::Due };
    let mut options: OrderOptions = OrderOption::ForCallOff(decided).into();
    match found.status {
        Status::Held { .. } if rulings.iter().any(Option::is_some) => {}
        Status::Confirmed if !refunded.is_empty() && is_part && found.order.is_erased() => return Ok(Next::Impossible(Obstacle::Erased)),
        Status::Confirmed if !refunded.is_empty() => {
            options.set(forgotten);
            options.extend(Box::pin(refunds::for_cancel(caller, found, is_part.then_some(&refunded[..]), &money)).await?.iter().cloned());
            options.extend(Box::pin(house::to_block(caller, found)).await?);
        }
        _ => return Ok(Next::Nothing),
    }
    if found.order.is_erased() {
        options = find::masked(caller, order, &options)?;
    }
    options.set_seats(&found.seats);
    let step = found.transition(caller.deadline(None)?);
    let request = match found.status {
        // A hold goes whole. Its buyer may be paying for all of it, and after a partial release that payment would be accepted.
        Status::Held { .. } => Request::Release(step),
        _ if is_part => {
            // Each attempt may have a new key: it returns all of the order's refunded units, so a second one finds none.
            let key = format!("{}-{}-{}", order.index, order.position, found.index);
            Request::CancelPart(Box::new(Part { step, caller: CALLER.into(), key: key.into(), lines: refunded }))
        }
        _ => Request::Cancel(step),
    };
    Ok(Next::Submit(Box::new(BuyerRequest::new(request.with(options), &caller.id_codec()?.hashes))))
}
