//! Frames: a length and its checksum, then version, kind, checksum and an encoded body.
//!
//! The length has its own checksum: a reader that trusted a wrong length would wait for bytes that never come, and take the next frames for
//! part of this one. After the handshake, both checksums are masked with the frame's number in its [`Sequence`]. So a frame that is
//! repeated, missing, out of order or from another connection ends the connection.

use std::io;
use std::time::Duration;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use futures_util::{SinkExt, StreamExt};
use holdfast_inventory::codec::{self, CodecError};
use serde::Serialize;
use serde::de::DeserializeOwned;
use thiserror::Error;
use tokio_util::codec::{Decoder, Encoder, Framed};

use super::link::Link;
use super::sequence::Sequence;
use crate::limits;
use crate::system::net::Stream;

/// Version of the frame layout.
const FRAME_VERSION: u8 = 1;

/// Bytes of version, kind and checksum.
const HEAD_BYTES: usize = 6;

/// The position of the checksum in a frame's head, after the version and the kind.
const SUM: std::ops::Range<usize> = 2..HEAD_BYTES;

/// Bytes of the length and its checksum, both little-endian.
const LENGTH_BYTES: usize = 8;

/// A peer connection.
pub(crate) type Connection = Framed<Link, FrameCodec>;

/// Splits a byte stream into frames.
#[derive(Debug)]
pub(crate) struct FrameCodec {
    max_bytes: usize,
    /// The frame counters of both directions. `None` until the handshake is complete.
    sequences: Option<Sequences>,
}

/// The frame sequences of a connection, one for each direction.
#[derive(Debug)]
pub(crate) struct Sequences {
    pub(crate) sent: Sequence,
    pub(crate) read: Sequence,
}

/// Applies `mask` to the checksum in a frame's head with XOR. The mask depends on the frame's number in its `Sequence`. A second call
/// removes it.
fn mask_sum(frame: &mut [u8], mask: u32) {
    for (byte, mask) in frame.iter_mut().skip(SUM.start).zip(mask.to_le_bytes()) {
        *byte ^= mask;
    }
}

impl FrameCodec {
    fn length(&self, bytes: usize) -> io::Result<[u8; 4]> {
        let length = u32::try_from(bytes).ok().filter(|_| bytes <= self.max_bytes);
        Ok(length.ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, "a frame exceeds its size limit"))?.to_le_bytes())
    }
}

impl Encoder<Bytes> for FrameCodec {
    type Error = io::Error;

    fn encode(&mut self, frame: Bytes, to: &mut BytesMut) -> io::Result<()> {
        let length = self.length(frame.len())?;
        let mask = self.sequences.as_ref().map_or(0, |sequences| sequences.sent.mask());
        to.reserve(LENGTH_BYTES + frame.len());
        to.put_slice(&length);
        to.put_u32_le(crc32fast::hash(&length) ^ mask);
        let begins = to.len();
        to.put_slice(&frame);
        mask_sum(to.split_at_mut(begins).1, mask);
        if let Some(sequences) = &mut self.sequences {
            sequences.sent.advance();
        }
        Ok(())
    }
}

impl Decoder for FrameCodec {
    type Item = BytesMut;
    type Error = io::Error;

    fn decode(&mut self, from: &mut BytesMut) -> io::Result<Option<BytesMut>> {
        let Some((length, rest)) = from.split_first_chunk::<4>() else { return Ok(None) };
        let Some(checksum) = rest.first_chunk::<4>() else { return Ok(None) };
        let mask = self.sequences.as_ref().map_or(0, |sequences| sequences.read.mask());
        if crc32fast::hash(length) != u32::from_le_bytes(*checksum) ^ mask {
            return Err(io::Error::new(
                io::ErrorKind::InvalidData,
                "the checksum of a frame's length is wrong, or the frame is out of order",
            ));
        }
        let bytes = u32::from_le_bytes(*length) as usize;
        self.length(bytes)?;
        if from.len() < LENGTH_BYTES + bytes {
            from.reserve(LENGTH_BYTES + bytes - from.len());
            return Ok(None);
        }
        from.advance(LENGTH_BYTES);
        let mut frame = from.split_to(bytes);
        mask_sum(&mut frame, mask);
        if let Some(sequences) = &mut self.sequences {
            sequences.read.advance();
        }
        Ok(Some(frame))
    }
}

