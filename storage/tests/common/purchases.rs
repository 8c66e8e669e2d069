//! The log entries of purchases as shops make them: a hold with a reference and metadata, and later a confirm with a payment.

use std::borrow::Cow;

use bytes::Bytes;
use holdfast_inventory::{
    Attempt, Batch, Bootstrap, Command, Content, CreateSku, DiskId, Entry, EventKind, FirstMember, Incarnation, Inventory, Level, LogIndex,
    NodeId, OpenSession, Order, OrderLine, OrderOption, OrderOptions, OrderRequest, Params, Request, Secret, Seq, SessionId, SettingsPatch,
    SkuId, SkuName, Stamp, Transition, codec,
};

/// Requests in one log entry. A node builds batches of this size when some hundred buyers order at once.
const BATCH: usize = 256;
const STAMP: u64 = 1_764_000_000_000;

/// Encoded log entries of purchases, and the state to apply them to.
pub struct Purchases {
    /// The state before the first entry. It already has the holds that wait for their payments.
    pub state: Inventory,
    /// The encoded entries. Each has as many new holds as confirms, and each confirm is for a randomly chosen open hold.
    pub entries: Vec<Bytes>,
}

impl Purchases {
    /// Builds the entries of `count` purchases, during which `open` other holds wait for their payments.
    pub fn new(count: usize, open: usize) -> Self {
        let (mut shop, mut state) = (Shop::default(), Inventory::new());
        state.apply(LogIndex(1), &Entry::Members(Cow::Owned(vec![NodeId(1)])));
        let name = SkuName::new("tee").expect("a plain name");
        let records = [FirstMember { node: NodeId(1), disk: DiskId(1), weight: 1, votes: true }].into();
        for command in [
            Command::Bootstrap(Bootstrap { params: Params::default(), secret: Secret([3; 16]) }),
            Command::RaiseWithMembers { to: Level::NEWEST, records },
            Command::CreateSku(CreateSku { name, stock: 1_000_000_000, settings: SettingsPatch::default() }),
            Command::OpenSession(OpenSession { node: NodeId(1), incarnation: Incarnation(1), attempt: Attempt(1) }),
        ] {
            state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(Stamp(STAMP), command));
        }
        shop.session = state.last_index().0;
        while shop.open.len() < open.max(BATCH / 2) {
            let requests = (0..BATCH / 2).map(|_| shop.hold()).collect();
            shop.commit(&mut state, requests);
        }
        let mut after = state.clone();
        let entries = (0..count.div_ceil(BATCH / 2)).map(|_| {
            let requests = (0..BATCH / 2).flat_map(|_| [shop.hold(), shop.confirm()]).collect();
            shop.commit(&mut after, requests)
        });
        Self { entries: entries.collect(), state }
    }
}

#[derive(Default)]
struct Shop {
    session: u64,
    seq: u64,
    random: u64,
    open: Vec<Order>,
}

impl Shop {
    fn hold(&mut self) -> Request<'static> {
        let (key, buyer) = (self.uuid(), self.uuid());
        let options = OrderOptions::of_order(None, Some(&format!("WEB-{}", &key[..13])), Some(r#"{"channel":"web","price":12900}"#));
        let lines = [OrderLine { sku: SkuId(0), units: 1 }].into_iter().collect();
        let order =
            OrderRequest { caller: "".into(), key: key.into(), buyer: buyer.into(), lines, confirm: false, apply_before: Stamp(2 * STAMP) };
        Request::Order(order).with(options)
    }

    fn confirm(&mut self) -> Request<'static> {
        let pick = usize::try_from(self.number() % self.open.len() as u64).expect("below a length");
        let Order { at, buyer, lines, created, node, .. } = self.open.swap_remove(pick);
        let content = Some(Content { buyer: buyer.to_string().into(), lines, created, node });
        let payment = OrderOption::Payment(format!("pi_{}", self.uuid()).into());
        Request::Confirm(Transition { order: at, content, apply_before: Stamp(2 * STAMP) }).with(payment.into())
    }

    fn commit(&mut self, state: &mut Inventory, requests: Vec<Request<'static>>) -> Bytes {
        self.seq += 1;
        let (count, stamp) = (requests.len(), Stamp(STAMP + self.seq));
        let command = Command::Batch(Batch { session: SessionId(self.session), seq: Seq(self.seq), requests });
        let entry = codec::stamp_entry(stamp, &codec::encode(&command));
        let events = state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(stamp, command)).events;
        assert_eq!(events.len(), 2 * count, "each request has its event and its annotation");
        self.open.extend(
            events.into_iter().filter_map(|event| if let EventKind::Accepted { order, .. } = event.kind { Some(order) } else { None }),
        );
        entry
    }

    fn uuid(&mut self) -> String {
        format!("{:016x}-4000{:015x}", self.number(), self.number() >> 4)
    }

    fn number(&mut self) -> u64 {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        self.random.rotate_left(32)
    }
}
