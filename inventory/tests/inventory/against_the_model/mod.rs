//! Applies random commands to the state and to a slow, obvious model: outcomes and numbers must be equal after every entry. A second state
//! is restored from a snapshot at a random point, and must end with equal bytes.

mod model;
mod sales;
mod years;

use std::borrow::Cow;
use std::collections::BTreeMap;

use holdfast_inventory::*;
use model::ops::{BUYERS, Op, op, pace};
use model::{Model, ModelSku};
use proptest::collection::vec;
use proptest::prelude::*;

use crate::world::bytes as bytes_of;

/// The level of this model. Outages and refund records have their models in `paying` and in the protocol's simulator.
const MODELLED: Level = Level::L14_REMEDIES;

const NODES: u64 = 3;

fn params() -> Params {
    Params {
        idempotency_ttl: Millis(300_000),
        idempotency_after_end: Millis(120_000),
        cancel_window: Millis(900_000),
        buyer_retention: Millis(u64::MAX / 2),
        max_orders: 40,
        max_orders_per_buyer: 12,
        state_hash_every: 7,
        pooled_below_per_node: 4,
        ..Params::default()
    }
}

fn settings(n: u32) -> SettingsPatch {
    SettingsPatch {
        opens_at: Some((n == 3).then_some(Stamp(5_000))),
        closes_at: Some((n == 3).then_some(Stamp(2_000_000))),
        per_buyer_limit: Some((n == 1).then_some(6)),
        hold_ttl: Some(Millis([0, 400, 3_000, 400, 0][n as usize])),
        late_confirm: Some(if n == 2 { LateConfirm::Refuse } else { LateConfirm::Reacquire }),
        ..SettingsPatch::default()
    }
}

struct Run {
    state: Inventory,
    model: Model,
    index: u64,
    clock: u64,
    log: Vec<bytes::Bytes>,
    history: BTreeMap<OrderRef, Status>,
    contents: BTreeMap<OrderRef, Order>,
    revisions: BTreeMap<OrderRef, Vec<years::Revision>>,
    /// The author that is attached to operators' commands, if any.
    author: Option<Who>,
}

impl Run {
    fn new() -> Self {
        let model = Model::new(params());
        let mut run = Self {
            state: Inventory::new(),
            model,
            index: 0,
            clock: 1_000,
            log: Vec::new(),
            history: BTreeMap::new(),
            contents: BTreeMap::new(),
            revisions: BTreeMap::new(),
            author: None,
        };
        run.members(&(1..=NODES).map(NodeId).collect::<Vec<_>>());
        run.apply(Command::Bootstrap(Bootstrap { params: params(), secret: Secret([9; 16]) }));
        run.model.years.founded = run.state.clone();
        for n in 0..5_u32 {
            let name = SkuName::new(&format!("sku-{n}")).expect("a name");
            let stock = [30, 8, 12, 20, 2][n as usize];
            run.apply(Command::CreateSku(CreateSku { name, stock, settings: settings(n) }));
            run.model_sku(SkuId(n));
            assert_eq!(run.model.skus[n as usize].mode, if stock < 12 { Mode::Pooled } else { Mode::Sliced });
        }
        for node in 1..=NODES {
            run.apply(Command::OpenSession(OpenSession { node: NodeId(node), incarnation: Incarnation(1), attempt: Attempt(1) }));
        }
        run
    }

    /// Copies a SKU that the state has just created into the model.
    fn model_sku(&mut self, id: SkuId) {
        let sku = self.state.sku(id).expect("created");
        self.model.skus.push(ModelSku {
            name: SkuName::clone(&sku.name),
            stock: sku.stock,
            slices: BTreeMap::new(),
            mode: sku.mode,
            stopped: false,
            settings: Settings::clone(&sku.settings),
            version: Version(1),
            removed: false,
            retired: false,
            is_sale: sku.is_sale(),
            sale: sku.sale(),
            presales: sku.settings.options.presales().to_vec(),
        });
    }

