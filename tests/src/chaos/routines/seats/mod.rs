//! F43: a hall, a train and a sale with a plan are sold, returned and sold again, while an usher blocks seats and lines serve other plans.
//!
//! The oracle judges the calls as it does all others. Its [`SeatBook`] judges the seats.
//!
//! | module | holds |
//! |---|---|
//! | `venues` | the SKUs and their plans |
//! | `visitor`, `usher` | orders and all their steps; blocks |
//! | `line` | a line over a sale with a plan |
//! | `restored` | the seats of a restored cluster |

mod line;
mod restored;
mod usher;
mod venues;
mod visitor;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};
use futures_util::future::join_all;
use holdfast_client::api::{ChangeEvent, SeatMap};
use holdfast_client::oracle::{self, Asked, Heard, SeatBook};
use tokio::time::{Instant, sleep, timeout};

pub(super) use self::restored::{check_restored, reopen};
use self::venues::{VENUES, Venue};
pub(super) use self::venues::{add_sales, wares};
pub(in crate::chaos) use self::visitor::VISITOR;
use super::{Routines, admin, api};
use crate::chaos::closing::THE_END;
use crate::chaos::fault::{FaultKind, Made};
use crate::chaos::limits::{INSISTED_FOR, KEY_USED_FOR, LEDGER_WITHIN, VISITORS};
use crate::chaos::tally::Tally;
use crate::feed;
use crate::http::{Answer, Call, Connection};
use crate::limits::POLL_EVERY;
use crate::nodes::Node;

/// What was asked and heard, and how often each kind of act was acknowledged.
#[derive(Debug, Default)]
pub(super) struct Record {
    book: SeatBook,
    counts: BTreeMap<&'static str, usize>,
}

/// What all actors of the routine share.
struct Theatre<'a> {
    routines: &'a Routines,
    record: RefCell<Record>,
}

pub(super) async fn sell(routines: &Routines) -> Result<Record> {
    let theatre = Theatre { routines, record: RefCell::default() };
    for venue in &VENUES {
        venue.open(&theatre).await?;
    }
    let visitors = join_all((0..VISITORS).map(|number| visitor::come(&theatre, number)));
    let (visitors, usher, lines) = tokio::join!(visitors, usher::block(&theatre), Box::pin(line::sell(&theatre)));
    visitors.into_iter().chain([usher, lines]).collect::<Result<()>>()?;
    theatre.holds_end().await?;
    Ok(theatre.record.into_inner())
}

impl Theatre<'_> {
    fn count(&self, act: &'static str) {
        *self.record.borrow_mut().counts.entry(act).or_default() += 1;
    }

    fn note(&self, note: impl FnOnce(&mut SeatBook)) {
        note(&mut self.record.borrow_mut().book);
    }

    /// Sends a call to one node after another, and records each attempt. `None` if its outcome is still unknown when a key that was made at
    /// `since` grows too old.
    async fn ask(&self, asked: Asked, call: &Call, since: Instant) -> Option<(Heard, Answer)> {
        let crowd = &self.routines.crowd;
        let mut attempts = crowd.nodes.attempts(KEY_USED_FOR);
        while let Some(node) = attempts.next().await.filter(|_| since.elapsed() < KEY_USED_FOR) {
            let mut connection = Connection::to(if matches!(asked, Asked::Adjust { .. }) { node.admin } else { node.api });
            let Some((heard, answer)) = crowd.recorder.attempt_for_answer(&mut connection, node.id, asked, call).await else {
                crowd.nodes.avoid(node.id);
                continue;
            };
            if let Asked::Order { key, .. } = asked {
                let key = crowd.recorder.book().history.names.text(key).to_owned();
                self.note(|book| book.answered(&key, oracle::Answer { status: answer.status, replayed: false, body: &answer.body }));
            } else {
                self.note_order(&answer);
            }
            if answer.status < 300 || heard.is_final_no() {
                return Some((heard, answer));
            }
        }
        None
    }

    fn note_order(&self, answer: &Answer) {
        if let Ok(order) = serde_json::from_slice(&answer.body) {
            self.note(|book| book.shown(order));
        }
    }

    /// Reads a map with its blocked seats. `query` goes on with `&`. `None` from a node that does not have the SKU yet.
    async fn look(&self, sku: &str, query: &str) -> Result<Option<SeatMap>> {
        let answer = self.routines.insist(api, &Call::get(format!("/v1/skus/{sku}/map?blocked=true{query}"))).await?;
        if answer.problem().as_deref() == Some("unknown-sku") {
            return Ok(None);
        }
        let map: SeatMap = serde_json::from_value(answer.expect(200)?)?;
        self.note(|book| book.looked(map.clone()));
        Ok(Some(map))
    }

    /// The audits at the end of the round must not see a hold end after the feed has.
    async fn holds_end(&self) -> Result<()> {
        let deadline = Instant::now() + INSISTED_FOR;
        for Venue { sku, .. } in &VENUES {
            while self.routines.insist(admin, &Call::get(format!("/v1/skus/{sku}/audit"))).await?.expect(200)?["held"] != 0 {
                ensure!(Instant::now() < deadline, "I13: the holds of {sku} do not end");
                sleep(4 * POLL_EVERY).await;
            }
            self.look(sku, "&consistency=linearizable").await?;
        }
        Ok(())
    }
}

/// After the last fault: all nodes have the same seats in their feeds, and these agree with every answer. Then each act counts.
pub(super) async fn check(nodes: &[Node], record: Result<Record>, tally: &mut Tally) {
    let judged = async {
        let (record, mut feeds) = (record?, Vec::new());
        for node in nodes {
            feeds.push(events(node.admin, &record.book).await?);
        }
        ensure!(feeds.windows(2).all(|pair| pair[0] == pair[1]), "I14: the change feeds have different seats");
        let judgement = record.book.judge(feeds.first().context("no node")?);
        ensure!(judgement.holds(), "{judgement}");
        println!("{}: the seats of {} orders and {} answers are judged", FaultKind::F43, judgement.counts.orders, judgement.counts.calls);
        Ok(record.counts)
    };
    match judged.await {
        Ok(counts) => {
            for (act, times) in counts {
                (0..times).for_each(|_| tally.made(FaultKind::F43, &Made::fired(act, "")));
            }
        }
        Err(error) => tally.note_all(FaultKind::F43, Err(error)),
    }
}

/// The events of a node that concern the book.
async fn events(admin: SocketAddr, book: &SeatBook) -> Result<Vec<ChangeEvent>> {
    let mut events = Vec::new();
    let reading = feed::read_with_text(admin, THE_END, |_, text| {
        events.extend(Some(serde_json::from_slice(text)).filter(|event| event.as_ref().ok().is_none_or(|event| book.concerns(event))));
    });
    timeout(LEDGER_WITHIN, reading).await.with_context(|| format!("the change feed of {admin} does not end"))??;
    Ok(events.into_iter().collect::<Result<_, serde_json::Error>>()?)
}
