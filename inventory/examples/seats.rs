//! Measures seats: the longest `apply` while a stadium and a hundred trains sell out, and with the worst batches that a Desk would send:
//! of orders, of parties that sit apart, and of replacements.
//!
//! Single-threaded; needs Linux. Exits with 1 above 20 ms of processor time for an entry, or with more than 10 single seats left at the
//! first refused pair. The program `seats` of `tests/bench` judges how full the trains get.
//!
//! Run it with `--release`.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)] // An example may look at a clock and read a file; the core may not.

mod measure;

use std::process::ExitCode;

use holdfast_inventory::{
    APART_SEATS, Attempt, Author, Batch, BatchApplied, BatchResult, Block, Bootstrap, Command, CommandOutcome, CreateSku, DiskId, Entry,
    Event, EventKind, FirstMember, Former, Incarnation, Inventory, Journey, Level, LogIndex, MAX_BLOCK_SEATS, MAX_CHANGES, MAX_PARTY,
    MAX_PLAN_SEATS, MAX_SCAN_WORDS, Millis, NodeId, OpenSession, OperatorCommand, OrderLine, OrderOption, OrderOptions, OrderRequest,
    Outcome, Params, Plan, Request, Row, Seat, SeatList, SeatPreference, Secret, Seq, SettingsPatch, SkuId, SkuName, SkuOption, SkuOptions,
    Stamp, Who, seats_behind,
};
use measure::{LONGEST, Times};

const MOST_SINGLES: u64 = 10;

/// How many times each worst-case batch of replacements, or of parties that sit apart, is timed.
const ROUNDS: usize = 9;

const NODE: NodeId = NodeId(1);
const TRAINS: u32 = 100;
const TRAIN_SEATS: u32 = 1_200;
const LEGS: u8 = 19;
/// The popular stops. A random journey's start or end is picked from these half of the time.
const BUSY_STOPS: [u8; 4] = [0, 6, 13, LEGS];
/// The sizes from which a random party's size is picked. A size that is listed several times is that much more likely.
const PARTIES: [u32; 10] = [1, 2, 2, 2, 2, 3, 4, 4, 5, 6];

#[derive(Default)]
struct Venue {
    state: Inventory,
    clock: Stamp,
    times: Times,
    buyers: u64,
    draws: u64,
    /// The events of the last applied entry.
    events: Vec<Event>,
}

fn main() -> ExitCode {
    let mut venue = Venue::found();
    Times::print_head();
    let singles = venue.sell_out_a_stadium();
    let sold = venue.sell_out_trains();
    venue.send_the_worst_batches();
    venue.seat_the_most_parties_apart();
    venue.move_to_house_seats();
    println!(
        "{singles} seats left at the first refused pair; {sold:.2} % of the legs of seats sold; longest apply {:.1?}",
        venue.times.longest
    );
    ExitCode::from(u8::from(venue.times.longest > LONGEST || singles > MOST_SINGLES))
}

impl Venue {
    fn found() -> Self {
        let mut venue = Self::default();
        venue.state.apply(LogIndex(1), &Entry::Members(vec![NODE].into()));
        venue.apply(Command::Bootstrap(Bootstrap { params: Params::default(), secret: Secret([5; 16]) }));
        let records = vec![FirstMember { node: NODE, disk: DiskId(1), weight: 1, votes: true }];
        venue.apply(Command::RaiseWithMembers { to: Level::NEWEST, records });
        venue.apply(Command::OpenSession(OpenSession { node: NODE, incarnation: Incarnation(1), attempt: Attempt(1) }));
        venue.times.took.clear();
        venue
    }