    /// Creates a SKU and checks the outcome. A new SKU may reuse the name of a removed one, but always gets a new id.
    fn create(&mut self, name: u8, most: Option<u16>) {
        let (id, at) = (SkuId(self.state.sku_numbers()), u32::from(name));
        let create = CreateSku { name: SkuName::new(&format!("sku-{name}")).expect("a name"), stock: 9, settings: settings(at) };
        let is_taken = self.model.skus.iter().any(|sku| !sku.removed && sku.name == create.name);
        let more = MoreSettings { max_hold_ttl: Some(most.map(|most| Millis(most.into()))) };
        let outcome = self.apply(Command::CreateSkuWith { create, more });
        let expected = match self.model.level {
            Level::L0_FIRST_RELEASE => Err(SkuRefusal::OutOfBounds),
            level if self.author.is_some() && level < Level::L3_ACCESS => Err(SkuRefusal::OutOfBounds),
            _ if is_taken => Err(SkuRefusal::Exists),
            _ if self.model.skus.len() >= self.model.params.max_skus as usize => Err(SkuRefusal::OutOfBounds),
            _ => Ok(SkuDone { sku: id, version: Version(1), replayed: false, index: LogIndex(self.index) }),
        };
        assert_eq!(outcome, CommandOutcome::Sku(expected));
        if expected.is_ok() {
            self.model_sku(id);
        }
    }

    fn members(&mut self, members: &[NodeId]) {
        self.index += 1;
        // Log the entry as a plain list of members, without a stamp. `replay` tells it from commands by that form.
        self.log.push(codec::encode(members).into());
        let outcome = self.state.apply(LogIndex(self.index), &Entry::Members(Cow::Borrowed(members))).outcome;
        assert_eq!(outcome, self.model.apply(LogIndex(self.index), &Entry::Members(Cow::Borrowed(members))));
    }

    #[allow(clippy::needless_pass_by_value)] // Keeps the many calls short.
    fn apply(&mut self, command: Command<'_>) -> CommandOutcome {
        self.index += 1;
        let founding = matches!(command, Command::Bootstrap(_) | Command::CreateSku(_) | Command::CreateSkuWith { .. })
            || matches!(&command, Command::Operate(command) if matches!(**command, OperatorCommand::CreateSkuWith { .. }));
        let level = command.level();
        let bytes = codec::stamp_entry(Stamp(self.clock), &codec::encode(&command.by(self.author.clone())));
        let (stamp, command) = codec::read_entry(&bytes).expect("own bytes");
        let is_act = matches!(command, Command::By { .. }) && self.model.level >= Level::L3_ACCESS.max(level);
        let entry = Entry::Command(stamp, command);
        let applied = self.state.apply(LogIndex(self.index), &entry);
        let modelled = self.model.apply(LogIndex(self.index), &entry);
        if !founding {
            assert_eq!(applied.outcome, modelled, "{entry:?} at {stamp}");
        }
        let acts = applied.events.iter().filter(|event| matches!(event.kind, EventKind::Acted(_)));
        assert_eq!(acts.count(), usize::from(is_act));
        self.log.push(bytes.clone());
        self.keep_history(&applied);
        self.keep_revisions(applied.index);
        applied.outcome
    }

    fn keep_history(&mut self, applied: &Applied) {
        for (at, event) in applied.events.iter().enumerate() {
            assert_eq!(usize::from(event.position), at);
            match &event.kind {
                EventKind::Accepted { order, status } => {
                    assert_eq!(order.at, OrderRef { index: applied.index, position: event.position });
                    self.history.insert(order.at, *status);
                    self.contents.insert(order.at, order.clone());
                }
                EventKind::Changed { order, status, .. } => {
                    self.history.insert(*order, *status);
                }
                EventKind::Reduced { order, left, status, content, .. } => {
                    assert_eq!(self.history[order], *status, "a return changes no status");
                    assert!(content.as_ref().is_none_or(|content| content.lines == *left));
                    self.contents.get_mut(order).expect("accepted before").lines.clone_from(left);
                }
                _ => {}
            }
        }
    }

    fn session(&self, node: NodeId) -> (SessionId, Seq) {
        let session = self.state.session_of(node).expect("opened at the start");
        (session.id, session.last_seq)
    }

