//! Calls to the services of other nodes. All calls to one peer share a connection; responses come in any order.
//!
//! A caller's own timeout does not close the connection, so that one slow call does not fail the others. The connection is closed if calls
//! are pending and no response at all arrives for [`limits::CALL_SILENCE_MS`].

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream::{SplitSink, SplitStream};
use futures_util::{SinkExt, StreamExt};
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::task::yield_now;
use tokio::time::{Instant, sleep_until};
use tokio_util::task::AbortOnDropHandle;

use super::spares::Spares;
use crate::members::Purpose;
use crate::wire::{CallBody, CallRequest, CallResponse, Connection, WireError, pack, unpack};
use crate::{CallError, limits};

/// The body of a response; none if the other node cannot answer.
type Response = Result<Option<Bytes>, CallError>;

struct Call {
    body: CallBody,
    response: oneshot::Sender<Response>,
}

/// The queue, the concurrency limit and the connection task for calls to one peer.
struct PeerCalls {
    queue: mpsc::Sender<Call>,
    permits: Arc<Semaphore>,
    _task: AbortOnDropHandle<()>,
}

/// This node's outgoing calls to all peers. Dropping this value ends them.
pub(crate) struct Calls {
    spares: Spares,
    peers: Mutex<BTreeMap<u64, PeerCalls>>,
}

impl std::fmt::Debug for Calls {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Calls").finish_non_exhaustive()
    }
}

impl Calls {
    pub(crate) fn new(spares: Spares) -> Self {
        Self { spares, peers: Mutex::default() }
    }

    /// Calls `peer` and waits for `timeout` at most. If the future is dropped, the peer may or may not have handled the call.
    pub(crate) async fn call(&self, peer: u64, body: CallBody, timeout: Duration) -> Response {
        let (queue, permits) = self.peer(peer);
        let _permit = permits.try_acquire_owned().map_err(|_| CallError::Overloaded)?;
        let (response, responded) = oneshot::channel();
        // Cannot fail, because the queue has room for as many calls as there are permits.
        queue.try_send(Call { body, response }).map_err(|_| CallError::Overloaded)?;
        match tokio::time::timeout(timeout, responded).await {
            Ok(response) => response.unwrap_or(Err(CallError::Broken)),
            Err(_) => Err(CallError::Timeout),
        }
    }

    fn peer(&self, peer: u64) -> (mpsc::Sender<Call>, Arc<Semaphore>) {
        let mut peers = self.peers.lock().unwrap_or_else(PoisonError::into_inner);
        let calls = peers.entry(peer).or_insert_with(|| {
            let (queue, calls) = mpsc::channel(limits::CALLS_IN_FLIGHT);
            let task = AbortOnDropHandle::new(tokio::spawn(run(self.spares.clone(), peer, calls)));
            PeerCalls { queue, permits: Arc::new(Semaphore::new(limits::CALLS_IN_FLIGHT)), _task: task }
        });
        (calls.queue.clone(), Arc::clone(&calls.permits))
    }
}

/// Connects when there is a call to make, and again after the connection broke.
async fn run(spares: Spares, peer: u64, mut calls: mpsc::Receiver<Call>) {
    while let Some(first) = calls.recv().await {
        if let Ok(connection) = spares.take(peer, "", Purpose::Forward).await {
            exchange(connection, first, &mut calls).await;
            spares.discard(peer);
        } else {
            refuse(first);
            while let Ok(call) = calls.try_recv() {
                refuse(call);
            }
        }
    }
}

fn refuse(call: Call) {
    // The caller may have stopped waiting.
    drop(call.response.send(Err(CallError::Unreachable)));
}

const SILENCE: Duration = Duration::from_millis(limits::CALL_SILENCE_MS);

/// Calls that wait for a response. When the connection ends, this is dropped and they fail with [`CallError::Broken`].
struct Pending(Mutex<Due>);

struct Due {
    /// The pending calls by id. Includes calls whose caller has stopped waiting, because the peer responds to those too.
    responses: BTreeMap<u64, oneshot::Sender<Response>>,
    /// When the current silence began: at the last response, or when a call was sent while none was pending.
    since: Instant,
}

impl Pending {
    fn new() -> Self {
        Self(Mutex::new(Due { responses: BTreeMap::new(), since: Instant::now() }))
    }

    fn due(&self) -> MutexGuard<'_, Due> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn register(&self, id: u64, response: oneshot::Sender<Response>) {
        let mut due = self.due();
        // Callers that stopped waiting leave their entry behind. Remove those entries now and then, to keep the map small.
        if due.responses.len() >= 2 * limits::CALLS_IN_FLIGHT {
            due.responses.retain(|_, response| !response.is_closed());
        }
        if due.responses.is_empty() {
            due.since = Instant::now();
        }
        due.responses.insert(id, response);
    }

    fn take(&self, id: u64) -> Option<oneshot::Sender<Response>> {
        let mut due = self.due();
        due.since = Instant::now();
        due.responses.remove(&id)
    }

    /// Returns when responses are due and none has come for [`SILENCE`].
    async fn silence(&self) {
        loop {
            let until = {
                let due = self.due();
                let since = if due.responses.is_empty() { Instant::now() } else { due.since };
                since + SILENCE
            };
            if until <= Instant::now() {
                return;
            }
            sleep_until(until).await;
            // If this process was paused, responses may have arrived that are not read yet. Let the reader run before checking again.
            yield_now().await;
        }
    }
}

async fn exchange(connection: Connection, first: Call, calls: &mut mpsc::Receiver<Call>) {
    let (sink, stream) = connection.split();
    let pending = Pending::new();
    // Reading and writing never wait for each other: two nodes that both wait to write would deadlock.
    let ended = tokio::select! {
        ended = write(sink, first, calls, &pending) => ended,
        ended = read(stream, &pending) => ended,
        () = pending.silence() => Err(WireError::Io(io::ErrorKind::TimedOut.into())),
    };
    if let Err(error) = ended {
        tracing::debug!(%error, "forward connection ended");
    }
}

async fn write(
    mut sink: SplitSink<Connection, Bytes>,
    first: Call,
    calls: &mut mpsc::Receiver<Call>,
    pending: &Pending,
) -> Result<(), WireError> {
    let mut id = 0;
    let mut next = Some(first);
    while let Some(call) = next {
        if !call.response.is_closed() {
            id += 1;
            pending.register(id, call.response);
            sink.feed(pack(&CallRequest { id, body: call.body })).await?;
        }
        next = calls.try_recv().ok();
        if next.is_none() {
            sink.flush().await?;
            next = calls.recv().await;
        }
    }
    Ok(())
}

async fn read(mut stream: SplitStream<Connection>, pending: &Pending) -> Result<(), WireError> {
    while let Some(frame) = stream.next().await {
        let response: CallResponse = unpack(&frame?)?;
        if let Some(waiting) = pending.take(response.id) {
            drop(waiting.send(Ok(response.body)));
        }
    }
    Err(WireError::Closed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_connection_is_silent_only_while_responses_are_due() {
        let (pending, moment) = (Pending::new(), Duration::from_millis(20));
        let is_silent = async || tokio::time::timeout(moment, pending.silence()).await.is_ok();
        let long_ago = || pending.due().since -= SILENCE;
        long_ago();
        assert!(!is_silent().await, "nothing is due");
        for id in [1, 2] {
            pending.register(id, oneshot::channel().0);
        }
        assert!(!is_silent().await, "the first call was made just now");
        long_ago();
        pending.take(1).unwrap();
        assert!(!is_silent().await, "a response came just now");
        long_ago();
        assert!(is_silent().await);
    }
}
