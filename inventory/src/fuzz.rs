//! Properties that must hold for any untrusted input bytes. The fuzzer in `tests/fuzz/` and the tests below check them.

#[path = "../../tests/fuzz/target.rs"]
mod target;

use std::borrow::Cow;

pub use target::Target;

use crate::{
    Addresses, AdjustStock, Admission, Attempt, AuditAction, Batch, Block, Bootstrap, Command, Content, CreateSku, DiskId, DrawSecret,
    Entry, Epoch, Erasure, FirstMember, Incarnation, Inventory, Join, Journey, Level, LineCommand, LineOrder, LineTerms, LogIndex,
    MemberCommand, Millis, MoreSettings, NodeId, OpenSession, OperatorCommand, OrderLine, OrderLines, OrderOption, OrderOptions, OrderRef,
    OrderRequest, Params, ParamsPatch, Part, PatchSku, PlaceRef, Plan, RecordChange, Request, Row, Seat, SeatPreference, Seated, Secret,
    Seq, SessionId, SetPolicy, SettingsPatch, Sku, SkuId, SkuName, SkuOption, SkuOptions, SnapshotCheck, SnapshotError, SnapshotReader,
    Stamp, Status, TOKEN_CHARS, Ticket, Transition, Version, Who, codec, seal, unseal,
};

/// One fuzz target (a check and its seed inputs) for each format that this crate reads.
pub const TARGETS: &[Target] = &[
    Target { name: "log_entry", check: log_entry, seeds: log_entries },
    Target { name: "state_snapshot", check: state_snapshot, seeds: snapshots },
    Target { name: "order_id", check: order_id, seeds: || vec![seal(&SECRET, Epoch(1), ORDER).into_bytes()] },
];

const SECRET: Secret = Secret([5; 16]);
const ORDER: OrderRef = OrderRef { index: LogIndex(5), position: 0 };

/// Checks that an entry either fails to decode, or survives a round trip and leaves the state consistent when applied.
fn log_entry(bytes: &[u8]) {
    let Ok((stamp, command)) = codec::read_entry(bytes) else { return };
    let again = codec::stamp_entry(stamp, &codec::encode(&command));
    assert!(codec::read_entry(&again).is_ok_and(|read| read == (stamp, command.clone())), "{command:?} does not read back");
    for mut state in states() {
        let next = LogIndex(state.last_index().0 + 1);
        state.apply(next, &Entry::Command(stamp, command.clone()));
        assert!(state.skus().all(Sku::is_conserved));
    }
}

/// Checks that a snapshot is either rejected, or yields a consistent state that writes the same snapshot and can apply the next entry.
fn state_snapshot(bytes: &[u8]) {
    let mut check = SnapshotCheck::default();
    let checked = check.push(bytes).and_then(|()| check.finish());
    let Ok(mut state) = read(bytes) else { return };
    checked.expect("what can be loaded passes the check");
    assert!(state.skus().all(Sku::is_conserved));
    let again: Vec<_> = state.snapshot().collect::<Vec<_>>().concat();
    let read = read(&again).expect("an own snapshot");
    assert_eq!((read.last_index(), read.digest()), (state.last_index(), state.digest()));
    assert!(read.snapshot().flatten().eq(again), "it gives other bytes");
    let next = LogIndex(state.last_index().0.saturating_add(1));
    if next > state.last_index() {
        state.apply(next, &Entry::Command(Stamp(u64::MAX), Command::Tick));
    }
}

fn read(bytes: &[u8]) -> Result<Inventory, SnapshotError> {
    let mut reader = SnapshotReader::new();
    let (first, second) = bytes.split_at(bytes.len() / 2);
    reader.push(first).and_then(|()| reader.push(second))?;
    reader.finish()
}

/// Checks that an order id has only one valid spelling: a text is either rejected, or encoding the decoded id gives the same text again.
fn order_id(text: &[u8]) {
    let Ok(text) = std::str::from_utf8(text) else { return };
    if let Some((epoch, order)) = unseal(&SECRET, text) {
        assert_eq!(seal(&SECRET, epoch, order), text);
        assert_eq!(text.len(), TOKEN_CHARS);
    }
}

pub(crate) fn snapshots() -> Vec<Vec<u8>> {
    states().map(|state| state.snapshot().flatten().collect()).collect()
}

fn states() -> impl Iterator<Item = Inventory> {
    [sold, sold_in_shops, with_members, governed, lined, aged, seated].into_iter().map(|make| make())
}

