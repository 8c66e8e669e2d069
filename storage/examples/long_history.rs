//! Measures what a long history costs one node. With `--release`, on Linux:
//!
//! * `long_history write DIR ORDERS [AN_ENTRY [LEVEL]]` creates a data directory whose order log has `ORDERS` realistic orders, `AN_ENTRY`
//!   in each log entry. Each has a UUID as buyer, a reference and metadata. Each is paid some time later, and its buyer is then forgotten.
//!   One in fifty is cancelled late. The command prints, per order, the bytes of disk and the processor time of the threads that write and
//!   seal the order log. It exits without closing the stores, as if it were killed.
//! * `long_history restart DIR ORDERS [AN_ENTRY]` opens that directory, and prints the time until one more order is durable. It also exits
//!   as if it were killed.
//! * `long_history read DIR ORDERS [AN_ENTRY]` opens the directory in a new process, and prints its memory and the times of look-ups.
//! * `long_history upgrade DIR ORDERS [AN_ENTRY]` raises a directory from level 11 to 12, waits until its history is sealed, and drops the
//!   oldest tenth of the history. Then it looks up every order by id, by buyer and by reference.
//! * `long_history extend DIR INDEX` adds empty entries up to that index, so that a restored node can take the order log as its own.

use std::error::Error;
use std::path::Path;
use std::time::{Duration, Instant};

use holdfast_inventory::{
    BuyerHash, ErasedOrders, Event, EventKind, KeyHash, Level, LogIndex, NodeId, Order, OrderLine, OrderOption, OrderOptions, OrderRef,
    SkuId, Stamp, Status, reference_hash,
};
use holdfast_storage::{BuyerChain, DataDir, OpenMode, OrderLog, PageBlock, Query};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Orders are paid about this many orders after their hold, shuffled within blocks of this size. That is one minute of a busy sale.
const PAID_WITHIN: u64 = 300_000;
const CANCEL_EVERY: u64 = 50;
const LOOK_UPS: u64 = 2_000;

/// Generates a history of `orders` orders, numbered from 0, with `an_entry` new orders in each log entry.
#[derive(Clone, Copy)]
struct Shop {
    orders: u64,
    an_entry: u64,
}

fn mixed(number: u64, salt: u64) -> u64 {
    reference_hash(&format!("{salt} {number}"))
}

fn uuid(number: u64, salt: u64) -> String {
    let (high, low) = (mixed(number, salt), mixed(number, salt + 1));
    format!("{:08x}-{:04x}-4000-8000-{:012x}", high >> 32, high & 0xffff, low >> 16)
}

fn reference(number: u64) -> String {
    format!("WEB-{:013x}", mixed(number, 0) >> 12)
}

fn buyer(number: u64) -> BuyerChain {
    BuyerChain { hash: BuyerHash(u128::from(mixed(number, 5)) << 64 | u128::from(mixed(number, 6))), name: uuid(number, 1), head: None }
}

fn listed(log: &OrderLog, query: Query) -> Result<Vec<OrderRef>> {
    let page = log.list(&Query { limit: 100, ..query })?.filter(|page| page.next.is_none()).ok_or("a list is incomplete")?;
    Ok(page.orders.iter().map(|stored| stored.order.at).collect())
}

fn of_buyer(log: &OrderLog, number: u64) -> Result<Vec<OrderRef>> {
    listed(log, Query { buyer: Some(buyer(number)), ..Query::default() })
}

fn of_reference(log: &OrderLog, number: u64) -> Result<Vec<OrderRef>> {
    listed(log, Query { reference: Some(reference(number)), ..Query::default() })
}

impl Shop {
    /// The log position of the order with this number. Each entry begins with its new orders, and each of them takes two events.
    fn at(self, number: u64) -> OrderRef {
        OrderRef { index: LogIndex(1 + number / self.an_entry), position: u16::try_from(2 * (number % self.an_entry)).unwrap_or(u16::MAX) }
    }

