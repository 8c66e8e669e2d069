//! `GET /v1/events`: the change feed as server-sent events.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::response::sse::{Event as Frame, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use futures_util::{FutureExt, Stream, StreamExt, stream};
use holdfast_api::headers::{HOLDFAST_CLUSTER, LAST_EVENT_ID};
use holdfast_api::{EventId, FeedQuery, ProblemType};
use holdfast_inventory::{LogIndex, check_visible};
use holdfast_storage::LogPosition;
use http::header::{AUTHORIZATION, CACHE_CONTROL};
use http::{HeaderMap, HeaderName, HeaderValue};
use tokio::sync::Semaphore;

use super::all::All;
use super::history::{self, Ended, Refunds, Selection};
use super::one_buyer::OneBuyer;
use super::{FOLLOW_EVENTS, after, position};
use crate::app::OpenStream;
use crate::gate::{Caller, Share};
use crate::limits::{EVENT_KEEP_ALIVE, EVENT_RETRY_MS};
use crate::port::{Port, Unavailable};
use crate::reply::{Reply, problem};
use crate::request::params::QueryOf;

/// Turns off response buffering in nginx, and in hosting platforms that use it.
const X_ACCEL_BUFFERING: HeaderName = HeaderName::from_static("x-accel-buffering");
/// Forbids proxies to compress or cache a stream, which would delay its events.
const PASSED_ON_AS_IT_IS: HeaderValue = HeaderValue::from_static("no-store, no-transform");

/// Streams all events: for operators.
pub(crate) async fn events_all<P: Port>(caller: Caller<P>, query: QueryOf<FeedQuery>, headers: HeaderMap) -> Response {
    let outcome = open(&caller, &caller.feeds.admin, with_shown_buyer(&caller, query), Refunds::Also, &headers).await;
    caller.respond(outcome)
}

/// Streams the events of one buyer's orders, or the refunds of all buyers to a shop.
pub(crate) async fn events_own<P: Port>(caller: Caller<P>, query: QueryOf<FeedQuery>, headers: HeaderMap) -> Response {
    let checked = |query: FeedQuery| match (&query.buyer, query.refunds) {
        (Some(_), _) => Ok(query),
        (None, Some(true)) if query.sales == Some(true) => Err(Reply::malformed_at("query/sales", "Only the admin listener has `sales`.")),
        (None, Some(true)) => caller.may_read_refunds().map(|()| query),
        (None, _) => Err(Reply::malformed_at("query/buyer", "The buyer is missing. Add ?buyer=… to the URL.")),
    };
    let query = with_shown_buyer(&caller, query).and_then(checked);
    // A crowd of buyers must not take the shop's place.
    let places = if query.as_ref().is_ok_and(|query| query.buyer.is_none()) { &caller.feeds.admin } else { &caller.feeds.api };
    let outcome = open(&caller, places, query, Refunds::Only, &headers).await;
    caller.respond(outcome)
}

fn with_shown_buyer<P: Port>(caller: &Caller<P>, query: QueryOf<FeedQuery>) -> Result<FeedQuery, Reply> {
    let mut query = query.get()?;
    query.buyer = caller.shown_buyer(query.buyer.take())?;
    Ok(query)
}

/// Opens an event stream. The semaphore `places` limits the open streams, and this stream holds one permit until it ends. `refunds` is what
/// `refunds=true` means at this listener.
async fn open<P: Port>(
    caller: &Caller<P>,
    places: &Arc<Semaphore>,
    query: Result<FeedQuery, Reply>,
    refunds: Refunds,
    headers: &HeaderMap,
) -> Result<Response, Reply> {
    let query = query?;
    if let Some(buyer) = &query.buyer {
        check_visible(buyer).map_err(|error| Reply::malformed_at("query/buyer", format!("The buyer {error}.")))?;
    }
    let (sales, follows) = (query.sales == Some(true), query.follow != Some(false));
    if sales && query.buyer.is_some() {
        return Err(Reply::malformed_at("query/sales", "A buyer's feed has only orders. Leave out `sales` or `buyer`."));
    }
    let refunds = if query.refunds == Some(true) { refunds } else { Refunds::No };
    if refunds != Refunds::No && query.buyer.is_some() {
        return Err(Reply::malformed_at("query/refunds", "A buyer's feed has only orders. Leave out `refunds` or `buyer`."));
    }
    if caller.port.stopping().is_cancelled() {
        return Err(problem::of_unavailable(Unavailable::Draining));
    }
    caller.require_bootstrapped()?;
    let now = *caller.port.applied().borrow();
    let next = start(headers, query.from, now)?;
    let counted = caller.take_share(Share::Stream)?;
    if !follows || !position::is_reached(caller, next) {
        // The client may have got `next` from a node that is ahead. And a feed that ends must have what any node has acknowledged.
        caller.wait_for_read_index().await?;
        position::refuse_future(caller, next, if headers.contains_key(LAST_EVENT_ID) { "header/last-event-id" } else { "query/from" })?;
    }
    let permit = Arc::clone(places).try_acquire_owned().map_err(|_| too_many())?;
    let open = OpenStream::new(caller.metrics.event_streams.clone(), permit);
    let refused = caller.clone().until_refused(&FOLLOW_EVENTS, headers.get(AUTHORIZATION).cloned()).map(move |()| drop(counted));
    let until = (!follows).then(|| history::end(caller));
    let selection = Selection { imported: query.imported != Some(false), sales, refunds, until };
    let mut response = match query.buyer {
        None => {
            let all = All::new(caller, next, selection, open);
            answer(next, frames(all, until, |mut feed| async move { (feed.frame().await, feed) }).take_until(refused))
        }
        Some(buyer) => {
            let own = OneBuyer::new(caller, &buyer, next, selection, open);
            answer(next, frames(own, until, |mut feed| async move { (feed.frame().await, feed) }).take_until(refused))
        }
    };
    let cluster = HeaderValue::try_from(format!("{:032x}", caller.port.cluster_id())).map_err(|_| Reply::internal())?;
    response.headers_mut().insert(HOLDFAST_CLUSTER, cluster);
    Ok(response)
}

