//! Measures whole purchases through the [client](crate::Holdfast), which joins concurrent calls into few requests. This shows the
//! throughput that one process of a shop can reach.
//!
//! Each thread acts as one shop process, with its own client. The clients start at different nodes. Each buyer calls `create` and then
//! `confirm`, with the fields of [`purchase`](super::purchase). The client retries by itself, so the figures count calls, not attempts.
//!
//! To measure the cluster instead of the client, a [`Plan`] can choose the lean generator, which writes the joined requests itself.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use holdfast_api::{ConfirmOrder, Credential, Metadata, Problem};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, sleep_until};

use super::error::BenchError;
use super::limits::{AMPLE_STOCK, CONNECT_PAUSE, JOINED_BUYERS, LONGEST_SLEEP, PURCHASE_BUYER_LIMIT, WARM_UP};
use super::load::Load;
use super::purchase::check_plan;
use super::report::{Point, Report};
use super::request::{self, METADATA, Uuids};
use super::run::{conclude, report};
use super::session::Session;
use super::settings::{Settings, Watcher};
use super::tally::{Kind, Tally, Times, Verdict};
use super::thread::{Pace, ThreadCost, ThreadResult, ThreadSetup};
use super::worker::Signals;
use super::{lean, machine};
use crate::{ClientError, Holdfast, IdempotencyKey, OrderDraft};

/// The settings of a run of joined purchases. If any field after `key` is set, the generator bypasses the client and writes the joined
/// requests itself.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Plan {
    /// The number of concurrent buyers, over all threads. Each makes one purchase after the other.
    pub buyers: usize,
    /// Whether each confirm says what was paid.
    pub amounts: bool,
    /// The API key for the buyers' calls, such as a shop's. `None` uses the credential in `Settings`, which also creates the SKU.
    pub key: Option<Credential>,
    /// Calls in each joined request: at most 256, and at most `buyers`. By default a request has as many calls as these limits allow. If
    /// `rate` is set, the default is instead chosen so that 500 requests are sent each second.
    pub per_request: Option<usize>,
    /// The number of holds to place before the measurement. This many stay open throughout, and each confirm picks one at random.
    pub open_holds: usize,
    /// Purchases a second; `None`: as many as the cluster takes.
    pub rate: Option<f64>,
    /// Ends the run after this many purchases, rounded up to whole requests, instead of after a time. Not together with `rate`.
    pub purchases: Option<u64>,
}

impl Default for Plan {
    fn default() -> Self {
        Self { buyers: JOINED_BUYERS, amounts: false, key: None, per_request: None, open_holds: 0, rate: None, purchases: None }
    }
}

/// Measures joined purchases, and reports them as [`purchase::run`](super::purchase::run) does. If the calls go through the client,
/// `connections` in the report is the number of buyers.
///
/// The oracle needs each attempt, which the client does not show, so [`Settings::check`] is refused. It is a violation if the cluster has
/// confirmed more or fewer orders than the buyers' answers allow.
pub async fn run(settings: &Settings, plan: &Plan, watcher: &dyn Watcher, stop: watch::Receiver<bool>) -> Result<Report, BenchError> {
    check_plan(settings, plan.open_holds, plan.rate)?;
    if plan.rate.is_some() && plan.purchases.is_some() {
        return Err(ClientError::Usage { detail: "a run at a fixed rate ends after a time, not after a number of purchases".into() }.into());
    }
    if settings.check {
        return Err(ClientError::Usage { detail: "joined calls cannot be recorded for a check".into() }.into());
    }
    let mut session = Session::open(settings, watcher, stop).await?;
    let measured = measure(&mut session, plan).await;
    conclude(session, measured).await
}

async fn measure(session: &mut Session<'_>, plan: &Plan) -> Result<Report, BenchError> {
    let sku = session.create_with_limit(AMPLE_STOCK, Some(PURCHASE_BUYER_LIMIT)).await?;
    let is_lean = plan.per_request.is_some() || plan.open_holds > 0 || plan.rate.is_some() || plan.purchases.is_some();
    let point = if is_lean { lean::point(session, plan, &sku).await? } else { through_client(session, plan, &sku).await? };
    let (paid, open) = (point.counts.steps, point.counts.unknown_orders() + point.counts.errors);
    let confirmed = session.client.audit_info(&sku).await?.confirmed;
    let violation = (!(paid..=paid + open).contains(&confirmed))
        .then(|| format!("{sku}: {paid} confirms succeeded and {open} calls have no definite answer, but {confirmed} units are sold"));
    Ok(Report { violations: violation.into_iter().collect(), ..report(session, "purchase", None, vec![point]) })
}

