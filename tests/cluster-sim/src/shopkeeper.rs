//! The host of buyers and operators. Runs the workloads of a seed. After all faults are healed it gets the feed and the audits of every
//! node and runs the oracle.

use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use anyhow::{Context, Error, Result};
use futures_util::future::{join_all, try_join, try_join_all, try_join3};
use holdfast_client::api::FeedChange;
use holdfast_inventory::Level;
use holdfast_workload::closing::{self, Feed, THE_END};
use holdfast_workload::life::{self, Memory};
use holdfast_workload::{Actor, Driver, Feature, Phase, Recorder, Request, Scale, Stage, Workload, lock, past, shop, upgrade};
use serde_json::Value;
use tokio::time::{Instant, sleep};

use crate::cluster::{Cluster, host};
use crate::directory::Directory;
use crate::limits::{
    ATTEMPT_WITHIN, BRIEF_HOLD_MS, BURST_BUYERS, DOWN_FOR_MINUTES, HASTE, KEYS_END, LIVE_AGAIN_WITHIN, LOOK_EVERY, PROBE_WITHIN,
    QUIET_WITHIN, SCENARIO_WITHIN, TICKET_HOLD_MS,
};
use crate::operator::Operator;
use crate::plan::{RunPlan, has_checkouts};
use crate::progress::{MachineTask, Progress};
use crate::settle::{Members, settle};
use crate::{call, failover, network, scenario, scrubs, secrets, trace};

pub(crate) struct Shopkeeper {
    pub(crate) plan: RunPlan,
    pub(crate) seed: u64,
    pub(crate) cluster: Rc<Cluster>,
    pub(crate) progress: Rc<Progress>,
    pub(crate) directory: Arc<Directory>,
    pub(crate) actor: Actor,
}

impl Shopkeeper {
    pub(crate) fn new(plan: RunPlan, seed: u64, cluster: &Rc<Cluster>) -> Self {
        let scale = Scale {
            span: plan.load,
            attempt_within: ATTEMPT_WITHIN,
            hasty_ms: 2..60,
            stocks: [150, 60],
            brief_hold_ms: BRIEF_HOLD_MS,
            ticket_hold_ms: TICKET_HOLD_MS,
            regulars: 6,
            has_notes: plan.notes,
            veterans: 3,
            forgets: plan.years.is_some(),
            keeps_orders: plan.years.is_some_and(|years| years.keeps_orders),
            remembers_ms: None,
            tokens_end: KEYS_END,
            operator: "root",
            requires_keys: false,
        };
        let directory = Arc::new(Directory::of(1..=plan.nodes, !plan.faults.is_empty()));
        let actor = Stage::begin(directory.clone(), Recorder::new(trace::passed), scale, seed.rotate_left(16) ^ 1);
        Self { plan, seed, cluster: Rc::clone(cluster), progress: Rc::default(), directory, actor }
    }

    /// Runs the whole sale.
    pub(crate) async fn run(self) {
        network::name_host("shop");
        if let Err(wrong) = Box::pin(self.keep()).await {
            self.progress.violation(format!("{wrong:#}"));
        }
    }

    async fn keep(&self) -> Result<()> {
        let (actor, mut workloads) = (&self.actor, self.open().await?);
        self.progress.opened.set(Some(trace::now()));
        self.directory.known().load = trace::now()..trace::now() + self.plan.load;
        self.directory.known().is_troubled = true;
        actor.haste.store(HASTE, Ordering::Relaxed);
        trace::log(format_args!("the sale is open"));
        let changes = async {
            let members = self.change_members().await;
            let mut known = self.directory.known();
            (known.is_troubled, known.calm_at) = (false, trace::now() + self.plan.outage_bonus());
            members
        };
        let buyers = try_join(try_join_all((0..self.plan.buyers).map(|_| self.let_a_buyer_come())), self.let_a_burst_come());
        let demands =
            try_join3(failover::demand(self), Box::pin(failover::demand_around_half_broken(self)), Box::pin(scenario::play(self)));
        let (members, ..) = tokio::try_join!(changes, buyers, demands, try_join_all(workloads.iter_mut().map(Workload::play)))?;
        lock(&actor.notes).acts.extend_from_slice(self.progress.wishes.borrow().acts());
        if self.plan.hold.is_some() {
            upgrade::is_finished(actor, &members.present, Level::NEWEST.0).await?;
            self.progress.count("upgrade-finished");
        }
        for workload in &workloads {
            workload.settle(&members.present).await?;
        }
        if self.plan.years.is_some_and(|years| years.scrubs_all) {
            scrubs::search_all(self, &members.present).await?;
        }
        closing::holds_end(actor).await?;
        let closing = closing::close(actor, &members.present, &members.sellers).await?;
        let feeds = try_join_all(members.present.iter().map(|node| self.feed(*node))).await?;
        self.progress.served.set(feeds[0].1.aside.iter().filter(|event| matches!(event.change, FeedChange::PlaceServed { .. })).count());
        try_join_all(workloads.iter().map(|workload| workload.check(&feeds))).await?;
        let (judgement, violations) = closing::judge(actor, &feeds, &closing);
        for violation in violations {
            self.progress.violation(violation);
        }
        *self.progress.judgement.borrow_mut() = Some(judgement);
        Ok(())
    }