    /// Sells out a stadium to random parties. Returns how many seats were still free when a party of two was first refused.
    fn sell_out_a_stadium(&mut self) -> u64 {
        let plan = self.add_plan(2_000, 30);
        self.times.report("a plan of 60,000 seats");
        let stadium = self.create(&plan, 0);
        let (mut left, mut singles) = (u64::from(plan.seat_count()), None);
        while left > 0 {
            let parties: Vec<u32> = (0..MAX_SCAN_WORDS / plan.word_count()).map(|_| PARTIES[self.draw(PARTIES.len())]).collect();
            let requests = parties.iter().map(|units| self.order(stadium, *units, None)).collect();
            for (units, is_accepted) in parties.into_iter().zip(self.batch(requests)) {
                left -= if is_accepted { u64::from(units) } else { 0 };
                singles = singles.or((units == 2 && !is_accepted).then_some(left));
            }
        }
        self.times.report("a stadium sells out");
        self.expire_all("all its holds expire");
        singles.unwrap_or(0)
    }

    /// Sends random orders for three times the capacity of the trains. Returns the percentage of the capacity that was sold, where the
    /// capacity is seats times legs.
    fn sell_out_trains(&mut self) -> f64 {
        let plan = self.add_plan(TRAIN_SEATS / 5, 5);
        let trains: Vec<SkuId> = (0..TRAINS).map(|_| self.create(&plan, LEGS)).collect();
        let (all, mut asked, mut sold) = (u64::from(TRAINS * TRAIN_SEATS) * u64::from(LEGS), 0, 0);
        while asked < 3 * all {
            let (mut requests, mut legs) = (Vec::new(), Vec::new());
            for _ in 0..MAX_SCAN_WORDS / (plan.word_count() * usize::from(LEGS)) {
                let (train, units, journey) = (trains[self.draw(trains.len())], [1, 1, 1, 2, 2, 3][self.draw(6)], self.journey());
                requests.push(self.order(train, units, Some(journey)));
                legs.push(u64::from(units) * journey.legs().len() as u64);
            }
            asked += legs.iter().sum::<u64>();
            sold += legs.iter().zip(self.batch(requests)).filter(|(_, is_accepted)| *is_accepted).map(|(legs, _)| legs).sum::<u64>();
        }
        self.times.report("100 trains sell out");
        self.expire_all("all their holds expire");
        100.0 * sold as f64 / all as f64
    }

    /// Times the slowest seat searches. Every fourth seat of the largest maps is blocked, so at most three free seats are side by side. The
    /// search for a pair then compares all those groups, and a larger party is refused only after a scan of the whole map.
    fn send_the_worst_batches(&mut self) {
        let plan = self.add_plan((MAX_PLAN_SEATS / 33).try_into().expect("few"), 33);
        for (legs, place) in [(0, "a hall"), (2, "a train")] {
            let sku = self.create(&plan, legs);
            let every_fourth: Vec<Seat> = (0..plan.seat_count()).filter(|seat| seat % 33 % 4 == 3).map(Seat).collect();
            self.block(sku, &every_fourth);
            let (words, journey) = (plan.word_count() * usize::from(legs.max(1)), (legs > 0).then_some(Journey { from: 0, to: 1 }));
            for units in [2, 4, 16].repeat(5) {
                let requests = (0..MAX_SCAN_WORDS / words).map(|_| self.order(sku, units, journey)).collect();
                self.batch(requests);
            }
            self.times.report(&format!("worst batches, {place}"));
            for (units, apart, kind) in [(2, false, "pairs"), (MAX_PARTY, true, "apart")] {
                let preference = [SeatPreference { sku, journey, seats: SeatList::new(), apart }];
                let most = MAX_SCAN_WORDS / (words + APART_SEATS * usize::from(apart));
                let mut sold = self.sell(vec![(preference.to_vec(), OrderOptions::NONE); most], units);
                self.times.report(&format!("orders {kind}, {place}"));
                for _ in 0..ROUNDS {
                    sold = self.sell(sold.into_iter().take(MAX_CHANGES).map(|old| (preference.to_vec(), old)).collect(), units);
                }
                self.times.report(&format!("changes {kind}, {place}"));
            }
        }
    }

