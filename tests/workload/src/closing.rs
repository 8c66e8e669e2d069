//! The end of a run: the feeds and audits of all members, and the oracle's judgement.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{AuditInfo, AuditPage, ChangeEvent, ClusterStatus, GapEvent, Time};
use holdfast_client::oracle::{Closing, Judgement, Ledger, Terms, judge_with_sales};
use memchr::memmem;

use crate::changes::CHANGED;
use crate::entered::ENTERED;
use crate::mishaps::{FESTIVAL, MISHAP};
use crate::money::PRICED;
use crate::seats::SEATED;
use crate::shop::HELD;
use crate::ware::{ASIDE, audit};
use crate::{Actor, Recorder, Request, Ware, keys, lock, outage, past};

/// Reference of the adjustment that marks the end of the change feed.
pub const THE_END: &str = "the-end";

/// The change feed of one node.
#[derive(Debug, Default)]
pub struct Feed {
    /// For the oracle.
    pub ledger: Ledger,
    /// The events that bypass it.
    pub aside: Vec<ChangeEvent>,
    /// The events of SKUs with a plan, with their seats.
    pub seats: Vec<ChangeEvent>,
    /// The events of SKUs that may be retired.
    pub(crate) seasons: Vec<ChangeEvent>,
    /// The events of SKUs whose orders are replaced.
    pub(crate) changes: Vec<ChangeEvent>,
    /// The events of SKUs with a price.
    pub(crate) priced: Vec<ChangeEvent>,
    /// The events of SKUs that are paused and called off.
    pub(crate) mishaps: Vec<ChangeEvent>,
    /// The events of SKUs whose call-offs may end.
    pub(crate) festivals: Vec<ChangeEvent>,
    /// The events of SKUs at which staff enter orders.
    pub(crate) entered: Vec<ChangeEvent>,
    /// The time before which its history is dropped.
    pub(crate) dropped_before: Option<Time>,
    /// The index of its last event.
    pub(crate) end: u64,
    /// The cluster time of that event, in milliseconds.
    pub(crate) end_ms: u64,
}

impl Feed {
    /// Adds the next event. Its text must not name one of the `erased` buyers.
    pub fn push(&mut self, event: &ChangeEvent, text: &[u8], recorder: &Recorder, erased: &[String]) -> Result<()> {
        ensure!(past::name_in(text, erased).is_none(), "I5: the change feed has an erased name: {}", String::from_utf8_lossy(text));
        if memmem::find(text, b"dropped_before").is_some() {
            self.dropped_before = serde_json::from_slice::<GapEvent>(text)?.gap.dropped_before;
            return Ok(());
        }
        if memmem::find(text, past::ARCHIVED.as_bytes()).is_some() {
            return Ok(());
        }
        let Self { seats, seasons, changes, priced, mishaps, festivals, entered, .. } = self;
        let kept = [(SEATED, seats), (past::SEASON, seasons), (CHANGED, changes), (PRICED, priced), (MISHAP, mishaps), (ENTERED, entered)];
        for (name, events) in kept.into_iter().chain([(FESTIVAL, festivals)]) {
            events.extend(memmem::find(text, name.as_bytes()).map(|_| serde_json::from_slice(text)).transpose()?);
        }
        if memmem::find(text, ASIDE.as_bytes()).is_some() {
            self.aside.push(event.clone());
        } else {
            self.ledger.push(event, &mut recorder.book().history.names);
        }
        (self.end, self.end_ms) = (event.index, event.at.0);
        Ok(())
    }
}

/// The oracle's SKUs that still exist.
fn current(actor: &Actor) -> Vec<Ware> {
    let notes = lock(&actor.notes);
    notes.wares.iter().filter(|ware| !notes.retired.contains(&ware.sku)).cloned().collect()
}

/// Waits until all brief holds have expired. The audits must not see one end after the feed has.
pub async fn holds_end(actor: &Actor) -> Result<()> {
    let brief = current(actor).into_iter().filter(|ware| (1..=actor.scale.brief_hold_ms).contains(&ware.hold_ttl_ms()));
    try_join_all(brief.map(async |ware| actor.holds_end(&ware.sku).await)).await.map(drop)
}