/// The frames that `next` takes from `feed`, and then `caught-up` if the feed has reached `until`.
fn frames<T, F>(feed: T, until: Option<LogPosition>, next: fn(T) -> F) -> impl Stream<Item = Frame>
where
    F: Future<Output = (Result<Frame, Ended>, T)>,
{
    stream::unfold(Some(feed), move |feed| async move {
        match next(feed?).await {
            (Ok(frame), feed) => Some((frame, Some(feed))),
            (Err(Ended::CaughtUp), _) => Some((Frame::default().id(before(until?).to_string()).event(FeedQuery::CAUGHT_UP), None)),
            (Err(Ended::BrokenOff), _) => None,
        }
    })
}

/// Builds the response that streams `frames`, the server-sent events from the log position `start` on.
///
/// An extra first frame without an event has three purposes. It sets a random reconnection delay, so that the clients of a stopped node do
/// not all reconnect at once. It starts the body, without which some proxies do not forward the response head. And its id is the position
/// before `start`, so that a client that disconnects before the first event misses nothing.
fn answer(start: LogPosition, frames: impl Stream<Item = Frame> + Send + 'static) -> Response {
    let first = Frame::default().retry(Duration::from_millis(rand::random_range(EVENT_RETRY_MS))).id(before(start).to_string());
    let frames = stream::iter([first]).chain(frames).map(Ok::<_, Infallible>);
    let mut response = Sse::new(frames).keep_alive(KeepAlive::new().interval(EVENT_KEEP_ALIVE)).into_response();
    let headers = response.headers_mut();
    headers.insert(X_ACCEL_BUFFERING, HeaderValue::from_static("no"));
    headers.insert(CACHE_CONTROL, PASSED_ON_AS_IT_IS);
    response
}

/// The event id just before a log position. As `Last-Event-ID`, it makes a stream resume at that position. Nothing precedes index 0, so the
/// stream then resumes at index 1. That skips nothing, because the log begins at 1.
fn before((LogIndex(index), position): LogPosition) -> EventId {
    position.checked_sub(1).map_or(EventId { index: index.saturating_sub(1), position: u16::MAX }, |position| EventId { index, position })
}

fn too_many() -> Reply {
    Reply::new(ProblemType::Overloaded, "This node has the maximum number of event streams open. Connect to another node, or repeat later.")
}

/// The start of a stream: after `Last-Event-ID`, else at the index `from`, else after the entries applied so far.
fn start(headers: &HeaderMap, from: Option<u64>, applied: LogIndex) -> Result<LogPosition, Reply> {
    if let Some(value) = headers.get(LAST_EVENT_ID) {
        let text = value.to_str().unwrap_or_default().trim();
        let last: EventId = text.parse().map_err(|error| Reply::malformed_at("header/last-event-id", format!("Last-Event-ID {error}.")))?;
        return Ok(after((LogIndex(last.index), last.position)));
    }
    Ok((from.map_or(LogIndex(applied.0.saturating_add(1)), LogIndex), 0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_continues_after_the_last_event_id() {
        let at = |text: &'static str| HeaderMap::from_iter([(HeaderName::from_static(LAST_EVENT_ID), HeaderValue::from_static(text))]);
        let log_position = |index, position| (LogIndex(index), position);
        assert_eq!(start(&at("7-3"), Some(1), LogIndex(9)).unwrap(), log_position(7, 4));
        assert_eq!(start(&at("7-65535"), None, LogIndex(9)).unwrap(), log_position(8, 0));
        assert_eq!(start(&HeaderMap::new(), Some(5), LogIndex(9)).unwrap(), log_position(5, 0));
        assert_eq!(start(&HeaderMap::new(), None, LogIndex(9)).unwrap(), log_position(10, 0));
        assert_eq!(start(&at("yesterday"), None, LogIndex(9)).unwrap_err().kind, ProblemType::Malformed);
    }
}
