//! The end of a round: collects the reports of all nodes for the oracle.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::{Context, Result};
use holdfast_client::api::{Audit, Event};
use holdfast_client::oracle::{Closing, Counters, Ledger, SkuCounters};

use super::limits::{LEDGER_WITHIN, QUIET_WITHIN};
use super::recorder::Recorder;
use super::routines::{is_of_a_routine, placed_by_routines};
use super::shop::{self, BRIEF, HOT, NO_LIMIT, Ware};
use super::site::Site;
use super::traces;
use crate::checks;
use crate::feed;
use crate::http::{self, Call};
use crate::nodes::Lines;
use crate::{operator, wait};

/// Reference of the adjustment that marks the end of the change feed.
pub(super) const THE_END: &str = "the-end";

/// Most SKUs that have series in the metrics, as docs/reference/metrics.md says.
const SKUS_WITH_SERIES: usize = 200;

/// Waits until all short holds have expired.
pub(super) async fn holds_end(site: &Site) -> Result<()> {
    let admins = site.nodes.admins();
    wait::until("brief holds to end", QUIET_WITHIN, async || {
        for ware in shop::small(site.has_tour).into_iter().chain([BRIEF]) {
            if audit(*admins.first()?, ware.sku).await.ok()?.held > 0 {
                return None;
            }
        }
        Some(())
    })
    .await
}

/// The change feeds and reports of all members, by id. `whole` has the nodes that were not restarted in this round. The SKUs in
/// `more` are audited beside those of the shop.
pub(super) async fn close(
    site: &Site,
    recorder: &Arc<Recorder>,
    whole: &BTreeSet<u64>,
    more: &[&str],
) -> Result<(Vec<(Ledger, Vec<Event>)>, Closing)> {
    let admins = site.nodes.admins();
    let is_made = shop::adjust(recorder, (&site.nodes, &mut Lines::default()), HOT.sku, 1, THE_END).await;
    anyhow::ensure!(is_made, "the last adjustment was not made");
    checks::replicas_agree(&admins).await?;
    let mut ledgers = Vec::new();
    for &admin in &admins {
        ledgers.push(ledger(admin, recorder, u64::MAX).await?);
    }
    let mut closing = wait::until("audits under the same sessions", QUIET_WITHIN, async || books(site, recorder, more).await).await?;
    for ((id, &admin), (ledger, events)) in site.ids().into_iter().zip(&admins).zip(&ledgers) {
        let mut counters = counters(id, admin, recorder, &shop::wares(site.has_tour), whole.contains(&id)).await?;
        counters.accepted += recorder.accepted_before_skip(id);
        // The node may also have counted the orders of routines, which the oracle does not know.
        let known = ledger.orders().iter().filter(|order| order.node == id).count() as u64;
        counters.accepted -= placed_by_routines(events, id).min(counters.accepted.saturating_sub(known));
        closing.counters.push(counters);
    }
    Ok((ledgers, closing))
}

async fn audit(admin: SocketAddr, sku: &str) -> Result<Audit> {
    let told = http::call(admin, &Call::get(format!("/v1/skus/{sku}/audit"))).await?.expect(200)?;
    Ok(serde_json::from_value(told)?)
}

/// The change feed of a node: the ledger for the oracle, and the events of the SKUs with a line. It must not name a buyer who
/// was erased by `index`.
pub(super) async fn ledger(admin: SocketAddr, recorder: &Recorder, index: u64) -> Result<(Ledger, Vec<Event>)> {
    let (mut ledger, mut of_lines) = (Ledger::default(), Vec::new());
    let (erased, mut leak) = (recorder.erased_by(index), None);
    let reading = feed::read_with_text(admin, THE_END, |event, text| {
        if traces::find(text, &erased).is_some() {
            leak = Some(String::from_utf8_lossy(text).into_owned());
        }
        if is_of_a_routine(event) {
            of_lines.push(event.clone());
        } else {
            ledger.push(event, &mut recorder.book().history.names);
        }
    });
    tokio::time::timeout(LEDGER_WITHIN, reading).await.with_context(|| format!("the change feed of {admin} does not end"))??;
    anyhow::ensure!(leak.is_none(), "I5: the change feed of {admin} has an erased name: {leak:?}");
    Ok((ledger, of_lines))
}

/// The sessions and audits of all nodes. `None` if a session was opened or closed in the meantime: the oracle judges a slice by its
/// session.
async fn books(site: &Site, recorder: &Recorder, more: &[&str]) -> Option<Closing> {
    let (admins, ids) = (&site.nodes.admins(), &site.ids());
    let mut closing = Closing { sessions: sessions(admins, ids).await?, ..Closing::default() };
    for &admin in admins {
        for sku in shop::wares(site.has_tour).iter().map(|ware| ware.sku).chain(more.iter().copied()) {
            closing.audits.push((recorder.name(sku), audit(admin, sku).await.ok()?));
        }
    }
    (sessions(admins, ids).await? == closing.sessions).then_some(closing)
}

/// The session of each node; `None` until all have one.
pub(super) async fn sessions(admins: &[SocketAddr], ids: &[u64]) -> Option<BTreeMap<u64, u64>> {
    let status = operator::find_status(admins, |status| (status.leader == Some(status.node)).then_some(status)).await?;
    let sessions: BTreeMap<u64, u64> = status.members.iter().filter_map(|member| Some((member.id, member.session?))).collect();
    (sessions.len() == ids.len()).then_some(sessions)
}

/// The metrics of a node.
async fn counters(node: u64, admin: SocketAddr, recorder: &Recorder, wares: &[Ware], is_whole: bool) -> Result<Counters> {
    let answer = http::call(admin, &Call::get("/metrics")).await?;
    let accepted = answer.sample("holdfast_orders_total{outcome=\"accepted\"}").unwrap_or(0);
    let mut skus = Vec::new();
    // The shop's SKUs are the oldest, so they lose their series if the routines of a round have created that many.
    let page = String::from_utf8_lossy(&answer.body);
    let series = page.lines().filter(|line| line.starts_with("holdfast_held_units{") || line.starts_with("holdfast_sale_held_units{"));
    let is_full = series.count() >= SKUS_WITH_SERIES;
    for ware in wares.iter().filter(|_| !is_full) {
        let units = |name: &str| {
            let (prefix, label) = if ware.is_sale { ("sale_", "sale") } else { ("", "sku") };
            let series = format!("holdfast_{prefix}{name}_units{{{label}=\"{}\"}}", ware.sku);
            answer.sample(&series).with_context(|| format!("node {node} has no metric {series}"))
        };
        let (held, confirmed) = (units("held")?, units("confirmed")?);
        let (stock, available) = match ware {
            Ware { stock: NO_LIMIT, .. } => (NO_LIMIT, NO_LIMIT - held - confirmed),
            Ware { is_sale: true, .. } => (units("stock")?, units("available")?),
            _ => (units("stock")?, units("pool")? + units("slice")?),
        };
        skus.push(SkuCounters { sku: recorder.name(ware.sku), stock, available, held, confirmed });
    }
    Ok(Counters { node, accepted, is_whole, skus })
}
