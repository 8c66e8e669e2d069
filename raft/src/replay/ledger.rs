//! The sums of a stopped node's order log, computed without the state. The sums must equal the state's numbers.
//!
//! Events name only goods, never sales. All units of such a SKU count towards the sale that it is in now, according to the state. That is
//! correct because a SKU can move to another sale only while no order has units of it.

use std::collections::BTreeMap;
use std::io;

use holdfast_inventory::{Board, EventKind, Inventory, LogIndex, MAX_PATH, Order, OrderLine, Sku, SkuId, Status};
use holdfast_storage::OrderLog;

use super::links::Links;
use super::owners::Owners;
use crate::limits::REPLAY_BYTES;

/// Number of orders by name of their latest status.
pub type OrdersByStatus = BTreeMap<&'static str, u64>;

/// The whole order log, added up.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ledger {
    /// All orders since the cluster was founded.
    pub orders: OrdersByStatus,
    /// The sums of each SKU that has events.
    pub skus: BTreeMap<SkuId, SkuLedger>,
    /// Seats in held and confirmed orders, without those of retired SKUs.
    pub tickets: u64,
    /// Orders that another one has replaced.
    pub replaced: u64,
}

/// The sums of one SKU.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SkuLedger {
    /// The number of orders, by status, that include this SKU or (for a sale) goods that are under it now.
    pub orders: OrdersByStatus,
    /// Units in held orders.
    pub held: u64,
    /// Units in confirmed orders.
    pub confirmed: u64,
    /// The number of stock adjustments since the SKU was created.
    pub adjustments: u64,
    /// Sum of the adjustments, in units.
    pub adjusted: i64,
    /// For each of the SKU's waiting lines, by its number, how many places got an order.
    served: BTreeMap<u8, u64>,
    /// The number of tickets of each draw of those lines, by its seed.
    drawn: BTreeMap<[u8; 32], u32>,
    /// The stock after the latest adjustment.
    stock: Option<u64>,
}

impl Ledger {
    /// Adds up the whole order log, and compares the seats of its orders with the state's seat maps. Blocks. Uses memory for each SKU and
    /// each seat that is taken, not for each order. The error is a sentence for the operator.
    pub(crate) fn read(orders: &OrderLog, inventory: &Inventory) -> Result<Self, String> {
        let text = |error: io::Error| error.to_string();
        let (mut ledger, mut from, mut changes) = (Self::default(), (LogIndex(0), 0_u16), orders.changes());
        let (mut owners, mut links, mut annotated) = (Owners::default(), Links::default(), None);
        // The lines of the order that was accepted last, if it is still held.
        let mut held = None;
        loop {
            let events = orders.events(from, REPLAY_BYTES).map_err(text)?;
            let Some((index, _, last)) = events.last() else {
                return Ok(Self { tickets: owners.compare(inventory)?, replaced: links.count()?, ..ledger });
            };
            from = last.position.checked_add(1).map_or((LogIndex(index.0 + 1), 0), |position| (*index, position));
            for (index, _, event) in events {
                owners.follow(inventory, &event.kind).map_err(|fault| format!("at index {index}, {fault}"))?;
                links.follow(&event.kind).map_err(|fault| format!("at index {index}, {fault}"))?;
                let follows_annotation = annotated.take();
                match event.kind {
                    EventKind::Accepted { order, status } => {
                        let now = changes.of(order.at).map_err(text)?.map_or(status, |now| now.status);
                        let counted = ledger.count(inventory, &order, now);
                        held = matches!(now, Status::Held { .. }).then_some((order.lines, now));
                        counted
                    }
                    EventKind::Reduced { order, returned, status, .. } => {
                        let now = changes.of(order).map_err(text)?;
                        ledger.subtract(inventory, &returned, now.map_or(status, |now| now.status))
                    }
                    EventKind::Adjusted { sku, delta, stock, .. } => ledger.skus.entry(sku).or_default().adjust(delta, stock),
                    EventKind::Annotated { order, options } => {
                        annotated = Some(order);
                        match options.reserved().zip(held.as_ref()) {
                            Some((units, (whole, now))) => ledger.subtract(inventory, whole, *now).and_then(|()| ledger.reserve(units)),
                            None => Some(()),
                        }
                    }
                    EventKind::Served { place, order, .. } => {
                        let distance = 1 + u16::from(follows_annotation == Some(order));
                        let follows_its_order = order.index == index && order.position.checked_add(distance) == Some(event.position);
                        follows_its_order
                            .then(|| *ledger.skus.entry(place.sku).or_default().served.entry(place.line().number).or_default() += 1)
                    }
                    EventKind::Drawn { sku, count, seed } | EventKind::PresaleDrawn { sku, count, seed, .. } => {
                        // A draw may be repeated only if it had no participants.
                        let before = ledger.skus.entry(sku).or_default().drawn.insert(seed, count);
                        before.is_none_or(|count| count == 0).then_some(())
                    }
                    _ => Some(()),
                }
                .ok_or_else(|| format!("the events of index {index} contradict earlier ones"))?;
            }
        }
    }