fn commands() -> [Command<'static>; 5] {
    let order = OrderRequest {
        caller: "".into(),
        key: "key".into(),
        buyer: "ann".into(),
        lines: [OrderLine { sku: SkuId(0), units: 2 }].into_iter().collect(),
        confirm: false,
        apply_before: Stamp(u64::MAX),
    };
    let create = CreateSku { name: SkuName::new("tee").expect("a name"), stock: 10, settings: SettingsPatch::default() };
    [
        Command::Bootstrap(Bootstrap { params: Params::default(), secret: SECRET }),
        Command::OpenSession(OpenSession { node: NodeId(1), incarnation: Incarnation(1), attempt: Attempt(1) }),
        Command::CreateSku(create),
        Command::Batch(Batch { session: SessionId(3), seq: Seq(1), requests: vec![Request::Order(order)] }),
        Command::AdjustStock(AdjustStock { sku: SkuId(0), delta: 5, reason: "delivery".into(), reference: None, key: "more".into() }),
    ]
}

fn log_entries() -> Vec<Vec<u8>> {
    let step = |order| Transition { order, content: None, apply_before: Stamp(u64::MAX) };
    let steps = vec![Request::Extend(step(ORDER)), Request::Confirm(step(ORDER)), Request::Return { sku: SkuId(0), units: 1 }];
    let more = [
        Command::Batch(Batch { session: SessionId(3), seq: Seq(2), requests: steps }),
        Command::Batch(Batch { session: SessionId(3), seq: Seq(2), requests: requests_of_shops() }),
        Command::RemoveSku { sku: SkuId(0), if_version: Some(Version(1)) },
        Command::Tick,
    ];
    let more = more.into_iter().chain(member_commands()).chain(acts()).chain(line_commands()).chain(upkeep()).chain(seat_commands());
    commands().into_iter().chain(more).map(|command| codec::stamp_entry(Stamp(1_000), &codec::encode(&command)).to_vec()).collect()
}

fn requests_of_shops() -> Vec<Request<'static>> {
    let lines = |units| [OrderLine { sku: SkuId(0), units }].into_iter().collect::<OrderLines>();
    let order = OrderRequest {
        caller: "".into(),
        key: "other".into(),
        buyer: "ann".into(),
        lines: lines(1),
        confirm: false,
        apply_before: Stamp(u64::MAX),
    };
    let content = Content { buyer: "ann".into(), lines: lines(2), created: Stamp(1_000), node: NodeId(1) };
    let step = Transition { order: ORDER, content: Some(content), apply_before: Stamp(u64::MAX) };
    vec![
        Request::Order(order).with(OrderOptions::of_order(Some(Millis(5)), Some("A-1"), Some("{}"))),
        Request::ReleasePart(Box::new(Part { step: step.clone(), caller: "".into(), key: "return".into(), lines: lines(1) })),
        Request::Confirm(step).with(OrderOption::Payment("pi_1".into()).into()),
    ]
}

/// The basic sample state, on which the other states for fuzzing build. It has a SKU, a session and a held order.
pub(crate) fn sold() -> Inventory {
    let mut state = Inventory::new();
    state.apply(LogIndex(1), &Entry::Members(Cow::Owned(vec![NodeId(1)])));
    for (index, command) in (2..).zip(commands()) {
        if index < 6 {
            state.apply(LogIndex(index), &Entry::Command(Stamp(1_000), command));
        }
    }
    state
}

/// A sample state for fuzzing: the result of `sold()`, raised to [`Level::L1_SHOPS`], with a part of the order returned.
fn sold_in_shops() -> Inventory {
    let mut state = sold();
    let batch = Command::Batch(Batch { session: SessionId(3), seq: Seq(2), requests: requests_of_shops() });
    for (index, command) in (6..).zip([Command::RaiseLevel { to: Level::L1_SHOPS }, Command::Tick, batch]) {
        state.apply(LogIndex(index), &Entry::Command(Stamp(1_000), command));
    }
    state
}

fn member_commands() -> [Command<'static>; 5] {
    let address = || "host:1".into();
    let addresses = Addresses { peer: address(), api: address(), admin: address() };
    let admission = Admission { node: NodeId(2), disk: DiskId(2), addresses, weight: 1, vote: true, replaces: Some(NodeId(1)) };
    [
        Command::RaiseWithMembers {
            to: Level::L2_MEMBERS,
            records: vec![FirstMember { node: NodeId(1), disk: DiskId(1), weight: 1, votes: true }],
        },
        Command::Member(MemberCommand::Set { node: NodeId(1), change: RecordChange::Drained(true) }),
        Command::Member(MemberCommand::Admit(admission)),
        Command::Member(MemberCommand::Remove { node: NodeId(2) }),
        Command::Member(MemberCommand::Arrived { node: NodeId(1) }),
    ]
}

/// A sample state for fuzzing: the result of `sold_in_shops()`, raised to [`Level::L2_MEMBERS`], with a joining member.
fn with_members() -> Inventory {
    let mut state = sold_in_shops();
    for command in member_commands().into_iter().take(3) {
        state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(Stamp(1_000), command));
    }
    state
}

