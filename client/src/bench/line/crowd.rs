//! Simulates a crowd of numbered buyers. Each buyer retries until it has a definite response, and changes node if a connection fails.
//!
//! Most benchmarks count single attempts. Comparing two sales needs the final result of every buyer, even if a node dies meanwhile.

use std::io;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use holdfast_api::ProblemType;
use tokio::io::AsyncReadExt as _;
use tokio::task::JoinSet;
use tokio::time::{Instant, interval, sleep, sleep_until, timeout};

use crate::bench::answer::{Answer, Parsed, parse};
use crate::bench::limits::{ANSWER_WITHIN, BUYER_PATIENCE, CONNECT_PAUSE, TOLD_EVERY};
use crate::bench::link::{Incoming, Outgoing, connect};
use crate::bench::session::Session;
use crate::bench::target::Target;
use crate::bench::{BenchError, Progress};

/// The request that each buyer of a crowd sends, and how to read its response.
pub(super) trait Errand: Send + Sync + 'static {
    /// What is kept of an answer.
    type Got: Send;
    /// Writes the request of a buyer.
    fn write(&self, out: &mut Vec<u8>, host: &str, buyer: u32);
    /// Extracts the buyer's result from a response. Returns `None` if the response has no result; the buyer then retries if that may help.
    fn read(&self, answer: &Answer<'_>) -> Option<Self::Got>;
}

/// How many buyers arrive, within what time, and over how many connections.
#[derive(Clone, Copy)]
pub(super) struct Crowd {
    pub(super) buyers: u32,
    /// The buyers arrive in the order of their numbers, evenly spread over this time.
    pub(super) within: Duration,
    pub(super) connections: usize,
}

/// Counts the requests in each second of one sale.
pub(super) struct Traffic {
    pub(super) began: Instant,
    seconds: Mutex<Vec<u64>>,
}

impl Traffic {
    pub(super) fn new() -> Arc<Self> {
        Arc::new(Self { began: Instant::now(), seconds: Mutex::default() })
    }

    fn count(&self) {
        let mut seconds = self.seconds.lock().unwrap_or_else(PoisonError::into_inner);
        let second = usize::try_from(self.began.elapsed().as_secs()).unwrap_or(0);
        seconds.resize(second + 1, 0);
        seconds[second] += 1;
    }

    /// Returns the total number of requests, and the number in the busiest second.
    pub(super) fn total_and_peak(&self) -> (u64, u64) {
        let seconds = self.seconds.lock().unwrap_or_else(PoisonError::into_inner);
        (seconds.iter().sum(), seconds.iter().copied().max().unwrap_or(0))
    }
}

struct Shared<E> {
    crowd: Crowd,
    errand: E,
    targets: Vec<Target>,
    traffic: Arc<Traffic>,
    began: Instant,
    next: AtomicU32,
    answered: AtomicU32,
}

impl Crowd {
    /// Runs `errand` for every buyer. Returns each buyer's number and result, unsorted.
    pub(super) async fn run<E: Errand>(
        self,
        session: &Session<'_>,
        what: &str,
        traffic: &Arc<Traffic>,
        errand: E,
    ) -> Result<Vec<(u32, E::Got)>, BenchError> {
        let (targets, traffic) = (session.targets.clone(), Arc::clone(traffic));
        let shared = Arc::new(Shared { crowd: self, errand, targets, traffic, began: Instant::now(), next: 0.into(), answered: 0.into() });
        let connection = |node| Connection { shared: Arc::clone(&shared), node, link: None, bytes: Vec::new() }.run();
        let mut connections: JoinSet<_> = (0..self.connections).map(connection).collect();
        let (mut answers, mut tick) = (Vec::new(), interval(TOLD_EVERY));
        loop {
            tokio::select! {
                biased;
                ended = connections.join_next() => match ended {
                    Some(ended) => answers.extend(ended.map_err(|error| BenchError::Generator(error.to_string()))??),
                    None => return Ok(answers),
                },
                _ = tick.tick() => {
                    let answered = shared.answered.load(Ordering::Relaxed);
                    session.watcher.measures(&Progress { what, done: f64::from(answered) / f64::from(self.buyers), answered: answered.into() });
                }
            }
        }
    }
}

struct Connection<E> {
    shared: Arc<Shared<E>>,
    node: usize,
    link: Option<(Incoming, Outgoing)>,
    bytes: Vec<u8>,
}

impl<E: Errand> Connection<E> {
    async fn run(mut self) -> Result<Vec<(u32, E::Got)>, BenchError> {
        let (crowd, mut answers) = (self.shared.crowd, Vec::new());
        loop {
            let buyer = self.shared.next.fetch_add(1, Ordering::Relaxed);
            if buyer >= crowd.buyers {
                return Ok(answers);
            }
            let due = self.shared.began + crowd.within * buyer / crowd.buyers;
            if due > Instant::now() {
                sleep_until(due).await;
            }
            answers.push((buyer, self.settle(buyer).await?));
            self.shared.answered.fetch_add(1, Ordering::Relaxed);
        }
    }

    async fn settle(&mut self, buyer: u32) -> Result<E::Got, BenchError> {
        let (until, mut pause) = (Instant::now() + BUYER_PATIENCE, CONNECT_PAUSE);
        loop {
            let (last, is_futile) = match timeout(ANSWER_WITHIN, self.ask(buyer)).await.unwrap_or_else(|late| Err(late.into())) {
                Ok(answer) => match answer {
                    Ok(got) => return Ok(got),
                    Err((body, kind)) => (body, kind.is_some_and(|kind| !kind.retry_may_help())),
                },
                Err(error) => {
                    self.node += 1;
                    (error.to_string(), false)
                }
            };
            if is_futile || Instant::now() >= until {
                return Err(BenchError::Generator(format!("a buyer got no usable answer: {last}")));
            }
            sleep(pause).await;
            pause += CONNECT_PAUSE;
        }
    }

    /// Sends the buyer's request once. If `Errand::read` rejects the response, the inner error has its body and problem type. The
    /// connection is reused only after a complete response.
    async fn ask(&mut self, buyer: u32) -> io::Result<Result<E::Got, (String, Option<ProblemType>)>> {
        let Shared { errand, targets, traffic, .. } = &*self.shared;
        let target = &targets[self.node.checked_rem(targets.len()).ok_or(io::ErrorKind::AddrNotAvailable)?];
        let (mut read, write) = match self.link.take() {
            Some(link) => link,
            None => connect(target).await?,
        };
        self.bytes.clear();
        errand.write(&mut self.bytes, &target.head.0, buyer);
        traffic.count();
        write.write_all(&self.bytes).await?;
        self.bytes.clear();
        while read.read_buf(&mut self.bytes).await? > 0 {
            match parse(&self.bytes) {
                Parsed::Partial(_) => {}
                Parsed::Invalid => return Err(io::ErrorKind::InvalidData.into()),
                Parsed::Complete(answer) => {
                    self.link = (!answer.closes).then_some((read, write));
                    return Ok(errand.read(&answer).ok_or_else(|| (String::from_utf8_lossy(answer.body).into_owned(), answer.problem())));
                }
            }
        }
        Err(io::ErrorKind::UnexpectedEof.into())
    }
}