    fn run(&mut self, op: Op) {
        let skus = self.state.sku_numbers();
        let sku = |n: u8| SkuId(u32::from(n) % skus);
        match op {
            Op::Batch { node, requests } => {
                let (session, last) = self.session(node_of(node));
                let requests = requests.into_iter().map(|ask| self.request(ask)).collect();
                self.apply(Command::Batch(Batch { session, seq: Seq(last.0 + 1), requests }));
            }
            Op::Stray { node, ahead } => {
                let (session, last) = self.session(node_of(node));
                let seq = Seq((last.0 + u64::from(ahead)).saturating_sub(1));
                self.apply(Command::Batch(Batch { session, seq, requests: Vec::new() }));
            }
            Op::Repeat { node } => {
                let (session, seq) = self.session(node_of(node));
                self.apply(Command::Batch(Batch { session, seq, requests: Vec::new() }));
            }
            Op::Open { node, ahead } => {
                let node = node_of(node);
                let known = self.state.session_of(node).expect("opened at the start");
                let attempt = Attempt((known.attempt.0 + u64::from(ahead)).saturating_sub(1));
                let incarnation = known.incarnation;
                self.apply(Command::OpenSession(OpenSession { node, incarnation, attempt }));
            }
            Op::Close { node } => {
                let (session, _) = self.session(node_of(node));
                self.apply(Command::CloseSession { session });
            }
            Op::Grant { sku, node, units } => {
                let (session, _) = self.session(node_of(node));
                self.apply(Command::Grant(vec![Grant { sku: SkuId(u32::from(sku)), session, units: u64::from(units) }]));
            }
            Op::Mode { sku: n, mode } => {
                self.apply(Command::SetMode { skus: vec![sku(n)], mode });
            }
            Op::Adjust { sku: n, delta, key } => {
                let delta = if delta == 0 { 1 } else { i64::from(delta) };
                let key = format!("note-{key}").into();
                self.apply(Command::AdjustStock(AdjustStock { sku: sku(n), delta, reason: "count".into(), reference: None, key }));
            }
            Op::Sale { sku: n, open } => {
                self.apply(Command::SetSale { sku: sku(n), open });
            }
            Op::Members { without } => {
                let without = NodeId(u64::from(without) % (NODES + 3) + 1);
                self.members(&(1..=NODES).map(NodeId).filter(|&node| node != without).collect::<Vec<_>>());
            }
            Op::Tick => {
                self.apply(Command::Tick);
            }
            Op::Raise => {
                self.apply(Command::RaiseLevel { to: MODELLED });
            }
            Op::MemberRecords => {
                let first = |node| FirstMember { node: NodeId(node), disk: DiskId(node.into()), weight: 1, votes: true };
                self.apply(Command::RaiseWithMembers { to: MODELLED, records: (1..=NODES).map(first).collect() });
            }
            Op::Drain { node, drained } => {
                self.apply(Command::Member(MemberCommand::Set { node: node_of(node), change: RecordChange::Drained(drained) }));
            }
            Op::LongestHold { sku: n, most } => {
                let if_version = self.model.skus[sku(n).0 as usize].version;
                let patch = PatchSku { sku: sku(n), if_version, settings: SettingsPatch::default() };
                let max_hold_ttl = Some(most.map(|most| Millis(most.into())));
                self.apply(Command::PatchSkuWith { patch, more: MoreSettings { max_hold_ttl } });
            }
            Op::Remove { sku: n } => {
                self.apply(Command::RemoveSku { sku: sku(n), if_version: None });
            }
            Op::Create { name, most } => self.create(name, most),
            Op::Move { sku: n, sale } => self.arrange(sku(n), SkuOption::InSale(sale.map(|sale| SkuId(sale.into())))),
            Op::Presale { sku: n, after_s, lasts_s, up_to, limit } => self.set_presale(sku(n), after_s, lasts_s, up_to, limit),
            Op::Upkeep(upkeep) => self.keep_up(&upkeep),
            Op::Author { has_one } => self.author = has_one.then(Who::anyone),
            Op::Policy { behind, bytes } => {
                let if_version = self.model.policy.version.saturating_sub(behind.into());
                let set = SetPolicy { if_version, bytes: vec![bytes; bytes.into()], action: AuditAction::new("key create", "shop.1", "") };
                self.apply(set.by(Who::anyone()));
            }
        }
    }

