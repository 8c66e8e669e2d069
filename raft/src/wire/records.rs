//! The socket below TLS: reads in large pieces, and fails when a record stays incomplete.
//!
//! rustls asks for 4 KiB at a time, which would cost a system call each.
//!
//! TLS authenticates the length of a record only with the whole record. After a damaged length the reader would wait for up to 16 KiB that
//! nobody sends, while its peer waits for a response. A sender writes each record at once, so a record that arrives this slowly is damaged,
//! or its link is useless: see [`limits::RECORD_STALL_MS`]. A plain frame needs no timer, because its length has a checksum.

use std::io::{self, IoSlice};
use std::ops::Range;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Sleep, sleep};

use crate::limits;

/// The size of a TLS record's header, which holds its type, version and length.
const HEAD_BYTES: usize = 5;

/// A socket that carries TLS records.
pub(super) struct Records<S> {
    stream: S,
    buffer: Box<[u8]>,
    unread: Range<usize>,
    position: Position,
    /// How long the reader waits for progress in the middle of a TLS record before it fails.
    pub(super) patience: Duration,
    /// The timer that runs while the reader waits for the rest of a TLS record.
    stall: Option<Pin<Box<Sleep>>>,
    /// Bytes that have arrived since `stall` began.
    arrived: usize,
}

/// Where the next byte is in its record.
#[derive(Default)]
struct Position {
    head: [u8; HEAD_BYTES],
    /// How many bytes of the record's header have been read. 0 between two records.
    head_bytes: usize,
    body_left: usize,
}

impl Position {
    /// Advances the position past `bytes`, and returns whether a TLS record ended within them.
    fn pass(&mut self, mut bytes: &[u8]) -> bool {
        let mut has_ended = false;
        while let Some((&byte, rest)) = bytes.split_first() {
            if self.head_bytes < HEAD_BYTES {
                self.head[self.head_bytes] = byte;
                self.head_bytes += 1;
                self.body_left = u16::from_be_bytes([self.head[3], self.head[4]]).into();
                bytes = rest;
            } else {
                let body = self.body_left.min(bytes.len());
                self.body_left -= body;
                bytes = &bytes[body..];
            }
            if self.head_bytes == HEAD_BYTES && self.body_left == 0 {
                self.head_bytes = 0;
                has_ended = true;
            }
        }
        has_ended
    }
}

impl<S> Records<S> {
    /// Wraps `stream`. `first` holds the bytes that were already read from it.
    pub(super) fn new(stream: S, first: &[u8]) -> Self {
        let (mut buffer, mut position) = (vec![0; limits::READ_BUFFER_BYTES].into_boxed_slice(), Position::default());
        buffer[..first.len()].copy_from_slice(first);
        position.pass(first);
        let patience = Duration::from_millis(limits::RECORD_STALL_MS);
        Self { stream, buffer, unread: 0..first.len(), position, patience, stall: None, arrived: 0 }
    }

    fn poll_stall(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.position.head_bytes == 0 {
            return Poll::Pending;
        }
        let stall = self.stall.get_or_insert_with(|| {
            self.arrived = 0;
            Box::pin(sleep(self.patience))
        });
        ready!(stall.as_mut().poll(cx));
        Poll::Ready(Err(io::Error::new(
            io::ErrorKind::TimedOut,
            "a TLS record stays incomplete: its length is damaged, or the link stalls",
        )))
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Records<S> {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, into: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        if this.unread.is_empty() {
            let mut read = ReadBuf::new(&mut this.buffer);
            if Pin::new(&mut this.stream).poll_read(cx, &mut read)?.is_pending() {
                return this.poll_stall(cx);
            }
            this.unread = 0..read.filled().len();
            this.arrived = this.arrived.saturating_add(this.unread.len());
            if this.position.pass(read.filled()) || this.arrived >= limits::RECORD_PROGRESS_BYTES {
                this.stall = None;
            }
        }
        let bytes = this.unread.len().min(into.remaining());
        into.put_slice(&this.buffer[this.unread.start..][..bytes]);
        this.unread.start += bytes;
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Records<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_write_vectored(mut self: Pin<&mut Self>, cx: &mut Context<'_>, records: &[IoSlice<'_>]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, records)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};
    use tokio::time::Instant;

    use super::*;

    const STALL: Duration = Duration::from_millis(limits::RECORD_STALL_MS);

    fn record(claimed: u16, body: usize) -> Vec<u8> {
        [0x17, 3, 3].into_iter().chain(claimed.to_be_bytes()).chain(std::iter::repeat_n(7, body)).collect()
    }

    /// Sends `pieces` with a pause after each, then closes. Returns what was read, or after how long the reader failed.
    async fn read(pieces: Vec<Vec<u8>>, pause: Duration) -> Result<Vec<u8>, Duration> {
        let ((near, mut far), began) = (duplex(1 << 20), Instant::now());
        tokio::spawn(async move {
            for piece in pieces {
                drop(far.write_all(&piece).await);
                sleep(pause).await;
            }
        });
        let mut bytes = Vec::new();
        Records::new(near, &[]).read_to_end(&mut bytes).await.map_err(|_| began.elapsed())?;
        Ok(bytes)
    }

    #[tokio::test(start_paused = true)]
    async fn a_damaged_length_ends_the_connection_also_if_more_records_trickle_in() {
        assert_eq!(read(vec![record(0x2040, 0x40)], 20 * STALL).await, Err(STALL));
        let trickle = std::iter::once(record(0x2040, 0x40)).chain(std::iter::repeat_n(record(0x40, 0x40), 50));
        assert_eq!(read(trickle.collect(), STALL * 3 / 10).await, Err(STALL));
    }

    #[tokio::test(start_paused = true)]
    async fn an_idle_connection_and_a_slow_link_stay() {
        let whole = vec![record(30, 30), [record(0, 0), record(300, 300)].concat(), record(1, 1)];
        assert_eq!(read(whole.clone(), 20 * STALL).await, Ok(whole.concat()));
        let long = record(0x4000, 0x4000).repeat(3);
        let pieces = long.chunks(limits::RECORD_PROGRESS_BYTES).map(<[u8]>::to_vec).collect();
        assert_eq!(read(pieces, STALL * 9 / 10).await, Ok(long));
    }
}
