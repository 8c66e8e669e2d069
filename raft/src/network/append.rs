//! Streams log entries to one follower. A stream has a connection to itself; responses come in the order of the requests.
//!
//! One task writes and reads. It takes requests from the input only while the stream of responses is polled, and takes as many as fit into
//! the connection's write buffer. The stream is complete when the input has ended and every request has its response. The next stream may
//! then reuse the connection. The leader never half-closes the connection, because some proxies do not pass that on. If the responses end
//! before the stream is complete, the connection counts as broken, never as a success.
//!
//! A request that only announces a commit may be sent late, or never: see `notices`.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_util::{Sink, Stream, StreamExt};
use openraft::base::BoxStream;
use openraft::errors::{RPCError, Unreachable};
use openraft::raft::{AppendEntriesRequest, AppendResult};
use tokio::time::{Instant, Sleep};

use super::notices::Notices;
use crate::adapter::types::TypeConfig;
use crate::limits;
use crate::wire::{Append, Appended, Connection, WireError, pack, unpack};

/// An item of the response stream.
type Item = Result<AppendResult<TypeConfig>, RPCError<TypeConfig>>;

/// How a stream ended, unless the follower refused a request.
pub(super) enum End {
    /// Every request has its response, so the connection can be reused.
    Complete(Box<Connection>),
    Broken(WireError),
}

/// Sends the append requests of `input`, and yields the responses. Ends after the first response that is not a success. Calls `ended` when
/// the stream is complete or its connection breaks.
pub(super) fn stream<S>(
    connection: Connection,
    input: S,
    notices: Notices,
    ended: impl FnOnce(End) + Send + 'static,
) -> BoxStream<'static, Item>
where
    S: Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + Unpin + 'static,
{
    let exchange = Exchange { connection, input: Some(input), notices, pending: 0, respond_by: Instant::now(), timer: None };
    let mut running = Some((exchange, ended));
    Box::pin(futures_util::stream::poll_fn(move |cx| {
        let Some((exchange, _)) = &mut running else { return Poll::Ready(None) };
        let response = ready!(exchange.poll_next(cx));
        let item = response.as_ref().map(Clone::clone).map_err(unreachable).transpose();
        match (running.take_if(|_| !matches!(response, Ok(Some(Ok(_))))), response) {
            (Some((exchange, ended)), Ok(None)) => ended(End::Complete(Box::new(exchange.connection))),
            (Some((_, ended)), Err(error)) => ended(End::Broken(error)),
            _ => {}
        }
        Poll::Ready(item)
    }))
}

struct Exchange<S> {
    connection: Connection,
    /// The requests to send. `None` once that stream has ended.
    input: Option<S>,
    notices: Notices,
    /// Requests that were sent and have no response yet.
    pending: usize,
    /// Deadline of the next response, if a request is pending.
    respond_by: Instant,
    /// Wakes the task to check `respond_by`.
    timer: Option<Pin<Box<Sleep>>>,
}

