//! Small histories for the tests of `replay` and `backup`.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use holdfast_inventory::*;
use openraft::EntryPayload;
use openraft::vote::RaftLeaderId;

use crate::PeerNode;
use crate::adapter::types::{LogEntry, LogId, Membership, Payload};

/// Two orders of one SKU, one of them confirmed, and two adjustments. Returns the resulting state, the log, and the events of each entry.
pub(crate) fn history() -> (Inventory, Vec<LogEntry>, Vec<Applied>) {
    let order = |key: &'static str, units| {
        Request::Order(OrderRequest {
            caller: "".into(),
            key: key.into(),
            buyer: "ann".into(),
            lines: [OrderLine { sku: SkuId(0), units }].into_iter().collect(),
            confirm: false,
            apply_before: Stamp(u64::MAX),
        })
    };
    let confirmed = OrderRef { index: LogIndex(5), position: 0 };
    let confirm = Request::Confirm(Transition { order: confirmed, content: None, apply_before: Stamp(u64::MAX) });
    let batch = |seq, requests| Command::Batch(Batch { session: SessionId(3), seq: Seq(seq), requests });
    let adjust = |key: &str, delta| {
        Command::AdjustStock(AdjustStock { sku: SkuId(0), delta, reason: "delivery".into(), reference: None, key: key.into() })
    };
    let create = CreateSku { name: SkuName::new("tee").unwrap(), stock: 10, settings: SettingsPatch::default() };
    let commands = [
        Command::Bootstrap(Bootstrap { params: Params::default(), secret: Secret([7; 16]) }),
        Command::OpenSession(OpenSession { node: NodeId(1), incarnation: Incarnation(1), attempt: Attempt(1) }),
        Command::CreateSku(create),
        batch(1, vec![order("one", 2), order("two", 3)]),
        adjust("more", 5),
        batch(2, vec![confirm]),
        adjust("less", -4),
    ];
    let (stamp, node) = (Stamp(1_000), NodeId(1));
    let members = Membership::new(vec![BTreeSet::from([node.0])], BTreeMap::from([(node.0, PeerNode::default())])).unwrap();
    let mut changes = vec![(EntryPayload::Membership(members), Entry::Members(Cow::Owned(vec![node])))];
    for command in commands {
        let payload = Payload(codec::stamp_entry(stamp, &codec::encode(&command)));
        changes.push((EntryPayload::Normal(payload), Entry::Command(stamp, command)));
    }
    let (mut state, mut log, mut events) = (Inventory::new(), Vec::new(), Vec::new());
    for (index, (payload, entry)) in (0..).zip(changes) {
        log.push(LogEntry { log_id: LogId::new(RaftLeaderId::new(1, node.0), index), payload });
        events.push(state.apply(LogIndex(index + 1), &entry));
    }
    (state, log, events)
}

/// The two SKUs that a [`Seller`] creates, `HALL` and `TRAIN`. Both have one row of six seats, and the train has four stops.
pub(crate) const HALL: SkuId = SkuId(1);
pub(crate) const TRAIN: SkuId = SkuId(2);

/// Builds a test history that continues [`history`] with orders for seats. Every request must produce an event.
pub(crate) struct Seller {
    pub(crate) state: Inventory,
    pub(crate) events: Vec<Applied>,
    now: Stamp,
    seq: u64,
}

/// An order that a `Seller` has placed, with the seats of its only line.
#[derive(Debug)]
pub(crate) struct Sold {
    order: OrderRef,
    seats: Seated,
}

impl Seller {
    pub(crate) fn open() -> Self {
        let (state, _, events) = history();
        let mut seller = Self { state, events, now: Stamp(1_000), seq: 2 };
        let records = vec![FirstMember { node: NodeId(1), disk: DiskId(1), weight: 1, votes: true }];
        seller.apply(Command::RaiseWithMembers { to: Level::L10_SEATS, records });
        let row = Row { name: "A".into(), seats: (1..=6).map(|seat| seat.to_string().into()).collect(), at: Vec::new() };
        let plan = Plan::new(vec![row]).unwrap();
        seller.apply(plan.command());
        let stops = SkuOption::Stops(["Ash", "Birch", "Cedar", "Elm"].into_iter().map(Box::<str>::from).collect());
        for (name, stops) in [("hall", None), ("train", Some(stops))] {
            let create = CreateSku { name: SkuName::new(name).unwrap(), stock: 0, settings: SettingsPatch::default() };
            seller.apply(Command::create_sku(create, stops.into_iter().chain([SkuOption::Plan(plan.id())]).collect::<SkuOptions>()));
        }
        seller
    }

