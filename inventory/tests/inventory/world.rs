//! A state with its clock and index, for tests that apply commands step by step.

use std::borrow::Cow;
use std::collections::BTreeMap;

use holdfast_inventory::catch_up::{Later, Restoring};
use holdfast_inventory::*;

pub(crate) struct World {
    pub(crate) state: Inventory,
    pub(crate) clock: u64,
    index: u64,
    pub(crate) contents: BTreeMap<OrderRef, Order>,
    /// Set by tests that send made-up order contents. A partial return may then report on an order that was never accepted, which otherwise
    /// fails the test.
    pub(crate) gets_false_contents: bool,
    /// While it is set, it takes each entry.
    pub(crate) later: Option<Later>,
}

impl World {
    /// Creates a bootstrapped cluster of nodes 1 and 2, each with an open session.
    pub(crate) fn new(params: Params) -> Self {
        let mut world =
            Self { state: Inventory::new(), clock: 1_000, index: 0, contents: BTreeMap::new(), gets_false_contents: false, later: None };
        world.entry(&Entry::Members(Cow::Owned(vec![NodeId(1), NodeId(2)])));
        world.apply(Command::Bootstrap(Bootstrap { params, secret: Secret([5; 16]) }));
        world.open(1, 1);
        world.open(2, 1);
        world
    }

    pub(crate) fn entry(&mut self, entry: &Entry<'_>) -> Applied {
        self.index += 1;
        let applied = self.state.apply(LogIndex(self.index), entry);
        if let Some(later) = &mut self.later {
            later.take(Some(entry), &applied, &self.state);
        }
        for event in &applied.events {
            match &event.kind {
                EventKind::Accepted { order, .. } => drop(self.contents.insert(order.at, order.clone())),
                EventKind::Reduced { order, left, .. } => match self.contents.get_mut(order) {
                    Some(content) => content.lines.clone_from(left),
                    None => assert!(self.gets_false_contents, "{order:?} was not accepted before"),
                },
                _ => {}
            }
        }
        applied
    }

    pub(crate) fn apply(&mut self, command: Command<'_>) -> Applied {
        let stamp = Stamp(self.clock);
        self.entry(&Entry::Command(stamp, command))
    }

    pub(crate) fn raise(&mut self, to: Level) {
        let records = [1, 2].map(|node| FirstMember { node: NodeId(node), disk: DiskId(node.into()), weight: 1, votes: true }).into();
        self.apply(Command::RaiseWithMembers { to, records });
    }

    /// Makes the state that of a new cluster of node 1, with an open session.
    pub(crate) fn restore(&mut self, catches_up: bool) {
        self.index += 1_000;
        restore(&mut self.state, LogIndex(self.index), catches_up);
        self.open(1, 1);
    }

    pub(crate) fn open(&mut self, node: u64, attempt: u64) -> Applied {
        self.apply(Command::OpenSession(OpenSession { node: NodeId(node), incarnation: Incarnation(1), attempt: Attempt(attempt) }))
    }

    pub(crate) fn create(&mut self, name: &str, stock: u64, settings: SettingsPatch) -> SkuId {
        let name = SkuName::new(name).expect("a good name");
        match self.apply(Command::CreateSku(CreateSku { name, stock, settings })).outcome {
            CommandOutcome::Sku(Ok(done)) => done.sku,
            other => panic!("not created: {other:?}"),
        }
    }

    pub(crate) fn request(&mut self, node: u64, request: Request<'_>) -> Outcome {
        let session = self.state.session_of(NodeId(node)).expect("opened");
        let batch = Batch { session: session.id, seq: Seq(session.last_seq.0 + 1), requests: vec![request] };
        match self.apply(Command::Batch(batch)).outcome {
            CommandOutcome::Batch(BatchApplied { result: BatchResult::Judged(outcomes), .. }) => outcomes.outcomes[0],
            other => panic!("not judged: {other:?}"),
        }
    }

    pub(crate) fn step(&self, order: OrderRef, with_content: bool) -> Transition<'static> {
        let content = self.contents.get(&order).filter(|_| with_content).map(|order| Content {
            buyer: Cow::Owned(order.buyer.to_string()),
            lines: order.lines.clone(),
            created: order.created,
            node: order.node,
        });
        Transition { order, content, apply_before: Stamp(u64::MAX) }
    }
}

pub(crate) fn order(buyer: &str, key: &str, lines: &[(SkuId, u32)]) -> OrderRequest<'static> {
    OrderRequest {
        caller: "shop".into(),
        key: key.to_owned().into(),
        buyer: buyer.to_owned().into(),
        lines: lines.iter().map(|&(sku, units)| OrderLine { sku, units }).collect(),
        confirm: false,
        apply_before: Stamp(u64::MAX),
    }
}

/// Restores `state` as a cluster of node 1 that begins with the entry `at`.
pub(crate) fn restore(state: &mut Inventory, at: LogIndex, catches_up: bool) {
    let founders = [FirstMember { node: NodeId(1), disk: DiskId(9), weight: 1, votes: true }];
    state.restore(&Restoring { catches_up, ..Restoring::new(at, &founders) });
}

pub(crate) fn bytes(state: &Inventory) -> Vec<u8> {
    state.snapshot().checked().collect::<Result<Vec<_>, _>>().expect("own bytes").concat()
}

/// Loads a snapshot. The check must come to the same verdict.
pub(crate) fn read(bytes: &[u8]) -> Result<Inventory, SnapshotError> {
    let (mut reader, mut check) = (SnapshotReader::new(), SnapshotCheck::default());
    let (read, checked) = (reader.push(bytes).and_then(|()| reader.finish()), check.push(bytes).and_then(|()| check.finish()));
    assert_eq!(checked.ok(), read.as_ref().ok().map(|state| (state.last_index(), state.digest(), state.level())));
    read
}

/// Writes a snapshot of `state`, and returns the state that is read back from it. Checks that this state gives an identical snapshot.
pub(crate) fn through_bytes(state: &Inventory) -> Inventory {
    let back = read(&bytes(state)).expect("own bytes");
    assert!(bytes(&back) == bytes(state), "it gives other bytes");
    back
}