impl<S> Exchange<S>
where
    S: Stream<Item = AppendEntriesRequest<TypeConfig>> + Unpin,
{
    /// Sends the requests that are ready, and polls for the next response. Yields `None` after the last response.
    fn poll_next(&mut self, cx: &mut Context<'_>) -> Poll<Result<Option<AppendResult<TypeConfig>>, WireError>> {
        match (self.poll_write(cx), self.poll_response(cx)) {
            // Responses that arrived before the connection broke come first.
            (_, Poll::Ready(Ok(response))) => Poll::Ready(Ok(response)),
            (Poll::Ready(Err(error)), _) | (_, Poll::Ready(Err(error))) => Poll::Ready(Err(error)),
            (_, Poll::Pending) => Poll::Pending,
        }
    }

    /// Sends the requests that are ready. Returns `Ready` when they are written.
    fn poll_write(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), WireError>> {
        while self.input.is_some() {
            ready!(Pin::new(&mut self.connection).poll_ready(cx))?;
            let Poll::Ready(Some(request)) = self.poll_request(cx) else { break };
            if self.pending == 0 {
                self.respond_by = Instant::now() + RESPOND_WITHIN;
            }
            self.pending += 1;
            Pin::new(&mut self.connection).start_send(pack(&Append::from(&request)))?;
        }
        Pin::new(&mut self.connection).poll_flush(cx).map_err(WireError::Io)
    }

    /// The next request to send; none after the last one.
    fn poll_request(&mut self, cx: &mut Context<'_>) -> Poll<Option<AppendEntriesRequest<TypeConfig>>> {
        while let Some(input) = &mut self.input {
            match input.poll_next_unpin(cx) {
                Poll::Ready(Some(request)) => {
                    if let Some(request) = self.notices.offer(request) {
                        return Poll::Ready(Some(request));
                    }
                }
                Poll::Ready(None) => self.input = None,
                Poll::Pending => return self.notices.poll_due(cx).map(Some),
            }
        }
        Poll::Ready(self.notices.take())
    }

    /// The next response; none after the last one.
    fn poll_response(&mut self, cx: &mut Context<'_>) -> Poll<Result<Option<AppendResult<TypeConfig>>, WireError>> {
        if self.input.is_none() && self.pending == 0 {
            return Poll::Ready(Ok(None));
        }
        let Poll::Ready(frame) = self.connection.poll_next_unpin(cx) else { return self.poll_timer(cx) };
        let response = unpack::<Appended>(&frame.ok_or(WireError::Closed)??)?;
        self.pending = self.pending.checked_sub(1).ok_or_else(|| WireError::Malformed("it responds to no request".into()))?;
        self.respond_by = Instant::now() + RESPOND_WITHIN;
        Poll::Ready(Ok(Some(response.into())))
    }

    /// Fails when a response is late. Without a pending request the connection may stay idle.
    fn poll_timer<T>(&mut self, cx: &mut Context<'_>) -> Poll<Result<T, WireError>> {
        loop {
            let now = Instant::now();
            let is_pending = self.pending > 0;
            if is_pending && now >= self.respond_by {
                return Poll::Ready(Err(WireError::Io(io::ErrorKind::TimedOut.into())));
            }
            let until = if is_pending { self.respond_by } else { now + RESPOND_WITHIN };
            // The timer is not reset for each response, so it may fire for a deadline that was already met. It never fires after
            // `respond_by`.
            let timer = self.timer.get_or_insert_with(|| Box::pin(tokio::time::sleep_until(until)));
            ready!(timer.as_mut().poll(cx));
            timer.as_mut().reset(until);
        }
    }
}

const RESPOND_WITHIN: Duration = Duration::from_millis(limits::APPEND_RESPONSE_MS);

