//! The loop that serves the requests of a connection.
//!
//! Each request tries the fast path first, and then the ordinary handlers. One connection can mix both kinds. That matters behind a proxy,
//! which sends all buyers' requests over the same connections.
//!
//! hyper could serve everything, but keeps about 20 KiB per connection, which overflows the processor's caches with hundreds of them. With
//! 1,024 connections, HTTP takes three quarters of the leader's processor time with hyper, and half with this loop. So hyper takes over a
//! connection only for:
//!
//! * requests that are not [`plain`](super::plain), mainly those whose body is large, slow or of unknown length. hyper streams such bodies;
//! * responses of unknown length, such as the event feed, where the client's disconnect must be noticed.
//!
//! hyper cannot hand a connection back, because the unread rest of a refused body would look like the next request. Instead it closes the
//! connection after the next plain request, and the client's new connection starts in this loop.

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::task::{Poll, ready};

use axum::body::Bytes;
use bytes::Buf;
use http::Method;
use http_body_util::BodyExt;
use hyper::body::Body;
use tokio::io::AsyncWriteExt;

use crate::activity::ConnectionState;
use crate::answer::{Length, put_head};
use crate::kinds::{Ordinary, Stream};
use crate::limits::{FAST_PATH_BYTES, MAX_UNSERVED_BYTES};
use crate::pauses::Pauses;
use crate::plain::PlainRequest;
use crate::requests::{End, Next, Requests};
use crate::signal::SignalReceiver;
use crate::{FastPath, ListenConfig, current, linger};

thread_local! {
    static WRITE: std::cell::RefCell<Vec<u8>> = const { std::cell::RefCell::new(Vec::new()) };
}

/// Serves requests until the connection ends or hyper must continue. After the signal `finish`, ends after the request in
/// progress.
pub(crate) async fn run<T: Stream, S: Ordinary, F: FastPath>(
    stream: &mut T,
    router: &mut S,
    fast: &F,
    config: &ListenConfig,
    finish: &mut SignalReceiver,
) -> End {
    let mut requests = Requests::new(fast, config, finish);
    let mut pauses = Pauses::default();
    loop {
        let mut throttled = None;
        let sent = match requests.next(stream).await {
            Next::Fast(_) if !ConnectionState::Working.begin() => return End::Closed,
            Next::Plain(plain) if !ConnectionState::serving(plain.request.method()).begin() => return End::Closed,
            Next::Fast(request) => {
                let answer = fast.answer(request).await;
                ConnectionState::Waiting.note();
                throttled = fast.throttled(&answer);
                let last = requests.answered();
                send(stream, |out| fast.write(answer, last, out)).await.map(|()| last)
            }
            // Boxed to keep every connection's future small.
            Next::Plain(request) => match Box::pin(serve_plain(stream, router, *request, &mut requests)).await {
                Ok(Served::Whole { last }) => Ok(last),
                Ok(Served::Begun(end)) => return end,
                Err(error) => Err(error),
            },
            Next::End(end) => return end,
        };
        let closed = match sent {
            Ok(false) => {
                let pause = pauses.after(throttled, requests.is_pipelined());
                if !pause.is_zero() {
                    tokio::time::sleep(pause).await;
                }
                continue;
            }
            Ok(true) => linger::close(stream, MAX_UNSERVED_BYTES).await,
            Err(error) => Err(error),
        };
        if let Err(error) = closed {
            tracing::debug!(%error, "a connection ended early");
        }
        return End::Closed;
    }
}

enum Served {
    /// The answer was sent.
    Whole { last: bool },
    /// The answer has no known end, and hyper must send it.
    Begun(End),
}

/// Answers a request through the ordinary handlers. They run to their end even if the client has disconnected.
async fn serve_plain<T: Stream, S: Ordinary, F: FastPath>(
    stream: &mut T,
    router: &mut S,
    PlainRequest { request, is_last }: PlainRequest,
    requests: &mut Requests<'_, F>,
) -> io::Result<Served> {
    let method = request.method().clone();
    current::begin(&request);
    let Ok(()) = poll_fn(|cx| router.poll_ready(cx)).await;
    let Ok(answer) = router.call(request).await;
    if answer.body().size_hint().exact().is_none() {
        return Ok(Served::Begun(requests.hand_over_answered(&method, is_last, answer)));
    }
    ConnectionState::Waiting.note();
    let (head, body) = answer.into_parts();
    let body = body.collect().await.map_err(io::Error::other)?.to_bytes();
    let last = requests.answered() || is_last;
    let is_empty = method == Method::HEAD;
    let length = if is_empty { Length::OfGet(body.len()) } else { Length::Of(body.len()) };
    send_whole(stream, if is_empty { Bytes::new() } else { body }, |out| put_head(&head, length, last, out)).await?;
    Ok(Served::Whole { last })
}

/// Sends a head and a body. A large body is not copied.
async fn send_whole<T: Stream>(stream: &mut T, body: Bytes, put_head: impl FnOnce(&mut Vec<u8>)) -> io::Result<()> {
    if body.len() <= FAST_PATH_BYTES {
        return send(stream, |out| {
            put_head(out);
            out.extend_from_slice(&body);
        })
        .await;
    }
    send(stream, put_head).await?;
    stream.write_all(&body).await?;
    stream.flush().await
}

/// Sends what `put` appends to a buffer that all connections of a thread share.
///
/// The kernel's write timeout closes the connection of a client that reads nothing.
async fn send<T: Stream>(stream: &mut T, put: impl FnOnce(&mut Vec<u8>)) -> io::Result<()> {
    let mut put = Some(put);
    let mut unsent = Bytes::new();
    poll_fn(|cx| {
        if let Some(put) = put.take() {
            unsent = WRITE.with_borrow_mut(|shared| {
                shared.clear();
                put(shared);
                let sent = match Pin::new(&mut *stream).poll_write(cx, shared) {
                    Poll::Ready(sent) => sent?,
                    Poll::Pending => 0,
                };
                Ok::<_, io::Error>(if sent < shared.len() { Bytes::copy_from_slice(&shared[sent..]) } else { Bytes::new() })
            })?;
        }
        while !unsent.is_empty() {
            match ready!(Pin::new(&mut *stream).poll_write(cx, &unsent))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                sent => unsent.advance(sent),
            }
        }
        Pin::new(&mut *stream).poll_flush(cx)
    })
    .await
}
