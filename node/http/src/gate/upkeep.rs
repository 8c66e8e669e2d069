//! Runs the commands that change settings, add and remove plans, erase buyers and drop history. The audit log records them in every access
//! mode, because the change feed does not show them.

use holdfast_api::{ProblemKind, ProblemType, Time};
use holdfast_inventory::{Command, CommandOutcome, Inventory, OperatorCommand, OrderRef, Stamp, Status, UpkeepDone, UpkeepRefusal, Who};

use super::Caller;
use crate::capacities;
use crate::port::Port;
use crate::reply::capacity_problems::full;
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, seat_problems};

impl<P: Port> Caller<P> {
    /// Wraps `command` with its author, for the audit log. The author is `anyone` if the caller has no API key.
    pub(crate) fn audited(&self, command: OperatorCommand) -> Command<'static> {
        Command::By { who: self.author().unwrap_or_else(Who::anyone), command: Box::new(command) }
    }

    /// Proposes a maintenance command, and waits until this node has applied it.
    pub(crate) async fn upkeep(&self, command: OperatorCommand) -> Result<UpkeepDone, Reply> {
        let command = self.audited(command);
        match self.port.operate(command).await.map_err(of_unavailable)? {
            (index, stamp, CommandOutcome::Upkeep(done)) => done.map_err(|refusal| self.upkeep_refused(refusal).at(index, stamp)),
            (_, _, other) => {
                tracing::error!(outcome = ?other, "the outcome does not fit a command of upkeep");
                Err(Reply::internal())
            }
        }
    }

    /// Converts the refusal of a maintenance command, or of its dry run, to a problem. The caller must not hold the state's lock.
    pub(crate) fn upkeep_refused(&self, refusal: UpkeepRefusal) -> Reply {
        match refusal {
            UpkeepRefusal::Param(flaw) => Reply::malformed_at(format!("/{}", flaw.name()), format!("{} {flaw}.", flaw.name())),
            UpkeepRefusal::HoldLowered { now } => {
                let detail = format!("max_hold_ttl_ms can only rise, because SKUs and queues may use it. It is {}.", now.0);
                Reply::malformed_at("/max_hold_ttl_ms", detail).with(|problem| problem.limit = Some(now.0))
            }
            UpkeepRefusal::BuyerActive { order } => {
                let id = self.id_codec().map_or_default(|id_codec| id_codec.order_id(order));
                let detail = match key_gone_by(&self.port.inventory(), order) {
                    Some(Stamp(at)) => format!(
                        "The idempotency key of the buyer's order {id} is still remembered. Repeat the request at {} or later.",
                        Time(at)
                    ),
                    None => format!(
                        "The buyer's order {id} is held, and its idempotency key outlasts the hold. Release the order or wait for its \
                         end. Then repeat the request to learn how long the key stays."
                    ),
                };
                Reply::new(ProblemKind::BuyerActive, detail)
            }
            UpkeepRefusal::TooManyErased => full(ProblemType::Capacity, &capacities::ERASURES),
            UpkeepRefusal::OrderChanged => Reply::new(ProblemType::Stale, "An order of the buyer has just changed. Repeat the request."),
            UpkeepRefusal::PlansFull => full(ProblemType::Capacity, &capacities::PLANS),
            UpkeepRefusal::UnknownPlan => seat_problems::unknown_plan(),
            UpkeepRefusal::PlanInUse { sku } => seat_problems::plan_in_use(&self.names.of(sku, || self.port.inventory()), true),
            UpkeepRefusal::PlanHasNames { sku } => seat_problems::plan_in_use(&self.names.of(sku, || self.port.inventory()), false),
            UpkeepRefusal::NotCatchingUp => Reply::new(ProblemKind::CatchUpState, "The cluster is not catching up after a restore."),
            UpkeepRefusal::LaterEntriesPending => {
                let detail = "The backup has entries after the restored point. Repeat them first: `holdfast catch-up run BACKUP --apply`.";
                Reply::new(ProblemKind::CatchUpState, detail)
            }
            UpkeepRefusal::Level | UpkeepRefusal::OutOfBounds | UpkeepRefusal::OrderRemembered | UpkeepRefusal::BadPlan => {
                tracing::error!(%refusal, "the state refused a command that this node had checked");
                Reply::internal()
            }
        }
    }
}

/// The time by which the state will have forgotten the order's idempotency key, unless the order changes again. `None` for a held order.
///
/// The state deletes expired idempotency keys gradually, so this is an upper bound: the latest possible expiry rounded up to a minute, plus
/// one minute until the deletion starts, plus one minute for the deletion itself.
pub(crate) fn key_gone_by(state: &Inventory, order: OrderRef) -> Option<Stamp> {
    const MINUTE_MS: u64 = 60_000;
    let params = state.params();
    let end = match state.order(order).map(|order| (order.status.status, order.status.since)) {
        Some((Status::Held { .. }, _)) => return None,
        Some((Status::Released | Status::Expired, since)) => since + params.idempotency_after_end,
        Some((Status::Confirmed | Status::Cancelled, since)) => since + params.idempotency_ttl.max(params.idempotency_after_end),
        None => state.clock(),
    };
    Some(Stamp((end.0.div_ceil(MINUTE_MS) + 2).saturating_mul(MINUTE_MS)))
}