    /// Adds an order to the sums. Returns `None` if a sum overflows, which only happens if the order log is corrupted.
    fn count(&mut self, inventory: &Inventory, order: &Order, status: Status) -> Option<()> {
        *self.orders.entry(status.word()).or_default() += 1;
        for (id, taken) in units_by_sku(inventory, &order.lines) {
            let sku = self.skus.entry(id).or_default();
            *sku.orders.entry(status.word()).or_default() += 1;
            if let Some(units) = sku.units(status) {
                *units = units.checked_add(taken)?;
            }
        }
        Some(())
    }

    /// Subtracts the `returned` units of a partial return, because `count` has added the whole order. Returns `None` if more units are
    /// returned than were counted.
    fn subtract(&mut self, inventory: &Inventory, returned: &[OrderLine], status: Status) -> Option<()> {
        for (id, back) in units_by_sku(inventory, returned) {
            if let Some(units) = self.skus.get_mut(&id)?.units(status) {
                *units = units.checked_sub(back)?;
            }
        }
        Some(())
    }

    /// Adds what a pending exchange holds in place of its lines. `units` name the sales too.
    fn reserve(&mut self, units: &[OrderLine]) -> Option<()> {
        for line in units {
            let held = &mut self.skus.entry(line.sku).or_default().held;
            *held = held.checked_add(line.units.into())?;
        }
        Some(())
    }

    /// Compares the sums with the state. The error is a sentence for the operator.
    pub(crate) fn agrees_with(&self, inventory: &Inventory) -> Result<(), String> {
        let none = SkuLedger::default();
        if let Some(unknown) = self.skus.keys().find(|id| inventory.sku_or_removed(**id).is_none()) {
            return Err(format!("it has events of SKU number {}, which the state does not have", unknown.0));
        }
        let mut skus = (0..inventory.sku_numbers()).filter_map(|id| inventory.sku_or_removed(SkuId(id)));
        skus.try_for_each(|sku| {
            let sums = self.skus.get(&sku.id).unwrap_or(&none);
            sums.agrees_with(sku)?;
            let mut boards = inventory.lines_of(sku.id).filter_map(|line| Some((line.number, inventory.board(line)?)));
            boards.try_for_each(|(number, board)| sums.agrees_with_board(sku, number, &board))
        })
    }
}

/// The units of these lines for each of their SKUs and each sale above them.
fn units_by_sku(inventory: &Inventory, lines: &[OrderLine]) -> BTreeMap<SkuId, u64> {
    let mut units = BTreeMap::new();
    for line in lines {
        let above = |sku: &SkuId| inventory.sku_or_removed(*sku)?.sale();
        for sku in std::iter::successors(Some(line.sku), above).take(MAX_PATH) {
            *units.entry(sku).or_default() += u64::from(line.units);
        }
    }
    units
}

impl SkuLedger {
    /// The counter for units in orders of this status. `None` for a status whose units are back in stock.
    fn units(&mut self, status: Status) -> Option<&mut u64> {
        match status {
            Status::Held { .. } => Some(&mut self.held),
            Status::Confirmed => Some(&mut self.confirmed),
            Status::Released | Status::Expired | Status::Cancelled => None,
        }
    }

    /// Adds a stock adjustment. Returns `None` if `stock` is not the previous stock plus `delta`.
    fn adjust(&mut self, delta: i64, stock: u64) -> Option<()> {
        let follows = self.stock.is_none_or(|before| before.checked_add_signed(delta) == Some(stock));
        self.adjustments += 1;
        self.adjusted = self.adjusted.checked_add(delta)?;
        self.stock = Some(stock);
        follows.then_some(())
    }

    fn agrees_with_board(&self, sku: &Sku, number: u8, board: &Board) -> Result<(), String> {
        let served = self.served.get(&number).copied().unwrap_or(0);
        if served != u64::from(board.served) {
            return Err(format!("it serves {served} places in the line of {}, but the state has served {}", sku.name, board.served));
        }
        if board.drawn.as_ref().is_some_and(|drawn| board.frozen != self.drawn.get(&drawn.seed).copied()) {
            return Err(format!("it does not have the draw of {} that the state has", sku.name));
        }
        Ok(())
    }

