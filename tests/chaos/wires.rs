//! Drives the workloads over real connections.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, LazyLock, Mutex};
use std::time::{Duration, UNIX_EPOCH};

use futures_util::future::BoxFuture;
use holdfast_workload::{Actor, Answer, Driver, Missed, Phase, Recorder, Request, Scale, Stage, lock};
use tokio::sync::watch;
use tokio::time::Instant;

use super::fault::FaultKind;
use super::limits::{BRIEF_HOLD_MS, IMPATIENT_MS, INSISTED_FOR, REMEMBERED_MS, SALE, TICKET_HOLD_MS};
use super::plan::RoundPlan;
use crate::http::{Call, Connection};
use crate::limits::{ATTEMPT_WITHIN, TOKEN_LIFE};
use crate::nodes::Nodes;

static BEGAN: LazyLock<Instant> = LazyLock::new(Instant::now);

/// The driver of a round.
#[derive(Debug, Default)]
pub struct Wires {
    nodes: Arc<Nodes>,
    waits_for_faults: bool,
    /// Set when the round is over.
    pub(super) stop: watch::Sender<bool>,
    pub(super) idle: Mutex<BTreeMap<SocketAddr, Vec<Connection>>>,
    /// The end of the last fault; `None` during a fault.
    pub(super) calm_since: Mutex<Option<Instant>>,
    /// Requests that were given up with an unknown outcome, and whether there was no fault in the meantime.
    pub(super) unanswered: Mutex<Vec<(Request, bool)>>,
}

impl Wires {
    /// The driver for these nodes, and the first actor on its stage.
    pub fn to(nodes: Arc<Nodes>, plan: Option<&RoundPlan>, seed: u64) -> (Arc<Wires>, Actor) {
        let scale = Scale {
            span: SALE,
            attempt_within: ATTEMPT_WITHIN,
            hasty_ms: IMPATIENT_MS,
            stocks: [20_000, 4_000],
            brief_hold_ms: BRIEF_HOLD_MS,
            ticket_hold_ms: TICKET_HOLD_MS,
            regulars: 300,
            has_notes: false,
            veterans: 32,
            forgets: plan.is_some_and(RoundPlan::forgets),
            keeps_orders: false,
            remembers_ms: Some(REMEMBERED_MS),
            tokens_end: UNIX_EPOCH.elapsed().unwrap_or_default() + TOKEN_LIFE,
            operator: "operator",
            requires_keys: plan.is_some_and(|plan| plan.on_cables),
        };
        // A scrub itself waits for a routine.
        let waits_for_faults = plan.is_some_and(|plan| plan.faults().iter().any(|kind| *kind != FaultKind::F40));
        let wires = Arc::new(Wires { nodes, waits_for_faults, calm_since: Some(Instant::now()).into(), ..Wires::default() });
        (Arc::clone(&wires), Stage::begin(wires, Recorder::new(|| BEGAN.elapsed()), scale, seed))
    }

    async fn exchange(&self, node: u64, request: &Request, within: Duration) -> Result<Answer, Missed> {
        let node = self.nodes.all().into_iter().find(|known| known.id == node).ok_or(Missed::NotSent)?;
        let address = if request.is_admin { node.admin } else { node.api };
        let call = Call::new(request.method.parse().map_err(|_| Missed::NotSent)?, &request.path).key_if(request.credential.as_deref());
        let call = request.headers().fold(call, |call, (name, value)| call.header(name, value)).body(request.body.clone());
        let mut connection = lock(&self.idle).get_mut(&address).and_then(Vec::pop).unwrap_or_else(|| Connection::to(address));
        connection.ready(within).await.map_err(|_| Missed::NotSent)?;
        let answer = connection.send(&call, within).await.map_err(|_| Missed::Unknown)?;
        lock(&self.idle).entry(address).or_default().push(connection);
        Ok(Answer::new(answer.status, |name| answer.header(name), &answer.body))
    }
}

impl Driver for Wires {
    fn send<'a>(&'a self, node: u64, request: &'a Request, within: Duration) -> BoxFuture<'a, Result<Answer, Missed>> {
        Box::pin(async move { self.exchange(node, request, within).await.inspect_err(|_| self.nodes.avoid(node)) })
    }

    fn nodes(&self) -> Vec<u64> {
        self.nodes.ids()
    }

    fn pick(&self, _: &Actor) -> u64 {
        self.nodes.pick().id
    }

    fn phase(&self) -> Phase {
        match (*self.stop.borrow(), self.waits_for_faults && lock(&self.calm_since).is_some()) {
            (true, _) => Phase::Over,
            (_, true) => Phase::Calm,
            _ => Phase::Running,
        }
    }

    fn is_overdue(&self, began: Instant) -> bool {
        began.elapsed() > INSISTED_FOR
    }

    fn give_up(&self, request: &Request, began: Instant) {
        let was_calm = lock(&self.calm_since).is_some_and(|since| since <= began);
        lock(&self.unanswered).push((request.clone(), was_calm));
    }
}
