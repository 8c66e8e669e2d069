//! The host of buyers and operators. Opens the sale and runs the buyers. After all faults are healed it gets the ledger and the audits of
//! every node and runs the oracle.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::{OptionFuture, join_all, try_join_all};
use holdfast_client::api::{Audit, AuditPage, Change, ClusterStatus, Event};
use holdfast_client::oracle::{self, Asked, Closing, Heard, Ledger, Sales};
use serde_json::json;
use tokio::time::Instant;

use crate::buyers::Buyer;
use crate::call::Call;
use crate::choices::{self, SizeLine};
use crate::cluster::{Cluster, host};
use crate::directory::Directory;
use crate::keys::{self, Warden, is_audited};
use crate::limits::{ATTEMPT_WITHIN, LIVE_AGAIN_WITHIN, LOOK_EVERY, PROBE_WITHIN, QUIET_WITHIN};
use crate::line::{LineSale, is_of_the_line};
use crate::operator::Operator;
use crate::past::{Past, is_of_the_past};
use crate::payments::{Payer, is_of_the_payer};
use crate::plan::Plan;
use crate::progress::Progress;
use crate::recorder::{Attempted, Recorder};
use crate::seats::{Theatre, is_of_the_theatre};
use crate::settle::{Members, settle};
use crate::shop::{BRIEF, HELD, TINY, WARES, Ware};
use crate::tour::{self, FLOOR, Hours, TOUR};
use crate::{failover, network, trace};

/// The reference of the adjustment that marks the end of the ledger.
const THE_END: &str = "the-end";

/// An error means that something took too long, which is a violation.
type Timely<T> = Result<T, String>;

/// The parts of a run that judge their own events.
#[derive(Clone, Copy)]
struct Judges<'a> {
    sizes: Option<&'a SizeLine<'a>>,
    past: Option<&'a Past<'a>>,
    theatre: Option<&'a Theatre<'a>>,
}

pub(crate) struct Shopkeeper {
    pub(crate) plan: Plan,
    pub(crate) seed: u64,
    pub(crate) cluster: Rc<Cluster>,
    pub(crate) progress: Rc<Progress>,
    pub(crate) recorder: Rc<Recorder>,
    pub(crate) directory: Rc<Directory>,
}

impl Shopkeeper {
    /// Runs the whole sale.
    pub(crate) async fn run(self) {
        network::name_host("shop");
        if let Err(late) = Box::pin(self.keep()).await {
            self.progress.violation(late);
        }
        for oddity in self.recorder.oddities.borrow().iter() {
            self.progress.violation(format!("invalid answer: {oddity}"));
        }
    }