    fn agrees_with(&self, sku: &Sku) -> Result<(), String> {
        let name = sku.name.as_str();
        if (self.held, self.confirmed) != (sku.held, sku.confirmed) {
            return Err(format!(
                "its orders of {name} add up to {} held and {} confirmed units, but the state has {} and {}",
                self.held, self.confirmed, sku.held, sku.confirmed
            ));
        }
        match self.stock.filter(|stock| *stock != sku.stock) {
            Some(stock) => Err(format!("its adjustments of {name} add up to a stock of {stock} units, but the state has {}", sku.stock)),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use holdfast_inventory::{
        Applied, Batch, Command, Content, CreateSku, DiskId, DrawSecret, Entry, FirstMember, Join, Level, LineCommand, LineOrder,
        LineTerms, NodeId, OrderLines, OrderRef, OrderRequest, Part, Request, Seq, SessionId, SettingsPatch, SkuName, SkuOption, Stamp,
        Transition,
    };
    use holdfast_storage::{DataDir, OpenMode};

    use super::*;
    use crate::testing::history;

    /// Writes the events of `history` to a new order log, and adds that log up.
    pub(in crate::replay) fn ledger_of(history: &[Applied], state: &Inventory) -> Result<Ledger, String> {
        let dir = tempfile::tempdir().unwrap();
        let orders = DataDir::open(&dir.path().join("data"), OpenMode::Create).unwrap().orders().unwrap();
        for applied in history {
            orders.append(applied.index, applied.stamp, &applied.events).unwrap();
        }
        Ledger::read(&orders, state)
    }

    #[test]
    fn the_sums_are_those_of_the_state() {
        let (state, _, events) = history();
        let ledger = ledger_of(&events, &state).unwrap();
        ledger.agrees_with(&state).unwrap();
        let counts = OrdersByStatus::from([("confirmed", 1), ("held", 1)]);
        let tee = SkuLedger {
            orders: counts.clone(),
            held: 3,
            confirmed: 2,
            adjustments: 2,
            adjusted: 1,
            stock: Some(11),
            ..SkuLedger::default()
        };
        assert_eq!(ledger, Ledger { orders: counts, skus: [(SkuId(0), tee)].into(), tickets: 0, replaced: 0 });
    }

    #[test]
    fn returned_parts_and_removed_skus_are_part_of_the_sums() {
        let (mut state, _, mut events) = history();
        let part = |position, units, left: u32| {
            let lines = |units| -> OrderLines { [OrderLine { sku: SkuId(0), units }].into_iter().collect() };
            let content = Content { buyer: "ann".into(), lines: lines(left), created: Stamp(1_000), node: NodeId(1) };
            let order = OrderRef { index: LogIndex(5), position };
            let step = Transition { order, content: Some(content), apply_before: Stamp(u64::MAX) };
            Box::new(Part { step, caller: "".into(), key: format!("{position}-{left}").into(), lines: lines(units) })
        };
        // Return one unit of the confirmed order (position 0). Release the three units of the held order (position 1) one by one, so that
        // it ends as released.
        let requests = vec![
            Request::CancelPart(part(0, 1, 2)),
            Request::ReleasePart(part(1, 1, 3)),
            Request::ReleasePart(part(1, 1, 2)),
            Request::ReleasePart(part(1, 1, 1)),
        ];
        let create = CreateSku { name: SkuName::new("mug").unwrap(), stock: 10, settings: SettingsPatch::default() };
        let commands = [
            Command::RaiseLevel { to: Level::L1_SHOPS },
            Command::Batch(Batch { session: SessionId(3), seq: Seq(3), requests }),
            Command::CreateSku(create),
            Command::RemoveSku { sku: SkuId(1), if_version: None },
        ];
        for command in commands {
            let next = LogIndex(state.last_index().0 + 1);
            events.push(state.apply(next, &Entry::Command(Stamp(1_000), command)));
            let ledger = ledger_of(&events, &state).unwrap();
            ledger.agrees_with(&state).unwrap();
        }
        let ledger = ledger_of(&events, &state).unwrap();
        assert_eq!((ledger.skus[&SkuId(0)].held, ledger.skus[&SkuId(0)].confirmed), (0, 1));
        let returns = events.iter_mut().flat_map(|applied| &mut applied.events);
        let wrong =
            returns.filter_map(|event| if let EventKind::Reduced { returned, .. } = &mut event.kind { Some(returned) } else { None });
        wrong.take(1).for_each(OrderLines::clear);
        let error = ledger_of(&events, &state).and_then(|ledger| ledger.agrees_with(&state)).unwrap_err();
        assert!(error.contains("2 confirmed"), "{error}");
    }

    #[test]
    fn the_draw_and_the_served_places_are_those_of_the_board() {
        let ((mut state, _, mut events), sku) = (history(), SkuId(0));
        let records = vec![FirstMember { node: NodeId(1), disk: DiskId(1), weight: 1, votes: true }];
        let order = LineOrder::Draw { at: Stamp(1_003), beacon: None };
        let terms = LineTerms { order, offer_ttl: None, per_second: None, max_quantity: 1, max_places: 9 };
        let join = Join { sku, buyer: "bob".into(), quantity: 1, confirm: false, apply_before: Stamp(u64::MAX) };
        let commands = [
            Command::RaiseWithMembers { to: Level::L4_LINES, records },
            Command::Line(LineCommand::Set { sku, terms, secret: DrawSecret([1; 32]) }),
            Command::Batch(Batch { session: SessionId(3), seq: Seq(3), requests: vec![Request::Join(join)] }),
            Command::Tick,
        ];
        for (stamp, command) in (1_000..).zip(commands) {
            events.push(state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(Stamp(stamp), command)));
        }
        ledger_of(&events, &state).unwrap().agrees_with(&state).unwrap();
        for (lost, wanted) in [(0, "does not have the draw"), (2, "serves 0 places")] {
            let mut events = events.clone();
            events.last_mut().unwrap().events[lost].kind = EventKind::SoldOut { sku };
            let error = ledger_of(&events, &state).unwrap().agrees_with(&state).unwrap_err();
            assert!(error.contains(wanted), "{error}");
        }
    }

    #[test]
    fn a_sale_has_the_sums_of_the_goods_under_it_and_each_order_once() {
        let (mut state, _, mut events) = history();
        let records = vec![FirstMember { node: NodeId(1), disk: DiskId(1), weight: 1, votes: true }];
        let create = |name, options: &[SkuOption]| {
            let create = CreateSku { name: SkuName::new(name).unwrap(), stock: 10, settings: SettingsPatch::default() };
            Command::create_sku(create, options.iter().cloned().collect::<holdfast_inventory::SkuOptions>())
        };
        let [tour, floor, adult, seat] = [1, 2, 3, 4].map(SkuId);
        let lines = [OrderLine { sku: adult, units: 2 }, OrderLine { sku: seat, units: 1 }].into_iter().collect();
        let order = OrderRequest {
            caller: "".into(),
            key: "sale".into(),
            buyer: "bob".into(),
            lines,
            confirm: true,
            apply_before: Stamp(u64::MAX),
        };
        let commands = [
            Command::RaiseWithMembers { to: Level::L7_SALES, records },
            create("tour", &[SkuOption::IsSale]),
            create("floor", &[SkuOption::IsSale, SkuOption::InSale(Some(tour))]),
            create("adult", &[SkuOption::InSale(Some(floor))]),
            create("seat", &[SkuOption::InSale(Some(tour))]),
            Command::Batch(Batch { session: SessionId(3), seq: Seq(3), requests: vec![Request::Order(order)] }),
        ];
        for command in commands {
            events.push(state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(Stamp(1_000), command)));
        }
        let ledger = ledger_of(&events, &state).unwrap();
        ledger.agrees_with(&state).unwrap();
        assert_eq!([tour, floor].map(|sale| (ledger.skus[&sale].confirmed, ledger.skus[&sale].orders["confirmed"])), [(3, 1), (2, 1)]);
        events.pop();
        let error = ledger_of(&events, &state).unwrap().agrees_with(&state).unwrap_err();
        assert!(error.contains("its orders of tour add up to 0 held and 0 confirmed"), "{error}");
    }

