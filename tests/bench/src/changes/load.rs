//! Buyers who come at a fixed rate, however the orders before theirs go on.
//!
//! They have a thread of their own. An order is sent until its outcome is known, with the same key, each time to another node: at once
//! after the first answer that asks for it, and then after a short pause.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow};
use holdfast_harness::buyer::{self, Wanted};
use holdfast_harness::http::Answer;
use holdfast_harness::limits::{ATTEMPT_WITHIN, ORDER_WITHIN, POLL_EVERY};
use holdfast_harness::nodes::{Node, Nodes};
use holdfast_harness::report::{Attempt, Bought, Fate};
use tokio::sync::Semaphore;
use tokio::task::yield_now;
use tokio::time::{sleep, sleep_until, timeout};

use super::book::{Book, Placed};
use super::limits::{AT_ONCE, BURST, CONNECT_WITHIN, JUDGED_EVERY};
use super::pool::{Pool, exchange};
use super::wares::{JUDGED, MANY};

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
    nodes: Arc<Nodes>,
    pool: Pool,
    places: Semaphore,
    is_over: AtomicBool,
    /// Orders whose outcome is known.
    settled: AtomicU64,
    book: Mutex<Book>,
}

impl Load {
    /// Sends the first order now.
    pub(super) fn begin(nodes: Arc<Nodes>, per_second: f64) -> Result<Load> {
        let crowd = Arc::new(Crowd {
            began: Instant::now(),
            per_second,
            nodes,
            pool: Pool::new(per_second),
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
        let (request, mut attempts) = (request(number, is_judged), self.nodes.attempts(ORDER_WITHIN).hasty());
        let (mut fate, mut sent, mut record) = (Fate::Unknown("no node is ready".into()), 0, Vec::new());
        while let Some(node) = attempts.next().await {
            let Ok(Some(mut stream)) = timeout(CONNECT_WITHIN, self.pool.take(node)).await else {
                self.avoid(node);
                attempts.take_back();
                continue;
            };
            let began = Instant::now();
            let answer = timeout(ATTEMPT_WITHIN, exchange(&mut stream, &request)).await.unwrap_or_else(|late| Err(late.into()));
            (fate, sent) =
                (answer.as_ref().map_or_else(|error| Fate::Unknown(error.kind().to_string()), |answer| hear(answer, is_judged)), sent + 1);
            match &answer {
                // A node that drains says so to everybody.
                Ok(answer) if !matches!(&fate, Fate::Unknown(why) if why == "draining") => self.pool.give_back(node, stream, answer),
                _ => self.avoid(node),
            }
            record.extend(is_judged.then(|| Attempt { began, ended: Instant::now(), node: node.api, answer: answer.ok() }));
            let Fate::Unknown(why) = &fate else { break };
            *self.book().again.entry(why.clone()).or_default() += 1;
        }
        let (ended, mut book) = (self.began.elapsed(), self.book());
        if is_judged {
            let wanted = Wanted::one(&format!("b{number}"), &format!("k{number}"), JUDGED);
            book.judged.orders.push(Bought { fate: fate.clone(), at: ended, attempts: record, ..Bought::new(wanted) });
        }
        book.placed.push(Placed { due, ended, sent, is_judged, fate });
        self.settled.fetch_add(1, Ordering::Relaxed);
    }

    fn avoid(&self, node: Node) {
        self.nodes.avoid(node.id);
        self.pool.forget(node);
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
    let head = "POST /v1/orders HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n";
    format!("{head}Idempotency-Key: k{number}\r\nContent-Length: {length}\r\n\r\n{body}").into_bytes()
}

/// Of an order that the oracle does not judge only the id is read: its JSON begins with it. A 500 is repeated too.
fn hear(answer: &Answer, is_judged: bool) -> Fate {
    let id = answer.body.strip_prefix(br#"{"id":""#).and_then(|rest| rest.split(|byte| *byte == b'"').next());
    match (answer.status, id) {
        (201, Some(id)) if !is_judged => Fate::Acknowledged { id: String::from_utf8_lossy(id).into_owned(), index: 0 },
        (500, _) => Fate::Unknown("status 500".into()),
        _ => buyer::hear(answer),
    }
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::http::{HeaderMap, StatusCode};
    use axum::routing::{get, post};
    use tokio::net::TcpListener;

    use super::*;

    /// Answers every seventh call with a 503, and the other orders with their key as id.
    async fn order(headers: HeaderMap) -> (StatusCode, String) {
        static CALLS: AtomicU64 = AtomicU64::new(0);
        if CALLS.fetch_add(1, Ordering::Relaxed).is_multiple_of(7) {
            return (StatusCode::SERVICE_UNAVAILABLE, r#"{"type":"urn:holdfast:problem:refilling"}"#.into());
        }
        (StatusCode::CREATED, format!(r#"{{"id":"{}","index":7}}"#, headers["idempotency-key"].to_str().unwrap()))
    }

    #[tokio::test]
    async fn buyers_come_at_their_rate_and_every_order_is_sent_until_its_outcome_is_known() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let api = listener.local_addr().unwrap();
        let server =
            tokio::spawn(axum::serve(listener, Router::new().route("/readyz", get("")).route("/v1/orders", post(order))).into_future());
        let load = Load::begin(Nodes::at(vec![api]), 1_000.0).unwrap();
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