    async fn keep(&self) -> Timely<()> {
        let past = OptionFuture::from(self.plan.years.map(|_| Past::sell(self))).await.transpose()?;
        for ware in WARES {
            self.until("the sale to open", QUIET_WITHIN, async || self.create(&ware.creation()).await).await?;
        }
        OptionFuture::from(past.as_ref().map(Past::is_forgotten)).await.transpose()?;
        let sizes = self.plan.selling.choices.then(|| SizeLine::new(&self.directory, &self.progress, self.seed, self.plan.load));
        self.create_sales().await?;
        let line = self.plan.line.then(|| LineSale::new(&self.directory, self.seed, self.plan.load));
        if let Some(line) = &line {
            self.until("the SKU of the line", QUIET_WITHIN, async || self.create(&LineSale::creation()).await).await?;
            self.until("the line to open", QUIET_WITHIN, async || line.open().await).await?;
        }
        let payer = self.plan.payments.then(|| Payer::new(&self.directory, &self.progress, self.seed));
        if payer.is_some() {
            self.until("the SKU that is paid twice", QUIET_WITHIN, async || self.create(&Payer::creation()).await).await?;
        }
        let theatre = OptionFuture::from(self.plan.sells_seats(self.seed).then(|| Theatre::open(self))).await.transpose()?;
        let warden = Warden::new(&self.cluster, &self.directory, &self.progress, self.seed);
        let mut keys = None;
        if keys::are_asked_for(self.seed) {
            self.until("the audited SKU", QUIET_WITHIN, async || self.create(&Warden::creation()).await).await?;
            // A merchant needs the newest level, so only seeds with a sale have one.
            keys = Some(warden.ask_for_keys(if self.plan.selling.tour { "merchant" } else { "operator" }).await?);
        }
        let hours = self.open_sales(sizes.as_ref(), keys.is_none()).await?;
        self.progress.opened.set(Some(trace::now()));
        trace::log(format_args!("the sale is open"));
        // A buyer that waits for a node which does not sell may end long after the healing.
        let buyers = self.let_buyers_come(line.as_ref(), keys.as_ref().map(|keys| keys.shop.as_str()));
        let key_work = OptionFuture::from(keys.as_ref().map(|keys| warden.work(keys, &self.plan)));
        let paying = OptionFuture::from(payer.as_ref().map(|payer| payer.run(self.plan.load)));
        let choosing = OptionFuture::from(sizes.as_ref().map(SizeLine::run));
        let aging = OptionFuture::from(past.as_ref().map(Past::run));
        let seating = OptionFuture::from(theatre.as_ref().map(Theatre::run));
        let ((), _, _, _, members, failover, ended, aged) =
            tokio::join!(buyers, paying, choosing, seating, self.change_members(), failover::demand(self), key_work, aging);
        failover.and(aged.transpose())?;
        let members = members?;
        OptionFuture::from(past.as_ref().map(|past| past.finish(&members.present))).await.transpose()?;
        if let (Some(keys), Some(ended)) = (&keys, ended.transpose()?) {
            warden.check_keys(&members.present, &keys.shop, &ended).await?;
            warden.check_acts(&members.present, keys).await?;
        }
        let rested = match &line {
            Some(line) => Some((line, self.until("serving the whole line", QUIET_WITHIN, async || line.at_rest().await).await?)),
            None => None,
        };
        let chosen = match &sizes {
            Some(sizes) => Some((sizes, self.until("I17: a result for every place", QUIET_WITHIN, async || sizes.at_rest().await).await?)),
            None => None,
        };
        let (histories, closing) =
            self.close(&members, Judges { sizes: sizes.as_ref(), past: past.as_ref(), theatre: theatre.as_ref() }).await?;
        for (payer, node) in payer.iter().cycle().zip(&members.present) {
            self.until("the paid orders", QUIET_WITHIN, async || payer.check(*node).await).await?;
        }
        let (ledgers, feeds): (Vec<_>, Vec<_>) = histories.into_iter().unzip();
        if let Some((line, (board, roll))) = rested {
            for feed in &feeds {
                self.progress.served.set(line.judge(&board, &roll, feed).map_err(|error| format!("the line: {error:#}"))?);
            }
        }
        if let Some((sizes, board)) = chosen {
            for feed in &feeds {
                self.progress.served.set(sizes.judge(&board, feed)?);
            }
        }
        self.judge(&ledgers, hours, &closing);
        Ok(())
    }

    /// The SKUs that the ordinary buyers order.
    fn wares(&self) -> impl Iterator<Item = Ware> {
        WARES.into_iter().chain(tour::SKUS.into_iter().filter(|_| self.plan.selling.tour))
    }

    /// Creates the SKUs of the seed's sales, from the top down. The first raises the cluster's level.
    async fn create_sales(&self) -> Timely<()> {
        let of_choices = choices::SKUS.into_iter().filter(|_| self.plan.selling.choices);
        let skus: Vec<Ware> = self.wares().skip(WARES.len()).chain(of_choices).collect();
        for layer in [(true, false), (true, true), (false, true)] {
            let wares = skus.iter().filter(|ware| (ware.is_sale, ware.sale.is_some()) == layer);
            try_join_all(wares.map(|ware| self.until("a SKU of a sale", QUIET_WITHIN, async move || self.create(&ware.creation()).await)))
                .await?;
        }
        Ok(())
    }