    /// Opens the workloads of the seed, those with hours last. A past is sold first, and all nodes are down until it is forgotten.
    async fn open(&self) -> Result<Vec<Workload>> {
        let (actor, RunPlan { line, payments, selling, years, .. }) = (&self.actor, &self.plan);
        let (has_past, has_seats) = (years.is_some(), self.plan.sells_seats(self.seed));
        let forgets = has_past && !actor.scale.keeps_orders;
        let open = async |wanted: &[(bool, Feature)]| {
            try_join_all(wanted.iter().filter(|(has, _)| *has).map(|(_, feature)| feature.open(actor, *actor.any(&[0, 1, 1])))).await
        };
        for node in 1..=self.plan.nodes {
            actor.insist(&Request::get("/readyz").at(node)).await?;
        }
        // In the other runs, the check of each disk can still add up all orders.
        let mut all = open(&[(forgets && self.seed % 4 < 2, Feature::Archive)]).await?;
        all.extend(open(&[(forgets, Feature::OldOrders), (has_past, Feature::Erasures)]).await?);
        let has_changes = self.plan.changes_orders(self.seed);
        all.extend(open(&[(has_changes, Feature::Changes), (has_changes, Feature::Money), (has_changes, Feature::Books)]).await?);
        let has_mishaps = self.plan.has_mishaps(self.seed);
        all.extend(open(&[(has_mishaps, Feature::Entered), (has_mishaps, Feature::Mishaps)]).await?);
        if has_past {
            self.progress.machine_tasks.borrow_mut().push(MachineTask::Sleep(Duration::from_mins(actor.number(DOWN_FOR_MINUTES))));
        }
        actor.stock(&shop::wares(&actor.scale)).await?;
        if forgets {
            past::is_forgotten(actor).await?;
        }
        all.extend(open(&[(*payments, Feature::Payments), (has_seats, Feature::Seats)]).await?);
        all.extend(open(&[(forgets, Feature::Settings), (has_past, Feature::Retiring)]).await?);
        all.extend(open(&[(secrets::access_file(self.seed).is_some(), Feature::Keys)]).await?);
        let tour = (selling.tour, if selling.presales { Feature::Presales } else { Feature::Tour });
        all.extend(open(&[tour, (*line, Feature::Line), (selling.choices, Feature::Choices), (has_seats, Feature::SeatLine)]).await?);
        let has_offers = self.plan.changes_offers(self.seed);
        all.extend(open(&[(has_offers, Feature::Offers), (has_offers, Feature::SeatOffers)]).await?);
        all.extend(open(&[(has_checkouts(self.seed), Feature::Checkouts)]).await?);
        all.extend(open(&[(self.plan.has_phases(self.seed), Feature::Phases)]).await?);
        Ok(all)
    }

    /// Lets the operator work. Returns the members once their changes are complete and all of them sell.
    async fn change_members(&self) -> Result<Members> {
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
        let members = settle(&self.cluster, &self.progress).await.map_err(Error::msg)?;
        self.directory.set(members.sellers.clone());
        self.sell_at_all(&members.sellers, Instant::now() + LIVE_AGAIN_WITHIN).await?;
        Ok(members)
    }

