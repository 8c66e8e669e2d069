//! SipHash-1-3 with 128-bit output (Aumasson, Bernstein 2012), optimized for hashing integers.
//!
//! An order needs eight hashes of a few 64-bit words each. The crate `siphasher` is fast only if all bytes are in one buffer, and filling
//! that buffer costs as much as hashing it. This version feeds a record's fields from registers straight into the hash state. A test checks
//! that both give the same result.

use crate::Secret;

const WORD_BYTES: usize = 8;

/// A hash in progress.
#[derive(Clone, Copy)]
pub(super) struct Sip {
    state: [u64; 4],
    /// The input bytes after the last whole 8-byte word, little-endian. They are not yet mixed into `state`.
    tail: u64,
    /// How many bytes were added so far.
    count: usize,
}

impl Sip {
    /// Begins a hash with the byte `first`.
    #[inline]
    #[allow(clippy::cast_possible_truncation, reason = "the two halves")]
    pub(super) fn new(secret: &Secret, first: u8) -> Self {
        let key = u128::from_le_bytes(secret.0);
        let (low, high) = (key as u64, (key >> 64) as u64);
        let state = [low ^ 0x736f_6d65_7073_6575, high ^ 0x646f_7261_6e64_6f83, low ^ 0x6c79_6765_6e65_7261, high ^ 0x7465_6462_7974_6573];
        Self { state, tail: first.into(), count: 1 }
    }

    /// Adds the eight bytes of a number, little-endian.
    #[inline]
    pub(super) fn word(&mut self, word: u64) {
        self.low_bytes(word, WORD_BYTES);
    }

    #[inline]
    pub(super) fn bytes(&mut self, bytes: &[u8]) {
        let (Some(first), Some(last)) = (bytes.first_chunk::<WORD_BYTES>(), bytes.last_chunk::<WORD_BYTES>()) else {
            return self.low_bytes(bytes.iter().rev().fold(0, |word, byte| word << 8 | u64::from(*byte)), bytes.len());
        };
        // Complete the tail first, so that the other words need no shifts.
        let waiting = self.count % WORD_BYTES;
        self.absorb(self.tail | u64::from_le_bytes(*first) << bits(waiting));
        let (words, rest) = bytes[WORD_BYTES - waiting..].as_chunks::<WORD_BYTES>();
        for word in words {
            self.absorb(u64::from_le_bytes(*word));
        }
        self.tail = u64::from_le_bytes(*last).unbounded_shr(bits(WORD_BYTES - rest.len()));
        self.count += bytes.len();
    }

    /// Finishes the hash and returns all 128 bits.
    #[inline]
    pub(super) fn wide(mut self) -> u128 {
        let low = self.close();
        self.state[1] ^= 0xdd;
        u128::from(low) | u128::from(self.squeeze()) << 64
    }

    /// Finishes the hash and returns its low 64 bits.
    #[inline]
    pub(super) fn narrow(mut self) -> u64 {
        self.close()
    }

    /// Adds the lowest `count` bytes of `word`. The others must be zero.
    #[inline]
    fn low_bytes(&mut self, word: u64, count: usize) {
        let waiting = self.count % WORD_BYTES;
        self.tail |= word << bits(waiting);
        if waiting + count >= WORD_BYTES {
            self.absorb(self.tail);
            self.tail = word.unbounded_shr(bits(WORD_BYTES - waiting));
        }
        self.count += count;
    }

    #[inline]
    fn close(&mut self) -> u64 {
        self.absorb(self.tail | (self.count as u64) << 56);
        self.state[2] ^= 0xee;
        self.squeeze()
    }

    #[inline]
    fn absorb(&mut self, word: u64) {
        self.state[3] ^= word;
        self.round();
        self.state[0] ^= word;
    }

    #[inline]
    fn squeeze(&mut self) -> u64 {
        self.round();
        self.round();
        self.round();
        self.state[0] ^ self.state[1] ^ self.state[2] ^ self.state[3]
    }

    #[inline]
    fn round(&mut self) {
        let [v0, v1, v2, v3] = self.state;
        let (v0, v2) = (v0.wrapping_add(v1), v2.wrapping_add(v3));
        let (v1, v3) = (v1.rotate_left(13) ^ v0, v3.rotate_left(16) ^ v2);
        let (v0, v2) = (v0.rotate_left(32).wrapping_add(v3), v2.wrapping_add(v1));
        self.state = [v0, v1.rotate_left(17) ^ v2, v2.rotate_left(32), v3.rotate_left(21) ^ v0];
    }
}

#[inline]
#[allow(clippy::cast_possible_truncation, reason = "at most a word")]
fn bits(bytes: usize) -> u32 {
    bytes as u32 * u8::BITS
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use siphasher::sip128::SipHasher13;

    use super::*;

    proptest! {
        #[test]
        fn it_hashes_like_the_library_however_the_bytes_are_cut(
            (key, first) in any::<([u8; 16], u8)>(),
            pieces in prop::collection::vec((prop::collection::vec(any::<u8>(), 0..40), any::<Option<u64>>()), 0..20),
        ) {
            let (mut hash, mut all) = (Sip::new(&Secret(key), first), vec![first]);
            for (bytes, word) in pieces {
                hash.bytes(&bytes);
                all.extend(bytes);
                if let Some(word) = word {
                    hash.word(word);
                    all.extend(word.to_le_bytes());
                }
            }
            let expected = SipHasher13::new_with_key(&key).hash(&all);
            prop_assert_eq!((hash.wide(), hash.narrow()), (expected.as_u128(), expected.h1));
        }
    }
}
