//! A fixed sequence of entries (a *run*), whose digests and final snapshot the fixture pins. The snapshot has a part of each kind.

use std::borrow::Cow;

use holdfast_inventory::*;

use super::{Line as Written, line};

const FIRST: SkuId = SkuId(0);
const SECOND: SkuId = SkuId(1);
const FOREVER: Stamp = Stamp(u64::MAX);

/// Applies entries and keeps the digest after each.
pub(crate) struct Run {
    pub(crate) state: Inventory,
    pub(crate) clock: u64,
    pub(crate) digests: Vec<u128>,
}

impl Run {
    pub(crate) fn entry(&mut self, entry: &Entry<'_>) {
        let index = LogIndex(self.state.last_index().0 + 1);
        self.state.apply(index, entry);
        self.digests.push(self.state.digest());
    }

    pub(crate) fn command(&mut self, command: Command<'_>) {
        self.clock += 100;
        self.entry(&Entry::Command(Stamp(self.clock), command));
    }

    /// Applies the requests as the next batch of the node's latest session.
    pub(crate) fn batch(&mut self, node: u64, requests: Vec<Request<'_>>) {
        let session = self.state.session_of(NodeId(node)).expect("it has one");
        let (session, seq) = (session.id, Seq(session.last_seq.0 + 1));
        self.command(Command::Batch(Batch { session, seq, requests }));
    }

    fn open(&mut self, node: u64, attempt: u64) {
        self.command(Command::OpenSession(OpenSession { node: NodeId(node), incarnation: Incarnation(1), attempt: Attempt(attempt) }));
    }

    pub(crate) fn order_at(&self, position: u16) -> OrderRef {
        OrderRef { index: self.state.last_index(), position }
    }
}

fn order(buyer: &str, key: &str, lines: &[(SkuId, u32)], confirm: bool) -> Request<'static> {
    Request::Order(ask(buyer, key, lines, confirm))
}

pub(crate) fn ask(buyer: &str, key: &str, lines: &[(SkuId, u32)], confirm: bool) -> OrderRequest<'static> {
    OrderRequest {
        caller: "shop".into(),
        key: key.to_owned().into(),
        buyer: buyer.to_owned().into(),
        lines: lines.iter().map(|&(sku, units)| OrderLine { sku, units }).collect(),
        confirm,
        apply_before: FOREVER,
    }
}

fn step(order: OrderRef) -> Transition<'static> {
    Transition { order, content: None, apply_before: FOREVER }
}

fn adjust(key: &str, delta: i64) -> Command<'static> {
    Command::AdjustStock(AdjustStock { sku: FIRST, delta, reason: "count".into(), reference: None, key: key.into() })
}

fn create(name: &str, stock: u64, settings: SettingsPatch) -> Command<'static> {
    Command::CreateSku(CreateSku { name: SkuName::new(name).expect("a name"), stock, settings })
}

/// Applies the fixed sequence of entries, in which every effect that a command can have occurs at least once.
pub(crate) fn run() -> Run {
    let mut run = Run { state: Inventory::new(), clock: 1_700_000_000_000, digests: Vec::new() };
    before_the_bootstrap(&mut run);
    let params = Params {
        idempotency_ttl: Millis(200_000),
        idempotency_after_end: Millis(60_000),
        pooled_below_per_node: 2,
        sliced_above_per_node: 4,
        state_hash_every: 4,
        ..Params::default()
    };
    run.command(Command::Bootstrap(Bootstrap { params: params.clone(), secret: Secret([9; 16]) }));
    run.command(Command::Bootstrap(Bootstrap { params, secret: Secret([1; 16]) }));
    operators(&mut run);
    run.open(1, 1);
    run.open(2, 1);
    run.open(2, 2);
    let (one, two) = (run.state.session_of(NodeId(1)).expect("open").id, run.state.session_of(NodeId(2)).expect("open").id);
    run.command(Command::Grant(vec![
        Grant { sku: FIRST, session: one, units: 30 },
        Grant { sku: FIRST, session: two, units: 20 },
        Grant { sku: SECOND, session: two, units: 1 << 40 },
    ]));
    let early = buyers(&mut run);
    run.command(Command::SetMode { skus: vec![SECOND], mode: Mode::Pooled });
    run.command(Command::CloseSession { session: two });
    run.command(Command::CloseSession { session: two });
    // Let enough time pass that the state forgets the idempotency keys of the first orders, but still remembers the confirmed orders.
    run.clock += 400_000;
    run.command(Command::Tick);
    run.command(adjust("late", 7));
    let late = vec![
        order("ann", "k-9", &[(FIRST, 1)], false),
        order("bob", "k-10", &[(FIRST, 1), (SECOND, 300)], true),
        order("cleo", "k-11", &[(SECOND, 70_000)], false),
        Request::Confirm(step(early)),
    ];
    run.batch(1, late);
    let extended = run.order_at(0);
    run.batch(1, vec![Request::Extend(step(extended)), Request::Return { sku: FIRST, units: 3 }]);
    run.command(Command::SetSale { sku: SECOND, open: false });
    run.entry(&Entry::Blank);
    run
}

