//! One joined request: sends it, and gives each call what a single request would have got.

use holdfast_api::{headers, paths};
use http::{HeaderValue, StatusCode};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::lane::{Deadlines, Group, Queued, Slot, locked};
use super::results::{OneResult, split};
use super::{Kind, Outcome};
use crate::Client;
use crate::call::{Attempt, Call};
use crate::copies::was_delivered_once;
use crate::endpoints::Listener;
use crate::fate::Effect;
use crate::limits::{MAX_JOINED_CONFIRM_BYTES, USUAL_ITEM_BYTES};
use crate::pace::SharedRetries;
use crate::transport::{NodeRequest, Reply};

/// The fields of a problem from which the HTTP status and the stamp header are rebuilt for one call of a joined request.
#[derive(Deserialize)]
struct ProblemHead {
    status: u16,
    stamp_ms: Option<u64>,
}

/// Encodes a call as an item of a batch: `name` and the fields of `body`. `name` is an order's idempotency key, or a confirm's order id.
/// Returns `None` if the call must be sent alone.
pub(crate) fn item(kind: Kind, name: &str, body: &impl Serialize) -> Option<Vec<u8>> {
    let mut item = Vec::with_capacity(USUAL_ITEM_BYTES);
    item.extend_from_slice(if kind == Kind::Order { b"{\"idempotency_key\":" } else { b"{\"id\":" });
    serde_json::to_writer(&mut item, name).ok()?;
    let brace = item.len();
    serde_json::to_writer(&mut item, body).ok()?;
    if item[brace..] == *b"{}" {
        item.remove(brace);
    } else {
        item[brace] = b',';
    }
    // Do not join an oversized confirm, which would fail the whole request. Do not join a confirm with an empty order id either: a single
    // request has the id in its path, so joining would change the error.
    (kind == Kind::Order || (!name.is_empty() && item.len() <= MAX_JOINED_CONFIRM_BYTES)).then_some(item)
}

impl Client {
    /// Sends the calls of `group` that still wait as one request, and gives each its outcome. A call that gets no outcome is then sent
    /// alone.
    pub(super) async fn send_joined(self, kind: Kind, mut group: Group, slot: Option<Slot>) {
        let (path, start) = match kind {
            Kind::Order => (paths::ORDERS_BATCH, r#"{"joined":true,"orders":["#),
            Kind::Confirm => (paths::ORDERS_CONFIRMS, r#"{"confirms":["#),
        };
        let call = Call::write(Listener::Api, Effect::Bounded, path.to_owned()).of(kind.traffic());
        let Some(turn_deadline) = group.calls.iter().map(|call| call.deadlines.turn).max() else { return };
        let sending = |request: &mut NodeRequest, until| {
            let (now, flow) = (Instant::now(), self.shared.flow(kind.traffic()));
            let is_overdue =
                |Deadlines { turn, rush }| turn < now || rush.is_some_and(|rush| rush < now && flow.rush_after(rush).is_some());
            // The retry loop of such a call decides how it ends.
            for overdue in group.calls.extract_if(.., |call| is_overdue(call.deadlines)) {
                drop(overdue.caller.send(Outcome::Rejected));
            }
            let mut sent = locked(&group.sent);
            sent.note_sent(Effect::Bounded, until);
            group.calls.retain(|call| !call.caller.is_closed());
            drop(sent);
            let mut body = Vec::with_capacity(start.len() + group.bytes + "]}".len());
            body.extend_from_slice(start.as_bytes());
            for Queued { item, .. } in &group.calls {
                body.extend_from_slice(item);
                body.push(b',');
            }
            body.pop_if(|last| *last == b',');
            body.extend_from_slice(b"]}");
            request.body = Some(body.into());
            !group.calls.is_empty()
        };
        let attempt = self.attempt(&call, turn_deadline, None, sending).await;
        drop(slot);
        let Some(attempt) = attempt.ok().filter(|_| !group.calls.is_empty()) else { return };
        let outcomes = self.outcomes(kind, &attempt, group.calls.len());
        for (Queued { caller, .. }, outcome) in group.calls.into_iter().zip(outcomes) {
            drop(caller.send(outcome));
        }
    }

    fn outcomes(&self, kind: Kind, attempt: &Attempt, count: usize) -> Vec<Outcome> {
        let for_all = |outcome: &dyn Fn() -> Outcome| std::iter::repeat_with(outcome).take(count).collect();
        let retries = SharedRetries::new();
        let reply = match &attempt.answer {
            Ok(reply) if !reply.status.is_server_error() && reply.status != StatusCode::TOO_MANY_REQUESTS => reply,
            _ => return for_all(&|| Outcome::Failed(Box::new(attempt.clone()), retries.clone())),
        };
        match split(&reply.body) {
            Some(results) if reply.status == StatusCode::OK && results.len() == count => {
                let is_served = |problem| serde_json::from_str::<ProblemHead>(problem).is_ok_and(|head| head.status < 500);
                if results.iter().any(|result| result.problem.is_none_or(is_served)) {
                    self.shared.flow(kind.traffic()).note_served();
                }
                results.into_iter().map(|result| self.outcome(kind, attempt, reply, result, &retries)).collect()
            }
            _ => {
                tracing::debug!(?kind, status = reply.status.as_u16(), "a joined request was not served, so its calls go alone");
                self.joiner.iter().for_each(|joiner| joiner.pause(kind));
                // A 4xx status proves that nothing happened only if no other node got the request. A proxy may have sent a copy to a node
                // that served it.
                let had_no_effect = reply.status.is_client_error() && was_delivered_once(reply);
                for_all(&|| if had_no_effect { Outcome::Rejected } else { Outcome::Alone(None) })
            }
        }
    }

    fn outcome(&self, kind: Kind, attempt: &Attempt, whole: &Reply, result: OneResult<'_>, retries: &SharedRetries) -> Outcome {
        let part = |json: &str| whole.body.slice_ref(json.as_bytes());
        let Some(body) = result.problem.map(part) else {
            return Outcome::Order { json: result.order.map_or_default(part), plain: result.plain, replayed: result.replayed };
        };
        let head = serde_json::from_slice::<ProblemHead>(&body).ok().filter(|head| head.status >= 400);
        let Some((status, stamp)) = head.and_then(|head| Some((StatusCode::from_u16(head.status).ok()?, head.stamp_ms))) else {
            return Outcome::Alone(None);
        };
        let mut reply = Reply { status, headers: whole.headers.clone(), body };
        // Use this result's own stamp. The header of the whole response may have the stamp of another result.
        reply.headers.remove(headers::HOLDFAST_STAMP);
        if let Some(stamp) = stamp {
            reply.headers.insert(headers::HOLDFAST_STAMP, HeaderValue::from(stamp));
        }
        self.learn_from(Listener::Api, kind.traffic(), attempt.node_index, &reply);
        let attempt = Attempt { node_index: attempt.node_index, apply_before: attempt.apply_before, answer: Ok(reply) };
        Outcome::Failed(Box::new(attempt), retries.clone())
    }
}