    /// Sets the line over a sale, and the presales. Their times count from now.
    async fn open_sales(&self, sizes: Option<&SizeLine<'_>>, any_name: bool) -> Timely<Option<Hours>> {
        if let Some(sizes) = sizes {
            self.until("the line over a sale to open", QUIET_WITHIN, async || sizes.open().await).await?;
        }
        let hours = self.plan.selling.presales.then(|| Hours::starting_now(self.plan.load));
        if let Some(hours) = hours {
            let call = Call::patch(format!("/v1/skus/{}", TOUR.sku), &hours.settings(any_name)).header("if-match", "*").admin();
            let set = async || call.ask(&host(1), ATTEMPT_WITHIN).await.ok().filter(|answer| answer.status == 200);
            self.until("the presales", QUIET_WITHIN, set).await?;
        }
        Ok(hours)
    }

    /// Lets the operator work. Returns the members once their changes are complete and all of them sell.
    async fn change_members(&self) -> Timely<Members> {
        if self.plan.acts.is_empty() {
            let founders = Members::founders(self.plan.nodes);
            self.sell_again(&founders.sellers).await?;
            return Ok(founders);
        }
        let until = Instant::now() + self.plan.load;
        let operator = Operator::new(&self.cluster, &self.progress, &self.directory, &self.plan, self.seed);
        // Some node sells soon after the healing, however far the changes are.
        let ((), sold) = tokio::join!(operator.work(&self.plan.acts, until), self.sell_again(&[]));
        sold?;
        let members = settle(&self.cluster, &self.progress).await?;
        self.directory.set(members.sellers.clone());
        self.sell_at_all(&members.sellers, Instant::now() + LIVE_AGAIN_WITHIN).await?;
        Ok(members)
    }

    pub(crate) async fn create(&self, body: &serde_json::Value) -> Option<()> {
        for node in 1..=self.plan.nodes {
            let answer = Call::post("/v1/skus", body).admin().ask(&host(node), ATTEMPT_WITHIN).await;
            // An earlier attempt may have created it, whose answer was lost.
            if answer.is_ok_and(|answer| answer.status == 201 || answer.body.contains("sku-exists")) {
                return Some(());
            }
        }
        None
    }

    async fn let_buyers_come(&self, line: Option<&LineSale<'_>>, key: Option<&str>) {
        let until = Instant::now() + self.plan.load;
        let come = |number: u64| {
            let seed = self.seed.wrapping_mul(1_000_003).wrapping_add(number);
            let buyer = Buyer::new(&self.recorder, &self.directory, format!("b{number}"), seed).with_notes(self.plan.notes);
            let buyer = buyer.with_key(key, &self.progress).with_tour(self.plan.selling.tour, &self.progress);
            tokio::task::spawn_local(buyer.come(self.plan.pace_ms, until))
        };
        let buyers: Vec<_> = (0..self.plan.buyers).map(come).collect();
        if let Some(line) = line {
            line.run().await;
        }
        for buyer in buyers {
            if buyer.await.is_err() {
                self.progress.violation("a buyer panicked");
            }
        }
    }

    /// Checks that these nodes acknowledge a new order soon after the healing, or any node if none is given.
    async fn sell_again(&self, nodes: &[u64]) -> Timely<()> {
        let healed = self.until("healing", self.plan.load + QUIET_WITHIN, async || self.progress.healed.get()).await?;
        let deadline = Instant::now() + (healed + LIVE_AGAIN_WITHIN).saturating_sub(trace::now());
        if !nodes.is_empty() {
            return self.sell_at_all(nodes, deadline).await;
        }
        tokio::select! {
            biased;
            sold = self.sell_at(None, deadline) => sold,
            never = self.follow_ready_nodes() => never,
        }
    }