fn before_the_bootstrap(run: &mut Run) {
    run.entry(&Entry::Members(Cow::Owned(vec![NodeId(2), NodeId(1), NodeId(3)])));
    run.command(create("early", 5, SettingsPatch::default()));
    run.command(Command::SetSale { sku: FIRST, open: false });
    run.command(adjust("early", 1));
    run.open(1, 1);
    run.command(Command::CloseSession { session: SessionId(5) });
    run.command(Command::Batch(Batch { session: SessionId(5), seq: Seq(1), requests: vec![] }));
    run.command(Command::Grant(vec![]));
    run.command(Command::SetMode { skus: vec![], mode: Mode::Pooled });
    run.command(Command::Tick);
}

fn operators(run: &mut Run) {
    let settings = SettingsPatch {
        title: Some(Some("A tee".into())),
        opens_at: Some(Some(Stamp(1_000))),
        per_buyer_limit: Some(Some(50)),
        hold_ttl: Some(Millis(120_000)),
        ..SettingsPatch::default()
    };
    run.command(create("tee", 100, settings));
    run.command(create("tee", 100, SettingsPatch::default()));
    run.command(create("mug", 1 << 41, SettingsPatch { late_confirm: Some(LateConfirm::Reacquire), ..SettingsPatch::default() }));
    run.command(create("pin", 0, SettingsPatch::default()));
    let settings = SettingsPatch { closes_at: Some(Some(FOREVER)), ..SettingsPatch::default() };
    run.command(Command::PatchSku(PatchSku { sku: SECOND, if_version: Version(1), settings: settings.clone() }));
    run.command(Command::PatchSku(PatchSku { sku: SECOND, if_version: Version(1), settings }));
    run.command(adjust("a-1", 5));
    run.command(adjust("a-1", 5));
    run.command(adjust("a-2", -3));
}

/// Applies the buyers' requests of the fixed sequence. Returns a held order that is left to expire.
fn buyers(run: &mut Run) -> OrderRef {
    run.batch(
        1,
        vec![
            order("ann", "k-1", &[(FIRST, 2)], false),
            order("ann", "k-2", &[(FIRST, 1), (SECOND, 1)], true),
            order("bob", "k-3", &[(FIRST, 1)], false),
            order("cleo", "k-4", &[(FIRST, 4)], false),
            order("cleo", "k-4", &[(FIRST, 4)], false),
            order("cleo", "k-5", &[(SkuId(2), 4)], false),
        ],
    );
    let first = run.order_at(0);
    let [third, fourth] = [2, 3].map(|position| OrderRef { position, ..first });
    run.batch(1, vec![Request::Confirm(step(first)), Request::Release(step(third))]);
    let content = Content {
        buyer: "ann".into(),
        lines: [OrderLine { sku: FIRST, units: 2 }].into_iter().collect(),
        created: Stamp(run.clock - 100),
        node: NodeId(1),
    };
    run.batch(1, vec![Request::Cancel(Transition { content: Some(content), ..step(first) })]);
    run.batch(2, vec![order("dora", "k-6", &[(FIRST, 20)], true)]);
    fourth
}

/// Turns the digest after each entry into a line of the fixture. `prefix` starts each line's name, to tell the sequences apart.
pub(crate) fn digests(prefix: &str, run: Run) -> Vec<Written> {
    (1..).zip(run.digests).map(|(index, digest)| line(&format!("{prefix}digest {index}"), digest.to_be_bytes().to_vec())).collect()
}

/// Splits the state's snapshot into its parts, without their length prefixes, and turns each into a line of the fixture.
pub(crate) fn parts(prefix: &str, state: &Inventory) -> Vec<Written> {
    let bytes = crate::world::bytes(state);
    let (mut parts, mut rest) = (Vec::new(), &bytes[6..]);
    while let Some((length, after)) = rest.split_first_chunk::<8>() {
        let (part, after) = after.split_at(usize::try_from(u64::from_le_bytes(*length)).expect("a length"));
        parts.push(line(&format!("{prefix}part {} of kind {}", parts.len(), part[0]), part.to_vec()));
        rest = after;
    }
    parts
}