    #[test]
    fn each_wrong_event_is_detected() {
        type Falsify = fn(&mut Vec<Applied>);
        let cases: [(&str, Falsify); 6] = [
            ("0 confirmed", |events| events[6].events.retain(|event| !matches!(event.kind, EventKind::Changed { .. }))),
            ("0 held", |events| drop(events[4].events.pop())),
            ("1 confirmed", |events| {
                let EventKind::Accepted { order, .. } = &mut events[4].events[0].kind else { panic!("not an order") };
                order.lines[0].units = 1;
            }),
            ("a stock of 15 units", |events| events[7].events.clear()),
            ("contradict earlier ones", |events| {
                let EventKind::Adjusted { delta, .. } = &mut events[7].events[0].kind else { panic!("not an adjustment") };
                *delta = -3;
            }),
            ("SKU number 9", |events| {
                let mut unknown = events[7].events[0].clone();
                let EventKind::Adjusted { sku, .. } = &mut unknown.kind else { panic!("not an adjustment") };
                (*sku, unknown.position) = (SkuId(9), 1);
                events[7].events.push(unknown);
            }),
        ];
        for (wanted, falsify) in cases {
            let (state, _, mut events) = history();
            falsify(&mut events);
            let error = ledger_of(&events, &state).and_then(|ledger| ledger.agrees_with(&state)).unwrap_err();
            assert!(error.contains(wanted), "wanted {wanted:?}: {error}");
        }
    }
}
