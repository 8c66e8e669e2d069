//! Builds test runs for the oracle: the clients' calls (the history) and the cluster's events (the ledger). All times are in milliseconds.

use std::collections::BTreeMap;

use holdfast_client::api::{ChangeEvent, EventId, FeedChange, LineInfo, OrderInfo, OrderStatus, ProblemKind, ProblemType, Time};
use holdfast_client::oracle::{
    Act, Asked, BodyId, Call, Closing, Content, Counters, Deed, Heard, History, Invariant, Judgement, Ledger, Line, Name, Outcome, Sales,
    SkuCounters, Step, Terms, judge_with_sales,
};
use serde_json::json;

/// The default hold time of every SKU. It is so long that no hold expires unless a test intends it.
pub(crate) const HOLD_MS: u64 = 600_000;

#[derive(Default)]
pub(crate) struct World {
    pub(crate) history: History,
    ledger: Ledger,
    terms: Vec<Terms>,
    pub(crate) sales: Sales,
    position: (u64, u16),
    orders: BTreeMap<String, OrderInfo>,
    pub(crate) closing: Option<Closing>,
}

/// Order lines, each as (SKU, units).
pub(crate) type Lines<'a> = &'a [(&'a str, u32)];

impl World {
    /// An empty test run with one SKU, `tee`. `limit` is its limit per buyer.
    pub(crate) fn with_tees(stock: u64, limit: Option<u32>) -> World {
        let mut world = World::default();
        world.sku("tee", stock, limit);
        world
    }

    pub(crate) fn sku(&mut self, sku: &str, stock: u64, per_buyer_limit: Option<u32>) {
        let sku = self.name(sku);
        self.terms.push(Terms { sku, stock, per_buyer_limit, hold_ttl_ms: HOLD_MS, is_always_open: true });
    }

    /// Adds a SKU that lies in `sale`.
    pub(crate) fn sku_in(&mut self, sale: &str, sku: &str, stock: u64, per_buyer_limit: Option<u32>) {
        self.sku(sku, stock, per_buyer_limit);
        let (sku, sale) = (self.name(sku), self.name(sale));
        self.sales.put(sku, sale);
    }

    /// Sets the hold time of all SKUs. With 0, orders are confirmed at once.
    pub(crate) fn hold(&mut self, hold_ttl_ms: u64) {
        self.terms.iter_mut().for_each(|terms| terms.hold_ttl_ms = hold_ttl_ms);
    }

    pub(crate) fn name(&mut self, text: &str) -> Name {
        self.history.names.number(text)
    }

    // ---- what the cluster reports

    /// Records a new held order at log index `index`. The index also serves as its time in milliseconds.
    pub(crate) fn held(&mut self, index: u64, id: &str, buyer: &str, lines: Lines<'_>) {
        self.held_for(index, id, buyer, lines, HOLD_MS);
    }

    pub(crate) fn held_for(&mut self, index: u64, id: &str, buyer: &str, lines: Lines<'_>, hold_ms: u64) {
        let mut order = new_order(index, id, buyer, lines);
        order.expires_at = Some(Time(index + hold_ms));
        self.orders.insert(id.into(), order.clone());
        self.event(index, index, FeedChange::of_status(order));
    }

    /// Records a new held order at log index `index` and cluster time `at_ms`.
    pub(crate) fn held_at(&mut self, index: u64, at_ms: u64, id: &str, buyer: &str, lines: Lines<'_>) {
        let mut order = new_order(index, id, buyer, lines);
        (order.created_at, order.expires_at) = (Time(at_ms), Some(Time(at_ms + HOLD_MS)));
        self.orders.insert(id.into(), order.clone());
        self.event(index, at_ms, FeedChange::of_status(order));
    }

    /// Records a new order that is confirmed at once, at log index `index`.
    pub(crate) fn bought(&mut self, index: u64, id: &str, buyer: &str, lines: Lines<'_>) {
        let mut order = new_order(index, id, buyer, lines);
        order.status = OrderStatus::Confirmed;
        self.orders.insert(id.into(), order.clone());
        self.event(index, index, FeedChange::of_status(order));
    }

    /// Gives an existing order another status.
    pub(crate) fn becomes(&mut self, index: u64, id: &str, status: OrderStatus) {
        self.becomes_at(index, index, id, status);
    }

    pub(crate) fn becomes_at(&mut self, index: u64, at_ms: u64, id: &str, status: OrderStatus) {
        let mut order = self.orders[id].clone();
        (order.status, order.index, order.expires_at) = (status, index, None);
        self.event(index, at_ms, FeedChange::of_status(order));
    }

    /// Records a partial return: the order gives back `returned` and keeps `left`.
    pub(crate) fn reduced(&mut self, index: u64, id: &str, returned: Lines<'_>, left: Lines<'_>) {
        let mut order = self.orders[id].clone();
        order.lines = api_lines(left);
        self.orders.insert(id.into(), order.clone());
        order.index = index;
        self.event(index, index, FeedChange::order_reduced(order, api_lines(returned)));
    }

    pub(crate) fn adjusted(&mut self, index: u64, delta: i64, stock: u64, reference: &str) {
        let change = FeedChange::stock_adjusted("tee".into(), delta, stock, "found".into(), Some(reference.to_owned()));
        self.event(index, index, change);
    }

    pub(crate) fn event(&mut self, index: u64, at_ms: u64, change: FeedChange) {
        let position = if self.position.0 == index { self.position.1 + 1 } else { 0 };
        self.position = (index, position);
        self.ledger.push(&ChangeEvent::new(EventId { index, position }, Time(at_ms), change), &mut self.history.names);
    }

    /// Builds the events of another node, in which ann holds one unit for each order id in `ids`.
    pub(crate) fn other_ledger(&mut self, ids: &[&str]) -> Ledger {
        let mut ledger = Ledger::default();
        for (index, id) in (10..).zip(ids) {
            let order = new_order(index, id, "ann", &[("tee", 1)]);
            let event = ChangeEvent::new(EventId { index, position: 0 }, Time(index), FeedChange::of_status(order));
            ledger.push(&event, &mut self.history.names);
        }
        ledger
    }

    // ---- what the clients saw

    fn body_with(&mut self, buyer: &str, lines: Lines<'_>, confirm: bool) -> BodyId {
        let lines: Vec<Line> = lines.iter().map(|(sku, units)| Line { sku: self.history.names.number(sku), units: *units }).collect();
        let buyer = self.name(buyer);
        self.history.body(buyer, &lines, confirm)
    }

    /// Records one attempt to place an order, which began at `when.0`, ended at `when.1`, and got the response `heard`.
    pub(crate) fn order(&mut self, when: (u64, u64), key: &str, buyer: &str, lines: Lines<'_>, heard: Heard) {
        self.order_before(when, key, buyer, lines, None, heard);
    }

    pub(crate) fn order_before(
        &mut self,
        when: (u64, u64),
        key: &str,
        buyer: &str,
        lines: Lines<'_>,
        apply_before: Option<u64>,
        heard: Heard,
    ) {
        let (key, body) = (self.name(key), self.body_with(buyer, lines, false));
        self.call(when, Asked::Order { key, body, apply_before }, heard);
    }

    /// One attempt to buy at once, without a hold.
    pub(crate) fn order_at_once(&mut self, when: (u64, u64), key: &str, buyer: &str, lines: Lines<'_>, heard: Heard) {
        let (key, body) = (self.name(key), self.body_with(buyer, lines, true));
        self.call(when, Asked::Order { key, body, apply_before: None }, heard);
    }

    pub(crate) fn step(&mut self, when: (u64, u64), id: &str, step: Step, heard: Heard) {
        let order = self.name(id);
        self.call(when, Asked::Step { order, step }, heard);
    }

    pub(crate) fn call(&mut self, when: (u64, u64), asked: Asked, heard: Heard) {
        self.history.record(Call { began_us: when.0 * 1_000, ended_us: when.1 * 1_000, node: 1, asked, heard });
    }

    pub(crate) fn act(&mut self, when: (u64, u64), deed: Deed, outcome: Outcome) {
        self.history.note(Act::new(when.0 * 1_000, when.1 * 1_000, deed, outcome));
    }

    pub(crate) fn got(&mut self, id: &str, index: u64, status: OrderStatus) -> Heard {
        Heard::Order { id: self.name(id), index, status, replayed: false, content: None }
    }

    /// Builds a response that shows the recorded order `id`, as modified by `change`.
    pub(crate) fn told(&mut self, id: &str, change: impl Fn(&mut OrderInfo)) -> Heard {
        let mut order = self.orders[id].clone();
        change(&mut order);
        let (index, status, content) = (order.index, order.status, Some(Content::of(&order)));
        Heard::Order { id: self.name(id), index, status, replayed: false, content }
    }

    pub(crate) fn replay(&mut self, id: &str, index: u64, status: OrderStatus) -> Heard {
        Heard::Order { id: self.name(id), index, status, replayed: true, content: None }
    }

    /// Builds a `closed` refusal for `tee`. Also marks the SKU as not always open, so that the oracle accepts the refusal.
    pub(crate) fn closed(&mut self, index: Option<u64>) -> Heard {
        let sku = self.name("tee");
        self.terms.iter_mut().filter(|terms| terms.sku == sku).for_each(|terms| terms.is_always_open = false);
        self.about_tee(ProblemType::Closed, index)
    }

    /// Builds a refusal that names the SKU `tee`.
    pub(crate) fn about_tee(&mut self, problem: ProblemType, index: Option<u64>) -> Heard {
        Heard::Refused { problem, sku: Some(self.name("tee")), index, available: None, is_final: false }
    }

    pub(crate) fn sold_out(&mut self, index: u64) -> Heard {
        self.about_tee(ProblemType::SoldOut, Some(index))
    }

    // ---- calls together with their outcomes in the cluster

    /// Records an order that is held at `index`, and the successful call that placed it. The order's id is `o{index}`.
    pub(crate) fn holds(&mut self, index: u64, buyer: &str, lines: Lines<'_>) {
        let id = format!("o{index}");
        self.held(index, &id, buyer, lines);
        let got = self.got(&id, index, OrderStatus::Held);
        self.order((index - 1, index), &id, buyer, lines, got);
    }

    /// Records that `step` gives the order `id` this `status` at `index`, and the successful call that requested it.
    pub(crate) fn takes(&mut self, index: u64, id: &str, step: Step, status: OrderStatus) {
        self.becomes(index, id, status);
        let got = self.got(id, index, status);
        self.step((index - 1, index), id, step, got);
    }

    /// Records an order that is refused at `index` with `problem` for `sku`. `left` is the number of available units in the refusal.
    pub(crate) fn denies(
        &mut self,
        index: u64,
        buyer: &str,
        lines: Lines<'_>,
        (problem, sku): (impl Into<ProblemKind>, &str),
        left: Option<u64>,
    ) {
        let heard = Heard::refusal(problem.into(), Some(self.name(sku)), Some(index), left, false).unwrap();
        self.order((index - 1, index), &format!("k{index}"), buyer, lines, heard);
    }

    // ---- the end of the run

    /// Sets the final audit and metrics of `tee`, in a cluster of one node. All available units are in that node's slice.
    pub(crate) fn close(&mut self, stock: u64, held: u64, confirmed: u64) -> &mut Closing {
        let available = stock - held - confirmed;
        let audit = json!({ "sku": "tee", "stock": stock, "pool": 0, "slices": [{ "node": 1, "session": 5, "units": available }],
            "held": held, "confirmed": confirmed, "conserved": true, "index": 999, "digest": "" });
        let audit = serde_json::from_value(audit).unwrap();
        let sku = self.name("tee");
        let accepted = self.ledger.orders().len() as u64;
        let counters = Counters { node: 1, accepted, is_whole: true, skus: vec![SkuCounters { sku, stock, available, held, confirmed }] };
        self.closing.insert(Closing { audits: vec![(sku, audit)], sessions: BTreeMap::from([(1, 5)]), counters: vec![counters] })
    }

    pub(crate) fn judge(&self) -> Judgement {
        judge_with_sales(&self.history, &self.ledger, &self.terms, &self.sales, self.closing.as_ref())
    }

    /// Fails unless this invariant, and no other, is violated, and the description contains `told`.
    #[track_caller]
    pub(crate) fn refused(&self, invariant: Invariant, told: &str) {
        let judgement = self.judge();
        let violated: Vec<Invariant> = judgement.violated.keys().copied().collect();
        assert_eq!(violated, [invariant], "{judgement}");
        assert!(judgement.to_string().contains(told), "{told:?} is not told: {judgement}");
    }

    #[track_caller]
    pub(crate) fn accepted(&self) {
        let judgement = self.judge();
        assert!(judgement.holds(), "{judgement}");
    }
}

pub(crate) fn new_order(index: u64, id: &str, buyer: &str, lines: Lines<'_>) -> OrderInfo {
    OrderInfo::new(id.into(), OrderStatus::Held, buyer.into(), api_lines(lines), Time(index), 1, index)
}

fn api_lines(lines: Lines<'_>) -> Vec<LineInfo> {
    lines.iter().map(|(sku, quantity)| LineInfo::new(*sku, *quantity)).collect()
}

/// A refusal without a SKU.
pub(crate) fn refusal(problem: ProblemType, index: Option<u64>) -> Heard {
    Heard::Refused { problem, sku: None, index, available: None, is_final: false }
}

/// A test run in which ann holds one of nine units, at index 10.
pub(crate) fn held_by_ann() -> World {
    let mut world = World::with_tees(9, None);
    world.held(10, "a", "ann", &[("tee", 1)]);
    let got = world.got("a", 10, OrderStatus::Held);
    world.order((5, 15), "k", "ann", &[("tee", 1)], got);
    world
}
