//! Measures the processor time to serve a place in the line of a sale with 10 and with 256 goods. Single-threaded; needs Linux. Exits with 1
//! if the larger sale takes more than three times as long. Run it with `--release`.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)] // An example may look at a clock and read a file; the core may not.

#[expect(dead_code, reason = "the other examples use the rest")]
mod measure;

use std::process::ExitCode;
use std::time::Duration;

use holdfast_inventory::{
    Attempt, Batch, Bootstrap, Command, CreateSku, DiskId, DrawSecret, Entry, FirstMember, Incarnation, Inventory, Join, Level,
    LineCommand, LineOrder, LineTerms, LogIndex, MAX_PLACES, MAX_SALE_SKUS, NodeId, OpenSession, OrderOption, Params, Request, Secret, Seq,
    SettingsPatch, SkuId, SkuName, SkuOption, Stamp,
};
use measure::processor_time;

const SALE: SkuId = SkuId(0);
const NODE: NodeId = NodeId(1);
const OPENING: Stamp = Stamp(1_000);
const BUYERS: u32 = 100_000;
const UNITS: u64 = 128_000;

fn main() -> ExitCode {
    println!("{:<28}{:>12}{:>12}{:>8}", "time to serve a place", "10 goods", "256 goods", "ratio");
    let ratios = [("the best that is left", true), ("four named goods", false)].map(|(title, wants_best)| {
        let [few, many] = [10, u32::from(MAX_SALE_SKUS)].map(|goods| per_place(goods, wants_best));
        let ratio = many.div_duration_f64(few);
        println!("{title:<28}{few:>12.1?}{many:>12.1?}{ratio:>8.2}");
        ratio
    });
    if ratios.iter().all(|ratio| *ratio <= 3.0) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Fills a queue before the opening, and times the entries that sell out. A queue, because a draw's hashes would hide the difference.
fn per_place(goods: u32, wants_best: bool) -> Duration {
    let mut state = found(goods);
    for first in (0..BUYERS).step_by(1_000) {
        let join = |buyer: u32| {
            let chance = buyer.wrapping_mul(0x9e37_79b9) >> 8;
            let choices =
                if wants_best { [SALE].into_iter().collect() } else { (0..4).map(|next| SkuId(1 + (chance + next) % goods)).collect() };
            let join = Join { sku: SALE, buyer: buyer.to_string().into(), quantity: 1 + buyer % 4, confirm: false, apply_before: OPENING };
            Request::Join(join).with(OrderOption::Choices(choices).into())
        };
        let session = state.session_of(NODE).expect("opened");
        let batch = Batch { session: session.id, seq: Seq(session.last_seq.0 + 1), requests: (first..first + 1_000).map(join).collect() };
        apply(&mut state, Stamp(0), Command::Batch(batch));
    }
    let began = processor_time();
    while state.next_deadline().is_some_and(|due| due <= OPENING) {
        apply(&mut state, OPENING, Command::Tick);
    }
    processor_time().saturating_sub(began) / state.board(SALE).expect("a line").served
}

fn found(goods: u32) -> Inventory {
    let mut state = Inventory::new();
    state.apply(LogIndex(1), &Entry::Members(vec![NODE].into()));
    let create = |number: u32, stock, opens_at| {
        let settings = SettingsPatch { opens_at: Some(opens_at), ..SettingsPatch::default() };
        CreateSku { name: SkuName::new(&format!("sku-{number}")).expect("a name"), stock, settings }
    };
    let terms = LineTerms { order: LineOrder::Arrival, offer_ttl: None, per_second: None, max_quantity: 4, max_places: MAX_PLACES };
    let first = [
        Command::Bootstrap(Bootstrap { params: Params::default(), secret: Secret([5; 16]) }),
        Command::RaiseWithMembers { to: Level::NEWEST, records: vec![FirstMember { node: NODE, disk: DiskId(1), weight: 1, votes: true }] },
        Command::OpenSession(OpenSession { node: NODE, incarnation: Incarnation(1), attempt: Attempt(1) }),
        Command::create_sku(create(0, UNITS, Some(OPENING)), SkuOption::IsSale),
        Command::Line(LineCommand::Set { sku: SALE, terms, secret: DrawSecret([8; 32]) }),
    ];
    let sizes =
        (1..=goods).map(|number| Command::create_sku(create(number, UNITS / u64::from(goods), None), SkuOption::InSale(Some(SALE))));
    for command in first.into_iter().chain(sizes) {
        apply(&mut state, Stamp(0), command);
    }
    state
}

fn apply(state: &mut Inventory, stamp: Stamp, command: Command<'_>) {
    state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(stamp, command));
}