fn acts() -> [Command<'static>; 6] {
    let set = SetPolicy { if_version: 0, bytes: b"{}".to_vec(), action: AuditAction::new("key create", "shop.1", "role=shop") };
    let settings = SettingsPatch { title: Some(Some("Tee".into())), opens_at: Some(Some(Stamp(5))), ..SettingsPatch::default() };
    let patch = PatchSku { sku: SkuId(0), if_version: Version(1), settings };
    let adjust = AdjustStock { sku: SkuId(0), delta: -1, reason: "broken".into(), reference: None, key: "less".into() };
    let by = |command: Command<'static>| command.by(Some(Who::anyone()));
    [
        set.by(Who::new("anna.1")),
        by(Command::patch_sku(patch, MoreSettings { max_hold_ttl: Some(None) })),
        by(Command::AdjustStock(adjust)),
        by(Command::SetSale { sku: SkuId(0), open: false }),
        by(Command::RemoveSku { sku: SkuId(9), if_version: None }),
        by(Command::Member(MemberCommand::Remove { node: NodeId(2) })),
    ]
}

/// A sample state for fuzzing: the result of `with_members()`, raised to [`Level::L3_ACCESS`], with an access policy.
fn governed() -> Inventory {
    let mut state = with_members();
    for command in [Command::RaiseLevel { to: Level::L3_ACCESS }].into_iter().chain(acts()) {
        state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(Stamp(1_000), command));
    }
    state
}

fn line_commands() -> [Command<'static>; 6] {
    let (sku, apply_before) = (SkuId(0), Stamp(u64::MAX));
    let order = LineOrder::Draw { at: Stamp(1_003), beacon: Some("lottery".into()) };
    let terms = LineTerms { order, offer_ttl: Some(Millis(50)), per_second: Some(100), max_quantity: 16, max_places: 9 };
    let join = |buyer: &'static str, quantity| Request::Join(Join { sku, buyer: buyer.into(), quantity, confirm: false, apply_before });
    let leave = Request::Leave { place: PlaceRef { sku, ticket: Ticket(1) }, apply_before };
    let batch = |seq, requests| Command::Batch(Batch { session: SessionId(3), seq: Seq(seq), requests });
    let next = sold().session(SessionId(3)).expect("opened").last_seq.0 + 1;
    [
        Command::RaiseWithMembers {
            to: Level::L4_LINES,
            records: vec![FirstMember { node: NodeId(1), disk: DiskId(1), weight: 1, votes: true }],
        },
        Command::Line(LineCommand::Set { sku, terms, secret: DrawSecret([8; 32]) }),
        batch(next, vec![join("bob", 1), join("cleo", 16), join("dora", 2)]),
        Command::Line(LineCommand::Draw { sku, number: "7".into() }),
        batch(next + 1, vec![join("eve", 1), leave]),
        Command::Line(LineCommand::End { sku }),
    ]
}

/// A sample state for fuzzing, at [`Level::L4_LINES`], with a waiting line whose draw has taken place.
fn lined() -> Inventory {
    let mut state = sold();
    for (stamp, command) in (1_000..1_004).zip(line_commands()) {
        state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(Stamp(stamp), command));
    }
    assert!(state.board(SkuId(0)).is_some_and(|board| board.served > 0));
    state
}

/// Sample maintenance commands and cancels of an old order, as seeds for the fuzzer. They expect a state whose first order is confirmed and
/// forgotten, which `aged()` sets up.
fn upkeep() -> [Command<'static>; 6] {
    let (sku, by) = (SkuId(0), |command| Command::Operate(Box::new(command)).by(Some(Who::anyone())));
    let lines = |units| [OrderLine { sku, units }].into_iter().collect::<OrderLines>();
    let content = Content { buyer: "ann".into(), lines: lines(2), created: Stamp(1_000), node: NodeId(1) };
    let step = Transition { order: ORDER, content: Some(content), apply_before: Stamp(u64::MAX) };
    let part = Request::CancelPart(Box::new(Part { step: step.clone(), caller: "".into(), key: "late".into(), lines: lines(1) }));
    let at_any_age = |seq, request: Request<'static>, read_at| {
        let requests = vec![request.with(OrderOption::Forgotten { read_at: LogIndex(read_at), status: Status::Confirmed }.into())];
        Command::Batch(Batch { session: SessionId(3), seq: Seq(seq), requests })
    };
    [
        by(OperatorCommand::SetParams(ParamsPatch { max_skus: Some(7), cancel_window: Some(Millis(1)), ..ParamsPatch::default() })),
        at_any_age(3, part, 9),
        by(OperatorCommand::Erase(Erasure { orders: vec![ORDER], places: vec![PlaceRef { sku, ticket: Ticket(0) }] })),
        by(OperatorCommand::RetireSku { sku, if_version: None }),
        by(OperatorCommand::NoteBackup { index: LogIndex(9) }),
        at_any_age(4, Request::Cancel(step), 14),
    ]
}

