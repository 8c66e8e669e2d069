//! Measures a long waiting line: the memory per place, and the longest `apply` while buyers join, the draw is made, a snapshot is held and
//! offers expire. Single-threaded; needs Linux. Exits with 1 if a place takes more than 60 bytes, or an entry more than 20 ms of processor
//! time.
//!
//! Run it with `--release`. The arguments are the number of places, the length of a buyer's name, and the number of goods if the line
//! belongs to a sale (default: 10000000 21 0). In a sale, each place asks for up to 16 units and lists four goods as its choices, and only
//! the last place wants the last goods.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)] // An example may look at a clock and read a file; the core may not.

mod measure;

use std::process::ExitCode;

use holdfast_inventory::{
    Attempt, Batch, Bootstrap, Choices, Command, CreateSku, DiskId, DrawSecret, Entry, FirstMember, Incarnation, Inventory, Join, Level,
    LineCommand, LineOrder, LineTerms, LogIndex, MAX_PLACE_UNITS, MAX_PLACES, Millis, NodeId, OpenSession, OrderOption, Params, Request,
    Secret, Seq, SettingsPatch, SkuId, SkuName, SkuOption, SkuOptions, SnapshotReader, Stamp,
};
use measure::{LONGEST, Times, number_after, processor_time};

const MOST_BYTES: u64 = 60;

const SKU: SkuId = SkuId(0);
const NODE: NodeId = NodeId(1);
const UNITS: u64 = 10_000;
const DRAW_AT: Stamp = Stamp(1_000_000);
const OFFER: Millis = Millis(60_000);
const TICK: Millis = Millis(20);

#[derive(Default)]
struct Sale {
    state: Inventory,
    clock: Stamp,
    joined: u64,
    goods: u32,
    times: Times,
}

fn main() -> ExitCode {
    let argument = |at, default| std::env::args().nth(at).map_or(default, |text| text.parse().expect("a number"));
    let (places, name_bytes): (usize, usize) = (argument(1, 10_000_000), argument(2, 21));
    let mut sale = Sale::found(argument(3, 0).try_into().expect("at most 64 goods"));
    let before = resident_bytes();
    Times::print_head();
    sale.join(places, name_bytes);
    let bytes = (resident_bytes() - before).div_ceil(sale.joined);
    sale.times.report("joins, full batches");

    let (snapshot, written_places) = (sale.state.snapshot(), sale.joined);
    sale.join(places / 100, name_bytes);
    sale.times.report("the same during a snapshot");
    sale.clock = DRAW_AT;
    for phase in ["draw and first offers", "all expire and pass on"] {
        while sale.state.next_deadline().is_some_and(|due| due <= sale.clock) {
            sale.apply(Command::Tick);
            sale.clock = sale.clock + TICK;
        }
        sale.times.report(phase);
        sale.clock = sale.clock + OFFER + Millis(1_000);
    }
    let board = sale.state.board(SKU).expect("a line");
    assert!(if sale.goods == 0 { u64::from(board.served) == sale.joined.min(2 * UNITS) } else { board.aside > board.served }, "{board:?}");

    let (began, mut reader, mut written) = (processor_time(), SnapshotReader::new(), 0);
    for chunk in snapshot {
        written += chunk.len() as u64;
        reader.push(&chunk).expect("its own part");
    }
    assert_eq!(reader.finish().expect("its own snapshot").gauges().places, written_places);
    let copied = processor_time().saturating_sub(began);
    sale.apply(Command::Line(LineCommand::End { sku: SKU }));
    // The entries after the end of a line free its memory, so time those too.
    (0..200).for_each(|_| sale.apply(Command::Tick));
    sale.times.report("the line ends");

    println!("{places} places, names of {name_bytes} bytes: {bytes} bytes a place, longest apply {:.1?}", sale.times.longest);
    println!("snapshot: {} bytes a place, written and read in {copied:.1?}", written / written_places);
    ExitCode::from(u8::from(bytes > MOST_BYTES || sale.times.longest > LONGEST))
}

impl Sale {
    fn found(goods: u32) -> Self {
        let mut sale = Self { goods, ..Self::default() };
        sale.state.apply(LogIndex(1), &Entry::Members(vec![NODE].into()));
        sale.apply(Command::Bootstrap(Bootstrap { params: Params::default(), secret: Secret([5; 16]) }));
        sale.apply(Command::RaiseWithMembers {
            to: Level::NEWEST,
            records: vec![FirstMember { node: NODE, disk: DiskId(1), weight: 1, votes: true }],
        });
        sale.apply(Command::OpenSession(OpenSession { node: NODE, incarnation: Incarnation(1), attempt: Attempt(1) }));
        let create = |number: u32, stock| CreateSku {
            name: SkuName::new(&format!("tee-{number}")).expect("a name"),
            stock,
            settings: SettingsPatch::default(),
        };
        sale.apply(Command::create_sku(create(0, UNITS), (goods > 0).then_some(SkuOption::IsSale).into_iter().collect::<SkuOptions>()));
        (1..=goods)
            .for_each(|number| sale.apply(Command::create_sku(create(number, UNITS / u64::from(goods)), SkuOption::InSale(Some(SKU)))));
        let max_quantity = if goods == 0 { 1 } else { MAX_PLACE_UNITS };
        let order = LineOrder::Draw { at: DRAW_AT, beacon: None };
        let terms = LineTerms { order, offer_ttl: Some(OFFER), per_second: None, max_quantity, max_places: MAX_PLACES };
        sale.apply(Command::Line(LineCommand::Set { sku: SKU, terms, secret: DrawSecret([8; 32]) }));
        sale.times.took.clear();
        sale
    }

    fn join(&mut self, buyers: usize, name_bytes: usize) {
        let name = |number: u64| format!("{number:0name_bytes$}").into();
        let (all, goods) = (self.joined + buyers as u64, self.goods);
        let join = |number: u64| {
            let join = Join { sku: SKU, buyer: name(number), quantity: 1, confirm: false, apply_before: DRAW_AT };
            let chance = u32::try_from(number.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 40).expect("24 bits");
            let choices: Choices = match goods {
                0 => return Request::Join(join),
                _ if number + 1 == all => [SkuId(goods)].into_iter().collect(),
                _ => (0..4.min(goods - 1)).map(|next| SkuId(1 + (chance + next) % (goods - 1))).collect(),
            };
            Request::Join(Join { quantity: 1 + (chance >> 12) % MAX_PLACE_UNITS, ..join }).with(OrderOption::Choices(choices).into())
        };
        while self.joined < all {
            let next = all.min(self.joined + u64::from(self.state.params().max_batch_requests));
            let session = self.state.session_of(NODE).expect("opened");
            let batch = Batch { session: session.id, seq: Seq(session.last_seq.0 + 1), requests: (self.joined..next).map(join).collect() };
            self.apply(Command::Batch(batch));
            self.joined = next;
        }
    }

    fn apply(&mut self, command: Command<'_>) {
        self.times.apply(&mut self.state, &Entry::Command(self.clock, command));
    }
}

fn resident_bytes() -> u64 {
    number_after("/proc/self/status", "VmRSS:") * 1_024
}