    fn accepted(self, number: u64, stamp: Stamp) -> [EventKind; 2] {
        let (at, lines) = (self.at(number), [OrderLine { sku: SkuId(0), units: 1 }].into_iter().collect());
        let key = KeyHash(u128::from(mixed(number, 7)) << 64);
        let order = Order { at, buyer: uuid(number, 1).as_str().into(), lines, created: stamp, node: NodeId(1), key, previous: None };
        let options = OrderOptions::of_order(None, Some(&reference(number)), Some(r#"{"channel":"web","price":12900}"#));
        [
            EventKind::Accepted { order, status: Status::Held { until: Stamp(stamp.0 + 600_000), extended: false } },
            EventKind::annotated(at, options),
        ]
    }

    /// The events of older orders (payments, cancels, forgotten buyers) that go into the same entry as the new order `number`. Payments are
    /// shuffled, so they do not arrive in the sequence of their holds.
    fn later(self, number: u64) -> Vec<EventKind> {
        let changed = |number, status| EventKind::Changed { order: self.at(number), status, content: None };
        let (mut kinds, exists) = (Vec::new(), |number: &u64| *number < self.orders);
        let shuffled = |number: u64| number - number % PAID_WITHIN + number * 7_919 % PAID_WITHIN;
        if let Some(paid) = number.checked_sub(PAID_WITHIN).map(shuffled).filter(exists) {
            let payment = OrderOption::Payment(format!("pi_{}", uuid(paid, 3)).into());
            kinds.extend([changed(paid, Status::Confirmed), EventKind::annotated(self.at(paid), payment.into())]);
        }
        if let Some(old) = number.checked_sub(2 * PAID_WITHIN).filter(exists) {
            kinds.push(EventKind::BuyerForgotten { buyer: buyer(old).hash, latest: self.at(old) });
            kinds.extend(old.is_multiple_of(CANCEL_EVERY).then(|| changed(old / 2, Status::Cancelled)));
        }
        kinds
    }

    fn write(self, dir: &Path, level: Level) -> Result<()> {
        let data = DataDir::open(dir, OpenMode::Create)?;
        data.start(NodeId(1))?;
        data.raise_level(level)?;
        let (log, last) = (data.orders()?, self.at(self.orders + 2 * PAID_WITHIN).index);
        for index in 1..=last.0 {
            let (numbers, stamp) = ((index - 1) * self.an_entry..index * self.an_entry, Stamp(1_764_000_000_000 + index));
            let new = numbers.clone().filter(|number| *number < self.orders).flat_map(|number| self.accepted(number, stamp));
            let events = (0..).zip(new.chain(numbers.flat_map(|number| self.later(number))));
            log.wait_for_room()?;
            log.append(LogIndex(index), stamp, &events.map(|(position, kind)| Event { position, kind }).collect::<Vec<_>>())?;
        }
        log.sync_through(last)?;
        while level >= Level::L12_CHAINS && databases(dir)? > 1 {
            std::thread::sleep(Duration::from_millis(100));
        }
        for thread in ["writer", "sealer"] {
            println!("{thread}_ns_an_order={}", nanos_of(&format!("order-{thread}"))? / self.orders);
        }
        println!("disk_bytes_an_order={}\nwriting_bytes={}", log.size_on_disk()? / self.orders, resident_bytes()?);
        std::process::exit(0)
    }

    fn restart(self, dir: &Path) -> Result<()> {
        let (began, data) = (Instant::now(), DataDir::open(dir, OpenMode::Existing)?);
        let log = if data.suspect_orders()?.is_none() { data.orders()? } else { return Err("the order log is damaged".into()) };
        let index = LogIndex(log.appended_index().unwrap_or_default().0 + 1);
        let events = (0..).zip(self.accepted((index.0 - 1) * self.an_entry, Stamp(0))).map(|(position, kind)| Event { position, kind });
        log.append(index, Stamp(0), &events.collect::<Vec<_>>())?;
        log.sync_through(index)?;
        println!("restart_ms={}", began.elapsed().as_millis());
        std::process::exit(0)
    }

    fn read(self, dir: &Path) -> Result<()> {
        let began = Instant::now();
        let log = DataDir::open(dir, OpenMode::Existing)?.orders()?;
        println!("opened_ms={}\nopened_bytes={}", began.elapsed().as_millis(), resident_bytes()?);
        let (by_buyer, by_reference) = (|number| of_buyer(&log, number), |number| of_reference(&log, number));
        self.time("by_id", 10, |number| Ok(log.order(self.at(number))?.is_some_and(|stored| stored.options.payment().is_some())))?;
        self.time("by_buyer", 11, |number| Ok(by_buyer(number)? == [self.at(number)]))?;
        self.time("by_reference", 12, |number| Ok(by_reference(number)? == [self.at(number)]))?;
        self.time("new_buyer", 13, |number| Ok(by_buyer(self.orders + number)?.is_empty()))?;
        println!("reading_bytes={}", resident_bytes()?);
        Ok(())
    }

    fn upgrade(self, dir: &Path) -> Result<()> {
        let (began, data) = (Instant::now(), DataDir::open(dir, OpenMode::Existing)?);
        let (log, mut dropped) = (data.orders()?, ErasedOrders::default());
        println!("old_bytes={}", log.size_on_disk()?);
        data.raise_level(Level::L12_CHAINS)?;
        let wait_while = |is_busy: &dyn Fn() -> bool| {
            while is_busy() && log.alarms().is_empty() {
                std::thread::sleep(Duration::from_millis(100));
            }
        };
        wait_while(&|| dir.join("orders/db").exists());
        println!("sealed_ms={}\nsealed_bytes={}", began.elapsed().as_millis(), log.size_on_disk()?);
        let (first_kept, last) = (self.at(self.orders / 10).index, log.appended_index().unwrap_or_default());
        dropped.drop_before(first_kept);
        log.request_scrub(&dropped, last);
        wait_while(&|| log.scrubbed_index() < last);
        println!("dropped_ms={}\nkept_bytes={}", began.elapsed().as_millis(), log.size_on_disk()?);
        if let Some(alarm) = log.alarms().pop() {
            return Err(alarm.into());
        }
        for number in 0..self.orders {
            let due = Vec::from_iter(Some(self.at(number)).filter(|order| order.index >= first_kept));
            let is_cancelled = (2 * number).is_multiple_of(CANCEL_EVERY) && 2 * number < self.orders;
            let status = if is_cancelled { Status::Cancelled } else { Status::Confirmed };
            let stored = log.order(self.at(number))?.map(|stored| (stored.status.status, stored.options.payment().is_some()));
            if stored != due.first().map(|_| (status, true)) || of_buyer(&log, number)? != due || of_reference(&log, number)? != due {
                return Err(format!("order {number} is wrong: {stored:?}").into());
            }
        }
        println!("checked_orders={}", self.orders);
        Ok(())
    }

    fn time(self, name: &str, salt: u64, is_right: impl Fn(u64) -> Result<bool>) -> Result<()> {
        let mut times = Vec::new();
        for number in (0..LOOK_UPS).map(|draw| mixed(draw, salt) % self.orders) {
            let began = Instant::now();
            if !is_right(number)? {
                return Err(format!("{name}: the answer for order {number} is wrong").into());
            }
            times.push(began.elapsed());
        }
        times.sort_unstable();
        let mean = times.iter().sum::<Duration>() / u32::try_from(times.len())?;
        println!("{name}_mean_us={}\n{name}_p99_us={}", mean.as_micros(), times[times.len() * 99 / 100].as_micros());
        Ok(())
    }
}

fn extend(dir: &Path, through: LogIndex) -> Result<()> {
    let log = DataDir::open(dir, OpenMode::Existing)?.orders()?;
    log.jump_to(through)?;
    let from = log.missing().pop().ok_or("the order log has that entry already")?.from;
    Ok(log.install(&PageBlock { from, next: None, through, pages: Vec::new() })?)
}

/// The number of sled databases in the order log.
fn databases(dir: &Path) -> Result<usize> {
    let entries = std::fs::read_dir(dir.join("orders"))?.flatten();
    Ok(entries.filter(|entry| entry.file_name() == "db" || entry.path().join("db").exists()).count())
}

fn nanos_of(thread: &str) -> Result<u64> {
    for task in std::fs::read_dir("/proc/self/task")? {
        let task = task?.path();
        if std::fs::read_to_string(task.join("comm")).is_ok_and(|name| name.trim() == thread) {
            return Ok(std::fs::read_to_string(task.join("schedstat"))?.split(' ').next().unwrap_or_default().parse()?);
        }
    }
    Err(format!("there is no thread {thread}").into())
}

fn resident_bytes() -> Result<u64> {
    let status = std::fs::read_to_string("/proc/self/status")?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).ok_or("no resident memory")?;
    Ok(line.trim().trim_end_matches(" kB").parse::<u64>()? << 10)
}

fn main() -> Result<()> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [step, dir, orders, rest @ ..] = &args[..] else {
        return Err("write, restart, read, upgrade or extend, a directory, and a number".into());
    };
    let shop = Shop { orders: orders.parse()?, an_entry: rest.first().map_or(Ok(200), |an_entry| an_entry.parse())? };
    if shop.orders == 0 || !(1..=8_192).contains(&shop.an_entry) {
        return Err("at least one order, and 1 to 8192 an entry".into());
    }
    match step.as_str() {
        "write" => shop.write(Path::new(dir), rest.get(1).map_or(Ok(Level::NEWEST), |level| level.parse().map(Level))?),
        "restart" => shop.restart(Path::new(dir)),
        "read" => shop.read(Path::new(dir)),
        "upgrade" => shop.upgrade(Path::new(dir)),
        "extend" => extend(Path::new(dir), LogIndex(orders.parse()?)),
        _ => Err("write, restart, read, upgrade or extend".into()),
    }
}
