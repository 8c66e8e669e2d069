//! Encodes and decodes everything that is stored or sent. This is the only file that uses `bincode`.
//!
//! The format is fixed: little-endian, variable-length integers, no type names, enum variants by number. So a serialized enum may only grow
//! at its end, and a serialized struct never changes. A type that must be free to change is serialized through a separate versioned struct,
//! such as `OrderV1` for `Order`. The macro `written_as!` connects the two, so that a new field changes no stored byte. A type whose
//! documentation says that its serialized layout is frozen is serialized directly. The tests in `tests/inventory/written` fail if any
//! encoding changes.

use bincode::enc::write::{SizeWriter, Writer};
use bincode::error::EncodeError;
use bytes::{BufMut, Bytes, BytesMut};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::{Command, Event, Level, Stamp, fast_codec};

/// Version of an encoded entry.
pub const ENTRY_VERSION: u8 = 1;

/// Longest value that [`decode`] reads, in bytes. It exceeds the size limit of every frame and entry.
pub const MAX_DECODED_BYTES: usize = 16 << 20;

const CONFIG: bincode::config::Configuration<
    bincode::config::LittleEndian,
    bincode::config::Varint,
    bincode::config::Limit<MAX_DECODED_BYTES>,
> = bincode::config::standard().with_limit::<MAX_DECODED_BYTES>();

/// Why decoding failed.
#[derive(Debug, Error)]
pub enum CodecError {
    /// Not an encoding of the requested type, or longer than the limit.
    #[error("bytes do not decode: {0}")]
    Malformed(String),
    /// This many bytes are left over after the decoded value.
    #[error("{0} bytes follow the value")]
    Trailing(usize),
    /// The cluster uses a newer level than this build knows.
    #[error("the cluster uses level {0}, and this build knows levels up to {newest}: start a newer build", newest = Level::NEWEST)]
    Level(Level),
    /// A version that this build does not know.
    #[error("format version {0} is not known to this build")]
    Version(u8),
}

/// Implements `Serialize` and `Deserialize` for `$live`, a type that the code works with, through `$written`, a private struct with
/// `#[serde(remote = "…")]` that lists the serialized fields. A new field of `$live` does not compile until `$written` lists it too. With
/// `#[serde(skip)]` the field is not stored, and is read as its default.
macro_rules! written_as {
    ($live:ty, $written:ident) => {
        impl serde::Serialize for $live {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                $written::serialize(self, serializer)
            }
        }

        impl<'de> serde::Deserialize<'de> for $live {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                $written::deserialize(deserializer)
            }
        }
    };
}

pub(crate) use written_as;

/// Encodes `value`.
///
/// # Panics
/// Never for the types of this project: encoding into memory fails only for types that serde refuses.
#[allow(clippy::expect_used)]
pub fn encode<T: Serialize + ?Sized>(value: &T) -> Vec<u8> {
    bincode::serde::encode_to_vec(value, CONFIG).expect("in-memory encoding of a plain type")
}

/// Appends the encoding of `value`.
///
/// # Panics
/// See [`encode`].
#[allow(clippy::expect_used)]
pub fn encode_onto<T: Serialize + ?Sized>(value: &T, bytes: &mut Vec<u8>) {
    bincode::serde::encode_into_writer(value, Onto(bytes), CONFIG).expect("in-memory encoding of a plain type");
}

/// Appends the encoding of an event, faster than [`encode_onto`].
pub fn encode_event_onto(event: &Event, bytes: &mut Vec<u8>) {
    fast_codec::event::write(event, bytes);
}

/// Like [`decode`], but faster.
pub fn decode_event(bytes: &[u8]) -> Result<Event, CodecError> {
    fast_codec::event::read(bytes).map_or_else(|| decode(bytes), Ok)
}

/// Encodes `value` at the start of the buffer `room`, and returns the number of bytes written.
///
/// # Panics
/// If `room` is too short.
#[allow(clippy::expect_used)]
pub fn encode_into<T: Serialize>(value: &T, room: &mut [u8]) -> usize {
    bincode::serde::encode_into_slice(value, room, CONFIG).expect("the caller knows the longest encoding")
}

/// The length of the encoding of `value`.
///
/// # Panics
/// See [`encode`].
#[allow(clippy::expect_used)]
pub fn length<T: Serialize + ?Sized>(value: &T) -> usize {
    let mut size = SizeWriter::default();
    bincode::serde::encode_into_writer(value, &mut size, CONFIG).expect("in-memory encoding of a plain type");
    size.bytes_written
}