    /// Sends buyers to the nodes that are ready, as a load balancer does. The operator's last list may name only nodes that have left since.
    async fn follow_ready_nodes(&self) -> ! {
        let is_ready = async |node: u64| {
            let answer = Call::get("/readyz").ask(&host(node), PROBE_WITHIN).await;
            answer.is_ok_and(|answer| answer.status == 200).then_some(node)
        };
        loop {
            tokio::time::sleep(LOOK_EVERY).await;
            let ready: Vec<u64> = join_all((1..=self.cluster.last_node()).map(is_ready)).await.into_iter().flatten().collect();
            if !ready.is_empty() {
                self.directory.set(ready);
            }
        }
    }

    async fn sell_at_all(&self, nodes: &[u64], deadline: Instant) -> Timely<()> {
        try_join_all(nodes.iter().map(|node| self.sell_at(Some(*node), deadline))).await.map(drop)
    }

    async fn sell_at(&self, node: Option<u64>, deadline: Instant) -> Timely<()> {
        let number = node.unwrap_or_default();
        let mut probe = Buyer::new(&self.recorder, &self.directory, format!("probe-{number}"), self.seed.wrapping_add(number));
        probe = match node {
            Some(node) => probe.only_at(node),
            // A lost machine is among the known ones, and answers nothing.
            None => probe.patient_for(PROBE_WITHIN),
        };
        let sold = tokio::time::timeout_at(deadline, probe.buy_one()).await;
        let name = node.map_or("the cluster".into(), host);
        sold.map_err(|_| format!("I20: {name} acknowledged no order within {LIVE_AGAIN_WITHIN:?} of the healing"))
    }

