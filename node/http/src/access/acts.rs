//! `GET /v1/access/log`: the audit log, newest entry first.

use std::sync::Arc;

use axum::response::Response;
use holdfast_api::{Act, ActPage, ActQuery, Time};
use holdfast_inventory::LogIndex;
use holdfast_node_access::Role;
use holdfast_storage::StoredAuditEntry;
use http::StatusCode;

use crate::app::MissingHistory;
use crate::gate::Caller;
use crate::limits::MIN_SCANNED_ACTS;
use crate::orders::{behind, blocking};
use crate::port::Port;
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, json_answer};
use crate::request::paging::page_limit;
use crate::request::params::QueryOf;

/// Lists the entries of the audit log.
pub(crate) async fn list_acts<P: Port>(caller: Caller<P>, query: QueryOf<ActQuery>) -> Response {
    let page = async { page(&caller, query.get()?).await }.await;
    caller.respond(page.map(|page| json_answer(StatusCode::OK, &page)))
}

async fn page<P: Port>(caller: &Caller<P>, query: ActQuery) -> Result<ActPage, Reply> {
    let limit = page_limit(query.limit)?;
    if query.before.is_none() {
        // Catch up first: the newest entries may have been written through other nodes.
        caller.port.linearize().await.map_err(of_unavailable)?;
    }
    let (app, before) = (Arc::clone(caller), query.before.map(LogIndex));
    let lacks = MissingHistory::of(caller);
    let lost = lacks.lost();
    let is_merchant = caller.is_limited_to(Role::Merchant);
    let is_shown = |entry: &StoredAuditEntry| !is_merchant || is_about_sales(entry);
    let scanned = if is_merchant { limit.max(MIN_SCANNED_ACTS) } else { limit };
    let mut found = blocking(move || app.port.orders().audit_entries(before, scanned, &lost)).await?.ok_or_else(behind)?;
    let cutoff = found.iter().filter(|entry| is_shown(entry)).nth(limit - 1).map(|entry| entry.index);
    found.retain(|entry| Some(entry.index) >= cutoff);
    let mut page = ActPage::default();
    page.next = found.last().map(|last| last.index.0);
    let (oldest, end) = ((LogIndex(page.next.unwrap_or(0)), 0), (before.unwrap_or(LogIndex(u64::MAX)), 0));
    page.gaps = lacks.lost().iter().filter(|range| range.meets(oldest, end)).map(|range| lacks.name(range)).collect();
    page.history_begin = caller.history_begin().filter(|_| page.next.is_none());
    page.acts = found.into_iter().filter(is_shown).map(to_api).collect();
    Ok(page)
}

fn is_about_sales(entry: &StoredAuditEntry) -> bool {
    matches!(entry.audit_entry.action.what.split(' ').next(), Some("sku" | "call-off" | "plan" | "line" | "order"))
}

fn to_api(StoredAuditEntry { index, stamp, audit_entry }: StoredAuditEntry) -> Act {
    let refused = audit_entry.result.refusal().map(|refusal| refusal.to_string());
    Act { index: index.0, at: Time(stamp.0), who: audit_entry.who.to_string(), act: audit_entry.action.to_string(), refused }
}