    async fn let_a_buyer_come(&self) -> Result<()> {
        let (buyer, directory, pace_ms, mut memory) =
            (self.actor.fork(), Arc::clone(&self.directory), self.plan.pace_ms, Memory::default());
        let come = async move {
            while directory.phase() == Phase::Running {
                life::live(&buyer, &mut memory, None).await;
                sleep(Duration::from_millis(buyer.number(0..2 * pace_ms))).await;
            }
        };
        tokio::task::spawn_local(come).await.context("a buyer panicked")
    }

    /// Starts many buyers at one moment in the first half of the sale, if the seed has a burst. Each acts once.
    async fn let_a_burst_come(&self) -> Result<()> {
        if !self.plan.has_burst(self.seed) {
            return Ok(());
        }
        sleep(self.plan.load * self.actor.number(0..50_u32) / 100).await;
        let buyers: u32 = self.actor.number(BURST_BUYERS / 4..=BURST_BUYERS);
        trace::log(format_args!("{buyers} buyers come at once"));
        let come = |_| {
            let buyer = self.actor.fork();
            tokio::task::spawn_local(async move { life::live(&buyer, &mut Memory::default(), None).await })
        };
        try_join_all((0..buyers).map(come)).await.map(drop).context("a buyer of the burst panicked")
    }

    /// Checks that these nodes acknowledge a new order soon after the healing, or any node if none is given.
    async fn sell_again(&self, nodes: &[u64]) -> Result<()> {
        let overdue = Instant::now() + self.plan.scenario.map_or(self.plan.load, |_| SCENARIO_WITHIN) + QUIET_WITHIN;
        while self.progress.healed.get().is_none() && Instant::now() < overdue {
            sleep(LOOK_EVERY).await;
        }
        let healed = self.progress.healed.get().context("the faults are not healed")?;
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
            let answer = call::ask(node, &Request::get("/readyz"), PROBE_WITHIN).await;
            answer.is_ok_and(|answer| answer.status == 200).then_some(node)
        };
        loop {
            sleep(LOOK_EVERY).await;
            let ready: Vec<u64> = join_all((1..=self.cluster.last_node()).map(is_ready)).await.into_iter().flatten().collect();
            if !ready.is_empty() {
                self.directory.set(ready);
            }
        }
    }

    async fn sell_at_all(&self, nodes: &[u64], deadline: Instant) -> Result<()> {
        try_join_all(nodes.iter().map(|node| self.sell_at(Some(*node), deadline))).await.map(drop)
    }

    async fn sell_at(&self, node: Option<u64>, deadline: Instant) -> Result<()> {
        let (sold, name) = (tokio::time::timeout_at(deadline, self.buy_one(node)).await, node.map_or("the cluster".into(), host));
        sold.with_context(|| format!("I20: {name} acknowledged no order within {LIVE_AGAIN_WITHIN:?} of the healing"))?
    }

    /// Returns when this node, or any, has acknowledged a new order.
    pub(crate) async fn buy_one(&self, node: Option<u64>) -> Result<()> {
        let key = format!("probe-{}", self.actor.number(0..u64::MAX));
        let order = self.actor.order(&key, &key, &[(shop::HELD, 1)], false);
        // A lost machine is among the known ones, and answers nothing.
        let order = if let Some(node) = node { order.at(node) } else { order.within(PROBE_WITHIN) };
        self.actor.insist(&order).await?.expect::<Value>(201).map(drop)
    }

    async fn feed(&self, node: u64) -> Result<(u64, Feed)> {
        let read = async || {
            let body = self.actor.insist(&Request::get("/v1/events?from=1").admin().at(node)).await?.body;
            body.contains(THE_END).then_some(body).with_context(|| format!("the feed of node {node} does not end"))
        };
        let (recorder, mut feed, erased) = (&self.actor.recorder, Feed::default(), self.actor.recorder.erased());
        for text in self.actor.eventually(read).await?.lines().filter_map(|line| line.strip_prefix("data:")) {
            feed.push(&serde_json::from_str(text)?, text.as_bytes(), recorder, &erased)?;
            if text.contains(THE_END) {
                break;
            }
        }
        Ok((node, feed))
    }
}