    /// Polls `look` until it returns something.
    pub(crate) async fn until<T>(&self, what: &str, within: Duration, look: impl AsyncFn() -> Option<T>) -> Timely<T> {
        let deadline = Instant::now() + within;
        loop {
            if let Some(found) = look().await {
                return Ok(found);
            }
            if Instant::now() > deadline {
                return Err(format!("{what} took longer than {within:?}"));
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    async fn audit(&self, node: u64, sku: &str) -> Option<Audit> {
        let answer = Call::get(format!("/v1/skus/{sku}/audit")).admin().ask(&host(node), ATTEMPT_WITHIN).await.ok()?;
        serde_json::from_str(&answer.body).ok()
    }

    /// The ledger of every node, and their final reports.
    async fn close(&self, members: &Members, judges: Judges<'_>) -> Timely<(Vec<(Ledger, Vec<Event>)>, Closing)> {
        let first = members.present.first().copied().unwrap_or(1);
        for sku in [BRIEF.sku, TINY.sku].into_iter().chain(self.plan.selling.tour.then_some(FLOOR.sku)) {
            self.until("brief holds to end", QUIET_WITHIN, async || self.audit(first, sku).await.filter(|audit| audit.held == 0)).await?;
        }
        self.until("the last adjustment", QUIET_WITHIN, async || self.adjust(first).await).await?;
        let closing = self.until("audits under the same sessions", QUIET_WITHIN, async || self.books(members).await).await?;
        let mut ledgers = Vec::new();
        for node in &members.present {
            ledgers.push(self.until("a ledger", QUIET_WITHIN, async || self.ledger(*node, judges).await).await?);
        }
        Ok((ledgers, closing))
    }

    /// The sessions of all nodes and every node's audits. `None` if a session was opened or closed in between, because each slice is
    /// checked against its session.
    async fn books(&self, members: &Members) -> Option<Closing> {
        let mut closing = Closing { sessions: self.sessions(members).await?, ..Closing::default() };
        for node in &members.present {
            let answer = Call::get("/v1/audits?limit=1000").admin().ask(&host(*node), ATTEMPT_WITHIN).await.ok()?;
            let page: AuditPage = serde_json::from_str(&answer.body).ok()?;
            for ware in self.wares() {
                let audit = page.audits.iter().find(|audit| audit.sku == ware.sku)?;
                closing.audits.push((self.recorder.name(ware.sku), Audit::from(audit.clone())));
            }
        }
        (self.sessions(members).await? == closing.sessions).then_some(closing)
    }

    async fn adjust(&self, node: u64) -> Option<()> {
        let body = json!({ "delta": 1, "reason": "delivery", "reference": THE_END });
        let call = Call::post(format!("/v1/skus/{}/adjustments", HELD.sku), &body).header("idempotency-key", THE_END).admin();
        let asked = Asked::Adjust { sku: self.recorder.name(HELD.sku), delta: 1, reference: self.recorder.name(THE_END) };
        match self.recorder.attempt(node, asked, &call, ATTEMPT_WITHIN).await {
            Attempted::Answered(Heard::Adjusted { .. }, _) => Some(()),
            _ => None,
        }
    }

    /// The session of every node that sells, once all of these have one.
    async fn sessions(&self, members: &Members) -> Option<BTreeMap<u64, u64>> {
        for node in &members.present {
            let answer = Call::get("/v1/cluster").admin().ask(&host(*node), ATTEMPT_WITHIN).await.ok()?;
            let status: ClusterStatus = serde_json::from_str(&answer.body).ok()?;
            if status.leader == Some(status.node) {
                let sessions: BTreeMap<u64, u64> = status.members.iter().filter_map(|member| Some((member.id, member.session?))).collect();
                return sessions.keys().eq(&members.sellers).then_some(sessions);
            }
        }
        None
    }

    /// A node's ledger, and apart from it the events of the line.
    async fn ledger(&self, node: u64, Judges { sizes, past, theatre }: Judges<'_>) -> Option<(Ledger, Vec<Event>)> {
        let call = Call::get("/v1/events?from=1").admin().until(&format!("\"{THE_END}\""));
        let feed = call.ask(&host(node), ATTEMPT_WITHIN).await.ok()?.body;
        let (mut ledger, mut history) = (Ledger::default(), self.recorder.history.borrow_mut());
        let mut of_the_line = Vec::new();
        let events = || feed.lines().filter_map(|line| line.strip_prefix("data:"));
        for (at, data) in events().enumerate().filter(|(_, data)| !is_of_the_past(data) && !is_of_the_theatre(data)) {
            let event: Event = serde_json::from_str(data).ok()?;
            if is_of_the_line(&event) || sizes.is_some_and(|sizes| sizes.concerns(&event)) {
                of_the_line.push(event);
                continue;
            }
            if is_audited(&event) || is_of_the_payer(&event) {
                continue;
            }
            ledger.push(&event, &mut history.names);
            if matches!(&event.change, Change::StockAdjusted { reference: Some(reference), .. } if reference == THE_END) {
                let checked = [past.map(|past| past.check_feed(&feed)), theatre.map(|theatre| theatre.check_feed(events().take(at)))];
                for flaw in checked.into_iter().flatten().filter_map(Result::err) {
                    self.progress.violation(format!("{flaw}, at {}", host(node)));
                }
                return Some((ledger, of_the_line));
            }
        }
        None
    }

    fn judge(&self, ledgers: &[Ledger], hours: Option<Hours>, closing: &Closing) {
        let terms: Vec<_> = self.wares().map(|ware| ware.terms(self.recorder.name(ware.sku))).collect();
        let mut sales = Sales::default();
        for (sku, sale) in self.wares().filter_map(|ware| Some((ware.sku, ware.sale?))) {
            sales.put(self.recorder.name(sku), self.recorder.name(sale));
        }
        if let Some(hours) = hours {
            hours.add_to(&mut sales, &mut self.recorder.history.borrow_mut().names);
        }
        let history = self.recorder.history.borrow();
        let Some((first, others)) = ledgers.split_first() else { return };
        for difference in others.iter().filter_map(|other| first.difference(other)) {
            self.progress.violation(format!("I14: ledgers differ: {difference}"));
        }
        let judgement = oracle::judge_with_sales(&history, first, &terms, &sales, Some(closing));
        for violation in &judgement.violations {
            self.progress.violation(format!("{:?}: {}", violation.invariant, violation.told));
        }
        *self.progress.judgement.borrow_mut() = Some(judgement);
    }
}