async fn through_client(session: &mut Session<'_>, plan: &Plan, sku: &Arc<str>) -> Result<Point, BenchError> {
    let client = |thread: usize| {
        let mut config = session.settings.nodes.clone();
        let first = thread.checked_rem(config.api.len()).unwrap_or(0);
        config.api.rotate_left(first);
        config.credential = plan.key.clone().or(config.credential);
        Holdfast::new(config)
    };
    let clients = (0..session.settings.threads).map(client).collect::<Result<Vec<_>, _>>()?;
    let metadata: Metadata = serde_json::from_str(METADATA).map_err(|error| BenchError::Generator(error.to_string()))?;
    let (what, measured) = ("joined purchases".to_owned(), session.settings.measured);
    let load = Load { what, connections: plan.buyers, pace: Pace::Closed, warm_up: WARM_UP, measured };
    let thread_main = |_| {
        let (clients, sku, metadata, amounts) = (clients.clone(), Arc::clone(sku), metadata.clone(), plan.amounts);
        move |setup: ThreadSetup| sell(clients[setup.number].clone(), sku, metadata, amounts, setup)
    };
    Ok(Point::of_purchases(&load, &session.measure_threads(&load, thread_main).await?))
}

/// What the buyers of one thread share.
struct Shop {
    client: Holdfast,
    sku: Arc<str>,
    metadata: Metadata,
    has_amounts: bool,
    signals: Arc<Signals>,
    tally: RefCell<Tally>,
}

/// Runs the buyers of one thread.
async fn sell(client: Holdfast, sku: Arc<str>, metadata: Metadata, has_amounts: bool, mut setup: ThreadSetup) -> Option<ThreadResult> {
    setup.ready.send(Ok(())).await.ok()?;
    let window = (*setup.go.wait_for(Option::is_some).await.ok()?)?;
    sleep_until(window.start.into()).await;
    let before = machine::thread_use();
    let shop = Rc::new(Shop { client, sku, metadata, has_amounts, signals: setup.signals, tally: RefCell::new(Tally::new(window)) });
    let mut buyers = JoinSet::new();
    for _ in &setup.targets {
        buyers.spawn_local(Rc::clone(&shop).buy());
    }
    while !shop.is_over() {
        sleep(LONGEST_SLEEP).await;
    }
    let (sending, ended) = (machine::thread_use().since(before), Instant::now());
    buyers.join_all().await;
    let mut tally = shop.tally.borrow().clone();
    // An interrupt may have ended the measurement before `window.until`.
    tally.window.until = ended.min(window.until);
    Some(ThreadResult { tally, cost: ThreadCost { sending, whole: machine::thread_use().since(before) } })
}

impl Shop {
    fn is_over(&self) -> bool {
        self.signals.stop.load(Ordering::Relaxed) || Instant::now() >= self.tally.borrow().window.until
    }

    /// Makes one purchase after the other until the measurement ends.
    async fn buy(self: Rc<Self>) {
        while !self.is_over() {
            if self.purchase().await.is_none() {
                sleep(CONNECT_PAUSE).await;
            }
        }
    }

    async fn purchase(&self) -> Option<()> {
        let (uuids, orders) = (Uuids::random(), self.client.orders());
        let [key, buyer, payment] = [0, 1, 2].map(|number| String::from_utf8_lossy(&uuids.get(number)).into_owned());
        let draft = OrderDraft::new(buyer).line(&*self.sku, 1).reference(format!("WEB-{}", &key[..13])).metadata(self.metadata.clone());
        let mut draft = draft.under(IdempotencyKey::new(&key).ok()?);
        let order = self.counted(Kind::Order, orders.create(&mut draft)).await?.order;
        let mut confirm = ConfirmOrder::paid_by(&format!("pi_{payment}"));
        confirm.paid = self.has_amounts.then(|| request::paid(&self.sku));
        self.counted(Kind::Step, orders.confirm(&order.id, &confirm)).await.map(drop)
    }

    async fn counted<T>(&self, kind: Kind, call: impl Future<Output = Result<T, ClientError>>) -> Option<T> {
        let began = Instant::now();
        let answer = call.await;
        let verdict = match &answer {
            // A replay can only answer the client's own retry within this call. The order has not been counted yet, so count it as new.
            Ok(_) => Verdict::Success { replayed: false },
            Err(ClientError::Unknown { .. }) => Verdict::Unknown(None),
            Err(error) => error.problem().and_then(Problem::kind).map_or(Verdict::Error, Verdict::Refused),
        };
        let mut tally = self.tally.borrow_mut();
        tally.note_sent(began, began);
        tally.note(kind, verdict, Times { intended: began, began, ended: Instant::now() });
        self.signals.answered.fetch_add(1, Ordering::Relaxed);
        answer.ok()
    }
}