struct Onto<'a>(&'a mut Vec<u8>);

impl Writer for Onto<'_> {
    #[inline]
    fn write(&mut self, bytes: &[u8]) -> Result<(), EncodeError> {
        self.0.extend_from_slice(bytes);
        Ok(())
    }
}

/// Decodes a whole buffer. Bytes after the value are an error.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    let (value, rest) = decode_first(bytes)?;
    all_used(bytes, bytes.len() - rest.len(), value)
}

/// Decodes the value at the start of a buffer, and gives the bytes after it.
pub(crate) fn decode_first<T: DeserializeOwned>(bytes: &[u8]) -> Result<(T, &[u8]), CodecError> {
    let (value, used) = bincode::serde::decode_from_slice(bytes, CONFIG).map_err(|e| CodecError::Malformed(e.to_string()))?;
    Ok((value, &bytes[used..]))
}

/// Like [`decode`], but borrows text from `bytes`.
pub fn decode_borrowed<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, CodecError> {
    let (value, used) = bincode::serde::borrow_decode_from_slice(bytes, CONFIG).map_err(|e| CodecError::Malformed(e.to_string()))?;
    all_used(bytes, used, value)
}

fn all_used<T>(bytes: &[u8], used: usize, value: T) -> Result<T, CodecError> {
    match bytes.len() - used {
        0 => Ok(value),
        rest => Err(CodecError::Trailing(rest)),
    }
}

/// Size of an entry's header, which holds the format version and the stamp.
const ENTRY_HEAD_BYTES: usize = 9;

/// Builds the bytes of a log entry: the format version, the leader's timestamp, and then the encoded command.
pub fn stamp_entry(stamp: Stamp, command: &[u8]) -> Bytes {
    let mut entry = BytesMut::with_capacity(ENTRY_HEAD_BYTES + command.len());
    entry.put_u8(ENTRY_VERSION);
    entry.put_u64_le(stamp.0);
    entry.put_slice(command);
    entry.freeze()
}

/// Returns the encoded command of an entry that [`stamp_entry`] made, without copying.
pub fn command_of(entry: &Bytes) -> Bytes {
    entry.slice(ENTRY_HEAD_BYTES..)
}

/// Whether an entry that [`stamp_entry`] made holds a [`Command::Batch`]. Looks at one byte.
pub fn is_batch(entry: &[u8]) -> bool {
    // The variant number of a batch command, which is part of the log's format.
    const BATCH: u8 = 7;
    entry.get(ENTRY_HEAD_BYTES) == Some(&BATCH)
}

/// Reads an entry that [`stamp_entry`] made.
pub fn read_entry(entry: &[u8]) -> Result<(Stamp, Command<'_>), CodecError> {
    let Some((&version, rest)) = entry.split_first() else {
        return Err(CodecError::Malformed("empty entry".into()));
    };
    if version != ENTRY_VERSION {
        return Err(CodecError::Version(version));
    }
    let Some((stamp, command)) = rest.split_first_chunk::<8>() else {
        return Err(CodecError::Malformed("entry shorter than its stamp".into()));
    };
    Ok((Stamp(u64::from_le_bytes(*stamp)), read_command(command)?))
}

/// Reads an encoded command. Borrows text from `bytes`.
pub fn read_command(bytes: &[u8]) -> Result<Command<'_>, CodecError> {
    let command = fast_codec::batch::read(bytes).map_or_else(|| decode_borrowed(bytes), Ok)?;
    match command.raises_to().filter(|to| !to.is_known()) {
        Some(newer) => Err(CodecError::Level(newer)),
        None => Ok(command),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_reads_back() {
        let entry = stamp_entry(Stamp(77), &encode(&Command::Tick));
        let (stamp, command) = read_entry(&entry).expect("own bytes");
        assert_eq!((stamp, command), (Stamp(77), Command::Tick));
    }

    #[test]
    fn trailing_bytes_and_unknown_versions_are_refused() {
        let mut entry = stamp_entry(Stamp(1), &encode(&Command::Tick)).to_vec();
        entry.push(0);
        assert!(matches!(read_entry(&entry), Err(CodecError::Trailing(1))));
        entry[0] = 9;
        assert!(matches!(read_entry(&entry), Err(CodecError::Version(9))));
        assert!(read_entry(&[]).is_err());
        assert!(read_entry(&[ENTRY_VERSION, 0, 0]).is_err());
    }
}