    /// Times the worst batch of parties that accept seats apart. A small hall lets the most such parties into one entry, and each of them
    /// still compares the maximum number of free seats.
    fn seat_the_most_parties_apart(&mut self) {
        let plan = self.add_plan((2 * APART_SEATS).try_into().expect("few"), 1);
        let halls: Vec<SkuId> = (0..ROUNDS).map(|_| self.create(&plan, 0)).collect();
        self.times.report("small halls");
        for sku in halls {
            let preference = SeatPreference { sku, journey: None, seats: SeatList::new(), apart: true };
            self.sell(vec![(vec![preference], OrderOptions::NONE); MAX_SCAN_WORDS / (plan.word_count() + APART_SEATS)], 2);
        }
        self.times.report("orders apart, small hall");
    }

    /// Times the replacements that write the most events: each takes house seats in as many halls as an order may have lines, and blocks
    /// its old seats. The halls are as large as the limit on one entry's seat searches allows.
    fn move_to_house_seats(&mut self) {
        let lines = usize::from(self.state.params().max_lines);
        let plan = self.add_plan((MAX_SCAN_WORDS / MAX_CHANGES / lines).try_into().expect("few"), 64);
        let halls: Vec<SkuId> = (0..lines).map(|_| self.create(&plan, 0)).collect();
        let seats: Vec<Seat> = (0..).map(Seat).take(2 * MAX_CHANGES * MAX_PARTY as usize).collect();
        let halves = <[&[Seat]; 2]>::from(seats.split_at(seats.len() / 2));
        let preferences = |half: usize| {
            let party = |seats: &[Seat]| {
                halls.iter().map(|&sku| SeatPreference { sku, journey: None, seats: seats.into(), apart: false }).collect()
            };
            halves[half].chunks(MAX_PARTY as usize).map(party).collect::<Vec<Vec<SeatPreference>>>()
        };
        for hall in &halls {
            self.block(*hall, halves[1]);
        }
        let mut sold = self.sell(preferences(0).into_iter().map(|preferences| (preferences, OrderOptions::NONE)).collect(), MAX_PARTY);
        self.times.report("orders in 16 halls");
        for round in 1..=ROUNDS {
            for old in &mut sold {
                old.extend([OrderOption::House, OrderOption::WriteOff, OrderOption::By(Author::Operator(Who::anyone()))]);
            }
            sold = self.sell(preferences(round % 2).into_iter().zip(sold).collect(), MAX_PARTY);
        }
        self.times.report("changes in 16 halls");
    }

    /// Sells all these orders in one entry. Each has one order line of `units` for each of its seat preferences. Returns, for each order,
    /// the options that a later order needs to replace it.
    fn sell(&mut self, orders: Vec<(Vec<SeatPreference>, OrderOptions)>, units: u32) -> Vec<OrderOptions> {
        let request = |(preferences, mut options): (Vec<SeatPreference>, OrderOptions)| {
            self.buyers += 1;
            let (buyer, lines) =
                (self.buyers.to_string().into(), preferences.iter().map(|preference| OrderLine { sku: preference.sku, units }).collect());
            options.set_seat_preferences(preferences);
            Request::Order(OrderRequest { caller: "".into(), key: "k".into(), buyer, lines, confirm: true, apply_before: Stamp(u64::MAX) })
                .with(options)
        };
        let requests = orders.into_iter().map(request).collect();
        assert!(self.batch(requests).iter().all(|is_accepted| *is_accepted), "a refused order would not show the cost");
        let replacing = |(at, event): (usize, &Event)| {
            let EventKind::Accepted { order, .. } = &event.kind else { return None };
            Some([OrderOption::Replaces(order.at), Former::option(order, seats_behind(&self.events, at)?, None)].into_iter().collect())
        };
        self.events.iter().enumerate().filter_map(replacing).collect()
    }