/// A sample state for fuzzing, at [`Level::L9_YEARS`], with an erased order of a retired SKU.
fn aged() -> Inventory {
    let mut state = sold();
    let confirm = Request::Confirm(Transition { order: ORDER, content: None, apply_before: Stamp(u64::MAX) });
    let records = vec![FirstMember { node: NodeId(1), disk: DiskId(1), weight: 1, votes: true }];
    let early = [
        Command::Batch(Batch { session: SessionId(3), seq: Seq(2), requests: vec![confirm] }),
        Command::RaiseWithMembers { to: Level::L9_YEARS, records },
        Command::SetSale { sku: SkuId(0), open: false },
    ];
    let late = [Command::Tick].into_iter().chain(upkeep().into_iter().take(5));
    for (stamp, command) in early.map(|command| (1_000, command)).into_iter().chain(late.map(|command| (1 << 32, command))) {
        state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(Stamp(stamp), command));
    }
    assert!(state.erased().contains(ORDER) && state.retired_skus().any(|sku| sku.confirmed == 1));
    state
}

/// Sample commands that create a train, and block, hold and release its seats, as seeds for the fuzzer. They expect the state that [`sold`]
/// returns.
fn seat_commands() -> [Command<'static>; 6] {
    let row = Row { name: "A".into(), seats: ["1", "2", "3", "4"].map(Into::into).into(), at: Vec::new() };
    let (plan, sku, journey) = (Plan::new([row]).expect("a plan"), SkuId(1), Journey { from: 0, to: 1 });
    let create = CreateSku { name: SkuName::new("train").expect("a name"), stock: 0, settings: SettingsPatch::default() };
    let options: SkuOptions = [SkuOption::Plan(plan.id()), SkuOption::Stops(["a", "b", "c"].map(Into::into).into())].into_iter().collect();
    let block = Block { sku, seats: vec![Seat(3)], blocked: true, reason: "guard".into(), reference: None, key: "block".into() };
    let (lines, apply_before) = (|units| OrderLines::from([OrderLine { sku, units }]), Stamp(u64::MAX));
    let preference = |seats: &[Seat]| {
        OrderOption::SeatPreferences(vec![SeatPreference { sku, journey: Some(journey), seats: seats.into(), apart: false }])
    };
    let order = OrderRequest { caller: "".into(), key: "seats".into(), buyer: "ann".into(), lines: lines(3), confirm: false, apply_before };
    let content = Content { buyer: "ann".into(), lines: lines(3), created: Stamp(1_000), node: NodeId(1) };
    let step = Transition { order: OrderRef { index: LogIndex(10), position: 0 }, content: Some(content), apply_before };
    let part = Request::ReleasePart(Box::new(Part { step, caller: "".into(), key: "one".into(), lines: lines(1) }));
    let seats = OrderOption::Seats([Seated { sku, map: sku, journey, seats: (0..3).map(Seat).collect() }].into());
    let batch = |seq, request| Command::Batch(Batch { session: SessionId(3), seq: Seq(seq), requests: vec![request] });
    [
        Command::RaiseWithMembers {
            to: Level::L10_SEATS,
            records: vec![FirstMember { node: NodeId(1), disk: DiskId(1), weight: 1, votes: true }],
        },
        plan.command(),
        Command::create_sku(create, options),
        Command::Operate(Box::new(OperatorCommand::Block(block))),
        batch(2, Request::Order(order).with(preference(&[]).into())),
        batch(3, part.with([preference(&[Seat(1)]), seats].into_iter().collect())),
    ]
}

/// A sample state for fuzzing, at [`Level::L10_SEATS`], with a train that has held and blocked seats.
fn seated() -> Inventory {
    let mut state = sold();
    for command in seat_commands().into_iter().take(5) {
        state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(Stamp(1_000), command));
    }
    assert!(state.seat_map(SkuId(1), Journey { from: 0, to: 1 }).is_some_and(|map| (map.held[0], map.blocked[0]) == (7, 8)));
    state
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_of_another_version_is_refused() {
        let mut bytes = snapshots().swap_remove(0);
        bytes[4] = 2;
        assert_eq!(read(&bytes).err().expect("it is refused").to_string(), "snapshot format version 2 is not known to this build");
    }

    #[test]
    fn any_bytes_are_read_or_refused() {
        target::hold(TARGETS);
    }
}
