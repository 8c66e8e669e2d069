//! Serves with hyper the connections that the loop hands over.

use std::cell::Cell;
use std::convert::Infallible;
use std::future::{pending, poll_fn};
use std::pin::pin;
use std::sync::Arc;

use axum::body::Body;
use holdfast_api::headers::{EVENT_STREAM, KEEP_ALIVE};
use http::header::{CONNECTION, CONTENT_TYPE};
use http::{HeaderValue, Request, Response, Version};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;

use crate::activity::ConnectionState;
use crate::kinds::{Ordinary, Stream};
use crate::phase::Phase;
use crate::requests::HandOver;
use crate::signal::SignalReceiver;
use crate::stream::TimedStream;
use crate::{ListenConfig, body, current, plain, refusal};

/// Serves the rest of a connection. `finish` closes it after the request in progress, `cut` immediately.
pub(crate) async fn serve<T: Stream, S: Ordinary>(
    stream: T,
    HandOver { bytes, begun, answer }: HandOver,
    router: S,
    config: Arc<ListenConfig>,
    mut finish: SignalReceiver,
    mut cut: SignalReceiver,
) {
    let phase = Phase::new();
    let io = TokioIo::new(TimedStream::new(stream, (bytes, begun), phase.clone(), &config));
    let max_head_bytes = config.max_head_bytes;
    let (given, is_later) = (Cell::new(answer), Cell::new(false));
    let service = service_fn(move |request: Request<Incoming>| {
        phase.request_began();
        // Close the connection after a later request that does not need hyper, so that the client reconnects to the faster loop.
        let goes_back = is_later.replace(true) && plain::is_plain(&request, &config);
        let stays_open = request.version() == Version::HTTP_11
            && request.headers().get(CONNECTION).is_none_or(|wish| !wish.as_bytes().eq_ignore_ascii_case(b"close"));
        // If the loop has already produced the response, it has also recorded the request's id.
        let given = given.take().or_else(|| {
            current::begin(&request);
            refusal::of_coding(request.headers()).map(Box::new)
        });
        let (router, phase, dismissal) = (router.clone(), phase.clone(), config.dismissal.clone());
        let claim = Arc::new(config.memory.claim());
        let request = request.map(|incoming| body::bounded(incoming, &claim, &config));
        async move {
            if !ConnectionState::serving(request.method()).begin() {
                pending::<()>().await;
            }
            let mut answer = match given {
                Some(answer) => *answer,
                None => ask(router, request).await,
            };
            // Release the memory only now, because the handler keeps the body until it responds.
            drop(claim);
            current::set_request_id(answer.headers_mut());
            if goes_back || dismissal.ends_connection() {
                answer.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
            } else if stays_open && answer.headers().contains_key(KEEP_ALIVE) {
                answer.headers_mut().entry(CONNECTION).or_insert(HeaderValue::from_static("keep-alive"));
            }
            if answer.headers().get(CONTENT_TYPE).is_some_and(|kind| kind == EVENT_STREAM) {
                phase.watch_client();
                ConnectionState::Reading.note();
            } else {
                // Protect other responses from eviction: a client can resume only an event stream.
                ConnectionState::Working.note();
            }
            Ok::<_, Infallible>(answer.map(|content| body::announced(content, phase)))
        }
    });
    // Keep hyper's default limit of 100 headers, because any other value makes it allocate for each request. `half_close` lets a client
    // that has closed its sending side get its response. `TimedStream` detects when the client of an event stream has gone.
    let connection =
        http1::Builder::new().half_close(true).header_read_timeout(None).max_buf_size(max_head_bytes).serve_connection(io, service);
    let mut connection = pin!(connection);
    let ended = tokio::select! {
        biased;
        ended = connection.as_mut() => ended,
        () = finish.wait() => {
            connection.as_mut().graceful_shutdown();
            tokio::select! {
                biased;
                ended = connection.as_mut() => ended,
                () = cut.wait() => Ok(()),
            }
        }
    };
    if let Err(error) = ended {
        tracing::debug!(%error, "a connection ended early");
    }
}

async fn ask<S: Ordinary>(mut router: S, request: Request<Body>) -> Response<Body> {
    let Ok(()) = poll_fn(|cx| router.poll_ready(cx)).await;
    let Ok(answer) = router.call(request).await;
    answer
}
