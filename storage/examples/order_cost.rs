//! Measures what a purchase costs a follower, from its committed entry to its page in the order log, without Raft and the network. Run
//! `order_cost DIR PURCHASES [OPEN_HOLDS…]`, with `--release`, on Linux.
//!
//! Prints two processor times per purchase, in nanoseconds. The "serial path" is the one thread that decodes entries, applies them and
//! appends to the order log. The "writers" are the threads that write the order log to disk.

#[allow(unreachable_pub, reason = "it is shared with the tests")]
#[path = "../tests/common/purchases.rs"]
mod purchases;

use std::error::Error;
use std::path::Path;

use holdfast_inventory::{Entry, Level, LogIndex, NodeId, codec};
use holdfast_storage::{DataDir, OpenMode};
use purchases::Purchases;

/// The allocator that the `holdfast` program uses, so that the measured times match a real node's.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Processor time so far in nanoseconds, of this thread and of the process.
fn cpu_time() -> Result<[u64; 2]> {
    let own = std::fs::read_to_string("/proc/thread-self/schedstat")?;
    let mut all = 0;
    for task in std::fs::read_dir("/proc/self/task")? {
        all += first_number(&std::fs::read_to_string(task?.path().join("schedstat"))?)?;
    }
    Ok([first_number(&own)?, all])
}

fn first_number(text: &str) -> Result<u64> {
    Ok(text.split(' ').next().unwrap_or_default().parse()?)
}

fn measure(dir: &Path, count: usize, open: usize) -> Result<()> {
    let Purchases { mut state, entries } = Purchases::new(count, open);
    let dir = DataDir::open(dir, OpenMode::Create)?;
    dir.start(NodeId(1))?;
    dir.raise_level(Level::NEWEST)?;
    let log = dir.orders()?;
    log.jump_to(state.last_index())?;
    let before = cpu_time()?;
    for entry in &entries {
        let (stamp, command) = codec::read_entry(entry)?;
        let applied = state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(stamp, command));
        log.wait_for_room()?;
        log.append(applied.index, applied.stamp, &applied.events)?;
    }
    log.sync_through(state.last_index())?;
    let after = cpu_time()?;
    let [serial, all] = [0, 1].map(|at| (after[at] - before[at]) / count as u64);
    println!("{open:>7} open holds: serial path {serial:>5} ns, writers {:>5} ns, digest {:032x}", all - serial, state.digest());
    Ok(())
}

fn main() -> Result<()> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [dir, count, open @ ..] = &args[..] else { return Err("a directory and a number of purchases".into()) };
    let open = open.iter().map(|open| open.parse()).collect::<std::result::Result<Vec<usize>, _>>()?;
    for open in if open.is_empty() { vec![0, 200_000] } else { open } {
        measure(&Path::new(dir).join(open.to_string()), count.parse()?, open)?;
    }
    Ok(())
}