    pub(crate) fn apply(&mut self, command: Command<'_>) -> &Applied {
        let applied = self.state.apply(LogIndex(self.state.last_index().0 + 1), &Entry::Command(self.now, command));
        self.events.push(applied);
        self.events.last().unwrap()
    }

    /// Applies a batch with this one request, and returns the log index of its entry.
    pub(crate) fn ask(&mut self, request: Request<'_>) -> LogIndex {
        self.seq += 1;
        let applied = self.apply(Command::Batch(Batch { session: SessionId(3), seq: Seq(self.seq), requests: vec![request] }));
        assert!(!applied.events.is_empty(), "{applied:?}");
        applied.index
    }

    pub(crate) fn pass(&mut self, time: Millis) {
        self.now = Stamp(self.now.0 + time.0);
        self.apply(Command::Tick);
    }

    /// Holds these seats.
    pub(crate) fn order(&mut self, sku: SkuId, (from, to): (u8, u8), seats: &[u32]) -> Sold {
        let seats = Seated { sku, map: sku, journey: Journey { from, to }, seats: seats.iter().copied().map(Seat).collect() };
        let preference = SeatPreference { sku, journey: (sku == TRAIN).then_some(seats.journey), seats: seats.seats.clone(), apart: false };
        let (key, lines) = (format!("seats-{}", self.seq).into(), lines_of(&seats));
        let order = OrderRequest { caller: "".into(), key, buyer: "bob".into(), lines, confirm: false, apply_before: Stamp(u64::MAX) };
        let index = self.ask(Request::Order(order).with(OrderOption::SeatPreferences(vec![preference]).into()));
        Sold { order: OrderRef { index, position: 0 }, seats }
    }

    pub(crate) fn step(&mut self, step: fn(Transition<'static>) -> Request<'static>, sold: &Sold) {
        self.ask(step(sold.transition()).with(sold.options()));
    }

    /// Cancels one seat of an order, and returns the rest of the order.
    pub(crate) fn cancel_seat(&mut self, sold: &Sold, seat: u32) -> Sold {
        let (mut back, mut left, mut options) = (sold.seats.clone(), sold.seats.clone(), sold.options());
        back.seats.retain(|other| other.0 == seat);
        left.seats.retain(|other| other.0 != seat);
        let part = Part { step: sold.transition(), caller: "".into(), key: format!("seat-{seat}").into(), lines: lines_of(&back) };
        options.set_seat_preferences([SeatPreference { sku: back.sku, journey: None, seats: back.seats, apart: false }]);
        self.ask(Request::CancelPart(Box::new(part)).with(options));
        Sold { order: sold.order, seats: left }
    }

    pub(crate) fn block(&mut self, sku: SkuId, seats: &[u32], blocked: bool) {
        let (seats, key) = (seats.iter().copied().map(Seat).collect(), format!("block-{}", self.events.len()).into());
        let block = OperatorCommand::Block(Block { sku, seats, blocked, reason: "camera".into(), reference: None, key });
        let applied = self.apply(Command::Operate(Box::new(block)));
        assert!(matches!(applied.outcome, CommandOutcome::Sku(Ok(_))), "{applied:?}");
    }

    pub(crate) fn retire(&mut self, sku: SkuId) {
        self.apply(Command::SetSale { sku, open: false });
        let applied = self.apply(Command::Operate(Box::new(OperatorCommand::RetireSku { sku, if_version: None })));
        assert!(matches!(applied.outcome, CommandOutcome::Sku(Ok(_))), "{applied:?}");
    }
}

impl Sold {
    fn transition(&self) -> Transition<'static> {
        let content = Content { buyer: "bob".into(), lines: lines_of(&self.seats), created: Stamp(1_000), node: NodeId(1) };
        Transition { order: self.order, content: Some(content), apply_before: Stamp(u64::MAX) }
    }

    fn options(&self) -> OrderOptions {
        OrderOption::Seats([self.seats.clone()].into()).into()
    }
}

fn lines_of(seats: &Seated) -> OrderLines {
    [OrderLine { sku: seats.sku, units: seats.seats.len().try_into().unwrap() }].into_iter().collect()
}
