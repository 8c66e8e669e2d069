//! The stream under hyper. It adds read timeouts, and a lingering close so that the last response is not lost.
//!
//! hyper's own timeout counts the idle time of a connection as part of the next head, and creates a timer for each request. Here
//! idle connections have their own timeout, and each connection has one timer, which is reset only when it fires.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep_until};

use crate::ListenConfig;
use crate::kinds::Stream;
use crate::limits::MAX_UNSERVED_BYTES;
use crate::linger::Linger;
use crate::memory::Claim;
use crate::phase::{Phase, Waiting};

/// A stream whose reads fail with `TimedOut` if the client takes too long, and also if there is no memory to wait for the rest of a head.
pub(crate) struct TimedStream<T> {
    stream: T,
    /// Bytes that the loop or `check_client` has read. They are read again first.
    first: Bytes,
    phase: Phase,
    /// Bytes read since the last head began. They count as request memory while the head is incomplete.
    head_bytes: usize,
    claim: Claim,
    header_timeout: Duration,
    idle_timeout: Duration,
    /// The phase's change counter as last seen, and when the first wait in that phase began.
    since: Option<(u64, Instant)>,
    timer: Option<Pin<Box<Sleep>>>,
    /// Set when the sending side has ended.
    linger: Option<Linger>,
}

impl<T: Stream> TimedStream<T> {
    /// Wraps `stream`. `first` was already read from it, starting at `begun`: the timeout of the head counts from there. The requests of
    /// the connection set `phase`.
    pub(crate) fn new(stream: T, (first, begun): (Vec<u8>, Instant), phase: Phase, config: &ListenConfig) -> Self {
        let (header_timeout, idle_timeout) = (config.header_timeout, config.idle_timeout);
        let since = Some((phase.now().1, begun));
        let claim = config.memory.claim();
        Self { stream, first: first.into(), phase, head_bytes: 0, claim, header_timeout, idle_timeout, since, timer: None, linger: None }
    }

    fn received(&mut self, bytes: usize) {
        let earlier = if self.phase.now().0 == Waiting::Head { self.head_bytes } else { 0 };
        self.head_bytes = earlier + bytes;
        self.claim.shrink(0);
        self.phase.head_began();
    }

    /// Fails if the client of an event stream has gone. hyper reads nothing during an answer, but flushes whenever its task wakes.
    /// A client that has sent its next request is not watched any more.
    fn check_client(&mut self, cx: &mut Context<'_>) -> io::Result<()> {
        if !self.phase.is_watched() || !self.first.is_empty() {
            return Ok(());
        }
        let mut byte = [0];
        let mut read = ReadBuf::new(&mut byte);
        if Pin::new(&mut self.stream).poll_read(cx, &mut read)?.is_pending() {
            return Ok(());
        }
        self.first = Bytes::copy_from_slice(read.filled());
        if self.first.is_empty() { Err(io::ErrorKind::UnexpectedEof.into()) } else { Ok(()) }
    }

    fn poll_late(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let (waiting, change) = self.phase.now();
        self.claim.resize(if waiting == Waiting::Head { self.head_bytes } else { 0 }).map_err(io::Error::other)?;
        let since = match self.since {
            Some((seen, since)) if seen == change => since,
            _ => Instant::now(),
        };
        self.since = Some((change, since));
        match waiting {
            Waiting::Head => self.poll_timer(since + self.header_timeout, cx),
            Waiting::NextRequest => self.poll_timer(since + self.idle_timeout, cx),
            // A busy connection never times out. But the end of a response wakes no read, so the timer must fire to notice it. An idle
            // connection therefore closes after one to two idle timeouts.
            Waiting::Busy => self.poll_timer(Instant::now() + self.idle_timeout, cx),
        }
    }

    fn poll_timer(&mut self, deadline: Instant, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let timer = self.timer.get_or_insert_with(|| Box::pin(sleep_until(deadline)));
        // A timer that is set too early is reset only when it fires: a reset for each request would cost more than everything else here.
        if timer.deadline() > deadline {
            timer.as_mut().reset(deadline);
        }
        while timer.as_mut().poll(cx).is_ready() {
            if timer.deadline() >= deadline {
                return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
            }
            timer.as_mut().reset(deadline);
        }
        Poll::Pending
    }
}

impl<T: Stream> AsyncRead for TimedStream<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if !self.first.is_empty() {
            let count = buffer.remaining().min(self.first.len());
            buffer.put_slice(&self.first.split_to(count));
            self.received(count);
            return Poll::Ready(Ok(()));
        }
        let before = buffer.filled().len();
        let read = Pin::new(&mut self.stream).poll_read(cx, buffer);
        match read {
            Poll::Ready(Ok(())) if buffer.filled().len() > before => self.received(buffer.filled().len() - before),
            Poll::Ready(_) => {}
            Poll::Pending => return self.poll_late(cx),
        }
        read
    }
}

impl<T: Stream> AsyncWrite for TimedStream<T> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.stream).poll_flush(cx))?;
        Poll::Ready(self.check_client(cx))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = &mut *self;
        if this.linger.is_none() {
            ready!(Pin::new(&mut this.stream).poll_shutdown(cx))?;
        }
        this.linger.get_or_insert_with(|| Linger::new(MAX_UNSERVED_BYTES)).poll(&mut this.stream, cx)
    }

    fn poll_write_vectored(mut self: Pin<&mut Self>, cx: &mut Context<'_>, slices: &[io::IoSlice<'_>]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncReadExt;
    use tokio::net::{TcpListener, TcpStream};

    use super::*;

    #[tokio::test]
    async fn the_timeout_of_a_head_counts_from_its_first_byte_in_the_loop() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let _client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let (stream, _) = listener.accept().await.unwrap();
        let config = ListenConfig { header_timeout: Duration::from_mins(1), ..ListenConfig::default() };
        let begun = Instant::now().checked_sub(config.header_timeout).unwrap();
        let mut timed = TimedStream::new(stream, (b"P".to_vec(), begun), Phase::new(), &config);
        assert_eq!(timed.read_u8().await.unwrap(), b'P');
        assert_eq!(timed.read_u8().await.unwrap_err().kind(), io::ErrorKind::TimedOut);
    }
}
