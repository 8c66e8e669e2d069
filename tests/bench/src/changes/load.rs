//! Buyers who come at a fixed rate, however the orders before theirs go on.
//!
//! They have a thread of their own. An order is sent until its outcome is known, with the same key, each time to another node: at once
//! after the first answer that asks for it, and then after a short pause.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow};
use tokio::sync::Semaphore;
use tokio::task::yield_now;
use tokio::time::{sleep, sleep_until, timeout};

use super::book::{Book, Outcome, Placed};
use super::limits::{AT_ONCE, BURST, JUDGED_EVERY};
use super::line::Reply;
use super::pool::Pool;
use super::wares::{JUDGED, MANY};
use holdfast_harness::limits::{ATTEMPT_WITHIN, ORDER_WITHIN, POLL_EVERY, RETRY_PAUSE_MS};
use holdfast_harness::report::{Attempt, Bought, Fate};

/// A running load. Dropping it stops its buyers.
#[derive(Debug)]
pub(super) struct Load {
    crowd: Arc<Crowd>,
    thread: Option<JoinHandle<()>>,
}

#[derive(Debug)]
struct Crowd {
    began: Instant,
    per_second: f64,
    pool: Pool,
    places: Semaphore,
    is_over: AtomicBool,
    /// Orders whose outcome is known.
    settled: AtomicU64,
    book: Mutex<Book>,
}

impl Load {
    /// Sends the first order now.
    pub(super) fn begin(apis: &[SocketAddr], per_second: f64) -> Result<Load> {
        let crowd = Arc::new(Crowd {
            began: Instant::now(),
            per_second,
            pool: Pool::new(apis),
            places: Semaphore::new(AT_ONCE),
            is_over: AtomicBool::new(false),
            settled: AtomicU64::new(0),
            book: Mutex::default(),
        });
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let buyers = Arc::clone(&crowd);
        let thread = thread::Builder::new().name("buyers".into()).spawn(move || runtime.block_on(buyers.come()))?;
        Ok(Load { crowd, thread: Some(thread) })
    }

    /// Time since its start.
    pub(super) fn now(&self) -> Duration {
        self.crowd.began.elapsed()
    }

    /// From now on the buyers use these nodes.
    pub(super) fn list(&self, apis: &[SocketAddr]) {
        self.crowd.pool.list(apis);
    }

    /// Sends no new orders, and returns when every outcome is known.
    pub(super) async fn end(mut self) -> Result<Book> {
        self.crowd.is_over.store(true, Ordering::Relaxed);
        let thread = self.thread.take().context("the load has ended before")?;
        let joined = tokio::task::spawn_blocking(move || thread.join()).await?;
        joined.map_err(|_| anyhow!("the buyers panicked"))?;
        Ok(std::mem::take(&mut *self.crowd.book()))
    }
}

impl Drop for Load {
    fn drop(&mut self) {
        self.crowd.is_over.store(true, Ordering::Relaxed);
    }
}

impl Crowd {
    async fn come(self: Arc<Self>) {
        let mut issued = 0_u64;
        while !self.is_over.load(Ordering::Relaxed) {
            let due = Duration::from_secs_f64(issued as f64 / self.per_second);
            if due > self.began.elapsed() {
                sleep_until((self.began + due).into()).await;
            } else if issued.is_multiple_of(BURST) {
                yield_now().await;
            }
            tokio::spawn(Arc::clone(&self).buy(issued, due));
            issued += 1;
        }
        while self.settled.load(Ordering::Relaxed) < issued {
            sleep(POLL_EVERY).await;
        }
    }

    /// Sends order `number` until its outcome is known.
    async fn buy(self: Arc<Self>, number: u64, due: Duration) {
        let _place = self.places.acquire().await;
        let is_judged = number.is_multiple_of(JUDGED_EVERY);
        let (request, began) = (request(number, is_judged), Instant::now());
        let (mut attempts, mut last, mut sent) = (Vec::new(), None, 0);
        let outcome = loop {
            let (node, mut line) = self.pool.take(last).await;
            let from = Instant::now();
            let answer = timeout(ATTEMPT_WITHIN, line.exchange(&request)).await;
            (last, sent) = (Some(node), sent + 1);
            let heard = match &answer {
                Ok(Ok(reply)) => hear(reply),
                Ok(Err(error)) => Heard::Again(error.kind().to_string()),
                Err(_) => Heard::Again("no answer in time".into()),
            };
            let reply = answer.ok().and_then(Result::ok);
            match &reply {
                // It says so to everybody, and needs no more proof.
                Some(_) if matches!(&heard, Heard::Again(why) if why == "draining") => self.pool.avoid(node),
                Some(reply) if reply.closes => {}
                Some(_) => self.pool.give_back(node, line),
                None => self.pool.avoid(node),
            }
            if is_judged {
                attempts.push(Attempt { began: from, ended: Instant::now(), node, answer: reply.map(Reply::into_answer) });
            }
            match heard {
                Heard::Final(outcome) => break outcome,
                Heard::Again(why) if began.elapsed() >= ORDER_WITHIN => break Outcome::Unknown(why.into()),
                Heard::Again(why) => *self.book().again.entry(why).or_default() += 1,
            }
            if sent > 1 {
                sleep(Duration::from_millis(rand::random_range(RETRY_PAUSE_MS))).await;
            }
        };
        self.note(number, Placed { due, ended: self.began.elapsed(), sent, is_judged, outcome }, attempts);
    }