    fn block(&mut self, sku: SkuId, seats: &[Seat]) {
        for seats in seats.chunks(MAX_BLOCK_SEATS) {
            let key = self.state.last_index().to_string().into();
            let block = Block { sku, seats: seats.to_vec(), blocked: true, reason: "gaps".into(), reference: None, key };
            self.apply(Command::Operate(Box::new(OperatorCommand::Block(block))));
        }
    }

    fn add_plan(&mut self, rows: u32, length: u32) -> Plan {
        let row = |row: u32| Row {
            name: format!("Block {} row {}", row / 40, row % 40).into(),
            seats: (1..=length).map(|seat| seat.to_string().into()).collect(),
            at: (0..length).map(|seat| [seat * 30, row * 30].map(u32::cast_signed)).collect(),
        };
        let plan = Plan::new((0..rows).map(row).collect::<Vec<_>>()).expect("a plan");
        self.apply(plan.command().by(Some(Who::anyone())));
        plan
    }

    /// Creates a SKU with this seat plan: a train with `legs` legs, or a hall if `legs` is zero.
    fn create(&mut self, plan: &Plan, legs: u8) -> SkuId {
        let name = SkuName::new(&format!("seated-{}", self.state.sku_numbers())).expect("a name");
        let stops = (legs > 0).then(|| SkuOption::Stops((0..=legs).map(|stop| stop.to_string().into()).collect()));
        let options: SkuOptions = stops.into_iter().chain([SkuOption::Plan(plan.id())]).collect();
        match self.apply(Command::create_sku(CreateSku { name, stock: 0, settings: SettingsPatch::default() }, options)) {
            CommandOutcome::Sku(Ok(done)) => done.sku,
            other => panic!("not created: {other:?}"),
        }
    }

    fn journey(&mut self) -> Journey {
        loop {
            let [from, to] = [(); 2].map(|()| match self.draw(2 * BUSY_STOPS.len()) {
                busy if busy < BUSY_STOPS.len() => BUSY_STOPS[busy],
                _ => self.draw(usize::from(LEGS) + 1).try_into().expect("few"),
            });
            if from < to {
                return Journey { from, to };
            }
        }
    }

    fn draw(&mut self, below: usize) -> usize {
        self.draws = self.draws.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        usize::try_from(self.draws >> 33).expect("31 bits") % below
    }

    fn order(&mut self, sku: SkuId, units: u32, journey: Option<Journey>) -> Request<'static> {
        self.buyers += 1;
        let (buyer, lines, mut options) = (self.buyers.to_string().into(), [OrderLine { sku, units }][..].into(), OrderOptions::NONE);
        options.set_seat_preferences(journey.map(|_| SeatPreference { sku, journey, seats: SeatList::new(), apart: false }));
        Request::Order(OrderRequest { caller: "".into(), key: "k".into(), buyer, lines, confirm: false, apply_before: Stamp(u64::MAX) })
            .with(options)
    }

    /// Applies the requests as one batch, and returns for each whether it was accepted.
    fn batch(&mut self, requests: Vec<Request<'static>>) -> Vec<bool> {
        let session = self.state.session_of(NODE).expect("opened");
        match self.apply(Command::Batch(Batch { session: session.id, seq: Seq(session.last_seq.0 + 1), requests })) {
            CommandOutcome::Batch(BatchApplied { result: BatchResult::Judged(judged), .. }) => {
                judged.outcomes.iter().map(|outcome| matches!(outcome, Outcome::Accepted { .. })).collect()
            }
            other => panic!("not judged: {other:?}"),
        }
    }

    fn expire_all(&mut self, phase: &str) {
        self.clock = self.clock + self.state.params().default_hold_ttl + Millis(1_000);
        while self.state.gauges().held_orders > 0 {
            self.apply(Command::Tick);
        }
        self.times.report(phase);
    }

    fn apply(&mut self, command: Command<'_>) -> CommandOutcome {
        let applied = self.times.apply(&mut self.state, &Entry::Command(self.clock, command));
        self.events = applied.events;
        applied.outcome
    }
}