async fn all_audits(actor: &Actor, node: u64) -> Result<Vec<AuditInfo>> {
    let (mut audits, mut next) = (Vec::new(), Some(String::new()));
    while let Some(query) = next {
        let page: AuditPage = actor.get(&Request::get(format!("/v1/audits?limit=1000{query}")).admin().at(node)).await?;
        audits.extend(page.audits);
        next = page.next.map(|cursor| format!("&cursor={cursor}"));
    }
    Ok(audits)
}

/// Marks the end of the feed, and returns the sessions of the `sellers` with the audits of all `members`.
pub async fn close(actor: &Actor, members: &[u64], sellers: &[u64]) -> Result<Closing> {
    actor.must(&actor.delivery(HELD, 1, THE_END)).await?;
    let outage = outage::last(actor).await?;
    lock(&actor.notes).outage = outage;
    let books = async || {
        let (wares, mut closing) = (current(actor), Closing { sessions: sessions(actor, members, sellers).await?, ..Closing::default() });
        for &node in members {
            let all = all_audits(actor, node).await?;
            let single = try_join_all(wares.iter().map(async |ware| actor.get(&audit(&ware.sku).at(node)).await)).await?;
            for (Ware { sku, .. }, single) in wares.iter().zip(single) {
                let listed = all.iter().find(|audit| audit.sku == *sku).with_context(|| format!("no audit of {sku}"))?;
                closing.audits.extend([listed.clone(), single].map(|audit| (actor.recorder.name(sku), audit)));
            }
        }
        // The oracle judges a slice by its session.
        ensure!(sessions(actor, members, sellers).await? == closing.sessions, "the sessions keep changing");
        Ok(closing)
    };
    actor.eventually(books).await
}

/// The session of each of the `sellers`. Fails unless exactly these have one.
pub async fn sessions(actor: &Actor, members: &[u64], sellers: &[u64]) -> Result<BTreeMap<u64, u64>> {
    let status = async |node: &u64| actor.get::<ClusterStatus>(&Request::get("/v1/cluster").admin().at(*node)).await;
    let all = try_join_all(members.iter().map(status)).await?;
    let leader = all.iter().find(|status| status.leader == Some(status.node)).context("I20: no leader")?;
    let sessions: BTreeMap<u64, u64> = leader.members.iter().filter_map(|member| Some((member.id, member.session?))).collect();
    ensure!(sessions.keys().eq(sellers), "I20: the nodes {sellers:?} shall sell, and the sessions are {sessions:?}");
    Ok(sessions)
}

/// Compares the feeds of all members, and lets the oracle judge the first. Returns its judgement, and all violations as text.
pub fn judge(actor: &Actor, feeds: &[(u64, Feed)], closing: &Closing) -> (Judgement, Vec<String>) {
    let last_outage = lock(&actor.notes).outage.clone();
    let outage_kept = last_outage.map_or(Ok(()), |outage| outage::check(actor, &outage, &feeds[0].1.ledger));
    let (notes, first) = (lock(&actor.notes), &feeds[0].1);
    let terms = |ware: &Ware| Terms {
        sku: actor.recorder.name(&ware.sku),
        stock: ware.stock,
        per_buyer_limit: ware.settings["per_buyer_limit"].as_u64().and_then(|limit| limit.try_into().ok()),
        hold_ttl_ms: ware.hold_ttl_ms(),
        is_always_open: !ware.closes,
    };
    let (terms, book): (Vec<Terms>, _) = (notes.wares.iter().map(terms).collect(), actor.recorder.book());
    let judgement = judge_with_sales(&book.history, &first.ledger, &terms, &notes.sales, Some(closing));
    let mut wrong: Vec<String> = judgement.violations.iter().map(|wrong| format!("{:?}: {}", wrong.invariant, wrong.told)).collect();
    wrong.extend(book.oddities.iter().map(|(told, count)| format!("{count} answers against the contract: {told}")));
    wrong.extend(keys::wronged(&book.history).first().map(|call| format!("I23: a valid key or token is refused: {call}")));
    wrong.extend(outage_kept.err().map(|error| error.to_string()));
    for (node, feed) in feeds {
        let beside = ((&feed.aside, &feed.seats) != (&first.aside, &first.seats)).then(|| "beside the ledger".into());
        let difference = first.ledger.difference(&feed.ledger).or(beside);
        wrong.extend(difference.map(|told| format!("I14: the change feeds of node {node} and of the first member differ: {told}")));
    }
    (judgement, wrong)
}