/// Why a frame was not sent or read. The connection cannot be used again.
#[derive(Debug, Error)]
pub(crate) enum WireError {
    /// The connection broke, or the frame exceeds the limit.
    #[error("peer connection: {0}")]
    Io(#[from] io::Error),
    /// The connection ended.
    #[error("the peer closed the connection")]
    Closed,
    /// The frame is damaged, or not of the expected kind.
    #[error("invalid peer frame: {0}")]
    Malformed(String),
}

impl From<CodecError> for WireError {
    fn from(error: CodecError) -> Self {
        WireError::Malformed(error.to_string())
    }
}

/// Frames on a new plain connection.
pub(crate) fn connection(stream: Stream) -> Connection {
    over(Link::new(stream))
}

/// Wraps a new link in the frame codec. Until [`admit`] is called, only the small frames of the handshake are accepted.
pub(super) fn over(link: Link) -> Connection {
    Framed::new(link, FrameCodec { max_bytes: limits::MAX_HELLO_BYTES, sequences: None })
}

/// Allows full-sized frames after the handshake, and starts numbering them.
pub(crate) fn admit(connection: &mut Connection, sequences: Sequences) {
    *connection.codec_mut() = FrameCodec { max_bytes: limits::MAX_FRAME_BYTES, sequences: Some(sequences) };
    connection.set_backpressure_boundary(limits::WRITE_BUFFER_BYTES);
}

/// A type that has its own kind of frame.
pub(crate) trait Message: Serialize + DeserializeOwned {
    /// The byte that identifies this type in a frame. Unique among all messages.
    const KIND: u8;
}

/// The frame of `message`.
pub(crate) fn pack<M: Message>(message: &M) -> Bytes {
    seal(M::KIND, codec::length(message), |frame| codec::encode_onto(message, frame))
}

/// Builds a frame: the version, `kind` and the checksum, and then the body of `bytes` bytes that `append` adds.
pub(crate) fn seal(kind: u8, bytes: usize, append: impl FnOnce(&mut Vec<u8>)) -> Bytes {
    let mut frame = Vec::with_capacity(HEAD_BYTES + bytes);
    frame.extend_from_slice(&[FRAME_VERSION, kind, 0, 0, 0, 0]);
    append(&mut frame);
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&[kind]);
    hasher.update(&frame[HEAD_BYTES..]);
    frame[SUM].copy_from_slice(&hasher.finalize().to_le_bytes());
    Bytes::from(frame)
}

/// The message in a frame from [`pack`].
pub(crate) fn unpack<M: Message>(frame: &BytesMut) -> Result<M, WireError> {
    let mut head: &[u8] = frame;
    if head.len() < HEAD_BYTES {
        return Err(WireError::Malformed("it is shorter than its head".into()));
    }
    let (version, kind, sum) = (head.get_u8(), head.get_u8(), head.get_u32_le());
    if version != FRAME_VERSION || kind != M::KIND {
        return Err(WireError::Malformed(format!(
            "it has version {version}, kind {kind}; expected version {FRAME_VERSION}, kind {}",
            M::KIND
        )));
    }
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&[kind]);
    hasher.update(head);
    if hasher.finalize() != sum {
        return Err(WireError::Malformed("its checksum is wrong".into()));
    }
    Ok(codec::decode(head)?)
}

/// Sends one message and flushes.
pub(crate) async fn send<M: Message>(connection: &mut Connection, message: &M) -> Result<(), WireError> {
    Ok(connection.send(pack(message)).await?)
}

/// Waits for one message.
pub(crate) async fn receive<M: Message>(connection: &mut Connection) -> Result<M, WireError> {
    match connection.next().await {
        Some(frame) => unpack(&frame?),
        None => Err(WireError::Closed),
    }
}

/// The result of `work`, or an error if it takes longer than `limit`.
pub(crate) async fn within<T, E: From<WireError>>(limit: Duration, work: impl Future<Output = Result<T, E>>) -> Result<T, E> {
    let result = tokio::time::timeout(limit, work).await;
    result.unwrap_or_else(|_| Err(WireError::Io(io::ErrorKind::TimedOut.into()).into()))
}

