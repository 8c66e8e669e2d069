//! Closes a connection on which the client may still be sending.

use std::future::{Future, poll_fn};
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncWriteExt, ReadBuf};
use tokio::time::{Sleep, sleep};

use crate::kinds::Stream;
use crate::limits::CLOSE_LINGER;

/// Ends the sending side, then reads up to `max_bytes` of what the client still sends, for at most [`CLOSE_LINGER`].
///
/// Closing a connection with unread bytes resets it, and the client could lose the last answer. Cancel safe: the connection is closed
/// either way.
pub(crate) async fn close<T: Stream>(stream: &mut T, max_bytes: usize) -> io::Result<()> {
    stream.shutdown().await?;
    let mut linger = Linger::new(max_bytes);
    poll_fn(|cx| linger.poll(stream, cx)).await
}

/// Reads what a client still sends after the end of the sending side.
pub(crate) struct Linger {
    timer: Pin<Box<Sleep>>,
    left: usize,
}

impl Linger {
    pub(crate) fn new(max_bytes: usize) -> Self {
        Self { timer: Box::pin(sleep(CLOSE_LINGER)), left: max_bytes }
    }

    /// Ready when the client has closed too, or the limit on time or bytes is reached.
    pub(crate) fn poll<T: Stream>(&mut self, stream: &mut T, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        // The buffer is on the stack, so that it does not enlarge every connection's future.
        let mut unread = [0; 2_048];
        while self.left > 0 {
            let mut read = ReadBuf::new(&mut unread);
            match Pin::new(&mut *stream).poll_read(cx, &mut read) {
                Poll::Ready(Ok(())) if read.filled().is_empty() => break,
                Poll::Ready(Ok(())) => self.left = self.left.saturating_sub(read.filled().len()),
                Poll::Ready(Err(error)) => return Poll::Ready(Err(error)),
                Poll::Pending => return self.timer.as_mut().poll(cx).map(Ok),
            }
        }
        Poll::Ready(Ok(()))
    }
}