/// Reports a connection fault; openraft backs off and tries again.
pub(crate) fn unreachable(error: &(impl std::error::Error + 'static)) -> RPCError<TypeConfig> {
    Unreachable::new(error).into()
}

#[cfg(test)]
mod tests {
    use openraft::EntryPayload;
    use openraft::raft::AppendError;
    use tokio::net::{TcpListener, TcpStream};
    use tokio::sync::mpsc;

    use super::*;
    use crate::adapter::types::{LogEntry, Vote};
    use crate::network::Waiting;
    use crate::network::notices::tests::{batch, id, notice};
    use crate::wire;

    /// A request with the entries after `prev` up to and including `last`.
    fn request(prev: u64, last: u64) -> AppendEntriesRequest<TypeConfig> {
        let entries = (prev + 1..=last).map(|index| LogEntry { log_id: id(index), payload: EntryPayload::Blank }).collect();
        AppendEntriesRequest { vote: Vote::new_committed(1, 1), prev_log_id: Some(id(prev)), entries, leader_commit: None }
    }

    /// An append stream under test, which a background task polls, with its input, its responses and the follower's end of the connection.
    struct Rig {
        input: Option<mpsc::UnboundedSender<AppendEntriesRequest<TypeConfig>>>,
        responses: mpsc::UnboundedReceiver<Item>,
        follower: Connection,
        end: tokio::sync::oneshot::Receiver<End>,
    }

    impl Rig {
        async fn new() -> Rig {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let (near, far) = tokio::join!(TcpStream::connect(listener.local_addr().unwrap()), listener.accept());
            let [near, follower] = [near.unwrap(), far.unwrap().0].map(wire::connection);
            let (input, mut requests) = mpsc::unbounded_channel();
            let (output, responses) = mpsc::unbounded_channel();
            let (report, end) = tokio::sync::oneshot::channel();
            let ended = move |end| drop(report.send(end));
            let mut stream =
                stream(near, futures_util::stream::poll_fn(move |cx| requests.poll_recv(cx)), Waiting::default().notices(2), ended);
            tokio::spawn(async move {
                while let Some(response) = stream.next().await {
                    output.send(response).unwrap();
                }
            });
            Rig { input: Some(input), responses, follower, end }
        }

        /// Sends a request and waits until the follower has it.
        async fn send(&mut self, request: AppendEntriesRequest<TypeConfig>) {
            let expected = pack(&Append::from(&request));
            self.input.as_ref().unwrap().send(request).unwrap();
            assert_eq!(self.follower.next().await.unwrap().unwrap(), expected[..]);
        }

        async fn respond(&mut self, response: AppendResult<TypeConfig>) {
            wire::send(&mut self.follower, &Appended::from(&response)).await.unwrap();
        }

        async fn next(&mut self) -> Option<Item> {
            self.responses.recv().await
        }
    }

    #[tokio::test]
    async fn a_refusal_ends_the_stream() {
        let mut rig = Rig::new().await;
        rig.send(request(0, 3)).await;
        rig.send(request(3, 3)).await;
        let replaced = Err(AppendError::HigherVote(Vote::new_committed(2, 2)));
        rig.respond(Ok(Some(id(3)))).await;
        rig.respond(replaced.clone()).await;
        assert_eq!(rig.next().await.unwrap().unwrap(), Ok(Some(id(3))));
        assert_eq!(rig.next().await.unwrap().unwrap(), replaced);
        assert!(rig.next().await.is_none());
    }

    #[tokio::test]
    async fn a_response_is_yielded_while_later_entries_are_pending() {
        let mut rig = Rig::new().await;
        rig.send(request(0, 3)).await;
        rig.send(request(3, 5)).await;
        for index in [3, 5] {
            rig.respond(Ok(Some(id(index)))).await;
            assert_eq!(rig.next().await.unwrap().unwrap(), Ok(Some(id(index))));
        }
        rig.input = None;
        assert!(rig.next().await.is_none(), "the stream ends although the follower closes nothing, as behind some relays");
        let Ok(End::Complete(mut connection)) = rig.end.await else { panic!("the stream was complete") };
        wire::send(&mut connection, &Append::from(&request(5, 6))).await.unwrap();
        assert_eq!(rig.follower.next().await.unwrap().unwrap(), pack(&Append::from(&request(5, 6)))[..]);
    }

    #[tokio::test]
    async fn a_held_notice_is_sent_after_its_delay_and_before_the_end() {
        let mut rig = Rig::new().await;
        rig.send(batch(5)).await;
        rig.send(notice(5)).await;
        rig.send(batch(6)).await;
        rig.input.take().unwrap().send(notice(6)).unwrap();
        assert_eq!(rig.follower.next().await.unwrap().unwrap(), pack(&Append::from(&notice(6)))[..]);
        for index in [5, 5, 6, 6] {
            rig.respond(Ok(Some(id(index)))).await;
        }
        assert!(matches!(rig.end.await, Ok(End::Complete(_))));
        assert!(rig.follower.next().await.is_none());
    }

    #[tokio::test]
    async fn an_end_before_the_last_response_is_an_error() {
        let mut rig = Rig::new().await;
        rig.send(request(0, 1)).await;
        let Rig { mut responses, follower, .. } = rig;
        drop(follower);
        assert!(responses.recv().await.unwrap().is_err());
        assert!(responses.recv().await.is_none());
    }

    #[tokio::test]
    async fn a_response_without_a_request_is_an_error() {
        let mut rig = Rig::new().await;
        rig.respond(Ok(None)).await;
        assert!(rig.next().await.unwrap().is_err());
    }
}