    fn note(&self, number: u64, placed: Placed, attempts: Vec<Attempt>) {
        let mut book = self.book();
        if placed.is_judged {
            book.judged.orders.push(bought(number, &placed, attempts));
        }
        book.placed.push(placed);
        self.settled.fetch_add(1, Ordering::Relaxed);
    }

    fn book(&self) -> MutexGuard<'_, Book> {
        self.book.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The call that places order `number`. Each has a buyer of its own.
fn request(number: u64, is_judged: bool) -> Vec<u8> {
    let sku = if is_judged { JUDGED } else { MANY };
    let body = format!(r#"{{"buyer":"b{number}","lines":[{{"sku":"{sku}","quantity":1}}]}}"#);
    let length = body.len();
    let head = "POST /v1/orders HTTP/1.1\r\nHost: holdfast\r\nContent-Type: application/json\r\n";
    format!("{head}Idempotency-Key: k{number}\r\nContent-Length: {length}\r\n\r\n{body}").into_bytes()
}

/// As the checks after a sale read it.
fn bought(number: u64, placed: &Placed, attempts: Vec<Attempt>) -> Bought {
    let index = || attempts.last()?.answer.as_ref()?.json().ok()?["index"].as_u64();
    let fate = match &placed.outcome {
        Outcome::Accepted(id) => Fate::Acknowledged { id: id.to_string(), index: index().unwrap_or_default() },
        Outcome::Refused(problem) => Fate::Refused(problem.to_string()),
        Outcome::Unknown(why) => Fate::Unknown(why.to_string()),
    };
    let (buyer, key) = (format!("b{number}"), format!("k{number}"));
    Bought { buyer, key, sku: JUDGED.into(), quantity: 1, fate, at: placed.ended, ambiguous: false, attempts }
}

/// What to do after an answer.
#[derive(Debug, PartialEq, Eq)]
enum Heard {
    Final(Outcome),
    /// Send it again, for this reason.
    Again(String),
}

fn hear(reply: &Reply) -> Heard {
    if reply.status == 201 {
        let id = reply.order_id().map(|id| Outcome::Accepted(id.into()));
        return Heard::Final(id.unwrap_or_else(|| Outcome::Refused("201 without an id".into())));
    }
    let problem = reply.clone().into_answer().problem().unwrap_or_else(|| format!("status {}", reply.status));
    if matches!(reply.status, 500 | 503) || problem == "key-in-progress" {
        Heard::Again(problem)
    } else {
        Heard::Final(Outcome::Refused(problem.into()))
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;

    /// Answers each order with its key as id; the first one on every connection with a 503.
    async fn serve(listener: TcpListener) {
        while let Ok((mut stream, _)) = listener.accept().await {
            tokio::spawn(async move {
                let (mut bytes, mut is_first) = (vec![0; 4096], true);
                while let Ok(length @ 1..) = stream.read(&mut bytes).await {
                    let text = String::from_utf8_lossy(&bytes[..length]).into_owned();
                    let key = text.split("Idempotency-Key: ").nth(1).and_then(|rest| rest.lines().next()).unwrap().to_owned();
                    let (status, body) = if std::mem::take(&mut is_first) {
                        (503, r#"{"type":"urn:holdfast:problem:refilling"}"#.to_owned())
                    } else {
                        (201, format!(r#"{{"id":"{key}","index":7}}"#))
                    };
                    let answer = format!("HTTP/1.1 {status} x\r\ncontent-length: {}\r\n\r\n{body}", body.len());
                    stream.write_all(answer.as_bytes()).await.unwrap();
                }
            });
        }
    }

    #[tokio::test]
    async fn buyers_come_at_their_rate_and_every_order_is_sent_until_its_outcome_is_known() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let api = listener.local_addr().unwrap();
        let server = tokio::spawn(serve(listener));
        let load = Load::begin(&[api], 1_000.0).unwrap();
        sleep(Duration::from_millis(300)).await;
        let elapsed = load.now();
        let book = load.end().await.unwrap();
        server.abort();
        let most = usize::try_from(elapsed.as_millis()).unwrap() + 100;
        assert!((250..=most).contains(&book.placed.len()), "{} orders in {elapsed:?}", book.placed.len());
        assert_eq!(book.denied().len(), 0);
        assert!(book.sent_again() > 0);
        assert_eq!(book.placed.iter().map(|order| order.sent as usize - 1).sum::<usize>(), book.again["refilling"]);
        let judged: Vec<&str> = book.accepted(true).collect();
        assert!(judged.len() == book.judged.orders.len() && judged.contains(&"k20"), "{judged:?}");
        assert!(book.judged.orders.iter().all(|order| matches!(order.fate, Fate::Acknowledged { index: 7, .. })));
    }
}