/// The bytes of a frame on the wire as they are during the handshake: with the length in front, and with unmasked checksums.
#[cfg(test)]
pub(crate) fn framed(frame: Bytes) -> io::Result<BytesMut> {
    let mut bytes = BytesMut::new();
    FrameCodec { max_bytes: limits::MAX_FRAME_BYTES, sequences: None }.encode(frame, &mut bytes)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::SnapshotDone;

    fn codec() -> FrameCodec {
        FrameCodec { max_bytes: 100, sequences: None }
    }

    /// The codec of one side of a connection after the handshake: the called node's if `called` is set, else the caller's. `hello` stands
    /// for the bytes of the handshake, which make the connection unique.
    fn side(hello: &[u8], called: bool) -> FrameCodec {
        let [requests, responses] = [b"req.", b"res."].map(|way| Sequence::new(&[hello, way].concat()));
        let sequences = if called { Sequences { sent: responses, read: requests } } else { Sequences { sent: requests, read: responses } };
        FrameCodec { max_bytes: 100, sequences: Some(sequences) }
    }

    fn done(refused: &str) -> SnapshotDone {
        SnapshotDone { refused: Some(refused.into()), vote: None }
    }

    /// The bytes that one side sends, frame by frame.
    fn sent(mut side: FrameCodec, messages: &[SnapshotDone]) -> Vec<BytesMut> {
        let frames = messages.iter().map(|message| {
            let mut bytes = BytesMut::new();
            side.encode(pack(message), &mut bytes).unwrap();
            bytes
        });
        frames.collect()
    }

    /// How many of `frames` the receiver accepts before the connection ends.
    fn accepted(mut side: FrameCodec, frames: &[&BytesMut]) -> usize {
        let mut bytes: BytesMut = frames.iter().flat_map(|frame| frame.iter().copied()).collect();
        std::iter::from_fn(|| side.decode(&mut bytes).ok()?.filter(|frame| unpack::<SnapshotDone>(frame).is_ok())).count()
    }

    #[test]
    fn a_frame_is_accepted_once_in_order_and_from_its_sender_only() {
        let frames = sent(side(b"one", false), &[done("a"), done("b"), done("c")]);
        let [a, b, c] = &frames[..] else { panic!("three frames") };
        assert_eq!(accepted(side(b"one", true), &[a, b, c]), 3);
        assert_eq!(accepted(side(b"one", true), &[a, a, b, c]), 1, "repeated");
        assert_eq!(accepted(side(b"one", true), &[a, b, a]), 2, "replayed");
        assert_eq!(accepted(side(b"one", true), &[a, c]), 1, "one is missing");
        assert_eq!(accepted(side(b"one", true), &[b, a]), 0, "out of order");
        assert_eq!(accepted(side(b"two", true), &[a]), 0, "of another connection");
        assert_eq!(accepted(side(b"one", false), &[a]), 0, "sent back to its sender");
    }

    #[test]
    fn a_body_with_the_length_of_the_next_frame_is_refused() {
        let frames = sent(side(b"one", false), &[done("a"), done("b")]);
        let mut spliced = frames[1].clone();
        spliced[LENGTH_BYTES..].copy_from_slice(&frames[0][LENGTH_BYTES..]);
        assert_eq!(accepted(side(b"one", true), &[&frames[0], &spliced]), 1);
    }

    #[test]
    fn frames_are_split_correctly_however_the_bytes_arrive() {
        let frames = [&b"one"[..], b"", &[7; 100]];
        let mut bytes = BytesMut::new();
        for frame in frames {
            codec().encode(Bytes::copy_from_slice(frame), &mut bytes).unwrap();
        }
        let (mut arrived, mut read) = (BytesMut::new(), Vec::new());
        for byte in &bytes {
            arrived.put_u8(*byte);
            read.extend(codec().decode(&mut arrived).unwrap());
        }
        assert_eq!(read, frames);
        assert!(arrived.is_empty());
    }

    #[test]
    fn a_wrong_length_is_detected_before_the_reader_waits_for_more() {
        let mut good = BytesMut::new();
        codec().encode(Bytes::from_static(b"frame"), &mut good).unwrap();
        for bit in 0..LENGTH_BYTES * 8 {
            let mut bytes = good.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            assert!(codec().decode(&mut bytes).is_err(), "bit {bit}");
        }
        assert!(codec().encode(Bytes::from_static(&[7; 101]), &mut good).is_err());
        let mut long = BytesMut::new();
        FrameCodec { max_bytes: 101, sequences: None }.encode(Bytes::from_static(&[7; 101]), &mut long).unwrap();
        assert!(codec().decode(&mut long).is_err());
    }

    #[test]
    fn any_flipped_bit_is_detected() {
        let frame = BytesMut::from(&pack(&SnapshotDone { refused: Some("no".into()), vote: None })[..]);
        assert!(unpack::<SnapshotDone>(&frame).is_ok());
        for bit in 0..frame.len() * 8 {
            let mut damaged = frame.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            assert!(unpack::<SnapshotDone>(&damaged).is_err(), "bit {bit}");
        }
        assert!(unpack::<SnapshotDone>(&BytesMut::from(&frame[..3])).is_err());
    }
}