    fn check(&self) {
        self.check_years();
        for sku in self.state.skus() {
            let (id, model) = (sku.id, &self.model.skus[sku.id.0 as usize]);
            assert!(sku.is_conserved());
            assert_eq!((sku.stock, sku.pool), (model.stock, self.model.pool(id)));
            assert_eq!((sku.held, sku.confirmed, sku.sliced()), (self.model.held(id), self.model.confirmed(id), self.model.sliced(id)));
            assert_eq!(sku.slices.iter().map(|slice| (slice.session, slice.units)).collect::<BTreeMap<_, _>>(), model.slices);
            assert_eq!(self.state.offer(id).map(|offer| offer.available()), Some(self.model.obtainable(id)));
            assert!(self.model.under(id).eq(self.state.skus_under(id)) && sku.mode == model.mode);
            let limit = sku.settings.per_buyer_limit.unwrap_or(u32::MAX);
            for buyer in BUYERS {
                let units = self.state.buyer_units(self.state.buyer_hash(buyer), id);
                assert_eq!(u64::from(units), self.model.buyer_units(buyer, id));
                assert!(units <= limit, "{buyer} has {units} of {id}");
            }
        }
        assert_eq!(*self.state.policy(), self.model.policy);
        for (id, model) in (0..).map(SkuId).zip(&self.model.skus) {
            assert_eq!(self.state.sku(id).is_none(), model.removed);
        }
        for (at, status) in &self.history {
            let now = self.state.order(*at).map(|now| now.status.status);
            let known = self.model.orders.get(at).filter(|order| !order.gone).map(|order| match order.status {
                Status::Held { until, .. } if until <= self.model.clock => Status::Expired,
                status => status,
            });
            assert_eq!(now, known);
            assert_eq!(self.state.has_payment(*at), known.is_some() && self.model.payments.contains_key(at));
            let unswept = matches!(status, Status::Held { .. }) && now == Some(Status::Expired);
            assert!(unswept || now.is_none_or(|now| now == *status), "events have {status:?}, the state has {now:?}");
        }
        for order in self.contents.values() {
            assert!(self.state.is_current(order, &[]).is_none_or(|is_current| is_current));
        }
        let gauges = self.state.gauges();
        let remembered = self.model.orders.values().filter(|order| !order.gone).count();
        assert_eq!((gauges.keys, gauges.orders), (self.model.keys.len() as u64, remembered as u64));
        assert_eq!(gauges.part_keys, self.model.returns.len() as u64);
        for ((caller, buyer, key), (order, _)) in &self.model.keys {
            let found = self.state.find_key(self.state.key_hash(caller, buyer, key));
            assert_eq!(found.map(|record| record.order), Some(*order));
        }
    }
}

fn node_of(n: u8) -> NodeId {
    NodeId(u64::from(n) % NODES + 1)
}

fn replay(state: &mut Inventory, index: u64, bytes: &[u8]) {
    // The test's log has two kinds of entries: lists of members, and stamped commands. No list also decodes as a stamped command.
    match codec::decode::<Vec<NodeId>>(bytes) {
        Ok(members) if codec::read_entry(bytes).is_err() => drop(state.apply(LogIndex(index), &Entry::Members(members.into()))),
        _ => {
            let (stamp, command) = codec::read_entry(bytes).expect("own bytes");
            state.apply(LogIndex(index), &Entry::Command(stamp, command));
        }
    }
}

fn through_bytes(state: &Inventory, cut: usize) -> Inventory {
    let mut reader = SnapshotReader::new();
    for chunk in bytes_of(state).chunks(cut) {
        reader.push(chunk).expect("own bytes");
    }
    reader.finish().expect("all bytes")
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 800, ..ProptestConfig::default() })]

    #[test]
    fn every_outcome_and_number_is_that_of_the_slow_model(has_sales: bool, ops in vec((op(), pace()), 1..250)) {
        let mut run = Run::new().with_sales(has_sales);
        for (op, pace) in ops {
            run.clock = run.clock.saturating_add_signed(pace);
            run.run(op);
            run.check();
        }
        crate::world::through_bytes(&run.state);
    }

    #[test]
    fn a_snapshot_and_the_rest_of_the_log_give_the_same_bytes_as_the_whole_log(
        has_sales: bool, ops in vec((op(), pace()), 1..100), at in 0_usize..110, cut in 1_usize..5_000,
    ) {
        let mut run = Run::new().with_sales(has_sales);
        for (op, pace) in ops {
            run.clock = run.clock.saturating_add_signed(pace);
            run.run(op);
        }
        let at = at.min(run.log.len());
        let (mut whole, mut resumed) = (Inventory::new(), Inventory::new());
        for (n, bytes) in run.log.iter().enumerate() {
            if n == at {
                resumed = through_bytes(&whole, cut);
                prop_assert_eq!(resumed.digest(), whole.digest());
            }
            replay(&mut whole, n as u64 + 1, bytes);
            if n >= at {
                replay(&mut resumed, n as u64 + 1, bytes);
                prop_assert_eq!(resumed.digest(), whole.digest());
            }
        }
        if at == run.log.len() {
            resumed = through_bytes(&whole, cut);
        }
        prop_assert!(bytes_of(&whole) == bytes_of(&run.state), "equal logs, other bytes");
        prop_assert!(bytes_of(&resumed) == bytes_of(&whole), "a snapshot and its rest, other bytes");
    }
}
